/* view_token.c - warns before a token expires. */
#include "service/caller.h"

#include "common/clock.h"
#include "core/state_edit.h"
#include "service/problem_list.h"
#include "service/view_impl.h"

#define DAY_MS        INT64_C(86400000)
#define WARNING_MS    (14 * DAY_MS)
#define LONG_LIVED_MS (30 * DAY_MS) /* a token with a shorter life is meant to expire */

struct token_command token_renewal_command(const struct token *t)
{
    struct token_command command;

    text_format(command.text, sizeof command.text, "clusterctl token add %s --role %s%s%s --replace", t->name,
                t->role, t->power[0] != '\0' ? " --power " : "", t->power);
    return command;
}

void view_token_problems(const struct view *v, struct problems *list)
{
    for (unsigned i = 0; i < v->s->tokens; i++) {
        const struct token *t = v->s->token[i];
        const int64_t left_ms = t->expires_ms - realtime_ms();
        char expiry[32];

        if (left_ms > WARNING_MS || t->expires_ms - t->created_ms < LONG_LIVED_MS) {
            continue;
        }
        (void)view_local_time(t->expires_ms, expiry);
        view_put_problem(list, PROBLEM_TOKEN_EXPIRING, t->name, token_renewal_command(t).text,
                         "token '%s' %s at %s", t->name, left_ms > 0 ? "expires" : "expired", expiry);
    }
}
