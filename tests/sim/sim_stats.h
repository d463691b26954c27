/* sim_stats.h - what a run of seeds has covered. */
#ifndef TESTS_SIM_SIM_STATS_H
#define TESTS_SIM_SIM_STATS_H

#include <stdint.h>

/* How often what happened: printed, so that one sees what a run of seeds has covered. */
#define COUNTS(X)                                                                                            \
    X(s1_by_lie)                                                                                             \
    X(clashes)                                                                                               \
    X(placed)                                                                                                \
    X(placed_by_rule)                                                                                        \
    X(new_disks_used)                                                                                        \
    X(new_disks_deleted)                                                                                     \
    X(items)                                                                                                 \
    X(events)                                                                                                \
    X(applied)                                                                                               \
    X(elections)                                                                                             \
    X(messages)                                                                                              \
    X(commands)                                                                                              \
    X(commands_ok)                                                                                           \
    X(commands_refused)                                                                                      \
    X(commands_no_quorum)                                                                                    \
    X(hosts_slept)                                                                                           \
    X(hosts_updated)                                                                                         \
    X(hosts_woken)                                                                                           \
    X(agents)                                                                                                \
    X(starts)                                                                                                \
    X(stops)                                                                                                 \
    X(saves)                                                                                                 \
    X(restores)                                                                                              \
    X(disk_changes)                                                                                          \
    X(marked_starts_refused)                                                                                 \
    X(left_starts_refused)                                                                                   \
    X(half_reverts)                                                                                          \
    X(received)                                                                                              \
    X(received_taken)                                                                                        \
    X(saves_taken_up)                                                                                        \
    X(resumes)                                                                                               \
    X(migrations)                                                                                            \
    X(mirrors)                                                                                               \
    X(handed_over)                                                                                           \
    X(taken_over)                                                                                            \
    X(copies)                                                                                                \
    X(files_deleted)                                                                                         \
    X(fences_readied)                                                                                        \
    X(fences)                                                                                                \
    X(self_stops)                                                                                            \
    X(halted_ended)                                                                                          \
    X(disputes_ended)                                                                                        \
    X(forces_asked)                                                                                          \
    X(snapshots)                                                                                             \
    X(installs)                                                                                              \
    X(long_splits_survived)                                                                                  \
    X(converged_ms)

