#include "vm/missing_media.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/mount_table.h"
#include "common/rc.h"
#include "domain/xml_edit.h"
#include "domain/spec.h"
#include "domain/xml_read.h"
#include "domain/xpath.h"
#include "volume/mounts.h"
#include "volume/volume.h"

#define X(text) ((const xmlChar *)(text))

/* Whether the first absent part of the path lies in a directory of the volume. Behind a symbolic link, the
 * file might be on other storage, which is merely offline. */
static bool is_absent_without_links(const char *path, size_t volume_length)
{
    char part[PATH_MAX];
    struct stat st;

    for (size_t end = volume_length; path[end] != '\0';) {
        end += 1 + strcspn(path + end + 1, "/");
        (void)snprintf(part, sizeof part, "%.*s", (int)end, path);
        files_look_anew(part);
        if (lstat(part, &st) < 0) {
            return errno == ENOENT;
        }
        if (S_ISLNK(st.st_mode)) {
            return false;
        }
    }
    return false;
}

bool volume_lacks_file(const char *volume_dir, const char *path)
{
    char volume[PATH_MAX], marker[PATH_MAX];

    if (!volume_mount_point_of(volume_dir, path, volume) || access(path, F_OK) == 0) {
        return false;
    }
    (void)snprintf(marker, sizeof marker, "%.4000s/.clusterd", volume);
    return mounts_at(volume) == 1 && is_absent_without_links(path, strlen(volume)) &&
           access(marker, F_OK) == 0;
}

bool volume_is_unmounted(const char *volume_dir, const char *path)
{
    char volume[PATH_MAX], real[PATH_MAX];

    if (!volume_mount_point_of(volume_dir, path, volume)) {
        return false;
    }
    mounts_resolve(volume, real, sizeof real);
    return mounts_at(real) == 0;
}

bool volume_will_be_mounted_for(const struct domain *d, const char *volume_dir, const char *path)
{
    char volume[PATH_MAX];

    for (size_t i = 0; i < d->n_disks; i++) {
        if (volume_mount_point_of(volume_dir, d->disks[i].source, volume) &&
            path_below_directory(path, volume) != NULL) {
            return volume_is_unmounted(volume_dir, path);
        }
    }
    return false;
}

/* Without its data, cloud-init resets the guest's host keys and network. A deleted image has no label to
 * read, so the images of other tools are recognized by their usual names. */
static bool holds_cloud_init_data(const struct domain_disk *drive)
{
    static const char *const names[] = {"cloudinit",   "cloud-init",   "cloud_init",  "cidata",    "nocloud",
                                        "/seed.",      "-seed.",       "_seed.",      "user-data", "userdata",
                                        "configdrive", "config-drive", "disk.config", "commoninit"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasestr(strrchr(drive->file, '/'), names[i]) != NULL) {
            return true;
        }
    }
    return spec_is_cloud_init_drive(drive);
}

bool missing_media_includes(const struct domain_disk *drive, const char *volume_dir)
{
    AUTO_XML_TEXT xmlChar *policy = NULL;

    if (drive->below > 0 || !domain_disk_is_removable(drive) || drive->writable || drive->file[0] != '/') {
        return false;
    }
    policy = xmlGetNoNsProp(drive->source_node, X("startupPolicy"));
    return (policy == NULL || xmlStrEqual(policy, X("optional"))) && !holds_cloud_init_data(drive) &&
           volume_lacks_file(volume_dir, drive->file);
}

static bool matches(const struct domain *d, const char *xpath)
{
    AUTO_XPATH xmlXPathObject *found = xpath_evaluate(d->tree, xpath);

    return found != NULL && xmlXPathCastToBoolean(found);
}

static bool is_in_boot_order(const struct domain *d, const struct domain_disk *disk)
{
    if (matches(d, "/domain/devices/*/boot")) {
        return xml_child(disk->node, "boot", false) != NULL;
    }
    if (strcmp(disk->device, "cdrom") == 0) {
        return matches(d, "/domain/os/boot[@dev='cdrom']");
    }
    if (strcmp(disk->device, "floppy") == 0) {
        return matches(d, "/domain/os/boot[@dev='fd']");
    }
    return matches(d, "/domain/os/boot[@dev='hd'] or not(/domain/os/boot)");
}

static bool boots_without_missing_media(const struct domain *d, const char *volume_dir)
{
    for (const struct domain_disk *k = d->disks; k < d->disks + d->n_disks; k++) {
        if (k->below == 0 && k->source[0] != '\0' && !spec_is_cloud_init_drive(k) && is_in_boot_order(d, k) &&
            !missing_media_includes(k, volume_dir)) {
            return true;
        }
    }
    return matches(d, "/domain/os/kernel or /domain/devices/*[not(self::disk)]/boot or "
                      "(/domain/os/boot[@dev='network'] and /domain/devices/interface)");
}

static const struct domain_disk *find_missing_medium(const struct domain *d, const char *volume_dir)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (missing_media_includes(&d->disks[i], volume_dir) && &d->disks[i] != spec_find_address_disk(d)) {
            return &d->disks[i];
        }
    }
    return NULL;
}

int missing_media_eject(struct domain *d, const char *volume_dir, char what[MISSING_MEDIA_SIZE])
{
    const struct domain_disk *drive;

    what[0] = '\0';
    while ((drive = find_missing_medium(d, volume_dir)) != NULL &&
           boots_without_missing_media(d, volume_dir)) {
        xmlNode *chain = xml_child(drive->node, "backingStore", false);
        size_t length = strlen(what);

        (void)snprintf(what + length, MISSING_MEDIA_SIZE - length,
                       "%simage '%.200s' of drive %.20s does not exist", length > 0 ? "; " : "", drive->file,
                       drive->target);
        xml_remove_element(drive->source_node);
        if (chain != NULL) {
            xml_remove_element(chain);
        }
        if (domain_renew(d) != RC_OK) {
            return RC_NO_MEMORY;
        }
    }
    return RC_OK;
}
