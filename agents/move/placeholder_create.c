/* placeholder_create.c - on the target: the actions make_placeholders and remove_placeholders (D13). */
#include "move/placeholder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/program.h"
#include "disk/image.h"
#include "domain/xml_read.h"
#include "vm/action.h"
#include "vm/reopen.h"
#include "volume/disk_id.h"
#include "volume/mounts.h"
#include "volume/placeholder_file.h"
#include "volume/volume.h"

#define BLOCK      4096
#define SECTOR     512
#define OCF_ROOT   "/usr/lib/ocf"
#define VALIDATE_S "5"
#define NO_PROGRAM "couldn't find command: "
/* From this version on, libvirt opens a writable raw image read-write immediately. */
#define RAW_OPEN_RW 9010000

enum { CLUSTER_BITS_MIN = 9, CLUSTER_BITS_MAX = 21 };

/* Returns the path relative to the directory, or NULL if the path is not inside it. */
static const char *path_relative_to_dir(const char *directory, const char *path)
{
    size_t n = strlen(directory);

    return strncmp(path, directory, n) == 0 && path[n] == '/' && path[n + 1] != '/' &&
                   strstr(path, "/..") == NULL
               ? path + n + 1
               : NULL;
}

/* ---- checking that this host can mount the volume ---- */

int placeholder_probe_device(const char *device, struct device_facts *out, struct err *e)
{
    AUTO_CLOSE int fd = open(device, O_RDONLY | O_DIRECT | O_CLOEXEC);
    alignas(BLOCK) char block[BLOCK];
    struct stat st;
    int read_only = 0;
    off_t end;

    if (fd < 0 || fstat(fd, &st) < 0 || read(fd, block, sizeof block) < 0 ||
        (end = lseek(fd, 0, SEEK_END)) < 0) {
        return err_set(e, RC_IO, "cannot read device '%s': %s", device, strerror(errno));
    }
    out->bytes = (unsigned long long)end;
    out->read_only = ioctl(fd, BLKROGET, &read_only) == 0 && read_only != 0;
    (void)luns_list_under_device("/sys", st.st_rdev, out->luns, sizeof out->luns);
    return RC_OK;
}

static int check_device_same_as_on_source_node(const xmlNode *volume, struct err *e)
{
    const char *device = placeholder_attribute(volume, "device"),
               *luns = placeholder_attribute(volume, "luns");
    struct device_facts here = {.bytes = 0};
    int rc = placeholder_probe_device(device, &here, e);

    if (rc == RC_OK && (here.bytes != strtoull(placeholder_attribute(volume, "bytes"), NULL, 10) ||
                        (*luns != '\0' && here.luns[0] != '\0' && strcmp(luns, here.luns) != 0))) {
        return err_set(e, RC_REFUSED, "device '%s' has another size or WWN than on the source node", device);
    }
    return rc == RC_OK && here.read_only
               ? err_set(e, RC_REFUSED, "device '%s' is read-only; map it read-write to that node", device)
               : rc;
}

/* Checks that the kernel supports the file system type. fsopen() loads the module if necessary. Only
 * ENODEV shows that the driver is missing. */
static int check_filesystem_driver(const char *type, struct err *e)
{
    AUTO_CLOSE int fd = (int)syscall(SYS_fsopen, type, 0u);

    return fd < 0 && errno == ENODEV && *type != '\0'
               ? err_set(e, RC_NOT_FOUND,
                         "its kernel has no driver for file system type '%s'; to see why, run on that node: "
                         "modprobe %s",
                         type, type)
               : RC_OK;
}

/* Checks that nothing is mounted at or below path, because the Filesystem agent would refuse to mount the
 * volume. */
static int check_mount_point_unused(const char *path, struct err *e)
{
    CLEANUP(mount_table_fini) struct mount_table s = {.n = 0};
    char real[PATH_MAX];

    if (path_relative_to_dir(ocf_get("volume_dir"), path) == NULL) {
        return err_set(e, RC_BAD_INPUT, "'%s' is not the path of a volume", path);
    }
    if (files_mkdirs(path, 0755, e) != RC_OK) {
        return RC_IO;
    }
    if (mount_table_read(&s, MOUNTINFO) != RC_OK) {
        return err_set(e, RC_IO, "cannot read its mount table");
    }
    mounts_resolve(path, real, sizeof real);
    for (size_t i = 0; i < s.n; i++) {
        if (strcmp(s.mount[i].point, real) == 0 || path_relative_to_dir(real, s.mount[i].point) != NULL) {
            return err_set(e, RC_REFUSED, "something is already mounted at '%s' (D5)", s.mount[i].point);
        }
    }
    return RC_OK;
}

/*
 * Checks that the programs that an OCF agent needs are installed, by running its validate-all action. Only
 * the "couldn't find command" error counts, which all agents of the resource-agents package share. Other
 * errors are ignored, because the agent's parameters are unknown here and underlying devices are inactive.
 */
