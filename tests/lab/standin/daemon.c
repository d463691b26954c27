/* lab-libvirtd: replaces libvirtd on a stand-in host. It answers library.c, one thread for each connection.
 */
#include "daemon.h"

#define IO_ERRORS_DIR "/run/lab/stand-in/io-errors"

#include <errno.h>
#include <libxml/parser.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/cleanup.h"

GMutex big_lock;

/* Takes the text. NULL fails with the given error. */
static bool reply_text(struct request *r, char *text, int code, const char *message)
{
    if (text == NULL) {
        return FAIL(r->error, code, "%s", message);
    }
    message_add(&r->out, text);
    g_free(text);
    return true;
}

static bool reply_file(struct request *r, const char *name)
{
    g_autofree char *path = g_build_filename(RECORDED_DIR, name, NULL);
    char *text = NULL;

    (void)g_file_get_contents(path, &text, NULL, NULL);
    return reply_text(r, text, VIR_ERR_INTERNAL_ERROR, "internal error: this answer was not recorded");
}

static bool get_version(struct request *r)
{
    return reply_file(r, "version");
}

static bool get_recorded(struct request *r)
{
    return reply_file(r, message_next(&r->in));
}

static bool get_cpu_features(struct request *r)
{
    return reply_text(r, definition_cpu_features(message_next(&r->in)), VIR_ERR_INTERNAL_ERROR,
                      "internal error: Unknown CPU model");
}

static void add_identity(struct message *m, const struct domain *d)
{
    message_add(m, d->uuid);
    message_add(m, d->name);
    message_add_number(m, d->id);
}

static void add_state(struct message *m, const struct domain *d)
{
    message_add_number(m, (unsigned)d->state);
    message_add_number(m, (unsigned)d->reason);
}

static bool list(struct request *r)
{
    GHashTableIter each;
    void *d;

    message_add_number(&r->out, g_hash_table_size(domains));
    for (g_hash_table_iter_init(&each, domains); g_hash_table_iter_next(&each, NULL, &d);) {
        add_identity(&r->out, d);
        add_state(&r->out, d);
    }
    return true;
}

static bool lookup(struct request *r)
{
    add_identity(&r->out, r->domain);
    return true;
}

static bool create(struct request *r)
{
    r->domain = domain_start(message_next(&r->in), false, r->error);
    return r->domain != NULL && lookup(r);
}

static bool get_state(struct request *r)
{
    add_state(&r->out, r->domain);
    return true;
}

static bool get_xml(struct request *r)
{
    message_add(&r->out, r->domain->xml);
    return true;
}

static bool get_memory(struct request *r)
{
    message_add_number(&r->out, r->domain->memory_kib);
    return true;
}

static bool get_metadata(struct request *r)
{
    return reply_text(r, definition_get_metadata(r->domain, message_next(&r->in)), VIR_ERR_NO_DOMAIN_METADATA,
                      "metadata not found: Requested metadata element is not present");
}

static bool set_metadata(struct request *r)
{
    const char *uri = message_next(&r->in), *element = message_next(&r->in);

    definition_set_metadata(r->domain, uri, element, message_next(&r->in));
    domain_save(r->domain);
    return true;
}

static bool destroy(struct request *r)
{
    domain_end(r->domain, "destroyed");
    return true;
}

/* A running guest obeys at once. */
static bool shut_down(struct request *r)
{
    if (r->domain->state != VIR_DOMAIN_RUNNING) {
        return FAIL(r->error, VIR_ERR_OPERATION_INVALID,
                    "Requested operation is not valid: domain is not running");
    }
    domain_end(r->domain, "shutdown");
    return true;
}

static bool suspend(struct request *r)
{
    if (r->domain->state == VIR_DOMAIN_RUNNING) {
        domain_pause(r->domain, VIR_DOMAIN_PAUSED_USER);
    }
    return true;
}

static bool resume(struct request *r)
{
    if (r->domain->state == VIR_DOMAIN_RUNNING) {
        return FAIL(r->error, VIR_ERR_OPERATION_INVALID,
                    "Requested operation is not valid: domain is already running");
    }
    return domain_run(r->domain, VIR_DOMAIN_RUNNING_UNPAUSED, r->error);
}

static bool abort_job(struct request *r)
{
    r->domain->job.aborted = r->domain->job.operation != 0;
    return r->domain->job.aborted || FAIL(r->error, VIR_ERR_OPERATION_INVALID,
                                          "Requested operation is not valid: no job is active on the domain");
}

static bool set_max_downtime(struct request *r)
{
    r->domain->max_downtime_ms = message_next_number(&r->in);
    return true;
}

static bool set_max_speed(struct request *r)
{
    r->domain->max_speed_mib = message_next_number(&r->in);
    return true;
}

