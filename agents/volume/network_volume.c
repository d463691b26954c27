#include "volume/network_volume.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/ocf.h"
#include "base/program.h"
#include "common/name.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "volume/server.h"
#include "volume/volume_verify.h"

#define LOOK_MS 5000

/* One of Ceph's monitors is enough. */
static bool any_monitor(long ms, char why[256])
{
    char list[2048], host[256], port[8];
    const char *at = list;
    long until = ocf_now_ms() + ms;

    if (!ceph_monitors(CEPH_CONF, list, sizeof list)) {
        (void)snprintf(why, 256,
                       CEPH_CONF
                       " names no monitors (mon_host); `ceph config generate-minimal-conf` prints that file");
        return false;
    }
    (void)snprintf(why, 256, "none of its monitors");
    while (ceph_monitor_next(&at, host, port)) {
        long left = until - ocf_now_ms();

        if (server_answers(host, port[0] != '\0' ? port : "3300", NULL, left / 2, why) ||
            (port[0] == '\0' && server_answers(host, "6789", NULL, left / 2, why))) {
            return true;
        }
    }
    return false;
}

/* D9: without an fsid the file names only monitors, and those may differ between hosts. */
static int verify_ceph(void)
{
    char fsid[40], id[NAME_SIZE];

    if (!ceph_fsid(CEPH_CONF, fsid, sizeof fsid)) {
        return OCF_SUCCESS;
    }
    (void)snprintf(id, sizeof id, "Ceph cluster %s", fsid);
    return verify_storage_id(id);
}

int network_volume_look(const char *name, const char *node, const char *source)
{
    long ms = ocf_left_ms() / 2 < LOOK_MS ? ocf_left_ms() / 2 : LOOK_MS;
    struct net_disk d;
    char why[256] = "";
    bool good;

    if (!net_disk_read(source, &d)) {
        return ocf_fail(OCF_ERR_CONFIGURED, "volume '%s': parameter 'source' is '%.200s'; " NET_DISK_HELP,
                        name, source);
    }
    if (d.host[0] == '\0' && verify_ceph() != OCF_SUCCESS) {
        return OCF_ERR_INSTALLED;
    }
    good = d.host[0] == '\0'
               ? any_monitor(ms, why)
               : server_answers(d.host, d.port, strcmp(d.protocol, "nbd") == 0 ? "NBDMAGIC" : NULL, ms, why);
    return good ? OCF_SUCCESS
                : ocf_fail(OCF_ERR_INSTALLED, "volume '%s' on %s: '%s' does not answer this host: %s", name,
                           node, source, why);
}

int network_volume_secret(const char *name, const char *node, const char *uuid)
{
    const char *const args[] = {"virsh", "--connect", "qemu:///system", "secret-dumpxml", uuid, NULL};
    struct err e = ERR_INIT;

    if (*uuid == '\0' || program_run(args, &e) != RC_FAILED) {
        return OCF_SUCCESS; /* without virsh the first start of a VM tells */
    }
    return ocf_fail(OCF_ERR_INSTALLED,
                    "volume '%s' on %s: libvirt does not have its secret %s there: virsh secret-define, then "
                    "secret-set-value (%s)",
                    name, node, uuid, e.msg);
}
