/* devices.h - the extra steps for received replicas whose disks are logical volumes or Ceph images. */
#ifndef CLI_REPLICA_DEVICES_H
#define CLI_REPLICA_DEVICES_H

#include "cli.h"

bool replica_is_on_devices(struct json_object *replica);
/* Whether one of the replica's devices is a disk or backing image of this VM, which can be NULL. */
bool replica_devices_are_used_by_vm(struct json_object *replica, struct json_object *vm);
/* Prepares the action `take-over`: removes the test VMs that use the replica's devices, and completes
 * `request`. Does nothing for a replica that consists of files. */
void replica_devices_prepare_failover(struct cli *c, struct json_object *replica,
                                      struct json_object *request);
/* Whether the arguments of `site accept` name other volumes than the site's entry in `site list`. */
bool replica_devices_site_volumes_change(struct json_object *site, struct json_object *args);
/* Refuses to change the volumes of a site, or to remove it, while it has replicas on devices, because these
 * would be left behind. `site` is its entry in `site list`. Returns 0, or sets err. */
int replica_devices_check_site_has_none(struct json_object *site, struct err *err);

#endif
