/* tell.c - `tell NOTES DIRECTORY` stores the notes of a scenario, and prints the report in steps of 5 s,
 * which hides the 10 ms that each of its entries takes. */
#include <inttypes.h>
#include <stdio.h>

#include "tests/availability/kit.h"

#define STEP_MS 5000

static int64_t seconds(int64_t ms)
{
    return ms / STEP_MS * STEP_MS / 1000;
}

static void print_stretch(const struct stretch *s)
{
    printf("  %5" PRId64 " %5" PRId64 "  %s", seconds(s->begin_ms), seconds(s->end_ms),
           availability_state_key(s->state));
    if (s->state == AVAILABILITY_PLANNED || s->state == AVAILABILITY_UNPLANNED) {
        printf(" %s %s %s%s%s%s", downtime_cause_key(s->cause), s->vm, s->node[0] != '\0' ? s->node : "-",
               s->detail[0] != '\0' ? ": " : "", s->detail, s->is_ongoing ? " (not over)" : "");
    }
    printf("\n");
}

static void print_stretches(const GArray *list)
{
    for (guint i = 0; i < list->len; i++) {
        const struct stretch *s = &g_array_index(list, struct stretch, i);

        if (s->end_ms - s->begin_ms >= STEP_MS / 2) {
            print_stretch(s);
        }
    }
}

static void print_figures(gpointer data, gpointer kind)
{
    const struct figures *f = data;
    g_autofree char *remark = figures_describe_name(f);

    printf("%s %s%s%s", (const char *)kind, f->name, remark[0] != '\0' ? ", " : "", remark);
    if (f->backup_age_ms >= 0) {
        printf("; backup age %" PRId64, seconds(f->backup_age_ms + STEP_MS / 2));
    }
    if (f->replica_age_ms >= 0) {
        printf("; replica age %" PRId64, seconds(f->replica_age_ms + STEP_MS / 2));
    }
    printf("\n");
    print_stretches(f->outages);
    print_stretches(f->periods);
}

int main(int argc, char **argv)
{
    g_autofree char *notes = NULL;
    struct availability_report report;
    struct history h;
    int64_t end_ms = 0;
    gsize size;

    if (argc != 3 || !g_file_get_contents(argv[1], &notes, &size, NULL)) {
        return 2;
    }
    record_open(&h, argv[2]);
    record_add(&h, (const void *)notes, size / sizeof(struct availability_note));
    (void)db_get_number(&h.db, "SELECT time_ms FROM availability_mark", &end_ms);
    report = record_report(&h, 0, end_ms + 60000);
    for (guint i = 0; i < report.gaps->len; i++) {
        const struct report_gap *gap = &g_array_index(report.gaps, struct report_gap, i);

        printf("gap %" PRId64 " %" PRId64 " %s\n", seconds(gap->begin_ms), seconds(gap->end_ms),
               record_gap_key(gap->cause));
    }
    g_ptr_array_foreach(report.tags, print_figures, (char[]){"tag"});
    g_ptr_array_foreach(report.vms, print_figures, (char[]){"vm"});
    availability_report_clear(&report);
    history_close(&h);
    return 0;
}
