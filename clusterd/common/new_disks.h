/* new_disks.h - what clusterctl and its helper program share while they create disks (D14). */
#ifndef CLUSTERD_COMMON_NEW_DISKS_H
#define CLUSTERD_COMMON_NEW_DISKS_H

#define NEW_DISKS_MAX 64

#define NEW_DISKS_ID_LENGTH 8 /* hexadecimal digits; they are part of each file's name */

/* A printf format for the ID. Each process that takes part in a creation holds a shared flock() on it. */
#define NEW_DISKS_LOCK "/run/clusterd/new-disks.%s.lock"

#endif
