#include "service/access.h"

#include <stdio.h>
#include <string.h>

#include "common/ipc.h"

void access_get_user(const struct call *c, char name[LOGIN_SIZE])
{
    login_get_requester(c->ctx->by, strlen(c->ctx->by), name);
}

bool access_is_requester(const struct call *c, const char *by)
{
    char user[LOGIN_SIZE], requester[LOGIN_SIZE];

    access_get_user(c, user);
    login_get_requester(by, strlen(by), requester);
    return strcmp(user, requester) == 0;
}

/* The level own is not in this order. It counts as operate only for the power of its VMs. */
static enum access_level access_level_of_role(const struct role *r)
{
    return r->level == ROLE_LEVEL_ADMIN  ? ACCESS_ADMIN
           : r->level == ROLE_LEVEL_VIEW ? ACCESS_VIEW
                                         : ACCESS_OPERATE;
}

bool access_role_allows(const struct role *r, enum access_level level, const char *vm)
{
    return access_level_includes(access_level_of_role(r), level) && (vm == NULL || role_covers_vm(r, vm));
}

bool access_allows(const struct call *c, enum access_level level, const char *vm)
{
    const struct state *s = c->view.s;

    if (caller_is_root(c) || (level == ACCESS_VIEW && caller_is_in_group(c, IPC_LOOKERS))) {
        return true;
    }
    if (level == ACCESS_ADMIN && caller_has_only_power(c)) {
        return false;
    }
    for (unsigned i = 0; i < s->roles; i++) {
        const bool counts =
            s->role[i]->level != ROLE_LEVEL_OWN || (caller_has_only_power(c) && level == ACCESS_OPERATE);

        if (counts && caller_has_role(c, s->role[i]) && access_role_allows(s->role[i], level, vm)) {
            return true;
        }
    }
    return false;
}

/* Names a role that has exactly this level, or else the command that adds one. */
static void suggest_role(struct call *c, enum access_level level, const char *vm)
{
    const struct state *s = c->view.s;
    bool has_vm = vm != NULL && vm[0] != '\0';

    for (unsigned i = 0; i < s->roles; i++) {
        const struct role *r = s->role[i];

        if (r->level != ROLE_LEVEL_OWN && r->group[0] != '\0' && access_level_of_role(r) == level &&
            access_role_allows(r, level, vm)) {
            err_hint(c->err, "use sudo, or ask an administrator to add you to the group '%s' (role '%s')",
                     r->group, r->name);
            return;
        }
    }
    err_hint(c->err,
             "use sudo, or ask an administrator for such a role: clusterctl role add NAME --group GROUP "
             "--level %s%s%s",
             access_level_word(level), has_vm ? " --vms " : "", has_vm ? vm : "");
}

int access_require(struct call *c, enum access_level level, const char *vm, const char *detail)
{
    char user[LOGIN_SIZE], scope[NAME_SIZE + 16] = "";

    if (access_allows(c, level, vm)) {
        return 0;
    }
    if (vm != NULL) {
        (void)snprintf(scope, sizeof scope, vm[0] != '\0' ? " for VM '%s'" : " for all VMs%s", vm);
    }
    if (c->token != NULL) {
        return err_set(c->err, RC_DENIED, "role '%s' of token '%s' lacks the level %s%s%s", c->token->role,
                       c->token->name, access_level_word(level), scope, detail);
    }
    access_get_user(c, user);
    (void)err_set(c->err, RC_DENIED, "user '%s' has no role with the level %s%s%s", user,
                  access_level_word(level), scope, detail);
    suggest_role(c, level, vm);
    return RC_DENIED;
}

enum access_level access_needed_level(const struct call *c, const struct command_arg **reason)
{
    enum access_level needed = c->command->level;
    int known = 0;

    EACH_ARG(c->command, a)
    {
        if (a->key == NULL || !json_object_object_get_ex(c->args, a->key, NULL)) {
            continue;
        }
        known++;
        if (!access_level_includes(needed, a->level)) {
            needed = a->level;
            if (reason != NULL) {
                *reason = a;
            }
        }
    }
    return known == json_object_object_length(c->args) ? needed : ACCESS_ADMIN;
}

int access_check_level(struct call *c)
{
    const struct command_arg *reason = NULL;
    enum access_level needed = access_needed_level(c, &reason);
    bool names_vm =
        needed == ACCESS_OPERATE && arg_is_value(arg_get(c, "vm")) && name_valid(arg_text(c, "vm"));
    char detail[TEXT_SIZE] = "";

    if (reason != NULL && strcmp(reason->key, "xml") == 0) { /* many commands fetch it, without any option */
        (void)snprintf(detail, sizeof detail, ", which access to the VM's domain XML requires");
    } else if (reason != NULL && reason->option != NULL) {
        (void)snprintf(detail, sizeof detail, ", which --%s requires", reason->option);
    } else if (reason != NULL && c->command->level == ACCESS_OPERATE) {
        (void)snprintf(detail, sizeof detail, ", which the argument '%s' requires", reason->key);
    }
    return access_require(c, needed, names_vm ? arg_text(c, "vm") : NULL, detail);
}
