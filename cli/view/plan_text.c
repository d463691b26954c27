#include "plan_text.h"

#include <stdio.h>
#include <string.h>

#include "request/client.h"
#include "output/output.h"
#include "request/query.h"

struct json_object *plan_names(const struct cli *c)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < c->args; i++) {
        append_text(list, c->arg[i]);
    }
    return list;
}

static const char *seconds(struct json_object *o, const char *key, char out[32])
{
    (void)snprintf(out, 32, "%.1f s", (double)out_int(o, key) / 1e3);
    return out_is_null(o, key) ? "" : out;
}

/* Whether it says when each has left. */
static bool is_timed(struct json_object *plan)
{
    for (size_t i = 0; i < out_length(plan); i++) {
        if (!out_is_null(json_object_array_get_idx(plan, i), "ends_ms")) {
            return true;
        }
    }
    return false;
}

static void print_moves(struct json_object *plan)
{
    bool timed = is_timed(plan);
    struct table *t = table_new(timed ? 7 : 5);
    char text[32];

    table_cell(t, "VM");
    table_cell(t, "FROM");
    table_cell(t, "TO");
    table_cell(t, "METHOD");
    if (timed) {
        table_cell(t, "DONE AFTER");
        table_cell(t, "DOWNTIME");
    }
    table_cell(t, "REASON");
    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *o = json_object_array_get_idx(plan, i);

        table_cell(t, "%s", out_text(o, "vm"));
        table_cell(t, "%s", out_text(o, "from"));
        table_cell(t, "%s", out_text(o, "to"));
        table_cell(t, "%s", out_bool(o, "refused") ? "blocked" : out_text(o, "how"));
        if (timed) {
            table_cell(t, "%s%s", seconds(o, "ends_ms", text), out_bool(o, "late") ? ", late" : "");
            table_cell(t, "%s", seconds(o, "still_ms", text));
        }
        table_cell(t, "%s", out_text(o, "why"));
    }
    table_print(t, 0);
}

/* The whole of a drain. */
static void print_sum(struct json_object *result)
{
    struct json_object *plan = out_get(result, "plan");
    int64_t ends_ms = 0, still_ms = 0;

    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *o = json_object_array_get_idx(plan, i);

        ends_ms = out_int(o, "ends_ms") > ends_ms ? out_int(o, "ends_ms") : ends_ms;
        still_ms += out_int(o, "still_ms");
    }
    if (is_timed(plan)) {
        printf("estimated duration %.1f s; total VM downtime %.1f s\n", (double)ends_ms / 1e3,
               (double)still_ms / 1e3);
    }
    if (is_timed(plan) && !out_is_null(result, "guess")) {
        printf("rough estimate: %s\n", out_text(result, "guess"));
    }
}

void plan_announce(struct cli *c, struct json_object *args)
{
    struct json_object *result = NULL, *plan;
    struct err err = ERR_INIT;
    char away[32], still[32];

    if (client_call(c, "node drain plan", args, &result, &err) != 0) {
        return;
    }
    plan = out_get(result, "plan");
    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *o = json_object_array_get_idx(plan, i);
        const char *how = out_text(o, "how"), *vm = out_text(o, "vm");

        if (out_bool(o, "refused")) {
            printf("%s: cannot be migrated: %s\n", vm, out_text(o, "why"));
        } else if (out_bool(o, "late")) {
            printf("%s: will miss the deadline: %s takes %s\n", vm, how, seconds(o, "ends_ms", away));
        } else if (strcmp(how, "quick-migrate") == 0 || strcmp(how, "stop") == 0) {
            printf("%s: expected downtime %s (%s)\n", vm, seconds(o, "still_ms", still), how);
        }
    }
    print_sum(result);
    (void)fflush(stdout);
    json_object_put(result);
}

/* What would let those move that cannot. */
static void print_hints(const struct cli *c, struct json_object *plan)
{
    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *o = json_object_array_get_idx(plan, i);

        if (!out_is_null(o, "hint")) {
            cli_note(c, "hint: %s: %s", out_text(o, "vm"), out_text(o, "hint"));
        }
    }
}

int plan_print(struct cli *c, const char *command, struct json_object *args, const char *what)
{
    struct json_object *result, *plan;
    int rc = query_get(c, command, args, &result, what);

    if (rc != 0) {
        return rc;
    }
    plan = out_get(result, "plan");
    for (size_t i = 0; i < out_length(plan); i++) {
        if (out_bool(json_object_array_get_idx(plan, i), "refused")) {
            rc = RC_REFUSED;
        }
    }
    if (!output_document(c, result, NULL)) {
        if (out_length(plan) == 0) {
            printf("no VMs would be migrated\n");
        } else {
            print_moves(plan);
            print_sum(result);
            print_hints(c, plan);
        }
        for (size_t i = 0; i < out_length(out_get(result, "risks")); i++) {
            cli_note(c, "warning: %s", text_at(out_get(result, "risks"), i));
        }
    }
    json_object_put(result);
    return rc;
}
