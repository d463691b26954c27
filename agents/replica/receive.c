#include "disk/luks.h"
#include "replica/receive.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "common/clock.h"
#include "replica/protocol/failover_request.h"
#include "replica/protocol/notes.h"
#include "replica/store/store.h"
#include "replica/failover/switchover.h"
#include "replica/send/tasks.h"
#include "replica/protocol/wire.h"

#define HELLO_MS 10000 /* timeout for the TLS handshake, and for the first message */
/* Timeout between two requests; long, because the source reads its disks meanwhile. */
#define IDLE_MS    300000
#define FRESH_S    10  /* the list of accepted sites is fetched again after this time */
#define LOCK_TRIES 150 /* attempts to lock a store that an earlier connection still holds */
#define LOCK_MS    100 /* pause between attempts to lock a store */
#define SUMS_MAX   (MESSAGE_DATA_MAX / 16)
#define SEEKS      15 /* seconds to delay the reply to a poll while there is no failover request */
#define ALONE_S    10 /* seconds without a heartbeat from the operator's command that cancel a failover */

static_assert(SUMS_MAX * sizeof(struct block_sum) == MESSAGE_DATA_MAX, "a checksum has 16 bytes");

struct receiver {
    const struct daemon *daemon;
    struct work work;
    time_t asked;
    struct wire *wire;
    char peer[WIRE_FINGERPRINT];
    const struct work_site *site; /* points into work */
    uint8_t *data;                /* buffer of MESSAGE_DATA_MAX bytes */
};

/* ---- authorization ---- */

/* Sets r->site to the accepted site that has the peer's CA, or to NULL. Fetches the list of sites from
 * clusterd again every FRESH_S, so that a removed site loses access. */
static int find_authorized_site_of_peer(struct receiver *r, struct err *e)
{
    int rc = RC_OK;

    if (r->site == NULL || monotonic_ms() / 1000 - r->asked > FRESH_S) {
        rc = work_fetch_list_from_daemon(r->daemon, &r->work, e);
        r->asked = monotonic_ms() / 1000;
        r->site = rc == RC_OK ? work_find_site_by_ca_fingerprint(&r->work, r->peer) : NULL;
    }
    return rc;
}

/* Pairs with a site that presents the secret of its access key for the first time: clusterd records the
 * site's CA, which identifies it from then on. */
static int pair_site(struct receiver *r, const char *secret, struct err *e)
{
    const struct work_site *site = work_find_unpaired_site_by_secret(&r->work, secret);
    struct json_object *args;
    int rc;

    if (site == NULL) {
        return RC_OK;
    }
    args = json_object_new_object();
    put_text(args, "site", site->name);
    put_text(args, "peer", r->peer);
    rc = daemon_run_command(r->daemon, "replica pair", args, e);
    return rc == RC_OK ? find_authorized_site_of_peer(r, e) : rc;
}

static int check_protocol_version(struct json_object *hello, struct err *e)
{
    if (message_get_number(hello, "oldest") <= WIRE_VERSION &&
        message_get_number(hello, "version") >= WIRE_OLDEST) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "the clusterd versions of the two sites are too different for replication");
    err_hint(e, "upgrade the site with the older version");
    return RC_REFUSED;
}

