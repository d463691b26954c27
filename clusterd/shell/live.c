#include "shell/live.h"

#include <stdio.h>
#include <string.h>

#include "shell/agent_output.h"

/* The word of one of the cluster's options. */
static void option_word(const struct state *s, const char *key, char word[OPTION_TEXT_SIZE])
{
    const struct option_row *rows;
    unsigned n;

    rows = option_rows(&n);
    for (unsigned i = 0; i < n; i++) {
        if (strcmp(rows[i].key, key) == 0) {
            option_text(&rows[i], &s->opt, word, OPTION_TEXT_SIZE);
        }
    }
}

/* For one move an operator may say it; else it is the cluster's option. */
static void put_method(struct base *base, const struct state *s, const struct job *j, struct event *param)
{
    const struct op *o = state_op(s, j->op);
    char word[OPTION_TEXT_SIZE] = "auto";

    option_word(s, "migration_method", word);
    base_put(base, param, "migrate_method", "%s",
             o != NULL && o->kind == OP_LIVE && o->method[0] != '\0' ? o->method : word);
}

void live_params(struct base *base, const struct state *s, const struct job *j, const struct vm *vm,
                 struct event *param)
{
    char word[OPTION_TEXT_SIZE] = "auto";

    put_method(base, s, j, param);
    option_word(s, "migration_transport", word);
    base_put(base, param, "migrate_transport", "%s", word);
    base_put(base, param, "migrate_stop_max_ms", "%u", vm->set.migrate_downtime_ms);
    base_put(base, param, "migrate_line_kib_s", "%u", pace_known_line(&s->node[base->cfg.self].pace));
    base_put(base, param, "migrate_post_copy", "%d", vm->set.post_copy != 0);
}

void live_step(struct base *base, struct proposals *proposals, const struct run *r, const char *text)
{
    struct event e;

    if (proposals->replica->st->level < event_level(EV_VM_STEP)) {
        return;
    }
    event_init(&e, EV_VM_STEP);
    e.node = base->cfg.self;
    e.id = r->job.op;
    (void)snprintf(e.subject, sizeof e.subject, "%s", r->job.subject);
    if (event_set_text(&e, text) != 0 || propose(proposals, &e, 0) != 0) {
        base_log(base, LOG_L_WARNING, "VM '%s': %s", r->job.subject, text);
    }
    event_fini(&e);
}

void live_result(struct base *base, const struct state *s, struct run *r, const char *output)
{
    static const char *const keys[] = {"busy", "transport"};
    char word[8];

    for (size_t i = 0; i < sizeof keys / sizeof *keys && s->level >= event_level(EV_VM_STEP); i++) {
        if (output_value(output, keys[i], word, sizeof word)) {
            base_put(base, &r->result, keys[i], "%s", word);
        }
    }
}
