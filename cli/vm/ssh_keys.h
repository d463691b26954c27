/* ssh_keys.h - reads public SSH keys, in the format of authorized_keys or of RFC 4716, which PuTTY writes. */
#ifndef CLI_SSH_KEYS_H
#define CLI_SSH_KEYS_H

#include "common/err.h"
#include "common/json_access.h"

/* Appends a line for authorized_keys to the array `keys` for each key. A NUL follows the text. Returns 0,
 * RC_BAD_INPUT or RC_NO_MEMORY. The error never quotes the file. */
int ssh_keys_parse(const char *text, size_t length, struct json_object *keys, struct err *err);

/* Whether the value of --ssh-key is a key itself, and not the name of a file. */
bool ssh_keys_is_literal(const char *value);

#endif
