/*
 * host.c - tracks the host resources that a VM depends on, and which nodes have them (D1).
 *
 * Only a node can resolve paths on its host, and it reports the result with EV_VM_HOST. Files with the
 * same path on two hosts count as the same file only if their checksums match.
 */
#include "core/op/op.h"
#include "core/placement/placement.h"
#include "core/vm/blocker.h"
#include "core/vm/readiness.h"

#include <stdlib.h>
#include <string.h>

#define NO_HOST_FILES 1u /* checksum value: the VM has no host-local files on the node */

/* ---- which nodes have a VM's resources ---- */

bool vm_takes_of_host(const struct vm *vm)
{
    return vm->files != NULL || vm->files_ran != 0 || (vm->lacks & ~vm->lacks_feature) != 0 ||
           vm_definition_migration_blocker(vm)[0] != '\0';
}

/* Returns the checksum that the VM's host-local files must have on a node: that of the node where the VM
 * last ran, or else the one that all reporting nodes agree on. Returns 0 if they disagree. */
static uint64_t expected_host_files_checksum(const struct vm *vm)
{
    uint64_t one = 0;

    if (vm->files_ran != 0) {
        return vm->files_ran;
    }
    for (uint32_t id = 1; id <= NODES_MAX && vm->files != NULL; id++) {
        if (vm->files[id] != 0 && one != 0 && vm->files[id] != one) {
            return 0;
        }
        one = vm->files[id] != 0 ? vm->files[id] : one;
    }
    return one != 0 ? one : NO_HOST_FILES;
}

static bool node_has_expected_host_files(const struct vm *vm, uint32_t node)
{
    uint64_t here = vm->files != NULL ? vm->files[node] : 0;

    return (here != 0 ? here : NO_HOST_FILES) == expected_host_files_checksum(vm);
}

node_set vm_hosts(const struct vm *vm)
{
    node_set set = ~vm->lacks;

    for (uint32_t id = 1; id <= NODES_MAX && (vm->files != NULL || vm->files_ran != 0); id++) {
        set &= node_has_expected_host_files(vm, id) ? ~(node_set)0 : ~NODE_BIT(id);
    }
    return vm->disk_only_on != 0 ? set & NODE_BIT(vm->disk_only_on) : set;
}

node_set vm_hosts_silent(const struct state *s, const struct vm *vm)
{
    node_set silent = vm_device(s, vm) != NULL ? ~vm->lacks : 0;

    for (uint32_t id = 1; id <= NODES_MAX && silent != 0; id++) {
        silent &= vm->files != NULL && vm->files[id] != 0 ? ~NODE_BIT(id) : ~(node_set)0;
    }
    return silent;
}

uint64_t vm_confirmed_host_files(const struct state *s, const struct vm *vm, uint32_t node)
{
    if (vm->files == NULL || !node_has_expected_host_files(vm, node)) {
        return 0;
    }
    for (node_set silent = vm->files_ran == 0 ? vm_hosts_silent(s, vm) : 0; silent != 0;
         silent &= silent - 1) {
        if (s->node[node_set_first(silent)].state == NODE_ONLINE) {
            return 0; /* its report could disagree */
        }
    }
    return vm->files[node];
}

/* Returns true, with the reason, if the node reports a different block device than the one the VM uses.
 * The same device name can mean different disks on different hosts, unless the storage or LVM provides an
 * identity. The texts must use the WORDING() macro, because volume_drain_record_vm_refusal() stores them
 * in the state (A13). */
static bool node_block_device_differs(const struct state *s, const struct vm *vm, uint32_t node,
                                      char why[TEXT_SIZE])
{
    if (vm->files == NULL || vm->files[node] == 0 || node_has_expected_host_files(vm, node)) {
        return false; /* not reported yet, or the same device */
    }
    if (expected_host_files_checksum(vm) != 0) {
        text_format(why, TEXT_SIZE,
                    WORDING(s, "%s on the node is not the disk that the VM uses (D1)",
                            "D1: %s is another disk there"),
                    vm->tied);
    } else {
        text_format(why, TEXT_SIZE,
                    WORDING(s,
                            "%s is not the same disk on all nodes (D1); choose the node with the correct "
                            "disk: clusterctl vm start %s --node NODE",
                            "D1: %s is not the same disk on all hosts; clusterctl vm start %s --node NODE "
                            "says which is meant"),
                    vm->tied, vm->name);
    }
    return true;
}

