/* inspect_offers.c - what the host has that a new cluster can use: for what `cluster setup` says at its end.
 */
#include "host.h"

#include <libvirt/libvirt.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "volume/mounts.h"
#include "read.h"
#include "base/virt.h"

static void put_folders(struct json_object *facts)
{
    struct json_object *list = json_object_new_array();
    FILE *f = setmntent("/proc/self/mounts", "r");
    const struct mntent *m;

    while (f != NULL && (m = getmntent(f)) != NULL) {
        if (netmount_is(m->mnt_type)) {
            (void)json_object_array_add(list, json_object_new_string(m->mnt_dir));
        }
    }
    if (f != NULL) {
        (void)endmntent(f);
    }
    (void)json_object_object_add(facts, "folders", list);
}

/* Where its BMC is in the network, as that says itself. */
static void put_bmc(struct json_object *facts)
{
    static const char *const ask[] = {
        "sh", "-c", "[ -e /dev/ipmi0 ] && ipmitool lan print | sed -n 's/^IP Address  *: *//p'", NULL};
    char address[64];

    if (read_output(ask, address, sizeof address) && strspn(address, "0.") < strlen(address)) {
        put_text(facts, "bmc", address);
    }
}

static void put_vms(struct json_object *facts)
{
    struct json_object *list = json_object_new_array();
    virConnectPtr conn;
    virDomainPtr *domain = NULL;
    bool answers = virt_open("qemu:///system", true, &conn, NULL) == RC_OK;
    int n = answers ? virConnectListAllDomains(conn, &domain, 0) : 0;

    for (int i = 0; i < n; i++) {
        (void)json_object_array_add(list, json_object_new_string(virDomainGetName(domain[i])));
        (void)virDomainFree(domain[i]);
    }
    free(domain);
    if (answers) {
        (void)virConnectClose(conn);
    }
    (void)json_object_object_add(facts, "vms", list);
}

void inspect_offers(struct json_object *request, struct json_object *facts)
{
    (void)request;
    put_folders(facts);
    put_bmc(facts);
    put_vms(facts);
}
