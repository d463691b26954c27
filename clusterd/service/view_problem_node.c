/* view_problem_node.c - what is wrong with nodes. */
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "service/view_impl.h"

#include <stdio.h>
#include <string.h>

static bool has_fence_device(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->fences; i++) {
        if ((s->fence[i]->nodes & NODE_BIT(node)) != 0) {
            return true;
        }
    }
    return false;
}

static const char *who_waits(unsigned n, char out[32])
{
    (void)snprintf(out, 32, n == 1 ? "%u VM waits" : "%u VMs wait", n);
    return out;
}

/* S3: what a lost node waits for, and what waits for it. */
static void unclean_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    bool fencing = strcmp(node_state_key(v->s, n), "fencing") == 0;
    bool failed = n->fence_tries > 0 && n->error[0] != '\0'; /* an agent may take as long as its device */
    unsigned waiting = view_vms_on(v->s, n->id);
    char wait[TEXT_SIZE + 96], hint[200], vms[32];

    (void)snprintf(hint, sizeof hint, "when its power is off for certain: clusterctl node confirm-down %s",
                   n->name);
    if (fencing && failed) {
        (void)snprintf(wait, sizeof wait, "it is being fenced (try %u): %s", n->fence_tries + 1, n->error);
    } else if (fencing) {
        (void)snprintf(wait, sizeof wait, "it is being fenced (try 1)");
    } else if (!fence_is_possible(v->s, n->id) && n->armed_ms != 0) {
        (void)snprintf(wait, sizeof wait, "its own watchdog resets it within %.1f s of its loss",
                       core_takeover_ms(v->s, n) / 1e3);
    } else if (!has_fence_device(v->s, n->id)) {
        (void)snprintf(wait, sizeof wait, "no fence device reaches it, so it waits for an operator");
    } else if (!fence_is_possible(v->s, n->id)) {
        (void)snprintf(wait, sizeof wait, "no verified fence device reaches it, so it waits for an operator");
    } else if (node_is_cut_off(v->s, n->id)) {
        (void)snprintf(wait, sizeof wait, "%.300s, so only what has all its files there starts elsewhere%s",
                       n->error, n->ended ? "" : " once the node has had time to end it");
    } else if (v->s->disarm.index != 0 && !n->fence_wanted) {
        (void)snprintf(wait, sizeof wait,
                       "high availability is paused, so it is not fenced before it is armed");
    } else if (n->patience == PATIENCE_RUNS) {
        (void)snprintf(wait, sizeof wait,
                       "half of the nodes or more were lost at once, so the network may have failed; it gets "
                       "%u s to come back before it is fenced",
                       v->s->opt.outage_grace_ms / 1000);
    } else if (n->error[0] != '\0') {
        (void)snprintf(wait, sizeof wait, "fencing failed %u time%s: %s; it is tried again", n->fence_tries,
                       n->fence_tries == 1 ? "" : "s", n->error);
    } else {
        (void)snprintf(wait, sizeof wait, "it waits to be fenced");
    }
    view_put_problem(
        list, n->name, fencing && !failed ? NULL : hint, "node '%s' is lost%s: %s; %s for that", n->name,
        (v->world.beating & NODE_BIT(n->id)) != 0 ? " (cut off, and alive: it writes to the witness)" : "",
        wait, who_waits(waiting, vms));
}

/* Beside whatever else there is to say of it. */
static void unsteady_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    char hint[200];

    (void)snprintf(hint, sizeof hint, "find out why, then: clusterctl node resume %s", n->name);
    view_put_problem(list, n->name, hint,
                     "node '%s' was lost again and again: for %u min after its last loss it gets no VMs that "
                     "other nodes can take",
                     n->name, v->s->opt.unsteady_window_ms / 60000);
}

/* It is there and cannot do its part. */
static void ailing_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    node_set bit = NODE_BIT(n->id);
    const char *hint =
        (v->world.stopped & bit) != 0
            ? "start it there: systemctl start clusterd. Until then a VM that ends there stays down"
        : (v->world.observing & bit) != 0 ? "look at its log, mend it, then there: systemctl restart clusterd"
        : (v->world.unstored & bit) != 0
            ? "on that host, free space in /var/lib/clusterd or repair its disk; journalctl -u clusterd "
              "shows "
              "the error. Its VMs cannot be migrated until then. Do not reboot other nodes meanwhile: on a "
              "read-only file system corosync exits when the membership changes"
        : (v->world.blind & bit) != 0 ? "look there: systemctl status libvirtd"
                                      : "look at its log, and at its libvirtd";

    view_put_problem(list, n->name, hint, "node '%s' gets no VMs, and what runs there is left alone: %s",
                     n->name, core_ailment(&v->world, n->id));
}

