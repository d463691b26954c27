/*
 * failover_request.h - passes a failover request (H1) between the operator's command and the node that has
 * the connection to the primary site.
 *
 * Both use the directory VOLUME/replicas/SITE/.wishes. The command keeps rewriting the file UUID while it
 * waits, and UUID.said holds the primary site's progress reports. Neither file is authoritative: the
 * request itself is recorded in replica.json (store_wish()).
 */
#ifndef CLUSTERD_REPLICA_FAILOVER_REQUEST_H
#define CLUSTERD_REPLICA_FAILOVER_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define WISHES_MAX   64 /* maximum requests reported to a site at a time */
#define WISH_SAID    400
#define WISH_BEAT_MS 500 /* the command rewrites its file at least this often */

/* How a running VM is moved. Older versions read WISH_PRECOPY as WISH_MEMORY. */
enum wish_memory {
    WISH_SHUTDOWN,
    WISH_MEMORY,  /* paused, then sent with its memory */
    WISH_PRECOPY, /* the memory is sent while the VM runs */
};

static inline enum wish_memory wish_memory_of(int number)
{
    return number == WISH_PRECOPY ? WISH_PRECOPY : number != 0 ? WISH_MEMORY : WISH_SHUTDOWN;
}

struct wish {
    char uuid[40];
    uint64_t number;
    enum wish_memory memory;
};

/* Rewrites the request's file, to show that the command is still waiting. `site` is the directory
 * …/replicas/SITE. */
int failover_request_refresh(const char *site, const struct wish *w, struct err *e);
void failover_request_remove(const char *site, const char *uuid);
/* Lists the requests whose command is still waiting. Watches the files for about a second. */
unsigned failover_request_list(const char *site, struct wish out[WISHES_MAX]);
/* True if the VM's failover command is still waiting. Watches its file for up to `ms`. */
bool failover_request_is_active(const char *site, const char *uuid, long ms);

/* Stores a progress report from the primary site. With NULL, only records that the site is still
 * connected. */
void failover_request_set_status(const char *site, const char *uuid, const char *text);
/* Gets the primary site's last progress report and returns its time, or 0 if there is none yet. */
int64_t failover_request_status(const char *site, const char *uuid, char text[WISH_SAID]);

#endif
