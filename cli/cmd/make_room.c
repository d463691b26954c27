#include "cmd/make_room.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "request/wait.h"

#define WHAT "make room"

void make_room_print_steps(struct json_object *steps)
{
    static const char *const titles[] = {"VM",   "PRIORITY", "MEMORY",        "ACTION",
                                         "FROM", "TO",       "MAKES ROOM FOR"};
    struct table *t = table_new(sizeof titles / sizeof *titles);

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        table_cell(t, "%s", titles[i]);
    }
    for (size_t i = 0; i < out_length(steps); i++) {
        struct json_object *step = json_object_array_get_idx(steps, i);
        const char *vm = out_text(step, "vm"), *action = out_text(step, "action");

        table_cell(t, "%s", vm);
        table_cell(t, "%s", out_text(step, "priority"));
        table_cell(t, "%s", mib_text((uint64_t)out_int(step, "memory_mib")).text);
        table_cell(t, "%s", strcmp(action, "displace") == 0 ? "shut down" : action);
        table_cell(t, "%s", out_text(step, "from"));
        table_cell(t, "%s", out_text(step, "to"));
        table_cell(t, "%s", strcmp(out_text(step, "serves"), vm) == 0 ? "-" : out_text(step, "serves"));
    }
    table_print(t, 0);
}

static void print_plan(struct json_object *plan)
{
    if (out_length(out_get(plan, "room_steps")) == 0) {
        printf("there is no plan: %s\n", out_text(plan, "why"));
        return;
    }
    make_room_print_steps(out_get(plan, "room_steps"));
    printf("%s; this takes about %s\n", out_text(plan, "why"), duration_text(out_int(plan, "takes_ms")).text);
}

static int carry_out(struct cli *c, struct json_object *plan)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    struct batch b;
    int rc;

    if (client_call(c, "make-room", client_args("id", out_text(plan, "id"), NULL), &result, &err) != 0) {
        return cli_fail(c, &err, "cannot " WHAT);
    }
    batch_init(&b, c, WHAT);
    batch_add(&b, NULL, out_get(result, "operation"));
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

int run_make_room(struct cli *c)
{
    AUTO_JSON struct json_object *document = NULL;
    int rc = query_get(c, "make-room plan", NULL, &document, WHAT);
    struct json_object *plan = out_get(document, "make_room");
    bool acts = out_length(out_get(plan, "room_steps")) > 0 && !cli_flag(c, "dry-run");

    if (rc != 0 || (!acts && output_document(c, document, NULL))) {
        return rc;
    }
    if (!c->json && !c->xml) {
        print_plan(plan);
    }
    if (!acts) {
        return 0;
    }
    rc = cli_confirm(c, "This carries out the plan.");
    return rc != 0 ? rc : carry_out(c, plan);
}
