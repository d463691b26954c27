/*
 * options.h - settings of the cluster and of a VM: one table each, from which parsing, listing, the
 * configuration and the documentation are made.
 */
#ifndef CLUSTERD_CORE_OPTIONS_H
#define CLUSTERD_CORE_OPTIONS_H

#include "common/app_check.h"
#include "common/backup_schedule.h"
#include "common/buf.h"
#include "common/cluster_address.h"
#include "common/err.h"
#include "common/name.h"
#include "common/shortcomings.h"
#include "common/shutdown_time.h"

#include <stddef.h>
#include <stdint.h>

/* Which changes of a value can lower protection, so that `config apply` asks first. */
enum option_guard { GUARD_NONE, GUARD_CHANGE, GUARD_LOWER, GUARD_OFF, GUARD_REPLACE };
/* One of these may follow the help of a number, a word or a text. */
#define ASK_IF_CHANGED    .guard = GUARD_CHANGE
#define ASK_IF_LOWERED    .guard = GUARD_LOWER
#define ASK_IF_TURNED_OFF .guard = GUARD_OFF     /* to 0, or to the first choice */
#define ASK_IF_REPLACED   .guard = GUARD_REPLACE /* a text that is set is changed or removed */

/* X(field, default, min, max, level, help) for numbers; level: the feature level since which it exists (A13).
 * LEGACY: a level up to 10 describes the snapshots and entries of earlier releases.
 */
