#include "base/guest_agent.h"

#include <stdbool.h>
#include <string.h>

/* Codes of libvirt 11.2. The daemon may be newer than the headers of this build. */
#define ERR_AGENT_COMMAND_TIMEOUT 112
#define ERR_AGENT_COMMAND_FAILED  113

/* "cannot acquire state change lock (held by agent=...)": an earlier request has waited for 30 s or more. */
static bool is_queued(const virError *error)
{
    return error->message != NULL && strstr(error->message, "agent=") != NULL;
}

enum guest_agent_failure guest_agent_failure(const virError *error)
{
    switch (error != NULL ? error->code : VIR_ERR_OK) {
    case ERR_AGENT_COMMAND_FAILED:
        return GUEST_AGENT_REFUSED;
    case VIR_ERR_INTERNAL_ERROR:
        return error->domain == VIR_FROM_QEMU ? GUEST_AGENT_REFUSED : GUEST_AGENT_NOT_KNOWN;
    case ERR_AGENT_COMMAND_TIMEOUT:
    case VIR_ERR_AGENT_UNRESPONSIVE:
    case VIR_ERR_AGENT_UNSYNCED:
        return GUEST_AGENT_NO_REPLY;
    case VIR_ERR_OPERATION_TIMEOUT:
        return is_queued(error) ? GUEST_AGENT_NO_REPLY : GUEST_AGENT_NOT_KNOWN;
    default:
        return GUEST_AGENT_NOT_KNOWN;
    }
}
