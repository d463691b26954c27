/* token.c - the `token` commands. The secret is made here, and only its hash is sent to clusterd. */
#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "cli.h"
#include "core/token.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

#define SECRET_PREFIX "clusterd_" /* lets scanners recognize a token that has leaked */
#define SECRET_BYTES  32

static void print_tokens(struct json_object *document)
{
    static const char *const heads[] = {"TOKEN", "ROLE", "EXPIRES", "LIMIT"};
    struct json_object *tokens = out_get(document, "tokens");
    struct table *t = table_new(sizeof heads / sizeof *heads);

    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        table_cell(t, "%s", heads[i]);
    }
    for (size_t i = 0; i < out_length(tokens); i++) {
        struct json_object *token = json_object_array_get_idx(tokens, i), *power = out_get(token, "power");

        table_cell(t, "%s", out_text(token, "name"));
        table_cell(t, "%s", out_text(token, "role"));
        table_cell(t, "%s%s", out_when(out_text(token, "expires")),
                   out_bool(token, "expired") ? " (expired)" : "");
        table_cell(t, "%s%s", power != NULL ? "power of " : "-", power != NULL ? out_join(power) : "");
    }
    table_print(t, 0);
}

static int run_list(struct cli *c)
{
    return query_print(c, "token list", NULL, NULL, print_tokens, "list the tokens");
}

/* NULL, with errno set, if the kernel gives no random bytes. */
static char *new_secret(void)
{
    unsigned char random[SECRET_BYTES];
    GString *secret;

    if (getrandom(random, sizeof random, 0) != (ssize_t)sizeof random) {
        return NULL;
    }
    secret = g_string_new(SECRET_PREFIX);
    for (size_t i = 0; i < sizeof random; i++) {
        g_string_append_printf(secret, "%02x", random[i]);
    }
    return g_string_free(secret, FALSE);
}

static int run_add(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL, *document = NULL;
    g_autofree char *secret = new_secret(), *hash = NULL;
    struct json_object *args;
    int rc;

    if (secret == NULL) {
        return cli_refuse(c, RC_FAILED, NULL, "cannot get random bytes: %s", strerror(errno));
    }
    hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, secret, -1);
    args = client_args("token", c->arg[0], "hash", hash, NULL);
    query_fields(c, &token_type, args);
    query_option(c, "expires", args);
    query_option(c, "replace", args);
    rc = query_get(c, "token add", args, &result, cli_format("add token '%.64s'", c->arg[0]).text);
    if (rc != 0) {
        return rc;
    }
    document = client_args("name", c->arg[0], "token", secret, NULL);
    if (!output_document(c, document, NULL)) {
        cli_warn(c, "%s: added; copy the token now, because it is not shown again", c->arg[0]);
        puts(secret);
    }
    return 0;
}

static int run_remove(struct cli *c)
{
    return query_change(c, "token remove", client_args("token", c->arg[0], NULL), "removed", NULL, "revoked");
}

const struct cli_handler cmd_token[] = {
    {"token list", run_list},
    {"token add", run_add},
    {"token remove", run_remove},
    {NULL, NULL},
};