#define OPTION_NUMBERS(X)                                                                                    \
    X(no_quorum_timeout_ms, 30000, 5000, 3600000, 1,                                                         \
      "time within which a node that has lost quorum stops its VMs, in milliseconds", ASK_IF_LOWERED)        \
    X(migrations_per_node, 2, 1, 64, 1,                                                                      \
      "maximum simultaneous migrations per node in each direction; auto: based on the measured bandwidth")   \
    X(starts_per_node, 4, 1, 256, 1, "maximum simultaneous VM starts on one node")                           \
    X(restart_grace_ms, 15000, 0, 600000, 1,                                                                 \
      "time allowed for a node to rejoin after its clusterd exits or quorum is restored, in milliseconds; "  \
      "the node then counts as lost",                                                                        \
      ASK_IF_LOWERED)                                                                                        \
    X(startup_grace_ms, 600000, 0, 3600000, 1,                                                               \
      "time allowed for nodes to join after the whole cluster starts, in milliseconds; nodes still missing " \
      "are then fenced",                                                                                     \
      ASK_IF_LOWERED)                                                                                        \
    X(monitor_interval_ms, 10000, 1000, 600000, 1,                                                           \
      "interval at which each node checks the status of its VMs, in milliseconds")                           \
    X(vm_overhead_mib, 128, 0, 65536, 1,                                                                     \
      "memory allocated to each VM for QEMU itself, in addition to the guest's memory, in MiB")              \
    X(fence_timeout_ms, 60000, 1000, 600000, 1, "timeout for one call of a fence agent, in milliseconds",    \
      ASK_IF_LOWERED)                                                                                        \
    X(history_max_days, 90, 1, 36500, 1, "number of days for which events are kept in the audit trail",      \
      ASK_IF_LOWERED)                                                                                        \
    X(history_max_mib, 256, 1, 1048576, 1, "maximum size of the audit trail, in MiB", ASK_IF_LOWERED)        \
    X(memory_reserve_mib, 0, 0, 16777216, 2,                                                                 \
      "memory on each node that is reserved for the host and not available to VMs, in MiB", ASK_IF_LOWERED)  \
    X(cpu_reserve, 0, 0, 4096, 2, "number of CPUs on each node that are not available to VMs")               \
    X(cpu_overcommit_percent, 1600, 0, 100000, 2,                                                            \
      "maximum vCPUs on a node, as a percentage of its CPUs; 0: no limit")                                   \
    X(storage_migrations, 2, 1, 64, 4, "maximum simultaneous storage migrations per node and per volume")    \
    X(storage_limit, 0, 0, 4294967295, 4,                                                                    \
      "bandwidth limit for each storage migration, in bytes per second; 0: no limit")                        \
    X(outage_grace_ms, 15000, 0, 600000, 6,                                                                  \
      "delay before fencing when at least half of the nodes are lost simultaneously, in milliseconds; 0: "   \
      "no delay",                                                                                            \
      ASK_IF_LOWERED)                                                                                        \
    X(unsteady_losses, 3, 0, 10, 6,                                                                          \
      "if a node is lost this many times within unsteady_window_ms, VMs are placed on it only as a last "    \
      "resort; 0: disabled")                                                                                 \
    X(unsteady_window_ms, 3600000, 60000, 86400000, 6,                                                       \
      "period in which a node's failures are counted for unsteady_losses, in milliseconds; a node marked "   \
      "as unstable must stay up this long to clear the mark")                                                \
    X(starts_per_volume, 32, 0, 65536, 6,                                                                    \
      "maximum VM starts from one volume within 20 s, to limit boot storms; 0: no limit")                    \
    X(start_after_timeout_ms, 600000, 1000, 86400000, 6,                                                     \
      "maximum time that a VM waits for the VMs in its start_after setting, in milliseconds")                \
    X(spare_nodes, 0, 0, 63, 6,                                                                              \
      "number of node failures to reserve failover capacity for; a manual VM start that would use this "     \
      "capacity needs --use-spare",                                                                          \
      ASK_IF_LOWERED)                                                                                        \
    X(guest_hang_ms, 120000, 5000, 3600000, 6,                                                               \
      "a guest counts as hung after this many milliseconds with no activity and no response from its guest " \
      "agent",                                                                                               \
      ASK_IF_LOWERED)                                                                                        \
    X(storage_loss_ms, 30000, 1000, 3600000, 6,                                                              \
      "delay between a node losing access to a volume and the move of the affected VMs, in milliseconds",    \
      ASK_IF_LOWERED)                                                                                        \
    X(libvirt_fence_ms, 0, 0, 86400000, 7,                                                                   \
      "delay before fencing a node whose libvirtd still hangs after a restart, in milliseconds; 0: never "   \
      "fence such a node",                                                                                   \
      ASK_IF_CHANGED)                                                                                        \
    X(balance_window_ms, 300000, 10000, 3600000, 7,                                                          \
      "time for which VMs must wait for CPU or memory before the balancer acts, in milliseconds; a "         \
      "migrated VM is left alone for 12 times as long")                                                      \
    X(start_latency_ms, 100, 0, 60000, 7,                                                                    \
      "write latency of a volume above which fewer VMs start from it than starts_per_volume allows, in "     \
      "milliseconds; 0: latency is ignored")                                                                 \
    X(network_loss_ms, 30000, 10000, 3600000, 7,                                                             \
      "with network_loss=move, the delay between a bridge losing its uplink and the migration of its VMs, "  \
      "in milliseconds")                                                                                     \
    X(rejoin_grace_ms, 120000, 0, 86400000, 8,                                                               \
      "with no_quorum=keep, the delay before fencing a node that is slow to return after an outage or "      \
      "still "                                                                                               \
      "writes to the witness, in milliseconds; 0: no delay",                                                 \
      ASK_IF_LOWERED)                                                                                        \
    X(starts_per_volume_max, 256, 0, 65536, 8,                                                               \
      "limit to which starts_per_volume can rise while a file volume stays fast; 0: it never rises")         \
    X(parallel_backups, 2, 1, 256, 8, "maximum simultaneous scheduled backups in the cluster")               \
    X(start_test_interval_ms, 86400000, 0, 2592000000, 10,                                                   \
      "interval at which each node tests that it can start a VM, in milliseconds; 0: no tests",              \
      ASK_IF_TURNED_OFF)                                                                                     \
    X(fence_query_interval_ms, 3600000, 1000, 86400000, 10,                                                  \
      "interval at which fence devices are queried to check that they still work, in milliseconds")          \
    X(spare_zones, 0, 0, 1, 10,                                                                              \
      "1: reserve failover capacity for the loss of any one zone, like spare_nodes", ASK_IF_LOWERED)         \
    X(mail_interval_ms, 120000, 0, 3600000, 10,                                                              \
      "after an alert's mail, further events are collected for this many milliseconds; 0: one mail for "     \
      "each")                                                                                                \
    X(backup_keep, BACKUP_KEEP_DEFAULT, 1, 255, 10,                                                          \
      "least number of recovery points for VMs without their own backup_keep", ASK_IF_LOWERED)               \
    X(backup_keep_weekly, 0, 0, 254, 10, "the same for backup_keep_weekly", ASK_IF_LOWERED)                  \
    X(backup_keep_monthly, 0, 0, 254, 10, "the same for backup_keep_monthly", ASK_IF_LOWERED)
