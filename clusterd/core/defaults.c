#include "core/defaults.h"

#include <string.h>
#include <sys/param.h>

#include "common/units.h"

#define NOTICE_MS DAY_MS

/* The options whose default has changed with DEFAULTS_LEVEL. */
static const struct change {
    enum option_id id;
    uint32_t old_value;
} changes[] = {
    {OPTION_no_quorum, NO_QUORUM_STOP}, {OPTION_on_split, SPLIT_RECOVER}, {OPTION_release_locks, false},
    {OPTION_starts_per_volume_max, 0},  {OPTION_storage_loss, LOSS_WAIT}, {OPTION_network_loss, LOSS_WAIT},
};
#define CHANGES (sizeof changes / sizeof changes[0])

static const struct option_row *row_of(enum option_id id)
{
    unsigned count;

    return &option_rows(&count)[id];
}

/* ---- queries ---- */

bool defaults_differ_by_level(const char *key)
{
    for (size_t i = 0; i < CHANGES; i++) {
        if (strcmp(row_of(changes[i].id)->key, key) == 0) {
            return true;
        }
    }
    return false;
}

bool defaults_will_change_option(const struct state *s, enum option_id id)
{
    for (size_t i = 0; i < CHANGES && s->defaults.due_ms != 0; i++) {
        if (changes[i].id == id) {
            return !s->defaults.is_explicit[id];
        }
    }
    return false;
}

bool defaults_are_announced(const struct state *s)
{
    for (size_t i = 0; i < CHANGES; i++) {
        if (defaults_will_change_option(s, changes[i].id)) {
            return true;
        }
    }
    return false;
}

void defaults_of_cluster(const struct state *s, struct options *out)
{
    options_init(out);
    for (size_t i = 0; i < CHANGES; i++) {
        if (s->level < DEFAULTS_LEVEL || defaults_will_change_option(s, changes[i].id)) {
            *option_number(row_of(changes[i].id), out) = changes[i].old_value;
        }
    }
}

static void list_values(const struct state *s, const struct options *values, char out[TEXT_SIZE])
{
    char value[OPTION_TEXT_SIZE];

    out[0] = '\0';
    for (size_t i = 0; i < CHANGES; i++) {
        const struct option_row *row = row_of(changes[i].id);

        if (defaults_will_change_option(s, changes[i].id)) {
            option_text(row, values, value, sizeof value);
            text_append(out, TEXT_SIZE, "%s%s=%s", out[0] != '\0' ? " " : "", row->key, value);
        }
    }
}

void defaults_list_new_values(const struct state *s, char out[TEXT_SIZE])
{
    struct options built_in;

    options_init(&built_in);
    list_values(s, &built_in, out);
}

void defaults_list_old_values(const struct state *s, char out[TEXT_SIZE])
{
    list_values(s, &s->opt, out);
}

/* ---- the announcement ---- */

void defaults_init_first_level(struct options *o)
{
    options_init(o);
    o->startup_grace_ms = STARTUP_GRACE_1_MS; /* until level_raise() */
    for (size_t i = 0; i < CHANGES; i++) {
        *option_number(row_of(changes[i].id), o) = changes[i].old_value;
    }
}

/* K2 needs no record of this, because no_quorum only becomes more lenient. */
static void adopt_built_in_values(struct state *s)
{
    for (size_t i = 0; i < CHANGES; i++) {
        if (!s->defaults.is_explicit[changes[i].id]) {
            *option_number(row_of(changes[i].id), &s->opt) = row_of(changes[i].id)->dflt;
        }
    }
    s->defaults.due_ms = 0;
}

void defaults_handle_level_raise(struct apply *a, unsigned old_level)
{
    struct state *s = a->s;

    if (old_level >= DEFAULTS_LEVEL || s->level < DEFAULTS_LEVEL) {
        return;
    }
    /* Every release raises a cluster above level 1 as soon as its nodes have joined. */
    if (old_level == 1 && s->vms == 0) {
        adopt_built_in_values(s);
        return;
    }
    for (size_t i = 0; i < CHANGES; i++) {
        s->defaults.is_explicit[changes[i].id] =
            *option_number(row_of(changes[i].id), &s->opt) != changes[i].old_value;
    }
    s->defaults.due_ms = a->e->time_ms + NOTICE_MS;
}

void defaults_note_explicit(struct state *s, const char *key)
{
    for (enum option_id id = 0; id < OPTION_IDS && s->level >= DEFAULTS_LEVEL; id++) {
        s->defaults.is_explicit[id] |= strcmp(row_of(id)->key, key) == 0;
    }
}

/* ---- the change ---- */

void defaults_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx)
{
    int64_t left_ms = s->defaults.due_ms - s->time_ms;

    if (defaults_are_announced(s) && left_ms > 0) {
        cb(ctx, &(struct deadline){DL_DEFAULTS, 0, 0, (uint32_t)MIN(left_ms, NOTICE_MS)});
    }
}

/* K1: a node that is absent would go on following the old values. */
static bool change_is_due(const struct state *s)
{
    if (!defaults_are_announced(s) || s->time_ms < s->defaults.due_ms) {
        return false;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0 && s->node[id].state != NODE_ONLINE) {
            return false;
        }
    }
    return true;
}

void decide_new_defaults(struct decide *d)
{
    if (change_is_due(d->s) && (d->w->members & ~d->w->unborn & ~d->w->present) == 0) {
        (void)decide_emit(
            d, EV_DEFAULTS,
            "the change was announced a day ago or earlier, nobody has set these options since, "
            "and all nodes are online (K1)");
    }
}

int apply_new_defaults(struct apply *a)
{
    if (!change_is_due(a->s)) {
        return reject(
            a, RC_REFUSED,
            "new defaults apply only a day after their announcement, and with all nodes online (K1)");
    }
    adopt_built_in_values(a->s);
    return 0;
}
