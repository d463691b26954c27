/*
 * luns.c - reads one block from each LUN below the disks of VMs.
 *
 * A read can hang in the kernel, so each runs in a child of its own. The child holds a lock that only the
 * next read of that LUN takes, so at most one process is stuck for each LUN. A logical volume is never
 * opened, because that would prevent its deactivation.
 */
#include "host/luns.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/program.h"
#include "common/agent_protocol.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file_io.h"
#include "common/rc.h"
#include "volume/block_paths.h"
#include "volume/drbd.h"
#include "volume/lvm.h"

#define LOCK_DIR     "/run/clusterd/luns"
#define REQUEST_MAX  (128 * 1024)
#define BLOCK        4096
#define READ_S       20 /* a failover to another path takes less */
#define LVM_MS       20000
#define LOCK_WAIT_MS 500
#define OVERTAKE_MS  20 /* the next read begins once a read has taken this long */

/* The exit status of a child that reads, unless it is an errno. */
enum { READ_OK = 0, READ_NOT_TRIED = 254, READ_STILL_STUCK = 255 };

struct lun {
    char *path;
    dev_t dev;
    struct bounded_child child;
    bool is_reading, is_readable;
    const char *error; /* static; if NULL and the LUN is not readable, nothing is known */
};

struct disk {
    const char *vm, *path;
    GPtrArray *luns; /* borrowed from `check.luns`; empty if they are not known */
    bool is_absent, lacks_physical_volume;
};

static struct {
    GPtrArray *luns;
    GHashTable *groups; /* by name: the segments from lvm_group_list_segments(), or NULL if that failed */
    long lvm_until_ms;
    /* What the next child works on. */
    const struct lun *lun;
    const char *group;
} check;

/* ---- the LUNs below a disk ---- */

static void add_lun(void *ctx, const char *path, dev_t dev)
{
    struct disk *disk = ctx;
    struct lun *lun = NULL;

    for (unsigned i = 0; i < check.luns->len && lun == NULL; i++) {
        lun = ((struct lun *)check.luns->pdata[i])->dev == dev ? check.luns->pdata[i] : NULL;
    }
    if (lun == NULL) {
        lun = g_new0(struct lun, 1);
        *lun = (struct lun){.path = g_strdup(path), .dev = dev};
        g_ptr_array_add(check.luns, lun);
    }
    if (!g_ptr_array_find(disk->luns, lun, NULL)) {
        g_ptr_array_add(disk->luns, lun);
    }
}

static void free_lun(void *lun)
{
    g_free(((struct lun *)lun)->path);
    g_free(lun);
}

static bool add_luns_of_device(struct disk *disk, const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0 || !S_ISBLK(st.st_mode)) {
        return false;
    }
    block_for_each_lun("/sys", path, st.st_rdev, add_lun, disk);
    return true;
}

/* LVM reads other devices too, and can hang like a read. */
static int print_segments(void)
{
    g_autofree char *name = g_strconcat("group-", check.group, NULL);
    CLEANUP(buf_fini) struct buf rows = BUF_INIT;
    int lock = lock_take(LOCK_DIR, name, LOCK_WAIT_MS, NULL);

    if (lock < 0) {
        return 1;
    }
    (void)program_inherit_fd(lock);
    return lvm_group_list_segments(check.group, &rows, NULL) != RC_OK ||
           fputs((const char *)rows.data, stdout) == EOF;
}

static const char *segments_of_group(const char *group)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    const long left_ms = check.lvm_until_ms - monotonic_ms();

    if (!g_hash_table_contains(check.groups, group)) {
        bool is_listed;

        check.group = group;
        is_listed = left_ms > 0 && bounded_ask(print_segments, left_ms, &out) == 0;
        g_hash_table_insert(check.groups, g_strdup(group),
                            is_listed ? g_strndup(out.len > 0 ? (const char *)out.data : "", out.len) : NULL);
    }
    return g_hash_table_lookup(check.groups, group);
}

static void add_physical_volume(void *ctx, const char *path)
{
    struct disk *disk = ctx;

    disk->is_absent = false;
    disk->lacks_physical_volume |= !add_luns_of_device(disk, path);
}

static void find_luns(struct disk *disk)
{
    g_autofree char *directory = g_path_get_dirname(disk->path);
    const char *group = lvm_group_name(directory), *segments;

    if (add_luns_of_device(disk, disk->path)) {
        return;
    }
    if (group == NULL || !lvm_group_is_managed(group)) {
        disk->is_absent = true;
    } else if ((segments = segments_of_group(group)) != NULL) {
        disk->is_absent = true;
        lvm_for_each_physical_volume(segments, strrchr(disk->path, '/') + 1, add_physical_volume, disk);
    }
}

/* ---- reading ---- */