static int check_agent_programs_installed(const char *agent, const xmlNode *volume, struct err *e)
{
    const char *const args[] = {"timeout", VALIDATE_S, agent, "validate-all", NULL};
    struct err said = ERR_INIT;
    const char *missing;

    if (setenv("OCF_ROOT", OCF_ROOT, 1) < 0 ||
        setenv("OCF_RESKEY_device", placeholder_attribute(volume, "device"), 1) < 0 ||
        setenv("OCF_RESKEY_directory", placeholder_attribute(volume, "path"), 1) < 0) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    missing = program_run_for_exit_status(args, environ, &said) == OCF_ERR_INSTALLED
                  ? strstr(said.msg, NO_PROGRAM)
                  : NULL;
    return missing == NULL ? RC_OK
                           : err_set(e, RC_NOT_FOUND,
                                     "OCF agent '%s' needs the program '%.100s'; install it on that node",
                                     strrchr(agent, '/') + 1, missing + strlen(NO_PROGRAM));
}

static int check_volume_ocf_agents_installed(const xmlNode *volume, struct err *e)
{
    const char *names = placeholder_attribute(volume, "agents"); /* "ocf:PROVIDER:TYPE …" */
    char provider[100], type[100], agent[PATH_MAX];
    int n = 0, rc = RC_OK;

    for (; rc == RC_OK && sscanf(names, " ocf:%99[^:/ ]:%99[^/ ]%n", provider, type, &n) == 2; names += n) {
        (void)snprintf(agent, sizeof agent, OCF_ROOT "/resource.d/%s/%s", provider, type);
        rc = access(agent, X_OK) == 0
                 ? check_agent_programs_installed(agent, volume, e)
                 : err_set(e, RC_NOT_FOUND, "OCF agent ocf:%s:%s is not installed", provider, type);
    }
    return rc;
}

/* Checks everything that could prevent this host from mounting the volume, because a VM that has already
 * migrated here loses its memory if the mount fails. */
static int check_volume_mountable(const xmlNode *volume, struct err *e)
{
    int rc = check_device_same_as_on_source_node(volume, e);

    rc = rc == RC_OK ? check_filesystem_driver(placeholder_attribute(volume, "fstype"), e) : rc;
    rc = rc == RC_OK ? check_mount_point_unused(placeholder_attribute(volume, "path"), e) : rc;
    return rc == RC_OK ? check_volume_ocf_agents_installed(volume, e) : rc;
}

/* ---- creating the placeholder files ---- */

static bool make_parent_dirs(int root_fd, const char *relative_path)
{
    char parent[PATH_MAX];

    for (const char *slash = strchr(relative_path, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        (void)snprintf(parent, sizeof parent, "%.*s", (int)(slash - relative_path), relative_path);
        if (mkdirat(root_fd, parent, S_ISVTX | 0755) < 0 && errno != EEXIST) {
            return false;
        }
    }
    return true;
}

/* Returns the placeholder's file mode: read-only where possible, so that resuming the VM fails until the
 * real volume is mounted. */
static mode_t placeholder_mode(const xmlNode *image)
{
    unsigned long version = 0;

    (void)virGetVersion(&version, NULL, NULL);
    return version >= RAW_OPEN_RW && *placeholder_attribute(image, "writable") != '\0' &&
                   strcmp(placeholder_attribute(image, "format"), "raw") == 0
               ? S_ISVTX | 0644
               : S_ISVTX | 0444;
}

/* The placeholder needs the real image's cluster size and subclusters. QEMU keeps the placeholder's alignment
 * for discarding and zeroing, and aborts on a request that does not suit the real image. */
static int format_qcow2_placeholder(int fd, const xmlNode *image, struct err *e)
{
    unsigned long bits = strtoul(placeholder_attribute(image, "cluster_bits"), NULL, 10);
    const struct qcow2 options = {.size = strtoull(placeholder_attribute(image, "bytes"), NULL, 10),
                                  .version = 3,
                                  .cluster_bits = (unsigned)bits,
                                  .refcount_bits = 16,
                                  .extended_l2 = *placeholder_attribute(image, "extended_l2") != '\0'};
    char path[64];

    if (bits < CLUSTER_BITS_MIN || bits > CLUSTER_BITS_MAX) {
        return err_set(e, RC_BAD_INPUT, "image '%s' has an invalid cluster size",
                       placeholder_attribute(image, "path"));
    }
    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)getpid(), fd);
    return qcow2_create_image(path, &options, NULL, NULL, e);
}

/* QEMU needs a size that is a multiple of the sector size, and would find that out only when the VM resumes.
 */
static int check_sector_size(int fd, uint64_t bytes, const xmlNode *image, struct err *e)
{
    alignas(BLOCK) char sector[SECTOR];
    char path[64];
    AUTO_CLOSE int direct = -1;

    if (bytes % BLOCK == 0) {
        return RC_OK;
    }
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    direct = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    return direct >= 0 && read(direct, sector, sizeof sector) < 0 && errno == EINVAL
               ? err_set(e, RC_REFUSED,
                         "the size of image '%s' is not a multiple of its system disk's sector size",
                         placeholder_attribute(image, "path"))
               : RC_OK;
}

