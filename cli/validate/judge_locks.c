/* judge_locks.c - checks that a file server's locks work, and do not delay a failover (C7, C8). */
#include "judge.h"

#include <string.h>

#include "common/storage_client.h"
#include "output/output.h"

#define LEASE_SHORT_S 30

/* One mount on one host. */
struct judged_mount {
    const struct inspection *in;
    const char *host, *test;
    struct json_object *facts;
    struct findings *f;
    struct storage_client client;
};

static bool check_protocol(const struct judged_mount *m)
{
    const char *type = judge_get_text_or_dash(m->facts, "type"),
               *options = judge_get_text_or_dash(m->facts, "options");

    if (strcmp(type, "nfs") == 0 &&
        (strstr(options, ",vers=3") != NULL || strstr(options, ",vers=2") != NULL)) {
        findings_add(
            m->f, WARNING, m->host, m->test, "mount the storage with vers=4.2 or vers=4.1 on every host",
            "NFS 3 is not supported: it lets a second QEMU write to an image that is in use, and keeps a "
            "crashed host's locks until that host returns");
        return false;
    }
    if (strcmp(type, "cifs") == 0 || strcmp(type, "smb3") == 0) {
        findings_add(
            m->f, WARNING, m->host, m->test, "store VM disks on NFS 4.1 or later",
            "an SMB server can keep a crashed host's locks for 16 minutes, and that host's VMs stay down "
            "meanwhile");
        return false;
    }
    return true;
}

static const char *find_host_with_same_name(const struct judged_mount *m)
{
    for (unsigned i = 0; i < m->in->hosts; i++) {
        struct json_object *mounts =
            out_get(judge_get_host_topic_facts(&m->in->host[i], "volumes"), "mounts");

        for (size_t k = 0; k < out_length(mounts) && strcmp(m->in->host[i].host, m->host) != 0; k++) {
            struct storage_client other;

            if (storage_client_parse(judge_get_text_or_dash(json_object_array_get_idx(mounts, k), "client"),
                                     &other) &&
                strcmp(other.name, m->client.name) == 0) {
                return m->in->host[i].host;
            }
        }
    }
    return NULL;
}

static bool check_nfs_client(const struct judged_mount *m)
{
    const char *twin = find_host_with_same_name(m);

    if (m->client.obstacle == OBSTACLE_RECOVERS_LOCKS) {
        findings_add(
            m->f, WARNING, m->host, m->test, client_obstacle_remedy(m->client.obstacle),
            "nfs.recover_lost_locks is on: after losing its locks, this host would go on writing to images "
            "that another host uses; its locks are therefore never released after a crash");
        return false;
    }
    if (twin != NULL) {
        findings_add(m->f, FAILED, m->host, m->test, "give each host its own host name, then reboot it",
                     "%s has the same NFS client name, '%s', so each host can cancel the other's locks", twin,
                     m->client.name);
        return false;
    }
    return true;
}

/* Without a cluster the option counts as on, because `cluster setup` turns it on. */
static bool release_is_on(const struct inspection *in)
{
    for (size_t i = 0; i < out_length(in->options); i++) {
        struct json_object *option = json_object_array_get_idx(in->options, i);

        if (strcmp(judge_get_text_or_dash(option, "key"), "release_locks") == 0) {
            return strcmp(judge_get_text_or_dash(option, "value"), "yes") == 0;
        }
    }
    return in->options == NULL;
}

static bool warn_of_delay(const struct judged_mount *m, const char *why, const char *remedy)
{
    findings_add(m->f, WARNING, m->host, m->test, remedy,
                 "after a crash of this host, its VMs wait up to %u s for its locks to expire, because %s",
                 m->client.lease_s, why);
    return false;
}

static bool check_release(const struct judged_mount *m)
{
    if (m->client.obstacle != OBSTACLE_NONE) {
        return warn_of_delay(m, client_obstacle_text(m->client.obstacle),
                             client_obstacle_remedy(m->client.obstacle));
    }
    if (!release_is_on(m->in)) {
        return warn_of_delay(
            m, "the option release_locks is off",
            "check that each fence device controls the right host, then run: clusterctl option set "
            "release_locks=yes");
    }
    if (storage_client_is_nfs4(&m->client) && out_bool(m->facts, "keytab")) {
        findings_add(
            m->f, WARNING, m->host, m->test, "to test the release, run: clusterctl drill",
            "this host has a Kerberos keytab; if the NFS server has one too, it refuses to release this "
            "host's locks even with sec=sys, and failover takes up to %u s longer",
            m->client.lease_s);
        return false;
    }
    if (m->client.lease_s > 0 && m->client.lease_s < LEASE_SHORT_S) {
        findings_add(
            m->f, WARNING, m->host, m->test,
            "restore the server's default lease and grace time; with release_locks=yes, failover does not "
            "wait for them",
            "the NFS lease is only %u s, so VMs can lose their locks and be restarted after a brief outage "
            "of the storage network",
            m->client.lease_s);
        return false;
    }
    return true;
}

bool judge_mount_locks(const struct inspection *in, const char *host, const char *test_name,
                       struct json_object *mount_facts, struct findings *f)
{
    struct judged_mount m = {.in = in, .host = host, .test = test_name, .facts = mount_facts, .f = f};

    if (!check_protocol(&m)) {
        return false;
    }
    if (!storage_client_parse(judge_get_text_or_dash(mount_facts, "client"), &m.client)) {
        return true;
    }
    return (!storage_client_is_nfs4(&m.client) || check_nfs_client(&m)) && check_release(&m);
}