/* X(field, default, "choice|choice", level, help) for words; the field holds the choice's number, from 0 */
#define OPTION_WORDS(X)                                                                                      \
    X(no_quorum, 3, "stop|pause|reset|keep", 1,                                                              \
      "action when a node loses quorum: shut down its VMs, pause them, reset the host by watchdog, or keep " \
      "them running",                                                                                        \
      ASK_IF_CHANGED)                                                                                        \
    X(quick_priority, 1, "none|low|medium|high", 1,                                                          \
      "a drain moves VMs of this priority or lower by quick migration (save and restore)")                   \
    X(live_arrival, 0, "direct|paused", 2,                                                                   \
      "the point at which a live-migrated VM resumes on the target; direct: once the source's QEMU is "      \
      "killed, if disk image locks are known to work between the nodes; paused: only after it has exited",   \
      ASK_IF_CHANGED)                                                                                        \
    X(quick_method, 2, "cold|warm|auto|sequential", 6,                                                       \
      "when quick migration pauses the guest; cold: before saving its memory; warm: after saving most of "   \
      "it; auto: warm if the VM and its volume allow it; sequential: cold, and the target waits for the "    \
      "save")                                                                                                \
    X(storage_loss, 2, "wait|move|migrate", 6,                                                               \
      "what happens to VMs whose node loses a volume that other nodes can still use; wait: they stay on "    \
      "the node; migrate: they are live-migrated if possible; move: the node is also fenced if they cannot " \
      "migrate",                                                                                             \
      ASK_IF_CHANGED)                                                                                        \
    X(on_busy, 0, "quick|stay", 6,                                                                           \
      "action when a VM changes its memory too fast for live migration: use quick migration, or leave the "  \
      "VM on its node")                                                                                      \
    X(migration_method, 0, "auto|single|parallel|compressed|rdma", 6,                                        \
      "how live migration transfers memory: in a single stream, in parallel streams, compressed, or by "     \
      "RDMA")                                                                                                \
    X(migration_transport, 0, "auto|tls|plain|ssh", 6,                                                       \
      "encryption of live migration traffic: TLS or else SSH, only TLS, none, or only the SSH tunnel",       \
      ASK_IF_CHANGED)                                                                                        \
    X(balance, 1, "off|ask|auto", 7,                                                                         \
      "when VMs wait for CPU or memory; ask: propose a live migration in the status; auto: perform it")      \
    X(power_saving, 0, "off|ask|auto", 7,                                                                    \
      "when a node is not needed; ask: propose in the status to power it off; auto: do so")                  \
    X(network_loss, 1, "wait|move", 7,                                                                       \
      "what happens to VMs whose bridge loses its uplink on one node; wait: they stay on the node; move: "   \
      "they are live-migrated to a node where it works",                                                     \
      ASK_IF_CHANGED)                                                                                        \
    X(release_locks, 1, "no|yes", 9,                                                                         \
      "whether a fenced host's locks on NFS 4 and CephFS are released, so that its VMs need not wait for "   \
      "the locks to expire",                                                                                 \
      ASK_IF_CHANGED)                                                                                        \
    X(make_room, 1, "off|ask|auto", 10,                                                                      \
      "when a VM fits on no node; ask: live-migrate other VMs, but only propose to shut down less "          \
      "important ones; auto: shut them down too",                                                            \
      ASK_IF_CHANGED)                                                                                        \
    X(on_split, 1, "recover|keep", 10,                                                                       \
      "with no_quorum=keep, for isolated nodes that still write to the witness; recover: fence them after "  \
      "rejoin_grace_ms; keep: only if all their VMs can restart elsewhere",                                  \
      ASK_IF_CHANGED)                                                                                        \
    X(api, 0, "no|yes", 11, "whether each node serves the HTTPS API on TCP port 5415", ASK_IF_CHANGED)

/* X(field, level, help) for hours of the day; the field holds HOURS(), 0 for none. By default none. */
#define OPTION_HOURS(X)                                                                                      \
    X(quiet_hours, 6,                                                                                        \
      "daily time range in which VMs fail back after `node resume --failback later`, such as 22:00-04:00, "  \
      "or none")
#define HOURS(from, to) ((from)*1441 + (to)) /* minutes of the day */

/* X(field, level, help) for IP addresses; the field holds the canonical text, empty for none */
#define OPTION_ADDRESSES(X)                                                                                  \
    X(address, 7, "floating IP address of an active node, for Cockpit, the API, metrics and SSH, or none")

