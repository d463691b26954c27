#include "reservations.h"

#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"

static bool file_contains(const char *root, const char *path, const char *text)
{
    g_autofree char *full_path = g_strconcat(root, path, NULL);
    g_autofree char *content = NULL;
    size_t len;

    return g_file_get_contents(full_path, &content, &len, NULL) &&
           memmem(content, len, text, strlen(text)) != NULL;
}

static bool is_multipath_device(const char *root, const char *device)
{
    char path[PATH_MAX];
    AUTO_FREE char *real_path = NULL;

    (void)snprintf(path, sizeof path, "%s%s", root, device);
    real_path = realpath(path, NULL);
    if (real_path == NULL) {
        return false;
    }
    (void)snprintf(path, sizeof path, "/sys/class/block%s/dm/uuid", strrchr(real_path, '/'));
    return file_contains(root, path, "mpath-");
}

/* Without this library, qemu-pr-helper sends each command down one path only. */
static bool helper_supports_multipath(const char *root)
{
    return file_contains(root, "/usr/bin/qemu-pr-helper", "libmpathpersist.so") ||
           file_contains(root, "/usr/libexec/qemu-pr-helper", "libmpathpersist.so");
}

static bool had_reservations(const struct domain *previous, const char *device)
{
    for (size_t i = 0; previous != NULL && i < previous->n_disks; i++) {
        if (previous->disks[i].reservations && strcmp(previous->disks[i].source, device) == 0) {
            return true;
        }
    }
    return false;
}

void reservations_refuse_on_multipath(const char *root, const struct domain *d, const struct domain *previous,
                                      struct errs *all)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *disk = &d->disks[i];
        struct err *e;

        if (!disk->reservations || had_reservations(previous, disk->source) ||
            !is_multipath_device(root, disk->source) || helper_supports_multipath(root)) {
            continue;
        }
        e = errs_next(all);
        (void)err_set(
            e, RC_REFUSED,
            "disk '%.32s' uses SCSI reservations on a multipath device, but this host's qemu-pr-helper "
            "lacks multipath support, so the guest would lose the disk when a path fails",
            disk->target);
        err_hint(e, "let the guest log in to the LUN itself, or install a qemu-pr-helper that was built with "
                    "libmpathpersist");
        (void)errs_keep(all, RC_REFUSED);
    }
}

int reservations_check_fence_scsi(const char *root, const char *devices, struct err *err)
{
    g_auto(GStrv) disks = g_strsplit_set(devices, ", ", -1);

    for (char **disk = disks; *disk != NULL; disk++) {
        if (is_multipath_device(root, *disk)) {
            (void)err_set(
                err, RC_REFUSED,
                "'%.100s' is a multipath device, and fence_scsi does not register paths that appear "
                "later",
                *disk);
            err_hint(err, "give each host its own reservation_key in /etc/multipath.conf, then use --agent "
                          "fence_mpath with plug.NODE=KEY");
            return RC_REFUSED;
        }
    }
    return 0;
}
