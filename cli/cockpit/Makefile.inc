cockpitdir = $(datadir)/cockpit/clusterd
dist_cockpit_DATA = \
	cli/cockpit/actions.js \
	cli/cockpit/cluster.css \
	cli/cockpit/cluster.js \
	cli/cockpit/clusterctl.js \
	cli/cockpit/console.css \
	cli/cockpit/console.js \
	cli/cockpit/console_emulator.js \
	cli/cockpit/console_screen.js \
	cli/cockpit/console_serial.js \
	cli/cockpit/console_session.js \
	cli/cockpit/dialog.js \
	cli/cockpit/dom.js \
	cli/cockpit/index.html \
	cli/cockpit/load.js \
	cli/cockpit/manifest.json \
	cli/cockpit/moments.js \
	cli/cockpit/notice.js \
	cli/cockpit/parts.js \
	cli/cockpit/perform.js \
	cli/cockpit/picture.js \
	cli/cockpit/problems.js \
	cli/cockpit/progress.js \
	cli/cockpit/state.js \
	cli/cockpit/story.js \
	cli/cockpit/theme.js \
	cli/cockpit/timeline.js \
	cli/cockpit/view_events.js \
	cli/cockpit/view_overview.js \
	cli/cockpit/view_recoveries.js \
	cli/cockpit/view_vm.js \
	cli/cockpit/view_vms.js \
	cli/cockpit/views.css \
	cli/cockpit/vm_table.js

EXTRA_DIST += cli/cockpit/.eslintrc.json cli/cockpit/tsconfig.json cli/cockpit/types.d.ts
