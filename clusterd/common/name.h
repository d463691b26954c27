/*
 * name.h - what every object of the cluster (a node, a VM, a volume, …) may be called.
 */
#ifndef CLUSTERD_COMMON_NAME_H
#define CLUSTERD_COMMON_NAME_H

#define NAME_SIZE 64 /* with the NUL */

/* True for [A-Za-z0-9][A-Za-z0-9._-]{0,62}. */
bool name_valid(const char *name);

#endif
