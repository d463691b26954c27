/*
 * role.h - a role gives the members of a group of users an access level. The core only stores roles;
 * service/access.c checks requests against them.
 */
#ifndef CLUSTERD_CORE_ROLE_H
#define CLUSTERD_CORE_ROLE_H

#include "core/objects/field.h"
#include "core/state.h"

#define ROLES_MAX       128
#define ROLE_GROUP_SIZE 256
#define ROLE_VMS_SIZE   2048
#define ROLE_LEVELS     "view|operate|admin"

/* The position in ROLE_LEVELS. Unlike in enum access_level, zero grants the least. */
enum role_level { ROLE_LEVEL_VIEW, ROLE_LEVEL_OPERATE, ROLE_LEVEL_ADMIN, ROLE_LEVEL_COUNT };

struct role {
    char name[NAME_SIZE];
    char group[ROLE_GROUP_SIZE]; /* a name, which each node resolves */
    uint32_t level;              /* enum role_level */
    char vms[ROLE_VMS_SIZE];     /* patterns, such as "web*,db1"; empty: all VMs */
};

extern const struct object_type role_type;

struct apply;

/* NULL if there is none. */
struct role *state_role(const struct state *s, const char *name);
/* Takes the role, whose name must be new. RC_NO_MEMORY leaves it with the caller. */
int state_add_role(struct state *s, struct role *r);
int cmd_role_add(struct apply *a);
int cmd_role_remove(struct apply *a);

#endif
