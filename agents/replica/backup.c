#include "replica/backup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libxml/tree.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/call.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/units.h"
#include "domain/adapt.h"
#include "domain/domain.h"
#include "domain/firmware.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "common/clock.h"
#include "replica/send/cycle.h"
#include "replica/store/definition.h"
#include "replica/delta/disk.h"
#include "replica/store/firmware_disks.h"
#include "replica/protocol/message.h"
#include "replica/protocol/notes.h"
#include "replica/send/source.h"
#include "replica/store/store.h"
#include "replica/store/store_impl.h"
#include "volume/volume.h"

/* ---- send.h's functions, which here write to the backup directory instead of another site ---- */

#define COPY_CHUNK (4u << 20)

int backup_open_store(const struct sender *s, bool create_if_missing, struct store *store, struct err *e)
{
    int rc = store_open(store, s->site->folder, create_if_missing, e);

    if (rc == RC_OK) {
        store->each = true;
        store->keep = s->vm->points > 0 ? s->vm->points : store->keep > 0 ? store->keep : BACKUP_KEEP;
    }
    return rc;
}

int send_replica_state_request(struct sender *s, struct replica_state *out, struct err *e)
{
    CLEANUP(store_close) struct store store = STORE_INIT;
    int rc;

    memset(out, 0, sizeof *out);
    rc = backup_open_store(s, false, &store, e);
    if (rc == RC_OK) {
        *out = (struct replica_state){.there = true,
                                      .taken_over = store.state == STORE_TAKEN_OVER,
                                      .newest = store.newest,
                                      .coming = store.coming,
                                      .parts = store.parts};
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

/* Copies the delta file open as `source_fd` to `destination_path`, resuming at offset `resume_offset`. */
static int copy_rest_of_delta_file(const struct sender *s, int source_fd, const char *destination_path,
                                   uint64_t resume_offset, uint64_t total_size, struct err *e)
{
    AUTO_CLOSE int to = open(destination_path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    off_t next = (off_t)resume_offset;
    ssize_t n = 1;

    if (to >= 0 && lseek(to, next, SEEK_SET) == next) {
        while ((uint64_t)next < total_size && (n = sendfile(to, source_fd, &next, COPY_CHUNK)) > 0) {
            s->alive();
        }
    }
    if (to < 0 || n < 0 || (uint64_t)next < total_size) {
        (void)err_set(e, RC_IO, "cannot write '%s': %s", destination_path,
                      n == 0 ? "the source data is truncated" : strerror(errno));
    }
    return to >= 0 && (uint64_t)next >= total_size ? RC_OK : RC_IO;
}

int send_delta(struct sender *s, int fd, const struct delta_head *head,
               void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e)
{
    off_t size = lseek(fd, 0, SEEK_END);
    CLEANUP(store_close) struct store store = STORE_INIT;
    char path[4096];
    uint64_t at = 0;
    int rc = backup_open_store(s, true, &store, e);

    (void)progress;
    (void)ctx;
    if (rc != RC_OK) {
        return rc;
    }
    rc =
        store_prepare_delta_upload(&store, head->point, head->base, head->part, (uint64_t)size, path, &at, e);
    if (rc == RC_OK && at < (uint64_t)size) {
        rc = copy_rest_of_delta_file(s, fd, path, at, (uint64_t)size, e);
    }
    rc = rc == RC_OK ? store_commit_delta(&store, head->point, head->part, e) : rc;
    if (rc == RC_OK && store_should_apply_deltas(&store)) {
        rc = store_apply_deltas_and_prune(&store, e);
    }
    return rc;
}

int send_block_checksums_request(struct sender *s, const char *disk, uint64_t first, size_t n,
                                 struct block_sum *out, struct err *e)
{
    CLEANUP(store_close) struct store store = STORE_INIT;
    int rc = backup_open_store(s, false, &store, e);

    return rc == RC_OK ? store_compute_block_checksums(&store, disk, first, n, out, e) : rc;
}

#define LOCKS   "/run/clusterd/backups"
#define AGAIN_S 2
#define PRUNE_S 86400 /* merging recovery points reports no progress */
#define BAR_MS  500   /* progress update interval on a terminal */
#define LINE_MS 30000 /* progress update interval if stderr is not a terminal */

/* ---- progress output ---- */

static struct {
    struct cycle_status news;
    const char *name;
    bool quiet, drawn;
    int64_t said_ms;
    unsigned hang_s; /* SIGALRM ends the process after this long without progress; 0: never */
} now;               /* global, because the callback sender.alive() that prints it takes no argument */

static void clear_progress_line(void)
{
    if (now.drawn) {
        (void)fprintf(stderr, "\r\033[K");
    }
    now.drawn = false;
}

static void show_progress(void)
{
    bool bar = isatty(STDERR_FILENO) == 1;

    (void)alarm(now.hang_s);
    if (now.quiet || !now.news.copying || monotonic_ms() - now.said_ms < (bar ? BAR_MS : LINE_MS)) {
        return;
    }
    now.said_ms = monotonic_ms();
    now.drawn = bar;
    (void)fprintf(stderr, "%s%s: read %.1f of %.1f GiB from the disks%s", bar ? "\r" : "", now.name,
                  (double)now.news.bytes / (1 << 30), (double)now.news.of / (1 << 30), bar ? "\033[K" : "\n");
}

/* Reports that the VM is busy and pauses before a retry. Returns false once the deadline has passed. */
static bool wait_before_busy_vm_retry(const struct err *busy_error, int64_t deadline_ms,
                                      char last_printed_message[512])
{
    clear_progress_line();
    if (!now.quiet && strcmp(last_printed_message, busy_error->msg) != 0) {
        (void)fprintf(stderr, "%s: waiting: %s\n", now.name, busy_error->msg);
        (void)snprintf(last_printed_message, 512, "%s", busy_error->msg);
    }
    (void)sleep(AGAIN_S);
    return monotonic_ms() < deadline_ms;
}

/* ---- creating a backup ---- */

struct backup {
    struct work work;
    struct work_site site;
    struct work_vm vm;
    struct sender to;
    int64_t wait_ms;
};

static void copy_json_string_member(char *out, size_t size, struct json_object *o, const char *key)
{
    (void)snprintf(out, size, "%s", message_get_text(o, key));
}

/* True if clusterd confirms that the VM is stopped, and that nothing has acted on it since the backup was
 * requested. */
static bool has_vm_stayed_off(const struct sender *to)
{
    struct json_object *args = json_object_new_object();
    AUTO_JSON struct json_object *answer = NULL;
    struct client *client = NULL;
    struct err e = ERR_INIT;
    int rc;

    put_text(args, "vm", to->vm->name);
    rc = call_clusterd(&client, "replica scratch", args, &answer, &e);
    call_free_client(client);
    return rc == RC_OK && to->vm->changed != 0 && message_get_number(answer, "off_since") == to->vm->changed;
}

static int check_vm_stayed_off(const struct backup *b, struct err *e)
{
    if (b->to.stayed_off == NULL || has_vm_stayed_off(&b->to)) {
        return RC_OK;
    }
    (void)err_set(e, RC_BUSY,
                  "this node cannot confirm that the VM stays stopped while its block devices or network "
                  "disks are read: the VM was started or changed, or the node has no quorum");
    err_hint(e, "check the cluster and the VM, then repeat the backup: clusterctl status");
    return RC_BUSY;
}

/* Backups to an empty mount point would fill the host's system disk, and be scattered over the nodes. */
static bool is_on_root_mount(const char *dir)
{
    struct statx here, root;

    return statx(AT_FDCWD, dir, 0, STATX_MNT_ID, &here) == 0 &&
           statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) == 0 &&
           (here.stx_mask & root.stx_mask & STATX_MNT_ID) != 0 && here.stx_mnt_id == root.stx_mnt_id;
}

static int parse_backup_request(struct backup *b, struct json_object *request, struct err *e)
{
    const char *dir = message_get_text(request, "dir");
    struct stat st;

    copy_json_string_member(b->vm.name, sizeof b->vm.name, request, "name");
    copy_json_string_member(b->vm.uuid, sizeof b->vm.uuid, request, "uuid");
    copy_json_string_member(b->vm.folder, sizeof b->vm.folder, request, "volume");
    b->vm.points = (uint32_t)message_get_number(request, "keep");
    b->wait_ms = (int64_t)message_get_number(request, "wait_ms");
    b->to = (struct sender){
        .work = &b->work, .site = &b->site, .vm = &b->vm, .backup = true, .alive = show_progress};
    b->to.definition = message_get_text(request, "definition");
    b->to.definition = b->to.definition[0] != '\0' ? b->to.definition : NULL;
    b->to.is_template = strcmp(message_get_text(get_json(request, "settings"), "template"), "yes") == 0;
    now.name = b->vm.name;
    now.quiet = message_get_bool(request, "quiet");
    now.hang_s = (unsigned)message_get_number(request, "hang_s");
    (void)alarm(now.hang_s);
    if (dir[0] != '/' || stat(dir, &st) < 0 || !S_ISDIR(st.st_mode)) {
        (void)err_set(e, RC_NOT_FOUND, "directory '%s' does not exist on this host", dir);
        err_hint(e, "mount the backup storage first; clusterd does not create this directory");
        return RC_NOT_FOUND;
    }
    if (message_get_bool(request, "must_be_mounted") && is_on_root_mount(dir)) {
        (void)err_set(e, RC_NOT_FOUND, "no file system is mounted at '%s' on this host", dir);
        err_hint(e, "mount the backup storage on every node");
        return RC_NOT_FOUND;
    }
    if (b->to.definition != NULL && source_image_locks_cannot_block_start(b->to.definition)) {
        b->vm.changed = message_get_number(request, "off_since");
        b->to.stayed_off = has_vm_stayed_off;
    }
    return store_find_vm_dir_in_parent(dir, b->vm.name, b->vm.uuid, b->site.folder, e);
}

/* Runs the backup cycle, and retries for up to b->wait_ms while another operation uses the VM. That time
 * starts again whenever an attempt has read some data. */
static int run_backup_cycle(struct backup *b, struct err *e)
{
    char said[512] = "";
    int64_t until = monotonic_ms() + b->wait_ms;
    int rc = check_vm_stayed_off(b, e);

    if (rc != RC_OK) {
        return rc;
    }
    do {
        uint64_t before = now.news.bytes;

        *e = (struct err)ERR_INIT;
        now.news = (struct cycle_status){.may_copy = true};
        rc = cycle_run(&b->to, &now.news, e);
        until = now.news.bytes > before ? monotonic_ms() + b->wait_ms : until;
    } while (rc == RC_BUSY && check_vm_stayed_off(b, e) == RC_OK &&
             wait_before_busy_vm_retry(e, until, said));
    clear_progress_line();
    if (rc == RC_OK && now.news.omitted.rc != RC_OK) {
        (void)fprintf(stderr, "%s: warning: the backup is incomplete: %s\n", now.name, now.news.omitted.msg);
    }
    return rc;
}

/* Applies all deltas to the images, so that any program can read them, and removes old recovery points. */
static int apply_deltas_and_prune_backup(const struct backup *b, struct json_object *result, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = backup_open_store(&b->to, false, &s, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (!now.quiet && s.points > s.keep) {
        (void)fprintf(stderr, "%s: removing old recovery points, keeping the newest %u\n", now.name, s.keep);
    }
    (void)alarm(now.hang_s != 0 ? PRUNE_S : 0);
    rc = store_apply_deltas_and_prune(&s, e);
    if (rc == RC_OK && s.points > 0) {
        const struct store_point *p = &s.point[s.points - 1];

        put_text(result, "folder", s.folder);
        put_int(result, "time_ms", p->time_ms);
        put_bool(result, "quiesced", p->quiesced);
        put_bool(result, "copied", now.news.copying);
        put_int(result, "points", s.points);
    }
    return rc;
}

int backup_create(struct json_object *request, struct json_object *result, struct err *e)
{
    struct backup *b = calloc(1, sizeof *b);
    int rc = b != NULL ? parse_backup_request(b, request, e) : err_set(e, RC_NO_MEMORY, "out of memory"),
        lock;

    if (b != NULL && rc == RC_OK) { /* lock: two backups of one VM would disturb each other's dirty bitmaps */
        lock = lock_take(LOCKS, b->vm.uuid, b->wait_ms, e);
        rc = lock >= 0 ? run_backup_cycle(b, e) : lock;
        rc = rc == RC_OK ? apply_deltas_and_prune_backup(b, result, e) : rc;
        /* The backup keeps only the VM's current cluster settings, not one set per recovery point. */
        rc = rc == RC_OK ? notes_save_vm_settings(b->site.folder, get_json(request, "settings"), e) : rc;
        if (lock >= 0) {
            (void)close(lock);
        }
    }
    free(b);
    return rc;
}

/* ---- listing backups ---- */

/* Lists the paths of the disk images of a recovery point, without the firmware state. */
static struct json_object *list_recovery_point_image_paths(struct store *s, uint64_t point)
{
    struct json_object *list = json_object_new_array();
    const struct layer *l = store_find_layer_for_point(s, point);
    char path[STORE_PATH];

    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        store_image_path(s, &l->disk[i], path);
        if (firmware_disk_state_file_name(l->disk[i].name) == NULL) {
            append_text(list, path);
        }
    }
    return list;
}

/* Returns the path of the VM's first writable disk in its newest definition, or NULL if unknown. */
static struct json_object *first_writable_disk_path(const struct store *s)
{
    const struct layer *newest = store_find_layer_for_point(s, 0);
    const char *xml = newest != NULL ? store_domain_xml_for_layer(s, newest) : NULL;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    struct json_object *path = NULL;

    if (xml != NULL && domain_load(xml, strlen(xml), "the definition", &d, NULL) == RC_OK) {
        for (size_t i = 0; i < d.n_disks && path == NULL; i++) {
            path = d.disks[i].writable ? json_object_new_string(d.disks[i].source) : NULL;
        }
    }
    return path;
}

static struct json_object *describe_backup(struct store *s)
{
    struct json_object *o = json_object_new_object(), *points = json_object_new_array();

    put_text(o, "vm", s->name);
    put_text(o, "uuid", s->uuid);
    put_text(o, "folder", s->folder);
    put_json(o, "disk", first_writable_disk_path(s));
    for (unsigned i = 0; i < s->points; i++) {
        struct json_object *p = json_object_new_object();

        put_int(p, "point", (int64_t)s->point[i].point);
        put_int(p, "time_ms", s->point[i].time_ms);
        put_bool(p, "quiesced", s->point[i].quiesced);
        put_json(p, "images", list_recovery_point_image_paths(s, s->point[i].point));
        append_json(points, p);
    }
    put_json(o, "points", points);
    return o;
}

static bool add_backup_to_list(struct json_object *list, const char *backup_dir, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;

    if (store_open_readonly(&s, backup_dir, e) != RC_OK) {
        return false;
    }
    append_json(list, describe_backup(&s));
    return true;
}

int backup_list(struct json_object *request, struct json_object *result, struct err *e)
{
    const char *dir = message_get_text(request, "dir");
    struct json_object *list = json_object_new_array();
    AUTO_CLOSEDIR DIR *d = opendir(dir);
    const struct dirent *f;
    char path[STORE_PATH];

    put_json(result, "backups", list);
    if (d == NULL) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s", dir,
                       strerror(errno));
    }
    if (!add_backup_to_list(list, dir, NULL)) {
        while ((f = readdir(d)) != NULL) {
            if (f->d_name[0] != '.' &&
                snprintf(path, sizeof path, "%s/%s", dir, f->d_name) < (int)sizeof path) {
                (void)add_backup_to_list(list, path, NULL);
            }
        }
    }
    return RC_OK;
}

