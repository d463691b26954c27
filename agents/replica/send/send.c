#include "replica/send/send.h"

#include <errno.h>
#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rc.h"

#define CONNECT_MS 15000
#define SUMS_MAX   (MESSAGE_DATA_MAX / 16) /* checksums per request */
#define PIECE_MAX  (256 * 1024)
#define PIECE_MIN  1024
/* Under a bandwidth limit, a file is sent in at least this many chunks per second, so that the peer does
 * not time out. */
#define PIECES_A_S  4
#define NS_A_SECOND 1000000000LL

void send_init_sender(struct sender *s, const struct work *work, const struct work_vm *vm,
                      const char *pki_dir)
{
    static const struct sender_target site = {send_replica_state_request, send_delta,
                                              send_block_checksums_request};

    *s = (struct sender){.target = &site,
                         .work = work,
                         .site = work_find_site_by_name(work, vm->site),
                         .vm = vm,
                         .pki = pki_dir,
                         .pending = -1};
}

void send_close_connection(struct sender *s)
{
    wire_close(s->wire);
    s->wire = NULL;
}

static void signal_task_alive(const struct sender *s)
{
    if (s->alive != NULL) {
        s->alive();
    }
}

/* ---- requests and replies ---- */

/* Receives a reply of type `reply_type`. Returns the peer's error code for an error reply, or RC_FAILED for
 * another type. */
static int receive_reply(struct sender *s, const char *reply_type, struct json_object **answer, void *data,
                         size_t *len, struct err *e)
{
    int rc = wire_receive(s->wire, answer, data, len, WIRE_SILENT_MS, e);

    if (rc != RC_OK) {
        send_close_connection(s);
        return rc;
    }
    signal_task_alive(s);
    rc = message_extract_error(*answer, e);
    if (rc == RC_OK && !message_has_type(*answer, reply_type)) {
        rc = err_set(e, RC_FAILED, "protocol error: the other site replied '%.40s' instead of '%s'",
                     message_get_text(*answer, "type"), reply_type);
        err_hint(e, "compare the versions on both sites: clusterctl --version");
    }
    if (rc != RC_OK) {
        json_object_put(*answer);
        *answer = NULL;
    }
    return rc;
}

static int exchange_hello(struct sender *s, struct err *e)
{
    struct json_object *m = message_new("hello");
    AUTO_JSON struct json_object *answer = NULL;
    int rc;

    message_put_number(m, "version", WIRE_VERSION);
    message_put_number(m, "oldest", WIRE_OLDEST);
    put_text(m, "cluster", s->work->cluster);
    if (s->site->secret[0] != '\0') {
        put_text(m, "secret", s->site->secret);
    }
    rc = wire_send(s->wire, m, NULL, e);
    rc = rc == RC_OK ? receive_reply(s, "welcome", &answer, NULL, NULL, e) : rc;
    s->paired = s->paired || (rc == RC_OK && s->site->secret[0] != '\0');
    return rc;
}

/* Gets the site's n-th address. Returns false if it has fewer. */
static bool nth_site_address(const struct work_site *site, unsigned n, char out[256])
{
    const char *p = site->addresses;

    for (; n > 0 && p != NULL; n--) {
        p = strchr(p, ',');
        p = p != NULL ? p + 1 : NULL;
    }
    (void)snprintf(out, 256, "%.*s", p != NULL ? (int)strcspn(p, ",") : 0, p != NULL ? p : "");
    return out[0] != '\0';
}

static int connect_to_site_address(struct sender *s, const char *address, long timeout_ms, struct err *e)
{
    int rc = wire_connect(&s->wire, s->pki, address, s->site->peer, timeout_ms, e);

    rc = rc == RC_OK ? exchange_hello(s, e) : rc;
    if (rc != RC_OK) {
        send_close_connection(s);
    }
    return rc;
}

/*
 * Connects to any host of the site. A host might be down or lack the volume for the replicas, so all
 * addresses are tried, starting at one derived from the VM's UUID. If all fail, the error lists every
 * cause.
 */
