/* Tests the replication protocol between a primary site and a replica site. The sites pair with a one-time
 * key, transfer changed disk blocks, and resume a transfer after a broken connection. In a planned failover,
 * the primary site hands a VM over to the replica site. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <gnutls/crypto.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "line_kit.h"
#include "replica/protocol/notes.h"
#include "replica/receive.h"
#include "replica/send/send.h"
#include "replica/failover/switchover.h"
#include "../unit/shell_command.h"

#define SECRET "0123456789abcdef0123456789abcdef"
#define UUID   "0f2a6a52-0c5c-4a0b-9d63-5a2b6a1c7e11"
#define VOLUME "/dev/shm" /* something is mounted there, as on a volume */
#define SIZE   (1024 * 1024)
#define XML                                                                                                  \
    "<domain type='kvm'><name>web1</name><uuid>" UUID "</uuid><devices><disk type='file' device='disk'>"     \
    "<source file='/vol/a'/><target dev='vda'/></disk></devices></domain>"

/* ---- two sites ---- */

static char paris[] = "/tmp/test_line_paris.XXXXXX", berlin[] = "/tmp/test_line_berlin.XXXXXX";
static char paris_ca[WIRE_FINGERPRINT], berlin_ca[WIRE_FINGERPRINT];

/* What Berlin's clusterd knows of Paris. */
static struct {
    char name[NAME_SIZE], peer[WIRE_FINGERPRINT], hash[WIRE_FINGERPRINT];
    bool accepted;
    unsigned pairs;
    const char *disk; /* H1: of the VM, which Berlin has handed over to Paris before; NULL: it never had it */
    unsigned removed; /* … and gives up */
} site;

static int make_sites(void **state)
{
    struct err e = ERR_INIT;
    struct pki_pair p, b;

    (void)state;
    assert_int_equal(pki_make_ca("paris", &p, &e), RC_OK);
    assert_int_equal(pki_make_ca("berlin", &b, &e), RC_OK);
    make_host(paris, &p, p.cert);
    make_host(berlin, &b, b.cert);
    assert_true(pki_fingerprint(p.cert, paris_ca));
    assert_true(pki_fingerprint(b.cert, berlin_ca));
    pki_fini(&p);
    pki_fini(&b);
    return 0;
}

static int remove_sites(void **state)
{
    (void)state;
    remove_host(paris);
    remove_host(berlin);
    return 0;
}

/* Each test has a site of its own, which is accepted and has not shown its authority yet. */
static int begin(void **state)
{
    static unsigned number;
    unsigned char sum[32];

    (void)state;
    memset(&site, 0, sizeof site);
    site.accepted = true;
    (void)snprintf(site.name, sizeof site.name, "paris-%d-%u", (int)getpid(), number++);
    assert_int_equal(gnutls_hash_fast(GNUTLS_DIG_SHA256, SECRET, strlen(SECRET), sum), 0);
    for (unsigned i = 0; i < sizeof sum; i++) {
        (void)snprintf(site.hash + 2 * i, 3, "%02x", sum[i]);
    }
    return 0;
}

static int end(void **state)
{
    char command[200];

    (void)state;
    (void)snprintf(command, sizeof command,
                   "rm -rf " VOLUME "/replicas/%s; rmdir " VOLUME "/replicas 2>/dev/null || true", site.name);
    return run_shell_command(command);
}

static struct json_object *show_vm(void)
{
    struct json_object *vm = json_object_new_object(), *replica = json_object_new_object();
    char xml[1000];

    (void)snprintf(
        xml, sizeof xml,
        "<domain type='kvm'><name>web1</name><uuid>" UUID
        "</uuid><devices><disk type='file' device='disk'><source file='%s'/><target dev='vda'/></disk>"
        "</devices></domain>",
        site.disk);
    put_text(vm, "uuid", UUID);
    put_text(vm, "state", "stopped");
    put_text(vm, "xml", xml);
    put_text(replica, "site", site.name);
    put_text(replica, "state", "taken-over");
    put_bool(replica, "planned", true);
    (void)json_object_object_add(vm, "replica", replica);
    return vm;
}

