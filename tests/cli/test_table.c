/* The table of commands against the handlers of both sides: each row has its own, and each handler its row.
 * The tables of fields, and what a row that a later feature level adds will do. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "cli/cli.h"
#include "common/json.h"
#include "core/codec/codec.h"
#include "core/role.h"
#include "service/handler.h"
#include "service/view_impl.h"
#include "tests/cli/shell_double.h"

static void each_command_has_its_handlers(void **unused)
{
    (void)unused;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            if (cli_handler_find(m->name) == NULL) {
                fail_msg("clusterctl does nothing for '%s': see cli/cmd/", m->name);
            }
            if (!m->local && handler_find(m->name) == NULL) {
                fail_msg("clusterd does nothing for '%s': see clusterd/service/serve_*.c", m->name);
            }
            if (m->local && handler_find(m->name) != NULL) {
                fail_msg("'%s' is local, and clusterd has a handler for it", m->name);
            }
        }
    }
    for (const struct command *m = command_requests; m->name != NULL; m++) {
        if (handler_find(m->name) == NULL) {
            fail_msg("clusterd does nothing for '%s': see clusterd/service/serve_*.c", m->name);
        }
    }
}

static void each_handler_has_its_row(void **unused)
{
    (void)unused;
    for (const struct cli_handler *const *list = cli_handlers; *list != NULL; list++) {
        for (const struct cli_handler *h = *list; h->name != NULL; h++) {
            const struct command *m = command_find(h->name);

            if (m == NULL || m->summary == NULL || cli_handler_find(h->name) != h) {
                fail_msg("clusterctl's handler of '%s' has no row of its own in commands/table*.c", h->name);
            }
        }
    }
    for (const struct handler *const *list = handlers; *list != NULL; list++) {
        for (const struct handler *h = *list; h->name != NULL; h++) {
            if (command_find(h->name) == NULL || handler_find(h->name) != h) {
                fail_msg("clusterd's handler of '%s' has no row of its own in commands/table*.c", h->name);
            }
        }
    }
}

/* What the parsers take for granted of each row. */
static void check_row(const struct command *m, const char *group)
{
    const struct command_arg *last = &m->arg[COMMAND_ARGS_MAX - 1], *many = NULL;

    if (command_find(m->name) != m) {
        fail_msg("two rows are called '%s'", m->name);
    }
    if (group != NULL && (strncmp(m->name, group, strlen(group)) != 0 || m->name[strlen(group)] != ' ')) {
        fail_msg("'%s' stands in the group '%s'", m->name, group);
    }
    if (last->word != NULL || last->option != NULL || last->key != NULL || last->fields != NULL) {
        fail_msg("'%s' has no empty argument at its end: see COMMAND_ARGS_MAX", m->name);
    }
    EACH_ARG(m, a)
    {
        const char *name = a->option != NULL ? a->option : a->key != NULL ? a->key : a->word;

        if (a->key != NULL && (m->local || command_key(m, a->key) != a)) {
            fail_msg("'%s' of '%s' cannot travel as '%s'", name, m->name, a->key);
        }
        if (a->option != NULL && m->summary != NULL &&
            (a->help == NULL || a->word != NULL || (a->value == NULL) != (a->type == ARG_FLAG))) {
            fail_msg("--%s of '%s' lacks its help, or the name or type of its value", name, m->name);
        }
        if (a->root && a->option == NULL) {
            fail_msg("'%s' of '%s': only an option can require root", name, m->name);
        }
        if ((a->type == ARG_WORD) != (a->choices != NULL)) {
            fail_msg("'%s' of '%s': choices belong to words", name, m->name);
        }
        if (a->word != NULL && many != NULL) {
            fail_msg("'%s' of '%s' comes after a word that may be repeated", name, m->name);
        }
        many = a->many && a->word != NULL ? a : many;
    }
}

static void rows_are_whole(void **unused)
{
    (void)unused;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            assert_non_null(m->summary);
            check_row(m, g->name);
        }
    }
    for (const struct command *m = command_requests; m->name != NULL; m++) {
        assert_null(m->summary);
        check_row(m, NULL);
    }
}

/* The kinds of arguments that the generic code can carry from the command line into a member. */
static bool is_carried(const struct field *f)
{
    enum arg_type type = f->arg.type;

    switch (f->storage) {
    case STORED_BOOL:
        return type == ARG_FLAG;
    case STORED_32: /* a request can have larger numbers; apply/network.c limits the order */
        return type == ARG_WORD ||
               ((type == ARG_NUMBER || type == ARG_DURATION || type == ARG_RATE) &&
                ((f->max != 0 && f->max <= UINT32_MAX) || strcmp(f->arg.key, "order") == 0));
    case STORED_64:
        return type == ARG_NUMBER || type == ARG_DURATION || type == ARG_RATE || type == ARG_SIZE ||
               type == ARG_NODES;
    case STORED_NOT:
    case STORED_TEXT:
        break;
    }
    return type == ARG_TEXT || type == ARG_PATH || type == ARG_WORD ||
           (type >= ARG_NAME && type <= ARG_NETWORK);
}

static void check_field(const struct object_type *type, const struct field *f)
{
    const char *command = f->command != NULL ? f->command : type->command;

    assert_in_range(f->level, 0, FEATURE_LEVEL);
    assert_true(f->range == 0 || f->storage == STORED_32);
    assert_true(f->codec == NULL || f->storage == STORED_NOT);
    assert_true((f->use & IN_JSON) == 0 || f->storage != STORED_NOT);
    assert_true(f->use == 0 || field_name(f) != NULL);
    if (f->arg.key != NULL && command_key(command_find(command), f->arg.key) != &f->arg) {
        fail_msg("'%s' lacks '%s': see .fields in commands/table*.c", command, f->arg.key);
    }
    if ((f->use & IN_EVENT) != 0 && (f->arg.key == NULL || !is_carried(f))) {
        fail_msg("'%s' of '%s' lacks its key or its max, or its type does not fit its member", field_name(f),
                 command);
    }
}