static int connect_to_site(struct sender *s, struct err *e)
{
    g_autoptr(GString) reasons = g_string_new("");
    struct err all = {RC_UNREACHABLE, "", ""};
    unsigned n = 0, first = 0;
    char address[256];

    while (s->site != NULL && nth_site_address(s->site, n, address)) {
        n++;
    }
    if (s->site == NULL || s->site->peer[0] == '\0') {
        return err_set(e, RC_NOT_FOUND, "site '%s' is not paired with this cluster", s->vm->site);
    }
    if (n == 0) {
        return err_set(e, RC_NOT_FOUND, "no address is configured for site '%s'", s->vm->site);
    }
    for (size_t i = 0; s->vm->uuid[i] != '\0'; i++) {
        first += (unsigned char)s->vm->uuid[i];
    }
    for (unsigned i = 0; i < n; i++) {
        struct err one = ERR_INIT;
        int rc;

        (void)nth_site_address(s->site, (first + i) % n, address);
        rc = connect_to_site_address(s, address, CONNECT_MS / (long)n, &one);
        if (rc == RC_OK) {
            return RC_OK;
        }
        all.rc = wire_is_down(rc) ? all.rc : rc;
        (void)snprintf(all.hint, sizeof all.hint, "%s", one.hint);
        g_string_append_printf(reasons, "%s%s: %s", i > 0 ? "; " : "", address, one.msg);
    }
    (void)err_set(e, all.rc, "site '%s': %s", s->site->name, reasons->str);
    err_hint(e, "%s", all.hint);
    return all.rc;
}

int send_ensure_connected(struct sender *s, struct err *e)
{
    return s->wire != NULL ? RC_OK : connect_to_site(s, e);
}

static struct json_object *new_request_message_for_vm(const struct sender *s, const char *type)
{
    struct json_object *m = message_new(type);

    put_text(m, "vm", s->vm->uuid);
    put_text(m, "name", s->vm->name);
    return m;
}

/* Sends the request `m`, taking ownership of it, and receives the reply. Reconnects once if an existing
 * connection has died. */
static int send_request_and_receive_reply(struct sender *s, struct json_object *m, const char *reply_type,
                                          struct json_object **answer, void *data, size_t *len, struct err *e)
{
    bool old = s->wire != NULL;
    int rc;

    *answer = NULL;
    for (int tries = 0; tries < 2; tries++) {
        rc = s->wire != NULL ? RC_OK : connect_to_site(s, e);
        rc = rc == RC_OK ? wire_send(s->wire, json_object_get(m), NULL, e) : rc;
        rc = rc == RC_OK ? receive_reply(s, reply_type, answer, data, len, e) : rc;
        if (rc != RC_UNREACHABLE || !old) {
            break;
        }
        send_close_connection(s);
        old = false;
    }
    json_object_put(m);
    return rc;
}

static void read_disk_keys(struct json_object *reply, struct replica_state *out)
{
    struct json_object *keys = get_typed(reply, "keys", json_type_array);

    out->has_keys = keys != NULL;
    for (size_t i = 0; i < list_length(keys) && i < DELTA_DISKS_MAX; i++, out->keys.disks++) {
        struct json_object *o = json_object_array_get_idx(keys, i);

        (void)snprintf(out->keys.disk[i].name, sizeof out->keys.disk->name, "%s",
                       message_get_text(o, "disk"));
        (void)snprintf(out->keys.disk[i].check, sizeof out->keys.disk->check, "%s",
                       message_get_text(o, "check"));
    }
    (void)snprintf(out->cannot_decrypt, sizeof out->cannot_decrypt, "%s",
                   out->has_keys ? message_get_text(reply, "cannot_decrypt")
                                 : "the cluster is not fully upgraded");
}