/* Returns the text that says which of the VM's host resources the node lacks. Below feature level 7, only
 * the last text that any node reported is stored. */
static const char *missing_resource_reason(const struct vm *vm, uint32_t node)
{
    const char *why = vm->lacks_why != NULL ? vm->lacks_why[node] : NULL;

    return why != NULL && why[0] != '\0' ? why : vm->lacks_what;
}

bool vm_host_nowhere(const struct state *s, const struct vm *vm)
{
    node_set possible = place_possible(vm) & ~vm->lacks;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        if (n->id != 0 && n->state == NODE_ONLINE && n->mode == MODE_ACTIVE &&
            (possible & NODE_BIT(id)) != 0) {
            return false;
        }
    }
    return true;
}

static void suggest_per_host_files(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    size_t len = strlen(why);

    if (s->level >= PER_HOST_FILES_LEVEL) {
        text_format(why + len, TEXT_SIZE - len,
                    "; if it is read-only and meant to differ: clusterctl vm set %s per_host_files=PATH",
                    vm->name);
    }
}

bool vm_host_lacks(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    if ((vm->lacks & NODE_BIT(node)) != 0) {
        text_format(why, TEXT_SIZE, "%s", missing_resource_reason(vm, node));
        return true;
    }
    if (vm_device(s, vm) != NULL && vm->files_ran != FILE_DELETED) {
        return node_block_device_differs(s, vm, node, why);
    }
    if ((vm->files == NULL && vm->files_ran == 0) || node_has_expected_host_files(vm, node)) {
        return false;
    }
    if (vm->files_ran == FILE_DELETED) {
        text_format(why, TEXT_SIZE, WORDING(s, "%s (D1)", "D1: %s"), vm->tied);
    } else if (expected_host_files_checksum(vm) == 0) {
        text_format(why, TEXT_SIZE,
                    "%s differs between the nodes, and it is unknown which copy is correct; move it to a "
                    "shared volume (D1)",
                    vm->tied);
        suggest_per_host_files(s, vm, why);
    } else if (vm->files != NULL && vm->files[node] != 0) {
        text_format(why, TEXT_SIZE, "the node's copy of %s differs from the copy that the VM uses (D1)",
                    vm->tied);
        suggest_per_host_files(s, vm, why);
    } else {
        text_format(why, TEXT_SIZE, "%s is not on a shared volume and does not exist on the node", vm->tied);
    }
    return true;
}

bool vm_is_tied(const struct state *s, const struct vm *vm, node_set *to, char why[TEXT_SIZE])
{
    const char *disk = vm->disk_only_on != 0 ? vm_missing_disk(s, vm, 0) : NULL;
    node_set all = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        all |= state_node(s, id) != NULL ? NODE_BIT(id) : 0;
    }
    *to = all & (vm_hosts(vm) | vm_hosts_silent(s, vm));
    if (why != NULL && disk != NULL) {
        text_format(why, TEXT_SIZE, "%s '%s' is not on a shared volume", path_kind(disk), disk);
    } else if (why != NULL && vm->lacks != 0) {
        text_format(why, TEXT_SIZE, *to != 0 ? "on the other nodes, %s" : "%s",
                    missing_resource_reason(vm, NODES_MAX - (uint32_t)__builtin_clzll(vm->lacks)));
    } else if (why != NULL) {
        text_format(why, TEXT_SIZE,
                    vm->files_ran == FILE_DELETED ? "%s"
                    : vm_device(s, vm) != NULL    ? "%s is a different disk on the other nodes"
                                                  : "%s is not on a shared volume",
                    vm->tied);
    }
    return *to != all && (vm->disk_only_on == 0 || disk != NULL);
}

