/* volume_add.c - applies `volume add`, and validates the source of each volume type. */
#include "core/exclusive/exclusive.h"

#include <stdlib.h>
#include <string.h>

#include "common/net_disk.h"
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
    unsigned level;    /* the feature level that this type needs */
    const char *alone; /* the event key that only this volume type accepts, or NULL */
    const char *refuse;
    /* `out` gets the canonical source. */
    int (*check)(struct apply *a, const char *source, char out[PATH_SIZE]);
} types[] = {
    {"directory", 0, NULL, NULL, check_directory_source},
    {"device", 6, NULL, NULL, check_device_source},
    {"network", 6, "secret", "--secret applies only to volumes of type network", check_network_source},
    {"exclusive", 6, "agents", "--agent applies only to volumes of type exclusive", check_exclusive_source},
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
    if (a->s->level < type->level) {
        (void)reject(a, RC_REFUSED, "not all nodes support volumes of type %s yet", type_name);
        advise(a, "upgrade clusterd on all nodes; to see their versions: clusterctl node list");
        return RC_REFUSED;
    }
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        /* Reject a parameter that belongs to another volume type. If the cluster's feature level is too
         * low for that type, ignore the parameter, as older versions do (S5). */
        if (&types[i] != type && a->s->level >= types[i].level && types[i].alone != NULL &&
            event_get(a->e, types[i].alone) != NULL) {
            return reject(a, RC_USAGE, "%s", types[i].refuse);
        }
    }
    return type->check(a, source, canonical_source);
}

/* Rejects a name or a source that another volume already has. */
static int check_name_and_source_are_unused(struct apply *a, const char *source)
{
    if (state_volume(a->s, a->e->subject) != NULL) {
        return reject(a, RC_REFUSED, "volume '%s' already exists", a->e->subject);
    }
    for (unsigned i = 0; i < a->s->volumes; i++) {
        if (strcmp(a->s->volume[i]->source, source) == 0) {
            return reject(a, RC_REFUSED, "the storage at '%.200s' already belongs to volume '%s'", source,
                          a->s->volume[i]->name);
        }
    }
    return 0;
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
    if ((a->e->flags & EVF_FORCE) != 0 && a->s->level >= IDENTITY_LEVEL) {
        v->id.accepted = ~(node_set)0; /* accept the storage even if another cluster owns it (D9) */
    }
    if (state_add_volume(a->s, v) != 0) {
        free(v);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    return 0;
}