int send_replica_state_request(struct sender *s, struct replica_state *out, struct err *e)
{
    struct json_object *question = new_request_message_for_vm(s, "state");
    AUTO_JSON struct json_object *m = NULL;
    int rc;

    if (s->pending >= 0) {
        message_put_number(question, "pending", (uint64_t)s->pending);
    }
    put_text(question, "address", s->vm->address);
    put_text(question, "known_as", s->vm->known_as);
    put_text(question, "secret", s->secret);
    rc = send_request_and_receive_reply(s, question, "state", &m, NULL, NULL, e);

    *out = (struct replica_state){.there = message_get_bool(m, "there"),
                                  .taken_over = message_get_bool(m, "taken_over"),
                                  .newest = message_get_number(m, "newest"),
                                  .coming = message_get_number(m, "coming"),
                                  .parts = (uint32_t)message_get_number(m, "parts"),
                                  .proven_ms = (int64_t)message_get_number(m, "proven")};
    (void)snprintf(out->unproven, sizeof out->unproven, "%s", message_get_text(m, "unproven"));
    (void)snprintf(out->known_as, sizeof out->known_as, "%s", message_get_text(m, "known_as"));
    read_disk_keys(m, out);
    s->taken_over = out->taken_over;
    return rc;
}

/* ---- planned failover ---- */

int send_failover_poll(struct sender *s, bool no_quorum, struct failover_request out[FAILOVER_REQUESTS_MAX],
                       unsigned *n, struct err *e)
{
    struct json_object *poll = message_new("wishes");
    AUTO_JSON struct json_object *m = NULL;
    int rc, used = 0, memory = 0;
    const char *list;

    put_bool(poll, "no_quorum", no_quorum);
    rc = send_request_and_receive_reply(s, poll, "wishes", &m, NULL, NULL, e);
    list = message_get_text(m, "list");
    *n = 0;
    while (rc == RC_OK && *n < FAILOVER_REQUESTS_MAX &&
           sscanf(list, " %39s %" SCNu64 " %d%n", out[*n].uuid, &out[*n].number, &memory, &used) == 3) {
        out[*n].memory = failover_method_from_int(memory);
        list += used;
        (*n)++;
    }
    return rc;
}

int send_failover_report(struct sender *s, const struct failover_report *g, enum failover_outcome *outcome,
                         struct err *e)
{
    struct json_object *m = new_request_message_for_vm(s, "give");
    AUTO_JSON struct json_object *answer = NULL;
    int rc;

    message_put_number(m, "wish", g->wish);
    put_bool(m, "whole", g->whole);
    put_bool(m, "refused", g->refused);
    put_bool(m, "ran", g->ran);
    put_bool(m, "memory", g->memory);
    message_put_number(m, "still_ms", (uint64_t)g->still_ms);
    put_text(m, "text", g->text);
    rc = send_request_and_receive_reply(s, m, "given", &answer, NULL, NULL, e);
    *outcome = message_get_bool(answer, "taken_over")   ? OUTCOME_TAKEN_OVER
               : message_get_bool(answer, "called_off") ? OUTCOME_CANCELLED
                                                        : OUTCOME_OPEN;
    return rc;
}

/* ---- checksums ---- */

static uint64_t read_u64_little_endian(const uint8_t *p)
{
    uint64_t v = 0;

    for (int i = 7; i >= 0; i--) {
        v = v << 8 | p[i];
    }
    return v;
}

static int request_checksum_batch(struct sender *s, const char *disk, uint64_t first_block, size_t n_blocks,
                                  uint8_t *receive_buffer, struct block_sum *out, struct err *e)
{
    struct json_object *m = new_request_message_for_vm(s, "sums");
    AUTO_JSON struct json_object *answer = NULL;
    size_t len = 0;
    int rc;

    put_text(m, "disk", disk);
    message_put_number(m, "first", first_block);
    message_put_number(m, "count", n_blocks);
    rc = send_request_and_receive_reply(s, m, "sums", &answer, receive_buffer, &len, e);
    if (rc == RC_OK && len != 16 * n_blocks) {
        return err_set(e, RC_FAILED,
                       "protocol error: the other site sent %zu disk block checksums instead of %zu",
                       len / 16, n_blocks);
    }
    for (size_t i = 0; rc == RC_OK && i < n_blocks; i++) {
        out[i] = (struct block_sum){read_u64_little_endian(receive_buffer + 16 * i),
                                    read_u64_little_endian(receive_buffer + 16 * i + 8)};
    }
    return rc;
}

