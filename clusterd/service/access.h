/*
 * access.h - decides whether a client may make a request, from the levels in the command table and the roles
 * in the current state.
 */
#ifndef CLUSTERD_SERVICE_ACCESS_H
#define CLUSTERD_SERVICE_ACCESS_H

#include "service/caller.h"
#include "service/login.h"

#define ACCESS_ALL_VMS "" /* in place of a VM's name */

extern const struct handler role_handlers[]; /* serve_role.c */

enum access_level access_level_of_role(const struct role *r);
bool access_role_allows(const struct role *r, enum access_level level, const char *vm);
/* Whether the client has the level for this VM or, if `vm` is NULL, for at least some VMs. */
bool access_allows(const struct call *c, enum access_level level, const char *vm);
/* Returns 0 if access_allows(). Otherwise returns RC_DENIED, and appends `detail` to the error's message. */
int access_require(struct call *c, enum access_level level, const char *vm, const char *detail);
void access_get_user(const struct call *c, char name[LOGIN_SIZE]);

/* The level that the request's command and arguments need. `reason` may be NULL; it gets the argument that
 * needs more than the command, if there is one. */
enum access_level access_needed_level(const struct call *c, const struct command_arg **reason);
/* The two checks of a request: before its arguments are validated, and afterwards (access_vms.c). */
int access_check_level(struct call *c);
int access_check_vms(struct call *c);
/* Replaces both, and validates the arguments, if caller_has_only_power(). */
int access_check_power(struct call *c);
/* Whether the caller has such a token, and it does not name the VM. */
bool access_power_hides_vm(const struct call *c, const char *vm);

#endif
