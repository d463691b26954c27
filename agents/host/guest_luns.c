/* guest_luns.c - chooses the LUNs to filter, and reports what is wrong with them. */
#include "host/guest_luns.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file_io.h"
#include "common/host_storage.h"
#include "common/rc.h"
#include "volume/lvm.h"

/*
 * {"disks": {PATH: {"wwid", "version", "map", "checked"}}, "problems": [{"seen", "remedy"}…]}. It lists the
 * filtered LUNs, which stay filtered while they are absent. "checked": the LUN was seen not to be the host's.
 */
#define RECORD       CLUSTERD_STATE_DIR "/guest-luns.json"
#define REQUEST_MAX  (64 << 20)
#define CHECKS_MS    20000 /* no check of a new LUN begins later; the next run continues */
#define UNCONFIRMED  "0"
#define RELEASE_HINT "run on that node: "

struct update {
    struct block_devices devices;
    GHashTable *groups;                   /* names of the cluster's volume groups */
    struct json_object *known;            /* the last run's "disks" */
    struct json_object *disks, *problems; /* this run's */
    long checks_until;
    bool is_unfinished;
};

struct vm_disk {
    const char *vm, *version, *path;
};

static void add_problem(struct json_object *problems, const char *remedy, const char *format, ...)
    G_GNUC_PRINTF(3, 4);

static void add_problem(struct json_object *problems, const char *remedy, const char *format, ...)
{
    struct json_object *problem = json_object_new_object();
    g_autofree char *seen = NULL;
    va_list args;

    va_start(args, format);
    seen = g_strdup_vprintf(format, args);
    va_end(args);
    put_text(problem, "seen", g_strdelimit(seen, "\n", ' '));
    put_text(problem, "remedy", remedy);
    append_json(problems, problem);
}

/* Returns the WWIDs of the record's disks, each with its entry. */
static GHashTable *index_by_wwid(struct json_object *disks)
{
    GHashTable *wwids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    JSON_EACH(disks, it)
    {
        struct json_object *entry = json_object_iter_peek_value(&it);

        if (guest_lun_is_wwid(get_text(entry, "wwid"))) {
            g_hash_table_insert(wwids, g_strdup(get_text(entry, "wwid")), entry);
        }
    }
    return wwids;
}

/* ---- choosing the LUNs ---- */

/*
 * Returns the WWID of the LUN that is the whole disk, or NULL. A name such as mpatha can lead to another LUN
 * on this host, or after a reboot, so it counts only when the cluster has newly confirmed it.
 */
static char *identify_lun(const struct update *u, const struct vm_disk *disk, struct json_object *known)
{
    const struct block_device *d = block_devices_find(&u->devices, disk->path);
    g_autofree char *named = guest_lun_wwid_in_path(disk->path);
    const char *remembered = guest_lun_is_wwid(get_text(known, "wwid")) ? get_text(known, "wwid") : NULL;
    const bool is_newly_confirmed =
        strcmp(disk->version, UNCONFIRMED) != 0 && g_strcmp0(disk->version, get_text(known, "version")) != 0;

    if (d != NULL && d->wwid != NULL && (named != NULL || is_newly_confirmed)) {
        return d->is_partition ? NULL : g_strdup(d->wwid);
    }
    return g_strdup(remembered != NULL ? remembered : named);
}

/* Returns RC_REFUSED if the host or the cluster uses the LUN, or another error if that is unknown. */
static int check_lun_is_not_hosts(const struct update *u, const char *wwid, const GPtrArray *lun,
                                  struct err *e)
{
    g_autoptr(GPtrArray) groups = g_ptr_array_new_with_free_func(g_free);
    int rc;

    if (g_hash_table_contains(u->devices.used, wwid)) {
        return err_set(e, RC_REFUSED, "a mount, swap space, fstab entry, volume or witness is on it");
    }
    if (monotonic_ms() > u->checks_until) {
        return err_set(e, RC_BUSY, "it has not been checked yet");
    }
    rc = guest_luns_read_groups(wwid, lun, groups, e);
    for (unsigned i = 0; rc == RC_OK && i < groups->len; i += 2) {
        const char *name = groups->pdata[i], *uuid = groups->pdata[i + 1];

        if (g_hash_table_contains(u->groups, name) || g_hash_table_contains(u->devices.used, uuid)) {
            rc = err_set(e, RC_REFUSED, "it belongs to the %s's volume group '%s'",
                         g_hash_table_contains(u->groups, name) ? "cluster" : "host", name);
        }
    }
    return rc;
}

static void report_unfiltered(struct update *u, const struct vm_disk *disk, const struct err *e)
{
    if (e->rc == RC_BUSY) {
        u->is_unfinished = true;
        return;
    }
    add_problem(u->problems,
                e->rc == RC_REFUSED
                    ? "do not run the VM while the host uses its LUN; give the VM another LUN, or "
                      "release this one on that node (see lsblk)"
                    : e->hint,
                "LUN '%s' of VM '%s' is not filtered: %s", disk->path, disk->vm, e->msg);
}

