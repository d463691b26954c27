/*
 * admission.h - limits the commands that run, and the failed logins. All functions are thread-safe.
 *
 * Nothing here grants a right. It only keeps one client from using what the others need.
 */
#ifndef CLUSTERD_API_ADMISSION_H
#define CLUSTERD_API_ADMISSION_H

enum pool {
    POOL_LOGIN,   /* checks of unknown tokens; the client is an address */
    POOL_COMMAND, /* the client is a token's hash */
    POOL_WAIT,    /* the same for commands that wait for operations */
};

/* Returns false if there is no slot for the client, after a few seconds at most. */
bool admission_enter(enum pool pool, const char *client);
void admission_leave(enum pool pool, const char *client);

/* Whether clusterd accepted the token with this hash the last time. */
bool admission_knows_token(const char *hash);
void admission_record_token(const char *hash, bool is_valid);

#define LOGIN_FAILURES_MAX 10
#define LOGIN_WINDOW_S     60

/* Whether the address has used up its failed logins. It may still use tokens that are known. */
bool admission_is_blocked(const char *address);
void admission_record_failure(const char *address);

#endif