/* X(field, level, help) for names of volumes; the field is empty for none */
#define OPTION_VOLUMES(X)                                                                                    \
    X(default_volume, 7, "volume for new VMs, disks and replicas if the command names no volume, or none")

/* X(field, level, validate, help), like VM_TEXTS */
#define OPTION_TEXTS(X)                                                                                      \
    X(backup, 9, validate_backup_schedule,                                                                   \
      "backup schedule of VMs without their own: " BACKUP_SCHEDULE_FORMS ", or none", ASK_IF_REPLACED)       \
    X(backup_to, 9, validate_backup_directory, "backup directory of VMs without their own, or none",         \
      ASK_IF_REPLACED)

#define START_TIMEOUT_DEFAULT_MS 120000
#define VM_NUMBERS(X)                                                                                        \
    X(restart_limit, 5, 0, 1000, 1,                                                                          \
      "maximum automatic restarts within restart_window_ms; after that the VM stays failed",                 \
      ASK_IF_TURNED_OFF)                                                                                     \
    X(restart_window_ms, 3600000, 1000, 604800000, 1,                                                        \
      "period in which restarts count towards restart_limit, in milliseconds")                               \
    X(start_timeout_ms, START_TIMEOUT_DEFAULT_MS, 1000, 3600000, 1,                                          \
      "timeout for starting the VM, in milliseconds; the default grows if QEMU allocates much memory first") \
    X(stop_timeout_ms, STOP_TIMEOUT_DEFAULT_MS, 1000, 3600000, 1,                                            \
      "timeout for stopping the VM, in milliseconds; the guest has most of this time to shut down before "   \
      "it is powered off; the default grows while the guest writes",                                         \
      ASK_IF_CHANGED)                                                                                        \
    X(migrate_timeout_ms, 1800000, 1000, 86400000, 1,                                                        \
      "timeout for a migration, in milliseconds; when it expires, the VM stays on the source node")          \
    X(migrate_downtime_ms, 2000, 100, 60000, 6,                                                              \
      "longest pause allowed at the end of a live migration if the VM's memory changes quickly, in "         \
      "milliseconds")                                                                                        \
    X(check_interval_ms, 10000, 1000, 3600000, 7, "interval of the application check, in milliseconds")      \
    X(check_failures, 3, 2, 1000, 7, "consecutive failures after which the application check has failed")    \
    X(check_grace_ms, 120000, 0, 86400000, 7,                                                                \
      "time after a start or migration in which failures of the application check are ignored, in "          \
      "milliseconds")                                                                                        \
    X(hook_timeout_ms, 60000, 1000, 1800000, 11, "timeout for each call of the hook, in milliseconds")       \
    X(backup_keep, BACKUP_KEEP_DEFAULT, 1, 255, 8, "number of recovery points to keep in backup_to",         \
      ASK_IF_LOWERED)                                                                                        \
    X(backup_keep_weekly, 0, 0, 254, 9, "number of earlier weeks whose last recovery point is also kept",    \
      ASK_IF_LOWERED)                                                                                        \
    X(backup_keep_monthly, 0, 0, 254, 9, "number of earlier months whose last recovery point is also kept",  \
      ASK_IF_LOWERED)
