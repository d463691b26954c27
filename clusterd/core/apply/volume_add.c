/* volume_add.c - applies `volume add` and `volume set`, and validates the source of each volume type. */
#include "core/exclusive/exclusive.h"

#include <stdlib.h>
#include <string.h>

#include "common/net_disk.h"
#include "core/node/zone.h"
#include "core/storage_move/copy.h"
#include "core/volume/volume_identity.h"

static int check_source_is_absolute(struct apply *a, const char *source)
{
    if (source[0] != '/' || strlen(source) >= PATH_SIZE) {
        return reject(a, RC_USAGE, "volume '%s' needs an absolute path as its source", a->e->subject);
    }
    return 0;
}

static int check_directory_source(struct apply *a, const char *source, char canonical_source[PATH_SIZE])
{
    text_copy(canonical_source, PATH_SIZE, source);
    return check_source_is_absolute(a, source);
}

/* Rejects a source that is nested with another volume's, because a disk would then belong to both volumes. */
static int check_source_overlaps_no_volume(struct apply *a, const char *source)
{
    for (unsigned i = 0; i < a->s->volumes; i++) {
        const struct volume *v = a->s->volume[i];

        if (path_is_below(v->source, source) || path_is_below(source, v->source)) {
            return reject(a, RC_REFUSED,
                          "'%.200s' overlaps the source of volume '%s': one path contains the other", source,
                          v->name);
        }
    }
    return 0;
}

static int check_device_source(struct apply *a, const char *source, char canonical_source[PATH_SIZE])
{
    if (check_source_is_absolute(a, source) != 0) {
        return a->out->rc;
    }
    if (strncmp(source, "/dev/", 5) != 0) {
        (void)reject(a, RC_USAGE, "'%.200s' is not a block device path", source);
        advise(a, "use a directory under /dev: /dev/mapper, /dev/disk/by-id, or an LVM volume group such as "
                  "/dev/vg_san");
        return RC_USAGE;
    }
    text_copy(canonical_source, PATH_SIZE, source);
    return check_source_overlaps_no_volume(a, source);
}

static int check_network_source(struct apply *a, const char *source, char canonical_source[PATH_SIZE])
{
    const char *why = net_source_normalize(source, canonical_source), *secret = event_get(a->e, "secret");

    if (why != NULL) {
        (void)reject(a, RC_USAGE, "'%.200s' is not a valid source for a network volume: %s", source, why);
        advise(a, NET_DISK_HELP);
        return RC_USAGE;
    }
    if (secret != NULL && (strlen(secret) != 36 || strspn(secret, "0123456789abcdef-") != 36)) {
        return reject(a, RC_USAGE, "'%.40s' is not a valid libvirt secret UUID", secret);
    }
    return check_source_overlaps_no_volume(a, canonical_source);
}

/* Validates the block device and the OCF agents of an exclusive volume (D5). */
static int check_exclusive_source(struct apply *a, const char *source, char canonical_source[PATH_SIZE])
{
    const char *agents = event_get(a->e, "agents");

    if (check_source_is_absolute(a, source) != 0) {
        return a->out->rc;
    }
    if (strncmp(source, "/dev/", 5) != 0) {
        (void)reject(a, RC_USAGE, "'%.200s' is not a block device", source);
        advise(a,
               "use a disk that all nodes can access, such as /dev/mapper/lun7 or /dev/disk/by-id/wwn-0x…");
        return RC_USAGE;
    }
    text_copy(canonical_source, PATH_SIZE, source);
    a->out->rc = ocf_agents_validate_list(agents != NULL ? agents : "", &a->out->err);
    return a->out->rc;
}

static const struct type {
    const char *word;
    const char *alone; /* the event key that only this volume type accepts, or NULL */
    const char *refuse;
    /* `out` gets the canonical source. */
    int (*check)(struct apply *a, const char *source, char out[PATH_SIZE]);
} types[] = {
    {"directory", NULL, NULL, check_directory_source},
    {"device", NULL, NULL, check_device_source},
    {"network", "secret", "--secret applies only to volumes of type network", check_network_source},
    {"exclusive", "agents", "--agent applies only to volumes of type exclusive", check_exclusive_source},
};

