/* clock.h - sets a guest's clock after a pause, through its guest agent (REQ-Q5). */
#ifndef CLUSTERD_AGENTS_CLOCK_H
#define CLUSTERD_AGENTS_CLOCK_H

#include <libvirt/libvirt.h>
#include <stddef.h>

/* Whether a guest agent is connected. */
bool clock_is_settable(virDomainPtr dom);

/* Records how far the running guest's clock is set from this host's. Waits a second at most for the guest. */
void clock_note_offset(virDomainPtr dom);

/* Sets the running guest's clock to this host's time plus that offset, and reads it back. Takes a few seconds
 * at most. `outcome` gets a sentence for the event history, which is empty if the clock was already right. */
void clock_correct(virDomainPtr dom, char *outcome, size_t size);

#endif