/* ---- restoring ---- */

#define X(text) ((const xmlChar *)(text))

struct restore {
    struct store store;
    struct placed_disk image[DELTA_DISKS_MAX]; /* the backup's images */
    unsigned images;
    const char *xml; /* the definition at the recovery point; owned by the store */
    const char *name, *volume;
    bool copy, quiet;
    struct domain domain; /* the restored VM's definition */
    struct buf said;
    struct json_object *files;
};

static const struct placed_disk *find_backup_image_of_disk(const struct restore *r, const char *disk_name)
{
    for (unsigned i = 0; i < r->images; i++) {
        if (strcmp(r->image[i].name, disk_name) == 0 && firmware_disk_state_file_name(disk_name) == NULL) {
            return &r->image[i];
        }
    }
    return NULL;
}

/* ---- restoring the definition ---- */

static void set_child_element_text(xmlNode *root, const char *name, const char *text)
{
    xmlNode *n = xml_child(root, name, true);

    if (n != NULL) {
        xmlNodeSetContent(n, NULL);
        xmlNodeAddContent(n, X(text));
    } else {
        (void)xmlNewTextChild(root, NULL, X(name), X(text));
    }
}

/* Gives a VM that is restored beside its original its own identity: sets a new UUID and removes the MAC
 * addresses. */
