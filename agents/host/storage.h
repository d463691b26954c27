/*
 * storage.h - the part of the program `host` that asks the storage whether it can spare this host (N10).
 *
 *     storage.c          the action, and the site's program
 *     storage_servers.c  finds the storage servers on this host
 *     storage_ceph.c     evaluates Ceph's answers, and sets the flag noout
 *     storage_rados.c    sends commands to Ceph
 *     storage_drbd.c     evaluates DRBD's state
 *     storage_report.c   collects the findings
 *
 * Apart from the flag noout, nothing here changes the storage. `root` is "" except in tests, where it is a
 * directory that stands in for /.
 */
#ifndef CLUSTERD_AGENTS_HOST_STORAGE_H
#define CLUSTERD_AGENTS_HOST_STORAGE_H

#include "common/err.h"
#include "common/host_storage.h"
#include "common/json_access.h"

#define STORAGE_PROGRAM "/etc/clusterd/" STORAGE_PROGRAM_NAME

/*
 * clusterd runs `host storage` periodically. It reads one line, "EXPECTED USES_CEPH NOOUT [WITNESS]".
 * EXPECTED is what the host served before an update that is not verified yet (enum storage_server), or 0.
 * USES_CEPH is 1 if a volume is on Ceph. NOOUT is "keep", "set" or "clear". WITNESS is the witness's path.
 * Prints struct host_storage as `key: value` lines, and returns the exit status.
 */
int storage_run_check(void);

/* ---- storage_report.c ---- */

/* Records a finding, unless the report already has one of that kind. */
void storage_note(struct host_storage *report, enum storage_finding finding, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Records that storage which this host serves has not answered. That never counts as a yes. */
void storage_note_no_answer(struct host_storage *report, const char *why);
/* Lowers the tolerance. TOLERANCE_UNKNOWN replaces any value but 0. */
void storage_limit_tolerance(struct host_storage *report, uint32_t tolerance);

/* ---- storage_servers.c ---- */

bool any_path_matches(const char *root, const char *pattern);

/* Sets `serves` and `servers`. The servers in `expected` count even if they are not running. */
void storage_find_servers(const char *root, uint32_t expected, struct host_storage *report);
bool storage_runs_ceph_daemon(const char *root);
/* Whether this host helps to serve a mount of this type and source, or the block device `source` if `type`
 * is "". Does not cover file systems with a single server address, such as NFS. */
bool storage_is_served_here(const char *root, const char *type, const char *source);

/* ---- storage_ceph.c ---- */

enum noout_order { NOOUT_KEEP, NOOUT_DO_SET, NOOUT_DO_CLEAR };

struct ceph_query {
    /* Sends a command to the monitors or the manager. *reply, owned by the caller, may be NULL. Returns
     * RC_BUSY if Ceph answers EBUSY. */
    int (*send)(void *ctx, bool to_manager, struct json_object *command, struct json_object **reply,
                struct err *err);
    void *ctx;
    const char *hostname;
    bool runs_daemon;
    enum noout_order noout;
};

/* Reports Ceph's health and, if report->serves has SERVES_CEPH, whether Ceph can spare this host. */
void storage_check_ceph(const struct ceph_query *query, struct host_storage *report);

/* ---- storage_rados.c ---- */

/* Sets query->send and query->ctx. Returns RC_NOT_FOUND if the host lacks librados or a keyring. A process
 * has one connection. */
int rados_open(struct ceph_query *query, struct err *err);
void rados_close(void);

/* ---- storage_drbd.c ---- */

/* Evaluates the output of `drbdsetup events2 --now`, of DRBD 8.4 or 9. */
void storage_check_drbd(const char *events, struct host_storage *report);

#endif
