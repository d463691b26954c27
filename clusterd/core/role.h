/*
 * role.h - a role gives an access level to the members of a group of users, and to its tokens. The core
 * stores roles and enforces their quotas (quota.h); service/access.c checks requests against them.
 */
#ifndef CLUSTERD_CORE_ROLE_H
#define CLUSTERD_CORE_ROLE_H

#include "core/objects/field.h"
#include "core/state.h"

#define ROLES_MAX       128
#define ROLE_GROUP_SIZE 256
#define ROLE_VMS_SIZE   2048
#define ROLE_LIST_SIZE  1024
#define ROLE_LEVELS     "view|operate|admin|own"
#define OWN_LEVEL       11 /* the feature level of the level own, and of roles without a group */

/* The position in ROLE_LEVELS. Unlike in enum access_level, zero grants the least. */
enum role_level { ROLE_LEVEL_VIEW, ROLE_LEVEL_OPERATE, ROLE_LEVEL_ADMIN, ROLE_LEVEL_OWN, ROLE_LEVEL_COUNT };

struct role {
    char name[NAME_SIZE];
    char group[ROLE_GROUP_SIZE]; /* a name, which each node resolves; empty: only tokens have the role */
    uint32_t level;              /* enum role_level */
    char vms[ROLE_VMS_SIZE];     /* patterns, such as "web*,db1"; empty: all VMs */
    /* Only with the level own: lists of names, and quotas, where 0 means unlimited. */
    char templates[ROLE_LIST_SIZE], networks[ROLE_LIST_SIZE], volumes[ROLE_LIST_SIZE];
    uint64_t memory, disk; /* bytes */
    uint32_t cpus;
};

extern const struct object_type role_type;

struct apply;

/* `patterns` is a list such as "web*,db?". */
bool patterns_match(const char *patterns, const char *name);
bool role_covers_vm(const struct role *r, const char *vm);

/* NULL if there is none. */
struct role *state_role(const struct state *s, const char *name);
/* Takes the role, whose name must be new. RC_NO_MEMORY leaves it with the caller. */
int state_add_role(struct state *s, struct role *r);
/* Whether an EV_CMD_ROLE_ADD needs the feature level OWN_LEVEL. */
bool role_needs_own_level(const struct event *e);
int cmd_role_add(struct apply *a);
int cmd_role_remove(struct apply *a);

#endif
