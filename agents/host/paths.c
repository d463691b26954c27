#include "host/paths.h"

#include <fcntl.h>
#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/file_io.h"
#include "common/hash.h"
#include "host/scsi_keys.h"
#include "volume/block_sysfs.h"

#define REQUEST_MAX 8192

struct survey {
    uint64_t key;
    bool repairs;
    bool multipath;
    struct hash fingerprint;
    unsigned listed, registered, unregistered; /* numbers of paths; the fingerprint covers the listed ones */
    char first_fault[300];
    /* Of the current disk. */
    const char *disk;
    bool has_fault, is_writable;
};

typedef void visit_fn(struct survey *s, int fd, const char *sysfs_dir);

/* ---- finding the paths ---- */

struct walk {
    struct survey *survey;
    visit_fn *visit;
};

/* A command would wait while the path is blocked. A descriptor for writing would trigger udev. */
static int open_if_running(const char *sysfs_dir)
{
    g_autofree char *node = g_build_filename("/dev", block_sysfs_name(sysfs_dir), NULL);
    char state[BLOCK_ATTRIBUTE_SIZE];

    if (strcmp(block_sysfs_read(sysfs_dir, "device/state", state), "running") != 0) {
        return -1;
    }
    return open(node, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

static bool visit_device(void *ctx, const char *sysfs_dir, bool has_slaves)
{
    const struct walk *w = ctx;
    AUTO_CLOSE int fd = has_slaves ? -1 : open_if_running(sysfs_dir);

    w->survey->multipath |= block_sysfs_is_multipath_map(sysfs_dir);
    if (fd >= 0) {
        w->visit(w->survey, fd, sysfs_dir);
    }
    return true;
}

/* The disk's name can lead to one path of a multipath device, whose other paths are then visited too. */
static void visit_paths(struct survey *s, const char *disk, visit_fn *visit)
{
    g_autofree char *sysfs_dir = block_sysfs_dir_of_node(disk);

    if (sysfs_dir == NULL) {
        return;
    }
    g_autoptr(GPtrArray) holders = block_sysfs_list(sysfs_dir, "holders");
    bool is_path = holders->len > 0 && block_sysfs_is_multipath_map(holders->pdata[0]);

    block_sysfs_walk(is_path ? holders->pdata[0] : sysfs_dir, visit_device, &(struct walk){s, visit});
}

/* ---- one path ---- */

/* The sysfs directory changes with each new iSCSI session, even if the device's name does not. */
static void add_to_fingerprint(struct survey *s, int fd, const char *sysfs_dir)
{
    unsigned count;

    if (scsi_count_key(fd, s->key, &count).outcome == SCSI_GOOD) {
        s->listed++;
        s->fingerprint = hash_bytes(s->fingerprint, sysfs_dir, strlen(sysfs_dir));
        s->fingerprint = hash_bytes(s->fingerprint, &count, sizeof count);
    }
}

static void record_fault(struct survey *s, const char *sysfs_dir, const char *what, const char *detail)
{
    s->has_fault = true;
    if (s->unregistered++ == 0) {
        (void)snprintf(s->first_fault, sizeof s->first_fault, "path %.32s to '%.100s' %s%s",
                       block_sysfs_name(sysfs_dir), s->disk, what, detail);
    }
}

/* Records the result of a command that succeeds only on a registered path. */
static void record_result(struct survey *s, const char *sysfs_dir, const struct scsi_result *r,
                          const char *what)
{
    if (r->outcome == SCSI_GOOD) {
        s->registered++;
        s->is_writable = true;
    } else if (r->outcome != SCSI_NO_ANSWER) {
        record_fault(s, sysfs_dir, what, r->text);
    }
}

/* D20: fencing removes the key from all paths, so a key that is gone must not come back. */
static void repair_path(struct survey *s, int fd, const char *sysfs_dir)
{
    unsigned count;
    struct scsi_result r = scsi_count_key(fd, s->key, &count);

    if (r.outcome != SCSI_GOOD) {
        record_result(s, sysfs_dir, &r, "cannot read the keys: ");
        return;
    }
    if (count == 0) {
        record_fault(s, sysfs_dir, "was not registered, because the key is gone from all paths", "");
        return;
    }
    r = scsi_register(fd, s->key);
    if (r.outcome != SCSI_GOOD) {
        record_result(s, sysfs_dir, &r, "refuses the key: ");
        return;
    }
    s->is_writable = true; /* even if the array does not support the test */
    r = scsi_test_registration(fd, s->key);
    record_result(s, sysfs_dir, &r, "accepts the key, but does not confirm it: ");
}

static void verify_path(struct survey *s, int fd, const char *sysfs_dir)
{
    struct scsi_result r = scsi_test_registration(fd, s->key);

    if (s->repairs && (r.outcome == SCSI_CONFLICT || r.outcome == SCSI_REFUSED)) {
        repair_path(s, fd, sysfs_dir);
    } else {
        record_result(s, sysfs_dir, &r, "is not registered: ");
    }
}

/* ---- all disks ---- */

static void verify_disks(struct survey *s, char **disks)
{
    const char *unwritable = NULL;

    for (; *disks != NULL; disks++) {
        s->disk = *disks;
        s->has_fault = s->is_writable = false;
        visit_paths(s, s->disk, verify_path);
        if (s->has_fault && !s->is_writable) {
            unwritable = s->disk;
        }
    }
    if (s->unregistered == 1) {
        printf("unregistered: %s\n", s->first_fault);
    } else if (s->unregistered > 1) {
        printf("unregistered: %s (%u paths in all)\n", s->first_fault, s->unregistered);
    }
    if (unwritable != NULL) {
        printf("unwritable: no path to '%.100s' is registered; %.200s\n", unwritable, s->first_fault);
    }
}

static void check_disks(struct survey *s, char **disks, const char *last_fingerprint)
{
    char fingerprint[32];

    s->fingerprint.lo = s->key;
    for (char **disk = disks; *disk != NULL; disk++) {
        visit_paths(s, *disk, add_to_fingerprint);
    }
    (void)snprintf(fingerprint, sizeof fingerprint, "%016" PRIx64, s->fingerprint.lo);
    if (strcmp(fingerprint, last_fingerprint) != 0) {
        verify_disks(s, disks);
        if (s->unregistered > 0 || s->registered != s->listed) {
            return;
        }
    }
    printf("fingerprint: %s\n", fingerprint);
}

/* Returns 0 if the key is unknown. The file's place depends on the version of fence_scsi. */
static uint64_t read_key(const char *word)
{
    g_autofree char *stored = NULL;

    if (strcmp(word, "-") != 0) {
        return g_ascii_strtoull(word, NULL, 16);
    }
    if (g_file_get_contents("/var/run/cluster.key", &stored, NULL, NULL) ||
        g_file_get_contents("/var/run/cluster/fence_scsi.key", &stored, NULL, NULL)) {
        return g_ascii_strtoull(stored, NULL, 16);
    }
    return 0;
}

static int run_request(bool repairs)
{
    CLEANUP(buf_fini) struct buf request = BUF_INIT;
    g_auto(GStrv) words = NULL;
    struct survey s = {.repairs = repairs};

    if (file_read_bounded(STDIN_FILENO, REQUEST_MAX, &request) && request.len <= REQUEST_MAX) {
        words = g_regex_split_simple("[,\\s]+", g_strstrip((char *)request.data), 0, 0);
    }
    if (words == NULL || g_strv_length(words) < 2) {
        (void)fprintf(stderr, "ocf-exit-reason:invalid request\n");
        return 1;
    }
    s.key = read_key(words[0]);
    if (s.key == 0) {
        return 0; /* registering 0 would remove a key */
    }
    if (repairs) {
        verify_disks(&s, words + 2);
    } else {
        check_disks(&s, words + 2, words[1]);
    }
    if (s.multipath) {
        printf("multipath: yes\n");
    }
    return fflush(stdout) != 0;
}

int paths_check(void)
{
    return run_request(false);
}

int paths_repair(void)
{
    return run_request(true);
}