#define VM_WORDS(X)                                                                                          \
    X(priority, 2, "none|low|medium|high", 1,                                                                \
      "VMs of higher priority are restarted and migrated first; none: never restarted automatically",        \
      ASK_IF_TURNED_OFF)                                                                                     \
    X(on_guest_shutdown, 0, "stay|restart", 1,                                                               \
      "action when the guest OS shuts itself down: stay stopped, or restart")                                \
    X(migration, 0, "auto|live|quick|none", 1, "how the VM may be migrated")                                 \
    X(on_hang, 0, "report|reset", 6,                                                                         \
      "action when the guest is hung (no activity and no response from its guest agent)", ASK_IF_CHANGED)    \
    X(cpu, 0, "definition|cluster", 6,                                                                       \
      "CPU model that the VM uses from its next start: the model in its domain XML (definition), or the "    \
      "newest model that all nodes support (cluster)")                                                       \
    X(host_cache, 0, "refuse|accept", 3,                                                                     \
      "whether the VM's disks may use the host's page cache for writes; with 'accept', the VM cannot be "    \
      "live-migrated",                                                                                       \
      ASK_IF_CHANGED)                                                                                        \
    X(storage_loss, 0, "default|wait|move|migrate", 6,                                                       \
      "action when the VM's node loses access to its volume; default: use the cluster option",               \
      ASK_IF_CHANGED)                                                                                        \
    X(on_busy, 0, "default|quick|stay", 6,                                                                   \
      "action when the guest writes to memory too fast for live migration; quick: save and restore; stay: "  \
      "do not migrate; default: use the cluster option")                                                     \
    X(post_copy, 0, "no|yes", 6,                                                                             \
      "allow the VM to resume on the target node before all its memory is copied; if either node fails "     \
      "during that phase, the VM crashes",                                                                   \
      ASK_IF_CHANGED)                                                                                        \
    X(on_live_failed, 0, "stay|quick", 7,                                                                    \
      "action when a live migration fails; stay: the VM stays on its node; quick: use quick migration")      \
    X(balance, 1, "no|yes", 7,                                                                               \
      "whether the cluster may migrate the VM to balance load, save power or make room")                     \
    X(on_check_failed, 0, "report|reset|restart|move", 7,                                                    \
      "action when the application check has failed; restart: shut the VM down and start it; move: the "     \
      "same, on another node if possible",                                                                   \
      ASK_IF_CHANGED)                                                                                        \
    X(network_loss, 0, "default|wait|move", 7,                                                               \
      "action when the VM's bridge loses its uplink on its node; default: use the cluster option",           \
      ASK_IF_CHANGED)                                                                                        \
    X(template, 0, "no|yes", 8,                                                                              \
      "whether the VM is a template, which never starts and from which VMs are cloned", ASK_IF_TURNED_OFF)   \
    X(freeze, FREEZE_AUTO, "no|auto|yes", 10,                                                                \
      "whether the guest agent freezes the guest's file systems for backups, snapshots, clones and "         \
      "replicas; auto: unless the guest runs Windows",                                                       \
      ASK_IF_CHANGED)                                                                                        \
    X(on_hook_failed, 0, "continue|refuse", 11,                                                              \
      "action when the hook fails before a migration, stop or backup: continue with a warning, or refuse "   \
      "that work unless it has --force",                                                                     \
      ASK_IF_CHANGED)                                                                                        \
    X(displace, 1, "no|yes", 10, "whether the VM may be shut down to make room for a VM of higher priority", \
      ASK_IF_CHANGED)

/* X(field, level, help) for lists of VMs; the field holds their names, with commas */
#define VM_LISTS(X)                                                                                          \
    X(start_after, 6,                                                                                        \
      "VMs that must be ready (application check or guest agent) before this VM starts: NAME[,NAME]")

/* X(field, level, validate, help) for texts; the field is empty for none. options.c has the functions. */
#define VM_TEXTS(X)                                                                                          \
    X(check, 7, validate_app_check, "application check: " APP_CHECK_FORMS ", or none", ASK_IF_REPLACED)      \
    X(backup, 8, validate_backup_schedule,                                                                   \
      "backup schedule: " BACKUP_SCHEDULE_FORMS ", or none; default: use the cluster option",                \
      ASK_IF_REPLACED)                                                                                       \
    X(backup_to, 8, validate_backup_directory,                                                               \
      "directory for the VM's backups, which must be mounted on every node; default: use the cluster "       \
      "option",                                                                                              \
      ASK_IF_REPLACED)                                                                                       \
    X(hook, 11, validate_hook,                                                                               \
      "program in the guest that is called before and after a migration, stop or backup: " HOOK_FORMS        \
      ", or none",                                                                                           \
      ASK_IF_REPLACED)                                                                                       \
    X(tags, 9, validate_tags, "labels for selecting VMs with --tag: NAME[,NAME], or none")                   \
    X(notes, 9, validate_notes, "a line of free text about the VM, or none")                                 \
    X(accept_shortcomings, SHORTCOMINGS_LEVEL, validate_shortcomings,                                        \
      "comma-separated shortcomings of the VM's backups and replica that are not "                           \
      "problems: " SHORTCOMING_FORMS ", or none",                                                            \
      ASK_IF_CHANGED)

enum on_hook_failed { HOOK_CONTINUE, HOOK_REFUSE };
enum freeze_setting { FREEZE_NO, FREEZE_AUTO, FREEZE_YES };
/* Below this feature level, FREEZE_AUTO is written "yes". */
#define FREEZE_AUTO_LEVEL 11

