/*
 * guest_agent.h - why a request to a guest's agent has failed.
 */
#ifndef CLUSTERD_AGENTS_GUEST_AGENT_H
#define CLUSTERD_AGENTS_GUEST_AGENT_H

#include <libvirt/virterror.h>

enum guest_agent_failure {
    GUEST_AGENT_REFUSED,   /* the agent replied with an error */
    GUEST_AGENT_NO_REPLY,  /* it is not connected or did not reply in time; it may still run the request */
    GUEST_AGENT_NOT_KNOWN, /* the error says nothing about the agent */
};

/* error: from virGetLastError(); may be NULL. */
enum guest_agent_failure guest_agent_failure(const virError *error);

#endif
