/* state_find.c - finds objects in the state by name or id. */
#include "core/state.h"

#include <string.h>

#include "core/state_edit.h"

unsigned list_position(void *const *objects, unsigned n, size_t offset, const char *name, bool *found)
{
    unsigned lo = 0, hi = n;

    *found = false;
    if (n > 0 && strcmp((const char *)objects[n - 1] + offset, name) < 0) {
        return n; /* lists are often filled in their order */
    }
    while (lo < hi) {
        unsigned mid = lo + (hi - lo) / 2;
        int c = strcmp((const char *)objects[mid] + offset, name);

        if (c == 0) {
            *found = true;
            return mid;
        }
        if (c < 0) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return lo;
}

static void *find(void *const *objects, unsigned n, size_t offset, const char *name)
{
    bool found;
    unsigned at = list_position(objects, n, offset, name, &found);

    return found ? objects[at] : NULL;
}

struct node *state_node(const struct state *s, uint32_t id)
{
    if (id == 0 || id > NODES_MAX || s->node[id].id == 0) {
        return NULL;
    }
    return (struct node *)(uintptr_t)&s->node[id];
}

struct node *state_node_by_name(const struct state *s, const char *name)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        struct node *n = state_node(s, id);

        if (n != NULL && strcmp(n->name, name) == 0) {
            return n;
        }
    }
    return NULL;
}

struct vm *state_vm(const struct state *s, const char *name)
{
    return find((void *const *)s->vm, s->vms, offsetof(struct vm, name), name);
}

unsigned state_vm_position(const struct state *s, const char *name)
{
    bool found;
    unsigned at = list_position((void *const *)s->vm, s->vms, offsetof(struct vm, name), name, &found);

    return found ? at : s->vms;
}

struct vm *state_vm_by_uuid(const struct state *s, const char *uuid)
{
    return find((void *const *)s->by_uuid, s->vms, offsetof(struct vm, uuid), uuid);
}

struct volume *state_volume(const struct state *s, const char *name)
{
    return find((void *const *)s->volume, s->volumes, offsetof(struct volume, name), name);
}

struct fence_device *state_fence(const struct state *s, const char *name)
{
    return find((void *const *)s->fence, s->fences, offsetof(struct fence_device, name), name);
}

struct site *state_site(const struct state *s, const char *name)
{
    return find((void *const *)s->site, s->sites, offsetof(struct site, name), name);
}

struct network *state_network(const struct state *s, const char *name)
{
    return find((void *const *)s->network, s->networks, offsetof(struct network, name), name);
}

struct alert *state_alert(const struct state *s, const char *name)
{
    return find((void *const *)s->alert, s->alerts, offsetof(struct alert, name), name);
}

const struct fence_device *state_fence_next(const struct state *s, uint32_t node, uint32_t level,
                                            const char *after)
{
    for (unsigned i = 0; i < s->fences; i++) {
        const struct fence_device *f = s->fence[i];

        if (f->level == level && (f->nodes & NODE_BIT(node)) != 0 && strcmp(f->name, after) > 0) {
            return f;
        }
    }
    return NULL;
}

struct op *state_op(const struct state *s, uint64_t id)
{
    unsigned lo = 0, hi = s->ops;

    while (lo < hi) {
        unsigned mid = lo + (hi - lo) / 2;

        if (s->op[mid].id == id) {
            return &s->op[mid];
        }
        if (s->op[mid].id < id) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return NULL;
}

struct job *state_job(const struct state *s, uint64_t id)
{
    unsigned lo = 0, hi = s->jobs; /* ids are indexes of entries, so they grow */

    while (lo < hi) {
        unsigned mid = lo + (hi - lo) / 2;

        if (s->job[mid].id == id) {
            return &s->job[mid];
        }
        if (s->job[mid].id < id) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return NULL;
}

struct rule *state_rule(const struct state *s, uint64_t id)
{
    for (unsigned i = 0; i < s->rules; i++) {
        if (s->rule[i]->id == id) {
            return s->rule[i];
        }
    }
    return NULL;
}

struct claim *vm_claim(const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].node == node) {
            return (struct claim *)(uintptr_t)&vm->claim[i];
        }
    }
    return NULL;
}
