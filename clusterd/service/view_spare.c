/* view_spare.c - reports failover capacity: how many nodes can fail while all VMs still fit on the others. */
#include "service/view_impl.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

/* Formats the names of the first few VMs that no node could take after one node loss too many, such as
 * "web1, web2, …". */
static const char *unplaced_vm_names(const struct spare *sp, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < sp->without && i < SPARE_NAMED && len < size; i++) {
        len += (size_t)snprintf(out + len, size - len, "%s%s", i ? ", " : "", sp->vm[i]->name);
    }
    if (sp->without > SPARE_NAMED && len < size) {
        (void)snprintf(out + len, size - len, ", …");
    }
    return out;
}

/* Describes which VMs could not restart if one more node failed than the cluster has capacity for. The
 * text is empty if none are known. */
static void describe_unplaced_vms(const struct view *v, const struct spare *sp, char *out, size_t size)
{
    char vms[SPARE_NAMED * (NAME_SIZE + 2) + 8], nodes[400];

    out[0] = '\0';
    if (sp->without > 0) {
        (void)snprintf(out, size, "losing %s would leave %u VM%s with no node to run on: %s",
                       view_names_text(v, sp->lost, nodes, sizeof nodes), sp->without,
                       sp->without == 1 ? "" : "s", unplaced_vm_names(sp, vms, sizeof vms));
    }
}

bool view_spare(const struct view *v, struct spare *sp)
{
    return v->quorate && core_spare(v->s, &v->world, NULL, 0, sp) == 0 && sp->vms > 0;
}

/* Returns how many nodes can fail without loss of quorum, or UINT_MAX if the view has no journal. */
static unsigned tolerated_node_losses(const struct view *v, const struct journal_status *j)
{
    unsigned spare;

    if (v->journal == NULL || j == NULL) {
        return UINT_MAX;
    }
    spare = j->present_votes > j->quorum ? j->present_votes - j->quorum : 0;
    return spare == 0 && view_half_goes_on(v) ? 1 : spare;
}

void view_put_spare(const struct view *v, const struct journal_status *j, struct json_object *o)
{
    char text[1024], without[900];
    unsigned borne = tolerated_node_losses(v, j);
    struct spare sp;
    bool known = view_spare(v, &sp);

    if (known) {
        describe_unplaced_vms(v, &sp, without, sizeof without);
        if (sp.nodes == 0) {
            (void)snprintf(text, sizeof text, "not enough to fail over the VMs of a lost node%s%s",
                           without[0] ? ": " : "", without);
        } else if (sp.nodes > borne) {
            (void)snprintf(text, sizeof text,
                           "enough to restart all VMs after the loss of any %u node%s; however, the cluster "
                           "loses quorum if it loses %u node%s%s%s",
                           sp.nodes, sp.nodes == 1 ? "" : "s", borne + 1, borne == 0 ? "" : "s",
                           without[0] ? "; " : "", without);
        } else {
            (void)snprintf(text, sizeof text, "enough to restart all VMs after the loss of any %u node%s%s%s",
                           sp.nodes, sp.nodes == 1 ? "" : "s", without[0] ? "; " : "", without);
        }
    }
    view_put(o, "spare_nodes", known ? json_object_new_int((int)sp.nodes) : NULL);
    view_put_text(o, "room", known ? text : NULL);
}

void view_spare_problem(const struct view *v, struct json_object *list)
{
    char without[900];
    struct spare sp;

    if (v->s->opt.spare_nodes == 0 || !view_spare(v, &sp) || sp.nodes >= v->s->opt.spare_nodes) {
        return;
    }
    describe_unplaced_vms(v, &sp, without, sizeof without);
    view_put_problem(
        list, PROBLEM_LOW_FAILOVER_CAPACITY, v->cluster,
        "bring a node back, add a node, or stop VMs; to exclude a VM from failover: clusterctl "
        "vm set VM priority=none",
        "the cluster has enough capacity to lose %u node%s, but the option spare_nodes requires %u%s%s",
        sp.nodes, sp.nodes == 1 ? "" : "s", v->s->opt.spare_nodes, without[0] ? ": " : "", without);
}
