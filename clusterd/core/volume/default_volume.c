/* default_volume.c - the volume that receives incoming disks if a command names none. */
#include "core/volume/default_volume.h"

#include <string.h>

#include "common/new_disks.h"
#include "core/site/site.h"
#include "core/storage_move/copy.h"
#include "core/volume/storage_driver.h"

const char *default_volume(const struct state *s, uint32_t node)
{
    const struct node *n = state_node(s, node);
    const char *name = n != NULL && n->default_volume[0] != '\0' ? n->default_volume : s->opt.default_volume;

    return name[0] != '\0' ? name : NULL;
}

const struct volume *first_directory_volume(const struct state *s)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        if (volume_has_files(s->volume[i]) && !volume_is_exclusive(s->volume[i]) && !s->volume[i]->removing) {
            return s->volume[i];
        }
    }
    return NULL;
}

const char *default_volume_for_files(const struct state *s, uint32_t node)
{
    const char *name = default_volume(s, node);
    const struct volume *v = name != NULL ? state_volume(s, name) : NULL;

    if (v == NULL || volume_has_files(v) || first_directory_volume(s) == NULL) {
        return name;
    }
    return first_directory_volume(s)->name;
}

const struct volume *lvm_lock_volume(const struct state *s, const struct volume *group)
{
    const struct site *site = site_storing_replicas_on_volume(s, group->name);

    if (site != NULL) {
        return site_directory_volume(s, site);
    }
    return LEGACY_BELOW(s, 8) ? NULL : first_directory_volume(s);
}

bool volume_can_create_disks(const struct volume *v)
{
    /* A directory of LUNs has the path of a volume group, but no size. */
    return storage_has_capabilities(v, STORAGE_CREATE) &&
           !(storage_has_capabilities(v, STORAGE_ACTIVATE) && v->online != 0 && v->size_bytes == 0);
}

int default_volume_check_new_value(struct apply *a, const char *old_name, const char *new_name)
{
    const struct volume *v = state_volume(a->s, new_name);

    if (new_name[0] == '\0' || strcmp(old_name, new_name) == 0) {
        return 0;
    }
    if (v == NULL) {
        (void)reject(a, RC_NOT_FOUND, "volume '%s' does not exist", new_name);
        advise(a, "list the volumes: clusterctl volume list");
        return RC_NOT_FOUND;
    }
    if (!volume_can_create_disks(v)) {
        (void)reject(a, RC_REFUSED,
                     "volume '%s' cannot be the default, because the cluster cannot create disks on it",
                     v->name);
        advise(a, "choose a directory volume, an LVM volume group or a Ceph pool: clusterctl volume list");
        return RC_REFUSED;
    }
    if (!volume_has_files(v) && LEGACY_BELOW(a->s, 9)) {
        return a->out->rc = refuse_level(&a->out->err, "default_volume on LVM or Ceph", 9, a->s->level);
    }
    return 0;
}

int default_volume_set(struct apply *a, struct node *n, const char *value)
{
    char name[NAME_SIZE];

    a->out->rc = option_volume_parse(value, name, &a->out->err);
    if (a->out->rc == 0 && default_volume_check_new_value(a, n->default_volume, name) == 0) {
        memcpy(n->default_volume, name, sizeof name);
    }
    return a->out->rc;
}

static void clear_if_equal(char setting[NAME_SIZE], const char *name)
{
    if (strcmp(setting, name) == 0) {
        memset(setting, 0, NAME_SIZE);
    }
}

void default_volume_clear_references(struct state *s, const char *name)
{
    clear_if_equal(s->opt.default_volume, name);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        clear_if_equal(s->node[id].default_volume, name);
    }
}
