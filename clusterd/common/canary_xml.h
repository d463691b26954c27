/*
 * canary_xml.h - the definition of a canary, the small VM of rolling updates, start tests and drills.
 *
 * domain/canary.c builds on it. It is a text because the core, which has no XML parser, adds a drill's
 * canary.
 */
#ifndef CLUSTERD_COMMON_CANARY_XML_H
#define CLUSTERD_COMMON_CANARY_XML_H

/* A format for printf(), whose own conversions take the type of domain and the memory in MiB. */
#define CANARY_XML(name, uuid, elements, devices)                                                            \
    "<domain type='%s'><name>" name "</name><uuid>" uuid "</uuid><memory unit='MiB'>%d</memory>" elements    \
    "<devices>" devices "<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"

#endif
