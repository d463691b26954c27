/* caller.h - who makes a request: a local user with groups, or a program with a token. */
#ifndef CLUSTERD_SERVICE_CALLER_H
#define CLUSTERD_SERVICE_CALLER_H

#include "core/role.h"
#include "core/token.h"
#include "service/handler.h"

/* If the request has a token, sets c->token and replaces the local user in c->ctx, who then counts for
 * nothing. Returns RC_UNAUTHENTICATED if the token is not valid. */
int caller_identify(struct call *c, struct json_object *request);
/* A node without quorum might not know that a token was revoked, so there a token can only read. */
int caller_check_quorum(struct call *c);

bool caller_is_root(const struct call *c);
bool caller_is_in_group(const struct call *c, const char *group);
bool caller_has_role(const struct call *c, const struct role *r);
/* Whether the caller's token is limited to the power of named VMs (access_power.c). */
bool caller_has_only_power(const struct call *c);

struct token_command {
    char text[TOKEN_POWER_SIZE + 3 * NAME_SIZE];
};
/* view_token.c: the command that replaces the token with a new one. */
struct token_command token_renewal_command(const struct token *t);

#endif
