/*
 * access.h - decides whether a client may make a request, from the levels in the command table and the roles
 * in the current state.
 */
#ifndef CLUSTERD_SERVICE_ACCESS_H
#define CLUSTERD_SERVICE_ACCESS_H

#include "service/caller.h"
#include "service/login.h"

#define ACCESS_ALL_VMS "" /* in place of a VM's name; only a pattern such as "*" matches it */

extern const struct handler role_handlers[]; /* serve_role.c */

bool access_role_allows(const struct role *r, enum access_level level, const char *vm);
/* Whether the client has the level for this VM or, if `vm` is NULL, for at least some VMs. */
bool access_allows(const struct call *c, enum access_level level, const char *vm);
/* Returns 0 if access_allows(). Otherwise returns RC_DENIED, and appends `detail` to the error's message. */
int access_require(struct call *c, enum access_level level, const char *vm, const char *detail);
void access_get_user(const struct call *c, char name[LOGIN_SIZE]);
/* Whether the client is the user in `by`, such as "alice@node1". */
bool access_is_requester(const struct call *c, const char *by);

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
/* Returns RC_DENIED if `vm start` would take the capacity of a queued operation of somebody else's VM. */
int access_check_start_displaces_nothing(struct call *c);

/* ---- access_owner.c: the level own, which the functions above ignore ---- */

/* Whether the client owns the VMs with this name or, if `vm` is NULL, any VMs. */
bool owner_has_vm(const struct call *c, const char *vm);
/* Checks a request that the other levels have denied, and sets c->as_owner. May add defaults to c->args. */
int access_check_owner(struct call *c);
/* Returns 0 unless c->as_owner, and the roles for the argument "vm" lack the network. */
int owner_check_network(struct call *c, const char *network);

#endif
