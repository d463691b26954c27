#include "service/view_forecast.h"

#include <glib.h>

#include "service/view_impl.h"
#include "shell/cluster/members.h"

#define FAILOVER_WRITES 16 /* on a slow system disk, for an election and the same commits */
#define FAILOVER_IOS    20 /* on the witness, to commit the loss, the fencing and a start */

node_set view_takeover_side(const struct view *v)
{
    const node_set running = v->world.beating & ~v->world.impaired;
    const struct journal_members *members;
    unsigned all = 0, votes = 0;
    node_set side = 0;

    if (v->journal == NULL || !v->quorate) {
        return 0;
    }
    members = journal_members(v->journal);
    for (const struct journal_member *m = members->v; m < members->v + members->n; m++) {
        const struct node *n = m->kind == JOURNAL_NODE ? state_node(v->s, m->node) : NULL;
        bool belongs = n != NULL && node_is_isolated(n) && (running & NODE_BIT(n->id)) != 0;

        all += m->votes;
        votes += belongs || m->kind == JOURNAL_WITNESS ? m->votes : 0;
        side |= belongs ? NODE_BIT(n->id) : 0;
    }
    return 2 * votes > all ? side : 0;
}

void view_describe_takeover(const struct view *v, char *out, size_t size)
{
    const node_set side = view_takeover_side(v);
    char online[400], isolated[400];

    if (side == 0) {
        return;
    }
    text_format(
        out, size,
        "the cluster loses quorum if the witness is lost; if any one of %s is lost, the isolated side (%s) "
        "takes over",
        view_names_text(v, view_nodes_online(v->s), online, sizeof online),
        view_names_text(v, side, isolated, sizeof isolated));
}

static struct incident_facts read_cluster_facts(const struct view *v)
{
    g_autofree struct journal_status *j = g_new0(struct journal_status, 1);
    struct incident_facts f = {.has_qnetd = shell_has_arbiter(v->shell),
                               .detection_ms = shell_ring_ms(v->shell),
                               .self_stop_ms = shell_self_stop_ms(v->shell)};
    struct journal_witness_status witness;

    journal_status(v->journal, j);
    journal_witness_status(v->journal, &witness);
    f.quorum = j->quorum;
    f.witness_ms = (uint32_t)(witness.takeover_ms + witness.latency_ms * FAILOVER_IOS);
    for (const struct journal_peer_status *p = j->peers; p < j->peers + j->n_peers; p++) {
        if (p->member.kind == JOURNAL_WITNESS) {
            f.witness_votes = p->member.votes > 0;
        } else if (p->member.kind == JOURNAL_NODE && p->member.votes > 0) {
            f.voters++;
            f.present_nodes |= view_member_can_vote(v, p) ? NODE_BIT(p->member.node) : 0;
        } else if (p->member.rests) {
            f.vote_is_suspended = true;
        }
    }
    f.witness_ms += f.vote_is_suspended ? MEMBERS_EXPECT_MS : 0;
    f.present = (unsigned)__builtin_popcountll(f.present_nodes);
    f.witness_works = (f.present_nodes & ~shell_witness_writers(v->shell)) == 0;
    return f;
}

struct forecast_basis view_forecast_basis(const struct view *v)
{
    struct forecast_basis b = {
        .s = v->s, .w = &v->world, .quorate = v->quorate, .takeover_side = view_takeover_side(v)};

    if (v->shell == NULL || v->journal == NULL) {
        return b;
    }
    b.cluster = read_cluster_facts(v);
    for (node_set left = v->world.members; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);

        b.disk_ms[id] = (uint32_t)journal_majority_write_ms(v->journal, id) * FAILOVER_WRITES;
    }
    return b;
}

bool view_forecast_each_crash(const struct view *v, void (*cb)(void *ctx, const struct vm_forecast *f),
                              void *ctx)
{
    const struct forecast_basis b = view_forecast_basis(v);

    return forecast_each_crash(&b, &(struct forecast_listener){.vm = cb, .ctx = ctx}) == 0;
}