static int read_first_block(void)
{
    static alignas(BLOCK) char block[BLOCK];
    char name[32];
    int lock, fd;

    (void)snprintf(name, sizeof name, "%u:%u", major(check.lun->dev), minor(check.lun->dev));
    lock = lock_take(LOCK_DIR, name, LOCK_WAIT_MS, NULL);
    if (lock < 0) {
        return lock == RC_BUSY ? READ_STILL_STUCK : READ_NOT_TRIED;
    }
    fd = open(check.lun->path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    errno = EIO; /* for a short read */
    return pread(fd, block, BLOCK, 0) == BLOCK ? READ_OK : errno;
}

/* These errors are about the host or the device's name, not about the storage. */
static bool is_inconclusive(int status)
{
    return status == READ_NOT_TRIED || status == ENOMEM || status == EMFILE || status == ENFILE ||
           status == ENOENT || status == EINVAL || status == EBUSY;
}

static void end_read(struct lun *lun)
{
    CLEANUP(buf_fini) struct buf none = BUF_INIT;
    const int status = bounded_end(&lun->child, &none);

    lun->is_reading = false;
    lun->is_readable = status == READ_OK;
    if (status == READ_STILL_STUCK || (status < 0 && monotonic_ms() >= lun->child.until)) {
        lun->error = "a read has not finished within " G_STRINGIFY(READ_S) " s";
    } else if (status > 0 && !is_inconclusive(status)) {
        lun->error = g_strerror(status);
    }
}

static void begin_read(struct lun *lun)
{
    if (major(lun->dev) == DRBD_MAJOR) {
        /* An open device keeps DRBD from changing roles, as in a failover. Its state is checked as a host
         * resource (D6). */
        lun->is_readable = true;
        return;
    }
    lun->error = block_why_lun_has_no_path("/sys", lun->dev);
    check.lun = lun;
    lun->is_reading = lun->error == NULL && bounded_begin(&lun->child, read_first_block, READ_S * 1000);
    if (lun->is_reading && poll(&(struct pollfd){lun->child.pidfd, POLLIN, 0}, 1, OVERTAKE_MS) > 0) {
        end_read(lun);
    }
}

static void read_all_luns(void)
{
    for (unsigned i = 0; i < check.luns->len; i++) {
        begin_read(check.luns->pdata[i]);
    }
    for (unsigned i = 0; i < check.luns->len; i++) {
        struct lun *lun = check.luns->pdata[i];

        if (lun->is_reading) {
            end_read(lun);
        }
    }
}

/* ---- results ---- */

static void print_result(const struct disk *disk, const char *key, const char *value)
{
    printf("vm: %s\nlun: %s\n%s: %s\n", disk->vm, disk->path, key, value);
}

static void print_reachable_disk(const struct disk *disk)
{
    dev_t *devs = g_new(dev_t, disk->luns->len);
    char names[LUN_NAMES_SIZE];

    for (unsigned i = 0; i < disk->luns->len; i++) {
        devs[i] = ((const struct lun *)disk->luns->pdata[i])->dev;
    }
    print_result(disk, "reachable",
                 luns_list_under_devices("/sys", devs, disk->luns->len, names, sizeof names) ? names : "-");
    g_free(devs);
}

static void print_disk(const struct disk *disk)
{
    bool is_readable = disk->luns->len > 0;
    char text[512];

    if (disk->is_absent) {
        print_result(disk, "absent", "the device does not exist");
        return;
    }
    if (disk->lacks_physical_volume) {
        print_result(disk, "unreachable", "one of its physical volumes is missing");
        return;
    }
    for (unsigned i = 0; i < disk->luns->len; i++) {
        const struct lun *lun = disk->luns->pdata[i];

        if (lun->error != NULL) {
            (void)snprintf(text, sizeof text, "%s: %s", lun->path, lun->error);
            print_result(disk, "unreachable", strcmp(lun->path, disk->path) == 0 ? lun->error : text);
            return;
        }
        is_readable &= lun->is_readable;
    }
    if (is_readable) {
        print_reachable_disk(disk);
    }
}

/* Returns the number of disks, which point into `request`. */
static unsigned parse_request(char *request, struct disk disks[LUNS_PER_CHECK])
{
    unsigned count = 0;
    char *line;

    while (count < LUNS_PER_CHECK && (line = strsep(&request, "\n")) != NULL) {
        const char *vm = strsep(&line, " ");

        if (line != NULL && line[0] == '/') {
            disks[count++] = (struct disk){.vm = vm, .path = line, .luns = g_ptr_array_new()};
        }
    }
    return count;
}

int luns_run_check(void)
{
    CLEANUP(buf_fini) struct buf request = BUF_INIT;
    struct disk disks[LUNS_PER_CHECK];
    unsigned count;

    if (!file_read_bounded(STDIN_FILENO, REQUEST_MAX, &request) || request.len >= REQUEST_MAX) {
        (void)fprintf(stderr, "ocf-exit-reason:invalid request\n");
        return 1;
    }
    check.luns = g_ptr_array_new_with_free_func(free_lun);
    check.groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    check.lvm_until_ms = monotonic_ms() + LVM_MS;
    count = parse_request((char *)request.data, disks);
    for (unsigned i = 0; i < count; i++) {
        find_luns(&disks[i]);
    }
    read_all_luns();
    for (unsigned i = 0; i < count; i++) {
        print_disk(&disks[i]);
        g_ptr_array_unref(disks[i].luns);
    }
    g_ptr_array_unref(check.luns);
    g_hash_table_unref(check.groups);
    return fflush(stdout) != 0;
}