/* N2: its clusterd was stopped, and its corosync has followed. */
static void gone_down_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    int64_t gone = v->shell != NULL ? shell_gone_ms(v->shell, n->id) : 0;
    unsigned vms = view_vms_on(v->s, n->id);
    char when[32] = "soon", then[96] = "";

    (void)view_local_time(gone != 0 ? gone + v->s->opt.restart_grace_ms : 0, when);
    if (vms > 0) {
        (void)snprintf(then, sizeof then, "; %u VM%s elsewhere once the node is confirmed off", vms,
                       vms == 1 ? " starts" : "s start");
    }
    view_put_problem(list, n->name, NULL,
                     "node '%s' has gone down: unless it returns, it is declared lost %s%s%s", n->name,
                     gone != 0 ? "at " : "", when, then);
}

/* A16: it is back with the boot in which it was evicted. */
static void evicted_problem(const struct node *n, struct json_object *list)
{
    view_put_problem(list, n->name, "unless it is being fenced, reboot that host: systemctl reboot",
                     "node '%s' was evicted by a forced quorum: it has no vote and gets no VMs until it has "
                     "rebooted (A16)",
                     n->name);
}

/* VMs that are off count as well: the drain could not give them to another node. */
static void undrained_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    unsigned left = 0;
    char hint[300];

    for (unsigned i = 0; i < v->s->vms; i++) {
        left += v->s->vm[i]->owner == n->id || vm_claim(v->s->vm[i], n->id) != NULL;
    }
    if (left > 0) { /* else the last one is starting elsewhere, and then the node is drained */
        (void)snprintf(hint, sizeof hint,
                       "clusterctl node drain %s tries again, clusterctl node resume %s gives it up", n->name,
                       n->name);
        view_put_problem(list, n->name, hint, "node '%s' could not be emptied: %u VM%s left on it", n->name,
                         left, left == 1 ? " is" : "s are");
    }
}

/* N1: it has said what it runs; what it waits for is another node. */
static void barred_problem(const struct node *n, const struct node *by, struct json_object *list)
{
    bool lost = by->state == NODE_UNCLEAN;
    char hint[200];

    (void)snprintf(hint, sizeof hint,
                   "when the power of %s is off for certain: clusterctl node confirm-down %s", by->name,
                   by->name);
    view_put_problem(list, n->name, lost ? hint : NULL,
                     "node '%s' is joining: a fence agent of node '%s'%s may still act against it", n->name,
                     by->name, lost ? ", which is lost," : "");
}

/* After a cold start it may be booting; who is there knows better. */
static void awaited(const struct view *v, const struct node *n, char until[64], char hint[200])
{
    bool fenced = fence_is_possible(v->s, n->id);
    char when[32];

    if (view_local_time(v->s->opened_ms != 0 ? v->s->opened_ms + v->s->opt.startup_grace_ms : 0, when)) {
        (void)snprintf(until, 64, "until %s", when);
    } else {
        (void)snprintf(until, 64, "%u s", v->s->opt.startup_grace_ms / 1000);
    }
    (void)snprintf(hint, 200,
                   fenced ? "if it is not booting: clusterctl node fence %s"
                          : "when its power is off for certain: clusterctl node confirm-down %s",
                   n->name);
}

static void absent_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    char until[64], hint[200], vms[32];

    awaited(v, n, until, hint);
    view_put_problem(list, n->name, hint,
                     "node '%s' has not come since the cluster was started: it gets %s for that, and %s",
                     n->name, until, who_waits(view_vms_on(v->s, n->id), vms));
}

void view_say_awaited(const struct view *v, node_set nodes, struct buf *b)
{
    char until[64], hint[200], text[400];

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct node *n = state_node(v->s, (uint32_t)__builtin_ctzll(nodes) + 1);

        if (n != NULL && node_may_come(v->s, n)) {
            awaited(v, n, until, hint);
            (void)snprintf(text, sizeof text, "%s gets %s to come, and counts as lost then; %s\n", n->name,
                           until, hint);
            buf_raw(b, text, strlen(text));
        }
    }
}

/* N2: it went with the quorum, so nobody has lost it yet, and its state is what it was before. */
static bool is_awaited_back(const struct view *v, const struct node *n)
{
    return v->quorate && n->state == NODE_ONLINE &&
           (v->world.coming & ~v->world.present & NODE_BIT(n->id)) != 0;
}

/* A9: whom a node that is being added waits for. */
static void unlisted_problem(const struct view *v, const struct node *n, struct json_object *list)
{
    char hint[300];

    for (unsigned i = 0; i < v->s->ops; i++) {
        const struct op *o = &v->s->op[i];
        const struct node *added = o->kind == OP_NODE_ADD ? state_node(v->s, o->node) : NULL;

        if (added != NULL && o->state < OPS_DONE) {
            (void)snprintf(
                hint, sizeof hint,
                "bring it back, or take it out: clusterctl node remove %s; or call the addition off: "
                "clusterctl ops cancel %llu",
                n->name, (unsigned long long)o->id);
            view_put_problem(list, n->name, hint,
                             "node '%s' is being added, and waits until '%s' has it in its corosync.conf",
                             added->name, n->name);
        }
    }
}

/* D7: a volume that VMs of such a node wait for when it is lost; NULL: none. */
static const struct volume *unguarded(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes && fences_of_power(s, node) == 0; i++) {
        const struct volume *v = s->volume[i];

        if ((v->online & NODE_BIT(node)) != 0 && !volume_is_cut_off(s, v, node, true)) {
            return v;
        }
    }
    return NULL;
}

