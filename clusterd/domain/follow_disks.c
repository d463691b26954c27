/*
 * follow_disks.c - updates a definition for disks that have new images or media, or were attached or
 * detached.
 */
#include "domain/follow_impl.h"

#include <string.h>

#include "domain/firmware.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

static bool is_cdrom_or_floppy(const struct domain_disk *k)
{
    return strcmp(k->device, "cdrom") == 0 || strcmp(k->device, "floppy") == 0;
}

/* ---- disks whose image or backing files have changed ---- */

/* Returns the path of the image at depth `below` in the disk's chain (0: the disk itself), or NULL if d
 * names none. */
static const char *image_at_depth(const struct domain *d, const struct domain_disk *disk, unsigned below)
{
    const struct domain_disk *end = d->disks + d->n_disks;

    for (const struct domain_disk *k = disk; k < end && (k == disk || k->below > 0); k++) {
        if (k->below == below) {
            return k->source;
        }
    }
    return NULL;
}

static bool paths_name_same_image(const struct follow_context *c, const char *was, const char *is)
{
    return strcmp(was, is) == 0 || (c->f->same && *was && *is && c->f->same(was, is));
}

/* Returns true if the running VM's disk has another image or other backing files than the definition's
 * disk. Compares only the images that the definition names. A different path to the same file is not a
 * change. */
static bool backing_chain_has_changed(const struct follow_context *c, const struct domain_disk *disk,
                                      const struct domain_disk *now)
{
    const char *was, *is;

    for (unsigned below = 0; (was = image_at_depth(c->was, disk, below)) != NULL; below++) {
        is = image_at_depth(c->now, now, below);
        if (!paths_name_same_image(c, was, is ? is : "")) {
            return true;
        }
    }
    return false;
}

/* Updates the disk's type, source and format. The backing chain is updated only if the definition lists
 * one; otherwise libvirt reads it from the image. */
static void update_disk_source(struct follow_context *c, const struct domain_disk *disk,
                               const struct domain_disk *now)
{
    const xmlNode *driver = xml_child(disk->node, "driver", false);

    if (strcmp(disk->type, now->type) != 0) {
        xml_edit_set_attribute(&c->edit, disk->node, "type", now->type);
    }
    follow_replace_child(c, disk->node, now->node, "source");
    /* Older XML has <auth> here instead of inside <source>. */
    follow_replace_child(c, disk->node, now->node, "auth");
    if (xml_child(disk->node, "backingStore", false) != NULL) {
        follow_replace_child(c, disk->node, now->node, "backingStore");
    }
    if (driver == NULL) {
        follow_replace_child(c, disk->node, now->node, "driver");
    } else if (strcmp(disk->format, now->format) != 0) {
        xml_edit_set_attribute(&c->edit, driver, "type", *now->format ? now->format : NULL);
    }
}

/* ---- media ---- */

/* Returns true if the disk has a startupPolicy and this host lacks the file, so that libvirt omitted it at
 * the start. */
static bool was_omitted_at_start(const struct follow_context *c, const struct domain_disk *k)
{
    xmlChar *policy = follow_get_attribute(k->source_node, "startupPolicy");
    bool left_out = policy != NULL && c->f->same != NULL && !c->f->same(k->source, k->source);

    xmlFree(policy);
    return left_out;
}

static void change_medium(struct follow_context *c, const struct domain_disk *drive,
                          const struct domain_disk *now)
{
    const xmlNode *driver = xml_child(drive->node, "driver", false);

    if (*now->source != '\0') {
        if (now->file[0] != '\0' || now->dev[0] != '\0') {
            /* The VM was started without this medium, so allow it to start without the medium again. */
            (void)xmlSetProp(now->source_node, X("startupPolicy"), X("optional"));
        }
        update_disk_source(c, drive, now);
    } else {
        follow_replace_child(c, drive->node, NULL, "source");
        follow_replace_child(c, drive->node, NULL, "backingStore");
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
static bool disk_is_ignored(const struct follow_context *c, const struct domain_disk *disk)
{
    return disk->transient || (is_cdrom_or_floppy(disk) && !c->f->whole);
}

static void update_disk_from_live(struct follow_context *c, const struct domain_disk *disk,
                                  const struct domain_disk *into)
{
    const struct domain_disk *now = domain_disk(c->now, disk->target);
    const char *image = *disk->source ? disk->source : "empty";

    if (disk_is_ignored(c, disk) || (now == NULL && !c->f->whole) ||
        ((now == NULL || !*now->source) && was_omitted_at_start(c, disk))) {
        return;
    }
    if (now == NULL) {
        follow_report_change(c, "disk %s detached: %s", disk->target, image);
        xml_edit_remove(&c->edit, into->node);
    } else if (backing_chain_has_changed(c, disk, now) && is_cdrom_or_floppy(disk)) {
        follow_report_change(c, *now->source ? "%s: %s -> %s" : "%s: %s ejected", disk->target, image,
                             now->source);
        change_medium(c, into, now);
    } else if (backing_chain_has_changed(c, disk, now)) {
        bool other = strcmp(disk->source, now->source) != 0;

        follow_report_change(c, other ? "%s: %s -> %s" : "%s: %s for %s", disk->target,
                             other ? disk->source : "different backing files", now->source);
        update_disk_source(c, into, now);
    }
}

/* ---- newly attached disks ---- */

/* Makes a newly attached disk safe in the definition: sets cache='none' if it is writable and cached (C4),
 * and removes <shareable/> unless the pending definition has it too (S8). The running QEMU keeps the old
 * settings until it exits. */
static void apply_disk_safety_rules(const struct follow_context *c, xmlNode *disk,
                                    const struct domain_disk *now)
{
    xmlNode *driver = xml_child(disk, "driver", false), *shareable = xml_child(disk, "shareable", false);

    if (now->writable && !domain_bypasses_cache(now)) {
        if (driver == NULL) {
            driver = xmlNewChild(disk, NULL, X("driver"), NULL);
        }
        (void)xmlSetProp(driver, X("cache"), X("none"));
    }
    if (shareable != NULL && !domain_shares(c->f->admitted, now->source)) {
        xml_remove_element(shareable);
    }
}

static bool element_is_scsi_with_index(const xmlNode *n, const char *element, const char *attribute,
                                       const xmlChar *number)
{
    xmlChar *type = xmlStrEqual(n->name, X(element)) ? follow_get_attribute(n, attribute) : NULL;
    xmlChar *own = follow_get_attribute(n, "index");
    bool is = type != NULL && xmlStrEqual(type, X("scsi")) && (number == NULL || xmlStrEqual(own, number));

    xmlFree(type);
    xmlFree(own);
    return is;
}

/* Returns the domain's SCSI controller with this index (NULL: any index), or NULL if there is none. */
static const xmlNode *find_scsi_controller(const struct domain *d, const xmlChar *number)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", false);

    for (const xmlNode *n = devices ? devices->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && element_is_scsi_with_index(n, "controller", "type", number)) {
            return n;
        }
    }
    return NULL;
}

