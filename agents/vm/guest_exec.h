/* guest_exec.h - requests to QEMU's guest agent, for the programs of application checks and hooks. */
#ifndef CLUSTERD_AGENTS_GUEST_EXEC_H
#define CLUSTERD_AGENTS_GUEST_EXEC_H

#include <json-c/json.h>
#include <libvirt/libvirt.h>

/* Takes `arguments`. Returns the whole reply, which the caller owns and must not trust; it is an empty object
 * if the reply is not JSON. Returns NULL if the request has failed, and libvirt has the error. */
struct json_object *guest_agent_request(virDomainPtr dom, const char *command, struct json_object *arguments);
/* Returns the arguments of guest-exec for a program and its arguments, separated by spaces. */
struct json_object *guest_exec_arguments(const char *command_line);
bool guest_agent_is_connected(virDomainPtr dom);

#endif
