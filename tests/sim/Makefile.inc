# The journal's simulator; sanitizers and fuzzers apart, the journal's objects are those of the daemon.
noinst_PROGRAMS += tests/sim/jsim
tests_sim_jsim_SOURCES = \
	tests/sim/jsim.c tests/sim/jsim.h tests/sim/stored.h \
	tests/sim/jsim_check.c \
	tests/sim/jsim_client.c \
	tests/sim/jsim_disk.c \
	tests/sim/jsim_fault.c \
	tests/sim/jsim_force.c \
	tests/sim/jsim_leave.c \
	tests/sim/jsim_line.c \
	tests/sim/jsim_message.c \
	tests/sim/jsim_net.c \
	tests/sim/jsim_node.c \
	tests/sim/jsim_pair.c tests/sim/jsim_pair.h \
	tests/sim/jsim_pair_search.c \
	tests/sim/jsim_pair_storage.c \
	tests/sim/jsim_raft.c \
	tests/sim/jsim_range.c \
	tests/sim/jsim_slow.c \
	tests/sim/jsim_stand_in.c \
	tests/sim/jsim_witness.c
tests_sim_jsim_LDADD = libjournal.a libcommon.a
TESTS += tests/sim/check_journal
EXTRA_DIST += tests/sim/check_journal

# The whole: shell, journal and core in a world of faults.
noinst_PROGRAMS += tests/sim/sim tests/sim/elections
tests_sim_sim_SOURCES = $(simulated_world) tests/sim/sim_range.c tests/sim/sim_shrink.c
tests_sim_elections_SOURCES = $(simulated_world) tests/sim/elections.c
simulated_world = \
	tests/sim/sim.c tests/sim/sim.h tests/sim/sim_model.h tests/sim/sim_stats.h tests/sim/stored.h \
	tests/sim/sim_abroad.c \
	tests/sim/sim_agent.c \
	tests/sim/sim_check.c \
	tests/sim/sim_copy.c \
	tests/sim/sim_cover.c tests/sim/sim_create.c \
	tests/sim/sim_disk.c \
	tests/sim/sim_dog.c \
	tests/sim/sim_fault.c \
	tests/sim/sim_power.c tests/sim/sim_power.h \
	tests/sim/sim_fool.c \
	tests/sim/sim_hook.c tests/sim/sim_hook.h \
	tests/sim/sim_host.c \
	tests/sim/sim_image.c \
	tests/sim/sim_marks.c \
	tests/sim/sim_nodelist.c \
	tests/sim/sim_member.c \
	tests/sim/sim_net.c \
	tests/sim/sim_load.c tests/sim/sim_load.h \
	tests/sim/sim_guest.c tests/sim/sim_guest.h tests/sim/sim_update.c tests/sim/sim_update.h \
	tests/sim/sim_network.c tests/sim/sim_network.h \
	tests/sim/sim_operator.c tests/sim/sim_operator.h \
	tests/sim/sim_commands.c tests/sim/sim_repair.c tests/sim/sim_setup.c \
	tests/sim/sim_path.c tests/sim/sim_path.h tests/sim/sim_path_fault.c tests/sim/sim_sweep.c tests/sim/sim_template.c \
	tests/sim/sim_place.c \
	tests/sim/sim_qnetd.c \
	tests/sim/sim_quorum.c \
	tests/sim/sim_raft.c \
	tests/sim/sim_reboot.c \
	tests/sim/sim_rules.inc \
	tests/sim/sim_served.c tests/sim/sim_settled.c \
	tests/sim/sim_room.c tests/sim/sim_room.h \
	tests/sim/sim_zone.c tests/sim/sim_zone.h \
	tests/sim/sim_shutdown.c tests/sim/sim_shutdown.h \
	tests/sim/sim_sick.c tests/sim/sim_sick.h tests/sim/sim_clock.c \
	clusterd/adapters/corosync/packet_limit.c clusterd/common/packet_path.c \
	tests/sim/sim_site.c \
	tests/sim/sim_effect.c tests/sim/sim_effect.h \
	tests/sim/sim_keep.c \
	tests/sim/sim_pending.c tests/sim/sim_pending.h \
	tests/sim/sim_lease.c tests/sim/sim_lease.h tests/sim/sim_paths.c tests/sim/sim_san.c tests/sim/sim_known.c \
	tests/sim/sim_luns.c \
	tests/sim/sim_witness.c \
	tests/sim/sim_alone.c \
	tests/sim/sim_locks.c \
	tests/sim/sim_loss.c tests/sim/sim_stale.c \
	tests/sim/sim_action.c tests/sim/sim_action.h \
	tests/sim/sim_fence.c tests/sim/sim_migrate.c tests/sim/sim_volume.c \
	tests/sim/sim_world.c
tests_sim_sim_LDFLAGS = -Wl,--wrap=node_become,--wrap=op_become
tests_sim_sim_LDADD = libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS)
tests_sim_elections_LDFLAGS = $(tests_sim_sim_LDFLAGS)
tests_sim_elections_LDADD = $(tests_sim_sim_LDADD)
TESTS += tests/sim/check tests/sim/check_forced tests/sim/check_paths tests/sim/elections
EXTRA_DIST += tests/sim/README.md tests/sim/check tests/sim/check_forced tests/sim/check_paths