static int call(void *ctx, const char *command, struct json_object *args, struct json_object **result,
                struct err *e)
{
    (void)ctx;
    (void)e;
    if (strcmp(command, "replica pair") == 0) {
        assert_string_equal(message_get_text(args, "site"), site.name);
        (void)snprintf(site.peer, sizeof site.peer, "%s", message_get_text(args, "peer"));
        site.hash[0] = '\0';
        site.pairs++;
        *result = json_object_new_object();
    } else if (strcmp(command, "vm show") == 0) {
        json_object_put(args);
        *result = site.disk != NULL ? show_vm() : NULL;
        return site.disk != NULL ? RC_OK : err_set(e, RC_NOT_FOUND, "there is no VM 'web1'");
    } else if (strcmp(command, "vm remove") == 0) {
        site.removed++;
        *result = json_object_new_object();
    } else {
        struct json_object *list = json_object_new_array(), *one = json_object_new_object();

        assert_string_equal(command, "replica work");
        put_text(one, "name", site.name);
        put_text(one, "peer", site.peer);
        put_text(one, "secret_hash", site.hash);
        put_text(one, "folder", VOLUME);
        if (site.accepted) {
            (void)json_object_array_add(list, json_object_get(one));
        }
        json_object_put(one);
        *result = json_object_new_object();
        (void)json_object_object_add(*result, "sites", list);
    }
    json_object_put(args);
    return RC_OK;
}

/* ---- Berlin answers ---- */

struct server {
    int listener, port, rc;
    volatile int line; /* the present one */
    unsigned lines;    /* that it is to serve */
    struct err e;
    pthread_t thread;
};

static void *serve(void *arg)
{
    struct server *s = arg;
    const struct daemon daemon = {call, NULL};

    for (unsigned i = 0; i < s->lines; i++) {
        s->e = (struct err)ERR_INIT;
        s->line = accept(s->listener, NULL, NULL);
        s->rc = receive_serve_site_connection(s->line, &daemon, berlin, &s->e);
    }
    return NULL;
}

static void begin_server(struct server *s)
{
    s->listener = listen_somewhere(&s->port);
    assert_int_equal(pthread_create(&s->thread, NULL, serve, s), 0);
}

static void end_server(struct server *s)
{
    (void)pthread_join(s->thread, NULL);
    (void)close(s->listener);
}

/* ---- Paris asks ---- */

struct source {
    struct work work;
    struct work_vm vm;
    struct sender to;
};

static void begin_source(struct source *s, int port, const char *secret)
{
    memset(s, 0, sizeof *s);
    s->work.sites = 1;
    (void)snprintf(s->work.site[0].name, NAME_SIZE, "berlin");
    (void)snprintf(s->work.site[0].addresses, 40, "127.0.0.1:%d", port);
    (void)snprintf(s->work.site[0].peer, WIRE_FINGERPRINT, "%s", berlin_ca);
    (void)snprintf(s->work.site[0].secret, WORK_SECRET, "%s", secret);
    s->vm = (struct work_vm){.name = "web1", .uuid = UUID, .site = "berlin", .points = 3};
    send_init_sender(&s->to, &s->work, &s->vm, paris);
}

/* A delta with nearly SIZE bytes that nothing makes smaller. */
static FILE *make_delta(struct delta_head *head, uint64_t base, uint64_t point)
{
    static uint8_t data[SIZE];
    struct delta_writer *w = NULL;
    struct err e = ERR_INIT;
    FILE *f = tmpfile();

    assert_non_null(f);
    *head = (struct delta_head){.point = point, .base = base, .time_ms = 1000, .disks = 1};
    head->disk[0] = (struct delta_disk){"vda", SIZE};
    (void)snprintf(head->xml, sizeof head->xml, "%s", XML);
    assert_int_equal(gnutls_rnd(GNUTLS_RND_NONCE, data, sizeof data), 0);
    assert_int_equal(delta_open_writer(&w, fileno(f), head, &e), RC_OK);
    for (uint32_t at = 0; at < SIZE; at += DELTA_BLOCK) {
        assert_int_equal(delta_write_block(w, 0, at, data + at, DELTA_BLOCK, &e), RC_OK);
    }
    assert_int_equal(delta_finish_writer(w, true, &e), RC_OK);
    return f;
}

