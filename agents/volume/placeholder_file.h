/*
 * placeholder_file.h - empty files that stand in for disk images under the mount point of an exclusive
 * volume, while another node has the volume mounted (D13).
 *
 * Placeholders and their directories are marked with the sticky bit. Linux gives that bit no meaning of
 * its own on a regular file.
 */
#ifndef CLUSTERD_AGENTS_PLACEHOLDER_FILE_H
#define CLUSTERD_AGENTS_PLACEHOLDER_FILE_H

#include <sys/stat.h>
#include <sys/types.h>

bool is_placeholder(const struct stat *st);
/* Whether the process has a placeholder open. */
bool placeholder_is_open(pid_t pid);
/*
 * Opens the directory underneath a volume's mount point. Returns -1 if the directory is missing or
 * something is mounted on it. The descriptor never leads into the volume, even if the volume is mounted
 * later.
 */
int placeholder_open_dir_if_unmounted(const char *mount_point);
/* Deletes all placeholders below a mount point, and returns whether there were any. A QEMU process that
 * has them open is not affected. */
bool placeholders_remove(const char *mount_point);

#endif
