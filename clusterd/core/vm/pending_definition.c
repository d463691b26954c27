/*
 * pending_definition.c - the two cases in which `vm add` creates a pending definition.
 *
 * If the VM is already running with a different definition, the one given to `vm add` applies from the
 * next start. If `vm add` gets two definitions, as from virt-install, the first is used to install the
 * guest's operating system, and the second applies after the installation.
 */
#include "core/vm/pending_definition.h"

#include "core/guest/guest.h"
#include "core/op/op.h"

#include <stdlib.h>
#include <string.h>

#define PREFIX "next."

/* Whether d contains all of these disks. If not, a disk has moved, and a definition with the old disk must
 * not be used (S6). */
static bool contains_all_disks(const struct vm_next *d, char (*disk)[PATH_SIZE], unsigned disks)
{
    for (unsigned i = 0; i < disks; i++) {
        if (!disks_have(d->disk, d->disks, disk[i])) {
            return false;
        }
    }
    return true;
}

/* ---- a VM that is already running ---- */

/* Moves the VM's current definition into a new struct vm_next. If memory runs out, returns NULL and leaves
 * the VM unchanged. */
static struct vm_next *detach_definition(struct vm *vm)
{
    struct vm_next *d = calloc(1, sizeof *d);

    if (d != NULL) {
        *d = (struct vm_next){.xml = vm->xml,
                              .xml_hash = vm->xml_hash,
                              .memory_mib = vm->memory_mib,
                              .cpus = vm->cpus,
                              .disks = vm->disks,
                              .shared = vm->shared,
                              .reserved = vm->reserved,
                              .networks = vm->networks,
                              .disk = vm->disk,
                              .network = vm->network};
        vm->xml = NULL;
        vm->disk = NULL;
        vm->network = NULL;
    }
    return d;
}

void pending_definition_adopt_running(struct apply *a, struct vm *vm, struct vm_next *running)
{
    struct vm_next *given = NULL;

    if (vm->found && vm->next == NULL && !hash_eq(running->xml_hash, vm->xml_hash)) {
        given = detach_definition(vm);
    }
    definition_take(vm, running);
    vm->found = false;
    if (given == NULL) {
        return;
    }
    given->based_on = vm->xml_hash;
    text_format(given->left, sizeof given->left,
                WORDING(a->s,
                        "the definition supplied when the VM was added (the VM currently runs with a "
                        "different one)%s%.300s",
                        "it was added otherwise than it runs%s%.300s"),
                a->e->why[0] != '\0' ? ": " : "", a->e->why);
    if (contains_all_disks(given, vm->disk, vm->disks)) {
        vm->next = given;
    } else {
        next_free(given);
    }
}

/* ---- a VM whose operating system is installed first ---- */

bool pending_definition_has_key(const char *key)
{
    return strncmp(key, PREFIX, sizeof PREFIX - 1) == 0;
}

/* Returns the XML of the post-installation definition as an allocated string, or NULL. The event splits it
 * over several "next.xml" pairs, because it is too long for one value. */
static char *join_xml_parts_from_event(const struct event *e)
{
    struct buf b = BUF_INIT;
    char *text = NULL;

    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, PREFIX "xml") == 0) {
            buf_raw(&b, e->kv[i].value, strlen(e->kv[i].value));
        }
    }
    buf_u8(&b, 0);
    if (!b.failed && b.len > 1) {
        text = strdup((const char *)b.data);
    }
    buf_fini(&b);
    return text;
}

static void read_disk_and_network_lists(const struct event *e, struct vm_next *d)
{
    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, PREFIX "disk") == 0 && d->disks < DISKS_MAX) {
            text_copy(d->disk[d->disks++], PATH_SIZE, e->kv[i].value);
        } else if (strcmp(e->kv[i].key, PREFIX "network") == 0 && d->networks < NETWORKS_MAX) {
            text_copy(d->network[d->networks++], NAME_SIZE, e->kv[i].value);
        }
    }
}

int pending_definition_read_from_event(struct apply *a, struct vm *vm)
{
    const struct event *e = a->e;
    const struct hash zero = {0, 0};
    struct vm_next *d;

    if (event_get(e, PREFIX "xml") == NULL) {
        return 0;
    }
    d = calloc(1, sizeof *d);
    if (d != NULL) {
        d->disk = calloc(DISKS_MAX, sizeof *d->disk);
        d->network = calloc(NETWORKS_MAX, sizeof *d->network);
        d->xml = join_xml_parts_from_event(e);
    }
    if (d == NULL || d->disk == NULL || d->network == NULL || d->xml == NULL) {
        next_free(d);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    read_disk_and_network_lists(e, d);
    shared_disks_parse(e, PREFIX, d);
    d->xml_hash = hash_bytes(zero, d->xml, strlen(d->xml));
    d->memory_mib = event_get_u64(e, PREFIX "memory_mib", vm->memory_mib);
    d->cpus = (uint32_t)event_get_u64(e, PREFIX "cpus", vm->cpus);
    d->based_on = vm->xml_hash;
    d->after = AFTER_INSTALL;
    text_format(d->left, sizeof d->left,
                WORDING(a->s, "the VM boots from its disk once the installation has finished",
                        "it is installed, and starts from its disk"));
    vm->next = d;
    return definition_check(a, d);
}

bool pending_definition_rebase_during_install(struct vm *vm, const struct vm_next *now)
{
    struct vm_next *d = vm->next;

    if (d == NULL || d->after == AFTER_NOTHING) {
        return false;
    }
    if (hash_eq(d->based_on, vm->xml_hash) && contains_all_disks(now, d->disk, d->disks)) {
        d->based_on = now->xml_hash;
    }
    return true;
}

bool pending_definition_is_due(struct vm *vm)
{
    struct vm_next *d = vm->next;

    if (d == NULL || d->after == AFTER_NOTHING) {
        return true;
    }
    if (vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING) {
        d->after = AFTER_END;
    }
    if (vm->claims == 0 && vm->saved.tag == 0 && d->after == AFTER_END && vm->wanted == WANT_STOPPED) {
        d->after = AFTER_NOTHING;
    }
    return d->after == AFTER_NOTHING;
}

bool pending_definition_end_install(struct vm *vm)
{
    if (vm->next == NULL || vm->next->after == AFTER_NOTHING) {
        return false;
    }
    vm->next->after = AFTER_NOTHING;
    return true;
}
