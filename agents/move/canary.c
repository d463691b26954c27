/*
 * canary.c - tests live migration to and from a host that was just updated (N8).
 *
 * The first call starts a VM without disks or network, and migrates it to that host. The second call runs
 * on the updated host with the parameter `again`; it migrates the VM back and stops it. The cluster does
 * not manage this VM.
 */
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "domain/canary.h"
#include "move/copying.h"
#include "vm/action.h"

#define CANARY_NAME "clusterd-canary"

static void stop_canary(virConnectPtr conn)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (virt_find(conn, vm.uuid, &dom) > 0 && strcmp(virDomainGetName(dom), CANARY_NAME) == 0) {
        (void)virDomainDestroy(dom);
    }
}

static void stop_remote_canary(const char *uri)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;

    if (virt_open(uri, false, &conn, NULL) == RC_OK) {
        stop_canary(conn);
    }
}

/* Starts the canary VM. The caller owns the returned domain. Returns NULL and sets e on failure. */
static virDomainPtr start_canary(virConnectPtr conn, struct err *e)
{
    AUTO_FREE char *capabilities = virConnectGetCapabilities(conn);
    bool kvm = capabilities != NULL && strstr(capabilities, "<domain type='kvm'") != NULL;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    virDomainPtr dom;

    if (canary_new(&d, kvm ? "kvm" : "qemu", CANARY_NAME, vm.uuid) != RC_OK) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    stop_canary(conn);
    dom = virDomainCreateXML(conn, d.xml, 0);
    if (dom == NULL) {
        (void)err_set(e, RC_FAILED, "cannot start the canary VM: %s", virt_why());
    }
    return dom;
}

static int migrate_canary(struct action *a, struct copying *c, const char *target)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    enum virt_state there;
    long long remaining;

    if (!ocf_bool("again") && (dom = start_canary(a->conn, &a->error)) == NULL) {
        return a->error.rc;
    }
    if (dom == NULL && virt_find(a->conn, vm.uuid, &dom) <= 0) {
        return err_set(&a->error, RC_FAILED, "the canary VM has stopped on the updated host");
    }
    if (copying_prepare(c, dom, &a->error) != RC_OK) {
        return a->error.rc;
    }
    if (copying_migrate_with_retries(c, dom, target, monotonic_ms() + ocf_left_ms() / 2, &remaining) !=
        JOB_DONE) {
        return err_set(&a->error, RC_FAILED, "cannot migrate the canary VM to node '%s': %s", target,
                       c->why[0] != '\0' ? c->why : "the migration timed out");
    }
    if (copying_await_resume(&a->error) != RC_OK) {
        err_wrap(&a->error, "cannot resume the canary VM on node '%s'", target);
        return a->error.rc;
    }
    there = vm_await_state_at(c->route.uri);
    if (there != VIRT_RUNNING) {
        return err_set(&a->error, RC_FAILED, "the canary VM's state is %s after its migration to node '%s'",
                       virt_state_word(there), target);
    }
    return RC_OK;
}

static int run_canary_test(struct action *a)
{
    static struct copying c;
    const char *target = ocf_meta("migrate_target");
    enum virt_state there;
    char uri[sizeof c.route.uri];
    int rc = migrate_fill_uri("migration_uri", target, uri, sizeof uri);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    (void)snprintf(vm.name, sizeof vm.name, CANARY_NAME);
    c.channel = channel_parse(ocf_get("migrate_transport"));
    rc = route_find_reachable(c.channel, ocf_get("node_addresses"), uri, ocf_left_ms() / 3, &c.route, &there,
                              &a->error);
    if (rc == RC_OK) {
        if (there != VIRT_ABSENT) { /* a canary is left over from an interrupted update */
            stop_remote_canary(c.route.uri);
        }
        rc = migrate_canary(a, &c, target);
        if (rc != RC_OK || ocf_bool("again")) {
            stop_remote_canary(c.route.uri);
        }
    }
    if (rc != RC_OK) {
        stop_canary(a->conn);
    }
    return rc;
}

const struct action_row action_canary = {
    .name = "canary",
    .timeout_s = 180,
    .description = "Tests live migration with a small VM that has no disks and no network.",
    .needs = NEEDS_UUID | NEEDS_LIBVIRT,
    .hangs = "libvirtd",
    .run = run_canary_test,
};
