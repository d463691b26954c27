/* view_problem_volume.c - reports problems with volumes. */
#include "service/view_impl.h"

#include "common/units.h"
#include "core/exclusive/exclusive.h"
#include "core/volume/lost_path.h"
#include "core/volume/volume_identity.h"

#include <stdio.h>

#define VMS_NAMED  3 /* the most VMs that a message names; the rest are only counted */
#define NAMES_SIZE (VMS_NAMED * (NAME_SIZE + 2) + 32)

/* Names the volume's VMs, or only those that are active on a node. Returns their number. */
static unsigned name_vms_on_volume(const struct state *s, const struct volume *vol, bool only_active,
                                   char names[NAMES_SIZE])
{
    unsigned vms = 0;
    size_t len = 0;

    names[0] = '\0';
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if ((vm->claims != 0 || !only_active) && view_is_on_volume(s, vm, vol) && vms++ < VMS_NAMED) {
            len += (size_t)snprintf(names + len, NAMES_SIZE - len, "%s%s", len ? ", " : "", vm->name);
        }
    }
    if (vms > VMS_NAMED) {
        (void)snprintf(names + len, NAMES_SIZE - len, " and %u more", vms - VMS_NAMED);
    }
    return vms;
}

/* Warns about a nearly full volume before its VMs pause. A volume without VMs is not reported. */
static void report_nearly_full_volume(const struct view *v, const struct volume *vol,
                                      struct problems *problems)
{
    char names[NAMES_SIZE];

    if (name_vms_on_volume(v->s, vol, false, names) != 0) {
        view_put_problem(problems, PROBLEM_VOLUME_NEARLY_FULL, vol->name,
                         "VMs pause when the volume is full; free up space, enlarge the volume, or move "
                         "disks off it: clusterctl vm migrate VM --storage VOLUME",
                         "volume '%s' is nearly full: %s of %s free; VMs on it: %s", vol->name,
                         size_text(vol->free_bytes).text, size_text(vol->size_bytes).text, names);
    }
}

/* Reports an exclusive volume that is mounted on several nodes, or on none (D5). */
static void report_exclusive_mount_problem(const struct view *v, const struct volume *vol,
                                           struct problems *problems)
{
    node_set held = vol->held & ~vol->online;
    const char *error = volume_error_on(vol, held);
    char names[400], hint[TEXT_SIZE];

    if (!volume_is_exclusive(vol) || vol->removing) {
        return;
    }
    if (__builtin_popcountll(vol->online) > 1) {
        view_put_problem(problems, PROBLEM_VOLUME_MOUNTED_TWICE, vol->name,
                         "stop the volume's VMs immediately (clusterctl vm stop VM); then unmount it on "
                         "every node and check the file system, as described in docs/storage.md",
                         "exclusive volume '%s' is mounted on more than one node: %s", vol->name,
                         view_names_text(v, vol->online, names, sizeof names));
    } else if (vol->online == 0 && held != 0) {
        text_format(
            hint, sizeof hint,
            error[0] ? "fix that error, or release the volume by fencing the node: clusterctl node fence %s"
                     : "to see what that node is waiting for: clusterctl explain node %s",
            v->s->node[error[0] && vol->error_node != 0 ? vol->error_node : node_set_first(held)].name);
        view_put_problem(
            problems, PROBLEM_VOLUME_NOT_MOUNTED, vol->name, hint,
            "exclusive volume '%s' cannot be mounted on another node while it may still be mounted on %s%s%s",
            vol->name, view_names_text(v, held, names, sizeof names), error[0] ? ": " : "", error);
    } else if (vol->online == 0 && vol->error[0]) {
        text_format(hint, sizeof hint, "fix that error; for details of the volume: clusterctl volume show %s",
                    vol->name);
        view_put_problem(problems, PROBLEM_VOLUME_NOT_MOUNTED, vol->name, hint,
                         "exclusive volume '%s' is not mounted on any node: %s", vol->name, vol->error);
    }
}

/* Suggests manual fencing only if it is possible and the other nodes would keep quorum. */
bool view_storage_loss_hint(const struct view *v, const struct node *n, bool is_long, char why[TEXT_SIZE],
                            char hint[TEXT_SIZE])
{
    bool blocked = is_long && loss_fence_is_blocked(v->s, &v->world, n, why);
    char unsafe[TEXT_SIZE];

    text_format(hint, TEXT_SIZE, "restore the node's connection to the storage; %s %s",
                blocked && node_can_be_safely_fenced(v->s, n, unsafe)
                    ? "to power the host off, which also stops its other VMs: clusterctl node fence"
                    : "to see what happens next: clusterctl explain node",
                n->name);
    return blocked;
}

