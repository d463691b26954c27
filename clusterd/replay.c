#include "replay.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "adapters/store/store.h"
#include "common/rc.h"
#include "core/core.h"
#include "journal/journal.h"
#include "shell/consensus/snapshot_codec.h"

struct world replay_derive_membership(const struct state *s)
{
    struct world w = {.self = s->coordinator, .level = s->level};

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);
        bool present = n != NULL && (n->state == NODE_ONLINE || n->state == NODE_JOINING);

        w.members |= n != NULL ? NODE_BIT(id) : 0;
        w.present |= present ? NODE_BIT(id) : 0;
        w.ring |= present || (n != NULL && n->state == NODE_GRACE) ? NODE_BIT(id) : 0;
    }
    return w;
}

static void print_node(const struct state *s, const char *preposition, uint32_t id)
{
    if (state_node(s, id) != NULL) {
        printf(" %s %s", preposition, s->node[id].name);
    }
}

static int print_decisions(struct state *s, struct err *err)
{
    struct decisions d = {NULL, 0, 0};
    struct world w = replay_derive_membership(s);
    int rc = core_decide(s, &w, &d);

    for (unsigned i = 0; i < d.n; i++) {
        const struct event *e = &d.e[i];

        printf("; %s", event_key(e->kind));
        if (e->kind == EV_JOB || e->kind == EV_OP_BEGIN) {
            printf(" %s", e->kind == EV_JOB ? job_row(e->num)->word : op_row(e->num)->word);
        } else if (e->kind == EV_OP_END) {
            printf(" %" PRIu64 " %s", e->id, op_state_key((enum op_state)e->num));
        }
        printf("%s%s", e->subject[0] != '\0' ? " " : "", e->subject);
        print_node(s, "on", e->node);
        print_node(s, "to", e->to);
    }
    decisions_fini(&d);
    return rc != 0 ? err_set(err, rc, "out of memory") : 0;
}

int replay_decode_entry(const struct state *s, const struct journal_entry *entry, struct event *e,
                        struct err *err)
{
    bool opens = entry->kind == JOURNAL_OPEN;
    struct rd r;
    uint32_t node;
    uint64_t session;
    int rc;

    rd_init(&r, entry->payload, entry->len);
    node = opens ? rd_u32(&r) : 0;
    session = opens ? rd_u64(&r) : 0;
    rc = event_decode(e, r.p, rd_left(&r), err);
    if (opens) {
        e->origin = node;
        e->session = session;
        e->num = entry->term;
        e->time_ms = s->time_ms;
    }
    return rc;
}

/* Applies each entry, and prints what the core would decide after it. Skips that step between consecutive
 * decision entries, because the coordinator made those decisions together. */
static int replay_entries(struct state *s, const struct journal_load *load, struct err *err)
{
    bool line_open = false, after_decision = false;
    int rc = 0;

    for (size_t i = 0; i < load->n_entries && rc == 0; i++) {
        const struct journal_entry *entry = &load->entries[i];
        struct applied out;
        struct event e;

        if (entry->index <= s->index || (entry->kind != JOURNAL_OPEN && entry->kind != JOURNAL_DATA)) {
            continue;
        }
        rc = replay_decode_entry(s, entry, &e, err);
        if (rc == 0 && line_open && !(after_decision && event_who(e.kind) == 'D')) {
            rc = print_decisions(s, err);
        }
        if (rc == 0) {
            core_apply(s, &e, entry->term, entry->index, &out);
            printf("%s%" PRIu64 " %s %s", line_open ? "\n" : "", entry->index, event_key(e.kind),
                   out.rc == 0 ? "accepted" : "rejected");
            line_open = true;
            after_decision = event_who(e.kind) == 'D';
        }
        event_fini(&e);
    }
    if (rc == 0 && line_open) {
        rc = print_decisions(s, err);
        printf("\n");
    }
    return rc;
}

struct state *replay_initial_state(const struct journal_load *load, struct err *err)
{
    struct state *s;

    if (load->lost || (load->n_entries == 0 && load->snapshot.index == 0)) {
        (void)err_set(err, RC_CORRUPT, "the directory has no journal, or a damaged one");
        return NULL;
    }
    s = load->snapshot.index != 0 ? snapshot_decode(load->blob, load->snapshot.size, err) : state_new();
    if (s == NULL && err->rc == 0) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
    }
    return s;
}

static int replay_loaded_journal(const struct journal_load *load, struct err *err)
{
    struct state *s = replay_initial_state(load, err);
    char digest[33];
    int rc;

    if (s == NULL) {
        return err->rc;
    }
    rc = replay_entries(s, load, err);
    if (rc == 0) {
        hash_hex(state_digest(s), digest);
        printf("state %s\n", digest);
    }
    state_free(s);
    return rc;
}

int replay_open_copy(struct journal_copy *copy, const char *journal_copy_dir, const char *state_dir,
                     struct err *err)
{
    struct stat given, own;
    int rc;

    if (stat(journal_copy_dir, &given) != 0 ||
        (stat(state_dir, &own) == 0 && own.st_dev == given.st_dev && own.st_ino == given.st_ino)) {
        (void)err_set(err, RC_USAGE, "cannot replay '%s': it must be a directory with a copy of the journal",
                      journal_copy_dir);
        err_hint(err, "copy %s/" STORE_DB "* to an empty directory", state_dir);
        return RC_USAGE;
    }
    copy->store = store_new(journal_copy_dir, NULL, NULL, NULL);
    if (copy->store == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    store_port(copy->store, &copy->port);
    rc = copy->port.load(copy->port.ctx, &copy->load, err);
    if (rc != 0) {
        store_free(copy->store);
    }
    return rc;
}

void replay_close_copy(struct journal_copy *copy)
{
    journal_load_fini(&copy->load);
    store_free(copy->store);
}

int replay_journal_and_print_results(const char *journal_copy_dir, const char *state_dir, struct err *err)
{
    struct journal_copy copy;
    int rc = replay_open_copy(&copy, journal_copy_dir, state_dir, err);

    if (rc == 0) {
        rc = replay_loaded_journal(&copy.load, err);
        replay_close_copy(&copy);
    }
    return rc;
}
