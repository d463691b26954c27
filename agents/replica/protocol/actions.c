#include "replica/protocol/actions.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/file_io.h"
#include "common/helper_reply.h"
#include "common/json_access.h"
#include "common/rc.h"

#define REQUEST_MAX (1u << 20) /* large enough for a request that contains a stopped VM's definition */

static struct json_object *read_request(struct err *err)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    struct json_object *o = NULL;

    if (file_read_bounded(STDIN_FILENO, REQUEST_MAX, &text) && text.len < REQUEST_MAX) {
        o = json_tokener_parse((const char *)text.data);
    }
    if (!json_object_is_type(o, json_type_object)) {
        json_object_put(o);
        o = NULL;
        (void)err_set(err, RC_BAD_INPUT, "the request must be a JSON object smaller than %u bytes",
                      REQUEST_MAX);
    }
    return o;
}

static int run_action(const char *program, const struct helper_action *actions, const char *name,
                      struct json_object *result, struct err *err)
{
    char names[256] = "";

    for (const struct helper_action *a = actions; a->name != NULL; a++) {
        size_t len = strlen(names);

        if (strcmp(name, a->name) == 0) {
            AUTO_JSON struct json_object *request = read_request(err);

            return request == NULL ? err->rc : a->run(request, result, err);
        }
        (void)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? "|" : "", a->name);
    }
    return err_set(err, RC_USAGE, "usage: %s %s <REQUEST", program, names);
}

int actions_main(const char *program, const struct helper_action *actions, int argc, char **argv)
{
    AUTO_JSON struct json_object *result = json_object_new_object();
    struct err err = ERR_INIT;
    int rc = run_action(program, actions, argc == 2 ? argv[1] : "", result, &err);

    return helper_reply_print(rc, result, &err) ? rc_exit_status(rc) : 1;
}
