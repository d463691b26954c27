/*
 * replay.c - applies recorded journals (record.c), and prints the digest of the state after each entry. It
 * must keep this output, because `digests` compares it with that of the releases.
 *
 *   replay JOURNAL...             a line "JOURNAL INDEX KIND DIGEST" for each entry
 *   replay --state INDEX JOURNAL  the snapshot after that entry; strings(1) shows its texts
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/alert/alert.h"
#include "core/core.h"
#include "journal_file.h"

#define RELEASED_LEVEL 6
#define WATCHER        "replay" /* an alert for everything, so that its notices are in the digest */

/* The command takes no index or sequence number of its own, because later entries refer to those. */
static void add_watcher(struct state *s, uint32_t origin)
{
    struct node *n = state_node(s, origin);
    struct applied out;
    struct event e;
    uint32_t class;

    if (n == NULL || s->level < event_level(EV_CMD_ALERT_ADD)) {
        return;
    }
    event_init(&e, EV_CMD_ALERT_ADD);
    (void)snprintf(e.subject, sizeof e.subject, WATCHER);
    e.origin = origin;
    e.session = n->session;
    e.seq = n->seq + 1;
    e.time_ms = s->time_ms;
    (void)event_put(&e, "mail", "root");
#define X(class, bit, word) (void)((class) != ALERT_TEST && event_put(&e, "kind", word));
    ALERT_CLASSES(X)
#undef X
    for (enum event_kind kind = EV_NONE + 1; kind < EV_COUNT; kind++) {
        if (event_level(kind) <= RELEASED_LEVEL && alert_kind(event_key(kind), &class) != 0) {
            (void)event_put(&e, "kind", event_key(kind));
        }
    }
    core_apply(s, &e, s->term, s->index, &out);
    n->seq = e.seq - 1;
    event_fini(&e);
}

/* Nobody delivers the watcher's notices, and their queue has a bound. */
static void watch(struct state *s, uint32_t origin)
{
    struct alert *al = state_alert(s, WATCHER);

    if (al == NULL) {
        add_watcher(s, origin);
    } else {
        al->told = s->index;
        notices_tidy(s);
    }
}

static void print_state(const struct state *s)
{
    struct buf b = BUF_INIT;

    state_encode(s, &b);
    (void)fwrite(b.data, 1, b.len, stdout);
    buf_fini(&b);
}

static void replay(const char *path, uint64_t state_at)
{
    struct state *s = state_new();
    struct journal_file file;
    uint64_t term, index;
    struct applied out;
    struct event e;

    if (s == NULL) {
        abort();
    }
    journal_file_open(&file, path);
    while (journal_file_next(&file, &term, &index, &e)) {
        core_apply(s, &e, term, index, &out);
        if (state_at == 0) {
            printf("%s %llu %s %08x\n", path, (unsigned long long)index, event_key(e.kind),
                   (unsigned)state_digest(s).lo);
        } else if (state_at == index) {
            print_state(s);
        }
        watch(s, e.origin);
        event_fini(&e);
    }
    journal_file_close(&file);
    state_free(s);
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "--state") == 0) {
        replay(argv[3], strtoull(argv[2], NULL, 10));
        return 0;
    }
    for (int i = 1; i < argc; i++) {
        replay(argv[i], 0);
    }
    return 0;
}
