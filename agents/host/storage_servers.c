/* storage_servers.c - finds the storage servers on this host. */
#include "base/files.h"
#include "host/storage.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"

/* Ceph's directories show a daemon that is down. The second form is cephadm's. */
#define CEPH_DIRECTORIES "/var/lib/ceph/{{mon,osd,mds}/*-*,*-*/{mon,osd,mds}.*}"

enum { CEPH, DRBD, GLUSTER, NFS };

static const struct server {
    const char *name;
    enum storage_server kind;
    const char *programs; /* the names in /proc/PID/comm, each between spaces */
    const char *paths;
} servers[] = {
    [CEPH] = {"Ceph", SERVES_CEPH, " ceph-osd ceph-mon ceph-mds ", CEPH_DIRECTORIES},
    [DRBD] = {"DRBD", SERVES_DRBD, "", "/sys/block/drbd*"},
    [GLUSTER] = {"GlusterFS", SERVES_UNCHECKED, " glusterfsd ", NULL},
    [NFS] = {"an NFS server", SERVES_UNCHECKED, " ganesha.nfsd ", NULL},
    {"an SMB server", SERVES_UNCHECKED, " smbd ", NULL},
    {"an NBD server", SERVES_UNCHECKED, " nbd-server qemu-storage-da ", NULL},
    {"a SCSI target", SERVES_UNCHECKED, " tgtd ", "/sys/kernel/config/target/core/*_[0-9]*/*/enable"},
    {"an NVMe target", SERVES_UNCHECKED, "", "/sys/kernel/config/nvmet/subsystems/*"},
};
#define SERVERS (sizeof servers / sizeof *servers)

bool any_path_matches(const char *root, const char *pattern)
{
    char path[PATH_MAX];
    glob_t found;
    bool matches;

    (void)snprintf(path, sizeof path, "%s%s", root, pattern);
    matches = glob(path, GLOB_NOSORT | GLOB_BRACE, NULL, &found) == 0;
    globfree(&found);
    return matches;
}

/* Returns a bit for each row of `servers` that has a process. */
static unsigned find_running_servers(const char *root)
{
    char pattern[PATH_MAX], name[32], word[sizeof name + 2];
    glob_t processes = {0};
    unsigned rows = 0;

    (void)snprintf(pattern, sizeof pattern, "%s/proc/[0-9]*", root);
    (void)glob(pattern, GLOB_NOSORT, NULL, &processes);
    for (size_t i = 0; i < processes.gl_pathc; i++) {
        (void)read_start_of_file(processes.gl_pathv[i], "/comm", name, sizeof name);
        (void)snprintf(word, sizeof word, " %.*s ", (int)strcspn(name, "\n"), name);
        for (unsigned row = 0; row < SERVERS; row++) {
            rows |= strstr(servers[row].programs, word) != NULL ? 1U << row : 0;
        }
    }
    globfree(&processes);
    return rows;
}

static bool kernel_exports_nfs(const char *root)
{
    char text[16];

    return read_start_of_file(root, "/proc/fs/nfsd/threads", text, sizeof text) > 0 && text[0] != '0' &&
           read_start_of_file(root, "/var/lib/nfs/etab", text, sizeof text) > 0;
}

static unsigned find_servers(const char *root)
{
    unsigned rows = find_running_servers(root) | (kernel_exports_nfs(root) ? 1U << NFS : 0);

    for (unsigned row = 0; row < SERVERS; row++) {
        rows |= servers[row].paths != NULL && any_path_matches(root, servers[row].paths) ? 1U << row : 0;
    }
    return rows;
}

void storage_find_servers(const char *root, uint32_t expected, struct host_storage *report)
{
    unsigned rows = find_servers(root);

    report->serves = 0;
    report->servers[0] = '\0';
    for (unsigned row = 0; row < SERVERS; row++) {
        size_t len = strlen(report->servers);

        if ((rows & 1U << row) != 0 || (expected & SERVES_CHECKED & servers[row].kind) != 0) {
            report->serves |= servers[row].kind;
            (void)snprintf(report->servers + len, sizeof report->servers - len, "%s%s",
                           len > 0 ? " and " : "", servers[row].name);
        }
    }
    if (!any_path_matches(root, STORAGE_PROGRAM)) {
        return;
    }
    if (report->serves == 0) {
        (void)snprintf(report->servers, sizeof report->servers, "a storage server");
    }
    report->serves = (report->serves & SERVES_CHECKED) | SERVES_BY_PROGRAM;
}

bool storage_runs_ceph_daemon(const char *root)
{
    return (find_running_servers(root) & 1U << CEPH) != 0;
}

/* `source` is "SERVER:/VOLUME" or "SERVER:VOLUME". */
static bool has_brick(const char *root, const char *source)
{
    const char *colon = strrchr(source, ':');
    const char *volume = colon != NULL ? colon + 1 + (colon[1] == '/') : source;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "/var/lib/glusterd/vols/%.*s", (int)strcspn(volume, "/"), volume);
    return any_path_matches(root, path) && (find_running_servers(root) & 1U << GLUSTER) != 0;
}

bool storage_is_served_here(const char *root, const char *type, const char *source)
{
    if (strcmp(type, "ceph") == 0 || strcmp(type, "fuse.ceph-fuse") == 0 ||
        strncmp(source, "/dev/rbd", strlen("/dev/rbd")) == 0) {
        return (find_servers(root) & 1U << CEPH) != 0;
    }
    if (strcmp(type, "fuse.glusterfs") == 0) {
        return has_brick(root, source);
    }
    return strncmp(source, "/dev/drbd", strlen("/dev/drbd")) == 0;
}
