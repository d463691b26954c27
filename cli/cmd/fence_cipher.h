/* fence_cipher.h - searches for an IPMI cipher suite with which a BMC answers, after a device's test failed.
 */
#ifndef CLI_FENCE_CIPHER_H
#define CLI_FENCE_CIPHER_H

#include "cli.h"

/* Parts of the errors of agents/fence/fencing.py. */
#define FENCE_LOGIN_REJECTED "the BMC rejected the user name"
#define FENCE_CIPHER_REFUSED "the BMC does not accept the cipher"

enum cipher_finding { CIPHER_NONE_WORKS, CIPHER_WORKS, CIPHER_LOGIN_REJECTED };

/* Whether another cipher suite might cure `error`, which the agent gave with these parameters (KEY or
 * KEY.NODE) for this node. */
bool fence_cipher_might_help(const char *agent, struct json_object *parameters, const char *node,
                             const char *error);
/*
 * Runs the agent at `program` on this host, and queries the node's power state with the cipher suites 17 and
 * 3, except for one that the parameters already name. With CIPHER_WORKS, *cipher is the suite.
 *
 * A BMC refuses a suite before it checks the password. The search ends as soon as a password is rejected, and
 * so adds at most one failed login to the count that locks the account.
 */
enum cipher_finding fence_cipher_search(const char *program, struct json_object *parameters, const char *node,
                                        const char **cipher);

#endif
