/*
 * device_section.h - the section `device` of corosync.conf's section `quorum`, as text: by it corosync counts
 * the disk witness (A12). All else in the file stays as it is. Source: corosync.conf(5).
 *
 * corosync takes it in and out at a reload, without a restart. With an even number of nodes it needs the same
 * number of votes with it as without it, so it does no harm that some nodes have it a little earlier.
 */
#ifndef CLUSTERD_ADAPTERS_DEVICE_SECTION_H
#define CLUSTERD_ADAPTERS_DEVICE_SECTION_H

#include "common/buf.h"
#include "common/err.h"

#define QUORUM_DEVICE "clusterd" /* its model, and the name that clusterd votes by */

/*
 * Appends the file's text with our device, or without it. One that is there keeps its lines. RC_BAD_INPUT:
 * the braces do not match, or there is no section `quorum` to have it; RC_REFUSED: it has another device;
 * RC_NO_MEMORY.
 */
int device_section_edit(const char *text, bool wanted, struct buf *out, struct err *err);

#endif
