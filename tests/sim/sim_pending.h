/* Edits that cannot start, and the return to a VM's previous definition (D16). */
#ifndef TESTS_SIM_PENDING_H
#define TESTS_SIM_PENDING_H

#include "sim.h"

/* Gives the definition a flaw with a unique number. While there are faults, its starts fail. */
void pending_add_flaw(char *xml, size_t size);
/* Returns that number, or 0. */
uint64_t pending_flaw(const char *xml);
/* Fails the start of a flawed definition, or notes that it runs. Returns true if the start has failed. */
bool pending_fail_start(struct agent *a);
/* In one seed of four: edits a running VM, or ends the guest of a VM that has a flawed edit. */
void pending_draw_command(void);
/* Checks the VM in the newest state. check_definition() finds disks that were moved and deleted. */
void pending_check(const struct state *st, struct vm_world *w, const struct vm *vm);

#endif
