/*
 * disk_images.h - asks the operator before a VM gets a disk that is not its newest state (D10).
 */
#ifndef CLI_IMAGES_H
#define CLI_IMAGES_H

#include "cli.h"
#include "domain/domain.h"

/* Names the images below a volume's source by the volume's own path, as the cluster does. 0, or the code of
 * the printed error. */
int images_name(struct cli *c, struct domain *d);
/*
 * Checks the disks of a domain that is about to be added, whose request `vm add` is args. Returns the reasons
 * to ask, as an array of texts owned by the caller. Adds to args the overlays that need no second question.
 * What this host cannot read is checked when the VM starts.
 */
struct json_object *images_objections(struct cli *c, struct json_object *args);
/* adds: an array of such args. Sets harmless[i] if images_objections() would find nothing for that VM. For
 * many VMs this is much faster, because it reads each directory and each image once. */
void images_screen(struct cli *c, struct json_object *adds, bool *harmless);
/* Asks about the reasons, if there are any; with --yes it prints them. 0, or RC_REFUSED with the error
 * printed.
 */
int images_confirm(struct cli *c, const char *vm, struct json_object *reasons);

#endif
