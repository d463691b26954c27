#include "service/address.h"

#include <string.h>

#include "core/network/address.h"
#include "service/view_impl.h"

int address_check_option_is_in_host_subnet(struct call *c)
{
    const char *given = event_get(&c->event, "address");
    char address[SUBNET_ADDRESS];
    int rc;

    /* Leave it to the core to reject an invalid address. */
    if (given == NULL || cluster_address_parse(given, address, NULL) != 0 || address[0] == '\0') {
        return 0;
    }
    rc = shell_check_address(c->ctx->shell, address, c->err);
    if (rc != 0) {
        err_hint(c->err, CLUSTER_ADDRESS_HINT);
    }
    return rc;
}

void view_put_cluster_floating_address(const struct view *v, struct json_object *cluster)
{
    const uint32_t holder = address_choose_holder(v->s, v->world.present);
    const struct address_report *r = v->quorate ? address_current_report(v->s, holder) : NULL;

    view_put_text(cluster, "address", v->s->opt.address);
    view_put(cluster, "address_node", r != NULL && r->error[0] == '\0' ? view_node_name(v, holder) : NULL);
}

void view_add_cluster_address_problem(const struct view *v, struct problems *problems)
{
    const uint32_t holder = address_choose_holder(v->s, v->world.present);
    const struct address_report *r = v->quorate ? address_current_report(v->s, holder) : NULL;
    const struct node *n = state_node(v->s, holder);

    if (r != NULL && r->error[0] != '\0' && n != NULL) {
        view_put_problem(problems, PROBLEM_ADDRESS_UNASSIGNED, v->cluster,
                         "clusterd retries automatically when the cause is fixed; to use another address: "
                         "clusterctl option set address=IP",
                         "cannot assign the cluster address %s to node '%s': %s", v->s->opt.address, n->name,
                         r->error);
    }
}
