/*
 * directory.h - looks up groups and users through NSS without blocking the main loop. Each lookup runs in a
 * thread of its own, so a directory server that hangs does not delay local groups.
 */
#ifndef CLUSTERD_SERVICE_DIRECTORY_H
#define CLUSTERD_SERVICE_DIRECTORY_H

#include <stdint.h>
#include <sys/types.h>

#include "service/login.h"

#define DIRECTORY_REFRESH_MS 10000 /* an answer is looked up again after at most this time */
#define DIRECTORY_WAIT_MS    2000  /* how long a lookup is worth waiting for */

/* The last known answer. It stays valid while the directory server hangs or reports errors. */
struct directory_answer {
    bool found;
    bool awaited; /* a new answer is expected shortly */
    gid_t gid;
    char user[LOGIN_SIZE];
};

struct directory;

struct directory *directory_new(void);
/* Does not wait for running lookups. Accepts NULL. */
void directory_free(struct directory *d);
/* These return immediately, and start a lookup if one is due. `now_ms` is a monotonic time. */
struct directory_answer directory_find_group(struct directory *d, const char *name, int64_t now_ms);
struct directory_answer directory_find_user(struct directory *d, uid_t uid, int64_t now_ms);

#endif
