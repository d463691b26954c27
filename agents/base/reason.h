/*
 * reason.h - why something has failed, without what hides it.
 */
#ifndef CLUSTERD_AGENTS_REASON_H
#define CLUSTERD_AGENTS_REASON_H

/*
 * Takes out of a reason, in place, what libvirt and QEMU put before their own: times, the program's name, and
 * whole options in JSON, which are longer than an event's text. "… -blockdev {…}: Could not open 'x': …"
 * becomes "… Could not open 'x': …".
 */
void reason_shorten(char *text);

#endif