static void fields_are_complete(void **unused)
{
    static const struct object_type *const types[] = {&network_type, &volume_type, &fence_type, &alert_type,
                                                      &rule_type,    &site_type,   &node_type,  &vm_type,
                                                      &replica_type, &role_type};

    (void)unused;
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        EACH_FIELD(types[i], f)
        {
            check_field(types[i], f);
        }
    }
}

/* ---- a type to which level 2 has added fields ---- */

struct link {
    uint64_t speed;
    uint32_t mtu, duplex;
    char label[8];
};

static const struct field link_fields[] = {
    {MEMBER(link, speed), .use = SETTING, .arg = {.key = "speed", .type = ARG_NUMBER}},
    {MEMBER(link, mtu), .level = 2, .use = SETTING, .min = 68, .max = 65535,
     .arg = {.key = "mtu", .type = ARG_NUMBER}},
    {MEMBER(link, duplex), .level = 2, .range = 2, .use = SETTING,
     .arg = {.key = "duplex", .type = ARG_WORD, .choices = "full|half"}},
    {MEMBER(link, label), .level = 2, .use = SETTING, .max = 7, .arg = {.key = "label", .type = ARG_TEXT}},
};
static const struct object_type link_type = {"link add", link_fields,
                                             sizeof link_fields / sizeof link_fields[0]};

/* Turns a request into *e. Returns the message of the refusal, or "". */
static const char *request(unsigned level, const char *args, struct event *e)
{
    static const struct command command = {.name = "link add"};
    static struct state state;
    static struct err err;
    AUTO_JSON struct json_object *parsed = json_tokener_parse(args);
    struct call c = {.command = &command, .args = parsed, .view = {.s = &state}, .err = &err};
    int rc;

    state.level = level;
    err = (struct err)ERR_INIT;
    rc = fill_fields(&c, &link_type);
    assert_int_equal(rc, err.rc);
    event_fini(e);
    *e = c.event;
    return err.msg;
}

static void a_request_is_checked_by_its_rows(void **unused)
{
    CLEANUP(event_fini) struct event e = {0};

    (void)unused;
    assert_string_equal(request(1, "{'speed': 10}", &e), "");
    assert_string_equal(request(1, "{'mtu': 9000}", &e),
                        "'mtu' requires feature level 2, but the cluster is at level 1");
    assert_string_equal(request(2, "{'mtu': 67}", &e), "'mtu' must be 68 to 65535");
    assert_string_equal(request(2, "{'mtu': '65536'}", &e), "'mtu' must be 68 to 65535");
    assert_string_equal(request(2, "{'label': '12345678'}", &e), "'label' must be 0 to 7 bytes long");
    assert_string_equal(request(2, "{'mtu': 65535, 'label': '1234567'}", &e), "");
}

static void a_field_is_applied_from_its_level_on(void **unused)
{
    CLEANUP(event_fini) struct event e = {0};
    AUTO_JSON struct json_object *o = json_object_new_object();
    struct link link = {0};

    (void)unused;
    assert_string_equal(request(2, "{'speed': 10, 'mtu': '9000', 'duplex': 'half', 'label': 'a'}", &e), "");
    fields_set_from_event(&link_type, "link add", &e, 1, &link);
    assert_int_equal(link.speed, 10);
    assert_int_equal(link.mtu, 0);
    fields_set_from_event(&link_type, "link add", &e, 2, &link);
    view_put_fields(NULL, o, &link_type, &link);
    assert_string_equal(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN),
                        "{\"speed\":10,\"mtu\":9000,\"duplex\":\"half\",\"label\":\"a\"}");
}

static void a_field_is_stored_from_its_level_on(void **unused)
{
    (void)unused;
    for (unsigned level = 1; level <= 2; level++) {
        CLEANUP(buf_fini) struct buf b = BUF_INIT;
        struct link link = {.speed = 10, .mtu = 9000}, read = {0};
        struct rd r;

        c_fields(&(struct codec){.w = &b, .level = level}, &link_type, &link);
        assert_int_equal(b.len == sizeof link.speed, level == 1);
        rd_init(&r, b.data, b.len);
        c_fields(&(struct codec){.r = &r, .level = level}, &link_type, &read);
        assert_true(rd_done(&r));
        assert_int_equal(read.speed, 10);
        assert_int_equal(read.mtu, level == 1 ? 0 : 9000);
    }
}

static void a_reason_does_not_repeat_its_object(void **unused)
{
    static const char *const rows[][2] = {
        {"VM 'a' is running", "cannot add VM 'a': it is running"},
        {"VM 'a': no such disk", "cannot add VM 'a': no such disk"},
        {"VM 'a', which runs, is busy", "cannot add VM 'a': VM 'a', which runs, is busy"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char msg[100] = "cannot add VM 'a'";

        cli_reason(msg, sizeof msg, rows[i][0]);
        assert_string_equal(msg, rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_command_has_its_handlers),
        cmocka_unit_test(each_handler_has_its_row),
        cmocka_unit_test(rows_are_whole),
        cmocka_unit_test(fields_are_complete),
        cmocka_unit_test(a_request_is_checked_by_its_rows),
        cmocka_unit_test(a_field_is_applied_from_its_level_on),
        cmocka_unit_test(a_field_is_stored_from_its_level_on),
        cmocka_unit_test(a_reason_does_not_repeat_its_object),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
