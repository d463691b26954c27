/*
 * failover_request.h - a VM of another site is wanted here (H1): how the operator's command, and the host
 * that the line leads to, hear of each other.
 *
 * They meet in VOLUME/replicas/SITE/.wishes: the command writes the file UUID again and again as long as it
 * waits, and UUID.said has what the VM's own site says meanwhile. Neither decides anything: what counts is in
 * replica.json (store_wish()).
 */
#ifndef CLUSTERD_REPLICA_FAILOVER_REQUEST_H
#define CLUSTERD_REPLICA_FAILOVER_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define WISHES_MAX   64 /* that a site hears of at a time */
#define WISH_SAID    400
#define WISH_BEAT_MS 500 /* so often the command writes at least */

/* What becomes of a running VM. Older versions read WISH_PRECOPY as WISH_MEMORY. */
enum wish_memory {
    WISH_SHUTDOWN,
    WISH_MEMORY,  /* it is paused, and comes with its memory */
    WISH_PRECOPY, /* its memory is sent while it runs */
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

/* site: the folder …/replicas/SITE. */
int failover_request_refresh(const char *site, const struct wish *w, struct err *e);
void failover_request_remove(const char *site, const char *uuid);
/* Those whose command still waits; looks for about a second. */
unsigned failover_request_list(const char *site, struct wish out[WISHES_MAX]);
/* Whether its command waits: it is looked for so long. */
bool failover_request_is_active(const char *site, const char *uuid, long ms);

/* The VM's own site says something of it; or, with NULL, that it is still there. */
void failover_request_set_status(const char *site, const char *uuid, const char *text);
/* What it has said, and when; 0: nothing yet. */
int64_t failover_request_status(const char *site, const char *uuid, char text[WISH_SAID]);

#endif