int send_block_checksums_request(struct sender *s, const char *disk, uint64_t first, size_t n,
                                 struct block_sum *out, struct err *e)
{
    uint8_t *data = malloc(MESSAGE_DATA_MAX);
    int rc = RC_OK;

    if (data == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    while (rc == RC_OK && n > 0) {
        size_t some = n < SUMS_MAX ? n : SUMS_MAX;

        rc = request_checksum_batch(s, disk, first, some, data, out, e);
        first += some;
        out += some;
        n -= some;
    }
    free(data);
    return rc;
}

/* ---- sending files ---- */

/* A file transfer in progress. */
struct stream {
    int fd;
    uint64_t at, size;
    uint64_t limit; /* bandwidth limit in bytes per second, in force since `begin` */
    struct timespec begin;
    uint64_t from; /* the file offset that was reached at time `begin` */
};

/* Sets the bandwidth limit for this time of day. If it has changed, or on the `is_first_call` call, the rate
 * is measured from the current time and offset. */
static void update_rate_limit(struct stream *t, const struct work_vm *vm, bool is_first_call)
{
    time_t now = time(NULL);
    uint64_t limit = vm->limit;
    struct tm tm;

    if (vm->hours[0] != '\0' && localtime_r(&now, &tm) != NULL) {
        limit = rate_at_minute_of_day(vm->limit, vm->hours, (unsigned)(tm.tm_hour * 60 + tm.tm_min));
    }
    if (is_first_call || limit != t->limit) {
        t->limit = limit;
        t->from = t->at;
        (void)clock_gettime(CLOCK_MONOTONIC, &t->begin);
    }
}

/* Sleeps until the data sent so far is within the bandwidth limit. */
static void throttle_transfer(const struct stream *t)
{
    struct timespec until = t->begin;
    uint64_t sent = t->at - t->from;

    if (t->limit > 0) {
        until.tv_sec += (time_t)(sent / t->limit);
        until.tv_nsec += (long)((double)(sent % t->limit) / (double)t->limit * NS_A_SECOND);
        until.tv_sec += until.tv_nsec / NS_A_SECOND;
        until.tv_nsec %= NS_A_SECOND;
        (void)clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
    }
}

static size_t next_chunk_size(const struct stream *t)
{
    uint64_t piece = t->limit > 0 ? t->limit / PIECES_A_S : PIECE_MAX;

    piece = piece < PIECE_MIN ? PIECE_MIN : piece > PIECE_MAX ? PIECE_MAX : piece;
    return (size_t)(piece < t->size - t->at ? piece : t->size - t->at);
}

static int send_file_chunk(struct sender *s, struct stream *t, uint8_t *data, struct err *e)
{
    struct json_object *m;
    ssize_t n = pread(t->fd, data, next_chunk_size(t), (off_t)t->at);
    int rc;

    if (n <= 0) {
        return err_set(e, RC_IO, "cannot read the file to send: %s",
                       n < 0 ? strerror(errno) : "the file shrank during the transfer");
    }
    m = message_new("data");
    message_put_number(m, "bytes", (uint64_t)n);
    rc = wire_send(s->wire, m, data, e);
    t->at += (uint64_t)n;
    return rc;
}

/* Sends the rest of the file. Stops early if the other site sends a message, which means that it rejects
 * the data. */
static int send_rest_of_file(struct sender *s, struct stream *t, void (*progress)(void *ctx, uint64_t bytes),
                             void *ctx, struct err *e)
{
    uint8_t *data = malloc(PIECE_MAX);
    int rc = RC_OK;

    if (data == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    update_rate_limit(t, s->vm, true);
    while (rc == RC_OK && t->at < t->size && !wire_has_input(s->wire)) {
        update_rate_limit(t, s->vm, false);
        rc = send_check_not_stopped(s, e);
        rc = rc == RC_OK ? send_file_chunk(s, t, data, e) : rc;
        throttle_transfer(t);
        signal_task_alive(s);
        if (progress != NULL) {
            progress(ctx, t->at);
        }
    }
    free(data);
    return rc;
}

/* Offers the first `size` bytes of `fd` with the message `offer_message`, and sends what the other site
 * lacks. Takes ownership of `offer_message`. */
static int offer_and_send_file(struct sender *s, struct json_object *offer_message, int fd, off_t size,
                               void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e)
{
    struct json_object *answer = NULL;
    struct stream t = {.fd = fd, .size = size > 0 ? (uint64_t)size : 0};
    int rc;

    message_put_number(offer_message, "size", t.size);
    rc = send_request_and_receive_reply(s, offer_message, "from", &answer, NULL, NULL, e);
    if (rc != RC_OK) {
        return rc;
    }
    t.at = message_get_number(answer, "at");
    json_object_put(answer);
    if (t.at > t.size) {
        return err_set(
            e, RC_FAILED,
            "protocol error: the other site acknowledged more bytes than the transferred file contains");
    }
    rc = send_rest_of_file(s, &t, progress, ctx, e);
    rc = rc == RC_OK ? receive_reply(s, "done", &answer, NULL, NULL, e) : rc;
    if (rc == RC_OK) {
        json_object_put(answer);
    } else {
        send_close_connection(s); /* the protocol cannot recover in the middle of a file */
    }
    return rc;
}

int send_delta(struct sender *s, int fd, const struct delta_head *head,
               void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e)
{
    struct json_object *m = new_request_message_for_vm(s, "offer");

    message_put_number(m, "point", head->point);
    message_put_number(m, "base", head->base);
    message_put_number(m, "part", head->part);
    message_put_number(m, "points", s->vm->points);
    put_text(m, "priority", s->vm->priority);
    message_put_number(m, "every_ms", s->vm->every_ms);
    message_put_number(m, "limit", s->vm->limit);
    return offer_and_send_file(s, m, fd, lseek(fd, 0, SEEK_END), progress, ctx, e);
}

int send_memory(struct sender *s, int fd, uint64_t failover_request_number, const char *checksum_hex,
                struct err *e)
{
    struct json_object *m = new_request_message_for_vm(s, "memory");

    message_put_number(m, "wish", failover_request_number);
    put_text(m, "sum", checksum_hex);
    return offer_and_send_file(s, m, fd, lseek(fd, 0, SEEK_END), NULL, NULL, e);
}

int send_memory_part(struct sender *s, int fd, uint64_t failover_request_number, uint64_t bytes_saved_so_far,
                     struct err *e)
{
    struct json_object *m = new_request_message_for_vm(s, "memory-part");

    message_put_number(m, "wish", failover_request_number);
    return offer_and_send_file(s, m, fd, (off_t)bytes_saved_so_far, NULL, NULL, e);
}

int send_migration_request(struct sender *s, const char *network_map, bool dry_run, bool use_precopy,
                           void (*say)(const char *text), struct err *e)
{
    struct json_object *m = new_request_message_for_vm(s, use_precopy ? "come-live" : "come"), *answer = NULL;
    int rc;

    put_text(m, "networks", network_map);
    put_bool(m, "dry", dry_run);
    rc = send_request_and_receive_reply(s, m, "said", &answer, NULL, NULL, e);
    while (rc == RC_OK && !message_get_bool(answer, "came")) {
        if (message_get_text(answer, "text")[0] != '\0') {
            say(message_get_text(answer, "text"));
        }
        json_object_put(answer);
        answer = NULL;
        rc = receive_reply(s, "said", &answer, NULL, NULL, e);
    }
    json_object_put(answer);
    return rc;
}