static void report_holders(struct update *u, const struct vm_disk *disk, const GPtrArray *lun)
{
    g_autofree char *first = NULL, *remedy = NULL;
    g_autofree char *commands =
        block_devices_release_commands(lun, STORAGE_TEXT_SIZE - strlen(RELEASE_HINT), &first);

    if (commands != NULL) {
        remedy = g_strconcat(RELEASE_HINT, commands[0] != '\0' ? commands : "lsblk", NULL);
        add_problem(u->problems, remedy, "%s is active on LUN '%s' of VM '%s'", first, disk->path, disk->vm);
    }
}

/* The holders of a disk that may not be the VM's get no remedy that would remove them. */
static void report_unconfirmed(struct update *u, const struct vm_disk *disk)
{
    const struct block_device *d = block_devices_find(&u->devices, disk->path);
    g_autofree char *first = NULL, *commands = NULL, *remedy = NULL;

    if (d == NULL || d->wwid == NULL || d->is_partition) {
        return;
    }
    commands = block_devices_release_commands(g_hash_table_lookup(u->devices.by_wwid, d->wwid), 0, &first);
    if (commands != NULL) {
        remedy = g_strdup_printf(
            "give the VM's disks the same paths on all hosts; see: clusterctl explain vm %s", disk->vm);
        add_problem(u->problems, remedy, "%s is active on LUN '%s', which may be the disk of VM '%s'", first,
                    disk->path, disk->vm);
    }
}

static const char *find_map_uuid(const GPtrArray *lun, const char *otherwise)
{
    for (unsigned i = 0; lun != NULL && i < lun->len; i++) {
        const struct block_device *d = lun->pdata[i];

        if (g_str_has_prefix(d->dm_uuid, "mpath-")) {
            return d->dm_uuid;
        }
    }
    return otherwise;
}

static void consider_disk(struct update *u, const struct vm_disk *disk)
{
    struct json_object *known = get_json(u->known, disk->path), *entry;
    g_autofree char *wwid = identify_lun(u, disk, known);
    const GPtrArray *lun = wwid != NULL ? g_hash_table_lookup(u->devices.by_wwid, wwid) : NULL;
    struct err e = ERR_INIT;
    int rc = RC_OK;

    if (wwid == NULL) {
        report_unconfirmed(u, disk);
        return;
    }
    known = g_strcmp0(wwid, get_text(known, "wwid")) == 0 ? known : NULL;
    if (lun != NULL && !get_bool(known, "checked")) {
        rc = check_lun_is_not_hosts(u, wwid, lun, &e);
    }
    if (rc == RC_REFUSED || (rc != RC_OK && known == NULL)) {
        report_unfiltered(u, disk, &e);
        return;
    }
    entry = json_object_new_object();
    put_text(entry, "wwid", wwid);
    put_text(entry, "version",
             lun != NULL && strcmp(disk->version, UNCONFIRMED) != 0 ? disk->version
                                                                    : get_text(known, "version"));
    put_text(entry, "map", find_map_uuid(lun, get_text(known, "map")));
    put_bool(entry, "checked", get_bool(known, "checked") || (lun != NULL && rc == RC_OK));
    put_json(u->disks, disk->path, entry);
    if (lun != NULL && rc == RC_OK) {
        report_holders(u, disk, lun);
    }
}

static void choose_luns(struct update *u, char **lines)
{
    for (char **line = lines; *line != NULL; line++) {
        const char *path = g_str_has_prefix(*line, "storage ") ? *line + strlen("storage ") : "";

        block_devices_mark_used(&u->devices, path);
        if (lvm_group_name(path) != NULL) {
            g_hash_table_add(u->groups, g_strdup(lvm_group_name(path)));
        }
    }
    for (char **line = lines; *line != NULL; line++) {
        g_auto(GStrv) word = g_strsplit(*line, " ", 4);

        if (g_strv_length(word) == 4 && strcmp(word[0], "disk") == 0 &&
            get_json(u->disks, word[3]) == NULL) { /* VMs can share a disk */
            consider_disk(u, &(struct vm_disk){word[1], word[2], word[3]});
        }
    }
}

/* ---- applying the choice ---- */