#define BACKUP_KEEP_DEFAULT 7

/* migrations_per_node=auto: clusterd chooses by what it has measured. */
#define MOVES_AUTO 0

/* LEGACY: the default of startup_grace_ms below level 2, too short for servers that test their memory. */
#define STARTUP_GRACE_1_MS 30000u

/* Of the present defaults (defaults.h), and of storage_loss=migrate. */
#define DEFAULTS_LEVEL 11
/* From this feature level on, neither end of a migration acts until the other end can no longer run the VM
 * or has accepted it (C5, C6). */
#define HANDOVER_LEVEL 11

#define OPTION_TEXT_SIZE 256 /* any value as text, with its NUL */

/* An option's index in option_rows(). It is never stored, because a new option shifts the later ones. */
#define X(field, ...) OPTION_##field,
enum option_id {
    OPTION_NUMBERS(X) OPTION_WORDS(X) OPTION_HOURS(X) OPTION_ADDRESSES(X) OPTION_VOLUMES(X) OPTION_TEXTS(X)
        OPTION_IDS
};
#undef X

struct options {
#define X(field, dflt, min, max, level, ...) uint32_t field;
    OPTION_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, ...) uint32_t field;
    OPTION_WORDS(X)
#undef X
#define X(field, level, help) uint32_t field;
    OPTION_HOURS(X)
#undef X
#define X(field, level, validate, ...) char field[OPTION_TEXT_SIZE];
    OPTION_TEXTS(X)
#undef X
#define X(field, level, help) char field[NAME_SIZE];
    OPTION_VOLUMES(X)
#undef X
#define X(field, level, help) char field[SUBNET_ADDRESS];
    OPTION_ADDRESSES(X)
#undef X
};

struct vm_settings {
#define X(field, dflt, min, max, level, ...) uint32_t field;
    VM_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, ...) uint32_t field;
    VM_WORDS(X)
#undef X
#define X(field, level, help) char field[OPTION_TEXT_SIZE];
    VM_LISTS(X)
#undef X
#define X(field, level, validate, ...) char field[OPTION_TEXT_SIZE];
    VM_TEXTS(X)
#undef X
};

/* One row of either table, for listing. `choices` is NULL for a number, hours, and a list. */
struct option_row {
    const char *key, *choices;
    uint32_t dflt, min, max, level;
    const char *help;
    size_t offset; /* in the struct: of the uint32_t, or of a list's text */
    enum option_guard guard;
    bool list; /* by default empty */
    bool hours;
    bool address;
    bool volume;
    bool shows_none;                                                      /* for an empty text */
    int (*validate)(const char *key, const char *value, struct err *err); /* of a text; by default empty */
};
/* This minute of the day is among those hours. */
bool hours_have(uint32_t hours, unsigned minute);
const struct option_row *option_rows(unsigned *n);
const struct option_row *option_find(const char *key); /* NULL: there is no such cluster option */
const struct option_row *vm_setting_rows(unsigned *n);

void options_init(struct options *o);
void vm_settings_init(struct vm_settings *s);
/* Sets one key from its text. RC_USAGE with a message that lists the known keys, the choices or the range;
 * RC_REFUSED when it came with a later feature level than `level`, the cluster's (A13; FEATURE_LEVEL where no
 * cluster is at hand). */
int options_set(struct options *o, unsigned level, const char *key, const char *value, struct err *err);
/* "none" gives an empty name. */
int option_volume_parse(const char *value, char name[NAME_SIZE], struct err *err);
int vm_settings_set(struct vm_settings *s, unsigned level, const char *key, const char *value,
                    struct err *err);
/* The value of a row that is a number, a choice or hours. `base` is the struct of options or settings. */
uint32_t *option_number(const struct option_row *row, void *base);
/* Writes a row's present value as text; OPTION_TEXT_SIZE is enough for any. */
void option_text(const struct option_row *row, const void *base, char *out, size_t size);
/* Whether the row's guard covers a change between these two valid values. */
bool option_change_is_guarded(const struct option_row *row, const char *from, const char *to);
/* The next name of a list, from *at on, which moves behind it; false: there is none. */
bool list_next(const char **at, char name[NAME_SIZE]);
bool list_contains(const char *list, const char *name);
/* The same for a list with another separator than the comma. */
bool list_contains_item(const char *list, char separator, const char *item);

#endif
