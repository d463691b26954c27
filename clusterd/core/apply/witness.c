/*
 * witness.c - applies the commands that add and remove the disk witness (A12). The state stores only its
 * location. The journal counts its vote, and shell/consensus/witness.c opens it.
 */
#include "core/op/op.h"

#include <string.h>

/* Returns why the device is local to a host, or NULL. A local device cannot be the witness, because it
 * fails with its host, and each host would see a different one. */
static const char *why_device_is_host_local(const char *path)
{
    static const char *const kinds[][2] = {
        {"/dev/loop", "a loop device is backed by a file that is local to one host"},
        {"/dev/ram", "a RAM disk exists only on one host"},
        {"/dev/zram", "a RAM disk exists only on one host"},
        {"/dev/drbd",
         "a DRBD device is a separate copy on each host, so isolated hosts cannot see each other's writes"},
        {"/dev/md", "each host assembles an MD RAID array separately, so the hosts may see different data"}};

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strncmp(path, kinds[i][0], strlen(kinds[i][0])) == 0) {
            return kinds[i][1];
        }
    }
    return NULL;
}

static int read_witness_device(struct apply *a, struct witness *w)
{
    const char *path = event_get(a->e, "path");

    if (path == NULL || strncmp(path, "/dev/", 5) != 0 || strstr(path, "/../") != NULL ||
        strlen(path) >= sizeof w->path) {
        return reject(a, RC_USAGE, "the witness must be a volume name or a device path under /dev");
    }
    if (why_device_is_host_local(path) != NULL) {
        (void)reject(a, RC_REFUSED,
                     "'%.200s' cannot be the witness, because it is not shared storage outside the cluster's "
                     "hosts: %s (A12)",
                     path, why_device_is_host_local(path));
        advise(a, "use a shared volume, or a small LUN that all hosts can access");
        return RC_REFUSED;
    }
    text_copy(w->path, sizeof w->path, path);
    return 0;
}

/* Sets the witness's path from the command, which names either a volume or a device. */
static int read_witness_path(struct apply *a, struct witness *w)
{
    const struct volume *v = a->e->subject[0] != '\0' ? state_volume(a->s, a->e->subject) : NULL;

    if (a->e->subject[0] == '\0') {
        return read_witness_device(a, w);
    }
    if (v == NULL || v->removing) {
        return reject(a, RC_NOT_FOUND, "volume '%s' does not exist", a->e->subject);
    }
    if (check_has_files(a, v) != 0 || check_shared(a, v) != 0) {
        return a->out->rc;
    }
    text_copy(w->volume, sizeof w->volume, v->name);
    text_format(w->path, sizeof w->path, "%s/" WITNESS_FILE, v->path);
    return 0;
}

int cmd_witness_add(struct apply *a)
{
    struct witness w = {.index = a->index, .since_ms = a->e->time_ms};

    if (a->s->witness.removing) {
        (void)reject(a, RC_REFUSED, "the witness on %s is still being removed", a->s->witness.path);
        advise(a, "the removal completes when the offline nodes are back; to see which are offline: "
                  "clusterctl quorum");
        return a->out->rc;
    }
    if (a->s->witness.index != 0) {
        (void)reject(a, RC_REFUSED, "a witness is already configured: %s", a->s->witness.path);
        advise(a, "remove the current witness first: clusterctl quorum witness remove");
        return a->out->rc;
    }
    if (read_witness_path(a, &w) != 0) {
        return a->out->rc;
    }
    a->s->witness = w;
    return 0;
}

int cmd_witness_remove(struct apply *a)
{
    if (a->s->witness.index == 0) {
        return reject(a, RC_NOT_FOUND, "no witness is configured");
    }
    a->s->witness.removing = true;
    return 0;
}

int apply_witness_removed(struct apply *a)
{
    if (!a->s->witness.removing) {
        return reject(a, RC_REFUSED, "the witness is not being removed");
    }
    memset(&a->s->witness, 0, sizeof a->s->witness);
    return 0;
}
