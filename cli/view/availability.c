/* availability.c - computes the figures of VMs and tags. A VM is treated like a tag with one member. */
#include "view/availability.h"

#include "output/output.h"

/* A member enters or leaves a state. Being a member is counted as AVAILABILITY_UP. */
struct edge {
    int64_t time_ms;
    int step;
    enum availability_state state;
    const struct stretch *span; /* NULL for AVAILABILITY_UP */
};

static struct figures *new_figures(const char *name)
{
    struct figures *f = g_new(struct figures, 1);

    *f = (struct figures){.name = name,
                          .related = g_ptr_array_new(),
                          .longest_recovery_ms = -1,
                          .backup_age_ms = -1,
                          .replica_age_ms = -1,
                          .outages = g_array_new(FALSE, FALSE, sizeof(struct stretch)),
                          .periods = g_array_new(FALSE, FALSE, sizeof(struct stretch)),
                          .edges = g_array_new(FALSE, FALSE, sizeof(struct edge))};
    return f;
}

static void free_figures(gpointer data)
{
    struct figures *f = data;

    g_ptr_array_unref(f->related);
    g_array_unref(f->outages);
    g_array_unref(f->periods);
    g_clear_pointer(&f->edges, g_array_unref);
    g_free(f);
}

void availability_report_init(struct availability_report *r, int64_t since_ms, const char *tag)
{
    *r = (struct availability_report){.tag = tag,
                                      .since_ms = since_ms,
                                      .gaps = g_array_new(FALSE, FALSE, sizeof(struct report_gap)),
                                      .tags = g_ptr_array_new_with_free_func(free_figures),
                                      .vms = g_ptr_array_new_with_free_func(free_figures),
                                      .tags_by_name = g_hash_table_new(g_str_hash, g_str_equal),
                                      .spans = g_ptr_array_new_with_free_func((GDestroyNotify)g_array_unref),
                                      .texts = g_string_chunk_new(4096)};
}

void availability_report_clear(struct availability_report *r)
{
    g_array_unref(r->gaps);
    g_ptr_array_unref(r->tags);
    g_ptr_array_unref(r->vms);
    g_hash_table_unref(r->tags_by_name);
    g_ptr_array_unref(r->spans);
    g_string_chunk_free(r->texts);
}

/* ---- gaps ---- */

/* They come in the order of their beginnings. */
static void add_gaps(struct availability_report *r, struct json_object *list)
{
    struct report_gap last = {r->since_ms, r->since_ms, GAP_BEGINS_LATER, 0};

    for (size_t i = 0; i < list_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);
        const struct report_gap gap = {
            MAX(out_int(o, "begin_ms"), last.end_ms), MIN(out_int(o, "end_ms"), r->until_ms),
            (enum record_gap)out_int(o, "cause"), last.before_ms + last.end_ms - last.begin_ms};

        if (gap.begin_ms < gap.end_ms) {
            g_array_append_val(r->gaps, gap);
            last = gap;
        }
    }
}