static int64_t now_ms(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* ---- tests ---- */

static void a_key_for_pairing_two_sites_works_only_once(void **state)
{
    struct server s = {.lines = 4};
    struct err e = ERR_INIT;
    struct source paris_host;
    struct replica_state there;

    (void)state;
    begin_server(&s);
    begin_source(&paris_host, s.port, "");
    assert_int_equal(send_replica_state_request(&paris_host.to, &there, &e), RC_DENIED);
    assert_non_null(strstr(e.msg, "has not authorized this cluster"));
    send_close_connection(&paris_host.to);

    begin_source(&paris_host, s.port, SECRET);
    assert_int_equal(send_replica_state_request(&paris_host.to, &there, &e), RC_OK);
    assert_false(there.there);
    assert_true(paris_host.to.paired);
    assert_string_equal(site.peer, paris_ca);
    assert_int_equal(site.pairs, 1);
    send_close_connection(&paris_host.to);

    /* From now on its certificate is enough, … */
    begin_source(&paris_host, s.port, "");
    assert_int_equal(send_replica_state_request(&paris_host.to, &there, &e), RC_OK);
    send_close_connection(&paris_host.to);

    /* … and who finds the key has nothing of it. */
    (void)snprintf(site.peer, sizeof site.peer, "%s", berlin_ca);
    begin_source(&paris_host, s.port, SECRET);
    assert_int_equal(send_replica_state_request(&paris_host.to, &there, &e), RC_DENIED);
    send_close_connection(&paris_host.to);
    end_server(&s);
    assert_int_equal(site.pairs, 1);
}

static void a_delta_is_accepted_only_if_it_is_based_on_the_replicas_current_state(void **state)
{
    struct server s = {.lines = 1};
    struct block_sum sum[SIZE / DELTA_BLOCK + 1];
    struct delta_head head;
    struct err e = ERR_INIT;
    struct source p;
    struct replica_state there;
    FILE *f = make_delta(&head, 0, 1);

    (void)state;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    assert_int_equal(send_delta(&p.to, fileno(f), &head, NULL, NULL, &e), RC_OK);
    /* Its "done" may get lost. */
    assert_int_equal(send_delta(&p.to, fileno(f), &head, NULL, NULL, &e), RC_OK);
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    assert_true(there.there);
    assert_false(there.taken_over);
    assert_int_equal(there.newest, 1);
    assert_int_equal(send_block_checksums_request(&p.to, "vda", 0, SIZE / DELTA_BLOCK + 1, sum, &e), RC_OK);
    assert_true(sum[0].lo != 0 && sum[SIZE / DELTA_BLOCK - 1].lo != 0);
    assert_true(sum[SIZE / DELTA_BLOCK].lo == 0 && sum[SIZE / DELTA_BLOCK].hi == 0);
    (void)fclose(f);

    /* What does not fit is refused, and the line goes on. */
    f = make_delta(&head, 7, 8);
    assert_int_equal(send_delta(&p.to, fileno(f), &head, NULL, NULL, &e), RC_REFUSED);
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    (void)fclose(f);
    send_close_connection(&p.to);
    end_server(&s);
    assert_int_equal(s.rc, RC_OK);
}

/* The status includes the unsent bytes, the guest's failover address and the boot test's result. */
static void the_primary_and_replica_sites_exchange_a_vms_replication_status(void **state)
{
    struct boot_test_result proof = {.proven_ms = 7000, .error = "it does not start"};
    struct server s = {.lines = 1};
    struct delta_head head;
    struct err e = ERR_INIT;
    struct source_report word;
    struct source p;
    struct replica_state there;
    char folder[300];
    FILE *f = make_delta(&head, 0, 1);

    (void)state;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    (void)snprintf(p.vm.address, sizeof p.vm.address, "10.2.0.15/24");
    (void)snprintf(folder, sizeof folder, VOLUME "/replicas/%s/web1-" UUID, site.name);
    assert_int_equal(send_delta(&p.to, fileno(f), &head, NULL, NULL, &e), RC_OK);
    boot_test_result_write(&proof, folder);
    p.to.pending = 4096;
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    assert_int_equal(there.proven_ms, 7000);
    assert_string_equal(there.unproven, "it does not start");

    p.to.pending = -1; /* it has not counted again */
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    primary_site_report_read(&word, folder);
    assert_int_equal(word.pending_bytes, 4096);
    assert_int_equal(word.since_ms, head.time_ms);
    assert_true(word.heard_ms > 0);
    assert_string_equal(word.address, "10.2.0.15/24");
    (void)fclose(f);
    send_close_connection(&p.to);
    end_server(&s);
}

static void note_first(void *ctx, uint64_t bytes)
{
    uint64_t *first = ctx;

    *first = *first != 0 ? *first : bytes;
}

/* The connection breaks after 600 KB, and the second attempt sends only the rest. */
static void an_interrupted_delta_transfer_resumes_where_it_stopped(void **state)
{
    struct server s = {.lines = 2};
    struct relay r = {.harm = CUTS, .after = 600000, .piece = 20000};
    struct delta_head head;
    struct err e = ERR_INIT;
    uint64_t first = 0;
    struct source p;
    struct replica_state there;
    FILE *f = make_delta(&head, 0, 1);

    (void)state;
    begin_server(&s);
    begin_relay(&r, s.port);
    begin_source(&p, r.port, SECRET);
    assert_int_equal(send_delta(&p.to, fileno(f), &head, NULL, NULL, &e), RC_UNREACHABLE);
    send_close_connection(&p.to);
    end_relay(&r);

    begin_source(&p, s.port, "");
    assert_int_equal(send_delta(&p.to, fileno(f), &head, note_first, &first, &e), RC_OK);
    assert_true(first > 300000); /* after its first piece */
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    assert_int_equal(there.newest, 1);
    send_close_connection(&p.to);
    end_server(&s);
    (void)fclose(f);
}

static void a_delta_transfer_obeys_the_bandwidth_limit(void **state)
{
    struct server s = {.lines = 1};
    struct delta_head head;
    struct err e = ERR_INIT;
    struct source p;
    FILE *f = make_delta(&head, 0, 1);
    int64_t begun;

    (void)state;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    p.vm.limit = SIZE;
    begun = now_ms();
    assert_int_equal(send_delta(&p.to, fileno(f), &head, NULL, NULL, &e), RC_OK);
    assert_true(now_ms() - begun >= 950);
    send_close_connection(&p.to);
    end_server(&s);
    (void)fclose(f);
}

static void requests_from_a_site_are_denied_after_its_pairing_is_removed(void **state)
{
    struct server s = {.lines = 2};
    struct err e = ERR_INIT;
    struct source p;
    struct replica_state there;

    (void)state;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    send_close_connection(&p.to);
    site.accepted = false;
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_DENIED);
    send_close_connection(&p.to);
    end_server(&s);
}

