#include "core/load/load.h"

#include <stdlib.h>
#include <string.h>

#include "core/decide/decide.h"

#define SAMPLES_PER_WINDOW 10
#define INTERVAL_MAX_MS    30000
#define MISSED_SAMPLES     3 /* after this many missed samples, a node's load is unknown */
#define SLOTS_MAX          (1u << 17)
#define KEPT_MS            (UINT64_C(7) * 86400000) /* a stopped or removed VM is remembered this long */

/* A shortage begins when VMs spend the share SHORT_FROM of their time waiting for CPU or memory. Once it
 * has lasted for balance_window_ms, it continues until the share falls below SHORT_UNTIL. */
#define SHORT_FROM  0.05f
#define SHORT_UNTIL 0.02f
/* If the share SATURATED of a node's CPUs is busy, even a little waiting indicates overload. The share of
 * time spent waiting is then multiplied by SATURATED_WEIGHT. */
#define SATURATED        0.97f
#define SATURATED_WEIGHT 25
/* Waiting below this amount is ignored: nearly idle VMs spend a high share of their time waiting, but lose
 * nothing. */
#define READY_MIN (0.05f * ONE_CPU)

const struct load_scale load_scales[LOAD_PERIODS] = {[LOAD_DAY] = {48, 1800000}, [LOAD_HOUR] = {60, 60000}};

uint32_t load_sample_interval_ms(const struct options *opt)
{
    uint32_t ms = opt->balance_window_ms / SAMPLES_PER_WINDOW;

    return ms < INTERVAL_MAX_MS ? ms : INTERVAL_MAX_MS;
}

uint64_t load_table_key_for_vm(const struct vm *vm)
{
    return name_hash(vm->uuid) | 1; /* never 0, because 0 marks a free slot */
}

/* ---- the table of VMs ---- */

/* Returns the slot that holds the key, or the free slot where it belongs. */
static struct load_series *find_slot_for_key(const struct loads *l, uint64_t key)
{
    unsigned at = (unsigned)(key >> 32) & (l->slots - 1);

    while (l->vm[at].key != 0 && l->vm[at].key != key) {
        at = (at + 1) & (l->slots - 1);
    }
    return &l->vm[at];
}

static bool series_is_within_retention(const struct loads *l, const struct load_series *v)
{
    return v->key != 0 && l->now_ms - v->at_ms < KEPT_MS;
}

/* Drops old entries, and resizes the table to be at most a third full. On failure, returns false and
 * changes nothing. */
static bool rebuild_table(struct loads *l)
{
    struct load_series *old = l->vm, *table;
    unsigned old_slots = l->slots, kept = 0, slots = 64;

    for (unsigned i = 0; i < old_slots; i++) {
        kept += series_is_within_retention(l, &old[i]);
    }
    while (slots < 3 * kept) {
        slots *= 2;
    }
    table = slots <= SLOTS_MAX ? calloc(slots, sizeof *table) : NULL;
    if (table == NULL) {
        return false;
    }
    l->vm = table;
    l->slots = slots;
    l->vms = kept;
    for (unsigned i = 0; i < old_slots; i++) {
        if (series_is_within_retention(l, &old[i])) {
            *find_slot_for_key(l, old[i].key) = old[i];
        } else {
            free(old[i].history);
        }
    }
    free(old);
    return true;
}

void loads_fini(struct loads *l)
{
    for (unsigned i = 0; i < l->slots; i++) {
        free(l->vm[i].history);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        free(l->node[id].series.history);
    }
    free(l->vm);
    memset(l, 0, sizeof *l);
}

/* ---- averages ---- */

static void blend_into_average(struct load *average, const struct load *sample, float weight)
{
    for (unsigned f = 0; f < LOAD_FIGURES; f++) {
        average->of[f] += (sample->of[f] - average->of[f]) * weight;
    }
}

/* Returns the weight of a new sample in a moving average that spans `balance_windows` times
 * balance_window_ms. Until that span is filled, all samples count equally, so that a new average does not
 * start from zero. */
static float new_sample_weight(const struct load_series *series, const struct options *opt,
                               unsigned balance_windows)
{
    uint32_t span = balance_windows * (opt->balance_window_ms / load_sample_interval_ms(opt));

    return 1.0f / (float)(series->samples < span ? series->samples : span);
}

static void add_sample_to_history(struct load_history *h, const struct load_scale *scale, uint64_t now_ms,
                                  const struct load *sample)
{
    uint64_t step = now_ms / scale->step_ms;
    unsigned at = (unsigned)(step % scale->steps);

    for (uint64_t k = 0; k < step - h->step && k < scale->steps; k++) {
        h->samples[(step - k) % scale->steps] = 0;
    }
    h->step = step;
    h->samples[at] += h->samples[at] < UINT16_MAX;
    blend_into_average(&h->mean[at], sample, 1.0f / (float)h->samples[at]);
}

static void add_to_series(const struct loads *l, const struct options *opt, struct load_series *series,
                          const struct load *sample)
{
    series->at_ms = l->now_ms;
    series->samples += series->samples < UINT32_MAX;
    series->last = *sample;
    blend_into_average(&series->window, sample, new_sample_weight(series, opt, 1));
    blend_into_average(&series->long_term, sample, new_sample_weight(series, opt, LONG_WINDOWS));
    if (series->history == NULL) {
        series->history = calloc(LOAD_PERIODS, sizeof *series->history);
    }
    for (unsigned i = 0; series->history != NULL && i < LOAD_PERIODS; i++) {
        add_sample_to_history(&series->history[i], &load_scales[i], l->now_ms, sample);
    }
}

