/* disk_images.h - asks the operator before a VM gets a disk image that might be outdated (D10). */
#ifndef CLI_IMAGES_H
#define CLI_IMAGES_H

#include <limits.h>

#include "cli.h"
#include "domain/domain.h"

/* Rewrites the path of a file on one of `volumes` (from `volume list`) that has this type, as all nodes see
 * it. Returns false, and leaves the path alone, for any other file. */
bool images_map_path_to_volume(struct json_object *volumes, const char *type, char path[PATH_MAX]);
/* Rewrites each image path that is below a volume's source directory to the equivalent path below
 * VOLUME_DIR, as the cluster does. Returns 0, or the code of the printed error. */
int images_rewrite_paths_to_volumes(struct cli *c, struct domain *d);
/*
 * Checks whether a VM that is about to be added has outdated disk images; `add_request` is its `vm add`
 * request. Returns the warnings to confirm, as an array of strings owned by the caller. Records in
 * `add_request` the overlay images found, so that the operator is not asked about them again. Images that
 * this host cannot read are checked when the VM starts.
 */
struct json_object *images_collect_staleness_warnings(struct cli *c, struct json_object *add_request);
/* `add_requests` is an array of `vm add` requests. Sets harmless[i] if images_collect_staleness_warnings()
 * would find nothing for that VM. For many VMs this is much faster, because it reads each directory and each
 * image once.
 */
void images_bulk_check_for_staleness(struct cli *c, struct json_object *add_requests, bool *has_no_warnings);
/* Asks the operator to confirm the warnings about outdated images in `reasons`, if there are any; with
 * --yes, only prints them. Returns 0, or RC_REFUSED after printing the error. */
int images_confirm_stale_disk_use(struct cli *c, const char *vm, struct json_object *reasons);

#endif
