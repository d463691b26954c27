sbin_PROGRAMS += clusterctl
clusterctl_SOURCES = cli/main.c
clusterctl_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_HOST_PROGRAM='"$(pkglibexecdir)/host"' -DCLUSTERD_DISKS_PROGRAM='"$(pkglibexecdir)/disks"' -DCLUSTERD_REPLICAS_PROGRAM='"$(pkglibexecdir)/replicas"' -DCLUSTERD_REPLICA_PROGRAM='"$(pkglibexecdir)/replica"' -DCLUSTERD_IMPORT_PROGRAM='"$(pkglibexecdir)/import"' -DCLUSTERD_PAGE_PROGRAM='"$(pkglibexecdir)/page"' -DCLUSTERD_OCF_ROOT='"$(ocfrootdir)"' -I$(top_srcdir)/cli -I$(top_builddir) -I$(top_builddir)/cli
clusterctl_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(QB_CFLAGS) $(XML_CFLAGS)
clusterctl_LDADD = libcli.a libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) \
	$(JSON_LIBS) $(QB_LIBS) $(XML_LIBS) $(YAML_LIBS)

noinst_LIBRARIES += libcli.a
libcli_a_SOURCES = \
	cli/cli.h \
	cli/cmd/alert.c \
	cli/cmd/api.c \
	cli/cmd/arm.c \
	cli/cmd/availability.c \
	cli/cmd/available.c cli/cmd/available.h \
	cli/cmd/backup.c \
	cli/cmd/changes.c cli/cmd/changes.h \
	cli/cmd/cluster.c \
	cli/cmd/cluster_shutdown.c cli/cmd/cluster_shutdown.h \
	cli/cmd/make_room.c cli/cmd/make_room.h \
	cli/cmd/zone.c cli/cmd/zone.h \
	cli/cmd/commands.c \
	cli/cmd/config.c \
	cli/cmd/device_edit.c cli/cmd/device_edit.h \
	cli/cmd/events.c \
	cli/cmd/explain.c \
	cli/cmd/failover.c \
	cli/cmd/fence.c \
	cli/cmd/fence_agent.c cli/cmd/fence_agent.h \
	cli/cmd/fence_agents.c \
	cli/cmd/fence_cipher.c cli/cmd/fence_cipher.h \
	cli/cmd/load.c cli/cmd/load.h \
	cli/cmd/metrics.c \
	cli/cmd/network.c \
	cli/cmd/node.c \
	cli/cmd/ops.c \
	cli/cmd/option.c \
	cli/cmd/parameters.c cli/cmd/parameters.h \
	cli/cmd/quorum.c \
	cli/cmd/signs_of_life.c cli/cmd/signs_of_life.h \
	cli/cmd/replica.c \
	cli/cmd/report.c \
	cli/cmd/role.c \
	cli/cmd/token.c \
	cli/cmd/rule.c \
	cli/cmd/seed.c \
	cli/cmd/site.c \
	cli/cmd/site_host.c cli/cmd/site_host.h \
	cli/cmd/status.c \
	cli/cmd/status_check.c cli/cmd/status_check.h \
	cli/cmd/trial.c \
	cli/cmd/drill.c \
	cli/cmd/update.c \
	cli/cmd/upload.c \
	cli/cmd/validate.c \
	cli/cmd/vlan.c \
	cli/cmd/vm.c \
	cli/cmd/vm_add.c \
	cli/cmd/vm_clone.c \
	cli/cmd/vm_console.c \
	cli/cmd/vm_create.c \
	cli/cmd/vm_device.c \
	cli/cmd/vm_device_settings.c \
	cli/cmd/vm_power.c \
	cli/cmd/vm_rename.c \
	cli/cmd/vm_edit.c cli/cmd/vm_edit.h \
	cli/cmd/vm_nic.c \
	cli/cmd/vm_import.c \
	cli/cmd/vm_screen.c \
	cli/cmd/vm_snapshot.c \
	cli/cmd/volume.c cli/cmd/volume.h \
	cli/cmd/volume_agents.c cli/cmd/volume_agents.h \
	cli/cmd/witness.c cli/cmd/witness.h \
	cli/cmd/witness_place.c \
	cli/config/cluster.c \
	cli/config/diff.c cli/config/diff.h \
	cli/config/diff_edit.c \
	cli/config/diff_site.c \
	cli/config/domain.c \
	cli/config/domain_text.c \
	cli/config/export.c \
	cli/config/faults.c \
	cli/config/file.c \
	cli/config/model.c cli/config/model.h \
	cli/config/order.c cli/config/order.h \
	cli/config/schema.c \
	cli/config/secrets.c cli/config/secrets.h \
	cli/config/secrets_domain.c \
	cli/config/try.c \
	cli/config/unlisted.c \
	cli/config/zones.c \
	cli/handlers.c \
	cli/host/ask.c cli/host/ask.h \
	cli/host/libvirt.c cli/host/libvirt.h \
	cli/host/ssh.c cli/host/ssh.h \
	cli/import/alerts.c \
	cli/import/fences.c \
	cli/import/import.c cli/import/import.h \
	cli/import/options.c \
	cli/import/orders.c \
	cli/import/released.c \
	cli/import/remarks.c \
	cli/import/rules.c \
	cli/import/stack.c cli/import/stack.h \
	cli/import/vms.c \
	cli/import/volumes.c \
	cli/output/output.c cli/output/output.h \
	cli/output/table.c \
	cli/output/text.c \
	cli/output/xml.c \
	cli/parse/complete.c \
	cli/parse/find.c \
	cli/parse/help.c \
	cli/parse/key_groups.c cli/parse/key_groups.h \
	cli/parse/line.c \
	cli/parse/manual.c \
	cli/parse/nearest.c \
	cli/parse/notes.c \
	cli/read_file.c cli/read_file.h \
	cli/worker.c cli/worker.h \
	cli/write_file.c cli/write_file.h \
	cli/recoveries/ask.c \
	cli/recoveries/impl.h \
	cli/recoveries/json.c \
	cli/recoveries/nodes.c \
	cli/recoveries/old_rows.c cli/recoveries/old_rows.h \
	cli/recoveries/old_vms.c \
	cli/recoveries/recoveries.c cli/recoveries/recoveries.h \
	cli/recoveries/steps.c \
	cli/recoveries/text.c \
	cli/recoveries/vms.c \
	cli/replica/arrival.c cli/replica/arrival.h \
	cli/replica/devices.c cli/replica/devices.h \
	cli/replica/received.c cli/replica/received.h \
	cli/replica/replica_runner.c cli/replica/replica_runner.h \
	cli/replica/replica_storage.c cli/replica/replica_storage.h \
	cli/replica/switch.c cli/replica/switch.h \
	cli/replica/to_site.c cli/replica/to_site.h \
	cli/report/gather.c cli/report/gather.h \
	cli/request/advice.c cli/request/advice.h \
	cli/request/client.c cli/request/client.h \
	cli/request/detach.c cli/request/detach.h \
	cli/request/definition_check.c cli/request/definition_check.h \
	cli/request/names.c cli/request/names.h \
	cli/request/outcome.c cli/request/outcome.h \
	cli/request/permission.c cli/request/permission.h \
	cli/request/progress.c cli/request/progress.h \
	cli/request/query.c cli/request/query.h \
	cli/request/tags.c cli/request/tags.h \
	cli/request/vm_subset.c cli/request/vm_subset.h \
	cli/request/timestamp.c cli/request/timestamp.h \
	cli/request/value.c cli/request/value.h \
	cli/request/wait.c cli/request/wait.h \
	cli/setup/address.c cli/setup/address.h \
	cli/setup/advice.c cli/setup/advice.h \
	cli/setup/decide.c cli/setup/decide.h \
	cli/setup/forecast.c cli/setup/forecast.h \
	cli/setup/hosts.c \
	cli/setup/join.c \
	cli/setup/link_change.c \
	cli/setup/link_plan.c cli/setup/link_plan.h \
	cli/setup/links.c cli/setup/links.h \
	cli/setup/next.c cli/setup/next.h \
	cli/setup/roles.c cli/setup/roles.h \
	cli/setup/secrets.c cli/setup/secrets.h \
	cli/setup/setup.c cli/setup/setup.h \
	cli/validate/cluster.c cli/validate/cluster.h \
	cli/validate/compare.c cli/validate/compare.h \
	cli/validate/findings.c cli/validate/findings.h \
	cli/validate/judge.c cli/validate/judge.h \
	cli/validate/judge_certificates.c \
	cli/validate/judge_clocks.c \
	cli/validate/judge_cluster.c \
	cli/validate/judge_guest_luns.c \
	cli/validate/judge_libvirt.c \
	cli/validate/judge_memory.c \
	cli/validate/judge_dns.c \
	cli/validate/judge_names.c \
	cli/validate/judge_network.c \
	cli/validate/judge_ports.c \
	cli/validate/judge_processors.c \
	cli/validate/judge_roles.c \
	cli/validate/judge_system.c \
	cli/validate/judge_timing.c \
	cli/validate/judge_vms.c \
	cli/validate/judge_locks.c \
	cli/validate/judge_volumes.c \
	cli/validate/judge_watchdog.c \
	cli/validate/listing.c cli/validate/listing.h \
	cli/validate/reach.c cli/validate/reach.h \
	cli/validate/report.c cli/validate/report.h \
	cli/validate/report_html.c \
	cli/validate/ring.c cli/validate/ring.h \
	cli/validate/timing.c cli/validate/timing.h \
	cli/validate/totem.c cli/validate/totem.h \
	cli/validate/validate.c cli/validate/validate.h \
	cli/validate/net_paths.c cli/validate/net_paths.h \
	cli/view/availability.c cli/view/availability.h \
	cli/view/availability_html.c \
	cli/view/availability_json.c \
	cli/view/availability_text.c \
	cli/view/lists.c cli/view/lists.h \
	cli/view/metrics.c cli/view/metrics.h \
	cli/view/plan_text.c cli/view/plan_text.h \
	cli/view/drill_report.c cli/view/drill_report.h \
	cli/view/update_text.c cli/view/update_text.h \
	cli/vm/choices.c cli/vm/choices.h \
	cli/vm/clone.c cli/vm/clone.h cli/vm/clone_links.c cli/vm/clone_links.h \
	cli/vm/creation.c cli/vm/creation.h cli/vm/creation_follow.c cli/vm/creation_typed.c \
	cli/vm/vm_wait.c cli/vm/vm_wait.h \
	cli/vm/restore.c cli/vm/restore.h \
	cli/vm/cloud_init.c cli/vm/cloud_init.h \
	cli/vm/console_stream.c cli/vm/console_stream.h \
	cli/vm/copy_method.c cli/vm/copy_method.h \
	cli/vm/disk_change.c cli/vm/disk_change.h \
	cli/vm/backup_histories.c cli/vm/backup_histories.h \
	cli/vm/cluster_backup.c cli/vm/cluster_backup.h \
	cli/vm/disk_images.c cli/vm/disk_images.h \
	cli/vm/image_file.c cli/vm/image_file.h \
	cli/vm/draft.c cli/vm/draft.h \
	cli/vm/external.c cli/vm/external.h \
	cli/vm/from_host.c cli/vm/from_host.h \
	cli/vm/hardware.c cli/vm/hardware.h \
	cli/vm/import_devices.c cli/vm/import_devices.h \
	cli/vm/import_networks.c cli/vm/import_networks.h \
	cli/vm/import_reader.c cli/vm/import_reader.h \
	cli/vm/import_steps.c cli/vm/import_steps.h \
	cli/vm/import_warm.c cli/vm/import_warm.h \
	cli/vm/install.c cli/vm/install.h \
	cli/vm/local_disks.c cli/vm/local_disks.h \
	cli/vm/measure.c cli/vm/measure.h \
	cli/vm/new_disks.c cli/vm/new_disks.h \
	cli/vm/new_vm.c cli/vm/new_vm.h \
	cli/vm/references.c cli/vm/references.h \
	cli/vm/replace.c \
	cli/vm/reservations.c cli/vm/reservations.h \
	cli/vm/ssh_keys.c \
	cli/vm/ssh_keys.h \
	cli/vm/user_data.c \
	cli/vm/user_data.h \
	cli/vm/storage.c cli/vm/storage.h
