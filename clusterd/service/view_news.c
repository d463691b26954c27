/*
 * view_news.c - builds incremental status updates. A client gets nothing if nothing has changed, and
 * otherwise only the VMs that may have changed. The rest of the status is small and is sent in full.
 *
 * A stamp, "TERM.INDEX.STATES.HASH", identifies the status that a client has. TERM and INDEX are those of the
 * last applied journal entry; two states with the same ones are identical (A1). STATES covers what else the
 * VMs' states depend on, such as the reachable nodes. HASH covers the rest of the status.
 */
#include "service/view_impl.h"
#include "service/view_load.h"
#include "service/view_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash.h"

#define STAMP_SIZE 100

static void stamp_add_bytes(struct hash *h, const void *data, size_t len)
{
    *h = hash_bytes(*h, data, len);
}

/* Hashes the terminating NUL too, so that adjacent strings stay distinct. NULL adds nothing. */
static void stamp_add_text(struct hash *h, const char *text)
{
    stamp_add_bytes(h, text ? text : "", text ? strlen(text) + 1 : 0);
}

static void stamp_add_number(struct hash *h, uint64_t n)
{
    stamp_add_bytes(h, &n, sizeof n);
}

static void stamp_add_votes(struct hash *h, const struct journal *journal)
{
    struct journal_status *j = calloc(1, sizeof *j);

    if (j != NULL) {
        journal_status(journal, j);
        stamp_add_number(h, j->present_votes);
        stamp_add_number(h, j->votes);
        stamp_add_number(h, j->quorum);
        stamp_add_text(h, j->stopped);
    }
    free(j);
}

/* Adds the operation's progress to the hash. The fraction is rounded down to whole percent, as clients
 * print it. */
static void stamp_add_progress(struct hash *h, const struct shell *sh, const struct op *op)
{
    uint64_t remaining = 0, total = 0, rate = 0;

    stamp_add_number(h, (uint64_t)(int64_t)(shell_progress(sh, op->id) * 100));
    if (shell_progress_bytes(sh, op->id, &remaining, &total, &rate)) {
        stamp_add_number(h, remaining);
        stamp_add_number(h, total);
        stamp_add_number(h, rate);
    }
}

/* Adds to the hash the parts of the status that do not come from the journal: this node's local errors,
 * and the progress of running operations. */
static void stamp_add_unjournaled_status(struct hash *h, const struct shell *sh, const struct state *s)
{
    stamp_add_text(h, shell_alarm(sh));
    stamp_add_text(h, shell_trail_error(sh));
    stamp_add_number(h, shell_slow_ring_ms(sh));
    stamp_add_text(h, shell_odd_quorum(sh) != NULL ? shell_odd_quorum(sh)->msg : "");
    stamp_add_text(h, shell_packet_problems(sh)->lost.msg);
    stamp_add_text(h, shell_packet_problems(sh)->unlimited.msg);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct err *refusal = shell_refusal(sh, id);

        if (refusal != NULL) {
            stamp_add_number(h, id);
            stamp_add_text(h, refusal->msg);
        }
    }
    for (unsigned i = 0; i < s->ops; i++) {
        if (s->op[i].state == OPS_RUNNING) {
            stamp_add_progress(h, sh, &s->op[i]);
        }
    }
}

static void compute_status_change_stamp(const struct view *v, uint64_t vm_states, char out[STAMP_SIZE])
{
    struct hash h = {0, 0};
    char hex[33];

    stamp_add_bytes(&h, &v->world, sizeof v->world);
    stamp_add_text(&h, v->quorate ? "quorate" : v->problem);
    stamp_add_number(&h, view_stalls(v));
    stamp_add_number(&h, view_advice_change_stamp(v));
    if (v->journal != NULL) {
        stamp_add_votes(&h, v->journal);
        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            stamp_add_number(&h, journal_is_foreign(v->journal, id));
        }
    }
    if (v->shell != NULL) {
        stamp_add_unjournaled_status(&h, v->shell, v->s);
        stamp_add_text(&h, v->api_failure);
    }
    hash_hex(h, hex);
    (void)snprintf(out, STAMP_SIZE, "%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".%s", v->s->term, v->s->index,
                   vm_states, hex);
}

/* Returns whether only the VMs that the journal has touched since `*index` differ from the client's stamp.
 * That is not so for an invalid stamp, or one from another term, in which an index may mean other entries. */
static bool has_untouched_vms(const struct view *v, const char *stamp, uint64_t vm_states, uint64_t *index)
{
    char *end = NULL;

    if (stamp == NULL || strtoull(stamp, &end, 10) != v->s->term || *end != '.') {
        return false;
    }
    *index = strtoull(end + 1, &end, 10);
    return *end == '.' && strtoull(end + 1, NULL, 10) == vm_states && *index <= v->s->index &&
           !state_all_touched_since(v->s, *index);
}

static struct json_object *vms_changed_since(const struct view *v, uint64_t index)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        if (vm_is_touched_since(v->s->vm[i], index)) {
            append_json(list, view_vm(v, v->s->vm[i], false));
        }
    }
    return list;
}

struct json_object *view_news(const struct view *v, const char *after)
{
    struct json_object *o = json_object_new_object();
    char stamp[STAMP_SIZE];
    const uint64_t vm_states = view_vm_states_stamp(v);
    uint64_t index = 0;
    const bool some = has_untouched_vms(v, after, vm_states, &index);

    compute_status_change_stamp(v, vm_states, stamp);
    view_put_text(o, "stamp", stamp);
    if (after == NULL || strcmp(after, stamp) != 0) {
        view_put_bool(o, "some_vms", some);
        view_put(o, "status", view_status_of(v, some ? vms_changed_since(v, index) : view_vms(v)));
    }
    return o;
}
