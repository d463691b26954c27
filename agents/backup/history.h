/*
 * history.h - chooses the history, a directory of recovery points, to which a VM's backup is added.
 *
 * A restore, failover or repeated import keeps the VM's UUID, so several VMs can have it. Each history
 * therefore records its writer, and no other VM changes it. A damaged history is renamed, and is never
 * written again.
 *
 * The cluster state identifies a VM by the event that added it. LEGACY: a VM that 1.1.0 or earlier added
 * has its restore ID instead (domain/restore.h), which may be empty.
 */
#ifndef CLUSTERD_BACKUP_HISTORY_H
#define CLUSTERD_BACKUP_HISTORY_H

#include <json-c/json.h>

#include "domain/restore.h"
#include "replica/store/store_impl.h"

struct history_writer {
    const char *name, *uuid;          /* of the VM; borrowed from the request */
    const char *cluster, *cluster_id; /* borrowed from the request */
    char id[RESTORE_ID_SIZE];         /* distinguishes the cluster's VMs with this UUID */
    int64_t made_ms[2];               /* times of recovery points that the VM is known to have made */
};

struct history_choice {
    char folder[STORE_PATH];
    char warning[512]; /* why this is a new history beside an existing one; else "" */
    char damage[512];  /* describes a damaged history of this VM for as long as it is kept; else "" */
};

/* Reads "name", "uuid", "xml", "volume" and "writer" of a backup request. */
void history_identify_writer(struct json_object *request, struct history_writer *out);

/* Finds or creates the writer's history in `dir`. */
int history_choose(const char *dir, const struct history_writer *w, struct history_choice *out,
                   struct err *e);
/* Removes a history that has never had an image. */
void history_remove_if_empty(const char *folder);
/* Makes `w` the writer of an existing history. */
int history_hand_over(const char *folder, const struct history_writer *w, struct err *e);
/* Returns RC_REFUSED if the history has another writer. The caller holds the store's lock. */
int history_check_writer(const char *folder, const struct history_writer *w, struct err *e);

/* Records the result of a verification, unless the storage is read-only. `damage` is NULL if there is none.
 */
void history_record_check(const char *folder, const char *damage);
/* If set, history_record_check() passes damage to it. */
extern void (*history_on_damage)(const char *folder, const char *damage);
bool history_is_verification_due(const char *folder);
/* Adds "cluster", "verified_ms" and "damage" to `o`, where they are known. */
void history_describe(const char *folder, struct json_object *o);
/* Finds another history of the same UUID, beside this one, that has a later recovery point. */
bool history_find_newer(const struct store *s, char out[STORE_PATH]);

#endif
