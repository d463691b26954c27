/* role.c - applies `role add` and `role remove`. */
#include "core/role.h"

#include <stdlib.h>
#include <string.h>

#include "core/apply/apply.h"
#include "core/token.h"

struct role *state_role(const struct state *s, const char *name)
{
    bool found;
    unsigned at = list_position((void *const *)s->role, s->roles, offsetof(struct role, name), name, &found);

    return found ? s->role[at] : NULL;
}

int state_add_role(struct state *s, struct role *r)
{
    if (list_insert((void ***)(void *)&s->role, s->roles, offsetof(struct role, name), r) != 0) {
        return RC_NO_MEMORY;
    }
    s->roles++;
    return 0;
}

/* After a mismatch, only the last * needs to take one more character. */
static bool pattern_matches(const char *pattern, const char *name)
{
    const char *after_star = NULL, *retry = NULL;

    while (*name != '\0') {
        if (*pattern == '*') {
            after_star = ++pattern;
            retry = name;
        } else if (*pattern == '?' || *pattern == *name) {
            pattern++;
            name++;
        } else if (after_star != NULL) {
            pattern = after_star;
            name = ++retry;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

bool patterns_match(const char *patterns, const char *name)
{
    char pattern[NAME_SIZE];

    while (list_next(&patterns, pattern)) {
        if (pattern_matches(pattern, name)) {
            return true;
        }
    }
    return false;
}

bool role_covers_vm(const struct role *r, const char *vm)
{
    return r->vms[0] == '\0' || patterns_match(r->vms, vm);
}

/* Whether these are names, in which the characters of `extra` may take the place of letters. */
static bool list_is_valid(const char *list, const char *extra)
{
    size_t length = strlen(list);
    char name[NAME_SIZE];

    if (length == 0 || length >= ROLE_VMS_SIZE || list[length - 1] == ',') {
        return false;
    }
    while (list_next(&list, name)) {
        for (char *at = strpbrk(name, extra); at != NULL; at = strpbrk(at, extra)) {
            *at = 'x';
        }
        if (!name_valid(name)) {
            return false;
        }
    }
    return *list == '\0';
}

static int check_patterns(struct apply *a, const struct role *r, const char *patterns)
{
    if (r->level != ROLE_LEVEL_OPERATE && r->level != ROLE_LEVEL_OWN) {
        (void)reject(a, RC_USAGE, "--vms applies only to the levels operate and own, because %s",
                     r->level == ROLE_LEVEL_ADMIN ? "an admin can run any program as root on every node"
                                                  : "the level view shows all VMs");
        advise(a, "use --level operate or --level own, or omit --vms");
        return RC_USAGE;
    }
    if (!list_is_valid(patterns, "*?")) {
        (void)reject(a, RC_USAGE, "'%.100s' is not a valid list of VM patterns", patterns);
        advise(a, "separate VM names with commas and no spaces; * matches any text, and ? one character: "
                  "--vms 'web*,db1'");
        return RC_USAGE;
    }
    return 0;
}

static int check_owner_fields(struct apply *a, const struct role *r)
{
    const char *const lists[] = {r->templates, r->networks, r->volumes};
    bool has_fields = r->memory != 0 || r->cpus != 0 || r->disk != 0;

    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        if (lists[i][0] != '\0' && !list_is_valid(lists[i], lists[i] == r->networks ? ":" : "")) {
            return reject(a, RC_USAGE, "'%.100s' is not a list of names with commas between them", lists[i]);
        }
        has_fields = has_fields || lists[i][0] != '\0';
    }
    if (r->level != ROLE_LEVEL_OWN && has_fields) {
        return reject(a, RC_USAGE, "templates, networks, volumes and quotas apply only to the level own");
    }
    if (r->level == ROLE_LEVEL_OWN && r->vms[0] == '\0') {
        (void)reject(a, RC_USAGE, "the level own needs a pattern for the names of its VMs");
        advise(a, "add one, such as --vms '%s-*'", r->name);
        return RC_USAGE;
    }
    return 0;
}

bool role_needs_own_level(const struct event *e)
{
    const char *group = event_get(e, "group"), *level = event_get(e, "level");

    return group == NULL || group[0] == '\0' || (level != NULL && strcmp(level, "own") == 0);
}

static int read_role(struct apply *a, struct role *r)
{
    const char *patterns = event_get(a->e, "vms");

    text_copy(r->name, sizeof r->name, a->e->subject);
    fields_set_from_event(&role_type, role_type.command, a->e, a->s->level, r);
    if (!name_valid(r->name) || (a->s->level < OWN_LEVEL && role_needs_own_level(a->e))) {
        return reject(a, RC_USAGE, "a role needs a name and a group");
    }
    if (patterns != NULL && check_patterns(a, r, patterns) != 0) {
        return RC_USAGE;
    }
    return check_owner_fields(a, r);
}

int cmd_role_add(struct apply *a)
{
    struct role wanted = {.level = ROLE_LEVEL_VIEW}, *r = state_role(a->s, a->e->subject);

    if (read_role(a, &wanted) != 0) {
        return a->out->rc;
    }
    if (r != NULL && (a->e->flags & EVF_FORCE) == 0) {
        (void)reject(a, RC_REFUSED, "role '%s' already exists", r->name);
        advise(a, "to change the role, repeat the command with --replace");
        return RC_REFUSED;
    }
    if (r != NULL) {
        *r = wanted;
        return 0;
    }
    if (a->s->roles == ROLES_MAX) {
        return reject(a, RC_REFUSED, "the limit of %d roles is reached", ROLES_MAX);
    }
    r = malloc(sizeof *r);
    if (r != NULL) {
        *r = wanted;
    }
    if (r == NULL || state_add_role(a->s, r) != 0) {
        free(r);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    return 0;
}

int cmd_role_remove(struct apply *a)
{
    struct role *r = state_role(a->s, a->e->subject);

    if (r == NULL) {
        (void)reject(a, RC_NOT_FOUND, "role '%s' does not exist", a->e->subject);
        advise(a, "list the roles: clusterctl role list");
        return RC_NOT_FOUND;
    }
    state_remove_tokens_of_role(a->s, r->name);
    list_drop((void **)a->s->role, a->s->roles--, r);
    free(r);
    return 0;
}