/* ---- the words ---- */

/* Without `reason`, the placement gives one. */
static const struct {
    const char *key, *reason, *outlook;
} causes[DOWN_CAUSES] = {
    [DOWN_NO_QUORUM] = {"no-quorum", "unknown, because this node has no quorum",
                        "this node has no quorum, so it cannot know where the VMs run or would restart; "
                        "restore quorum first, or ask a node that has it: clusterctl quorum"},
    [DOWN_LOSES_QUORUM] = {"loses-quorum", "the cluster would lose quorum",
                           "the cluster would lose quorum, so no VM would restart until it is restored"},
    [DOWN_DISARMED] = {"disarmed", "high availability is paused",
                       "high availability is paused, so no VM would restart until you run: clusterctl arm"},
    [DOWN_UNFENCED] = {"unfenced", "its node cannot be fenced",
                       "neither a working fence device nor a watchdog confirms the loss, so the VMs would "
                       "stay down until the host returns or you run: clusterctl node confirm-down NODE"},
    [DOWN_STORAGE] = {"storage", "the storage would stop",
                      "the storage would stop, so the VMs on it would hang or stay down until the host "
                      "returns"},
    [DOWN_UNPROTECTED] = {.key = "unprotected"},
    [DOWN_NO_NODE] = {.key = "no-node"},
    [DOWN_DISPLACED] = {.key = "displaced", .reason = "the VM would be shut down for a more important one"},
};

const char *view_cause_outlook(enum down_cause cause)
{
    return causes[cause].outlook;
}

static void describe_forecast(const struct view *v, const struct vm_forecast *f, char why[2 * TEXT_SIZE])
{
    const char *reason = causes[f->cause].reason;

    text_copy(why, 2 * TEXT_SIZE, reason != NULL ? reason : f->why);
    if (causes[f->cause].outlook != NULL && f->candidate != 0) {
        text_append(why, 2 * TEXT_SIZE, "; otherwise node '%s' could take the VM",
                    v->s->node[f->candidate].name);
    } else if (causes[f->cause].outlook != NULL && f->why[0] != '\0') {
        text_append(why, 2 * TEXT_SIZE, "; also, %s", f->why);
    }
}

static void put_times(struct json_object *o, const struct restart_times *t, bool restarts)
{
    static const char *const boots[] = {[BOOT_NOT_OBSERVABLE] = "not-observable",
                                        [BOOT_NOT_MEASURED] = "not-measured",
                                        [BOOT_MEASURED] = "measured",
                                        [BOOT_MEASURED_AFTER_CRASH] = "measured-after-crash"};

    view_put(o, "down_ms", restarts ? json_object_new_int64(t->down_ms) : NULL);
    view_put(o, "ready_ms", restarts ? json_object_new_int64(t->ready_ms) : NULL);
    view_put_text(o, "boot", restarts ? boots[t->boot] : NULL);
    view_put_text(o, "unmeasured", t->unmeasured);
    view_put_text(o, "waits_for", t->waits_for);
    view_put_bool(o, "wait_times_out", t->wait_times_out);
}

struct json_object *view_vm_forecast(const struct view *v, const struct vm_forecast *f)
{
    const bool restarts = f->outcome == VM_RESTARTS;
    struct json_object *o = json_object_new_object();
    char why[2 * TEXT_SIZE];

    describe_forecast(v, f, why);
    view_put_text(o, "vm", f->vm->name);
    view_put(o, "from", view_node_name(v, f->from));
    view_put_text(o, "outcome", restarts ? "restart" : f->outcome == VM_STAYS_DOWN ? "down" : "unknown");
    view_put_text(o, "cause", causes[f->cause].key);
    view_put(o, "to", view_node_name(v, restarts ? f->candidate : 0));
    view_put(o, "candidate", view_node_name(v, f->candidate));
    put_times(o, &f->times, restarts);
    view_put_bool(o, "measured", f->measured);
    view_put_text(o, "why", why);
    return o;
}
