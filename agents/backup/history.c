#include "backup/history.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/files.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "backup/verify.h"
#include "replica/protocol/message.h"
#include "replica/protocol/notes.h"

#define WRITER_FILE   "writer.json"
#define CHECK_FILE    "check.json"
#define VERIFY_MS     (INT64_C(7) * 86400000)
#define LOCK_MS       2000
#define HISTORIES_MAX 1000
#define DIR_MAX       3600

static int write_json_file(const char *folder, const char *name, struct json_object *o, struct err *e)
{
    const char *text = json_object_to_json_string(o);
    char path[STORE_PATH + 32];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return files_replace(path, text, strlen(text), 0600, e);
}

/* ---- the writer ---- */

void history_identify_writer(struct json_object *request, struct history_writer *out)
{
    struct json_object *writer = get_json(request, "writer");
    uint64_t added = message_get_number(writer, "added");
    struct replica_stats stats;
    char spool[STORE_PATH];

    (void)snprintf(spool, sizeof spool, "%s/.clusterd/replica/%s", message_get_text(request, "volume"),
                   message_get_text(request, "uuid"));
    replica_stats_read(&stats, spool, true);
    *out = (struct history_writer){
        .name = message_get_text(request, "name"),
        .uuid = message_get_text(request, "uuid"),
        .cluster = message_get_text(writer, "cluster"),
        .cluster_id = message_get_text(writer, "cluster_id"),
        .made_ms = {stats.point_ms, (int64_t)message_get_number(writer, "scheduled_ms")}};
    if (added != 0) {
        (void)snprintf(out->id, sizeof out->id, "added-%" PRIu64, added);
    } else {
        restore_read_id(get_text(request, "xml"), out->id);
    }
}

/* Gets the path of the directory's next history of this UUID. */
static bool next_history(DIR *entries, const char *dir, const char *uuid, char out[STORE_PATH])
{
    for (const struct dirent *f; (f = readdir(entries)) != NULL;) {
        size_t len = (size_t)(store_history_suffix(f->d_name) - f->d_name);

        if (len > strlen(uuid) && strncmp(f->d_name + len - strlen(uuid), uuid, strlen(uuid)) == 0 &&
            snprintf(out, STORE_PATH, "%s/%s", dir, f->d_name) < STORE_PATH) {
            return true;
        }
    }
    return false;
}

/* The writer uses the history that it got last, so this time must increase even if a clock was wrong. */
static int64_t time_after_other_histories(const char *folder, const char *uuid)
{
    AUTO_CLOSEDIR DIR *entries = NULL;
    char dir[STORE_PATH], other[STORE_PATH];
    int64_t ms = realtime_ms();

    store_site_dir(folder, dir);
    entries = opendir(dir);
    while (entries != NULL && next_history(entries, dir, uuid, other)) {
        AUTO_JSON struct json_object *recorded = notes_read_json_file(other, WRITER_FILE);
        int64_t since_ms = (int64_t)message_get_number(recorded, "since_ms");

        if (since_ms >= ms && since_ms < INT64_MAX) {
            ms = since_ms + 1;
        }
    }
    return ms;
}

static int record_writer(const char *folder, const struct history_writer *w, struct err *e)
{
    AUTO_JSON struct json_object *o = json_object_new_object();

    put_text(o, "cluster", w->cluster);
    put_text(o, "cluster_id", w->cluster_id);
    put_text(o, "restore_id", w->id);
    put_int(o, "since_ms", time_after_other_histories(folder, w->uuid));
    return write_json_file(folder, WRITER_FILE, o, e);
}

enum ownership { OWNER_UNKNOWN, OWNER_SELF, OWNER_OTHER };

static enum ownership compare_writer(struct json_object *recorded, const struct history_writer *w)
{
    if (message_get_text(recorded, "cluster_id")[0] == '\0') {
        return OWNER_UNKNOWN;
    }
    if (strcmp(message_get_text(recorded, "cluster_id"), w->cluster_id) != 0 ||
        strcmp(message_get_text(recorded, "restore_id"), w->id) != 0) {
        return OWNER_OTHER;
    }
    return OWNER_SELF;
}

int history_check_writer(const char *folder, const struct history_writer *w, struct err *e)
{
    AUTO_JSON struct json_object *recorded = notes_read_json_file(folder, WRITER_FILE);

    if (compare_writer(recorded, w) != OWNER_OTHER) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "another VM has taken over the backup history '%s'", folder);
    err_hint(e, "repeat the backup, which then starts a separate history");
    return RC_REFUSED;
}

static bool has_made_newest_point(const struct store *s, const struct history_writer *w)
{
    char restore_id[RESTORE_ID_SIZE];

    restore_read_id(store_domain_xml_for_layer(s, store_find_layer_for_point(s, 0)), restore_id);
    for (size_t i = 0; i < sizeof w->made_ms / sizeof *w->made_ms; i++) {
        if (w->made_ms[i] == s->point[s->points - 1].time_ms) {
            return strcmp(restore_id, w->id) == 0;
        }
    }
    return false;
}