static int64_t gaps_before_ms(const struct availability_report *r, int64_t time_ms)
{
    const struct report_gap *gap = (const void *)r->gaps->data;
    guint low = 0, high = r->gaps->len;

    while (low < high) { /* finds the first gap that begins later */
        const guint middle = low + (high - low) / 2;

        if (gap[middle].begin_ms <= time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low == 0 ? 0 : gap[low - 1].before_ms + MIN(time_ms, gap[low - 1].end_ms) - gap[low - 1].begin_ms;
}

/* ---- reading a page ---- */

/* Removes control characters. Equal texts get the same address. */
static const char *keep_text(struct availability_report *r, const char *text)
{
    g_autofree char *line = g_strdelimit(g_strdup(text != NULL ? text : ""), "\t\n\r", ' ');

    return g_string_chunk_insert_const(r->texts, out_clean(line));
}

static int64_t get_column(struct json_object *row, enum span_column column)
{
    return json_object_get_int64(json_object_array_get_idx(row, column));
}

/* In the list "names", `node` is the VM's name at the time, and `detail` has its tags. */
static const GArray *read_spans(struct availability_report *r, struct json_object *list, const char *vm)
{
    GArray *spans = g_array_sized_new(FALSE, FALSE, sizeof(struct stretch), (guint)list_length(list));

    for (size_t i = 0; i < list_length(list); i++) {
        struct json_object *row = json_object_array_get_idx(list, i);
        const struct stretch span = {
            .begin_ms = get_column(row, SPAN_BEGIN),
            .end_ms = get_column(row, SPAN_END),
            .state = (enum availability_state)CLAMP(get_column(row, SPAN_STATE), 0, AVAILABILITY_UNPLANNED),
            .cause = (enum downtime_cause)get_column(row, SPAN_CAUSE),
            .vm = vm,
            .node = keep_text(r, text_at(row, SPAN_NAME)),
            .detail = keep_text(r, text_at(row, SPAN_TEXT)),
            .ms = get_column(row, SPAN_MS),
            .count = MAX(get_column(row, SPAN_COUNT), 1),
            .longest_ms = get_column(row, SPAN_LONGEST)};

        g_array_append_val(spans, span);
    }
    g_ptr_array_add(r->spans, spans);
    return spans;
}

static void add_edges(struct figures *f, int64_t begin_ms, int64_t end_ms, const struct stretch *span)
{
    const enum availability_state state = span != NULL ? span->state : AVAILABILITY_UP;
    const struct edge edges[] = {{begin_ms, 1, state, span}, {end_ms, -1, state, span}};

    g_array_append_vals(f->edges, edges, 2);
}

/* A summary does not say when its outages were, so they are taken to be spread evenly, and not to overlap
 * with those of other VMs. */
static void add_summary(struct figures *f, const struct stretch *span, int64_t begin_ms, int64_t end_ms)
{
    const double share = (double)(end_ms - begin_ms) / (double)(span->end_ms - span->begin_ms);
    struct stretch part = *span;

    part.begin_ms = begin_ms;
    part.end_ms = end_ms;
    part.ms = (int64_t)((double)span->ms * share);
    f->is_approximate = f->is_approximate || f->uuid == NULL || part.ms != span->ms;
    f->ms[span->state] += part.ms;
    f->ms[AVAILABILITY_UP] -= part.ms;
    if (span->state >= AVAILABILITY_PLANNED) {
        g_array_append_val(f->outages, part);
    }
}

/* Counts the VM's states from `first` on, for the time of one of its names. */
static void add_member(const struct availability_report *r, struct figures *f, const struct stretch *name,
                       const GArray *states, guint first)
{
    const int64_t from_ms = MAX(name->begin_ms, r->since_ms), until_ms = MIN(name->end_ms, r->until_ms);

    if (from_ms >= until_ms) {
        return;
    }
    add_edges(f, from_ms, until_ms, NULL);
    for (guint i = first; i < states->len; i++) {
        const struct stretch *span = &g_array_index(states, struct stretch, i);
        const int64_t begin_ms = MAX(span->begin_ms, from_ms), end_ms = MIN(span->end_ms, until_ms);

        if (span->begin_ms > until_ms + DAY_MS) {
            break; /* they are ordered by their ends, and overlap only after a step of the clock */
        }
        if (begin_ms < end_ms && span->count > 1) {
            add_summary(f, span, begin_ms, end_ms);
        } else if (begin_ms < end_ms) {
            add_edges(f, begin_ms, end_ms, span);
        }
    }
}

static struct figures *join_tag(struct availability_report *r, const char *name, const struct figures *vm)
{
    struct figures *tag = g_hash_table_lookup(r->tags_by_name, name);

    if (tag == NULL) {
        tag = new_figures(keep_text(r, name));
        g_hash_table_insert(r->tags_by_name, (gpointer)(uintptr_t)tag->name, tag);
        g_ptr_array_add(r->tags, tag);
    }
    if (tag->related->len == 0 || tag->related->pdata[tag->related->len - 1] != vm->name) {
        g_ptr_array_add(tag->related, (gpointer)(uintptr_t)vm->name);
    }
    tag->backup_age_ms = MAX(tag->backup_age_ms, vm->backup_age_ms);
    tag->replica_age_ms = MAX(tag->replica_age_ms, vm->replica_age_ms);
    return tag;
}

/* Returns whether the VM had the report's tag under this name. */
static bool add_to_tags(struct availability_report *r, const struct figures *vm, const struct stretch *name,
                        const GArray *states, guint first)
{
    g_auto(GStrv) tags = g_strsplit(name->detail, ",", -1);
    bool is_selected = r->tag == NULL;

    for (char **tag = tags; *tag != NULL; tag++) {
        if (r->tag == NULL || strcmp(r->tag, *tag) == 0) {
            add_member(r, join_tag(r, *tag, vm), name, states, first);
            is_selected = true;
        }
    }
    return is_selected;
}

static void add_vm(struct availability_report *r, struct json_object *o)
{
    struct figures *vm = new_figures(keep_text(r, get_text(o, "name")));
    const GArray *names = read_spans(r, get_json(o, "names"), vm->name);
    const GArray *states = read_spans(r, get_json(o, "states"), vm->name);
    bool is_selected = false;

    vm->uuid = keep_text(r, get_text(o, "uuid"));
    vm->is_removed = get_bool(o, "removed");
    vm->backup_age_ms = out_int(o, "backup_age_ms");
    vm->replica_age_ms = out_int(o, "replica_age_ms");
    for (guint i = 0, first = 0; i < names->len; i++) {
        const struct stretch *name = &g_array_index(names, struct stretch, i);

        while (first < states->len && g_array_index(states, struct stretch, first).end_ms <= name->begin_ms) {
            first++;
        }
        if (name->node != vm->name && !g_ptr_array_find(vm->related, name->node, NULL)) {
            g_ptr_array_add(vm->related, (gpointer)(uintptr_t)name->node);
        }
        add_member(r, vm, name, states, first);
        is_selected = add_to_tags(r, vm, name, states, first) || is_selected;
    }
    if (is_selected) {
        g_ptr_array_add(r->vms, vm);
    } else {
        free_figures(vm);
    }
}

void availability_report_add_page(struct availability_report *r, struct json_object *page)
{
    struct json_object *vms = get_json(page, "vms");

    if (r->cluster == NULL) {
        r->cluster = keep_text(r, get_text(page, "cluster"));
        r->node = keep_text(r, get_text(page, "node"));
        r->until_ms = MAX(out_int(page, "until_ms"), r->since_ms);
        add_gaps(r, get_json(page, "gaps"));
    }
    for (size_t i = 0; i < list_length(vms); i++) {
        add_vm(r, json_object_array_get_idx(vms, i));
    }
}

/* ---- the figures ---- */

/* The members' states at one moment. */
struct sweep {
    int count[AVAILABILITY_STATES];
    const struct stretch *lasting[AVAILABILITY_STATES]; /* of the spans that have begun, the last to end */
};

static void pass_edge(struct sweep *s, const struct edge *e)
{
    const struct stretch **lasting = &s->lasting[e->state];

    s->count[e->state] += e->step;
    if (e->step > 0 && e->span != NULL && (*lasting == NULL || e->span->end_ms > (*lasting)->end_ms)) {
        *lasting = e->span;
    }
}

static enum availability_state get_state(const struct sweep *s)
{
    for (enum availability_state state = AVAILABILITY_UNPLANNED; state > AVAILABILITY_UP; state--) {
        if (s->count[state] > 0) {
            return state;
        }
    }
    if (s->count[AVAILABILITY_UP] == 0) {
        return AVAILABILITY_ABSENT;
    }
    return s->count[AVAILABILITY_UP] > s->count[AVAILABILITY_OFF] ? AVAILABILITY_UP : AVAILABILITY_OFF;
}

/* `run` has its state, its beginning and its cause. */
static void end_run(const struct availability_report *r, struct figures *f, struct stretch run,
                    int64_t end_ms)
{
    const int64_t gaps_ms = gaps_before_ms(r, end_ms) - gaps_before_ms(r, run.begin_ms);

    run.end_ms = end_ms;
    run.ms = run.longest_ms = end_ms - run.begin_ms - gaps_ms;
    run.count = 1;
    if (run.state != AVAILABILITY_ABSENT) {
        f->ms[run.state] += run.ms;
        f->ms[AVAILABILITY_UNKNOWN] += gaps_ms;
    }
    if (run.state == AVAILABILITY_PLANNED || run.state == AVAILABILITY_UNPLANNED) {
        g_array_append_vals(f->outages, &run, run.ms > 0 ? 1 : 0);
    } else if (run.state != AVAILABILITY_UP && end_ms > run.begin_ms) {
        g_array_append_val(f->periods, run);
    }
}

static gint compare_edges(gconstpointer a, gconstpointer b)
{
    const struct edge *x = a, *y = b;

    return (x->time_ms > y->time_ms) - (x->time_ms < y->time_ms);
}

static gint compare_stretches(gconstpointer a, gconstpointer b)
{
    const struct stretch *x = a, *y = b;

    return (x->begin_ms > y->begin_ms) - (x->begin_ms < y->begin_ms);
}

static void sweep_edges(const struct availability_report *r, struct figures *f)
{
    struct stretch run = {.begin_ms = r->since_ms, .state = AVAILABILITY_ABSENT};
    const struct edge *edge = (const void *)f->edges->data;
    struct sweep s = {};

    g_array_sort(f->edges, compare_edges);
    for (guint i = 0; i < f->edges->len; i++) {
        enum availability_state state;
        const struct stretch *span;

        pass_edge(&s, &edge[i]);
        state = get_state(&s);
        if ((i + 1 < f->edges->len && edge[i + 1].time_ms == edge[i].time_ms) || state == run.state) {
            continue;
        }
        span = run.state != AVAILABILITY_ABSENT ? s.lasting[run.state] : NULL;
        run.is_ongoing = span != NULL && edge[i].time_ms == r->until_ms && span->end_ms > r->until_ms;
        end_run(r, f, run, edge[i].time_ms);
        span = state != AVAILABILITY_ABSENT ? s.lasting[state] : NULL;
        run = span != NULL ? *span : (struct stretch){.state = state};
        run.begin_ms = edge[i].time_ms;
    }
    end_run(r, f, run, r->until_ms);
}

static gint compare_names(gconstpointer a, gconstpointer b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void finish_figures(gpointer data, gpointer report)
{
    struct figures *f = data;

    sweep_edges(report, f);
    g_clear_pointer(&f->edges, g_array_unref);
    f->ms[AVAILABILITY_UP] = MAX(f->ms[AVAILABILITY_UP], 0);
    g_array_sort(f->outages, compare_stretches);
    for (guint i = 0; i < f->outages->len; i++) {
        const struct stretch *outage = &g_array_index(f->outages, struct stretch, i);

        if (outage->state == AVAILABILITY_UNPLANNED) {
            f->unplanned_outages += outage->count;
            f->longest_recovery_ms = MAX(f->longest_recovery_ms, outage->longest_ms);
        }
    }
    if (f->uuid == NULL) {
        g_ptr_array_sort(f->related, compare_names);
    }
}

/* A removed VM follows one that has taken its name. */
static gint compare_figures(gconstpointer a, gconstpointer b)
{
    const struct figures *x = *(const struct figures *const *)a, *y = *(const struct figures *const *)b;
    const int by_name = strcmp(x->name, y->name);

    if (by_name != 0) {
        return by_name;
    }
    return x->is_removed != y->is_removed ? x->is_removed - y->is_removed : g_strcmp0(x->uuid, y->uuid);
}

void availability_report_finish(struct availability_report *r)
{
    g_ptr_array_foreach(r->tags, finish_figures, r);
    g_ptr_array_foreach(r->vms, finish_figures, r);
    g_ptr_array_sort(r->tags, compare_figures);
    g_ptr_array_sort(r->vms, compare_figures);
}
