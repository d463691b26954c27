#include "common/helper_reply.h"

#include <stdio.h>

#include "common/json_access.h"
#include "common/rc.h"

bool helper_reply_print(int rc, struct json_object *result, const struct err *err)
{
    AUTO_JSON struct json_object *reply = json_object_new_object();

    put_int(reply, "rc", rc);
    if (rc == RC_OK) {
        put_json(reply, "result", json_object_get(result));
    } else {
        struct json_object *error = json_object_new_object();

        put_text(error, "code", rc_key(rc));
        put_text(error, "message", err->msg);
        put_json(error, "hint", err->hint[0] != '\0' ? json_object_new_string(err->hint) : NULL);
        put_json(reply, "error", error);
    }
    (void)puts(json_object_to_json_string_ext(reply, JSON_C_TO_STRING_PLAIN));
    return fflush(stdout) == 0;
}

static const char *text_or_empty(struct json_object *error, const char *key)
{
    const char *text = get_text(error, key);

    return text != NULL ? text : "";
}

bool helper_reply_parse(const char *text, struct json_object **result, struct err *err)
{
    AUTO_JSON struct json_object *reply = text != NULL ? json_tokener_parse(text) : NULL;
    struct json_object *error = get_json(reply, "error");

    *result = json_object_get(get_json(reply, "result"));
    if (*result == NULL && error != NULL) {
        (void)err_set(err, rc_from_key(text_or_empty(error, "code")), "%s", text_or_empty(error, "message"));
        err_hint(err, "%s", text_or_empty(error, "hint"));
    }
    return *result != NULL || error != NULL;
}