int history_hand_over(const char *folder, const struct history_writer *w, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = store_open(&s, folder, false, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (strcmp(s.uuid, w->uuid) != 0) {
        return err_set(e, RC_REFUSED, "the history is that of UUID %s, but the VM has UUID %s", s.uuid,
                       w->uuid);
    }
    if (strncmp(store_history_suffix(folder), STORE_DAMAGED, strlen(STORE_DAMAGED)) == 0) {
        return err_set(e, RC_REFUSED, "the history is damaged, so no backup is added to it");
    }
    return record_writer(folder, w, e);
}

/* ---- verification results ---- */

void (*history_on_damage)(const char *folder, const char *damage);

void history_record_check(const char *folder, const char *damage)
{
    AUTO_JSON struct json_object *o = json_object_new_object();

    put_int(o, "time_ms", realtime_ms());
    put_text(o, "damage", damage);
    (void)write_json_file(folder, CHECK_FILE, o, NULL);
    if (damage != NULL && history_on_damage != NULL) {
        history_on_damage(folder, damage);
    }
}

bool history_is_verification_due(const char *folder)
{
    AUTO_JSON struct json_object *check = notes_read_json_file(folder, CHECK_FILE);
    int64_t age = realtime_ms() - (int64_t)message_get_number(check, "time_ms");

    return age >= VERIFY_MS || age <= -VERIFY_MS;
}

void history_describe(const char *folder, struct json_object *o)
{
    AUTO_JSON struct json_object *writer = notes_read_json_file(folder, WRITER_FILE);
    AUTO_JSON struct json_object *check = notes_read_json_file(folder, CHECK_FILE);

    put_text(o, "cluster", get_text(writer, "cluster"));
    put_text(o, "damage", get_text(check, "damage"));
    if (check != NULL && get_text(check, "damage") == NULL) {
        put_int(o, "verified_ms", (int64_t)message_get_number(check, "time_ms"));
    }
}

/* ---- choosing a history ---- */

struct search {
    const struct history_writer *writer;
    struct history_choice *choice;
    int64_t
        since_ms; /* when the writer got choice->folder; 0 if it is yet to adopt it; -1 if there is none */
};

/* Of several, names the one with the highest number, so that only new damage changes the text. */
static void note_damaged_history(struct history_choice *choice, const char *folder)
{
    char text[sizeof choice->damage];

    (void)snprintf(text, sizeof text, "the earlier backups in '%.400s' are damaged", folder);
    if (strverscmp(text, choice->damage) > 0) {
        memcpy(choice->damage, text, sizeof text);
    }
}

/* For a history without a recorded writer. LEGACY: 1.0.0 and earlier recorded none. */
static int consider_adoption(struct search *s, const char *folder, struct err *e)
{
    CLEANUP(store_close) struct store store = STORE_INIT;
    int rc = store_open_readonly(&store, folder, e);

    if (rc == RC_CORRUPT) {
        note_damaged_history(s->choice, folder);
    } else if (rc != RC_OK && rc != RC_NOT_FOUND) {
        return rc == RC_BAD_INPUT ? RC_OK : rc;
    } else if (store.points > 0 && !has_made_newest_point(&store, s->writer)) {
        (void)snprintf(s->choice->warning, sizeof s->choice->warning,
                       "started a separate history, because this VM may not have made the last backup in "
                       "'%.400s'",
                       folder);
    } else if (s->since_ms < 0) {
        s->since_ms = 0;
        (void)snprintf(s->choice->folder, STORE_PATH, "%s", folder);
    }
    return RC_OK;
}

static int consider_history(struct search *s, const char *folder, struct err *e)
{
    AUTO_JSON struct json_object *recorded = notes_read_json_file(folder, WRITER_FILE);
    enum ownership owner = compare_writer(recorded, s->writer);
    int64_t since_ms = (int64_t)message_get_number(recorded, "since_ms");

    if (owner == OWNER_OTHER) {
        (void)snprintf(
            s->choice->warning, sizeof s->choice->warning,
            "started a separate history, because '%.300s' belongs to another VM with this UUID, in "
            "cluster '%.64s'",
            folder, message_get_text(recorded, "cluster"));
    } else if (strncmp(store_history_suffix(folder), STORE_DAMAGED, strlen(STORE_DAMAGED)) == 0) {
        note_damaged_history(s->choice, folder);
    } else if (owner == OWNER_UNKNOWN) {
        return consider_adoption(s, folder, e);
    } else if (since_ms > s->since_ms) { /* after a handover, the VM has two */
        s->since_ms = since_ms;
        (void)snprintf(s->choice->folder, STORE_PATH, "%s", folder);
    }
    return RC_OK;
}

static int adopt_history(const char *folder, const struct history_writer *w, struct err *e)
{
    AUTO_CLOSE int lock = lock_take(folder, "store", LOCK_MS, e);
    int rc = lock >= 0 ? history_check_writer(folder, w, e) : lock;

    if (rc != RC_OK) {
        return rc;
    }
    rc = record_writer(folder, w, e);
    return rc != RC_OK ? rc : files_sync_folder(folder, e);
}

static int create_history(const char *dir, const struct history_writer *w, char out[STORE_PATH],
                          struct err *e)
{
    int len = snprintf(out, STORE_PATH, "%s/%.63s-%.36s", dir, w->name, w->uuid);

    for (unsigned n = 2; mkdir(out, STORE_FOLDER_MODE) < 0; n++) {
        if (errno != EEXIST || n > HISTORIES_MAX) {
            return err_set(e, RC_IO, "cannot create '%s': %s", out, strerror(errno));
        }
        (void)snprintf(out + len, (size_t)(STORE_PATH - len), STORE_HISTORY "%u", n);
    }
    return adopt_history(out, w, e);
}

static int check_history(const char *folder, struct err *e)
{
    AUTO_JSON struct json_object *check = notes_read_json_file(folder, CHECK_FILE);
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc;

    if (get_text(check, "damage") != NULL) {
        return err_set(e, RC_CORRUPT, "%s", get_text(check, "damage"));
    }
    rc = store_open(&s, folder, true, e);
    return rc != RC_OK ? rc : backup_check_files(&s, e);
}

/* The lock keeps the history in place while it is being restored. */
static int set_history_aside(struct history_choice *choice, struct err *e)
{
    const char *folder = choice->folder;
    AUTO_CLOSE int lock = lock_take(folder, "store", LOCK_MS, e);
    char aside[STORE_PATH];

    if (lock < 0) {
        return lock;
    }
    for (unsigned n = 1; n <= HISTORIES_MAX; n++) {
        (void)snprintf(aside, sizeof aside, "%.*s" STORE_DAMAGED "%u",
                       (int)(store_history_suffix(folder) - folder), folder, n);
        if (access(aside, F_OK) < 0) {
            break;
        }
    }
    if (rename(folder, aside) < 0) {
        return err_set(e, RC_IO, "cannot rename the damaged backup '%s': %s", folder, strerror(errno));
    }
    choice->damage[0] = '\0';
    note_damaged_history(choice, aside);
    return RC_OK;
}

static int replace_history_if_damaged(const char *dir, const struct history_writer *w,
                                      struct history_choice *choice, struct err *e)
{
    int rc = check_history(choice->folder, e);

    if (rc != RC_CORRUPT) {
        return rc;
    }
    history_record_check(choice->folder, e->msg);
    (void)snprintf(choice->warning, sizeof choice->warning, "started a new history, because %.450s", e->msg);
    rc = set_history_aside(choice, e);
    return rc != RC_OK ? rc : create_history(dir, w, choice->folder, e);
}

int history_choose(const char *dir, const struct history_writer *w, struct history_choice *out, struct err *e)
{
    struct search search = {w, out, -1};
    AUTO_CLOSEDIR DIR *entries = opendir(dir);
    char folder[STORE_PATH];
    int rc = RC_OK;

    memset(out, 0, sizeof *out);
    if (entries == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", dir, strerror(errno));
    }
    if (strlen(dir) > DIR_MAX) {
        return err_set(e, RC_BAD_INPUT, "directory path '%.200s…' is too long", dir);
    }
    while (rc == RC_OK && next_history(entries, dir, w->uuid, folder)) {
        rc = consider_history(&search, folder, e);
    }
    if (rc == RC_OK && search.since_ms == 0) {
        rc = adopt_history(out->folder, w, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    if (search.since_ms < 0) {
        return create_history(dir, w, out->folder, e);
    }
    out->warning[0] = '\0';
    return replace_history_if_damaged(dir, w, out, e);
}

void history_remove_if_empty(const char *folder)
{
    static const char *const files[] = {WRITER_FILE, CHECK_FILE, STORE_INDEX_FILE, STORE_LOCK_FILE};
    CLEANUP(store_close) struct store s = STORE_INIT;
    struct err e = ERR_INIT;
    char path[STORE_PATH];

    if (access(folder, F_OK) < 0 || store_open(&s, folder, true, &e) != RC_OK || s.has->image > 0 ||
        s.has->waitings > 0) {
        return;
    }
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        store_format_file_path(&s, path, "%s", files[i]);
        (void)unlink(path);
    }
    store_close(&s); /* NFS keeps an open file under another name */
    (void)rmdir(folder);
}

bool history_find_newer(const struct store *s, char out[STORE_PATH])
{
    AUTO_CLOSEDIR DIR *entries = NULL;
    char dir[STORE_PATH];

    store_site_dir(s->folder, dir);
    entries = opendir(dir);
    while (entries != NULL && s->points > 0 && next_history(entries, dir, s->uuid, out)) {
        CLEANUP(store_close) struct store other = STORE_INIT;

        if (store_open_readonly(&other, out, NULL) == RC_OK && other.points > 0 &&
            other.point[other.points - 1].time_ms > s->point[s->points - 1].time_ms) {
            return true;
        }
    }
    return false;
}
