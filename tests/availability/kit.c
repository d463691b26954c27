#include "tests/availability/kit.h"

#include "service/view_availability.h"

static void require(int rc, const struct err *err)
{
    if (rc != 0) {
        g_error("%s", err->msg);
    }
}

void record_open(struct history *h, const char *dir)
{
    struct err err = ERR_INIT;
    char note[PATH_MAX];

    require(history_open(h, dir, note, &err), &err);
}

void record_add(struct history *h, const struct availability_note *notes, size_t count)
{
    struct err err = ERR_INIT;

    require(availability_add(&h->availability, notes, count, &err), &err);
}

void record_trim(struct history *h)
{
    struct err err = ERR_INIT;

    for (bool more = true; more;) {
        require(history_trim(h, 1, 1, 0, &more, &err), &err);
    }
}

struct availability_report record_report(struct history *h, int64_t since_ms, int64_t until_ms)
{
    static const struct state no_state;
    const struct view view = {.s = &no_state, .cluster = "desk", .quorate = true};
    struct availability_query query = {.since_ms = since_ms, .until_ms = until_ms};
    struct availability_report report;

    availability_report_init(&report, since_ms, NULL);
    do {
        struct availability_page page = {};
        struct err err = ERR_INIT;
        AUTO_JSON struct json_object *answer = NULL;

        require(availability_read(&h->availability, &query, &page, &err), &err);
        answer = view_availability(&view, &page, until_ms);
        availability_report_add_page(&report, answer);
        query.after = page.more;
        availability_page_clear(&page);
    } while (query.after != 0);
    availability_report_finish(&report);
    return report;
}

struct availability_note note_entry(uint64_t index, int64_t time_ms)
{
    return (struct availability_note){.kind = NOTE_ENTRY,
                                      .at = {.term = 1, .index = index, .time_ms = time_ms}};
}

static struct availability_note note_track(const char *vm, enum availability_track track)
{
    struct availability_note note = {.kind = NOTE_VM, .vm.tracks = TRACK_BIT(track)};

    (void)g_strlcpy(note.vm.uuid, vm, sizeof note.vm.uuid);
    return note;
}

struct availability_note note_name(const char *vm, const char *name, const char *tags)
{
    struct availability_note note = note_track(vm, TRACK_NAME);

    (void)g_strlcpy(note.vm.name, name, sizeof note.vm.name);
    (void)g_strlcpy(note.vm.tags, tags, sizeof note.vm.tags);
    return note;
}

struct availability_note note_state(const char *vm, enum availability_state state, enum downtime_cause cause)
{
    struct availability_note note = note_track(vm, TRACK_STATE);

    note.vm.state = state;
    note.vm.cause = cause;
    return note;
}

struct availability_note note_backup(const char *vm)
{
    struct availability_note note = note_track(vm, TRACK_BACKUP);

    note.vm.backup.trend = COPY_AGING;
    return note;
}