static void describe_volume_access_loss(const struct view *v, const struct volume *vol, const struct node *n,
                                        char effect[TEXT_SIZE], char hint[TEXT_SIZE])
{
    char why[TEXT_SIZE];

    if (view_storage_loss_hint(v, n, (vol->lost_long & NODE_BIT(n->id)) != 0, why, hint)) {
        text_format(effect, TEXT_SIZE,
                    "its VMs on that volume are stalled, and the node is not fenced automatically: %.300s",
                    why);
    } else {
        loss_describe_affected_vms(v->s, vol, n->id, effect);
    }
}

/* Reports each node that has lost access to the volume (D8). */
static void report_lost_volume_access(const struct view *v, const struct volume *vol,
                                      struct problems *problems)
{
    for (node_set left = vol->lost; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;
        const struct node *n = &v->s->node[id];
        const char *error = volume_error_on(vol, NODE_BIT(id));
        char since[32] = "?", what[TEXT_SIZE], hint[TEXT_SIZE];

        if (n->state != NODE_ONLINE && n->state != NODE_JOINING) {
            continue; /* the node's absence is more serious, and is reported instead */
        }
        if ((vol->id.different & NODE_BIT(id)) != 0 &&
            exclusive_find_vm_using_volume(v->s, vol, id) == NULL) {
            continue; /* report_wrong_volume_storage() reports the cause and the remedy */
        }
        (void)view_local_time(vol->lost_ms[id], since);
        describe_volume_access_loss(v, vol, n, what, hint);
        view_put_problem(problems, PROBLEM_VOLUME_LOST, vol->name, hint,
                         "node '%s' lost access to volume '%s' at %s; %s%s%s", n->name, vol->name, since,
                         what, error[0] ? ". " : "", error);
    }
}

bool view_volume_is_unreachable(const struct state *s, const struct volume *vol)
{
    node_set nodes = view_nodes_online(s);

    return (vol->lost & nodes) != 0 && ((vol->online | vol->dead | vol->id.different) & nodes) == 0 &&
           !vol->removing;
}

bool view_vm_is_paused_by_full_volume(const struct vm *vm, const struct volume *vol)
{
    bool is_full =
        vol->online != 0 && volume_has_files(vol) && vol->free_bytes < volume_low_bytes(vol->size_bytes);

    return is_full && vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED && vm->wanted == WANT_RUNNING &&
           !vm->suspended;
}

/* Reports once what would otherwise be reported for each node and VM. No VM is moved then (D8). */
static void report_unreachable_volume(const struct view *v, const struct volume *vol,
                                      struct problems *problems)
{
    char since[32] = "?", hint[TEXT_SIZE], names[NAMES_SIZE];
    unsigned vms = name_vms_on_volume(v->s, vol, true, names);
    int64_t since_ms = 0;

    for (node_set left = vol->lost; left != 0; left &= left - 1) {
        int64_t ms = vol->lost_ms[node_set_first(left)];

        since_ms = ms > since_ms ? ms : since_ms;
    }
    (void)view_local_time(since_ms, since);
    text_format(hint, sizeof hint,
                "check the storage at '%s' and its network; for the last error: clusterctl volume show %s",
                vol->source, vol->name);
    view_put_problem(
        problems, PROBLEM_VOLUME_LOST, vol->name, hint,
        "no node has had access to volume '%s' since %s; %s%s", vol->name, since,
        vms > 0 ? "these VMs are stalled until it is available again: " : "no running VM uses it", names);
}

/* Reports a volume whose storage differs between nodes, or is not the expected storage (D9). */
static void report_wrong_volume_storage(const struct view *v, const struct volume *vol,
                                        struct problems *problems)
{
    node_set different = vol->id.different;
    char names[400], others[400], hint[TEXT_SIZE];
    const char *verb = (different & (different - 1)) == 0 ? "sees" : "see";