static int check_volume_type_and_source(struct apply *a, const char *type_name, const char *source,
                                        char canonical_source[PATH_SIZE])
{
    const struct type *type = NULL;

    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        type = strcmp(types[i].word, type_name) == 0 ? &types[i] : type;
    }
    if (type == NULL) {
        return reject(a, RC_USAGE,
                      "'%s' is not a valid volume type; use directory, device, network or exclusive",
                      type_name);
    }
    if (LEGACY_BELOW(a->s, 6) && strcmp(type_name, "directory") != 0) {
        (void)reject(a, RC_REFUSED, "not all nodes support volumes of type %s yet", type_name);
        advise(a, "upgrade clusterd on all nodes; to see their versions: clusterctl node list");
        return RC_REFUSED;
    }
    for (size_t i = 0; i < sizeof types / sizeof *types && !LEGACY_BELOW(a->s, 6); i++) {
        /* Reject a parameter that belongs to another volume type. */
        if (&types[i] != type && types[i].alone != NULL && event_get(a->e, types[i].alone) != NULL) {
            return reject(a, RC_USAGE, "%s", types[i].refuse);
        }
    }
    return type->check(a, source, canonical_source);
}

static int check_source_is_unused(struct apply *a, const char *source)
{
    for (unsigned i = 0; i < a->s->volumes; i++) {
        if (strcmp(a->s->volume[i]->source, source) == 0) {
            return reject(a, RC_REFUSED, "the storage at '%.200s' already belongs to volume '%s'", source,
                          a->s->volume[i]->name);
        }
    }
    return 0;
}

static int check_name_and_source_are_unused(struct apply *a, const char *source)
{
    if (state_volume(a->s, a->e->subject) != NULL) {
        return reject(a, RC_REFUSED, "volume '%s' already exists", a->e->subject);
    }
    return check_source_is_unused(a, source);
}

int cmd_volume_add(struct apply *a)
{
    const char *type = event_get(a->e, "type"), *given = event_get(a->e, "path");
    const char *wanted = event_get(a->e, "source");
    char path[PATH_SIZE], source[PATH_SIZE];
    struct volume *v;

    text_format(path, sizeof path, "%s", given ? given : "");
    if (given == NULL) {
        text_format(path, sizeof path, "/var/lib/clusterd/volumes/%s", a->e->subject);
    }
    if (a->e->subject[0] == '\0' || wanted == NULL || wanted[0] == '\0' || path[0] != '/' ||
        (given != NULL && strlen(given) >= PATH_SIZE)) {
        return reject(a, RC_USAGE, "volume '%s' needs an absolute path as its source", a->e->subject);
    }
    if (check_volume_type_and_source(a, type != NULL ? type : "", wanted, source) != 0 ||
        check_name_and_source_are_unused(a, source) != 0) {
        return a->out->rc;
    }
    v = calloc(1, sizeof *v);
    if (v == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    text_copy(v->name, sizeof v->name, a->e->subject);
    fields_set_from_event(&volume_type, volume_type.command, a->e, a->s->level, v);
    text_copy(v->source, sizeof v->source, source); /* in its canonical form */
    text_copy(v->path, sizeof v->path, volume_has_files(v) ? path : source);
    if (strcmp(v->type, "network") == 0) {
        text_copy(v->secret, sizeof v->secret, event_get(a->e, "secret"));
    } else if (volume_is_exclusive(v)) {
        text_copy(v->agents, sizeof v->agents, event_get(a->e, "agents"));
        exclusive_assume_mounted_on_all_nodes(a->s, v);
    }
    if ((a->e->flags & EVF_FORCE) != 0 && !LEGACY_BELOW(a->s, 7)) {
        v->id.accepted = ~(node_set)0; /* accept the storage even if another cluster owns it (D9) */
    }
    if (state_add_volume(a->s, v) != 0) {
        free(v);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    return 0;
}

/* ---- volume set ---- */

/* D9: a VM would keep writing to the old storage, and later start from the new one. */
static int check_no_vm_has_volume_open(struct apply *a, const struct volume *v)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];

        if ((vm->claims != 0 || vm->job != 0) &&
            (copy_vm_has_files_on_volume(a->s, vm, v) || vm_home_volume(a->s, vm) == v)) {
            (void)reject(a, RC_REFUSED, "VM '%s' is using the current storage of volume '%s' (D9)", vm->name,
                         v->name);
            advise(a, "stop the VM first: clusterctl vm stop %s", vm->name);
            return RC_REFUSED;
        }
    }
    return 0;
}

