#include "move/rom_check.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/program.h"
#include "base/qmp.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/rc.h"

#define LIST_DIRECTORIES_S 10
#define NO_ROM             UINT32_MAX /* the size of a PCI device's ROM that is not mapped */

struct check {
    virDomainPtr dom;
    const char *directories; /* in which QEMU searches, one in each line */
    struct err *error;
};

/* Returns the size of the file that QEMU would load under this name, or 0 if there is none. */
static uint64_t installed_size(const struct check *c, const char *name)
{
    char path[PATH_MAX];
    struct stat st;

    if (*name == '/') {
        return stat(name, &st) == 0 ? (uint64_t)st.st_size : 0;
    }
    for (const char *at = c->directories; *at != '\0'; at += strspn(at, "\n")) {
        int len = (int)strcspn(at, "\n");

        if (snprintf(path, sizeof path, "%.*s/%s", len, at, name) < PATH_MAX && stat(path, &st) == 0) {
            return (uint64_t)st.st_size;
        }
        at += len;
    }
    return 0;
}

/* QEMU rounds the size of an option ROM up to a power of two. */
static int check_file(const struct check *c, const char *name, uint64_t loaded_size, bool is_rounded)
{
    uint64_t size;

    if (*name == '\0' || loaded_size == 0 || loaded_size == NO_ROM) {
        return RC_OK;
    }
    size = installed_size(c, name);
    if (size == loaded_size || (is_rounded && size < loaded_size && size > loaded_size / 2)) {
        return RC_OK;
    }
    return err_set(c->error, RC_REFUSED,
                   "the firmware file '%s' %s since the VM started, so a new QEMU could not load its state",
                   name, size == 0 ? "was removed" : "has changed in size");
}

static struct json_object *get_property(const struct check *c, const char *path, const char *property)
{
    struct json_object *value = NULL;

    (void)qmp_call_domain(c->dom, "qom-get", qmp_build_object("path:s property:s", path, property), &value,
                          NULL);
    return value;
}

static int check_option_rom(const struct check *c, const char *device)
{
    AUTO_JSON struct json_object *file = NULL;
    AUTO_JSON struct json_object *size = NULL;
    char path[300];

    (void)snprintf(path, sizeof path, "/machine/peripheral/%s", device);
    file = get_property(c, path, "romfile");
    if (!json_object_is_type(file, json_type_string) || json_object_get_string_len(file) == 0) {
        return RC_OK;
    }
    size = get_property(c, path, "romsize");
    return check_file(c, json_object_get_string(file), json_object_get_uint64(size), true);
}

static int check_option_roms(const struct check *c)
{
    AUTO_JSON struct json_object *devices = NULL;
    int rc = RC_OK;

    (void)qmp_call_domain(c->dom, "qom-list", qmp_build_object("path:s", "/machine/peripheral"), &devices,
                          NULL);
    for (size_t i = 0; i < list_length(devices) && rc == RC_OK; i++) {
        rc = check_option_rom(c, qmp_get_member_text(json_object_array_get_idx(devices, i), "name"));
    }
    return rc;
}

static int check_bios(const struct check *c)
{
    AUTO_JSON struct json_object *file = get_property(c, "/machine", "firmware");
    AUTO_JSON struct json_object *size = get_property(c, "/machine/unattached/pc.bios[0]", "size");

    if (!json_object_is_type(file, json_type_string)) {
        return RC_OK;
    }
    return check_file(c, json_object_get_string(file), json_object_get_uint64(size), false);
}

static int check_uefi(const struct check *c)
{
    AUTO_JSON struct json_object *nodes = NULL;

    (void)qmp_call_domain(c->dom, "query-named-block-nodes", qmp_build_object("flat:b", true), &nodes, NULL);
    for (size_t i = 0; i < list_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);

        if (strcmp(qmp_get_member_text(node, "node-name"), "libvirt-pflash0-storage") == 0) {
            return check_file(c, qmp_get_member_text(node, "file"),
                              json_object_get_uint64(qmp_get_member(node, "image.virtual-size")), false);
        }
    }
    return RC_OK;
}

int rom_check_files_still_fit(virDomainPtr dom, const struct domain *live, struct err *e)
{
    const char *const list[] = {live->emulator, "-L", "help", NULL};
    CLEANUP(buf_fini) struct buf directories = BUF_INIT;
    struct check c = {.dom = dom, .error = e};
    int status;

    if (program_capture_with_timeout(list, LIST_DIRECTORIES_S, &directories, &status, e) != RC_OK) {
        err_wrap(e, "a new QEMU would not start on this host");
        return e->rc;
    }
    buf_u8(&directories, 0);
    if (directories.failed) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    c.directories = (const char *)directories.data;
    if (check_option_roms(&c) != RC_OK || check_bios(&c) != RC_OK) {
        return RC_REFUSED;
    }
    return check_uefi(&c);
}