static int assign_new_uuid_and_drop_macs(struct domain *d, struct err *e)
{
    CLEANUP(buf_fini) struct buf uuid = BUF_INIT;
    int rc = files_read("/proc/sys/kernel/random/uuid", 64, &uuid, e);

    if (rc == RC_OK) {
        uuid.data[strcspn((const char *)uuid.data, "\n")] = '\0';
        set_child_element_text(xmlDocGetRootElement(d->tree), "uuid", (const char *)uuid.data);
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        xmlNode *mac =
            strcmp(d->devices[i].kind, "interface") == 0 ? xml_child(d->devices[i].node, "mac", true) : NULL;

        if (mac != NULL) {
            xml_remove_element(mac);
        }
    }
    return rc;
}

static bool is_disk_in_backup(void *restore, const struct domain_disk *k)
{
    return k->below == 0 && find_backup_image_of_disk(restore, k->target) != NULL;
}

/* Removes the disks that are not in the backup, such as host-local ones, from the definition. */
static void drop_disks_not_in_backup(struct restore *r)
{
    char line[256];

    for (size_t i = r->domain.n_disks; i-- > 0;) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (k->below == 0 && k->writable && k->source_node != NULL &&
            find_backup_image_of_disk(r, k->target) == NULL) {
            (void)snprintf(line, sizeof line,
                           "disk %.64s is not in the backup and was left out of the restored VM\n",
                           k->target);
            buf_raw(&r->said, line, strlen(line));
            xml_remove_element(k->node);
        }
    }
}