/* D7: nodes of which fence devices prove too little, now or when they are lost. */
static void disk_problems(const struct view *v, struct json_object *list)
{
    const struct volume *open = NULL;
    node_set nodes = 0;
    char names[400], hint[200];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n == NULL || n->state != NODE_ONLINE || !has_fence_device(v->s, id)) {
            continue;
        }
        if (node_is_cut_off(v->s, id)) {
            (void)snprintf(hint, sizeof hint, "clusterctl node drain %s, then reboot that host", n->name);
            view_put_problem(list, n->name, hint,
                             "node '%s' was cut off from its disks, and cannot use them before it has booted",
                             n->name);
        }
        if (n->armed_ms == 0 && unguarded(v->s, id) != NULL) { /* W2: else its watchdog frees them */
            open = unguarded(v->s, id);
            nodes |= NODE_BIT(id);
        }
    }
    if (open != NULL) {
        view_put_problem(
            list, open->name,
            "add one that switches the power, with another --level: clusterctl fence add --help",
            "fence devices only cut disks off from %s, and volume '%s' is on none of them: its VMs "
            "stay down when such a node is lost",
            view_names_text(v, nodes, names, sizeof names), open->name);
    }
}

/* They are renewed years before their end, so there is time to mend it. */
static void certificate_problem(const struct node *n, struct json_object *list)
{
    view_put_problem(list, n->name,
                     "mend it, then on that host: systemctl restart clusterd; clusterctl validate tests them",
                     "the certificates of node '%s' need help, or VMs will not move live to and from it: %s",
                     n->name, n->certificate);
}

void view_node_problems(const struct view *v, struct json_object *list)
{
    node_set unfenced = 0, full = 0;
    char names[400], vms[32];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n == NULL) {
            continue;
        }
        unfenced |=
            n->state == NODE_ONLINE && !has_fence_device(v->s, id) && n->armed_ms == 0 ? NODE_BIT(id) : 0;
        full |= n->state == NODE_ONLINE && node_memory_used_mib(v->s, id) > node_memory_mib(v->s, n)
                    ? NODE_BIT(id)
                    : 0;
        if (n->unlisted && (n->state != NODE_ONLINE || (v->world.unstored & NODE_BIT(id)) != 0)) {
            unlisted_problem(v, n, list);
        }
        if (n->outcast && n->state == NODE_UNCLEAN && (v->world.present & NODE_BIT(id)) != 0) {
            evicted_problem(n, list);
        }
        if (n->unsteady) {
            unsteady_problem(v, n, list);
        }
        if (n->certificate[0] != '\0') {
            certificate_problem(n, list);
        }
        if (node_may_come(v->s, n) && (v->world.present & NODE_BIT(id)) == 0) {
            absent_problem(v, n, list);
        } else if (n->state == NODE_UNCLEAN) {
            unclean_problem(v, n, list);
        } else if (node_barred_by(v->s, n) != NULL) {
            barred_problem(n, node_barred_by(v->s, n), list);
        } else if ((v->world.stopped & ~v->world.ring & NODE_BIT(id)) != 0) {
            gone_down_problem(v, n, list);
        } else if (core_ailment(&v->world, id) != NULL) {
            ailing_problem(v, n, list);
        } else if (is_awaited_back(v, n)) {
            view_put_problem(
                list, n->name, NULL,
                "node '%s' has not come back with the quorum: it gets %u s for that before it is "
                "lost, and %s",
                n->name, v->s->opt.restart_grace_ms / 1000, who_waits(view_vms_on(v->s, id), vms));
        } else if (n->state == NODE_GRACE) {
            view_put_problem(
                list, n->name, "look at its clusterd: systemctl status clusterd",
                "node '%s' has lost its clusterd: its VMs run on, but the node is fenced unless it is back "
                "within %u s",
                n->name, v->s->opt.restart_grace_ms / 1000);
        } else if (n->state == NODE_ONLINE && n->mode == MODE_DRAINING && n->op == 0) {
            undrained_problem(v, n, list);
        } else if (n->state == NODE_OFFLINE && n->fenced) {
            view_put_problem(
                list, n->name, "find out why it was lost, then switch it on", "node '%s' %s%s", n->name,
                n->error[0] != '\0' ? "is switched off: " : "was fenced, and is switched off", n->error);
        } else if (n->state == NODE_JOINING) {
            view_put_problem(list, n->name, NULL, "node '%s' is joining: what it runs is not known yet",
                             n->name);
        }
    }
    disk_problems(v, list);
    if (full != 0) {
        view_put_problem(
            list, v->cluster,
            "move VMs away, or see memory_reserve_mib and vm_overhead_mib: clusterctl option list",
            "more memory is spoken for than there is on %s: a VM that crashes there may find no room",
            view_names_text(v, full, names, sizeof names));
    }
    if (unfenced != 0) {
        view_put_problem(list, v->cluster, "clusterctl fence add --help",
                         "no fence device reaches %s: what is lost there stays down",
                         view_names_text(v, unfenced, names, sizeof names));
    }
}