/* Faults, and what only they bring about: one that 1,000 seeds never reach makes the run fail. */
#define FAULTS(X)                                                                                            \
    X(sick_slow_disks)                                                                                       \
    X(sick_hung_disks)                                                                                       \
    X(sick_ports)                                                                                            \
    X(rings_blocked)                                                                                         \
    X(sick_links)                                                                                            \
    X(sick_with_crash)                                                                                       \
    X(clocks_stepped_forward)                                                                                \
    X(clocks_stepped_back)                                                                                   \
    X(holes)                                                                                                 \
    X(holes_passed)                                                                                          \
    X(self_only)                                                                                             \
    X(slow_processors)                                                                                       \
    X(late_messages)                                                                                         \
    X(late_views)                                                                                            \
    X(next_view)                                                                                             \
    X(late_quorum)                                                                                           \
    X(quorum_differs)                                                                                        \
    X(ring_repeats)                                                                                          \
    X(minority_messages)                                                                                     \
    X(storms)                                                                                                \
    X(storm_blows)                                                                                           \
    X(follies)                                                                                               \
    X(faults)                                                                                                \
    X(crashes)                                                                                               \
    X(crashes_in_step)                                                                                       \
    X(crashes_in_commit)                                                                                     \
    X(marks_lost)                                                                                            \
    X(daemon_kills)                                                                                          \
    X(blackouts)                                                                                             \
    X(aimed)                                                                                                 \
    X(targets_died)                                                                                          \
    X(host_pauses)                                                                                           \
    X(daemon_pauses)                                                                                         \
    X(partitions)                                                                                            \
    X(partitions_bmc)                                                                                        \
    X(write_failed)                                                                                          \
    X(reads_failed)                                                                                          \
    X(fsync_failed)                                                                                          \
    X(slow_fsyncs)                                                                                           \
    X(state_flips)                                                                                           \
    X(set_asides)                                                                                            \
    X(stores_torn)                                                                                           \
    X(tails_torn)                                                                                            \
    X(crash_loops)                                                                                           \
    X(creations)                                                                                             \
    X(comes_late)                                                                                            \
    X(comes_never)                                                                                           \
    X(majorities_gone)                                                                                       \
    X(quorums_forced)                                                                                        \
    X(halves_went_on)                                                                                        \
    X(gone_returned)                                                                                         \
    X(corosync_deaths)                                                                                       \
    X(clock_jumps)                                                                                           \
    X(libvirt_fences)                                                                                        \
    X(libvirt_hangs)                                                                                         \
    X(libvirt_kills)                                                                                         \
    X(libvirt_restarts)                                                                                      \
    X(agents_failed_before)                                                                                  \
    X(agents_unbegun)                                                                                        \
    X(agents_failed_after)                                                                                   \
    X(agents_hung)                                                                                           \
    X(agents_garbled)                                                                                        \
    X(agents_lied)                                                                                           \
    X(agents_died)                                                                                           \
    X(agents_killed)                                                                                         \
    X(agents_slow)                                                                                           \
    X(agents_left_behind)                                                                                    \
    X(agents_orphaned)                                                                                       \
    X(stale_mounts)                                                                                          \
    X(volumes_restored)                                                                                      \
    X(volumes_died)                                                                                          \
    X(paths_lost)                                                                                            \
    X(paths_missed)                                                                                          \
    X(paths_gone)                                                                                            \
    X(paths_fenced)                                                                                          \
    X(mounts_alone)                                                                                          \
    X(placeholders_replaced)                                                                                 \
    X(images_moved)                                                                                          \
    X(mirrors_full)                                                                                          \
    X(handed_torn)                                                                                           \
    X(abroad_boots)                                                                                          \
    X(site_takeovers)                                                                                        \
    X(mirrors_died)                                                                                          \
    X(settled)                                                                                               \
    X(disks_given_away)                                                                                      \
    X(edits)                                                                                                 \
    X(images_missed)                                                                                         \
    X(guests_ended)                                                                                          \
    X(suspended_by_hand)                                                                                     \
    X(resumed_by_hand)                                                                                       \
    X(stayed_suspended)                                                                                      \
    X(halted)                                                                                                \
    X(halted_resumed)                                                                                        \
    X(guests_shut_down)                                                                                      \
    X(locks_left)                                                                                            \
    X(mounts_changed)                                                                                        \
    X(started_by_hand)                                                                                       \
    X(lock_conflicts)                                                                                        \
    X(migrations_failed)                                                                                     \
    X(migrations_torn)                                                                                       \
    X(fences_failed)                                                                                         \
    X(fences_unreported)                                                                                     \
    X(fences_slow)                                                                                           \
    X(fences_void)                                                                                           \
    X(plugs_mistyped)                                                                                        \
    X(confirmed_unverified)                                                                                  \
    X(fences_by_half)                                                                                        \
    X(reported_off)                                                                                          \
    X(san_takeovers)                                                                                         \
    X(dog_resets)                                                                                            \
    X(dog_takeovers)                                                                                         \
    X(fences_lied)                                                                                           \
    X(commands_timed_out)                                                                                    \
    X(reboots)                                                                                               \
    X(reboots_of_two)                                                                                        \
    X(reboots_beside_deaths)                                                                                 \
    X(reboots_beside_sick_disks)                                                                             \
    X(reboots_with_later_crash)                                                                              \
    X(reboots_of_few)                                                                                        \
    X(leaves)                                                                                                \
    X(downgrades)                                                                                            \
    X(outdated)                                                                                              \
    X(upgrades)                                                                                              \
    X(levels_refused)                                                                                        \
    X(confirmed_down)                                                                                        \
    X(confirmed_blindly)                                                                                     \
    X(broken_off)                                                                                            \
    X(broken_daemons)                                                                                        \
    X(broken_corosyncs)                                                                                      \
    X(broken_networks)                                                                                       \
    X(broken_hung)                                                                                           \
    X(sick_libvirts)                                                                                         \
    X(sick_disks)                                                                                            \
    X(witness_ios)                                                                                           \
    X(witness_cuts)                                                                                          \
    X(witness_hangs)                                                                                         \
    X(hooks_hung)                                                                                            \
    X(coordinators_died_in_hook)                                                                             \
    X(zone_splits)                                                                                           \
    X(zone_power_losses)                                                                                     \
    X(witness_replayed)                                                                                      \
    X(witness_late)                                                                                          \
    X(witness_torn)                                                                                          \
    X(witness_failed)                                                                                        \
    X(witness_replaced)                                                                                      \
    X(witness_moves)                                                                                         \
    X(witness_broken)                                                                                        \
    X(witness_decides)

#define STATS(X) COUNTS(X) FAULTS(X)

struct stats {
#define X(name) uint64_t name;
    STATS(X)
#undef X
};

/* Which rows of the transition tables were reached; those that sim_rules.inc does not know by name. */
#define COVER_RULES  1024
#define COVER_OTHERS 400
#define COVER_KEY    512
struct cover {
    uint64_t reached[COVER_RULES];
    unsigned others, seeds[COVER_OTHERS]; /* seeds: in how many */
    char other[COVER_OTHERS][COVER_KEY];
};

#endif