/* Removes the disks' <auth> elements, because a network disk is restored as a file and needs no
 * credentials. */
static void drop_disk_auth_elements(struct restore *r)
{
    for (size_t i = 0; i < r->domain.n_disks; i++) {
        const struct domain_disk *k = &r->domain.disks[i];
        xmlNode *auth = is_disk_in_backup(r, k) ? xml_child(k->node, "auth", true) : NULL;

        if (auth != NULL) {
            xml_remove_element(auth);
        }
    }
}

/* Builds the restored VM's definition, with new paths for its disks. */
static int build_restored_definition(struct restore *r, struct err *e)
{
    struct domain_arrival to = {.folder = r->volume, .is_copied = is_disk_in_backup, .context = r};
    char *xml = r->copy ? adapt_definition_to_site(r->xml, NULL, true, "", e) : strdup(r->xml);
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the definition in the backup", &r->domain, e)
                         : err_set(e, RC_NO_MEMORY, "out of memory");

    free(xml);
    if (rc != RC_OK) {
        return rc;
    }
    set_child_element_text(xmlDocGetRootElement(r->domain.tree), "name", r->name);
    rc = r->copy ? assign_new_uuid_and_drop_macs(&r->domain, e) : RC_OK;
    drop_disk_auth_elements(r);
    drop_disks_not_in_backup(r);
    firmware_strip_assigned_paths(r->domain.tree); /* the firmware state goes next to the new disks */
    if (rc != RC_OK || domain_renew(&r->domain) != RC_OK || getrandom(&to.chance, sizeof to.chance, 0) < 0) {
        return rc != RC_OK ? rc : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    adapt_imported_vm_definition(&r->domain, r->name, &to, &r->said);
    return domain_renew(&r->domain) == RC_OK ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

/* ---- restoring the disks ---- */

/* Adds the size of the image's non-zero data to *bytes. */
static int add_image_data_size(const struct placed_disk *image, uint64_t *total_bytes, struct err *e)
{
    struct disk *d = NULL;
    uint64_t len = 0;
    bool zero;
    int rc = disk_open(&d, image->path, false, e);

    for (uint64_t at = 0; rc == RC_OK && at < disk_size(d); at += len) {
        rc = disk_query_extent(d, at, &len, &zero, e);
        *total_bytes += zero ? 0 : len;
    }
    (void)disk_close(d, NULL);
    return rc;
}

/* Checks for enough free space, because a full volume would pause the VMs that write to it. */
static int check_free_space(const struct restore *r, struct err *e)
{
    uint64_t bytes = VOLUME_RESERVE, left;
    struct statvfs fs;
    int rc = RC_OK;

    for (unsigned i = 0; i < r->images && rc == RC_OK; i++) {
        rc = add_image_data_size(&r->image[i], &bytes, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    if (!volume_is_mounted(r->volume) || statvfs(r->volume, &fs) < 0) {
        return err_set(e, RC_NOT_FOUND, "volume '%s' is not mounted on this host", r->volume);
    }
    left = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (left < bytes) {
        (void)err_set(e, RC_REFUSED, "the disks need %s, but '%s' has only %s free", size_text(bytes).text,
                      r->volume, size_text(left).text);
        err_hint(e, "free some space on that volume, or choose another one with --volume");
        return RC_REFUSED;
    }
    return RC_OK;
}

static int make_parent_dirs(const char *file, struct err *e)
{
    char folder[STORE_PATH];
    int rc;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(file, '/') - file), file);
    rc = files_mkdirs(folder, STORE_FOLDER_MODE, e);
    return rc == RC_OK ? files_sync_folder(folder, e) : rc;
}

static int restore_disk_image(struct restore *r, const struct domain_disk *k, struct err *e)
{
    const struct placed_disk *image = find_backup_image_of_disk(r, k->target);
    const char *const args[] = {"qemu-img", "convert", "-p",        "-W",    "-f", "qcow2",
                                "-O",       k->format, image->path, k->file, NULL};
    int rc = make_parent_dirs(k->file, e), fd;

    if (rc != RC_OK) {
        return rc;
    }
    fd = open(k->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", k->file, strerror(errno));
    }
    (void)close(fd);
    append_text(r->files, k->file);
    if (!r->quiet) {
        (void)fprintf(stderr, "%s: restoring disk %s to '%s'\n", r->name, k->target, k->file);
    }
    rc = r->quiet || isatty(STDERR_FILENO) != 1 ? program_run(args, e) : program_run_verbose(args, e);
    return rc == RC_OK ? image_sync(k->file, e) : rc;
}

static int restore_disk_images(struct restore *r, struct err *e)
{
    int rc = check_free_space(r, e);

    for (size_t i = 0; i < r->domain.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (is_disk_in_backup(r, k)) {
            rc = restore_disk_image(r, k, e);
        }
    }
    return rc;
}

/* ---- the restore action ---- */

int backup_open_for_reading(struct store *s, const char *folder, struct err *e)
{
    bool sealed = access(folder, W_OK) < 0 && errno == EROFS;
    int rc = sealed ? store_open_readonly(s, folder, e) : store_open(s, folder, false, e);

    s->each = true; /* keep every recovery point when pending deltas are applied */
    return rc;
}

static int restore_from_recovery_point(struct restore *r, uint64_t point, struct err *e)
{
    char volume_dir[STORE_PATH];
    int rc = store_get_recovery_point_images(&r->store, point, r->image, &r->images, &r->xml, e);

    (void)snprintf(volume_dir, sizeof volume_dir, "%s", r->volume);
    if (rc == RC_OK && strrchr(volume_dir, '/') == NULL) {
        rc = err_set(e, RC_BAD_INPUT, "'%s' is not a volume path", volume_dir);
    }
    rc = rc == RC_OK ? build_restored_definition(r, e) : rc;
    rc = rc == RC_OK ? restore_disk_images(r, e) : rc;
    if (rc == RC_OK) {
        *strrchr(volume_dir, '/') = '\0';
        rc = store_restore_firmware(r->image, r->images, &r->domain, volume_dir, e);
    }
    return rc;
}

static void delete_restored_files(const struct restore *r)
{
    for (size_t i = 0; i < json_object_array_length(r->files); i++) {
        char path[STORE_PATH];

        (void)snprintf(path, sizeof path, "%s", text_at(r->files, i));
        (void)unlink(path);
        *strrchr(path, '/') = '\0';
        (void)rmdir(path); /* removes the VM's directory, if it is now empty */
    }
}

static void ignore_signal(int sig)
{
    (void)sig;
}

/* Keeps termination signals from ending this process. They still stop the qemu-img child, and this process
 * then deletes the incomplete files. */
static void catch_termination_signals(void)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction act = {.sa_handler = ignore_signal, .sa_flags = SA_RESTART};

    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        (void)sigaction(ends[i], &act, NULL);
    }
}

int backup_restore(struct json_object *request, struct json_object *result, struct err *e)
{
    struct restore *r = calloc(1, sizeof *r);
    int rc = r != NULL ? backup_open_for_reading(&r->store, message_get_text(request, "folder"), e)
                       : err_set(e, RC_NO_MEMORY, "out of memory");

    if (r != NULL && rc == RC_OK) {
        r->name = message_get_text(request, "name");
        r->volume = message_get_text(request, "volume");
        r->copy = message_get_bool(request, "copy");
        r->quiet = message_get_bool(request, "quiet");
        r->files = json_object_new_array();
        catch_termination_signals();
        rc = restore_from_recovery_point(r, message_get_number(request, "point"), e);
        if (rc == RC_OK) {
            put_text(result, "xml", r->domain.xml);
            put_json(result, "settings", notes_read_json_file(r->store.folder, NOTES_SETTINGS));
            put_json(result, "said", json_lines(&r->said));
            put_json(result, "files", json_object_get(r->files));
        } else {
            delete_restored_files(r);
        }
        json_object_put(r->files);
        domain_fini(&r->domain);
        buf_fini(&r->said);
        store_close(&r->store);
    }
    free(r);
    return rc;
}
