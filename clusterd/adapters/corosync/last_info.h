/*
 * last_info.h - keeps corosync's settings for the next daemon of this boot. With them, a daemon can start
 * while corosync is down, and enforce the lease of the VMs that its predecessor left running (S2).
 */
#ifndef CLUSTERD_ADAPTERS_LAST_INFO_H
#define CLUSTERD_ADAPTERS_LAST_INFO_H

#include "adapters/corosync/corosync.h"

/* Stores everything except odd_quorum. Logs a failure. */
void last_info_save(const char *run_dir, const char *boot_id, const struct corosync_info *info);
/* Returns false if no valid settings were saved during this boot. */
bool last_info_load(const char *run_dir, const char *boot_id, struct corosync_info *out);

#endif
