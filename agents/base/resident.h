/*
 * resident.h - lets an agent stay in memory, and run each action in a forked copy of itself.
 *
 * Loading libvirt's libraries costs more than most probes. The resident process opens neither libvirt nor
 * storage. Each copy is a child of clusterd with a process group of its own, as if clusterd had executed the
 * agent. common/resident_protocol.h has the messages.
 */
#ifndef CLUSTERD_AGENTS_RESIDENT_H
#define CLUSTERD_AGENTS_RESIDENT_H

/* Returns run(argc, argv), unless the only argument is RESIDENT_ARGUMENT. Then each copy calls run() with its
 * action and environment, and this function returns when clusterd closes the socket. */
int resident_main(int (*run)(int argc, char **argv), int argc, char **argv);

#endif
