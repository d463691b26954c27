# The decisions: pure.
noinst_LIBRARIES += libcore.a
libcore_a_SOURCES = \
	clusterd/core/address.h \
	clusterd/core/alert.c clusterd/core/alert.h \
	clusterd/core/apply/apply.c clusterd/core/apply/apply.h \
	clusterd/core/apply/address.c \
	clusterd/core/apply/alert.c \
	clusterd/core/apply/balance.c \
	clusterd/core/apply/command.c \
	clusterd/core/apply/copy.c \
	clusterd/core/apply/disk_fence.c \
	clusterd/core/apply/exclusive.c \
	clusterd/core/apply/exclusive_move.c \
	clusterd/core/apply/fence.c \
	clusterd/core/apply/guest.c \
	clusterd/core/codec/images.c \
	clusterd/core/hung_libvirt.c clusterd/core/hung_libvirt.h \
	clusterd/core/balance.c \
	clusterd/core/load.c clusterd/core/load.h \
	clusterd/core/op/schedule.c \
	clusterd/core/op/sleep.c \
	clusterd/core/rolling/apply.c clusterd/core/rolling/checks.c clusterd/core/rolling/decide.c \
	clusterd/core/rolling/rolling.h \
	clusterd/core/guest/app_check.c clusterd/core/guest/guest.h clusterd/core/guest/members.c \
	clusterd/core/guest/shared_disk.c clusterd/core/guest/turn.c clusterd/core/guest/uplink.c \
	clusterd/core/optimize.c clusterd/core/optimize.h \
	clusterd/core/outlook.c clusterd/core/outlook.h \
	clusterd/core/placement/rating.c clusterd/core/placement/rating.h \
	clusterd/core/power.c \
	clusterd/core/images.c clusterd/core/images.h \
	clusterd/core/apply/inventory.c \
	clusterd/core/apply/job.c clusterd/core/apply/lost_path.c \
	clusterd/core/apply/member.c \
	clusterd/core/apply/network.c \
	clusterd/core/apply/node.c \
	clusterd/core/apply/op.c \
	clusterd/core/apply/pace.c \
	clusterd/core/apply/replica.c \
	clusterd/core/apply/result.c \
	clusterd/core/apply/rule.c \
	clusterd/core/apply/site.c \
	clusterd/core/apply/switch.c \
	clusterd/core/apply/vm.c \
	clusterd/core/apply/volume.c \
	clusterd/core/apply/volume_add.c \
	clusterd/core/apply/witness.c \
	clusterd/core/certificate.c clusterd/core/certificate.h \
	clusterd/core/check.c \
	clusterd/core/choose_network.c \
	clusterd/core/cancel.c clusterd/core/cancel.h \
	clusterd/core/claim.c \
	clusterd/core/codec/codec.h clusterd/core/codec/field.c clusterd/core/codec/object.c \
	clusterd/core/objects/argument.h clusterd/core/objects/field.c clusterd/core/objects/field.h \
	clusterd/core/objects/tables.c clusterd/core/objects/vm.c \
	clusterd/core/copy.c clusterd/core/copy.h \
	clusterd/core/copy_group.c \
	clusterd/core/copy_target.c \
	clusterd/core/core.h \
	clusterd/core/deadline.c \
	clusterd/core/decide/decide.c clusterd/core/decide/decide.h \
	clusterd/core/decide/alert.c \
	clusterd/core/decide/exclusive.c \
	clusterd/core/decide/exclusive_move.c \
	clusterd/core/exclusive_group.c clusterd/core/exclusive_move.h \
	clusterd/core/decide/fence.c clusterd/core/decide/lost_path.c \
	clusterd/core/decide/node.c \
	clusterd/core/decide/volume.c \
	clusterd/core/default_volume.c clusterd/core/default_volume.h \
	clusterd/core/definition.c \
	clusterd/core/describe.c \
	clusterd/core/fence/disk_fence.c clusterd/core/fence/disk_fence.h \
	clusterd/core/event.c clusterd/core/event.h \
	clusterd/core/exclusive.h \
	clusterd/core/explain.c clusterd/core/explain.h \
	clusterd/core/explain_node.c clusterd/core/explain_vm.c \
	clusterd/core/pending_definition.c \
	clusterd/core/fence/fence.c clusterd/core/fence/fence.h \
	clusterd/core/fence/verify.c clusterd/core/fence/verify.h \
	clusterd/core/forecast.c clusterd/core/forecast.h \
	clusterd/core/kinds.c clusterd/core/kinds.h \
	clusterd/core/level.c \
	clusterd/core/losses.c clusterd/core/losses.h clusterd/core/lost_path.h \
	clusterd/core/mobility.c \
	clusterd/core/op/op.h \
	clusterd/core/op/slots.c \
	clusterd/core/pace.c clusterd/core/pace.h \
	clusterd/core/op/arrive.c \
	clusterd/core/op/confirm.c \
	clusterd/core/op/drain.c \
	clusterd/core/op/drain_remedy.c \
	clusterd/core/op/drain_time.c \
	clusterd/core/op/drain_vm.c \
	clusterd/core/op/exclusive_start.c \
	clusterd/core/op/fallback.c \
	clusterd/core/op/fence.c \
	clusterd/core/op/fence_test.c \
	clusterd/core/op/launch.c \
	clusterd/core/op/leave.c \
	clusterd/core/op/live_off.c \
	clusterd/core/op/live.c \
	clusterd/core/op/member.c \
	clusterd/core/op/migrate.c \
	clusterd/core/op/move.c \
	clusterd/core/op/node_add.c \
	clusterd/core/op/node_remove.c \
	clusterd/core/op/quick.c \
	clusterd/core/op/reset.c \
	clusterd/core/op/restart.c \
	clusterd/core/op/resume.c \
	clusterd/core/op/save.c \
	clusterd/core/op/start.c \
	clusterd/core/op/stop.c \
	clusterd/core/op/storage.c \
	clusterd/core/op/storage_firmware.c \
	clusterd/core/op/storage_firmware.h \
	clusterd/core/op/storage_next.c \
	clusterd/core/op/together.c \
	clusterd/core/op/update.c \
	clusterd/core/op/vm.c \
	clusterd/core/op/volume_drain.c \
	clusterd/core/op/volume_remove.c \
	clusterd/core/network.h \
	clusterd/core/notice.c \
	clusterd/core/order.c \
	clusterd/core/options.c clusterd/core/options.h \
	clusterd/core/placement/host.c \
	clusterd/core/placement/placement.c clusterd/core/placement/placement.h clusterd/core/placement/impl.h \
	clusterd/core/placement/plan.c clusterd/core/placement/rules.c \
	clusterd/core/processor.c clusterd/core/processor.h \
	clusterd/core/fence/self_fence.c \
	clusterd/core/site.h \
	clusterd/core/placement/spare.c \
	clusterd/core/state.c clusterd/core/state.h \
	clusterd/core/state_account.c \
	clusterd/core/codec/state.c \
	clusterd/core/state_key.c \
	clusterd/core/storage_driver.c clusterd/core/storage_driver.h \
	clusterd/core/tally.c clusterd/core/tally.h \
	clusterd/core/timing.c clusterd/core/timing.h \
	clusterd/core/volume_accept.c clusterd/core/volume_nonce.c \
	clusterd/core/volume_identity.c clusterd/core/volume_identity.h \
	clusterd/core/transition.c clusterd/core/transition.h \
	clusterd/core/state_edit.c clusterd/core/state_edit.h
