#include "replica/protocol/notes.h"

#include <fcntl.h>
#include <json-c/json.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "replica/protocol/message.h"

#define FILE_MAX           65536
#define PROOF              "proof.json"
#define SOURCE_REPORT_FILE "source.json"

/* Replaces a file atomically, without fsync. Takes ownership of `o`. */
static void replace_json_file(const char *folder, const char *name, struct json_object *o)
{
    const char *text = json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN);
    char path[4200], new[4210];
    int fd;

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    (void)snprintf(new, sizeof new, "%s.new", path);
    fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0) {
        bool whole = write(fd, text, strlen(text)) == (ssize_t)strlen(text);

        whole = close(fd) == 0 && whole;
        (void)(whole ? rename(new, path) : unlink(new));
    }
    (void)json_object_put(o);
}

struct json_object *notes_read_json_file(const char *folder, const char *name)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[4200];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return files_read(path, FILE_MAX, &b, NULL) == RC_OK ? json_tokener_parse((const char *)b.data) : NULL;
}

int notes_save_vm_settings(const char *folder, struct json_object *settings, struct err *e)
{
    const char *text = json_object_to_json_string(settings);
    char path[4200];

    (void)snprintf(path, sizeof path, "%.4096s/" NOTES_SETTINGS, folder);
    return files_replace(path, text, strlen(text), 0600, e);
}

/* ---- boot test results ---- */

struct json_object *boot_test_result_json(const struct boot_test_result *p)
{
    struct json_object *o = json_object_new_object();

    put_int(o, "proven_ms", p->proven_ms);
    put_int(o, "tried_ms", p->tried_ms);
    put_int(o, "took_ms", p->took_ms);
    put_text(o, "by", p->by);
    put_text(o, "error", p->error);
    put_text(o, "waits", p->waits);
    return o;
}

void boot_test_result_read(struct boot_test_result *p, const char *folder)
{
    AUTO_JSON struct json_object *o = notes_read_json_file(folder, PROOF);

    *p = (struct boot_test_result){.proven_ms = (int64_t)message_get_number(o, "proven_ms"),
                                   .tried_ms = (int64_t)message_get_number(o, "tried_ms"),
                                   .took_ms = (int64_t)message_get_number(o, "took_ms")};
    (void)snprintf(p->by, sizeof p->by, "%s", message_get_text(o, "by"));
    (void)snprintf(p->error, sizeof p->error, "%s", message_get_text(o, "error"));
    (void)snprintf(p->waits, sizeof p->waits, "%s", message_get_text(o, "waits"));
}

void boot_test_result_write(const struct boot_test_result *p, const char *folder)
{
    replace_json_file(folder, PROOF, boot_test_result_json(p));
}

void boot_test_result_delete(const char *folder)
{
    char path[4200];

    (void)snprintf(path, sizeof path, "%s/" PROOF, folder);
    (void)unlink(path);
}

/* ---- the primary site's last report ---- */

struct json_object *primary_site_report_json(const struct source_report *w)
{
    struct json_object *o = json_object_new_object();

    put_int(o, "heard_ms", w->heard_ms);
    put_int(o, "since_ms", w->since_ms);
    if (w->pending_bytes >= 0) {
        put_int(o, "pending_bytes", w->pending_bytes);
    }
    put_text(o, "address", w->address);
    return o;
}

void primary_site_report_read(struct source_report *w, const char *folder)
{
    AUTO_JSON struct json_object *o = notes_read_json_file(folder, SOURCE_REPORT_FILE);
    bool counted =
        json_object_is_type(o, json_type_object) && json_object_object_get_ex(o, "pending_bytes", NULL);

    *w = (struct source_report){.heard_ms = (int64_t)message_get_number(o, "heard_ms"),
                                .since_ms = (int64_t)message_get_number(o, "since_ms"),
                                .pending_bytes =
                                    counted ? (int64_t)message_get_number(o, "pending_bytes") : -1};
    (void)snprintf(w->address, sizeof w->address, "%s", message_get_text(o, "address"));
}

void primary_site_report_write(const struct source_report *w, const char *folder)
{
    replace_json_file(folder, SOURCE_REPORT_FILE, primary_site_report_json(w));
}

/* ---- statistics ---- */

#define STATE   "state.json"
#define LARGE   (4u << 20) /* a cycle must send this many bytes to give a useful network speed */
#define MEAN_OF 100        /* a moving average covers about this many cycles, so that it follows changes */

static const struct {
    const char *name;
    size_t at;
} members[] = {
#define M(name)                                                                                              \
    {                                                                                                        \
#name, offsetof(struct replica_stats, name)                                                          \
    }
    M(point_ms),   M(cycles_done), M(cycles_missed), M(last_bytes), M(last_ms),
    M(mean_bytes), M(mean_ms),     M(pending_bytes), M(tried_ms),   M(disk_bytes),
    M(still),      M(line_rate),   M(copied_bytes),  M(copy_bytes),
#undef M
};

#define MEMBERS (sizeof members / sizeof *members)

static const char *stats_file_name(bool for_backup)
{
    return for_backup ? "backup.json" : STATE;
}

void replica_stats_read(struct replica_stats *f, const char *folder, bool for_backup)
{
    AUTO_JSON struct json_object *o = notes_read_json_file(folder, stats_file_name(for_backup));

    memset(f, 0, sizeof *f);
    for (size_t i = 0; i < MEMBERS; i++) {
        *(int64_t *)((char *)f + members[i].at) = json_object_get_int64(get_json(o, members[i].name));
    }
}

void replica_stats_write(const struct replica_stats *f, const char *folder, bool for_backup)
{
    struct json_object *o = json_object_new_object();

    for (size_t i = 0; i < MEMBERS; i++) {
        put_int(o, members[i].name, *(const int64_t *)((const char *)f + members[i].at));
    }
    replace_json_file(folder, stats_file_name(for_backup), o);
}

static int64_t update_moving_average(int64_t mean, int64_t new_value, int64_t n_values)
{
    return mean + (new_value - mean) / (n_values < MEAN_OF ? n_values : MEAN_OF);
}

void replica_stats_add_success(struct replica_stats *f, int64_t begin_ms, int64_t now_ms, uint64_t bytes_sent)
{
    f->cycles_done++;
    f->last_bytes = (int64_t)bytes_sent;
    f->last_ms = now_ms - begin_ms;
    f->line_rate = bytes_sent >= LARGE && f->last_ms > 0 ? f->last_bytes * 1000 / f->last_ms : f->line_rate;
    f->copied_bytes = f->copy_bytes = 0;
    f->mean_bytes = update_moving_average(f->mean_bytes, f->last_bytes, f->cycles_done);
    f->mean_ms = update_moving_average(f->mean_ms, f->last_ms, f->cycles_done);
    f->pending_bytes = 0;
    f->tried_ms = now_ms;
}

void replica_stats_add_failure(struct replica_stats *f, int64_t now_ms, uint32_t cycle_interval_ms)
{
    if (f->tried_ms == 0 || now_ms - f->tried_ms > 10 * (int64_t)cycle_interval_ms) {
        /* Count missed cycles from now on. This is the first attempt, or the gap is so long that the VM
         * must have been stopped or its replication paused. */
        f->tried_ms = now_ms;
    }
    if (cycle_interval_ms > 0 && now_ms - f->tried_ms >= cycle_interval_ms) {
        f->cycles_missed++;
        f->tried_ms += cycle_interval_ms;
    }
}
