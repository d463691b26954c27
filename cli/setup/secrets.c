#include "secrets.h"

#include "host/ask.h"
#include "common/rc.h"
#include "output/output.h"
#include "read_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COROSYNC_CONF "/etc/corosync/corosync.conf"
#define FILE_MAX      (1 << 20)
#define ISSUE_MS      60000 /* time limit for creating certificates; those of 64 hosts take about 1 s */

static int load_or_create_corosync_conf(struct secrets *s, const struct setup_plan *plan, struct err *err)
{
    struct buf b = BUF_INIT;
    size_t len;
    int fd;

    if (plan->exists) {
        fd = open(COROSYNC_CONF, O_RDONLY | O_CLOEXEC);
        s->conf = fd >= 0 ? read_all(fd, FILE_MAX, &len) : NULL;
        if (s->conf == NULL) {
            (void)err_set(err, RC_IO, "cannot read '" COROSYNC_CONF "': %s", strerror(errno));
        }
        if (fd >= 0) {
            (void)close(fd);
        }
        return s->conf != NULL ? 0 : err->rc;
    }
    setup_generate_corosync_conf(plan, &b);
    buf_u8(&b, '\0');
    if (b.failed) {
        buf_fini(&b);
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    s->conf = (char *)b.data; /* takes ownership of the buffer */
    return 0;
}

/* Returns {"name", "addresses": […]} for the node. */
static struct json_object *node_name_and_addresses_json(const struct setup_plan *plan,
                                                        const struct setup_node *node)
{
    struct json_object *o = json_object_new_object(), *addresses = json_object_new_array();

    for (unsigned k = 0; k < plan->links; k++) {
        append_text(addresses, node->address[k]);
    }
    put_text(o, "name", node->name);
    put_json(o, "addresses", addresses);
    return o;
}

static int issue_corosync_key_and_certificates(struct secrets *s, const struct setup_plan *plan,
                                               struct err *err)
{
    struct json_object *request = json_object_new_object(), *hosts = json_object_new_array();
    struct asked here = {.host = "this host", .way = ASK_HERE, .request = request};

    for (unsigned i = 0; i < plan->nodes; i++) {
        if (!plan->node[i].certified) {
            append_json(hosts, node_name_and_addresses_json(plan, &plan->node[i]));
        }
    }
    put_text(request, "cluster", plan->cluster);
    put_bool(request, "new_key", !plan->exists);
    put_bool(request, "new_ca", !plan->has_ca);
    put_json(request, "hosts", hosts);
    ask_hosts_in_parallel("issue", &here, 1, ISSUE_MS);
    json_object_put(request);
    s->issued = here.result;
    *err = here.err;
    return s->issued != NULL ? 0 : err->rc;
}

int secrets_init(struct secrets *s, const struct setup_plan *plan, struct err *err)
{
    int rc;

    *s = (struct secrets){.conf = NULL};
    rc = load_or_create_corosync_conf(s, plan, err);
    return rc != 0 ? rc : issue_corosync_key_and_certificates(s, plan, err);
}

void secrets_fini(struct secrets *s)
{
    free(s->conf);
    json_object_put(s->issued);
    *s = (struct secrets){.conf = NULL};
}

static struct json_object *list_migration_subnets(struct json_object *networks)
{
    struct json_object *subnets = json_object_new_array();

    for (size_t i = 0; i < out_length(networks); i++) {
        struct json_object *network = json_object_array_get_idx(networks, i);

        if (list_has(out_get(network, "roles"), "migration")) {
            append_text(subnets, out_text(network, "subnet"));
        }
    }
    return subnets;
}

struct json_object *secrets_build_configure_request(const struct secrets *s, const struct setup_plan *plan,
                                                    const struct setup_node *node)
{
    struct json_object *o = json_object_new_object(), *peers = json_object_new_array(),
                       *pki = out_get(out_get(s->issued, "pki"), node->name);

    for (unsigned i = 0; i < plan->nodes; i++) {
        if (&plan->node[i] != node) {
            append_json(peers, node_name_and_addresses_json(plan, &plan->node[i]));
        }
    }
    put_text(o, "cluster", plan->cluster);
    put_text(o, "corosync_conf", s->conf);
    put_text(o, "authkey", out_text(s->issued, "authkey"));
    put_json(o, "peers", peers);
    put_json(o, "migration_networks", list_migration_subnets(plan->networks));
    if (pki != NULL) { /* a certificate was issued only if the node needs one */
        put_json(o, "pki", json_object_get(pki));
    }
    return o;
}

const char *secrets_ca_certificate(const struct secrets *s, const struct setup_plan *plan)
{
    struct json_object *pki = out_get(out_get(s->issued, "pki"), plan->node[0].name);

    return pki != NULL ? out_text(pki, "ca") : "";
}
