#include "service/view_load.h"

#include <stdio.h>

#include "service/view_impl.h"

#define ADVICE_REFRESH_MS 10000

static const struct {
    const char *key;
    unsigned units;
} figures[LOAD_FIGURES] = {
#define X(figure, key, units) {key, units},
    LOAD_LIST(X)
#undef X
};

struct json_object *view_load_measurement_json(const struct load *l, enum load_figure figure)
{
    double value = (double)l->of[figure] / figures[figure].units;
    char text[64];

    (void)snprintf(text, sizeof text, "%.*f", figures[figure].units > 1 ? 3 : 0, value > 0 ? value : 0);
    return json_object_new_double_s(value, text);
}

void view_put_load_figures(struct json_object *o, const struct load *l, bool is_node)
{
    for (unsigned f = 0; f < LOAD_FIGURES; f++) {
        if (is_node || f != LOAD_STALL) {
            view_put(o, figures[f].key, view_load_measurement_json(l, (enum load_figure)f));
        }
    }
}

const struct load_series *view_node_load_series(const struct view *v, const struct node *n)
{
    const struct node_load *load = load_of_node(v->world.loads, &v->s->opt, n->id);

    return load != NULL ? &load->series : NULL;
}

const struct load_series *view_vm_load_series(const struct view *v, const struct vm *vm)
{
    return vm->claims != 0 ? load_of_vm(v->world.loads, vm) : NULL;
}

static struct json_object *load_figures_to_json(const struct load *l, bool is_node)
{
    struct json_object *o = json_object_new_object();

    view_put_load_figures(o, l, is_node);
    return o;
}

void view_put_recent_and_long_term_load(struct json_object *o, const struct load_series *series, bool is_node)
{
    view_put(o, "load", series != NULL ? load_figures_to_json(&series->window, is_node) : NULL);
    view_put(o, "load_long_term", series != NULL ? load_figures_to_json(&series->long_term, is_node) : NULL);
}

void view_put_balance_and_power_advice(const struct view *v, struct json_object *o)
{
    struct advice advice = {.kind = ADVICE_NONE};
    char hint[TEXT_SIZE] = "";

    if (v->quorate && v->s->opt.balance != OPTIMIZE_OFF) {
        balance_recommend_migration(v->s, &v->world, false, &advice);
    }
    if (v->quorate && advice.why[0] == '\0' && v->s->opt.power_saving == OPTIMIZE_ASK) {
        power_recommend_sleep_or_wake(v->s, &v->world, &advice);
    }
    if (advice.kind == ADVICE_MIGRATE && v->s->opt.balance == OPTIMIZE_ASK) {
        text_format(hint, sizeof hint, "to migrate the VM: clusterctl balance");
    } else if (advice.kind == ADVICE_SLEEP) {
        text_format(hint, sizeof hint, "to power it off: clusterctl node sleep %s",
                    v->s->node[advice.node].name);
    }
    view_put_text(o, "advice", advice.kind != ADVICE_WAKE ? advice.why : NULL);
    view_put_text(o, "advice_hint", hint);
}

uint64_t view_advice_change_stamp(const struct view *v)
{
    bool possible = v->s->opt.power_saving == OPTIMIZE_ASK;

    for (uint32_t id = 1; id <= NODES_MAX && !possible; id++) {
        const struct node_load *n = load_of_node(v->world.loads, &v->s->opt, id);

        possible =
            n != NULL && (n->short_since_ms[SHORT_OF_CPU] != 0 || n->short_since_ms[SHORT_OF_MEMORY] != 0);
    }
    return possible && v->world.loads != NULL ? v->world.loads->now_ms / ADVICE_REFRESH_MS + 1 : 0;
}

const char *view_node_power_state_name(const struct node *n)
{
    static const char *const keys[SLEEP_STATES] = {"awake", "emptying", "asleep", "waking", "failed"};

    return keys[n->sleep.state];
}