static int answer_hello(struct receiver *r, struct err *e)
{
    AUTO_JSON struct json_object *hello = NULL;
    struct json_object *welcome;
    int rc = wire_receive(r->wire, &hello, NULL, NULL, HELLO_MS, e);

    if (rc == RC_OK && !message_has_type(hello, "hello")) {
        rc = err_set(e, RC_BAD_INPUT, "protocol error: the first message must be 'hello'");
    }
    rc = rc == RC_OK ? check_protocol_version(hello, e) : rc;
    rc = rc == RC_OK ? find_authorized_site_of_peer(r, e) : rc;
    rc = rc == RC_OK && r->site == NULL ? pair_site(r, message_get_text(hello, "secret"), e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    if (r->site == NULL) {
        (void)err_set(e, RC_DENIED, "the replica site has not authorized this cluster");
        err_hint(e, "get a new key at the replica site (clusterctl site accept NAME --volume VOLUME); then, "
                    "on this cluster, run the command that was printed");
        return RC_DENIED;
    }
    if (r->site->folder[0] == '\0') {
        return err_set(e, RC_REFUSED,
                       "the volume that stores the replicas from site '%s' is not available on the receiving "
                       "host at the replica site",
                       r->site->name);
    }
    welcome = message_new("welcome");
    message_put_number(welcome, "version", WIRE_VERSION);
    put_text(welcome, "cluster", r->work.cluster);
    return wire_send(r->wire, welcome, NULL, e);
}

/* ---- requests for a replica's state and checksums ---- */

/* Opens the VM's store, and waits while another process holds its lock. With `create_if_missing`, creates a
 * missing store. */
static int open_store(struct receiver *r, const struct request *q, bool create_if_missing, struct store *s,
                      struct err *e)
{
    char folder[4096];
    int rc = store_find_replica_dir(r->site->folder, r->site->name, q->name, q->vm, folder, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = store_open(s, folder, create_if_missing, e);
    for (int i = 0; rc == RC_BUSY && i < LOCK_TRIES; i++) {
        (void)usleep(LOCK_MS * 1000);
        rc = store_open(s, folder, create_if_missing, e);
    }
    if (rc == RC_OK) {
        s->limit = r->site->share;
        s->on_progress = task_reset_hang_timer;
    }
    return rc;
}

/* Opens the replica read-only. If the requesting site took this VM over from this site, first prepares a
 * replica from the VM's old data here, for a later failback. */
static int open_replica_or_prepare_failback(struct receiver *r, const struct request *q, struct store *s,
                                            struct err *e)
{
    char folder[4096];
    int rc = store_find_replica_dir(r->site->folder, r->site->name, q->name, q->vm, folder, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = store_open_readonly(s, folder, e);
    if (rc == RC_NOT_FOUND || (rc == RC_OK && (s->state == STORE_TAKEN_OVER || s->newest == 0))) {
        int home = switchover_prepare_failback(r->daemon, r->site, q, folder, e);

        if (rc == RC_OK && (home == RC_OK || home == RC_BUSY)) {
            store_close(s);
        }
        rc = home == RC_BUSY ? home : home == RC_OK ? store_open_readonly(s, folder, e) : rc;
    }
    return rc;
}

/* Records how much data the primary site has not sent yet, and the guest's address at this site. Both are
 * needed for a failover if the primary site is later lost. */
static void record_primary_site_report(const struct store *s, const struct request *q)
{
    struct source_report w;

    primary_site_report_read(&w, s->folder);
    if (q->pending >= 0) {
        w.heard_ms = realtime_ms();
        w.since_ms = s->points > 0 ? s->point[s->points - 1].time_ms : 0;
        w.pending_bytes = q->pending;
    }
    (void)snprintf(w.address, sizeof w.address, "%s", q->address);
    primary_site_report_write(&w, s->folder);
}

static void put_boot_test_result(struct json_object *answer, const char *folder)
{
    struct boot_test_result p;

    boot_test_result_read(&p, folder);
    message_put_number(answer, "proven", (uint64_t)p.proven_ms);
    put_text(answer, "unproven", p.error);
}

/* `s` is NULL if there is no replica yet. */
static int put_disk_keys(const struct store *s, struct json_object *answer, struct err *e)
{
    struct json_object *list = json_object_new_array();
    struct disk_keys keys = {.disks = 0};

    put_json(answer, "keys", list);
    if (s != NULL && store_get_disk_keys(s, &keys, e) != RC_OK) {
        return e->rc;
    }
    for (unsigned i = 0; i < keys.disks; i++) {
        struct json_object *o = json_object_new_object();

        put_text(o, "disk", keys.disk[i].name);
        put_text(o, "check", keys.disk[i].check);
        append_json(list, o);
    }
    return RC_OK;
}

/* Tells the primary site if a failover could not use the secret that it names. */
static int put_decryption_obstacle(const struct request *q, bool is_on_devices, struct json_object *answer,
                                   struct err *e)
{
    AUTO_PASSPHRASE struct passphrase *passphrase = NULL;
    struct disk_secret secret = {.usage = ""};
    struct err why = ERR_INIT;

    if (q->secret[0] == '\0') {
        return RC_OK;
    }
    memcpy(secret.uuid, q->secret, sizeof secret.uuid);
    if (is_on_devices) {
        put_text(answer, "cannot_decrypt", "replicas are stored on LVM or Ceph");
    } else if (passphrase_read(&secret, &passphrase, &why) == RC_DENIED) {
        put_text(answer, "cannot_decrypt", why.msg);
    } else if (passphrase == NULL) {
        return err_set(e, RC_BUSY, "%s", why.msg);
    }
    return RC_OK;
}

static int answer_replica_state_request(struct receiver *r, const struct request *q,
                                        struct json_object **answer, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = open_replica_or_prepare_failback(r, q, &s, e);

    if (rc != RC_OK && rc != RC_NOT_FOUND) {
        return rc;
    }
    if (rc == RC_OK && s.state == STORE_RECEIVING && store_set_name(&s, q->known_as, e) != RC_OK) {
        return e->rc;
    }
    *answer = message_new("state");
    put_bool(*answer, "there", rc == RC_OK);
    put_text(*answer, "known_as", rc == RC_OK ? s.name : q->known_as);
    if (rc == RC_OK) {
        put_bool(*answer, "taken_over", s.state == STORE_TAKEN_OVER);
        message_put_number(*answer, "newest", s.newest);
        message_put_number(*answer, "coming", s.coming);
        message_put_number(*answer, "parts", s.parts);
        put_boot_test_result(*answer, s.folder);
        if (s.state == STORE_RECEIVING) {
            record_primary_site_report(&s, q);
        }
    }
    if (!r->work.encrypts) {
        return RC_OK;
    }
    if (put_disk_keys(rc == RC_OK ? &s : NULL, *answer, e) != RC_OK) {
        return e->rc;
    }
    return put_decryption_obstacle(q, r->site->storage[0] != '\0' || (rc == RC_OK && store_is_on_devices(&s)),
                                   *answer, e);
}

static void write_u64_little_endian(uint8_t *p, uint64_t v)
{
    for (int i = 0; i < 8; i++) {
        p[i] = (uint8_t)(v >> (8 * i));
    }
}

static int answer_checksums_request(struct receiver *r, const struct request *q, struct json_object **answer,
                                    struct err *e)
{
    struct block_sum *sum = q->count <= SUMS_MAX ? calloc(q->count + 1, sizeof *sum) : NULL;
    struct store s;
    int rc;

    if (sum == NULL) {
        return err_set(e, RC_BAD_INPUT,
                       "the primary site requested too many disk block checksums in one message (%u)",
                       q->count);
    }
    rc = open_store(r, q, false, &s, e);
    if (rc == RC_OK) {
        rc = store_compute_block_checksums(&s, q->disk, q->first, q->count, sum, e);
        store_close(&s);
    }
    for (uint32_t i = 0; rc == RC_OK && i < q->count; i++) {
        write_u64_little_endian(r->data + 16 * i, sum[i].lo);
        write_u64_little_endian(r->data + 16 * i + 8, sum[i].hi);
    }
    free(sum);
    if (rc == RC_OK) {
        *answer = message_new("sums");
        message_put_number(*answer, "bytes", 16ull * q->count);
    }
    return rc;
}

/* ---- failover requests (H1) ---- */

static void site_replicas_dir(const struct receiver *r, char out[4096])
{
    (void)snprintf(out, 4096, "%.3900s/replicas/%s", r->site->folder, r->site->name);
}

static int answer_failover_poll(struct receiver *r, const struct request *q, struct json_object **answer)
{
    struct failover_request wish[FAILOVER_REQUESTS_MAX];
    char site[4096], list[FAILOVER_REQUESTS_MAX * 64] = "";
    unsigned n = 0;

    site_replicas_dir(r, site);
    for (unsigned i = 0; i < SEEKS && n == 0; i++) {
        n = failover_request_list_active(site, wish);
    }
    for (unsigned i = 0; i < n; i++) {
        size_t used = strlen(list);

        (void)snprintf(list + used, sizeof list - used, " %s %" PRIu64 " %d", wish[i].uuid, wish[i].number,
                       (int)wish[i].memory);
        if (q->no_quorum) {
            failover_request_mark_no_quorum(site, wish[i].uuid);
        }
    }
    *answer = message_new("wishes");
    put_text(*answer, "list", list);
    return RC_OK;
}

/* True if the failover request in `q` is still pending, and the operator's command that made it is still
 * waiting. */
static bool is_failover_pending(struct receiver *r, const struct request *q, const char *site_dir)
{
    bool open = true, lives = false;
    char folder[4096];
    struct store s;

    for (unsigned i = 0; i < ALONE_S && open && !lives; i++) {
        open =
            store_find_replica_dir(r->site->folder, r->site->name, q->name, q->vm, folder, NULL) == RC_OK &&
            store_open_readonly(&s, folder, NULL) == RC_OK;
        if (open) {
            open = s.wanted != WANTED_NOT && s.wish == q->wish;
            store_close(&s);
        }
        lives = open && failover_request_is_active(site_dir, q->vm, 1000);
    }
    return lives;
}

/* Handles the primary site's report on a failover request, and replies whether the request is still
 * pending. */
static int answer_failover_report(struct receiver *r, const struct request *q, struct json_object **answer,
                                  struct err *e)
{
    struct store_release gift;
    char site[4096];
    CLEANUP(store_close) struct store s = STORE_INIT;
    bool awaited, taken;
    int rc;

    site_replicas_dir(r, site);
    failover_request_set_status(site, q->vm, q->text);
    awaited = is_failover_pending(r, q, site);
    rc = open_store(r, q, false, &s, e);
    if (rc != RC_OK) {
        return rc;
    }
    taken = s.state == STORE_TAKEN_OVER;
    gift = (struct store_release){q->ran, q->memory, realtime_ms() - q->still_ms};
    if (!taken && s.wish == q->wish && s.wanted != WANTED_NOT) {
        rc = q->refused || !awaited ? store_cancel_failover(&s, e)
             : q->whole             ? store_record_vm_handover(&s, q->wish, &gift, e)
                                    : RC_OK;
    }
    if (rc == RC_OK) {
        *answer = message_new("given");
        put_bool(*answer, "taken_over", taken);
        put_bool(*answer, "called_off", !taken && (s.wish != q->wish || s.wanted == WANTED_NOT));
    }
    return rc;
}

/* ---- receiving deltas and memory ---- */

/* Locks the partly received file and checks that its size is `expected_size`, because an earlier connection
 * from the same site might still be writing it until that connection times out. */
static int lock_partial_file(int fd, const char *path, uint64_t expected_size, struct err *e)
{
    struct stat st;

    if (fd < 0 || fstat(fd, &st) < 0) {
        return err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    return flock(fd, LOCK_EX | LOCK_NB) == 0 && (uint64_t)st.st_size == expected_size
               ? RC_OK
               : err_set(e, RC_BUSY,
                         "the replica site is already receiving these disk changes over another connection");
}

/* Receives the missing data and appends it to the file, which already has `bytes_present` bytes. */
static int receive_file_data(struct receiver *r, const char *path, uint64_t bytes_present,
                             uint64_t bytes_missing, struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    int rc = lock_partial_file(fd, path, bytes_present, e);

    while (rc == RC_OK && bytes_missing > 0) {
        AUTO_JSON struct json_object *m = NULL;
        size_t len = 0;

        task_reset_hang_timer();
        rc = wire_receive(r->wire, &m, r->data, &len, WIRE_SILENT_MS, e);
        if (rc == RC_OK && (!message_has_type(m, "data") || len == 0 || len > bytes_missing)) {
            rc = err_set(e, RC_BAD_INPUT,
                         "protocol error: the primary site sent an unexpected message while transferring "
                         "disk changes");
        }
        errno = 0; /* a short write does not set errno */
        if (rc == RC_OK && write(fd, r->data, len) != (ssize_t)len) {
            rc = err_set(e, RC_IO, "cannot write '%s': %s", path,
                         errno != 0 ? strerror(errno) : "the volume is full");
        }
        bytes_missing -= rc == RC_OK ? len : 0;
    }
    return rc;
}

/* Prepares to receive the delta or memory file that `q` offers. Gets the path to write it to, and in
 * *bytes_present the number of bytes that have already arrived. */
static int accept_file_offer(struct receiver *r, const struct request *q, char path[4096],
                             uint64_t *bytes_present, struct err *e)
{
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = open_store(r, q, q->kind == REQUEST_OFFER, &s, e);

    rc = rc == RC_OK ? store_choose_storage(&s, r->site->storage, r->site->storage_secret, e) : rc;
    if (rc == RC_OK) {
        rc =
            q->kind != REQUEST_OFFER
                ? store_prepare_memory_upload(&s, q->wish, q->size, path, bytes_present, e)
                : store_prepare_delta_upload(&s, q->point, q->base, q->part, q->size, path, bytes_present, e);
    }
    return rc;
}

/* Stores a received delta. Acknowledges it before applying it to the images, so that the primary site need
 * not wait. */
static int commit_and_acknowledge_delta(struct receiver *r, const struct request *q, struct err *e)
{
    struct store_settings terms = {.every_ms = q->every_ms, .limit = q->limit};
    CLEANUP(store_close) struct store s = STORE_INIT;
    int rc = open_store(r, q, false, &s, e);

    if (rc != RC_OK) {
        return rc;
    }
    (void)snprintf(terms.priority, sizeof terms.priority, "%s", q->priority);
    rc = store_update_settings(&s, q->points, &terms, e);
    rc = rc == RC_OK ? store_commit_delta(&s, q->point, q->part, e) : rc;
    wire_stop_keepalive(r->wire);
    rc = rc == RC_OK ? wire_send(r->wire, message_new("done"), NULL, e) : rc;
    if (rc == RC_OK && store_should_apply_deltas(&s)) {
        (void)wire_start_keepalive(r->wire, NULL);
        (void)store_apply_deltas_and_prune(&s, e); /* on failure, the next delta retries */
    }
    return rc;
}

static int commit_and_acknowledge_memory(struct receiver *r, const struct request *q, struct err *e)
{
    struct store s;
    int rc = open_store(r, q, false, &s, e);

    if (rc == RC_OK) {
        rc = store_commit_received_memory(&s, q->wish, q->sum, e);
        store_close(&s);
    }
    wire_stop_keepalive(r->wire);
    return rc == RC_OK ? wire_send(r->wire, message_new("done"), NULL, e) : rc;
}

/* Receives a file. The transfer can take hours, so the store stays unlocked meanwhile, to allow boot tests
 * and failover. */
static int receive_offered_file(struct receiver *r, const struct request *q, struct err *e)
{
    struct json_object *from;
    char path[4096];
    uint64_t at = 0;
    int rc = accept_file_offer(r, q, path, &at, e);

    wire_stop_keepalive(r->wire);
    if (rc != RC_OK) {
        return rc;
    }
    from = message_new("from");
    message_put_number(from, "at", at);
    rc = wire_send(r->wire, from, NULL, e);
    rc = rc == RC_OK && at < q->size ? receive_file_data(r, path, at, q->size - at, e) : rc;
    if (rc == RC_OK && q->kind == REQUEST_MEMORY_PART) {
        return wire_send(r->wire, message_new("done"), NULL, e);
    }
    rc = rc == RC_OK ? wire_start_keepalive(r->wire, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    return q->kind == REQUEST_MEMORY ? commit_and_acknowledge_memory(r, q, e)
                                     : commit_and_acknowledge_delta(r, q, e);
}

/* ---- the request loop ---- */

static int answer_request(struct receiver *r, const struct request *q, struct err *e)
{
    struct json_object *m = NULL;
    char site[4096];
    int rc = find_authorized_site_of_peer(r, e);

    if (rc == RC_OK && r->site == NULL) {
        return err_set(e, RC_DENIED, "the replica site no longer authorizes this cluster");
    }
    rc = rc == RC_OK ? wire_start_keepalive(r->wire, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    site_replicas_dir(r, site);
    failover_request_set_status(site, q->vm, NULL);
    switch (q->kind) {
    case REQUEST_WISHES:
        rc = answer_failover_poll(r, q, &m);
        break;
    case REQUEST_GIVE:
        rc = answer_failover_report(r, q, &m, e);
        break;
    case REQUEST_STATE:
        rc = answer_replica_state_request(r, q, &m, e);
        break;
    case REQUEST_SUMS:
        rc = answer_checksums_request(r, q, &m, e);
        break;
    case REQUEST_OFFER:
    case REQUEST_MEMORY:
    case REQUEST_MEMORY_PART:
        rc = receive_offered_file(r, q, e);
        break;
    case REQUEST_COME:
    case REQUEST_COME_LIVE:
        wire_stop_keepalive(r->wire);
        return switchover_serve_migration_request(r->wire, r->site, q, e);
    case REQUEST_HELLO:
    case REQUEST_DATA:
    default:
        rc = err_set(e, RC_BAD_INPUT, "protocol error: the primary site sent an unexpected request");
    }
    wire_stop_keepalive(r->wire);
    return m != NULL ? wire_send(r->wire, m, r->data, e) : rc;
}

/* Answers requests one after another. A failed request does not close the connection. */
static int serve_requests(struct receiver *r, struct err *e)
{
    for (;;) {
        struct json_object *m = NULL;
        struct request q;
        int rc;

        task_reset_hang_timer();
        rc = wire_receive(r->wire, &m, NULL, NULL, IDLE_MS, e);
        if (rc != RC_OK) {
            return wire_is_down(rc) ? RC_OK : rc;
        }
        rc = request_parse_from_message(m, &q, e);
        json_object_put(m);
        rc = rc == RC_OK ? answer_request(r, &q, e) : rc;
        if (rc != RC_OK && !wire_is_down(rc)) {
            rc = wire_send(r->wire, message_from_error(e), NULL, e);
        }
        if (rc != RC_OK) {
            return rc;
        }
    }
}

int receive_serve_site_connection(int fd, const struct daemon *daemon, const char *pki_dir, struct err *e)
{
    struct receiver r = {.daemon = daemon, .data = malloc(MESSAGE_DATA_MAX)};
    int rc;

    if (r.data == NULL) {
        (void)close(fd);
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = wire_accept(&r.wire, pki_dir, fd, r.peer, HELLO_MS, e);
    if (rc == RC_OK) {
        rc = answer_hello(&r, e);
        if (rc != RC_OK && !wire_is_down(rc)) {
            (void)wire_send(r.wire, message_from_error(e), NULL, NULL);
        }
    }
    rc = rc == RC_OK ? serve_requests(&r, e) : rc;
    if (rc != RC_OK && r.site != NULL) {
        err_wrap(e, "site '%s'", r.site->name);
    }
    wire_close(r.wire);
    work_fini(&r.work);
    free(r.data);
    return rc;
}
