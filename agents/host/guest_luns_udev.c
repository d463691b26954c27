/* guest_luns_udev.c - installs the rules for guests' LUNs, in the running system and in the initramfs. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/file_io.h"
#include "common/rc.h"
#include "host/guest_luns.h"
#include "host/read.h"

#define BUILT_RULES CLUSTERD_STATE_DIR "/guest-luns.initramfs" /* the rules of the last rebuild */
#define BUILD_ERROR GUEST_LUN_LOCKS "/initramfs.error"
#define DPKG_LOCK   "/var/lib/dpkg/lock-frontend"
#define UDEVADM_S   10
#define BUILD_S     900
#define RETRY_S     600

/* A container has no udev, and the devices and the initramfs that it sees are not its own. */
static bool udev_runs(void)
{
    return access("/run/udev/control", F_OK) == 0;
}

static char *read_or_empty(const char *path)
{
    char *text = NULL;

    return g_file_get_contents(path, &text, NULL, NULL) ? text : g_strdup("");
}

static int write_or_remove(const char *path, const char *text, struct err *e)
{
    g_autofree char *directory = g_path_get_dirname(path);
    int rc;

    if (text[0] == '\0') {
        return unlink(path) == 0 || errno == ENOENT
                   ? RC_OK
                   : err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
    }
    rc = files_mkdirs(directory, 0755, e);
    return rc != RC_OK ? rc : files_replace(path, text, strlen(text), 0644, e);
}

/* ---- the running system ---- */

int guest_luns_set_rules(const char *rules, struct err *e)
{
    static const char *const reload[] = {"udevadm", "control", "--reload", NULL};
    g_autofree char *old = read_or_empty(GUEST_LUN_RULES);
    g_autofree char *text = rules[0] != '\0' ? guest_lun_rules_file(rules) : g_strdup("");
    int rc;

    if (strcmp(old, text) == 0) {
        return RC_OK;
    }
    rc = write_or_remove(GUEST_LUN_RULES, text, e);
    return rc == RC_OK && udev_runs() ? program_run_with_timeout(reload, UDEVADM_S, e) : rc;
}

void guest_luns_trigger(const GPtrArray *lun)
{
    for (unsigned i = 0; i < lun->len && udev_runs(); i++) {
        const struct block_device *d = lun->pdata[i];
        g_autofree char *link = g_strconcat(GUEST_LUN_LINKS, d->name, NULL);
        g_autofree char *uevent = g_strdup_printf("/sys/class/block/%s/uevent", d->name);
        AUTO_CLOSE int fd = access(link, F_OK) != 0 ? open(uevent, O_WRONLY | O_CLOEXEC) : -1;

        if (fd >= 0) {
            (void)file_write_all(fd, "change", strlen("change")); /* the next run tries again */
        }
    }
}

/* An event would remove the links too, but would make mdadm assemble the former guest's array. */
void guest_luns_remove_links(const struct block_devices *all, GHashTable *wwids)
{
    g_autoptr(GDir) dir = udev_runs() ? g_dir_open(GUEST_LUN_LINKS, 0, NULL) : NULL;
    const char *name;

    while (dir != NULL && (name = g_dir_read_name(dir)) != NULL) {
        const struct block_device *d = g_hash_table_lookup(all->by_name, name);
        g_autofree char *link = g_strconcat(GUEST_LUN_LINKS, name, NULL);

        if (g_hash_table_size(wwids) == 0 ||
            (d != NULL && d->wwid != NULL && !g_hash_table_contains(wwids, d->wwid))) {
            (void)unlink(link);
        }
    }
}

/* ---- the initramfs, which activates LVM and RAID on every LUN that it sees ---- */

int guest_luns_check_initramfs(struct err *e)
{
    static const char *const by_systemd[] = {
        "systemd-run",          "--quiet", "--collect", "--nice=10", CLUSTERD_HOST_PROGRAM,
        "guest-luns-initramfs", NULL};
    static const char *const detached[] = {"setsid", "--fork", CLUSTERD_HOST_PROGRAM, "guest-luns-initramfs",
                                           NULL};
    const bool is_running = lock_held(GUEST_LUN_LOCKS, "initramfs") == 1;
    g_autofree char *rules = read_or_empty(GUEST_LUN_RULES), *built = read_or_empty(BUILT_RULES);
    g_autofree char *error = read_or_empty(BUILD_ERROR);
    struct stat failed;
    int rc = RC_OK;

    if ((strcmp(rules, built) == 0 && !is_running) || !udev_runs() ||
        !read_is_program_installed("update-initramfs")) {
        return RC_OK;
    }
    if (!is_running && (stat(BUILD_ERROR, &failed) < 0 || ABS(time(NULL) - failed.st_mtime) >= RETRY_S)) {
        rc = program_run_with_timeout(access("/run/systemd/system", F_OK) == 0 ? by_systemd : detached,
                                      UDEVADM_S, e);
    }
    if (rc != RC_OK) {
        return RC_FAILED;
    }
    return error[0] != '\0' ? err_set(e, RC_FAILED, "%s", error) : RC_BUSY;
}

/* Packages run update-initramfs too, and two at a time would write the same file. */
static bool lock_out_dpkg(int fd)
{
    struct flock lock = {.l_type = F_WRLCK};

    return fd < 0 || fcntl(fd, F_SETLK, &lock) == 0;
}

int guest_luns_rebuild_initramfs(void)
{
    static const char *const update[] = {"update-initramfs", "-u", NULL};
    AUTO_CLOSE int lock = lock_take(GUEST_LUN_LOCKS, "initramfs", 0, NULL);
    AUTO_CLOSE int dpkg = open(DPKG_LOCK, O_RDWR | O_CLOEXEC);
    g_autofree char *rules = read_or_empty(GUEST_LUN_RULES);
    struct err e = ERR_INIT;
    int rc;

    if (lock < 0 || !lock_out_dpkg(dpkg)) {
        return 0; /* `host guest-luns` starts it again */
    }
    rc = program_run_with_timeout(update, BUILD_S, &e);
    if (rc == RC_OK) {
        rc = write_or_remove(BUILT_RULES, rules, &e);
    }
    (void)write_or_remove(BUILD_ERROR, rc == RC_OK ? "" : e.msg, NULL);
    return rc != RC_OK;
}
