/*
 * token.h - a token lets a program act with the rights of a role. The core stores only the hash of its
 * secret; service/caller.c checks requests against it.
 */
#ifndef CLUSTERD_CORE_TOKEN_H
#define CLUSTERD_CORE_TOKEN_H

#include "core/objects/field.h"
#include "core/state.h"

#define TOKEN_LEVEL       11
#define TOKENS_MAX        1024
#define TOKEN_NAME_MAX    24 /* so that "token:NAME" fits wherever a user's name does */
#define TOKEN_HASH_DIGITS 64
#define TOKEN_POWER_SIZE  1024

struct token {
    char name[NAME_SIZE];
    char role[NAME_SIZE];
    char power[TOKEN_POWER_SIZE];     /* the only VMs whose power it controls; empty: it has no such limit */
    char hash[TOKEN_HASH_DIGITS + 1]; /* SHA-256 of the secret */
    int64_t created_ms, expires_ms;   /* wall clock */
};

extern const struct object_type token_type;

struct apply;

/* NULL if there is none. */
struct token *state_token(const struct state *s, const char *name);
/* Takes the token, whose name must be new. RC_NO_MEMORY leaves it with the caller. */
int state_add_token(struct state *s, struct token *t);
/* A later role with the same name must not bring these tokens back. */
void state_remove_tokens_of_role(struct state *s, const char *role);
int cmd_token_add(struct apply *a);
int cmd_token_remove(struct apply *a);

#endif
