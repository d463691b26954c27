/*
 * new_vm.h - the steps that the commands which make a new VM have in common. They read the command's options
 * --start, --priority, --tag and --dry-run.
 *
 * The functions that return an int return 0, or the code of the printed error.
 */
#ifndef CLI_NEW_VM_H
#define CLI_NEW_VM_H

#include "common/name.h"
#include "vm/new_disks.h"

#define NEW_VM_NETWORK_SIZE (NAME_SIZE + 8)

/* Refuses a name that is in use, and otherwise does the same as new_disks_init(). */
int new_vm_begin(struct new_disks *n, struct cli *c, const char *name, const char *volume,
                 const char *near_vm);
/* Checks only the spelling. */
int new_vm_check_name(struct cli *c, const char *name);
/* Writes "bridge:NAME" or "network:NAME" for the operator's NAME, which can also have that form already. For
 * NULL, chooses the network that most VMs use, or else this host's only bridge. For "none", writes "". */
int new_vm_choose_network(const struct new_disks *n, const char *given, char out[NEW_VM_NETWORK_SIZE]);
/* The same without new_vm_check_network(). */
int new_vm_find_network(const struct new_disks *n, const char *given, char out[NEW_VM_NETWORK_SIZE]);
/* Refuses a network that the cluster would refuse only after the disks have been copied. */
int new_vm_check_network(struct cli *c, const char *network);
/* `place` is clusterd's answer to `disks target`, or NULL. The first lists this host's bridges and the
 * networks that VMs use; the caller owns the list. */
struct json_object *new_vm_list_networks(struct json_object *place);
bool new_vm_find_default_network(struct json_object *place, char out[NEW_VM_NETWORK_SIZE]);
/* Completes `spec` with the VM's name, UUID and domain type, creates the disks in n, and adds the VM. */
int new_vm_create(struct new_disks *n, struct domain_spec *spec);
/* The steps of new_vm_create() after new_disks_create(), for a caller that changes `d` between them. */
int new_vm_define(struct new_disks *n, struct domain_spec *spec, struct domain *d);
int new_vm_add_defined(struct new_disks *n, const struct domain *d);

/* ---- the last steps of new_vm_create(), for a VM with another definition ---- */

/* Points the VM's UEFI variables and TPM state to the volume for its files. */
int new_vm_place_firmware(const struct new_disks *n, struct domain *d);
/* Returns a `vm add` request, which has the settings in its member "set". */
struct json_object *new_vm_build_request(const struct new_disks *n, const struct domain *d);
/* Sends the request (taken over), prints the result, and waits for the VM's start. */
int new_vm_add(struct new_disks *n, struct json_object *request);

#endif
