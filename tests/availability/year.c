/* year.c - `year DIRECTORY VMS` writes the availability record of the past 365 days, for a benchmark.
 *
 * Each VM has two of many tags, a backup every day, two live migrations and a reboot every month, and two
 * crashes. The first VM also fails every five minutes. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/availability/kit.h"

#define STEP_MS   (5 * MINUTE_MS)
#define DAY_STEPS (DAY_MS / STEP_MS)

static GArray *notes;
static uint64_t last_index;

static void add(struct availability_note note)
{
    g_array_append_val(notes, note);
}

static void add_entry(int64_t time_ms)
{
    struct availability_note note = note_entry(++last_index, time_ms);

    note.kind = last_index == 1 ? NOTE_BASELINE : NOTE_ENTRY;
    note.at.term = UINT32_MAX; /* so a cluster that starts with this record adds nothing to it */
    add(note);
}

static void add_outage(const char *vm, enum downtime_cause cause, int64_t ms)
{
    struct availability_note note = note_state(vm, downtime_cause_state(cause), cause);

    note.vm.ago_ms = ms;
    (void)g_strlcpy(note.vm.node, "node1", sizeof note.vm.node);
    add(note);
    add(note_state(vm, AVAILABILITY_UP, DOWNTIME_NONE));
}

static void add_day_of_vm(const char *vm, int64_t day)
{
    add(note_backup(vm));
    if (day % 15 == 0) {
        add_outage(vm, DOWNTIME_MIGRATION, 80);
    } else if (day % 30 == 1) {
        add_outage(vm, DOWNTIME_RESTART, 45000);
    } else if (day % 180 == 2) {
        add_outage(vm, DOWNTIME_NODE, 90000);
    }
}

int main(int argc, char **argv)
{
    const int64_t start_ms = g_get_real_time() / 1000 - 365 * DAY_MS;
    const int vms = argc == 3 ? (int)strtol(argv[2], NULL, 10) : 0;
    char vm[32], tags[32];
    struct history h;

    if (vms <= 0) {
        return 2;
    }
    notes = g_array_new(FALSE, FALSE, sizeof(struct availability_note));
    record_open(&h, argv[1]);
    add_entry(start_ms);
    for (int i = 0; i < vms; i++) {
        (void)snprintf(vm, sizeof vm, "vm%04d", i);
        (void)snprintf(tags, sizeof tags, "app%d,team%d", i / 5, i / 100);
        add(note_name(vm, vm, tags));
    }
    for (int64_t step = 1; step < 365 * DAY_STEPS; step++) {
        add_entry(start_ms + step * STEP_MS);
        for (int i = (int)(step % DAY_STEPS); i < vms; i += DAY_STEPS) {
            (void)snprintf(vm, sizeof vm, "vm%04d", i);
            add_day_of_vm(vm, step / DAY_STEPS + i);
        }
        add_outage("vm0000", DOWNTIME_CHECK, 30000);
        if (step % DAY_STEPS == DAY_STEPS - 1) {
            record_add(&h, (const void *)notes->data, notes->len);
            g_array_set_size(notes, 0);
        }
    }
    history_close(&h);
    g_array_unref(notes);
    return 0;
}
