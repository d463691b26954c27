/* table_token.c - the commands for programs' tokens and the HTTPS API. */
#include "commands/table.h"

#include "core/token.h"

/* clang-format off */

const struct command token_commands[] = {
    {.name = "token list", .level = ACCESS_VIEW, .summary = "list the tokens"},
    {.name = "token add",
     .summary = "create a token with which a program gets the rights of a role",
     .details = "Prints the token once; the cluster stores only its hash. A program sends it to the HTTPS API, "
                "or gives it to clusterctl in the variable CLUSTERD_TOKEN. See docs/api.md.\n\n"
                "clusterctl token add pipeline --role ci --expires 30d",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "token", .needed = ALWAYS},
             {.fields = &token_type},
             {.option = "expires", .value = "DURATION", .type = ARG_DURATION, .key = "expires_ms", .dflt = "90d",
              .needed = IN_REQUEST, .help = "how long the token is valid"},
             {.option = "replace", .key = "replace", .help = "revoke the existing token with this name"},
             {.key = "hash", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "token remove",
     .summary = "revoke a token",
     .details = "Its next request is refused. Operations that it has begun continue.",
     .arg = {{.word = "NAME", .type = ARG_TOKEN, .key = "token", .needed = ALWAYS}}},
    {.name = NULL},
};

const struct command api_commands[] = {
    {.name = "api ca", .level = ACCESS_VIEW,
     .summary = "print the certificate that the API's clients must trust",
     .details = "It is the same on all nodes. The command waits until this node serves the API, which the "
                "cluster option api turns on. See docs/api.md.",
     .local = true},
    {.name = NULL},
};
