/*
 * driver_network.c - the volume type `network`: disks on a storage server, which QEMU opens itself.
 *
 * The driver mounts nothing and opens no disk. It only checks that the server responds to this host.
 */
#include <stdio.h>
#include <string.h>

#include "base/ocf.h"
#include "base/program.h"
#include "common/name.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "volume/driver.h"
#include "volume/server.h"

#define CONNECT_TIMEOUT_MS 5000

/* Returns true if at least one Ceph monitor responds. Otherwise `why` has the reason. */
static bool any_ceph_monitor_responds(long timeout_ms, char why[256])
{
    char list[2048];

    if (!ceph_read_monitor_list(CEPH_CONF, list, sizeof list)) {
        (void)snprintf(
            why, 256,
            CEPH_CONF
            " lists no Ceph monitors (mon_host); generate the file with: ceph config generate-minimal-conf");
        return false;
    }
    return ceph_any_monitor_responds(list, timeout_ms, why);
}

/* Verifies the Ceph cluster's fsid (D9). The check is skipped if ceph.conf has no fsid. The list of
 * monitors cannot serve as an ID instead, because it can differ between hosts. */
static int verify_ceph_cluster_id(void)
{
    char fsid[40], id[NAME_SIZE];

    if (!ceph_fsid(CEPH_CONF, fsid, sizeof fsid)) {
        return OCF_SUCCESS;
    }
    (void)snprintf(id, sizeof id, "Ceph cluster %s", fsid);
    return verify_storage_id(id);
}

static int monitor_network_volume(const struct volume *v)
{
    long ms = ocf_left_ms() / 2 < CONNECT_TIMEOUT_MS ? ocf_left_ms() / 2 : CONNECT_TIMEOUT_MS;
    struct net_disk d;
    char why[256] = "";
    bool good;

    if (!net_disk_parse_name(v->location, &d)) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "volume '%s': invalid parameter 'source' ('%.200s'); " NET_DISK_HELP, v->name,
                        v->location);
    }
    if (d.host[0] == '\0' && verify_ceph_cluster_id() != OCF_SUCCESS) {
        return OCF_ERR_INSTALLED;
    }
    good = d.host[0] == '\0'
               ? any_ceph_monitor_responds(ms, why)
               : server_responds(d.host, d.port, strcmp(d.protocol, "nbd") == 0 ? "NBDMAGIC" : NULL, ms, why);
    return good ? OCF_SUCCESS
                : ocf_fail(OCF_ERR_INSTALLED, "volume '%s' on %s: cannot reach '%s' from this host: %s",
                           v->name, v->node, v->location, why);
}

/* Checks that this host's libvirt has the secret with this UUID ("": none is needed). Does not read its
 * value. */
static int check_libvirt_secret_exists(const struct volume *v, const char *uuid)
{
    const char *const args[] = {"virsh", "--connect", "qemu:///system", "secret-dumpxml", uuid, NULL};
    struct err e = ERR_INIT;

    if (*uuid == '\0' || program_run(args, &e) != RC_FAILED) {
        return OCF_SUCCESS; /* if virsh is missing, the first VM start reveals a missing secret */
    }
    return ocf_fail(OCF_ERR_INSTALLED,
                    "volume '%s' on %s: cannot find libvirt secret %s on this host (%s); create it with "
                    "virsh secret-define and virsh secret-set-value",
                    v->name, v->node, uuid, e.msg);
}

static int start_network_volume(const struct volume *v)
{
    int rc = monitor_network_volume(v);

    return rc == OCF_SUCCESS ? check_libvirt_secret_exists(v, ocf_get("secret")) : rc;
}

const struct volume_driver network_driver = {
    .type = "network",
    .remote = true,
    .late = BOUNDED_KILL,
    .start = start_network_volume,
    .monitor = monitor_network_volume,
    .validate = start_network_volume,
    .mount = start_network_volume,
};
