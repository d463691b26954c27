/*
 * work.h - parses clusterd's answer to `replica work`, which lists what this node has to replicate.
 *
 * The answer is {"cluster": "paris", "port": 5414, "sites": [SITE…], "vms": [VM…]}. It lists all sites,
 * even those that this node has no work for, and the VMs that this node owns.
 *
 * A SITE has:
 *   "name"
 *   "addresses"    "10.0.0.1,10.0.0.2:5500": where to send VMs; "" if the site only sends to us
 *   "peer"         the site's CA fingerprint; "" if it is not paired yet
 *   "secret"       the secret in the access key that the site gave us, or ""
 *   "secret_hash"  SHA-256 of the secret that we gave the site, or ""
 *   "folder"       the volume for the site's replicas; "" if we accept none
 *   "storage"      the LVM volume group or Ceph pool for the disks of its replicas, if they are not files
 *   "storage_secret"  the libvirt secret of that pool
 *   "share"        the bytes that its replicas can use on that volume; 0 for no limit
 *   "hears"        this node polls the site for failover requests (H1)
 *   "moves"        the site's operators are allowed to migrate VMs to this cluster
 *   "prove"        this node is allowed to run boot tests now (boot_test.h)
 *
 * A VM has:
 *   "name", "uuid", "site", "running", "suspended", "priority"
 *   "off"          the VM is stopped, and nothing is using its disks
 *   "no_freeze"    its file systems must not be frozen
 *   "freeze_windows"  they are frozen even if the guest runs Windows
 *   "shortcomings" those of the replica that clusterd knows (common/shortcomings.h)
 *   "accepted"     its setting accept_shortcomings
 *   "paused"       its replication is paused
 *   "sync"         increases when an operator requests an immediate cycle
 *   "asked"        the number of an open question whether the site has taken the VM over, or 0
 *   "leaving"      the VM is being saved, to move to the site with its memory (H1)
 *   "memory"       the path of that save file, or ""; "memory_tag" identifies the save
 *   "error"        why the stop or save has failed, or ""
 *   "wish"         the number of the failover request that moves the VM (H1), or 0
 *   "ran"          the VM was running before that request
 *   "busy"         an operation on the VM is in progress
 *   "changed"      increases at each start or stop
 *   "every_ms", "points", "limit"   the interval, recovery points to keep, and bandwidth limit
 *   "hours"        "22:00-06:00=1048576": bandwidth limits by time of day (common/rate_hours.h)
 *   "address"      "10.2.0.15/24": the guest's address at the replica site; "" to keep its own
 *   "begin_ms"     nothing is sent before this wall-clock time
 *   "proven_ms"    the time of the last successful boot test that clusterd knows of
 *   "known_as"     the name that the site is to show; it differs from "name" before a rename
 *   "acknowledged" clusterd knows that the site shows that new name
 *   "disks"        "vda vdb": the disks to replicate; "" for all
 *   "folder"       the volume for the spool (vm_replication_scratch_dir())
 *
 * The replicator (replica.c) reports back with these commands, which clusterd answers once they are
 * committed:
 *   replica pair {"site", "peer"}
 *       A site has presented its secret, or has accepted ours.
 *   replica report {"vm", "state", "text"}
 *       The state of the VM's replication has changed to copying, ok, behind, failed or unproven.
 *   replica report {"vm", "proven"}
 *       A boot test at the replica site has passed.
 *   site report {"site", "replicas", "unproven", "proven", "text"}
 *       The results of the boot tests in this cluster.
 *   replica report {"vm", "taken_over", "asked"}
 *       Whether the site has taken the VM over. A "yes" is accepted at any time, a "no" only as the answer
 *       to the question with the number "asked".
 *   replica give {"uuid", "site", "wish", "memory"}
 *       The site requests a failover of the VM, optionally with its memory (H1).
 *
 * While "asked" is not 0, no node starts the VM, and the replicator asks the site whether it has taken the
 * VM over (H2).
 */
#ifndef CLUSTERD_REPLICA_WORK_H
#define CLUSTERD_REPLICA_WORK_H

#include <json-c/json.h>
#include <stdint.h>

#include "common/err.h"
#include "common/guest_address.h"
#include "common/name.h"
#include "common/rate_hours.h"
#include "common/shortcomings.h"
#include "replica/protocol/wire.h"

#define WORK_SITES_MAX 64
#define WORK_SECRET    65

struct work_site {
    char name[NAME_SIZE], addresses[512], peer[WIRE_FINGERPRINT];
    char secret[WORK_SECRET], secret_hash[WIRE_FINGERPRINT];
    char folder[4096], storage[256], storage_secret[40];
    uint64_t share;
    bool hears, prove, moves;
};

struct work_vm {
    char name[NAME_SIZE], known_as[NAME_SIZE], uuid[40], site[NAME_SIZE];
    bool acknowledged;
    bool running, off, paused, busy, ran, leaving;
    bool no_freeze;      /* the VM has the setting freeze=no */
    bool freeze_windows; /* it has freeze=yes */
    char shortcomings[SHORTCOMINGS_SIZE], accepted[SHORTCOMINGS_SIZE];
    bool suspended; /* the guest is paused (whereas `paused` means that its replication is) */
    char memory[4096];
    uint64_t memory_tag;
    char error[300]; /* why the stop or save for a failover failed, or "" */
    uint64_t sync, asked, wish, changed;
    char priority[16];
    uint32_t every_ms, points;
    uint64_t limit; /* bandwidth limit in bytes per second; 0 for none */
    int64_t begin_ms, proven_ms;
    char hours[RATE_HOURS_SIZE], address[GUEST_ADDRESS_SIZE];
    char disks[512], folder[4096];
};

struct work {
    char cluster[NAME_SIZE];
    uint16_t port;
    bool encrypts; /* all nodes understand encrypted recovery points, and shortcomings */
    struct work_site site[WORK_SITES_MAX];
    unsigned sites;
    struct work_vm *vm; /* owned */
    unsigned vms;
    struct json_object *backups, *local_backups; /* owned; may be NULL; see backup/runner.h */
};

/* The interface for calling clusterd: call_clusterd(), or a test double. */
struct daemon {
    int (*call)(void *ctx, const char *command, struct json_object *args, struct json_object **result,
                struct err *e);
    void *ctx;
};

/* Sends a command to clusterd and discards its answer. Takes ownership of `args`. */
int daemon_run_command(const struct daemon *d, const char *command, struct json_object *args, struct err *e);
/* Returns the answer to `vm show` with the VM's definition, owned by the caller, or NULL with e set. */
struct json_object *daemon_fetch_vm_details(const struct daemon *d, const char *name, struct err *e);

/* Fetches from clusterd the sites and VMs that this node must handle (`replica work`). Keeps the old *w if
 * that fails. */
int work_fetch_list_from_daemon(const struct daemon *d, struct work *w, struct err *e);
/* Parses clusterd's answer to `replica work`. Missing members count as empty. A site or VM with an
 * overlong or invalid member is skipped. Always call work_fini() afterwards. */
int work_parse_list(struct work *w, struct json_object *answer, struct err *e);
void work_fini(struct work *w);
const struct work_site *work_find_site_by_name(const struct work *w, const char *name);
/* Returns the site with this CA fingerprint, or NULL. */
const struct work_site *work_find_site_by_ca_fingerprint(const struct work *w, const char *ca_fingerprint);
/* Returns the unpaired site whose access key has this secret, or NULL. */
const struct work_site *work_find_unpaired_site_by_secret(const struct work *w, const char *secret);

#endif