static int compare_texts(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void install_filter(struct update *u)
{
    g_autoptr(GHashTable) wwids = index_by_wwid(u->disks);
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_keys(wwids), compare_texts);
    g_autoptr(GString) rules = g_string_new("");
    struct err e = ERR_INIT;
    int rc;

    for (const GList *l = sorted; l != NULL; l = l->next) {
        guest_lun_append_rules(rules, l->data, get_text(g_hash_table_lookup(wwids, l->data), "map"));
    }
    if (guest_luns_set_rules(rules->str, &e) != RC_OK ||
        guest_luns_set_lvm_filter(sorted != NULL, &e) != RC_OK) {
        add_problem(u->problems, "fix the cause; the node keeps trying",
                    "cannot update the filter for the LUNs of VMs: %s", e.msg);
    }
    for (const GList *l = sorted; l != NULL; l = l->next) {
        if (g_hash_table_contains(u->devices.by_wwid, l->data)) {
            guest_luns_trigger(g_hash_table_lookup(u->devices.by_wwid, l->data));
        }
    }
    guest_luns_remove_links(&u->devices, wwids);
    rc = guest_luns_check_initramfs(&e);
    if (rc == RC_BUSY) {
        u->is_unfinished = true;
    } else if (rc != RC_OK) {
        add_problem(
            u->problems,
            "before that node reboots, make 'update-initramfs -u' work; the node tries again every 10 "
            "minutes",
            "the initramfs has an outdated filter for the LUNs of VMs: %s", e.msg);
    }
}

static int save_record(const struct update *u, struct json_object *old, struct err *e)
{
    AUTO_JSON struct json_object *record = json_object_new_object();
    const char *text;

    if (json_object_object_length(u->disks) == 0 && list_length(u->problems) == 0) {
        (void)unlink(RECORD);
        return RC_OK;
    }
    put_json(record, "disks", json_object_get(u->disks));
    put_json(record, "problems", json_object_get(u->problems));
    text = json_object_to_json_string_ext(record, JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_NOSLASHESCAPE);
    return json_object_equal(record, old) ? RC_OK : files_replace(RECORD, text, strlen(text), 0644, e);
}

static int update_filter(char **lines, struct err *e)
{
    AUTO_JSON struct json_object *old = json_object_from_file(RECORD), *disks = json_object_new_object(),
                                 *problems = json_object_new_array();
    g_autoptr(GHashTable) groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    struct update u = {.groups = groups,
                       .known = get_json(old, "disks"),
                       .disks = disks,
                       .problems = problems,
                       .checks_until = monotonic_ms() + CHECKS_MS};

    block_devices_read(&u.devices);
    choose_luns(&u, lines);
    install_filter(&u);
    block_devices_fini(&u.devices);
    for (size_t i = 0; i < list_length(problems); i++) {
        struct json_object *problem = json_object_array_get_idx(problems, i);

        printf("%s; %s\n", get_text(problem, "seen"), get_text(problem, "remedy"));
    }
    if (u.is_unfinished) {
        puts("unfinished");
    }
    return save_record(&u, old, e);
}

int guest_luns_update(void)
{
    CLEANUP(buf_fini) struct buf request = BUF_INIT;
    g_auto(GStrv) lines = NULL;
    struct err e = ERR_INIT;

    /* A part of the request would lift the filter from the other LUNs. */
    if (!file_read_bounded(STDIN_FILENO, REQUEST_MAX, &request) ||
        !g_str_has_suffix((const char *)request.data, "end\n")) {
        return ocf_fail(1, "the list of the VMs' disks is incomplete");
    }
    lines = g_strsplit((const char *)request.data, "\n", -1);
    return update_filter(lines, &e) == RC_OK ? 0 : ocf_fail(1, "%s", e.msg);
}

/* ---- reporting ---- */

void guest_luns_print_problem(void)
{
    AUTO_JSON struct json_object *record = json_object_from_file(RECORD);
    struct json_object *problems = get_json(record, "problems"), *first;
    char more[64] = "";

    if (list_length(problems) == 0) {
        return;
    }
    first = json_object_array_get_idx(problems, 0);
    if (list_length(problems) > 1) {
        (void)snprintf(more, sizeof more, " (and %zu more: clusterctl validate)", list_length(problems) - 1);
    }
    if (get_text(first, "seen") != NULL && get_text(first, "remedy") != NULL) {
        ocf_say("guest_lun: %.*s%s", (int)(STORAGE_TEXT_SIZE - 1 - strlen(more)), get_text(first, "seen"),
                more);
        ocf_say("guest_lun_remedy: %s", get_text(first, "remedy"));
    }
}

void guest_luns_inspect(struct json_object *facts)
{
    AUTO_JSON struct json_object *record = json_object_from_file(RECORD);
    struct json_object *problems = get_typed(record, "problems", json_type_array);
    struct json_object *disks = get_typed(record, "disks", json_type_object), *luns;
    g_autoptr(GHashTable) wwids = NULL;
    struct err e = ERR_INIT;

    if (disks == NULL || problems == NULL) {
        return;
    }
    wwids = index_by_wwid(disks);
    if (guest_luns_check_lvm_filter(wwids, &e) != RC_OK) {
        add_problem(problems, e.hint, "%s", e.msg);
    }
    luns = json_object_new_object();
    put_int(luns, "count", g_hash_table_size(wwids));
    put_json(luns, "problems", json_object_get(problems));
    put_json(facts, "guest_luns", luns);
}
