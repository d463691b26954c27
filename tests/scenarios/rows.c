#include "rows.h"

#include <inttypes.h>
#include <stdio.h>

#include "shell/consensus/trail.h"

static FILE *file;
static struct base base;
static struct local_state local;
static struct trail trail;
static struct history_row row;

static void no_log(void *ctx, enum log_level level, const char *text)
{
    (void)ctx;
    (void)level;
    (void)text;
}

static int write_row(void *ctx, const struct history_row *r)
{
    (void)ctx;
    fprintf(file, "%" PRId64 "\t%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\t%s\t%s\t%s\t%s\t%s\t", r->time_ms,
            r->term, r->index, r->op, r->kind, r->node, r->vm, r->text, r->why);
    for (const char *at = r->fields; *at != '\0'; at++) { /* a column for each field */
        fputc(*at == '\n' ? '\t' : *at, file);
    }
    fputc('\n', file);
    return 0;
}

bool rows_open(const char *path)
{
    file = fopen(path, "w");
    base.p.client.log = no_log;
    base.p.store.history_add = write_row;
    trail_init(&trail, &base, &local);
    return file != NULL;
}

void rows_before(struct state *s, const struct event *e)
{
    local.st = s;
    if (file != NULL) {
        trail_begin_history_row(&trail, e, &row);
    }
}

void rows_after(const struct event *e, uint64_t term, uint64_t index, const struct applied *a)
{
    const struct journal_entry entry = {.term = term, .index = index};

    if (file != NULL && !a->duplicate) {
        trail_write_history_row(&trail, e, &entry, a, &row);
    }
}

void rows_close(void)
{
    if (file != NULL) {
        fclose(file);
    }
}