/* ---- reports from nodes ---- */

/* Returns the event's checksum, remapped so that it never equals NO_HOST_FILES or FILE_DELETED. */
static uint64_t reported_host_files_checksum(const struct event *e)
{
    uint64_t v = event_get_u64(e, "files", 0);

    return v == NO_HOST_FILES || v == FILE_DELETED ? 2 : v;
}

static const char *event_text_or_empty(const struct event *e, const char *key)
{
    const char *text = event_get(e, key);

    return text != NULL ? text : "";
}

/* Returns the checksum of the host-local files that the VM last ran with (vm->files_ran), as it will be
 * once this report is applied. */
static uint64_t host_files_checksum_after_report(const struct vm *vm, const struct event *e)
{
    const struct claim *c = vm_claim(vm, e->node);
    uint64_t files = reported_host_files_checksum(e);
    /* Whether the VM runs on a deleted file. A deleted file on a volume does not count here: the record of
     * the VM's disk images (vm/images.h) tracks it, and lets an operator confirm a replacement (D10). */
    bool unnamed = event_get(e, "unnamed") != NULL && (files != 0 || !vm->images.learned);

    if (c != NULL && vm->claims == 1 &&
        (c->obs == OBS_RUNNING || (c->obs == OBS_PAUSED && c->ran &&
                                   !c->half))) { /* the VM runs there, so take that node's checksum */
        return unnamed                                                 ? FILE_DELETED
               : files != 0 || vm->files != NULL || vm->files_ran != 0 ? (files != 0 ? files : NO_HOST_FILES)
                                                                       : 0;
    }
    return vm->claims == 0 && vm->files_ran != 0 && vm->files_ran != FILE_DELETED && vm->owner == e->node
               ? (files != 0 ? files : NO_HOST_FILES)
               : vm->files_ran;
}

/* A node that has not opened the images does not know whether a backing file's format prevents migration. */
static const char *reported_migration_blocker(const struct state *s, const struct vm *vm,
                                              const struct event *e)
{
    if (!LEGACY_BELOW(s, 9) && event_get(e, "unopened") != NULL) {
        return vm_definition_migration_blocker(vm);
    }
    return event_text_or_empty(e, "fixed");
}

bool vm_host_differs(const struct state *s, const struct vm *vm, const struct event *e)
{
    uint64_t files = vm->files != NULL ? vm->files[e->node] : 0;
    bool lacks = (vm->lacks & NODE_BIT(e->node)) != 0;

    if (lacks && e->text != NULL &&
        strncmp(missing_resource_reason(vm, e->node), e->text, TEXT_SIZE - 1) != 0) {
        return true;
    }
    if (readiness_report_differs(s, vm, e)) {
        return true;
    }
    return files != reported_host_files_checksum(e) || lacks != (e->num != 0) ||
           host_files_checksum_after_report(vm, e) != vm->files_ran ||
           strncmp(vm_definition_migration_blocker(vm), reported_migration_blocker(s, vm, e),
                   sizeof vm->fixed - 1) != 0;
}

static int set_node_host_files_checksum(struct vm *vm, uint32_t node, uint64_t checksum)
{
    bool any = false;

    if (vm->files == NULL && checksum != 0) {
        vm->files = calloc(NODES_MAX + 1, sizeof *vm->files);
        if (vm->files == NULL) {
            return RC_NO_MEMORY;
        }
    }
    if (vm->files != NULL) {
        vm->files[node] = checksum;
        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            any = any || vm->files[id] != 0;
        }
        if (!any) {
            free(vm->files);
            vm->files = NULL;
        }
    }
    return 0;
}

/* Records that the node lacks a host resource of the VM, with `reason` as that node's reason (feature level
 * 7). `lacks_only_feature` means that it lacks only a hardware or QEMU feature. Returns false if memory runs
 * out. */