static void track_shortage(const struct loads *l, const struct options *opt, uint64_t *shortage_start_ms,
                           float waiting_share)
{
    bool lasts = *shortage_start_ms != 0 && l->now_ms - *shortage_start_ms >= opt->balance_window_ms;

    if (waiting_share < (lasts ? SHORT_UNTIL : SHORT_FROM)) {
        *shortage_start_ms = 0;
    } else if (*shortage_start_ms == 0) {
        *shortage_start_ms = l->now_ms;
    }
}

/* Adds each VM's sample to its series, and XORs the VM's key into *xor_of_vm_keys. Returns the sum of the
 * samples. */
static struct load add_vm_samples(struct loads *l, const struct options *opt,
                                  const struct node_sample *sample, uint64_t *xor_of_vm_keys)
{
    struct load sum = {{0}}, one;
    bool has_room = true;

    for (unsigned i = 0; i < sample->vms; i++) {
        uint64_t key = sample->vm[i].key | 1;
        struct load_series *series;

        for (unsigned f = 0; f < LOAD_FIGURES; f++) {
            one.of[f] = (float)sample->vm[i].of[f];
            sum.of[f] += one.of[f];
        }
        *xor_of_vm_keys ^= key;
        has_room = has_room && (2 * l->vms < l->slots || rebuild_table(l));
        series = l->slots != 0 ? find_slot_for_key(l, key) : NULL;
        if (series != NULL && (series->key != 0 || has_room)) {
            l->vms += series->key == 0;
            series->key = key;
            add_to_series(l, opt, series, &one);
        }
    }
    return sum;
}

void loads_add_node_sample(struct loads *l, const struct state *s, uint32_t node,
                           const struct node_sample *sample)
{
    const struct options *opt = &s->opt;
    struct node_load *n = &l->node[node];
    bool follows = load_of_node(l, opt, node) != NULL;
    uint64_t keys = 0;
    struct load all = add_vm_samples(l, opt, sample, &keys);
    float vm_cpu = all.of[LOAD_CPU], ready = all.of[LOAD_READY], weight;

    if (!follows) { /* the series had a gap, so discard the old averages */
        n->since_ms = l->now_ms;
        n->series.samples = 0;
        memset(n->short_since_ms, 0, sizeof n->short_since_ms);
    }
    all.of[LOAD_CPU] = (float)sample->cpu > vm_cpu ? (float)sample->cpu : vm_cpu;
    all.of[LOAD_STALL] = (float)sample->stall;
    add_to_series(l, opt, &n->series, &all);
    n->other_cpu += (all.of[LOAD_CPU] - vm_cpu - n->other_cpu) * new_sample_weight(&n->series, opt, 1);
    n->available_mib = sample->available_mib;
    n->steady = follows && keys == n->vms;
    n->vms = keys;
    weight = all.of[LOAD_CPU] >= SATURATED * ONE_CPU * (float)s->node[node].cpus ? SATURATED_WEIGHT : 1;
    track_shortage(l, opt, &n->short_since_ms[SHORT_OF_CPU],
                   ready < READY_MIN ? 0 : weight * ready / (vm_cpu + ready));
    track_shortage(l, opt, &n->short_since_ms[SHORT_OF_MEMORY],
                   all.of[LOAD_SWAP] > 0 ? all.of[LOAD_STALL] / 1000 : 0);
}

/* ---- queries ---- */

const struct node_load *load_of_node(const struct loads *l, const struct options *opt, uint32_t node)
{
    const struct node_load *n = l != NULL ? &l->node[node] : NULL;

    return n != NULL && n->series.samples != 0 &&
                   l->now_ms - n->series.at_ms <= (uint64_t)MISSED_SAMPLES * load_sample_interval_ms(opt)
               ? n
               : NULL;
}

const struct load_series *load_of_vm(const struct loads *l, const struct vm *vm)
{
    const struct load_series *series =
        l != NULL && l->slots != 0 ? find_slot_for_key(l, load_table_key_for_vm(vm)) : NULL;

    return series != NULL && series->key != 0 ? series : NULL;
}

uint32_t load_vm_cpu_demand(const struct loads *l, const struct vm *vm)
{
    const struct load_series *series = load_of_vm(l, vm);
    float now, usual, most = (float)(vm->cpus != 0 ? vm->cpus : 1) * ONE_CPU;

    if (series == NULL) {
        return 0;
    }
    now = series->window.of[LOAD_CPU] + series->window.of[LOAD_READY];
    usual = series->long_term.of[LOAD_CPU] + series->long_term.of[LOAD_READY];
    now = now > usual ? now : usual;
    return (uint32_t)(now < most ? now : most);
}

const struct load *load_mean_of_past_step(const struct loads *l, const struct load_series *series,
                                          enum load_period period, unsigned steps_ago)
{
    const struct load_scale *scale = &load_scales[period];
    const struct load_history *h = series->history != NULL ? &series->history[period] : NULL;
    uint64_t now = l->now_ms / scale->step_ms, step = now - steps_ago;

    if (h == NULL || steps_ago > now || steps_ago >= scale->steps || step > h->step) {
        return NULL;
    }
    return h->samples[step % scale->steps] != 0 ? &h->mean[step % scale->steps] : NULL;
}
