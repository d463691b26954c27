# The request handlers, which translate between the clients' JSON and the shell.
noinst_LIBRARIES += libservice.a
libservice_a_SOURCES = \
	clusterd/service/access.c clusterd/service/access.h clusterd/service/access_vms.c \
	clusterd/service/address.c clusterd/service/address.h \
	clusterd/service/access_owner.c \
	clusterd/service/access_power.c \
	clusterd/service/caller.c clusterd/service/caller.h \
	clusterd/service/definition_check.c clusterd/service/definition_check.h \
	clusterd/service/directory.c clusterd/service/directory.h \
	clusterd/service/handler.c clusterd/service/handler.h \
	clusterd/service/handlers.c \
	clusterd/service/identity.c clusterd/service/identity.h \
	clusterd/service/ipc.c clusterd/service/ipc.h \
	clusterd/service/keep_times.c \
	clusterd/service/login.c clusterd/service/login.h \
	clusterd/service/plan.c clusterd/service/plan.h clusterd/service/plan_storage.c \
	clusterd/service/plan_limits.c clusterd/service/plan_limits.h \
	clusterd/service/problem.h \
	clusterd/service/problem_list.c clusterd/service/problem_list.h \
	clusterd/service/request.c clusterd/service/request.h clusterd/service/request_check.c \
	clusterd/service/serve_alert.c \
	clusterd/service/serve_availability.c \
	clusterd/service/view_availability.c clusterd/service/view_availability.h \
	clusterd/service/serve_arrival.c \
	clusterd/service/serve_backup.c clusterd/service/view_backup.c clusterd/service/backup.h \
	clusterd/service/view_backup_op.c clusterd/service/view_backup_directories.c \
	clusterd/service/serve_cluster.c \
	clusterd/service/serve_console.c \
	clusterd/service/serve_disks.c \
	clusterd/service/serve_explain.c \
	clusterd/service/serve_fence.c \
	clusterd/service/serve_load.c \
	clusterd/service/serve_update.c \
	clusterd/service/view_drill.c \
	clusterd/service/view_update.c clusterd/service/view_guest.c \
	clusterd/service/view_host_storage.c clusterd/service/view_host_storage.h \
	clusterd/service/serve_metrics.c \
	clusterd/service/serve_network.c \
	clusterd/service/serve_new_disks.c \
	clusterd/service/typed_creation.c clusterd/service/typed_creation.h \
	clusterd/service/serve_node.c \
	clusterd/service/serve_ops.c \
	clusterd/service/serve_plan.c \
	clusterd/service/serve_nic.c clusterd/service/serve_vm_edit.h \
	clusterd/service/serve_role.c \
	clusterd/service/serve_token.c \
	clusterd/service/view_token.c \
	clusterd/service/serve_replace.c \
	clusterd/service/serve_config.c clusterd/service/serve_config.h \
	clusterd/service/serve_room.c \
	clusterd/service/serve_rule.c \
	clusterd/service/serve_shutdown.c \
	clusterd/service/serve_site.c \
	clusterd/service/serve_storage.c \
	clusterd/service/serve_features.c clusterd/service/serve_features.h \
	clusterd/service/serve_vm.c clusterd/service/serve_vm_edit.c \
	clusterd/service/serve_volume.c \
	clusterd/service/serve_witness.c \
	clusterd/service/trial.c clusterd/service/trial.h \
	clusterd/service/view.c clusterd/service/view.h clusterd/service/view_impl.h \
	clusterd/service/view_news.c \
	clusterd/service/view_alert.c \
	clusterd/service/view_fence.c clusterd/service/view_fence.h \
	clusterd/service/view_forecast.c clusterd/service/view_forecast.h \
	clusterd/service/view_tag_forecast.c clusterd/service/view_tag_forecast.h \
	clusterd/service/view_load.c clusterd/service/view_load.h \
	clusterd/service/vlan_guests.c clusterd/service/vlan_guests.h \
	clusterd/service/view_network.c clusterd/service/view_network.h \
	clusterd/service/view_object.c clusterd/service/view_state.c clusterd/service/view_state.h \
	clusterd/service/view_op.c \
	clusterd/service/view_owner.c clusterd/service/sight.c clusterd/service/sight.h \
	clusterd/service/view_problem.c \
	clusterd/service/view_problem_luns.c \
	clusterd/service/view_problem_node.c \
	clusterd/service/view_details.c clusterd/service/view_details.h \
	clusterd/service/view_disk_locks.c \
	clusterd/service/view_problem_rules.c \
	clusterd/service/view_problem_vm.c \
	clusterd/service/view_problem_volume.c \
	clusterd/service/view_put.c \
	clusterd/service/view_cause.c clusterd/service/view_cause.h \
	clusterd/service/view_cold_start.c clusterd/service/view_cold_start.h \
	clusterd/service/view_impact.c \
	clusterd/service/view_incident.c \
	clusterd/service/view_outage.c \
	clusterd/service/view_quorum.c \
	clusterd/service/view_secret.c clusterd/service/view_secret.h \
	clusterd/service/view_summary.c clusterd/service/view_summary.h \
	clusterd/service/view_shutdown.c \
	clusterd/service/view_site.c \
	clusterd/service/view_spare.c \
	clusterd/service/view_zone.c clusterd/service/view_zone.h \
	clusterd/service/view_stall.c \
	clusterd/service/view_problem_images.c clusterd/service/view_problem_owners.c \
	clusterd/service/view_together.c
libservice_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_RESCUE_PROGRAM='"$(pkglibexecdir)/rescue-disks"'
libservice_a_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(JSON_CFLAGS) $(QB_CFLAGS) $(XML_CFLAGS)