static bool has_scsi_disks(const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        const xmlNode *target = xml_child(d->disks[i].node, "target", false);

        if (target != NULL && element_is_scsi_with_index(target, "target", "bus", NULL)) {
            return true;
        }
    }
    return false;
}

/* If a newly attached disk is the definition's first SCSI disk, copies its controller from the running VM
 * too. Otherwise libvirt would add a default controller of a different model. */
static void add_scsi_controller_to_definition(struct follow_context *c, const xmlNode *disk)
{
    const xmlNode *target = xml_child(disk, "target", false), *now;
    xmlChar *number = follow_get_attribute(xml_child(disk, "address", false), "controller");

    now = target != NULL && number != NULL && element_is_scsi_with_index(target, "target", "bus", NULL)
              ? find_scsi_controller(c->now, number)
              : NULL;
    if (now != NULL && find_scsi_controller(c->into, number) == NULL && !has_scsi_disks(c->into)) {
        xmlNode *copy = follow_copy_without_runtime_data(now);

        follow_append_device(c, copy);
        xmlFreeNode(copy);
    }
    xmlFree(number);
}

static void add_disk_to_definition(struct follow_context *c, const struct domain_disk *now)
{
    xmlNode *copy = follow_copy_without_runtime_data(now->node),
            *chain = copy ? xml_child(copy, "backingStore", false) : NULL;

    if (chain != NULL) { /* libvirt reads the chain from the image */
        xml_remove_element(chain);
    }
    if (copy != NULL) {
        apply_disk_safety_rules(c, copy, now);
        add_scsi_controller_to_definition(c, copy);
    }
    follow_report_change(c, "disk %s attached: %s", now->target, *now->source ? now->source : "empty");
    follow_append_device(c, copy);
    xmlFreeNode(copy);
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
    for (size_t i = 0; i < c->now->n_disks && c->f->whole; i++) {
        const struct domain_disk *now = &c->now->disks[i];

        if (now->below == 0 && domain_disk(c->was, now->target) == NULL &&
            domain_disk(c->into, now->target) == NULL) {
            add_disk_to_definition(c, now);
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
 * `whole`, read-only disks get the backing files' key "below:", because each host is allowed to have its
 * own copy of them. */
void follow_list_images(const struct domain *d, const struct domain *now, bool whole, struct buf *images)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    append_image_path_line(images, "image: ", firmware_variables_path(d));
    append_image_path_line(images, "image: ", tpm != NULL ? tpm->source : "");
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0) {
            append_image_path_line(
                images, whole && !d->disks[i].writable ? "below: " : "image: ", d->disks[i].source);
        }
        if (d->disks[i].below == 0 && d->disks[i].writable && d->disks[i].shareable) {
            append_image_path_line(images, "shared: ", d->disks[i].source);
            append_image_path_line(images, "reserved: ", d->disks[i].reservations ? d->disks[i].source : "");
        }
    }
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *disk = &d->disks[i], *end = now->disks + now->n_disks;
        const struct domain_disk *k =
            disk->below == 0 && *disk->target && !is_cdrom_or_floppy(disk) && !disk->transient
                ? domain_disk(now, disk->target)
                : NULL;

        for (k = k ? k + 1 : end; k < end && k->below > 0; k++) {
            append_image_path_line(images, "below: ", k->source);
        }
    }
}

void domain_list_images(const struct domain *d, bool whole, struct buf *images)
{
    follow_list_images(d, d, whole, images);
}
