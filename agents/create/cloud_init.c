#include "create/cloud_init.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/files.h"
#include "base/program.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "disk/qemu_img.h"
#include "move/target.h"
#include "volume/lvm.h"

/* User data can hold passwords, so it is kept in memory, where only root can read it. */
#define TEMPORARY "/run/clusterd/cloud-init.XXXXXX"
#define ALIGNMENT 65536

static int run_xorriso(const char *const *args, struct err *e)
{
    int rc = program_run(args, e);

    if (rc == RC_NOT_FOUND) {
        err_hint(e, "install it: apt install xorriso");
    }
    return rc;
}

/* After a storage migration or a failover, the image can be a device or a qcow2 file. */
static int copy_as_raw_file(const char *disk, const char *format, const char *to, struct err *e)
{
    AUTO_FREE char *source = target_build_qemu_filename(disk, (struct slice){0, 0}, e);
    const struct qemu_img_convert copy = {
        .source = source, .source_format = format, .target = to, .target_format = "raw", .force_share = true};
    bool activated = false;
    int rc;

    if (source == NULL) {
        return e->rc;
    }
    rc = target_activate_logical_volume(disk, &activated, e);
    if (rc == RC_OK) {
        rc = qemu_img_convert(&copy, e);
    }
    if (activated) {
        (void)lvm_volume_activate(disk, false, NULL);
    }
    return rc;
}

static int extract_user_data(struct json_object *request, const char *to, struct err *e)
{
    char image[PATH_MAX + 8];
    const char *const args[] = {"xorriso", "-no_rc",   "-osirrox",   "on", "-indev",
                                image,     "-extract", "/user-data", to,   NULL};
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc;

    (void)snprintf(image, sizeof image, "%s.iso", to);
    rc = copy_as_raw_file(get_text(request, "source"), get_text(request, "format"), image, e);
    rc = rc == RC_OK ? run_xorriso(args, e) : rc;
    (void)unlink(image);
    rc = rc == RC_OK ? files_read(to, 1u << 20, &text, e) : rc; /* refuses what is not a regular file */
    if (rc != RC_OK && e->hint[0] == '\0') {
        err_wrap(e, "cannot read the user data in '%s'", get_text(request, "source"));
        err_hint(e, "give the new VM its own with --ssh-key FILE or --user-data FILE");
    }
    return rc;
}

static int write_text(const char *path, const char *text, struct err *e)
{
    return files_replace(path, text != NULL ? text : "", text != NULL ? strlen(text) : 0, 0600, e);
}

/* QEMU cannot migrate a raw image that ends within a block of its storage. */
static int pad_image(const char *path, struct err *e)
{
    struct stat st;

    return stat(path, &st) == 0 && truncate(path, (st.st_size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT) == 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot enlarge '%s': %s", path, strerror(errno));
}

int cloud_init_write_image(struct json_object *request, const char *path, struct err *e)
{
    const char *environment = get_text(request, "ovf_environment");
    const char *label = environment != NULL ? "OVF ENV" : "cidata";
    char dir[] = TEMPORARY, meta[PATH_MAX], user[PATH_MAX], network[PATH_MAX];
    const char *const args[] = {"xorriso", "-no_rc", "-as", "mkisofs", "-quiet", "-V", label,
                                "-J",      "-R",     "-o",  path,      dir,      NULL};
    const char *source = get_text(request, "source");
    int rc;

    if (mkdtemp(dir) == NULL) {
        return err_set(e, RC_IO, "cannot create '%s': %s", dir, strerror(errno));
    }
    (void)snprintf(meta, sizeof meta, "%s/%s", dir, environment != NULL ? "ovf-env.xml" : "meta-data");
    (void)snprintf(user, sizeof user, "%s/user-data", dir);
    (void)snprintf(network, sizeof network, "%s/network-config", dir);
    rc = write_text(meta, environment != NULL ? environment : get_text(request, "meta_data"), e);
    if (rc == RC_OK && environment == NULL) {
        rc = source != NULL ? extract_user_data(request, user, e)
                            : write_text(user, get_text(request, "user_data"), e);
    }
    if (rc == RC_OK && get_text(request, "network_config") != NULL) {
        rc = write_text(network, get_text(request, "network_config"), e);
    }
    rc = rc == RC_OK ? run_xorriso(args, e) : rc;
    rc = rc == RC_OK ? pad_image(path, e) : rc;
    (void)remove(meta);
    (void)remove(user);
    (void)remove(network);
    (void)rmdir(dir);
    return rc;
}