/* Each address is tried, and the error lists why each has failed. */
static void connecting_to_a_site_succeeds_if_any_of_its_addresses_is_reachable(void **state)
{
    struct server s = {.lines = 2};
    struct err e = ERR_INIT;
    struct source p;
    struct replica_state there;
    int port, closed = listen_somewhere(&port);

    (void)state;
    (void)close(closed);
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    for (unsigned first = 0; first < 2; first++) {
        (void)snprintf(p.work.site[0].addresses, 100, "127.0.0.1:%d,127.0.0.1:%d", first ? port : s.port,
                       first ? s.port : port);
        assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
        send_close_connection(&p.to);
    }
    end_server(&s);
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_UNREACHABLE);
    assert_non_null(strstr(e.msg, "Connection refused; 127.0.0.1:"));
    (void)snprintf(p.work.site[0].addresses, 100, "[::1]x");
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_UNREACHABLE);
    assert_non_null(strstr(e.msg, "invalid address"));
}

/* What a site of another version says first. */
static int greet(int port, const char *type, unsigned oldest, struct err *e)
{
    struct json_object *m = message_new(type);
    struct wire *w = NULL;
    char address[40];
    int rc;

    (void)snprintf(address, sizeof address, "127.0.0.1:%d", port);
    assert_int_equal(wire_connect(&w, paris, address, berlin_ca, 5000, e), RC_OK);
    message_put_number(m, "version", 99);
    message_put_number(m, "oldest", oldest);
    put_text(m, "secret", SECRET);
    assert_int_equal(wire_send(w, m, NULL, e), RC_OK);
    m = NULL;
    assert_int_equal(wire_receive(w, &m, NULL, NULL, 5000, e), RC_OK);
    rc = message_extract_error(m, e);
    json_object_put(m);
    wire_close(w);
    return rc;
}

