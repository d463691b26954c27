/* storage_clients.c - each node's identity at its file servers, and whether its locks may be released (C8).
 */
#include "core/fence/lock_release.h"

#include <string.h>

static bool get_client(const struct volume *v, uint32_t node, struct storage_client *out)
{
    return (v->clients & NODE_BIT(node)) != 0 && storage_client_parse(v->client[node], out);
}

/* ---- recording ---- */

/* The kernel keeps its NFS owner from the first mount, and does not show it. So if the agent computes another
 * one during the same boot, it is unknown which of the two is in use. */
static void merge_report(const struct volume *v, uint32_t node, const char *reported,
                         char out[STORAGE_CLIENT_SIZE])
{
    struct storage_client old, now;

    out[0] = '\0';
    if (reported == NULL || !storage_client_parse(reported, &now)) {
        return;
    }
    if (get_client(v, node, &old) && storage_client_is_nfs4(&old) && old.protocol == now.protocol &&
        strcmp(old.server, now.server) == 0 && strcmp(old.name, now.name) != 0) {
        now = old;
        now.obstacle = OBSTACLE_RENAMED;
    }
    storage_client_format(&now, out);
}

bool volume_client_differs(const struct volume *v, uint32_t node, const char *reported)
{
    char line[STORAGE_CLIENT_SIZE];

    merge_report(v, node, reported, line);
    return strcmp(line, v->client[node]) != 0;
}

static void set_client(struct volume *v, uint32_t node, const char *line)
{
    text_copy(v->client[node], sizeof v->client[node], line);
    v->clients = line[0] != '\0' ? v->clients | NODE_BIT(node) : v->clients & ~NODE_BIT(node);
}

void volume_record_client(const struct apply *a, struct volume *v, uint32_t node)
{
    char line[STORAGE_CLIENT_SIZE];

    if (!LEGACY_BELOW(a->s, 9)) {
        merge_report(v, node, event_get(a->e, "storage_client"), line);
        set_client(v, node, line);
    }
}

void node_forget_storage_clients(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        set_client(s->volume[i], node, "");
    }
}

/* ---- what may be released ---- */

/* Servers are not compared, because one server can have several addresses. */
static const struct node *find_node_with_same_name(const struct state *s, uint32_t node,
                                                   const struct storage_client *client)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        for (node_set left = s->volume[i]->clients & ~NODE_BIT(node); left != 0; left &= left - 1) {
            uint32_t id = node_set_first(left);
            struct storage_client other;

            if (strstr(s->volume[i]->client[id], client->name) != NULL &&
                get_client(s->volume[i], id, &other) && strcmp(other.name, client->name) == 0) {
                return &s->node[id];
            }
        }
    }
    return NULL;
}

/* One release affects all of a host's mounts from a server, so some obstacles of one apply to the others. */
static enum client_obstacle find_nfs_obstacle_of_host(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        struct storage_client c;

        if (get_client(s->volume[i], node, &c) &&
            (c.obstacle == OBSTACLE_RECOVERS_LOCKS || c.obstacle == OBSTACLE_RENAMED)) {
            return c.obstacle;
        }
    }
    return OBSTACLE_NONE;
}

bool volume_client_is_releasable(const struct state *s, const struct volume *v, const struct node *n,
                                 char why[TEXT_SIZE])
{
    const struct node *twin;
    struct storage_client c;

    why[0] = '\0';
    if (!get_client(v, n->id, &c)) {
        return false;
    }
    if (c.obstacle == OBSTACLE_NONE && storage_client_is_nfs4(&c)) {
        c.obstacle = find_nfs_obstacle_of_host(s, n->id);
    }
    if (c.obstacle != OBSTACLE_NONE) {
        text_format(why, TEXT_SIZE, "%s (volume '%s')", client_obstacle_text(c.obstacle), v->name);
        return false;
    }
    twin = find_node_with_same_name(s, n->id, &c);
    if (twin != NULL) {
        text_format(why, TEXT_SIZE, "node '%s' uses the same client name, '%s'", twin->name, c.name);
        return false;
    }
    if (!s->opt.release_locks) {
        text_copy(why, TEXT_SIZE, "the option release_locks is off");
        return false;
    }
    return true;
}

/* If the host were still running, such a VM might go on writing to that file beside its second copy. */
static const struct vm *find_vm_with_shareable_file(const struct state *s, uint32_t node)
{
    unsigned count;
    struct vm *const *vms = state_on(s, node, &count);

    for (unsigned i = 0; i < count; i++) {
        const struct vm *vm = vms[i];

        for (unsigned k = 0; vm->shared != 0 && vm_claim(vm, node) != NULL && k < vm->disks; k++) {
            const struct volume *v = vm_volume(s, vm->disk[k]);

            if ((vm->shared >> k & 1) != 0 && v != NULL && volume_has_files(v)) {
                return vm;
            }
        }
    }
    return NULL;
}

void lock_release_forecast(const struct state *s, const struct node *n, struct lock_forecast *out)
{
    const struct vm *sharing = find_vm_with_shareable_file(s, n->id);

    memset(out, 0, sizeof *out);
    for (unsigned i = 0; i < s->volumes; i++) {
        struct storage_client c;
        char why[TEXT_SIZE];

        if (!get_client(s->volume[i], n->id, &c)) {
            continue;
        }
        if (sharing != NULL) {
            text_format(why, sizeof why, "VM '%s' on that node has a <shareable/> disk file", sharing->name);
        } else if (volume_client_is_releasable(s, s->volume[i], n, why)) {
            out->released++;
            continue;
        }
        if (out->kept++ == 0 || c.lease_s * 1000 > out->lease_ms) {
            out->lease_ms = c.lease_s * 1000;
            text_copy(out->why, sizeof out->why, why);
        }
    }
}
