/*
 * device_section.h - edits the `quorum { device { } }` section of corosync.conf, which makes corosync
 * count the disk witness (A12). The rest of the file is unchanged. Source: corosync.conf(5).
 *
 * corosync adds or removes the device at a reload, without a restart. With an even number of nodes, quorum
 * needs the same number of votes with or without the device, so the nodes need not reload simultaneously.
 */
#ifndef CLUSTERD_ADAPTERS_DEVICE_SECTION_H
#define CLUSTERD_ADAPTERS_DEVICE_SECTION_H

#include "common/buf.h"
#include "common/err.h"

#define QUORUM_DEVICE "clusterd" /* the quorum device's `model` and registered name */

/*
 * Appends the corosync.conf in `conf_text` to `out`. If `add`, adds clusterd's device section unless it
 * exists; otherwise removes it. Returns RC_BAD_INPUT if the braces are unbalanced or the `quorum` section
 * is missing, RC_REFUSED if another device is configured, or RC_NO_MEMORY.
 */
int device_section_set_disk_witness(const char *conf_text, bool add, struct buf *out, struct err *err);

#endif
