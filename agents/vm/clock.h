/*
 * clock.h - the guest's clock, which stood still with the VM.
 */
#ifndef CLUSTERD_AGENTS_CLOCK_H
#define CLUSTERD_AGENTS_CLOCK_H

#include <libvirt/libvirt.h>

/* Has the guest agent of a VM that was restored, and runs again, set the guest's clock (REQ-Q5), and says how
 * far it was behind. It takes seconds at most; a guest without an agent that answers is left as it is. */
void clock_set(virDomainPtr dom);

#endif
