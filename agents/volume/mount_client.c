#include "volume/mount_client.h"

#include <limits.h>
#include <string.h>
#include <sys/xattr.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/mount_table.h"
#include "volume/ceph_blocklist.h"
#include "volume/ceph_tool.h"
#include "volume/mounts.h"

#define NFS_PARAMETERS   "/sys/module/nfs/parameters/"
#define NFS_IDENTIFIER   "/sys/fs/nfs/net/nfs_client/identifier"
#define IDENTIFIER_SIZE  64  /* the kernel uses no more */
#define CEPH_AUTOCLOSE_S 300 /* the default of session_autoclose */

/* Returns what follows `prefix` in the first mount option that begins with it, or NULL. */
static const char *find_option(const struct mount_entry *m, const char *prefix)
{
    for (const char *at = strchr(m->options, ','); at != NULL; at = strchr(at + 1, ',')) {
        if (strncmp(at + 1, prefix, strlen(prefix)) == 0) {
            return at + 1 + strlen(prefix);
        }
    }
    return NULL;
}

static void copy_option(const struct mount_entry *m, const char *prefix, const char *otherwise, char out[64])
{
    const char *value = find_option(m, prefix);

    value = value != NULL ? value : otherwise;
    (void)snprintf(out, 64, "%.*s", (int)strcspn(value, ","), value);
}

/* ---- NFS 4 ---- */

/* The kernel does not show its client owner, so this computes it in the same way. */
static void compute_nfs_owner(const struct mount_entry *m, const char *host, struct storage_client *c)
{
    char id[IDENTIFIER_SIZE];
    const char *slash;

    (void)read_first_line_of_file(NFS_IDENTIFIER, id, sizeof id);
    if (id[0] == '\0' || strcmp(id, "(null)") == 0) {
        (void)read_first_line_of_file(NFS_PARAMETERS "nfs4_unique_id", id, sizeof id);
    }
    slash = id[0] != '\0' ? "/" : "";
    if (c->protocol == CLIENT_NFS40 && find_option(m, "migration") == NULL) {
        (void)snprintf(c->name, sizeof c->name, "Linux NFSv4.0 %.64s%s%s/%s", host, slash, id, c->server);
    } else {
        (void)snprintf(c->name, sizeof c->name, "Linux NFSv4.%d %s%s%.64s", (int)(c->protocol - CLIENT_NFS40),
                       id, slash, host);
    }
}

static enum client_obstacle find_nfs_obstacle(const struct mount_entry *m, const char *host)
{
    char recovers[4];

    (void)read_first_line_of_file(NFS_PARAMETERS "recover_lost_locks", recovers, sizeof recovers);
    if (strcmp(recovers, "N") != 0) {
        return OBSTACLE_RECOVERS_LOCKS; /* a released host that still runs would go on writing */
    }
    if (find_option(m, "sec=krb5") != NULL) {
        return OBSTACLE_KERBEROS;
    }
    if (find_option(m, "proto=tcp") == NULL || find_option(m, "xprtsec=") != NULL) {
        return OBSTACLE_PROTOCOL;
    }
    if (host[0] == '\0' || strcmp(host, "(none)") == 0 ||
        strncmp(host, "localhost", strlen("localhost")) == 0) {
        return OBSTACLE_LOCALHOST;
    }
    return OBSTACLE_NONE;
}

static void identify_nfs_client(const struct mount_entry *m, const char *path, struct storage_client *c)
{
    const char *minor = find_option(m, "vers=4.");
    char host[HOST_NAME_MAX + 1] = "";

    if (minor == NULL || *minor < '0' || *minor > '2') {
        return;
    }
    (void)gethostname(host, sizeof host);
    c->protocol = (enum client_protocol)(CLIENT_NFS40 + *minor - '0');
    c->lease_s = (unsigned)netmount_lease(path);
    copy_option(m, "addr=", "", c->server);
    copy_option(m, "port=", "0", c->access);
    if (strcmp(c->access, "0") == 0) {
        (void)snprintf(c->access, sizeof c->access, "2049");
    }
    compute_nfs_owner(m, host, c);
    c->obstacle = find_nfs_obstacle(m, host);
}

/* ---- CephFS ---- */

static void identify_ceph_client(const struct mount_entry *m, const char *path, struct storage_client *c)
{
    char fsid[40] = "", id[32] = "", file[128], status[256], address[CEPH_ADDRESS_SIZE];

    c->protocol = CLIENT_CEPH;
    c->lease_s = CEPH_AUTOCLOSE_S;
    (void)getxattr(path, "ceph.cluster_fsid", fsid, sizeof fsid - 1);
    (void)getxattr(path, "ceph.client_id", id, sizeof id - 1);
    (void)snprintf(file, sizeof file, "/sys/kernel/debug/ceph/%s.%s/status", fsid, id);
    (void)read_first_line_of_file(file, status, sizeof status);
    if (!ceph_parse_client_status(status, address)) {
        c->obstacle = OBSTACLE_UNIDENTIFIED;
        return;
    }
    (void)snprintf(c->server, sizeof c->server, "%s", fsid);
    (void)snprintf(c->name, sizeof c->name, "%s", address);
    copy_option(m, "name=", "admin", c->access);
    c->obstacle =
        ceph_has_keyring(c->access) || ceph_has_keyring("admin") ? OBSTACLE_NONE : OBSTACLE_NO_KEYRING;
}

/* Returns NULL for the root file system. */
static const struct mount_entry *find_mount(struct mount_table *table, const char *path)
{
    const struct mount_entry *m;

    (void)mount_table_read(table, MOUNTINFO);
    m = mount_table_find_containing(table, path);
    return m != NULL && strcmp(m->point, "/") != 0 ? m : NULL;
}

bool mount_is_cephfs(const char *path)
{
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};
    const struct mount_entry *m = find_mount(&table, path);

    return m != NULL && strcmp(m->type, "ceph") == 0;
}

bool mount_client_describe(const char *path, char out[STORAGE_CLIENT_SIZE])
{
    struct storage_client other = {CLIENT_OTHER, OBSTACLE_PROTOCOL, 0, "-", "-", "-"}, c = other;
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};
    const struct mount_entry *m = find_mount(&table, path);

    if (m == NULL) {
        return false;
    }
    if (strcmp(m->type, "nfs4") == 0 || strcmp(m->type, "nfs") == 0) {
        identify_nfs_client(m, path, &c);
    } else if (strcmp(m->type, "ceph") == 0) {
        identify_ceph_client(m, path, &c);
    } else if (strncmp(m->type, "fuse.ceph", strlen("fuse.ceph")) == 0) {
        c.lease_s = CEPH_AUTOCLOSE_S;
    } else if (strcmp(m->type, "cifs") != 0 && strcmp(m->type, "smb3") != 0) {
        return false;
    }
    storage_client_format(&c, out);
    if (!storage_client_parse(out, &c)) {
        other.obstacle = OBSTACLE_UNIDENTIFIED;
        storage_client_format(&other, out);
    }
    return true;
}
