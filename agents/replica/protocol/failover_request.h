/*
 * failover_request.h - at the replica site, passes a failover request (H1) between the operator's command
 * and the node that has the connection to the primary site.
 *
 * Both use the directory VOLUME/replicas/SITE/.wishes. While the command waits, it keeps rewriting a file
 * there that is named after the VM's UUID. A second file, UUID.said, holds the primary site's progress
 * reports, and UUID.no-quorum exists if a node without quorum has seen the request. None of the files is
 * authoritative: the request itself is recorded in replica.json (store_request_failover()).
 */
#ifndef CLUSTERD_REPLICA_FAILOVER_REQUEST_H
#define CLUSTERD_REPLICA_FAILOVER_REQUEST_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define FAILOVER_REQUESTS_MAX 64 /* most failover requests in one reply to the primary site's poll */
#define FAILOVER_STATUS_SIZE  400
#define FAILOVER_REFRESH_MS   500 /* the operator's command rewrites its file at least this often */

/* How a planned failover moves a running VM. */
enum failover_method {
    FAILOVER_SHUTDOWN,
    FAILOVER_MEMORY,  /* paused, then sent with its memory */
    FAILOVER_PRECOPY, /* the memory is sent while the VM runs */
};

static inline enum failover_method failover_method_from_int(int number)
{
    return number == FAILOVER_PRECOPY ? FAILOVER_PRECOPY : number != 0 ? FAILOVER_MEMORY : FAILOVER_SHUTDOWN;
}

struct failover_request {
    char uuid[40];
    uint64_t number;
    enum failover_method memory;
};

/* Rewrites the request's file, to show that the operator's failover command is still waiting. `site_dir` is
 * the directory …/replicas/SITE. */
int failover_request_write_heartbeat(const char *site_dir, const struct failover_request *w, struct err *e);
void failover_request_remove(const char *site_dir, const char *uuid);
/* Lists the failover requests whose command is still waiting, and returns their number. Blocks for about a
 * second, to see which files are still being rewritten. */
unsigned failover_request_list_active(const char *site_dir,
                                      struct failover_request out[FAILOVER_REQUESTS_MAX]);
/* True if the VM's failover command is still waiting, that is, if it rewrites its request file within
 * `max_wait_ms` milliseconds. */
bool failover_request_is_active(const char *site_dir, const char *uuid, long max_wait_ms);

/* Stores a progress report from the primary site. If `text` is NULL, only updates the last report's time,
 * to show that the site is still connected. */
void failover_request_set_status(const char *site_dir, const char *uuid, const char *text);
/* Gets the primary site's last progress report and returns its time, or 0 if there is none yet. */
int64_t failover_request_read_status(const char *site_dir, const char *uuid, char text[FAILOVER_STATUS_SIZE]);
/* Records that a node of the primary site is running, but has no quorum to hand over the VM (K4). This is
 * not a refusal, because the site's other nodes might have quorum. */
void failover_request_mark_no_quorum(const char *site_dir, const char *uuid);
bool failover_request_is_marked_no_quorum(const char *site_dir, const char *uuid);

#endif
