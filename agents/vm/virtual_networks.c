#include "vm/virtual_networks.h"

#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>

#include <libvirt/virterror.h>

#include "common/rc.h"
#include "base/ocf.h"
#include "base/virt.h"

/* libvirt looks for a bridge that the network only names when a VM starts there, and not before. */
static void judge(virNetworkPtr net, const char *name, char why[512])
{
    char *bridge = virNetworkGetBridgeName(net);

    if (virNetworkIsActive(net) == 0) {
        (void)snprintf(why, 512, "its network '%.200s' is off: virsh net-start", name);
    } else if (bridge != NULL && if_nametoindex(bridge) == 0) {
        (void)snprintf(why, 512, "the bridge '%.60s' of its network '%.200s' is not there", bridge, name);
    }
    free(bridge);
}

static int look_for(virConnectPtr conn, const char *name, char why[512], struct err *e)
{
    virNetworkPtr net = virNetworkLookupByName(conn, name);

    if (net != NULL) {
        judge(net, name, why);
        (void)virNetworkFree(net);
    } else if (virGetLastErrorCode() == VIR_ERR_NO_NETWORK) {
        (void)snprintf(why, 512, "its network '%.200s' is not there", name);
    } else {
        return err_set(e, RC_FAILED, "cannot look for network '%s': %s", name, virt_why());
    }
    return RC_OK;
}

int virtual_networks_look(const struct domain_needs *needs, char why[512], struct err *e)
{
    virConnectPtr conn = NULL; /* opened for the first one: VMs on bridges need none */
    int rc = RC_OK;

    *why = '\0';
    for (size_t i = 0; i < needs->n && rc == RC_OK && *why == '\0'; i++) {
        if (needs->v[i].kind == NEED_NETWORK) {
            rc = conn == NULL ? virt_open(ocf_get("hypervisor"), true, &conn, e) : RC_OK;
            rc = rc == RC_OK ? look_for(conn, needs->v[i].name, why, e) : rc;
        }
    }
    if (conn != NULL) {
        (void)virConnectClose(conn);
    }
    return rc;
}
