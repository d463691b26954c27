/*
 * ownership.h - keeps a running VM's files accessible to its QEMU, and to no other user.
 *
 * libvirt gives a VM's files to QEMU's user when the VM starts, and back to root when its QEMU exits. So a
 * QEMU that exits on one host, as in any migration, takes the files from the QEMU that runs the VM on
 * another host. That QEMU pauses the guest or aborts when it next reopens a file.
 */
#ifndef CLUSTERD_AGENTS_VM_OWNERSHIP_H
#define CLUSTERD_AGENTS_VM_OWNERSHIP_H

#include <sys/types.h>

#include "domain/domain.h"

/* The user that a QEMU process runs as. */
struct file_user {
    bool known;
    uid_t uid;
    gid_t gid;
};

struct file_user ownership_get_user(pid_t qemu);
/* Gives the file to the user, unless the user is unknown or can already write to it. Prints a note after a
 * failure. */
void ownership_repair_file(const char *path, struct file_user user);
/* Does the same for each file that the VM writes to. Those on volumes that the user owns also lose their
 * permissions for others. */
void ownership_repair(const struct domain *d, struct file_user user);

#endif
