/*
 * work.h - what there is to replicate on this node: clusterd's answer to `replica work`.
 *
 *   {"cluster": "paris", "port": 5414,
 *    "sites": [{"name": "berlin",
 *               "addresses": "10.0.0.1,10.0.0.2:5500",   to where VMs are replicated; "": it only sends here
 *               "peer": "HEX",                           its authority; "": it has not shown it yet
 *               "secret": "…",                           of the key that it gave us; "": none
 *               "secret_hash": "HEX",                    SHA-256 of the secret that we gave it; "": none
 *               "folder": "/…/volumes/vol1",             the volume for its replicas; "": none are taken
 *               "share": 0,                              bytes that they may take there; 0: any
 *               "hears": false,                          this node hears which VMs the site wants (H1)
 *               "moves": false,                          its operators may move VMs here
 *               "prove": true}],                         copies are to be started here, now (boot_test.h)
 *    "vms": [{"name": "web1", "uuid": "…", "site": "berlin",
 *             "running": true, "suspended": false,
 *             "off": false,                              nothing is at work on it: its disks are whole
 *             "paused": false,
 *             "sync": 0,                                 grows when an operator wants a cycle at once
 *             "asked": 0,                                H2, see below; 0: nothing is asked
 *             "leaving": false,                          H1: it is saved, and goes there with its memory
 *             "memory": "/…/UUID.save",                  … which is there; "": none
 *             "memory_tag": 0,
 *             "error": "",                               … or why it runs on
 *             "wish": 0,                                 H1: by which the VM goes there; 0: it stays
 *             "ran": false,                              … and ran before
 *             "busy": false,                             an operation of it is under way
 *             "changed": 0,                              grows whenever it was started or stopped
 *             "priority": "high",
 *             "every_ms": 30000, "points": 24, "limit": 0,
 *             "hours": "22:00-06:00=1048576",            other limits then: common/rate_hours.h
 *             "address": "10.2.0.15/24",                 of the guest at the other site; "": its own
 *             "begin_ms": 0,                             nothing is sent before that
 *             "proven_ms": 0,                            as clusterd knows it
 *             "disks": "vda vdb",                        "": all
 *             "folder": "/…/volumes/vol1"}]}             for the spool: vm_scratch_path()
 *
 * VMs are those that this node owns; a site that has no part in anything here is in the list all the same.
 * What the program finds out goes back, and is answered once it is committed:
 *
 *   replica pair    {"site", "peer"}                     a site has shown its secret, or has taken ours
 *   replica report  {"vm", "state", "text"}              copying, ok, behind, failed, unproven; only when it
 *                                                        changes
 *   replica report  {"vm", "proven"}                     a copy came up at the other site
 *   site report     {"site", "replicas", "unproven",     what has come of starting copies here
 *                    "proven", "text"}
 *   replica report  {"vm", "taken_over", "asked"}        whether the site has taken the VM over: yes at any
 *                                                        time; no, with its number, answers "asked"
 *   replica give    {"uuid", "site", "wish", "memory"}   H1: the site wants the VM, maybe as it runs
 *
 * H2: while "asked" is not 0 the VM starts nowhere here. The site is asked whether it has taken it over.
 */
#ifndef CLUSTERD_REPLICA_WORK_H
#define CLUSTERD_REPLICA_WORK_H

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/guest_address.h"
#include "common/name.h"
#include "common/rate_hours.h"
#include "replica/protocol/wire.h"

#define WORK_SITES_MAX 64
#define WORK_SECRET    65

struct work_site {
    char name[NAME_SIZE], addresses[512], peer[WIRE_FINGERPRINT];
    char secret[WORK_SECRET], secret_hash[WIRE_FINGERPRINT];
    char folder[4096];
    uint64_t share;
    bool hears, prove, moves;
};

struct work_vm {
    char name[NAME_SIZE], uuid[40], site[NAME_SIZE];
    bool running, off, paused, busy, ran, leaving;
    bool suspended; /* the guest is paused on this node; `paused` is about its replication */
    char memory[4096];
    uint64_t memory_tag;
    char error[300]; /* why it has not ended for the wish; "": nothing has failed */
    uint64_t sync, asked, wish, changed;
    char priority[16];
    uint32_t every_ms, points;
    uint64_t limit; /* bytes a second; 0: any */
    int64_t begin_ms, proven_ms;
    char hours[RATE_HOURS_SIZE], address[GUEST_ADDRESS_SIZE];
    char disks[512], folder[4096];
};

struct work {
    char cluster[NAME_SIZE];
    uint16_t port;
    struct work_site site[WORK_SITES_MAX];
    unsigned sites;
    struct work_vm *vm; /* owned */
    unsigned vms;
};

/* clusterd, as it is asked: call_clusterd(), or what stands in for it in a test. */
struct daemon {
    int (*call)(void *ctx, const char *command, struct json_object *args, struct json_object **result,
                struct err *e);
    void *ctx;
};

/* Runs a command whose answer is not needed. Takes args over. */
int daemon_command(const struct daemon *d, const char *command, struct json_object *args, struct err *e);
/* The answer to `vm show`, with the VM's definition. Owned by the caller; NULL: e says why. */
struct json_object *daemon_show_vm(const struct daemon *d, const char *name, struct err *e);

/* Asks for the work; an older *w is given up only for a new one. */
int work_ask(const struct daemon *d, struct work *w, struct err *e);
/* Members that are missing are as if empty; what is too long or of another type is left out with its site or
 * VM. work_fini() in any case. */
int work_read(struct work *w, struct json_object *answer, struct err *e);
void work_fini(struct work *w);
const struct work_site *work_site(const struct work *w, const char *name);
/* The site with that authority; NULL: none. */
const struct work_site *work_peer(const struct work *w, const char *peer);
/* The site that got a key with this secret, and has not shown its authority yet; NULL: none. */
const struct work_site *work_secret(const struct work *w, const char *secret);

#endif
