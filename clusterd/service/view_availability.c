#include "service/view_availability.h"

static void append_int(struct json_object *list, int64_t number)
{
    append_json(list, json_object_new_int64(number));
}

/* The columns of enum span_column. */
static struct json_object *span_to_json(const struct availability_span *span)
{
    struct json_object *row = json_object_new_array_ext(SPAN_COLUMNS);

    append_int(row, span->begin_ms);
    append_int(row, span->end_ms);
    append_int(row, span->state);
    append_int(row, span->cause);
    append_text(row, span->name);
    append_text(row, span->text);
    if (span->count != 0) {
        append_int(row, span->count);
        append_int(row, span->ms);
        append_int(row, span->longest_ms);
    }
    return row;
}

static struct json_object *vm_to_json(const struct availability_vm *vm, const struct availability_span *spans)
{
    struct json_object *o = json_object_new_object(), *names = put_list(o, "names"),
                       *states = put_list(o, "states");

    put_text(o, "name", vm->name);
    put_text(o, "uuid", vm->uuid);
    put_bool(o, "removed", vm->is_removed);
    put_int(o, "backup_age_ms", vm->backup_age_ms);
    put_int(o, "replica_age_ms", vm->replica_age_ms);
    for (unsigned i = 0; i < vm->spans; i++) {
        append_json(spans[i].track == TRACK_NAME ? names : states, span_to_json(&spans[i]));
    }
    return o;
}

static void append_gap(struct json_object *gaps, const struct availability_gap *gap)
{
    struct json_object *o = json_object_new_object();

    put_int(o, "begin_ms", gap->begin_ms);
    put_int(o, "end_ms", gap->end_ms);
    put_int(o, "cause", gap->cause);
    append_json(gaps, o);
}

static void put_gaps(struct json_object *o, const struct view *v, const struct availability_page *page)
{
    struct json_object *gaps = put_list(o, "gaps");

    for (guint i = 0; i < page->gaps->len; i++) {
        append_gap(gaps, &g_array_index(page->gaps, struct availability_gap, i));
    }
    if (!page->is_written || !v->quorate) {
        append_gap(gaps, &(struct availability_gap){page->known_ms, AVAILABILITY_OPEN,
                                                    page->is_written ? GAP_NO_QUORUM : GAP_NOT_WRITTEN});
    }
}

struct json_object *view_availability(const struct view *v, const struct availability_page *page,
                                      int64_t until_ms)
{
    const struct availability_span *spans = (const void *)page->spans->data;
    struct json_object *o = json_object_new_object(), *vms = put_list(o, "vms");

    for (guint i = 0; i < page->vms->len; i++) {
        const struct availability_vm *vm = &g_array_index(page->vms, struct availability_vm, i);

        append_json(vms, vm_to_json(vm, spans));
        spans += vm->spans;
    }
    put_gaps(o, v, page);
    put_text(o, "cluster", v->cluster);
    put_text(o, "node", v->s->node[v->world.self].name);
    put_int(o, "until_ms", until_ms);
    put_int(o, "more", (int64_t)page->more);
    return o;
}