    (void)view_names_text(v, different, names, sizeof names);
    if (vol->id.owner[0] != '\0') {
        text_format(hint, sizeof hint,
                    "if the other cluster no longer uses this storage: clusterctl volume accept %s; "
                    "otherwise: clusterctl volume remove %s",
                    vol->name, vol->name);
        view_put_problem(problems, PROBLEM_VOLUME_IN_OTHER_CLUSTER, vol->name, hint,
                         "volume '%s' is offline: its storage belongs to cluster '%s'", vol->name,
                         vol->id.owner);
    } else if (vol->id.disputed) {
        text_format(hint, sizeof hint,
                    "mount the same storage on all nodes, or tell the cluster which node sees the right "
                    "storage: clusterctl volume accept %s --node NODE",
                    vol->name);
        view_put_problem(problems, PROBLEM_VOLUME_WRONG_STORAGE, vol->name, hint,
                         "volume '%s' is offline: the nodes see different storage at '%s', and the cluster "
                         "cannot determine which is the right one; no VM starts from this volume",
                         vol->name, vol->source);
    } else if (volume_verified_nodes(vol) != 0) {
        text_format(hint, sizeof hint,
                    "mount the same storage as on %s (compare /etc/fstab and the storage array's LUN "
                    "mappings); the volume then comes online automatically",
                    view_names_text(v, volume_verified_nodes(vol), others, sizeof others));
        view_put_problem(problems, PROBLEM_VOLUME_WRONG_STORAGE, vol->name, hint,
                         "volume '%s' is offline on %s, which %s different storage at '%s' (a snapshot, an "
                         "old mirror or an empty mount point); no VM starts on or migrates to such a node",
                         vol->name, names, verb, vol->source);
    } else {
        text_format(hint, sizeof hint,
                    "mount the storage that the cluster last used; if you restored the volume on purpose: "
                    "clusterctl volume accept %s",
                    vol->name);
        view_put_problem(problems, PROBLEM_VOLUME_WRONG_STORAGE, vol->name, hint,
                         "volume '%s' is offline: %s %s different storage at '%s' than the cluster last used "
                         "(a snapshot, an old mirror or an empty mount point); no VM starts from it",
                         vol->name, names, verb, vol->source);
    }
}

static void report_volume_identity_problems(const struct view *v, const struct volume *vol,
                                            struct problems *problems)
{
    char names[400];

    if (vol->id.different != 0 || vol->id.disputed) {
        report_wrong_volume_storage(v, vol, problems);
    }
    for (unsigned i = 0; i < v->s->vms && vol->id.different != 0; i++) {
        const struct vm *vm = v->s->vm[i];
        node_set on = vm_claim_set(vm) & vol->id.different & ~vol->lost;

        if (on != 0 && view_is_on_volume(v->s, vm, vol)) {
            view_put_problem(problems, PROBLEM_VM_ON_WRONG_STORAGE, vm->name,
                             "fix the mount on that node before you stop or migrate the VM, because the VM's "
                             "latest writes may have gone to the wrong storage",
                             "VM '%s' is running on %s, where volume '%s' points to different storage than "
                             "the cluster expects",
                             vm->name, view_names_text(v, on, names, sizeof names), vol->name);
        }
    }
    if (vol->id.unknown != 0) {
        view_put_problem(problems, PROBLEM_VOLUME_UNVERIFIED, vol->name,
                         "check the connection to the storage; the cluster retries every 5 s",
                         "cannot check whether volume '%s' is the expected storage on %s, so its VMs cannot "
                         "start or migrate there for now: %s",
                         vol->name, view_names_text(v, vol->id.unknown, names, sizeof names), vol->id.error);
    }
}

void view_volume_problems(const struct view *v, struct problems *list)
{
    for (unsigned i = 0; i < v->s->volumes; i++) {
        const struct volume *vol = v->s->volume[i];
        node_set missing = volume_missing(v->s, vol) & ~vol->lost & ~vol->id.different & ~vol->online;

        if (view_volume_is_unreachable(v->s, vol)) {
            report_unreachable_volume(v, vol, list);
            continue;
        }
        report_volume_identity_problems(v, vol, list);
        report_exclusive_mount_problem(v, vol, list);
        report_lost_volume_access(v, vol, list);
        if (missing != 0 && !vol->removing) {
            const char *error = volume_error_on(vol, missing);
            char names[400], hint[TEXT_SIZE];

            text_format(hint, sizeof hint,
                        "fix the storage on those nodes; the volume then comes online automatically. If the "
                        "volume was added with the wrong share or device, remove it and add it again: "
                        "clusterctl volume remove %s",
                        vol->name);
            view_put_problem(list, PROBLEM_VOLUME_MISSING, vol->name, hint,
                             "volume '%s' is not available on %s%s%s", vol->name,
                             view_names_text(v, missing, names, sizeof names), error[0] ? ": " : "", error);
        } else if (vol->removing && vol->error[0] != '\0') {
            view_put_problem(list, PROBLEM_VOLUME_REMOVAL_BLOCKED, vol->name,
                             "the removal is retried automatically; to keep the volume, find the operation "
                             "(clusterctl ops list) and cancel it: clusterctl ops cancel ID",
                             "volume '%s' cannot be removed yet: %s", vol->name, vol->error);
        }
        if (vol->online != 0 && volume_has_files(vol) &&
            vol->free_bytes < volume_low_bytes(vol->size_bytes)) {
            report_nearly_full_volume(v, vol, list);
        }
    }
}
