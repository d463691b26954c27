/*
 * Fuzzes the API's requests: lines with the method, the target and the Authorization header, and then the
 * body. In place of clusterctl, it checks that the command line has only offered options, and no paths.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>

#include "api/arguments.h"
#include "api/clusterctl.h"
#include "api/offer.h"
#include "api/request.h"

static void check_option(const struct command *command, const char *word)
{
    g_autofree char *member = g_strdelimit(g_strndup(word + 2, strcspn(word + 2, "=")), "-", '_');
    const struct command_arg *a = arguments_find(command, member);

    assert(strcmp(word, "--yes") == 0 || (a != NULL && !a->root));
    assert(strchr(word, '/') == NULL || offer_allows_slash(member));
    assert(a == NULL || a->type != ARG_PATH || strcmp(strchr(word, '='), "=-") == 0);
    assert(a == NULL || (a->value != NULL) == (strchr(word, '=') != NULL));
}

static void check_positional(const struct command *command, const char *word)
{
    g_autofree char *key = g_strndup(word, strcspn(word, "="));

    if (g_str_has_suffix(command->name, " set")) {
        assert(strchr(word, '=') == NULL || offer_has_key(key));
        assert(strchr(word, '/') == NULL || offer_allows_slash(key));
    } else {
        assert(strchr(word, '/') == NULL);
    }
}

static void check_command_line(const char *const *word)
{
    g_autoptr(GString) name = g_string_new(*word++);
    const struct command *command;

    for (; **word != '-'; word++) {
        g_string_append_printf(name, " %s", *word);
    }
    command = offer_find_command(name->str);
    assert(command != NULL);
    for (; strcmp(*word, "--") != 0; word++) {
        check_option(command, *word);
    }
    for (word++; *word != NULL; word++) {
        check_positional(command, *word);
    }
}

int clusterctl_run(const struct clusterctl_call *call, GString *output, struct err *)
{
    assert(call->token != NULL && call->token[0] != '\0');
    if (call->argv[2] != NULL && call->argv[2][0] == '-') { /* not the login, and not the metrics */
        check_command_line(call->argv + 3);
    }
    g_string_append(output,
                    "{\"wanted\": \"stopped\", \"operation\": {\"id\": \"1\", \"state\": \"queued\"}}");
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autoptr(GString) text = g_string_new_len((const char *)data, (gssize)size);
    char *rest = text->str;
    struct http_request request = {.address = "192.0.2.1"};
    CLEANUP(request_reply_fini) struct api_reply reply = {};

    request.method = strsep(&rest, "\n");
    request.target = strsep(&rest, "\n");
    request.authorization = strsep(&rest, "\n");
    if (rest == NULL) {
        return 0;
    }
    request.body = rest;
    request.body_size = size - (size_t)(rest - text->str);
    request_handle(&request, &reply);
    assert(reply.status >= 200 && reply.status < 500);
    assert(reply.status < 300 || get_json(reply.body, "error") != NULL);
    return 0;
}
