/*
 * follow_disks.c - updates a definition for disks that have new images or media.
 */
#include "domain/follow_impl.h"

#include <string.h>

#include "domain/firmware.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* ---- disks whose image or backing files have changed ---- */

/* Returns the path of the image at depth `depth` in the disk's chain (0: the disk itself), or NULL if d
 * names none. */
static const char *image_at_depth(const struct domain *d, const struct domain_disk *disk, unsigned depth)
{
    const struct domain_disk *end = d->disks + d->n_disks;

    for (const struct domain_disk *k = disk; k < end && (k == disk || k->below > 0); k++) {
        if (k->below == depth) {
            return k->source;
        }
    }
    return NULL;
}

static bool paths_name_same_image(const struct follow_context *c, const char *defined_path,
                                  const char *live_path)
{
    return strcmp(defined_path, live_path) == 0 ||
           (c->f->same && *defined_path && *live_path && c->f->same(defined_path, live_path));
}

static bool needs_secret(const struct domain_disk *image)
{
    return xml_child(image->source_node, "encryption", false) != NULL ||
           xml_child(image->source_node, "auth", false) != NULL;
}

/* libvirt reads a backing chain from the images, but only the XML can say which secrets open them. */
static bool chain_needs_secret(const struct domain *d, const struct domain_disk *disk)
{
    for (const struct domain_disk *k = disk + 1; k < d->disks + d->n_disks && k->below > 0; k++) {
        if (needs_secret(k)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the running VM's disk has another image or other backing files than the definition's
 * disk. Compares only the images that the definition names. A different path to the same file is not a
 * change. */
static bool backing_chain_has_changed(const struct follow_context *c, const struct domain_disk *defined_disk,
                                      const struct domain_disk *live_disk)
{
    const char *was, *is;

    for (unsigned below = 0; (was = image_at_depth(c->was, defined_disk, below)) != NULL; below++) {
        is = image_at_depth(c->now, live_disk, below);
        if (!paths_name_same_image(c, was, is ? is : "")) {
            return true;
        }
    }
    return chain_needs_secret(c->now, live_disk) && !chain_needs_secret(c->was, defined_disk);
}

/* Updates everything that describes the disk's images. The backing chain is stored only if the definition
 * lists one, or if it needs a secret. */
static void update_disk_source(struct follow_context *c, const struct domain_disk *disk_to_update,
                               const struct domain_disk *live_disk)
{
    const xmlNode *driver = xml_child(disk_to_update->node, "driver", false);

    if (strcmp(disk_to_update->type, live_disk->type) != 0) {
        xml_edit_set_attribute(&c->edit, disk_to_update->node, "type", live_disk->type);
    }
    follow_replace_child_with_live(c, disk_to_update->node, live_disk->node, "source");
    /* Older XML has these two here instead of inside <source>. */
    follow_replace_child_with_live(c, disk_to_update->node, live_disk->node, "encryption");
    follow_replace_child_with_live(c, disk_to_update->node, live_disk->node, "auth");
    if (xml_child(disk_to_update->node, "backingStore", false) != NULL ||
        chain_needs_secret(c->now, live_disk)) {
        follow_replace_child_with_live(c, disk_to_update->node, live_disk->node, "backingStore");
    }
    if (driver == NULL) {
        follow_replace_child_with_live(c, disk_to_update->node, live_disk->node, "driver");
    } else if (strcmp(disk_to_update->format, live_disk->format) != 0) {
        xml_edit_set_attribute(&c->edit, driver, "type", *live_disk->format ? live_disk->format : NULL);
    }
}

/* ---- media ---- */

/* Returns true if the disk has a startupPolicy and this host lacks the file, so that libvirt omitted it at
 * the start. */
static bool optional_disk_was_omitted_at_start(const struct follow_context *c, const struct domain_disk *k)
{
    xmlChar *policy = follow_get_attribute(k->source_node, "startupPolicy");
    bool left_out = policy != NULL && c->f->same != NULL && !c->f->same(k->source, k->source);

    xmlFree(policy);
    return left_out;
}

static const struct domain_disk *disk_of_element(const struct domain *d, const xmlNode *element)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].node == element) {
            return &d->disks[i];
        }
    }
    return NULL;
}

bool follow_disk_was_omitted_at_start(const struct follow_context *c, const xmlNode *device)
{
    const struct domain_disk *disk = disk_of_element(c->was, device);

    return disk != NULL && optional_disk_was_omitted_at_start(c, disk);
}

static void update_drive_medium_from_live(struct follow_context *c, const struct domain_disk *drive,
                                          const struct domain_disk *live_drive)
{
    const xmlNode *driver = xml_child(drive->node, "driver", false);

    if (*live_drive->source != '\0') {
        if (live_drive->file[0] != '\0' || live_drive->dev[0] != '\0') {
            /* The VM was started without this medium, so allow it to start without the medium again. */
            (void)xmlSetProp(live_drive->source_node, X("startupPolicy"), X("optional"));
        }
        update_disk_source(c, drive, live_drive);
    } else {
        follow_replace_child_with_live(c, drive->node, NULL, "source");
        follow_replace_child_with_live(c, drive->node, NULL, "backingStore");
        if (strcmp(drive->type, "file") != 0) {
            xml_edit_set_attribute(&c->edit, drive->node, "type", "file");
        }
        if (driver != NULL && strcmp(drive->format, "raw") != 0 && *drive->format) {
            xml_edit_set_attribute(&c->edit, driver, "type", "raw");
        }
    }
}

