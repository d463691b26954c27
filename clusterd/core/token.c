/* token.c - applies `token add` and `token remove`. */
#include "core/token.h"

#include <stdlib.h>
#include <string.h>

#include "core/apply/apply.h"
#include "core/role.h"

#define LIFETIME_YEARS_MAX 10
#define LIFETIME_MS_MAX    (UINT64_C(86400000) * 366 * LIFETIME_YEARS_MAX)

struct token *state_token(const struct state *s, const char *name)
{
    bool found;
    unsigned at =
        list_position((void *const *)s->token, s->tokens, offsetof(struct token, name), name, &found);

    return found ? s->token[at] : NULL;
}

int state_add_token(struct state *s, struct token *t)
{
    if (list_insert((void ***)(void *)&s->token, s->tokens, offsetof(struct token, name), t) != 0) {
        return RC_NO_MEMORY;
    }
    s->tokens++;
    return 0;
}

static void remove_token(struct state *s, struct token *t)
{
    list_drop((void **)s->token, s->tokens--, t);
    free(t);
}

void state_remove_tokens_of_role(struct state *s, const char *role)
{
    for (unsigned i = s->tokens; i > 0; i--) {
        if (strcmp(s->token[i - 1]->role, role) == 0) {
            remove_token(s, s->token[i - 1]);
        }
    }
}

/* Removes the token that expired first, if any has expired. */
static void remove_one_expired_token(struct state *s, int64_t now_ms)
{
    struct token *oldest = s->token[0];

    for (unsigned i = 1; i < s->tokens; i++) {
        oldest = s->token[i]->expires_ms < oldest->expires_ms ? s->token[i] : oldest;
    }
    if (oldest->expires_ms <= now_ms) {
        remove_token(s, oldest);
    }
}

static int check_role(struct apply *a, const struct token *t)
{
    if (state_role(a->s, t->role) != NULL) {
        return 0;
    }
    (void)reject(a, RC_NOT_FOUND, "role '%s' does not exist", t->role);
    advise(a, "list the roles: clusterctl role list");
    return RC_NOT_FOUND;
}

static int read_token(struct apply *a, struct token *t)
{
    const uint64_t lifetime_ms = event_get_u64(a->e, "expires_ms", 0);

    text_copy(t->name, sizeof t->name, a->e->subject);
    fields_set_from_event(&token_type, token_type.command, a->e, a->s->level, t);
    text_copy(t->hash, sizeof t->hash, a->e->text != NULL ? a->e->text : "");
    if (!name_valid(t->name) || strlen(t->name) > TOKEN_NAME_MAX) {
        return reject(a, RC_USAGE, "a token's name can have at most %d characters", TOKEN_NAME_MAX);
    }
    if (lifetime_ms == 0 || lifetime_ms > LIFETIME_MS_MAX) {
        return reject(a, RC_USAGE, "a token must expire within %d years", LIFETIME_YEARS_MAX);
    }
    t->created_ms = a->e->time_ms;
    t->expires_ms = (int64_t)((uint64_t)t->created_ms + lifetime_ms);
    return check_role(a, t);
}

static int store_token(struct apply *a, const struct token *wanted)
{
    struct token *t;

    if (a->s->tokens == TOKENS_MAX) {
        remove_one_expired_token(a->s, a->e->time_ms);
    }
    if (a->s->tokens == TOKENS_MAX) {
        return reject(a, RC_REFUSED, "the limit of %d tokens is reached", TOKENS_MAX);
    }
    t = malloc(sizeof *t);
    if (t != NULL) {
        *t = *wanted;
    }
    if (t == NULL || state_add_token(a->s, t) != 0) {
        free(t);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    return 0;
}

int cmd_token_add(struct apply *a)
{
    struct token wanted = {}, *t = state_token(a->s, a->e->subject);

    if (read_token(a, &wanted) != 0) {
        return a->out->rc;
    }
    if (t == NULL) {
        return store_token(a, &wanted);
    }
    if ((a->e->flags & EVF_FORCE) == 0) {
        (void)reject(a, RC_REFUSED, "token '%s' already exists", t->name);
        advise(a, "to revoke it and get a new one, repeat the command with --replace");
        return RC_REFUSED;
    }
    *t = wanted;
    return 0;
}

int cmd_token_remove(struct apply *a)
{
    struct token *t = state_token(a->s, a->e->subject);

    if (t == NULL) {
        (void)reject(a, RC_NOT_FOUND, "token '%s' does not exist", a->e->subject);
        advise(a, "list the tokens: clusterctl token list");
        return RC_NOT_FOUND;
    }
    remove_token(a->s, t);
    return 0;
}
