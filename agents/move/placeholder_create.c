/* placeholder_create.c - on the target: the actions make_placeholders and remove_placeholders (D13). */
#include "move/placeholder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "domain/xml_read.h"
#include "vm/action.h"
#include "vm/reopen.h"
#include "volume/disk_id.h"
#include "volume/placeholder_file.h"

#define BLOCK      4096
#define OCF_AGENTS "/usr/lib/ocf/resource.d"
#define RAW_OPEN_RW                                                                                          \
    9010000 /* from this version on, libvirt opens a writable raw image for writing at once                  \
             */

/* ---- can this host mount the volume? ---- */

int placeholder_probe_device(const char *device, struct device_facts *out, struct err *e)
{
    AUTO_CLOSE int fd = open(device, O_RDONLY | O_DIRECT | O_CLOEXEC);
    _Alignas(BLOCK) char block[BLOCK];
    struct stat st;
    off_t end;

    if (fd < 0 || fstat(fd, &st) < 0 || read(fd, block, sizeof block) < 0 ||
        (end = lseek(fd, 0, SEEK_END)) < 0) {
        return err_set(e, RC_IO, "cannot read device '%s': %s", device, strerror(errno));
    }
    out->bytes = (unsigned long long)end;
    (void)luns_below("/sys", st.st_rdev, out->luns, sizeof out->luns);
    return RC_OK;
}

/* names: "ocf:PROVIDER:TYPE …" */
static int check_agents(const char *names, struct err *e)
{
    char provider[100], type[100], program[PATH_MAX];
    int n = 0;

    for (; sscanf(names, " ocf:%99[^: ]:%99s%n", provider, type, &n) == 2; names += n) {
        (void)snprintf(program, sizeof program, OCF_AGENTS "/%s/%s", provider, type);
        if (access(program, X_OK) < 0) {
            return err_set(e, RC_NOT_FOUND, "OCF agent ocf:%s:%s is not installed", provider, type);
        }
    }
    return RC_OK;
}

static int check_volume(const xmlNode *volume, struct err *e)
{
    const char *device = placeholder_attribute(volume, "device"),
               *luns = placeholder_attribute(volume, "luns");
    struct device_facts here = {.bytes = 0};
    int rc = placeholder_probe_device(device, &here, e);

    if (rc == RC_OK && (here.bytes != strtoull(placeholder_attribute(volume, "bytes"), NULL, 10) ||
                        (*luns != '\0' && here.luns[0] != '\0' && strcmp(luns, here.luns) != 0))) {
        return err_set(e, RC_REFUSED, "device '%s' has another size or WWN than on the source node", device);
    }
    return rc == RC_OK ? check_agents(placeholder_attribute(volume, "agents"), e) : rc;
}

/* ---- the files ---- */

/* The part of the path that is below the directory; NULL: it is elsewhere. */
static const char *relative_to(const char *directory, const char *path)
{
    size_t n = strlen(directory);

    return strncmp(path, directory, n) == 0 && path[n] == '/' && path[n + 1] != '/' &&
                   strstr(path, "/..") == NULL
               ? path + n + 1
               : NULL;
}

static bool make_parents(int root, const char *name)
{
    char parent[PATH_MAX];

    for (const char *slash = strchr(name, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        (void)snprintf(parent, sizeof parent, "%.*s", (int)(slash - name), name);
        if (mkdirat(root, parent, S_ISVTX | 0755) < 0 && errno != EEXIST) {
            return false;
        }
    }
    return true;
}

/* Where possible it is read-only, so that a premature resume fails. */
static mode_t mode_of(const xmlNode *image)
{
    unsigned long version = 0;

    (void)virGetVersion(&version, NULL, NULL);
    return version >= RAW_OPEN_RW && *placeholder_attribute(image, "writable") != '\0' &&
                   strcmp(placeholder_attribute(image, "format"), "raw") == 0
               ? S_ISVTX | 0644
               : S_ISVTX | 0444;
}

static int format_file(int fd, const xmlNode *image, struct err *e)
{
    const char *bytes = placeholder_attribute(image, "bytes");
    char path[64];
    const char *const args[] = {"qemu-img", "create", "-q", "-f", "qcow2", "--", path, bytes, NULL};

    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)getpid(), fd);
    if (strcmp(placeholder_attribute(image, "format"), "qcow2") == 0) {
        return program_run(args, e);
    }
    return ftruncate(fd, strtoll(bytes, NULL, 10)) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot set the size of a placeholder: %s", strerror(errno));
}

/* It gets its name when it is complete, because VMs that share a backing file arrive simultaneously. */
static int make_file(int root, const char *name, const xmlNode *image, struct err *e)
{
    const char *path = placeholder_attribute(image, "path");
    AUTO_CLOSE int fd = -1;
    char temporary[32];
    struct stat st;

    if (fstatat(root, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && !placeholder_is(&st)) {
        return err_set(e, RC_REFUSED, "'%s' exists although the volume is not mounted; move that file away",
                       path);
    }
    (void)snprintf(temporary, sizeof temporary, ".placeholder-%d", (int)getpid());
    fd = openat(root, temporary, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, mode_of(image));
    if (fd >= 0 && format_file(fd, image, e) != RC_OK) {
        return RC_IO;
    }
    return fd >= 0 && make_parents(root, name) && renameat(root, temporary, root, name) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot create a placeholder at '%s': %s", path, strerror(errno));
}

static int make_image(const xmlNode *image, struct err *e)
{
    const char *volume = placeholder_attribute(image, "volume"), *path = placeholder_attribute(image, "path");
    const char *name = relative_to(volume, path);
    AUTO_CLOSE int root = -1;

    if (name == NULL || relative_to(ocf_get("volume_dir"), volume) == NULL) {
        return err_set(e, RC_BAD_INPUT, "'%s' is not a plain path on a volume", path);
    }
    if (files_mkdirs(volume, 0755, e) != RC_OK) {
        return RC_IO;
    }
    root = placeholder_open_root(volume);
    return root >= 0 ? make_file(root, name, image, e)
                     : err_set(e, RC_REFUSED, "something is already mounted at '%s' (D5)", volume);
}

/* ---- the actions ---- */

static xmlNode *first_entry(void)
{
    xmlNode *metadata = xml_child(xmlDocGetRootElement(vm.domain.tree), "metadata", true);
    xmlNode *list = xml_child(metadata, "placeholders", false);

    return list != NULL ? xmlFirstElementChild(list) : NULL;
}

static bool is_volume(const xmlNode *entry)
{
    return strcmp((const char *)entry->name, "volume") == 0;
}

static int make_placeholders(struct action *a)
{
    int rc = vm_definition(&vm.domain, &a->error);

    (void)umask(0);
    for (xmlNode *n = rc == RC_OK ? first_entry() : NULL; n != NULL && rc == RC_OK;
         n = xmlNextElementSibling(n)) {
        rc = is_volume(n) ? check_volume(n, &a->error) : make_image(n, &a->error);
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
        "prepares for a VM that arrives before its exclusive volume: checks that this node can read "
        "the volume's device, and creates placeholders for the VM's images. Called by the libvirt hook.",
    .hangs = "the volume's device",
    .run = make_placeholders,
};

static int remove_placeholders(struct action *a)
{
    int rc = vm_definition(&vm.domain, &a->error);

    for (xmlNode *n = rc == RC_OK ? first_entry() : NULL; n != NULL; n = xmlNextElementSibling(n)) {
        if (is_volume(n) && relative_to(ocf_get("volume_dir"), placeholder_attribute(n, "path")) != NULL) {
            placeholders_remove(placeholder_attribute(n, "path"));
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