/* ---- updating the disks that are already in the definition ---- */

/* Returns true if changes to this disk are not copied to the definition: it is <transient/>, and so runs
 * on a temporary overlay, or it is a CD-ROM or floppy drive and only disk images are being compared. */
static bool disk_changes_are_ignored(const struct follow_context *c, const struct domain_disk *disk)
{
    return disk->transient || (domain_disk_is_removable(disk) && !c->f->whole);
}

static void update_disk_from_live(struct follow_context *c, const struct domain_disk *baseline_disk,
                                  const struct domain_disk *disk_to_update)
{
    const struct domain_disk *now = domain_disk(c->now, baseline_disk->target);
    const char *image = *baseline_disk->source ? baseline_disk->source : "empty";

    if (now == NULL || disk_changes_are_ignored(c, baseline_disk) ||
        (!*now->source && optional_disk_was_omitted_at_start(c, baseline_disk)) ||
        !backing_chain_has_changed(c, baseline_disk, now)) {
        return;
    }
    if (domain_disk_is_removable(baseline_disk)) {
        follow_report_change(c, *now->source ? "%s: %s -> %s" : "%s: %s ejected", baseline_disk->target,
                             image, now->source);
        update_drive_medium_from_live(c, disk_to_update, now);
    } else {
        bool other = strcmp(baseline_disk->source, now->source) != 0;

        follow_report_change(c, other ? "%s: %s -> %s" : "%s: %s for %s", baseline_disk->target,
                             other ? baseline_disk->source : "different backing files", now->source);
        update_disk_source(c, disk_to_update, now);
    }
}

/* ---- newly attached disks ---- */

/* Makes a newly attached disk safe in the definition: sets cache='none' if it is writable and cached (C4),
 * and removes <shareable/> unless the pending definition has it too (S8). The running QEMU keeps the old
 * settings until it exits. */
static void force_safe_cache_mode_and_sharing(const struct follow_context *c, xmlNode *new_element,
                                              const struct domain_disk *live_disk)
{
    xmlNode *driver = xml_child(new_element, "driver", false),
            *shareable = xml_child(new_element, "shareable", false);

    if (live_disk->writable && !domain_bypasses_cache(live_disk)) {
        if (driver == NULL) {
            driver = xmlNewChild(new_element, NULL, X("driver"), NULL);
        }
        (void)xmlSetProp(driver, X("cache"), X("none"));
    }
    if (shareable != NULL && !domain_shares(c->f->admitted, live_disk->source)) {
        xml_remove_element(shareable);
    }
}

void follow_adapt_attached_disk(const struct follow_context *c, xmlNode *copy, const xmlNode *live_disk)
{
    const struct domain_disk *disk = disk_of_element(c->now, live_disk);

    if (disk == NULL) {
        return;
    }
    if (!chain_needs_secret(c->now, disk)) {
        xml_remove_first_child_named(copy, "backingStore");
    }
    force_safe_cache_mode_and_sharing(c, copy, disk);
}

void follow_live_disk_changes(struct follow_context *c)
{
    for (size_t i = 0; i < c->was->n_disks; i++) {
        const struct domain_disk *disk = &c->was->disks[i];
        const struct domain_disk *into =
            disk->below == 0 && *disk->target ? domain_disk(c->into, disk->target) : NULL;

        /* If the pending definition has replaced or removed this disk, the owner's edit wins. */
        if (into != NULL && strcmp(into->source, disk->source) == 0) {
            update_disk_from_live(c, disk, into);
        }
    }
}

/* ---- listing the VM's images ---- */

static void append_image_path_line(struct buf *images, const char *key, const char *path)
{
    if (*path) {
        buf_raw(images, key, strlen(key));
        buf_raw(images, path, strlen(path));
        buf_raw(images, "\n", 1);
    }
}

/* Lists the files that a host needs to start the VM: firmware files, then disks, then backing files. With
 * `read_only_as_backing`, read-only disks get the backing files' key "below:", because each host is allowed
 * to have its own copy of them. */
void follow_list_files_needed_to_start(const struct domain *d, const struct domain *live,
                                       bool read_only_as_backing, struct buf *images)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    append_image_path_line(images, "image: ", firmware_variables_path(d));
    append_image_path_line(images, "image: ", tpm != NULL ? tpm->source : "");
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0) {
            append_image_path_line(
                images,
                read_only_as_backing && !d->disks[i].writable ? "below: " : "image: ", d->disks[i].source);
        }
        if (d->disks[i].below == 0 && d->disks[i].writable && d->disks[i].shareable) {
            append_image_path_line(images, "shared: ", d->disks[i].source);
            append_image_path_line(images, "reserved: ", d->disks[i].reservations ? d->disks[i].source : "");
        }
    }
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *disk = &d->disks[i], *end = live->disks + live->n_disks;
        const struct domain_disk *k =
            disk->below == 0 && *disk->target && !domain_disk_is_removable(disk) && !disk->transient
                ? domain_disk(live, disk->target)
                : NULL;

        for (k = k ? k + 1 : end; k < end && k->below > 0; k++) {
            append_image_path_line(images, "below: ", k->source);
        }
    }
}

void domain_list_files_needed_to_start(const struct domain *d, bool read_only_as_backing, struct buf *images)
{
    follow_list_files_needed_to_start(d, d, read_only_as_backing, images);
}
