/* helper_reply.h - a helper program's reply: {"result": …} or {"error": {"code", "message", "hint"}}. */
#ifndef CLUSTERD_COMMON_HELPER_REPLY_H
#define CLUSTERD_COMMON_HELPER_REPLY_H

#include "common/json.h"

/* Prints the result, or the error if rc is not 0, on standard output. Returns false if the output fails. */
bool helper_reply_print(int rc, struct json_object *result, const struct err *err);
/* Sets either *result, which the caller owns, or err. Returns false if the text is NULL or is not a reply. */
bool helper_reply_parse(const char *text, struct json_object **result, struct err *err);

#endif