static void an_unknown_protocol_version_is_refused(void **state)
{
    struct server s = {.lines = 3};
    struct err e = ERR_INIT;

    (void)state;
    begin_server(&s);
    assert_int_equal(greet(s.port, "hello", WIRE_VERSION, &e), RC_OK);
    assert_int_equal(greet(s.port, "hello", WIRE_VERSION + 1, &e), RC_REFUSED);
    assert_non_null(strstr(e.hint, "upgrade the site with the older version"));
    assert_int_equal(greet(s.port, "state", WIRE_VERSION, &e), RC_BAD_INPUT);
    end_server(&s);
}

/* ---- a planned switch (H1) ---- */

#define HASTE 5 /* so much faster than the clock a wish lives and dies here */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
int __real_nanosleep(const struct timespec *t, struct timespec *left);
int __wrap_nanosleep(const struct timespec *t, struct timespec *left);

int __wrap_nanosleep(const struct timespec *t, struct timespec *left)
{
    long ms = (t->tv_sec * 1000 + t->tv_nsec / 1000000) / HASTE;
    const struct timespec less = {ms / 1000, ms % 1000 * 1000000};

    return __real_nanosleep(&less, left);
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* Berlin's operator waits for the VM. */
struct command {
    char site[300], folder[400];
    struct failover_request wish;
    const struct server *server;
    volatile bool waits;
    pthread_t thread;
};

static void *wait_for_it(void *arg)
{
    struct command *c = arg;

    while (c->waits) {
        (void)failover_request_write_heartbeat(c->site, &c->wish, NULL);
        (void)usleep(100000 / HASTE);
    }
    return NULL;
}

static void begin_command(struct command *c)
{
    struct err e = ERR_INIT;
    struct store s;

    (void)snprintf(c->site, sizeof c->site, VOLUME "/replicas/%s", site.name);
    (void)snprintf(c->folder, sizeof c->folder, "%s/web1-" UUID, c->site);
    assert_int_equal(store_open(&s, c->folder, false, &e), RC_OK);
    assert_int_equal(store_request_failover(&s, &e), RC_OK);
    c->wish = (struct failover_request){.uuid = UUID, .number = s.wish};
    store_close(&s);
    c->waits = true;
    assert_int_equal(pthread_create(&c->thread, NULL, wait_for_it, c), 0);
}

static void end_command(struct command *c)
{
    c->waits = false;
    (void)pthread_join(c->thread, NULL);
}

static void send_first(struct source *p)
{
    struct delta_head head;
    struct err e = ERR_INIT;
    FILE *f = make_delta(&head, 0, 1);

    assert_int_equal(send_delta(&p->to, fileno(f), &head, NULL, NULL, &e), RC_OK);
    (void)fclose(f);
}

static void take_it(const char *folder)
{
    struct err e = ERR_INIT;
    char *xml = NULL;
    struct store s;

    assert_int_equal(store_open(&s, folder, false, &e), RC_OK);
    assert_int_equal(store_fail_over_to_point(&s, 0, &xml, &e), RC_OK);
    store_close(&s);
    free(xml);
}

/* The source's clusterd: it refuses, or the VM is handed over. */
static struct {
    int rc;
    unsigned asked;
} own;

static int own_clusterd(void *ctx, const char *command, struct json_object *args, struct json_object **result,
                        struct err *e)
{
    (void)ctx;
    assert_string_equal(command, "replica give");
    assert_string_equal(message_get_text(args, "uuid"), UUID);
    assert_string_equal(message_get_text(args, "site"), "berlin");
    assert_true(message_get_number(args, "wish") != 0);
    json_object_put(args);
    own.asked++;
    *result = NULL;
    return own.rc == RC_OK ? RC_OK : err_set(e, own.rc, "VM 'web1' is busy");
}

static void one_failover_command_at_the_replica_site_makes_the_primary_hand_over_a_vm(void **state)
{
    struct server s = {.lines = 1};
    struct err e = ERR_INIT;
    struct command c;
    enum failover_outcome said;
    struct source p;
    struct failover_request wish[FAILOVER_REQUESTS_MAX];
    unsigned n = 0;

    (void)state;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    send_first(&p);
    begin_command(&c);
    assert_int_equal(send_failover_poll(&p.to, false, wish, &n, &e), RC_OK);
    assert_int_equal(n, 1);
    assert_string_equal(wish[0].uuid, UUID);
    assert_int_equal(wish[0].number, c.wish.number);

    p.vm.wish = wish[0].number;
    p.vm.asked = 7;
    p.vm.busy = true;
    assert_int_equal(switchover_report_failover_progress(&p.to, false, &said, &e), RC_OK);
    assert_int_equal(said, OUTCOME_OPEN);
    p.vm.busy = false;
    p.vm.off = true;
    assert_int_equal(switchover_report_failover_progress(&p.to, true, &said, &e), RC_OK);
    assert_int_equal(said, OUTCOME_OPEN);
    take_it(c.folder);
    end_command(&c);
    assert_int_equal(switchover_report_failover_progress(&p.to, true, &said, &e), RC_OK);
    assert_int_equal(said, OUTCOME_TAKEN_OVER);
    send_close_connection(&p.to);
    end_server(&s);
}

/* Otherwise the VM would stay off at both sites. */
static void a_site_failover_is_cancelled_if_the_command_that_requested_it_exits_early(void **state)
{
    struct server s = {.lines = 1};
    struct err e = ERR_INIT;
    struct command c;
    enum failover_outcome said;
    struct source p;

    (void)state;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    send_first(&p);
    begin_command(&c);
    p.vm.wish = c.wish.number;
    p.vm.off = true;
    assert_int_equal(switchover_report_failover_progress(&p.to, true, &said, &e), RC_OK);
    assert_int_equal(said, OUTCOME_OPEN);
    end_command(&c);
    assert_int_equal(switchover_report_failover_progress(&p.to, true, &said, &e), RC_OK);
    assert_int_equal(said, OUTCOME_CANCELLED);
    send_close_connection(&p.to);
    end_server(&s);
}

static void *end_line(void *arg)
{
    struct command *c = arg;
    char said[FAILOVER_STATUS_SIZE] = "";

    while (strstr(said, "is busy") == NULL) {
        (void)usleep(50000);
        (void)failover_request_read_status(c->site, UUID, said);
    }
    (void)shutdown(c->server->listener, SHUT_RDWR); /* Berlin is gone: that ends the listening, too */
    (void)shutdown(c->server->line, SHUT_RDWR);
    return NULL;
}

static void a_failover_request_that_the_primary_site_refuses_is_cancelled(void **state)
{
    const struct daemon daemon = {own_clusterd, NULL};
    struct server s = {.lines = 1};
    struct err e = ERR_INIT;
    struct command c;
    struct source p;
    struct store now;
    pthread_t thread;

    (void)state;
    own.rc = RC_REFUSED;
    own.asked = 0;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    send_first(&p);
    begin_command(&c);
    c.server = &s;
    assert_int_equal(pthread_create(&thread, NULL, end_line, &c), 0);
    assert_int_equal(switchover_poll_failover_requests(&p.to, &daemon, &e), RC_UNREACHABLE);
    (void)pthread_join(thread, NULL);
    send_close_connection(&p.to);
    end_server(&s); /* it has called the wish off by then */
    end_command(&c);
    assert_int_equal(own.asked, 1);
    assert_int_equal(store_open_readonly(&now, c.folder, &e), RC_OK);
    assert_int_equal(now.wanted, WANTED_NOT);
    store_close(&now);
}

static void *end_line_once_marked(void *arg)
{
    struct command *c = arg;

    for (int i = 0; i < 400 && !failover_request_is_marked_no_quorum(c->site, UUID); i++) {
        (void)usleep(50000);
    }
    (void)shutdown(c->server->listener, SHUT_RDWR);
    (void)shutdown(c->server->line, SHUT_RDWR);
    return NULL;
}

/* K4: the request stays pending, because other nodes of the primary site might have quorum. */
static void a_site_failover_stays_pending_if_a_node_at_the_primary_site_lacks_quorum(void **state)
{
    const struct daemon daemon = {own_clusterd, NULL};
    struct server s = {.lines = 1};
    struct err e = ERR_INIT;
    struct command c;
    struct source p;
    struct store now;
    pthread_t thread;

    (void)state;
    own.rc = RC_NO_QUORUM;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    send_first(&p);
    begin_command(&c);
    c.server = &s;
    assert_int_equal(pthread_create(&thread, NULL, end_line_once_marked, &c), 0);
    assert_int_equal(switchover_poll_failover_requests(&p.to, &daemon, &e), RC_UNREACHABLE);
    (void)pthread_join(thread, NULL);
    send_close_connection(&p.to);
    end_server(&s);
    end_command(&c);
    assert_true(failover_request_is_marked_no_quorum(c.site, UUID));
    assert_int_equal(store_open_readonly(&now, c.folder, &e), RC_OK);
    assert_int_equal(now.wanted, WANTED);
    store_close(&now);
}

/* The first copy is compared with the disks that this site kept when it handed the VM over. */
static void reverse_replication_starts_from_the_disks_left_at_the_former_primary_site(void **state)
{
    static uint8_t data[SIZE];
    char disk[] = VOLUME "/test_line_disk.XXXXXX";
    int fd = mkstemp(disk);
    struct server s = {.lines = 1};
    struct err e = ERR_INIT;
    struct block_sum sum, first;
    struct source p;
    struct replica_state there;
    char folder[400];

    (void)state;
    assert_int_equal(gnutls_rnd(GNUTLS_RND_NONCE, data, sizeof data), 0);
    assert_int_equal(write(fd, data, sizeof data), sizeof data);
    (void)close(fd);
    site.disk = disk;
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    while (send_replica_state_request(&p.to, &there, &e) == RC_BUSY) { /* the disks are being copied */
        (void)usleep(100000);
    }
    assert_true(there.there && !there.taken_over && there.newest == 0 && there.coming != 0);
    first = compute_block_checksum(data, DELTA_BLOCK);
    assert_int_equal(send_block_checksums_request(&p.to, "vda", 0, 1, &sum, &e), RC_OK);
    assert_true(sum.lo == first.lo && sum.hi == first.hi);
    assert_int_equal(site.removed, 0);
    (void)unlink(disk);
    send_close_connection(&p.to);
    end_server(&s);

    /* Where it ran from the replica's own images, these are received again. */
    assert_int_equal(end(NULL), 0);
    assert_int_equal(begin(NULL), 0);
    s = (struct server){.lines = 1};
    begin_server(&s);
    begin_source(&p, s.port, SECRET);
    send_first(&p);
    (void)snprintf(folder, sizeof folder, VOLUME "/replicas/%s/web1-" UUID, site.name);
    take_it(folder);
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    assert_true(there.taken_over);
    site.disk = disk;
    assert_int_equal(send_replica_state_request(&p.to, &there, &e), RC_OK);
    assert_true(there.there && !there.taken_over && there.coming != 0);
    assert_int_equal(site.removed, 1);
    send_close_connection(&p.to);
    end_server(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_key_for_pairing_two_sites_works_only_once, begin, end),
        cmocka_unit_test_setup_teardown(a_delta_is_accepted_only_if_it_is_based_on_the_replicas_current_state,
                                        begin, end),
        cmocka_unit_test_setup_teardown(the_primary_and_replica_sites_exchange_a_vms_replication_status,
                                        begin, end),
        cmocka_unit_test_setup_teardown(an_interrupted_delta_transfer_resumes_where_it_stopped, begin, end),
        cmocka_unit_test_setup_teardown(a_delta_transfer_obeys_the_bandwidth_limit, begin, end),
        cmocka_unit_test_setup_teardown(requests_from_a_site_are_denied_after_its_pairing_is_removed, begin,
                                        end),
        cmocka_unit_test_setup_teardown(connecting_to_a_site_succeeds_if_any_of_its_addresses_is_reachable,
                                        begin, end),
        cmocka_unit_test_setup_teardown(an_unknown_protocol_version_is_refused, begin, end),
        cmocka_unit_test_setup_teardown(
            one_failover_command_at_the_replica_site_makes_the_primary_hand_over_a_vm, begin, end),
        cmocka_unit_test_setup_teardown(
            a_site_failover_is_cancelled_if_the_command_that_requested_it_exits_early, begin, end),
        cmocka_unit_test_setup_teardown(a_failover_request_that_the_primary_site_refuses_is_cancelled, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_site_failover_stays_pending_if_a_node_at_the_primary_site_lacks_quorum, begin, end),
        cmocka_unit_test_setup_teardown(
            reverse_replication_starts_from_the_disks_left_at_the_former_primary_site, begin, end),
    };

    return cmocka_run_group_tests(tests, make_sites, remove_sites);
}
