#include "rows.h"

#include <inttypes.h>
#include <stdio.h>

#include "ports/availability.h"
#include "shell/consensus/trail.h"

static FILE *file, *notes_file;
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

static int write_notes(void *ctx, const struct availability_note *notes, size_t count)
{
    (void)ctx;
    return fwrite(notes, sizeof *notes, count, notes_file) == count ? 0 : -1;
}

bool rows_open(const char *corpus)
{
    g_autofree char *rows_path = g_strconcat(corpus, ".rows", NULL),
                    *notes_path = g_strconcat(corpus, ".notes", NULL);

    file = fopen(rows_path, "w");
    notes_file = fopen(notes_path, "w");
    local.base = &base;
    base.p.store.availability_add = write_notes;
    base.p.client.log = no_log;
    base.p.store.history_add = write_row;
    trail_init(&trail, &base, &local);
    return file != NULL && notes_file != NULL;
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

    if (file != NULL) {
        trail_write_history_row(&trail, e, &entry, a, &row);
    }
}

void rows_close(void)
{
    if (file != NULL) {
        fclose(file);
        fclose(notes_file);
    }
}
