#include "common/storage_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const protocols[CLIENT_PROTOCOLS] = {"nfs4.0", "nfs4.1", "nfs4.2", "ceph", "other"};

static const struct {
    const char *word, *text, *remedy;
} obstacles[CLIENT_OBSTACLES] = {
    [OBSTACLE_NONE] = {"none", "", ""},
    [OBSTACLE_PROTOCOL] = {"protocol",
                           "the mount uses neither NFS 4 over plain TCP nor the kernel's CephFS client",
                           "mount the storage with NFS 4.1 or later and proto=tcp, or with mount -t ceph"},
    [OBSTACLE_RECOVERS_LOCKS] =
        {"recovers-locks", "the host does not have nfs.recover_lost_locks=N",
         "remove recover_lost_locks from /etc/modprobe.d and the kernel command line, then "
         "run: echo N >/sys/module/nfs/parameters/recover_lost_locks"},
    [OBSTACLE_KERBEROS] =
        {"kerberos", "the mount uses Kerberos",
         "use sec=sys on a separate storage network, or accept the delay; never share keytabs"},
    [OBSTACLE_LOCALHOST] = {"localhost", "the host has no unique host name",
                            "run: hostnamectl set-hostname NAME; then drain and reboot the host"},
    [OBSTACLE_RENAMED] = {"renamed",
                          "the host's name or NFS identifier has changed since it mounted the storage",
                          "drain and reboot the host"},
    [OBSTACLE_UNIDENTIFIED] =
        {"unidentified", "the kernel does not show the mount's client identity",
         "for CephFS, run: systemctl start sys-kernel-debug.mount; for NFS, use an identifier "
         "of at most 63 printable characters"},
    [OBSTACLE_NO_KEYRING] = {"no-keyring", "the host has no keyring for the command ceph",
                             "install ceph-common and /etc/ceph/ceph.client.USER.keyring on every host"},
};

/* Copies the text up to `end`. It must fit, because a shortened name could be another host's. */
static bool take_field(const char **at, char end, char *out, size_t size)
{
    size_t len = 0;

    while ((*at)[len] != end && (*at)[len] >= ' ' && (*at)[len] <= '~') {
        len++;
    }
    if (len == 0 || len >= size || (*at)[len] != end) {
        return false;
    }
    memcpy(out, *at, len);
    out[len] = '\0';
    *at += len + 1;
    return true;
}

bool storage_client_parse(const char *line, struct storage_client *out)
{
    char protocol[8], obstacle[16], lease[7];

    memset(out, 0, sizeof *out);
    if (!take_field(&line, ' ', protocol, sizeof protocol) ||
        !take_field(&line, ' ', obstacle, sizeof obstacle) || !take_field(&line, ' ', lease, sizeof lease) ||
        !take_field(&line, ' ', out->server, sizeof out->server) ||
        !take_field(&line, ' ', out->access, sizeof out->access) ||
        !take_field(&line, '\0', out->name, sizeof out->name) || lease[strspn(lease, "0123456789")] != '\0') {
        return false;
    }
    out->lease_s = (unsigned)strtol(lease, NULL, 10);
    while (out->protocol < CLIENT_PROTOCOLS && strcmp(protocols[out->protocol], protocol) != 0) {
        out->protocol++;
    }
    while (out->obstacle < CLIENT_OBSTACLES && strcmp(obstacles[out->obstacle].word, obstacle) != 0) {
        out->obstacle++;
    }
    return out->protocol < CLIENT_PROTOCOLS && out->obstacle < CLIENT_OBSTACLES &&
           (out->protocol != CLIENT_OTHER || out->obstacle != OBSTACLE_NONE);
}

void storage_client_format(const struct storage_client *c, char out[STORAGE_CLIENT_SIZE])
{
    (void)snprintf(out, STORAGE_CLIENT_SIZE, "%s %s %u %s %s %s", protocols[c->protocol],
                   obstacles[c->obstacle].word, c->lease_s, c->server, c->access, c->name);
}

const char *client_obstacle_text(enum client_obstacle obstacle)
{
    return obstacles[obstacle].text;
}

const char *client_obstacle_remedy(enum client_obstacle obstacle)
{
    return obstacles[obstacle].remedy;
}
