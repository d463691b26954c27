/* cloud_init.h - builds what cloud-init reads in a new VM, from the options --user, --ssh-key and
 * --user-data. */
#ifndef CLI_CLOUD_INIT_H
#define CLI_CLOUD_INIT_H

#include "vm/new_disks.h"

/* Whether any of these options was given. */
bool cloud_init_is_requested(const struct cli *c);
/* Whether the file is an ISO image with cloud-init's label. */
bool cloud_init_is_image(const char *path);
/* Requests the image for the CD drive `target`. If no option was given, the user data comes from the image
 * `earlier`, unless that is NULL. Returns 0, or the code of the printed error. */
int cloud_init_add_image(struct new_disks *n, const char *target, const char *earlier);

/* Returns the public keys in a file like authorized_keys, as an array owned by the caller; NULL with err set.
 * The error never quotes the file. */
struct json_object *cloud_init_parse_ssh_keys(const char *text, size_t length, struct err *err);

#endif