libcli_a_CPPFLAGS = $(clusterctl_CPPFLAGS) $(fence_env)
libcli_a_CFLAGS = $(clusterctl_CFLAGS)

# The helper that generates the HTML report for `validate --html`.
pkglibexec_PROGRAMS += cli/validate/page
cli_validate_page_SOURCES = cli/validate/page.c
cli_validate_page_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(XSLT_CFLAGS)
cli_validate_page_LDADD = $(XML_LIBS) $(XSLT_LIBS)

# The CIB reader for `config import pacemaker`. It is built only if configure found a suitable Pacemaker library.
if PE_STATUS
pkglibexec_PROGRAMS += cli/import/cib
cli_import_cib_SOURCES = cli/import/cib.c cli/import/cib.h cli/import/cib_constraints.c cli/import/cib_resources.c
cli_import_cib_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(GLIB_CFLAGS) $(PE_STATUS_CFLAGS)
cli_import_cib_LDADD = libdomain.a libcommon.a $(JSON_LIBS) $(PE_STATUS_LIBS) -lbz2 $(GLIB_LIBS) $(XML_LIBS)
clusterctl_CPPFLAGS += -DCLUSTERD_CIB_PROGRAM='"$(pkglibexecdir)/cib"'
endif

dist_man_MANS += cli/clusterctl.8
bashcompletiondir = $(datadir)/bash-completion/completions
dist_bashcompletion_DATA = cli/completion/clusterctl
