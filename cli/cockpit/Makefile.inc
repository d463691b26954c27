cockpitdir = $(datadir)/cockpit/clusterd
dist_cockpit_DATA = \
	cli/cockpit/action_table.js \
	cli/cockpit/actions.js \
	cli/cockpit/cluster.css \
	cli/cockpit/cluster.js \
	cli/cockpit/clusterctl.js \
	cli/cockpit/commands.js \
	cli/cockpit/console.css \
	cli/cockpit/console.js \
	cli/cockpit/console_emulator.js \
	cli/cockpit/console_screen.js \
	cli/cockpit/console_serial.js \
	cli/cockpit/console_session.js \
	cli/cockpit/dialog.css \
	cli/cockpit/dialog.js \
	cli/cockpit/dom.js \
	cli/cockpit/form.js \
	cli/cockpit/hint_commands.js \
	cli/cockpit/hints.js \
	cli/cockpit/index.html \
	cli/cockpit/listing.js \
	cli/cockpit/load.js \
	cli/cockpit/manifest.json \
	cli/cockpit/moments.js \
	cli/cockpit/notice.js \
	cli/cockpit/parts.js \
	cli/cockpit/perform.js \
	cli/cockpit/pickers.js \
	cli/cockpit/picture.js \
	cli/cockpit/preview.js \
	cli/cockpit/problems.js \
	cli/cockpit/progress.js \
	cli/cockpit/rights.js \
	cli/cockpit/run_operations.js \
	cli/cockpit/run_task.js \
	cli/cockpit/state.js \
	cli/cockpit/story.js \
	cli/cockpit/terminal.js \
	cli/cockpit/theme.css \
	cli/cockpit/theme.js \
	cli/cockpit/timeline.js \
	cli/cockpit/view_events.js \
	cli/cockpit/view_node.js \
	cli/cockpit/view_overview.js \
	cli/cockpit/view_recoveries.js \
	cli/cockpit/view_replicas.js \
	cli/cockpit/view_settings.js \
	cli/cockpit/view_updates.js \
	cli/cockpit/view_vm.js \
	cli/cockpit/view_vms.js \
	cli/cockpit/views.css \
	cli/cockpit/vm_backups.js \
	cli/cockpit/vm_devices.js \
	cli/cockpit/vm_table.js

EXTRA_DIST += cli/cockpit/.eslintrc.json cli/cockpit/tsconfig.json cli/cockpit/types.d.ts
