# The core: the cluster's state and all decisions. It does no I/O.
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES = \
	clusterd/core/age.h \
	clusterd/core/alert/alert.c clusterd/core/alert/alert.h \
	clusterd/core/alert/apply.c \
	clusterd/core/alert/decide.c \
	clusterd/core/alert/notice.c \
	clusterd/core/alert/outage.c \
	clusterd/core/apply/apply.c clusterd/core/apply/apply.h \
	clusterd/core/apply/command.c \
	clusterd/core/apply/fence.c \
	clusterd/core/apply/inventory.c \
	clusterd/core/apply/job.c \
	clusterd/core/apply/member.c \
	clusterd/core/apply/node.c \
	clusterd/core/apply/op.c \
	clusterd/core/apply/pace.c \
	clusterd/core/apply/result.c clusterd/core/apply/result.h \
	clusterd/core/apply/rule.c \
	clusterd/core/apply/vm.c \
	clusterd/core/apply/volume.c \
	clusterd/core/apply/volume_add.c \
	clusterd/core/apply/witness.c \
	clusterd/core/check.c \
	clusterd/core/claim.c \
	clusterd/core/clock_step.c clusterd/core/clock_step.h \
	clusterd/core/codec/codec.h \
	clusterd/core/codec/field.c \
	clusterd/core/codec/images.c \
	clusterd/core/codec/object.c \
	clusterd/core/codec/state.c \
	clusterd/core/core.h \
	clusterd/core/deadline.c \
	clusterd/core/decide/decide.c clusterd/core/decide/decide.h \
	clusterd/core/decide/fence.c \
	clusterd/core/decide/node.c \
	clusterd/core/decide/rejections.c clusterd/core/decide/rejections.h \
	clusterd/core/decide/volume.c \
	clusterd/core/event.c clusterd/core/event.h \
	clusterd/core/exclusive/apply.c \
	clusterd/core/exclusive/decide.c \
	clusterd/core/exclusive/exclusive.h \
	clusterd/core/exclusive/exclusive_group.c \
	clusterd/core/exclusive/exclusive_move.h \
	clusterd/core/exclusive/move_apply.c \
	clusterd/core/exclusive/move_decide.c \
	clusterd/core/explain/describe.c clusterd/core/explain/describe.h \
	clusterd/core/explain/describe_command.c \
	clusterd/core/explain/describe_job.c \
	clusterd/core/explain/describe_vm.c \
	clusterd/core/explain/describe_node.c \
	clusterd/core/explain/explain.c clusterd/core/explain/explain.h \
	clusterd/core/explain/explain_node.c \
	clusterd/core/explain/explain_remedy.c \
	clusterd/core/explain/explain_vm.c \
	clusterd/core/explain/failover.c clusterd/core/explain/failover.h \
	clusterd/core/explain/forecast.c clusterd/core/explain/forecast.h \
	clusterd/core/explain/forecast_times.c clusterd/core/explain/forecast_times.h \
	clusterd/core/explain/incident.c clusterd/core/explain/incident.h \
	clusterd/core/explain/incident_facts.c \
	clusterd/core/explain/outlook.c clusterd/core/explain/outlook.h \
	clusterd/core/fence/disk_fence.c clusterd/core/fence/disk_fence.h \
	clusterd/core/fence/disk_fence_apply.c \
	clusterd/core/fence/fence.c clusterd/core/fence/fence.h \
	clusterd/core/fence/health.c clusterd/core/fence/health.h \
	clusterd/core/fence/keys.c clusterd/core/fence/keys.h \
	clusterd/core/fence/paths.c clusterd/core/fence/paths.h \
	clusterd/core/fence/policy.c clusterd/core/fence/policy.h \
	clusterd/core/fence/lock_release.c clusterd/core/fence/lock_release.h \
	clusterd/core/fence/self_fence.c \
	clusterd/core/fence/storage_clients.c \
	clusterd/core/fence/verify.c clusterd/core/fence/verify.h \
	clusterd/core/guest/app_check.c \
	clusterd/core/guest/boot.c clusterd/core/guest/boot.h \
	clusterd/core/guest/crash.c clusterd/core/guest/crash.h clusterd/common/guest_failure.h \
	clusterd/core/guest/apply.c \
	clusterd/core/guest/guest.h \
	clusterd/core/guest/hook.c clusterd/core/guest/hook.h clusterd/core/guest/hook_gate.c \
	clusterd/core/guest/members.c \
	clusterd/core/guest/shared_disk.c \
	clusterd/core/guest/turn.c \
	clusterd/core/guest/mtu.c clusterd/core/guest/mtu.h \
	clusterd/core/guest/uplink.c \
	clusterd/core/kinds.c clusterd/core/kinds.h \
	clusterd/core/defaults.c clusterd/core/defaults.h \
	clusterd/core/legacy.h \
	clusterd/core/level.c \
	clusterd/core/load/apply.c \
	clusterd/core/load/balance.c \
	clusterd/core/load/load.c clusterd/core/load/load.h \
	clusterd/core/load/optimize.c clusterd/core/load/optimize.h \
	clusterd/core/load/power.c \
	clusterd/core/network/address.h \
	clusterd/core/network/address_apply.c \
	clusterd/core/network/apply.c \
	clusterd/core/network/choose_network.c \
	clusterd/core/network/network.h \
	clusterd/core/network/vlan.c clusterd/core/network/vlan.h \
	clusterd/core/node/certificate.c clusterd/core/node/certificate.h \
	clusterd/core/node/routes.c clusterd/core/node/routes.h \
	clusterd/core/node/hung_libvirt.c clusterd/core/node/hung_libvirt.h \
	clusterd/core/node/failure.c clusterd/core/node/failure.h \
	clusterd/core/node/isolation.c clusterd/core/node/isolation.h \
	clusterd/core/node/zone.c clusterd/core/node/zone.h \
	clusterd/core/node/losses.c clusterd/core/node/losses.h \
	clusterd/core/node/slow_disk.c clusterd/core/node/slow_disk.h \
	clusterd/core/node/start_test.c clusterd/core/node/start_test.h \
	clusterd/core/objects/argument.h \
	clusterd/core/objects/field.c clusterd/core/objects/field.h \
	clusterd/core/objects/tables.c \
	clusterd/core/objects/vm.c \
	clusterd/core/op/arrive.c \
	clusterd/core/op/cancel.c clusterd/core/op/cancel.h \
	clusterd/core/op/confirm.c \
	clusterd/core/op/create.c clusterd/core/op/create.h \
	clusterd/core/op/disk_change.c clusterd/core/op/disk_change.h \
	clusterd/core/op/drain.c \
	clusterd/core/op/drain_remedy.c \
	clusterd/core/op/drain_time.c \
	clusterd/core/op/drain_vm.c \
	clusterd/core/op/exclusive_start.c \
	clusterd/core/op/failback.c \
	clusterd/core/op/fallback.c \
	clusterd/core/op/fence.c \
	clusterd/core/op/fence_test.c \
	clusterd/core/op/forecast.c clusterd/core/op/forecast.h \
	clusterd/core/op/launch.c \
	clusterd/core/op/leave.c \
	clusterd/core/op/live.c \
	clusterd/core/op/live_off.c \
	clusterd/core/op/member.c \
	clusterd/core/op/migrate.c \
	clusterd/core/op/move.c \
	clusterd/core/op/move_time.c clusterd/core/op/move_time.h \
	clusterd/core/op/node_add.c \
	clusterd/core/op/node_remove.c \
	clusterd/core/op/op.h \
	clusterd/core/op/pace.c clusterd/core/op/pace.h \
	clusterd/core/op/quick.c \
	clusterd/core/op/reboot.c \
	clusterd/core/op/replace.c clusterd/core/op/replace.h \
	clusterd/core/op/reset.c \
	clusterd/core/op/restart.c \
	clusterd/core/op/resume.c \
	clusterd/core/op/save.c \
	clusterd/core/op/schedule.c \
	clusterd/core/op/sleep.c \
	clusterd/core/op/slots.c \
	clusterd/core/op/start.c \
	clusterd/core/op/stop.c \
	clusterd/core/op/stop_order.c clusterd/core/op/stop_order.h \
	clusterd/core/op/stop_wait.c clusterd/core/op/stop_wait.h \
	clusterd/core/op/storage.c \
	clusterd/core/op/storage_firmware.c clusterd/core/op/storage_firmware.h \
	clusterd/core/op/storage_next.c \
	clusterd/core/op/together.c \
	clusterd/core/op/update.c \
	clusterd/core/op/vm.c \
	clusterd/core/op/volume_drain.c \
	clusterd/core/op/volume_remove.c \
	clusterd/core/options.c clusterd/core/options.h \
	clusterd/core/placement/host.c \
	clusterd/core/placement/impl.h \
	clusterd/core/placement/placement.c clusterd/core/placement/placement.h \
	clusterd/core/placement/plan.c \
	clusterd/core/placement/rating.c clusterd/core/placement/rating.h \
	clusterd/core/placement/rules.c \
	clusterd/core/placement/spare.c \
	clusterd/core/rolling/apply.c \
	clusterd/core/rolling/checks.c \
	clusterd/core/rolling/decide.c \
	clusterd/core/rolling/drill.h \
	clusterd/core/rolling/drill_apply.c \
	clusterd/core/rolling/drill_checks.c \
	clusterd/core/rolling/drill_decide.c \
	clusterd/core/rolling/drill_power.c \
	clusterd/core/rolling/rolling.h \
	clusterd/core/rolling/steps.h \
	clusterd/core/rolling/storage_gate.c \
	clusterd/core/room/op.c \
	clusterd/core/room/plan.c \
	clusterd/core/room/room.h \
	clusterd/core/room/search.c \
	clusterd/core/shutdown/apply.c \
	clusterd/core/shutdown/commands.c \
	clusterd/core/shutdown/decide.c \
	clusterd/core/shutdown/shutdown.h \
	clusterd/core/shutdown/time.c \
	clusterd/core/site/apply.c \
	clusterd/core/site/replica_apply.c \
	clusterd/core/site/site.h \
	clusterd/core/site/switchover_apply.c \
	clusterd/core/state.c clusterd/core/state.h \
	clusterd/core/state_account.c \
	clusterd/core/state_edit.c clusterd/core/state_edit.h \
	clusterd/core/state_find.c \
	clusterd/core/quota.c \
	clusterd/core/quota.h \
	clusterd/core/role.c \
	clusterd/core/role.h \
	clusterd/core/token.c clusterd/core/token.h \
	clusterd/core/state_key.c \
	clusterd/core/state_query.c \
	clusterd/core/storage_move/apply.c \
	clusterd/core/storage_move/copy.c clusterd/core/storage_move/copy.h \
	clusterd/core/storage_move/copy_group.c \
	clusterd/core/storage_move/files.c \
	clusterd/core/storage_move/copy_target.c \
	clusterd/core/tally.c clusterd/core/tally.h \
	clusterd/core/timing.c clusterd/core/timing.h \
	clusterd/core/transition.c clusterd/core/transition.h \
	clusterd/core/upgrade.c clusterd/core/upgrade.h \
	clusterd/core/vm/backup.c clusterd/core/vm/backup.h \
	clusterd/core/vm/backup_op.c clusterd/core/vm/backup_op.h \
	clusterd/core/vm/backup_result.c clusterd/core/vm/backup_result.h \
	clusterd/core/vm/backup_settings.c \
	clusterd/core/vm/blocker.c clusterd/core/vm/blocker.h \
	clusterd/core/vm/condition.c clusterd/core/vm/condition.h \
	clusterd/core/vm/definition.c \
	clusterd/core/vm/disk_owner.c clusterd/core/vm/disk_owner.h \
	clusterd/core/vm/images.c clusterd/core/vm/images.h \
	clusterd/core/vm/last_run.c clusterd/core/vm/last_run.h \
	clusterd/core/vm/last_run_decide.c \
	clusterd/core/vm/lock_wait.c clusterd/core/vm/lock_wait.h \
	clusterd/core/vm/mobility.c \
	clusterd/core/vm/order.c \
	clusterd/core/vm/start_queue.c clusterd/core/vm/start_queue.h \
	clusterd/core/vm/pending_definition.c clusterd/core/vm/pending_definition.h \
	clusterd/core/vm/processor.c clusterd/core/vm/processor.h \
	clusterd/core/vm/new_disks.c clusterd/core/vm/new_disks.h \
	clusterd/core/vm/open_save.c clusterd/core/vm/open_save.h \
	clusterd/core/vm/power.c clusterd/core/vm/power.h \
	clusterd/core/vm/readiness.c clusterd/core/vm/readiness.h \
	clusterd/core/vm/xml_facts.c clusterd/core/vm/xml_facts.h \
	clusterd/core/vm/rename.c clusterd/core/vm/rename.h \
	clusterd/core/vm/resume.c clusterd/core/vm/resume.h \
	clusterd/core/vm/template.c clusterd/core/vm/template.h \
	clusterd/core/volume/default_volume.c clusterd/core/volume/default_volume.h \
	clusterd/core/volume/host_storage.c clusterd/core/volume/host_storage.h \
	clusterd/core/volume/lock_test.c clusterd/core/volume/lock_test.h \
	clusterd/core/volume/lost_path.h \
	clusterd/core/volume/lost_path_apply.c \
	clusterd/core/volume/lost_path_decide.c \
	clusterd/core/volume/luns.c clusterd/core/volume/luns.h \
	clusterd/core/volume/storage_driver.c clusterd/core/volume/storage_driver.h \
	clusterd/core/volume/volume_accept.c \
	clusterd/core/volume/volume_identity.c clusterd/core/volume/volume_identity.h \
	clusterd/core/volume/volume_nonce.c
