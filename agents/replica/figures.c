#include "replica/figures.h"

#include <json-c/json.h>
#include <stdio.h>
#include <stddef.h>
#include <string.h>

#include "common/rc.h"
#include "base/files.h"
#include "replica/notes.h"

#define STATE    "state.json"
#define FILE_MAX 65536
#define LARGE    (4u << 20) /* bytes: of less the line is not what takes the time */
#define MEAN_OF  100        /* cycles: the means follow what has changed since */

static const struct {
    const char *name;
    size_t at;
} members[] = {
#define M(name)                                                                                              \
    {                                                                                                        \
#name, offsetof(struct figures, name)                                                                \
    }
    M(point_ms),   M(cycles_done), M(cycles_missed), M(last_bytes), M(last_ms),
    M(mean_bytes), M(mean_ms),     M(pending_bytes), M(tried_ms),   M(disk_bytes),
    M(still),      M(line_rate),   M(copied_bytes),  M(copy_bytes),
#undef M
};

#define MEMBERS (sizeof members / sizeof *members)

static const char *name_of(bool backup)
{
    return backup ? "backup.json" : STATE;
}

void figures_read(struct figures *f, const char *folder, bool backup)
{
    struct buf b = BUF_INIT;
    struct json_object *o, *value;
    char path[4200];

    memset(f, 0, sizeof *f);
    (void)snprintf(path, sizeof path, "%s/%s", folder, name_of(backup));
    o = files_read(path, FILE_MAX, &b, NULL) == RC_OK ? json_tokener_parse((const char *)b.data) : NULL;
    for (size_t i = 0; i < MEMBERS && json_object_is_type(o, json_type_object); i++) {
        if (json_object_object_get_ex(o, members[i].name, &value)) {
            *(int64_t *)((char *)f + members[i].at) = json_object_get_int64(value);
        }
    }
    (void)json_object_put(o);
    buf_fini(&b);
}

void figures_write(const struct figures *f, const char *folder, bool backup)
{
    struct json_object *o = json_object_new_object();

    for (size_t i = 0; i < MEMBERS; i++) {
        (void)json_object_object_add(
            o, members[i].name, json_object_new_int64(*(const int64_t *)((const char *)f + members[i].at)));
    }
    notes_replace(folder, name_of(backup), o);
}

static int64_t mean(int64_t mean, int64_t next, int64_t n)
{
    return mean + (next - mean) / (n < MEAN_OF ? n : MEAN_OF);
}

void figures_done(struct figures *f, int64_t begin, int64_t now, uint64_t bytes)
{
    f->cycles_done++;
    f->last_bytes = (int64_t)bytes;
    f->last_ms = now - begin;
    f->line_rate = bytes >= LARGE && f->last_ms > 0 ? f->last_bytes * 1000 / f->last_ms : f->line_rate;
    f->copied_bytes = f->copy_bytes = 0;
    f->mean_bytes = mean(f->mean_bytes, f->last_bytes, f->cycles_done);
    f->mean_ms = mean(f->mean_ms, f->last_ms, f->cycles_done);
    f->pending_bytes = 0;
    f->tried_ms = now;
}

void figures_failed(struct figures *f, int64_t now, uint32_t every_ms)
{
    if (f->tried_ms == 0 || now - f->tried_ms > 10 * (int64_t)every_ms) {
        f->tried_ms = now; /* it was off, or paused, meanwhile */
    }
    if (every_ms > 0 && now - f->tried_ms >= every_ms) {
        f->cycles_missed++;
        f->tried_ms += every_ms;
    }
}