static const struct verb {
    const char *name;
    bool has_domain;
    bool (*run)(struct request *r);
} verbs[] = {
    {"version", false, get_version},
    {"recorded", false, get_recorded},
    {"cpu-features", false, get_cpu_features},
    {"list", false, list},
    {"create", false, create},
    {"prepare", false, migration_prepare},
    {"lookup", true, lookup},
    {"state", true, get_state},
    {"xml", true, get_xml},
    {"memory", true, get_memory},
    {"get-metadata", true, get_metadata},
    {"set-metadata", true, set_metadata},
    {"destroy", true, destroy},
    {"shutdown", true, shut_down},
    {"suspend", true, suspend},
    {"resume", true, resume},
    {"migrate", true, migration_send},
    {"finish", true, migration_finish},
    {"job", true, migration_statistics},
    {"abort", true, abort_job},
    {"max-downtime", true, set_max_downtime},
    {"max-speed", true, set_max_speed},
};

static bool find_domain(struct request *r)
{
    const char *uuid = message_next(&r->in);
    struct domain *d = g_hash_table_lookup(domains, uuid);

    if (d == NULL) {
        return FAIL(r->error, VIR_ERR_NO_DOMAIN, "Domain not found: no domain with matching uuid '%s'", uuid);
    }
    r->domain = g_rc_box_acquire(d);
    return true;
}

/* A test creates io-errors/NAME while the guest's writes fail. */
static void pause_on_io_error(void *uuid, void *domain, void *unused)
{
    struct domain *d = domain;
    g_autofree char *path = g_build_filename(IO_ERRORS_DIR, d->name, NULL);

    (void)uuid;
    (void)unused;
    if (d->state == VIR_DOMAIN_RUNNING && g_file_test(path, G_FILE_TEST_EXISTS)) {
        domain_pause(d, VIR_DOMAIN_PAUSED_IOERROR);
    }
}

static bool dispatch(struct request *r)
{
    const char *name = message_next(&r->in);

    if (g_file_test(IO_ERRORS_DIR, G_FILE_TEST_IS_DIR)) {
        g_hash_table_foreach(domains, pause_on_io_error, NULL);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(verbs); i++) {
        if (strcmp(verbs[i].name, name) == 0) {
            return (!verbs[i].has_domain || find_domain(r)) && verbs[i].run(r);
        }
    }
    return FAIL(r->error, VIR_ERR_NO_SUPPORT, "unknown request '%s'", name);
}

static void serve(void *connection, void *unused)
{
    GError *error = NULL;
    struct request r = {.fd = GPOINTER_TO_INT(connection), .error = &error};

    (void)unused;
    while (wire_receive(r.fd, &r.in)) {
        message_add_number(&r.out, VIR_ERR_OK);
        g_mutex_lock(&big_lock);
        if (!dispatch(&r)) {
            message_clear(&r.out);
            message_add_number(&r.out, (unsigned)error->code);
            message_add(&r.out, error->message);
            g_clear_error(&error);
        }
        domain_release(g_steal_pointer(&r.domain));
        g_mutex_unlock(&big_lock);
        (void)wire_send(r.fd, &r.out);
        message_clear(&r.out);
    }
    if (r.incoming != NULL) {
        g_mutex_lock(&big_lock);
        domain_end(r.incoming, "failed");
        domain_release(r.incoming);
        g_mutex_unlock(&big_lock);
    }
    message_clear(&r.in);
    (void)close(r.fd);
}

static void *accept_connections(void *listener)
{
    GThreadPool *pool = g_thread_pool_new(serve, NULL, -1, false, NULL);

    for (int fd;
         (fd = accept4(GPOINTER_TO_INT(listener), NULL, NULL, SOCK_CLOEXEC)) >= 0 || errno != EBADF;) {
        if (fd >= 0) {
            (void)g_thread_pool_push(pool, GINT_TO_POINTER(fd), NULL);
        }
    }
    return NULL;
}

static void listen_on(const struct sockaddr *address, socklen_t size)
{
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) < 0 ||
        bind(fd, address, size) < 0 || listen(fd, SOMAXCONN) < 0) {
        g_error("cannot listen: %s", g_strerror(errno));
    }
    g_thread_unref(g_thread_new("listener", accept_connections, GINT_TO_POINTER(fd)));
}

static void notify_ready(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const char *path = getenv("NOTIFY_SOCKET");

    (void)g_strlcpy(address.sun_path, path != NULL ? path : "", sizeof address.sun_path);
    (void)sendto(fd, "READY=1", strlen("READY=1"), 0, (struct sockaddr *)&address, sizeof address);
}

int main(void)
{
    const struct sockaddr_un local = {.sun_family = AF_UNIX, .sun_path = WIRE_SOCKET};
    const struct sockaddr_in remote = {.sin_family = AF_INET,
                                       .sin_port = htons((uint16_t)strtoul(WIRE_PORT, NULL, 10))};
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0) { /* each VM takes one */
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
    xmlInitParser();
    domains_init();
    (void)unlink(WIRE_SOCKET);
    listen_on((const struct sockaddr *)&local, sizeof local);
    listen_on((const struct sockaddr *)&remote, sizeof remote);
    notify_ready();
    domains_watch();
}
