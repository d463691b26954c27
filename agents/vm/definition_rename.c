/*
 * definition_rename.c - after a storage migration has copied a VM's files, puts their new paths into the
 * VM's definition and snapshot metadata.
 *
 * The new snapshot metadata goes to a separate ".moved" file, which becomes valid once the VM's definition
 * has one of the new paths.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/rc.h"
#include "disk/image.h"
#include "domain/rename.h"
#include "vm/definition.h"
#include "vm/snapshot_file.h"
#include "vm/vm.h"

/* ---- the snapshots ---- */

static int rename_paths_in_snapshots(struct snapshot_list *k, const char *const *from_to_paths, size_t n,
                                     struct err *e)
{
    for (size_t i = 0; i < k->n; i++) {
        char *xml = rename_paths_in_xml(k->item[i].xml, from_to_paths, n, e);

        if (xml == NULL) {
            return RC_NO_MEMORY;
        }
        free(k->item[i].xml);
        k->item[i].xml = xml;
    }
    return RC_OK;
}

/* Returns the first TO path in the FROM, TO `from_to_paths` that is a disk in the definition
 * `new_definition`, or NULL if there is none. */
static const char *find_copied_disk_path(const struct domain *new_definition,
                                         const char *const *from_to_paths, size_t n)
{
    for (size_t i = 1; i < n; i += 2) {
        if (snapshots_definition_has_disk(new_definition, from_to_paths[i], strlen(from_to_paths[i]))) {
            return from_to_paths[i];
        }
    }
    return NULL;
}

/*
 * Writes snapshot metadata that names the copies. It becomes valid when the VM gets the definition
 * `new_definition`. pairs holds n paths in FROM, TO pairs.
 */
static int write_snapshot_metadata_for_copies(const struct domain *new_definition,
                                              const char *const *from_to_paths, size_t n, struct err *e)
{
    const char *copy = find_copied_disk_path(new_definition, from_to_paths, n);
    char from[PATH_MAX], to[PATH_MAX];
    CLEANUP(snapshot_list_fini) struct snapshot_list k = {.n = 0};
    int rc;

    if (copy == NULL || !snapshots_file_path(new_definition, ocf_get("volume_dir"), to)) {
        return RC_OK;
    }
    rc = snapshots_find_file(&vm.domain, ocf_get("volume_dir"), SEARCH_ALL_VOLUMES, from)
             ? snapshots_read_metadata(from, &vm.domain, &k, e)
             : RC_OK;
    rc = rc == RC_OK ? rename_paths_in_snapshots(&k, from_to_paths, n, e) : rc;
    if (rc == RC_OK && (k.n > 0 || access(to, F_OK) == 0)) { /* an empty list must replace a stale file */
        rc = snapshots_write_moved_metadata(to, copy, &k, e);
    }
    return rc;
}

int snapshots_rename_disk_paths(const char *const *from_to_paths, size_t n, struct err *e)
{
    CLEANUP(domain_fini) struct domain next = {.n_disks = 0};
    AUTO_FREE char *xml = rename_paths_in_xml(vm.domain.xml, from_to_paths, n, e);
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the VM's definition", &next, e) : RC_NO_MEMORY;

    return rc == RC_OK ? write_snapshot_metadata_for_copies(&next, from_to_paths, n, e) : rc;
}

/* ---- the definition ---- */

/* Appends a "below:" line for each backing file that only the image headers name, not the definition. */
static int list_backing_files(const struct domain *d, struct buf *images)
{
    char path[PATH_MAX], format[32], line[PATH_MAX + 16];
    struct image_backing b;
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        bool said = i + 1 < d->n_disks && d->disks[i + 1].below > 0;

        (void)snprintf(path, sizeof path, "%s", said || d->disks[i].below > 0 ? "" : d->disks[i].source);
        (void)snprintf(format, sizeof format, "%s", *d->disks[i].format ? d->disks[i].format : "raw");
        for (int depth = 0; *path == '/' && depth < DOMAIN_DISKS_MAX && rc == RC_OK; depth++) {
            rc = image_read_backing_info(path, format, &b);
            (void)snprintf(path, sizeof path, "%s", b.backing);
            (void)snprintf(format, sizeof format, "%s", b.format);
            if (rc == RC_OK && *path) {
                buf_raw(images, line, (size_t)snprintf(line, sizeof line, "below: %s\n", path));
            }
        }
    }
    return rc;
}

/* Replaces d with a definition that has the new paths, and lists its images. */
static int rename_files_in_definition(struct domain *d, const char *const *from_to_paths, size_t n,
                                      struct _xmlNode *const *new_disk_elements, struct buf *images,
                                      struct err *e)
{
    AUTO_FREE char *xml = rename_moved_disks_in_xml(d->xml, from_to_paths, n, new_disk_elements, e);
    int rc = xml != NULL ? RC_OK : RC_NO_MEMORY;

    domain_fini(d);
    rc = rc == RC_OK ? domain_load(xml, strlen(xml), "the VM's definition", d, e) : rc;
    if (rc == RC_OK) {
        domain_list_files_needed_to_start(d, ocf_bool("whole"), images);
        rc = list_backing_files(d, images) == RC_OK ? RC_OK
                                                    : err_set(e, RC_IO, "cannot read the VM's disk images");
    }
    return rc;
}

int vm_report_renamed_files(const char *const *from_to_paths, size_t n,
                            struct _xmlNode *const *new_disk_elements, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    CLEANUP(domain_fini) struct domain next = {.n_disks = 0};
    CLEANUP(follow_fini) struct follow f = {.whole = ocf_bool("whole")};
    int rc = definition_load(&d, &next, e);

    rc = rc == RC_OK ? rename_files_in_definition(&d, from_to_paths, n, new_disk_elements, &f.images, e) : rc;
    rc = rc == RC_OK && next.tree != NULL
             ? rename_files_in_definition(&next, from_to_paths, n, new_disk_elements, &f.next_images, e)
             : rc;
    rc = rc == RC_OK ? write_snapshot_metadata_for_copies(&d, from_to_paths, n, e) : rc;
    if (rc == RC_OK) {
        ocf_say("moved: %s -> %s%s", from_to_paths[0], from_to_paths[1], n > 2 ? ", …" : "");
        definition_report(&d, &next, &f);
    }
    return rc;
}
