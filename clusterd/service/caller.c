#include "service/caller.h"

#include <glib.h>
#include <string.h>

#include "common/clock.h"

#define NOBODY ((uid_t)65534)

/* `presented` is the secret, or "NAME:SECRET" as in HTTP's Basic authentication. */
static const struct token *find_token(const struct state *s, const char *presented)
{
    const char *colon = strchr(presented, ':');
    g_autofree char *name = colon != NULL ? g_strndup(presented, (gsize)(colon - presented)) : NULL;
    g_autofree char *hash =
        g_compute_checksum_for_string(G_CHECKSUM_SHA256, colon != NULL ? colon + 1 : presented, -1);

    for (unsigned i = 0; i < s->tokens; i++) {
        /* The time of this comparison can reveal a hash, but no secret. */
        if (strcmp(s->token[i]->hash, hash) == 0 && (name == NULL || strcmp(s->token[i]->name, name) == 0)) {
            return s->token[i];
        }
    }
    return NULL;
}

static void replace_local_user(struct request_ctx *ctx, const struct token *t)
{
    const char *at = strrchr(ctx->by, '@');
    g_autofree char *by = g_strconcat("token:", t->name, at, NULL);

    (void)g_strlcpy(ctx->by, by, sizeof ctx->by);
    ctx->groups = NULL;
    if (ctx->uid == 0) {
        ctx->uid = NOBODY;
    }
}

int caller_identify(struct call *c, struct json_object *request)
{
    struct json_object *presented;
    const struct token *t;
    char expiry[32];

    if (!json_object_object_get_ex(request, "token", &presented)) {
        return 0;
    }
    t = arg_is_value(presented) ? find_token(c->view.s, json_object_get_string(presented)) : NULL;
    if (t == NULL) {
        (void)err_set(c->err, RC_UNAUTHENTICATED, "the token is not valid, or was revoked");
        err_hint(c->err, "ask an administrator for a new one: clusterctl token add NAME --role ROLE");
        return RC_UNAUTHENTICATED;
    }
    if (t->expires_ms <= realtime_ms()) {
        (void)view_local_time(t->expires_ms, expiry);
        (void)err_set(c->err, RC_UNAUTHENTICATED, "token '%s' expired at %s", t->name, expiry);
        err_hint(c->err, "ask an administrator for a new one: %s", token_renewal_command(t).text);
        return RC_UNAUTHENTICATED;
    }
    c->token = t;
    replace_local_user(c->ctx, t);
    return 0;
}

int caller_check_quorum(struct call *c)
{
    if (c->token == NULL || c->view.quorate || c->command->level == ACCESS_VIEW) {
        return 0;
    }
    (void)err_set(c->err, RC_NO_QUORUM, "this node has no quorum, so a token can only read here");
    err_hint(c->err, "send the request to another node");
    return RC_NO_QUORUM;
}

bool caller_is_root(const struct call *c)
{
    return c->ctx->uid == 0;
}

bool caller_is_in_group(const struct call *c, const char *group)
{
    return c->ctx->groups != NULL && g_strv_contains(c->ctx->groups, group);
}

bool caller_has_role(const struct call *c, const struct role *r)
{
    return c->token != NULL ? strcmp(c->token->role, r->name) == 0 : caller_is_in_group(c, r->group);
}

bool caller_has_only_power(const struct call *c)
{
    return c->token != NULL && c->token->power[0] != '\0';
}
