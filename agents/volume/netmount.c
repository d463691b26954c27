#include "volume/netmount.h"

#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "volume/mounts.h"
#include "base/program.h"

#define MOUNT_S "15"

bool netmount_is(const char *type)
{
    static const char *const types[] = {
        "nfs",  "nfs4", "ceph",  "fuse.ceph",    "fuse.ceph-fuse", "glusterfs", "fuse.glusterfs",
        "gfs2", "gpfs", "ocfs2", "fuse.moosefs", "lustre",         "cifs"};

    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (strcmp(type, types[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* How much of path is the mount point; 0: it lies elsewhere. */
static size_t covers(const char *point, const char *path)
{
    size_t n = strlen(point);

    return n > 1 && strncmp(path, point, n) == 0 && (path[n] == '/' || path[n] == '\0') ? n : 0;
}

static bool is_ours(const struct mntent *m)
{
    return netmount_is(m->mnt_type) && !hasmntopt(m, "noauto") && !hasmntopt(m, "bg") &&
           !hasmntopt(m, "x-systemd.automount");
}

bool netmount_due(const char *fstab, const char *path, char *point, size_t size, bool *nfs)
{
    FILE *in = setmntent(fstab, "re");
    struct mntent *m;
    size_t most = 0;
    bool ours = false;

    while (in != NULL && (m = getmntent(in)) != NULL) {
        size_t n = covers(m->mnt_dir, path);

        if (n > most && n < size) {
            most = n;
            ours = is_ours(m);
            *nfs = strncmp(m->mnt_type, "nfs", 3) == 0;
            (void)snprintf(point, size, "%s", m->mnt_dir);
        }
    }
    if (in != NULL) {
        (void)endmntent(in);
    }
    return ours;
}

/* mount's own words, without those about the program that watches its time; that one says nothing itself. */
static int refuse(const char *point, struct err *e)
{
    static const char failed[] = "has failed: ", silent[] = "it gave no reason";
    const char *said = strstr(e->msg, failed);
    char why[sizeof e->msg];

    (void)snprintf(why, sizeof why, "%s", said != NULL ? said + strlen(failed) : e->msg);
    return err_set(e, RC_FAILED, "cannot mount '%.200s', as /etc/fstab has it: %.250s", point,
                   strcmp(why, silent) == 0 ? "no answer within " MOUNT_S " s" : why);
}

int netmount_try(const char *path, struct err *e)
{
    /* A mount of NFS would otherwise go on for two minutes. */
    const char *args[] = {"timeout", "-k1", MOUNT_S, "mount", "-oretry=0", NULL, NULL};
    char point[PATH_MAX];
    bool nfs;
    int rc;

    if (!netmount_due("/etc/fstab", path, point, sizeof point, &nfs) || mounts_at(point) != 0) {
        return RC_OK;
    }
    args[nfs ? 5 : 4] = point;
    rc = program_run(args, e);
    return rc == RC_OK ? RC_OK : refuse(point, e);
}

long netmount_lease(const char *path)
{
    FILE *in = fopen("/proc/self/mountstats", "re");
    char line[8192], at[PATH_MAX];
    size_t most = 0, n = 0;
    const char *word;
    long lease = 0;

    while (in != NULL && fgets(line, sizeof line, in) != NULL) {
        if (sscanf(line, "device %*s mounted on %4095s with", at) == 1) {
            mounts_unescape(at);
            n = covers(at, path);
            if (n > most) {
                most = n;
                lease = 0;
            }
        } else if (n > 0 && n == most && (word = strstr(line, "lease_time=")) != NULL) {
            lease = strtol(word + strlen("lease_time="), NULL, 10);
        }
    }
    if (in != NULL) {
        (void)fclose(in);
    }
    return lease;
}