static bool record_missing_resource(struct vm *vm, uint32_t node, const char *reason, bool lacks_only_feature)
{
    char why[TEXT_SIZE], *copy;

    if (vm->lacks_why == NULL) {
        vm->lacks_why = calloc(NODES_MAX + 1, sizeof *vm->lacks_why);
    }
    text_copy(why, sizeof why, reason);
    copy = vm->lacks_why != NULL ? strdup(why) : NULL;
    if (copy == NULL) {
        return false;
    }
    free(vm->lacks_why[node]);
    vm->lacks_why[node] = copy;
    vm->lacks |= NODE_BIT(node);
    vm->lacks_feature |= lacks_only_feature ? NODE_BIT(node) : 0;
    return true;
}

int vm_host_added(struct apply *a, struct vm *vm)
{
    for (unsigned i = 0; i < a->e->kvs; i++) {
        const struct kv *kv = &a->e->kv[i];
        char *why = NULL;
        long node = strcmp(kv->key, "lacks") == 0 ? strtol(kv->value, &why, 10) : 0;

        if (node > 0 && node <= NODES_MAX && *why == ' ' && state_node(a->s, (uint32_t)node) != NULL &&
            !record_missing_resource(vm, (uint32_t)node, why + 1, true)) {
            return reject(a, RC_NO_MEMORY, "out of memory");
        }
    }
    return 0;
}

void vm_host_doubt(struct vm *vm, node_set nodes)
{
    vm->lacks &= ~(nodes & vm->lacks_feature);
    vm->lacks_feature &= ~nodes;
}

int apply_vm_host(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    char blocker[TEXT_SIZE];
    uint64_t ran;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (e->node != e->origin || state_node(a->s, e->node) == NULL) {
        return reject(a, RC_REFUSED,
                      "node %u is not the sender of a report about its host resources for VM '%s', so the "
                      "report is ignored",
                      e->node, vm->name);
    }
    ran = host_files_checksum_after_report(vm, e);
    if (set_node_host_files_checksum(vm, e->node, reported_host_files_checksum(e)) != 0) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    vm->files_ran = ran == NO_HOST_FILES && vm->files == NULL ? 0 : ran;
    vm->lacks &= ~NODE_BIT(e->node);
    vm->lacks |= e->num != 0 ? NODE_BIT(e->node) : 0;
    vm->lacks_feature &= ~NODE_BIT(e->node);
    if (!LEGACY_BELOW(a->s, 7) && e->num != 0 &&
        !record_missing_resource(vm, e->node, e->text, event_get(e, "feature") != NULL)) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (e->num != 0 || vm->lacks == 0) {
        text_copy(vm->lacks_what, sizeof vm->lacks_what, e->text);
    }
    if (event_get(e, "own") != NULL || (vm->files == NULL && vm->files_ran == 0)) {
        text_copy(vm->tied, sizeof vm->tied, event_text_or_empty(e, "own"));
    }
    text_copy(blocker, sizeof blocker, reported_migration_blocker(a->s, vm, e));
    vm_set_definition_migration_blocker(vm, blocker);
    return LEGACY_BELOW(a->s, 9) ? 0 : readiness_apply_report(a, vm);
}

void vm_host_starts(struct vm *vm, uint32_t node)
{
    if (vm->files != NULL) {
        vm->files_ran = vm->files[node] != 0 ? vm->files[node] : NO_HOST_FILES;
    }
}

void vm_host_renew(struct vm *vm)
{
    vm->files_ran = 0;
}

void vm_host_unknown(struct vm *vm)
{
    free(vm->files);
    vm->files = NULL;
}

void vm_host_forget(struct vm *vm, uint32_t node)
{
    vm->lacks &= ~NODE_BIT(node);
    vm->lacks_feature &= ~NODE_BIT(node);
    (void)set_node_host_files_checksum(vm, node, 0);
    readiness_remove_node(vm, node);
}
