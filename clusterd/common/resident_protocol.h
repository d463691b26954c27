/*
 * resident_protocol.h - the messages between clusterd (adapters/runner/resident.h) and a resident agent
 * (agents/base/resident.h).
 *
 * The agent's standard input is a SOCK_SEQPACKET socket. The agent keeps one forked copy of itself waiting
 * there, the spare, which sends its pid_t. clusterd answers with that pid_t, followed by the action and the
 * environment as NUL-terminated strings, and passes the action's standard input, output and error.
 */
#ifndef CLUSTERD_COMMON_RESIDENT_PROTOCOL_H
#define CLUSTERD_COMMON_RESIDENT_PROTOCOL_H

/* Takes the place of the action. A spare overwrites it with its action for ps, so no action is longer. */
#define RESIDENT_ARGUMENT    "--resident-for-probes"
#define RESIDENT_FDS         3
#define RESIDENT_REQUEST_MAX (192 * 1024)

#endif
