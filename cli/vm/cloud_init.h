/* cloud_init.h - builds what cloud-init reads in a new VM, from the options --user, --ssh-key,
 * --user-data and --address. */
#ifndef CLI_CLOUD_INIT_H
#define CLI_CLOUD_INIT_H

#include "vm/new_disks.h"
#include "domain/mac.h"

/* Whether any of these options was given. */
bool cloud_init_is_requested(const struct cli *c);
/* Checks those options and their files. Returns 0, or the code of the printed error. */
int cloud_init_check_options(struct cli *c);
/* Whether the drive has an image for cloud-init, from this program or from another one. */
bool cloud_init_is_drive(const struct domain_disk *disk);
/* Checks --address. If it was given, chooses the MAC address by which the guest will recognize its first
 * interface; otherwise writes "". Returns 0, or the code of the printed error. */
int cloud_init_choose_mac(struct cli *c, bool has_interface, char mac[MAC_SIZE]);
/* Requests the image for the drive `target`. Without options for it, the user data comes from the drive
 * `earlier`, unless that is NULL. Returns 0, or the code of the printed error. */
int cloud_init_add_image(struct new_disks *n, const char *target, const struct domain_disk *earlier,
                         const char *mac);
/* The same in two steps, so that a mistake shows before a long download. The first sets out's "user_data". */
int cloud_init_put_user_data(struct cli *c, struct json_object *out);
void cloud_init_add_image_with(struct new_disks *n, const char *target, const char *user_data,
                               const char *mac);

#endif