static int format_placeholder_image(int fd, const xmlNode *image, struct err *e)
{
    uint64_t bytes = strtoull(placeholder_attribute(image, "bytes"), NULL, 10);

    if (strcmp(placeholder_attribute(image, "format"), "qcow2") == 0) {
        return format_qcow2_placeholder(fd, image, e);
    }
    return files_init_raw_image(fd, bytes)
               ? check_sector_size(fd, bytes, image, e)
               : err_set(e, RC_IO, "cannot set the size of a placeholder: %s", strerror(errno));
}

/* Creates a placeholder under a temporary name and then renames it, because VMs that share a backing file
 * arrive simultaneously. */
static int create_placeholder_file(int mount_point_fd, const char *relative_path, const xmlNode *image,
                                   struct err *e)
{
    const char *path = placeholder_attribute(image, "path");
    AUTO_CLOSE int fd = -1;
    char temporary[32];
    struct stat st;

    if (fstatat(mount_point_fd, relative_path, &st, AT_SYMLINK_NOFOLLOW) == 0 && !is_placeholder(&st)) {
        return err_set(e, RC_REFUSED, "'%s' exists although the volume is not mounted; move that file away",
                       path);
    }
    (void)snprintf(temporary, sizeof temporary, ".placeholder-%d", (int)getpid());
    fd = openat(mount_point_fd, temporary, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, placeholder_mode(image));
    if (fd >= 0 && format_placeholder_image(fd, image, e) != RC_OK) {
        return RC_IO;
    }
    return fd >= 0 && make_parent_dirs(mount_point_fd, relative_path) &&
                   renameat(mount_point_fd, temporary, mount_point_fd, relative_path) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot create a placeholder at '%s': %s", path, strerror(errno));
}

static int create_placeholder_for_image(const xmlNode *image, struct err *e)
{
    const char *volume = placeholder_attribute(image, "volume"), *path = placeholder_attribute(image, "path");
    const char *name = path_relative_to_dir(volume, path);
    AUTO_CLOSE int root = -1;

    if (name == NULL || path_relative_to_dir(ocf_get("volume_dir"), volume) == NULL) {
        return err_set(e, RC_BAD_INPUT, "'%s' is not a plain path on a volume", path);
    }
    root = placeholder_open_dir_if_unmounted(volume);
    return root >= 0 ? create_placeholder_file(root, name, image, e)
                     : err_set(e, RC_REFUSED, "something is already mounted at '%s' (D5)", volume);
}

/* ---- the actions ---- */

static xmlNode *first_child_of_placeholders_element(void)
{
    xmlNode *metadata = xml_child(xmlDocGetRootElement(vm.domain.tree), "metadata", true);
    xmlNode *list = xml_child(metadata, "placeholders", false);

    return list != NULL ? xmlFirstElementChild(list) : NULL;
}

static bool is_volume_element(const xmlNode *entry)
{
    return strcmp((const char *)entry->name, "volume") == 0;
}

static int make_placeholders(struct action *a)
{
    int rc = vm_definition(&vm.domain, &a->error);

    (void)umask(0);
    for (xmlNode *n = rc == RC_OK ? first_child_of_placeholders_element() : NULL; n != NULL && rc == RC_OK;
         n = xmlNextElementSibling(n)) {
        rc = is_volume_element(n) ? check_volume_mountable(n, &a->error)
                                  : create_placeholder_for_image(n, &a->error);
    }
    if (rc != RC_OK) {
        err_wrap(&a->error, "the target node cannot take the exclusive volume");
    }
    return rc;
}

const struct action_row action_make_placeholders = {
    .name = "make_placeholders",
    .timeout_s = 20,
    .description =
        "prepares for a VM that arrives before its exclusive volume: checks that this node could "
        "mount the volume, and creates placeholders for the VM's images. Called by the libvirt hook.",
    .hangs = "the volume's device",
    .run = make_placeholders,
};

static int remove_placeholders(struct action *a)
{
    int rc = vm_definition(&vm.domain, &a->error);

    for (xmlNode *n = rc == RC_OK ? first_child_of_placeholders_element() : NULL; n != NULL;
         n = xmlNextElementSibling(n)) {
        if (is_volume_element(n) &&
            path_relative_to_dir(ocf_get("volume_dir"), placeholder_attribute(n, "path")) != NULL) {
            (void)placeholders_remove(placeholder_attribute(n, "path"));
        }
    }
    return rc;
}

const struct action_row action_remove_placeholders = {
    .name = "remove_placeholders",
    .timeout_s = 20,
    .description =
        "deletes the placeholders of a VM that has stopped before its exclusive volume arrived. Called "
        "by the libvirt hook.",
    .run = remove_placeholders,
};