static bool volume_has_job(const struct state *s, const struct volume *v)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (job_row(s->job[i].kind)->subject == OF_VOLUME && strcmp(s->job[i].subject, v->name) == 0) {
            return true;
        }
    }
    return false;
}

static int check_source_can_change(struct apply *a, const struct volume *v)
{
    if (strcmp(v->type, "directory") != 0) {
        (void)reject(a, RC_REFUSED,
                     "volume '%s' has type %s, but only a directory volume can change its source", v->name,
                     v->type);
        advise(a,
               "add the new storage as a volume, then move the disks: clusterctl volume drain %s --to VOLUME",
               v->name);
        return RC_REFUSED;
    }
    if (strcmp(a->s->witness.volume, v->name) == 0) { /* A12: the nodes would use two copies of it */
        (void)reject(a, RC_REFUSED, "the witness is on volume '%s'", v->name);
        advise(a, "remove the witness first: clusterctl quorum witness remove");
        return RC_REFUSED;
    }
    if (check_no_vm_has_volume_open(a, v) != 0) {
        return RC_REFUSED;
    }
    if (v->removing || volume_has_job(a->s, v)) {
        (void)reject(a, RC_REFUSED, "a node is mounting, testing or unmounting volume '%s'", v->name);
        advise(a, "try again in a moment");
        return RC_REFUSED;
    }
    return 0;
}

/* Makes every node mount the volume again. D9: even a copy of a moment ago may lack writes, so no existing
 * nonce is current any more, and the volume stays offline until `volume accept`. */
static int change_source(struct apply *a, struct volume *v, const char *source)
{
    if (check_source_is_absolute(a, source) != 0 || check_source_is_unused(a, source) != 0 ||
        check_source_can_change(a, v) != 0) {
        return a->out->rc;
    }
    text_copy(v->source, sizeof v->source, source);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        volume_forget(v, id);
    }
    if (v->id.has_nonce) {
        v->id.current = ++v->id.pending;
    }
    v->id.accepted = 0;
    v->id.disputed = false;
    text_copy(v->error, sizeof v->error, "");
    state_touch(a->s, NULL);
    return 0;
}

int cmd_volume_set(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);
    const char *source = LEGACY_BELOW(a->s, 10) ? NULL : event_get(a->e, "source");
    const char *zone = LEGACY_BELOW(a->s, 10) ? NULL : event_get(a->e, "zone");
    char label[NAME_SIZE];
    bool sets_limit = (source == NULL && zone == NULL) || event_get(a->e, "limit") != NULL;

    if (v == NULL) {
        return reject(a, RC_NOT_FOUND, "volume '%s' does not exist", a->e->subject);
    }
    if (sets_limit && event_get_u64(a->e, "limit", UINT64_MAX) == UINT64_MAX) {
        return reject(a, RC_USAGE,
                      "'limit' must be a number: the maximum rate for copies to the volume in bytes per "
                      "second, or 0 for the cluster default");
    }
    if (zone != NULL && zone_read_label(a, zone, label) != 0) {
        return a->out->rc;
    }
    if (source != NULL && strcmp(source, v->source) != 0 && change_source(a, v, source) != 0) {
        return a->out->rc;
    }
    v->limit = event_get_u64(a->e, "limit", v->limit);
    if (zone != NULL) {
        text_copy(v->zone, sizeof v->zone, label);
    }
    return 0;
}
