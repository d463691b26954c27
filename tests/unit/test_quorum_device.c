/*
 * clusterd acts as a corosync quorum device, so that corosync counts the vote of the witness (a shared
 * tie-breaker disk). These tests check how clusterd edits the device section of corosync.conf, and how it
 * reports the vote. A mock replaces the votequorum library. See rule A12 in docs/dev/rules.md.
 */
#include "adapters/corosync/device_section.h"
#include "adapters/corosync/nodelist.h"
#include "adapters/corosync/quorum_device.h"
#include "common/rc.h"

#include <corosync/votequorum.h>
#include <glib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cmocka.h>

/* ---- the section ---- */

#define OURS "  device {\n    model: clusterd\n    votes: 1\n    timeout: 5000\n    sync_timeout: 1000\n  }\n"
#define NET  "  device {\n    model: net\n    net {\n      host: arbiter\n    }\n  }\n"
#define HEAD "totem {\n  version: 2\n}\nquorum {\n  provider: corosync_votequorum\n"
#define TAIL "}\nnodelist {\n}\n"

static int edit(const char *before, bool wanted, char *after, size_t size)
{
    struct buf b = BUF_INIT;
    struct err err = ERR_INIT;
    int rc = device_section_set_disk_witness(before, wanted, &b, &err);

    (void)snprintf(after, size, "%.*s", (int)b.len, (const char *)b.data);
    assert_true(rc == 0 || err.msg[0] != '\0');
    buf_fini(&b);
    return rc;
}

static void becomes(const char *before, bool wanted, const char *expected)
{
    char after[1024];

    assert_int_equal(edit(before, wanted, after, sizeof after), 0);
    assert_string_equal(after, expected);
}

static void the_witness_device_section_is_added_to_and_removed_from_corosync_conf(void **state)
{
    (void)state;
    becomes(HEAD TAIL, true, HEAD OURS TAIL);
    becomes(HEAD OURS TAIL, true, HEAD OURS TAIL);
    becomes(HEAD OURS TAIL, false, HEAD TAIL);
    becomes(HEAD TAIL, false, HEAD TAIL);
    /* an operator has given it more time */
    becomes(HEAD "  device {\n    timeout: 9000\n    model:clusterd\n  }\n" TAIL, true,
            HEAD "  device {\n    timeout: 9000\n    model:clusterd\n  }\n" TAIL);
    becomes("nodelist {\n}\n", false, "nodelist {\n}\n");
}

static void an_existing_qnetd_device_in_corosync_conf_is_never_replaced(void **state)
{
    char after[1024];

    (void)state;
    becomes(HEAD NET TAIL, false, HEAD NET TAIL);
    assert_int_equal(edit(HEAD NET TAIL, true, after, sizeof after), RC_REFUSED);
    assert_int_equal(edit("nodelist {\n}\n", true, after, sizeof after), RC_BAD_INPUT);
    assert_int_equal(edit("quorum {\n", false, after, sizeof after), RC_BAD_INPUT);
    assert_int_equal(edit("}\n", false, after, sizeof after), RC_BAD_INPUT);
}

/* ---- the device: a votequorum that has read its file or not ---- */

static struct {
    GMutex lock;
    votequorum_callbacks_t callbacks;
    void *ctx;
    int fd;
    bool runs, configured, registered;
    uint64_t ring;     /* the newest */
    uint64_t answered; /* the last one for which a vote was said */
    int vote;          /* the last; -1: none */
    unsigned says;
} corosync;

#define LOCKED(statement)                                                                                    \
    do {                                                                                                     \
        g_mutex_lock(&corosync.lock);                                                                        \
        statement;                                                                                           \
        g_mutex_unlock(&corosync.lock);                                                                      \
    } while (0)

/* NOLINTBEGIN(bugprone-reserved-identifier): the names that the linker wants (--wrap) */
cs_error_t __wrap_votequorum_initialize(votequorum_handle_t *h, votequorum_callbacks_t *callbacks);
cs_error_t __wrap_votequorum_finalize(votequorum_handle_t h);
cs_error_t __wrap_votequorum_context_set(votequorum_handle_t h, void *ctx);
cs_error_t __wrap_votequorum_context_get(votequorum_handle_t h, void **ctx);
cs_error_t __wrap_votequorum_trackstart(votequorum_handle_t h, uint64_t context, unsigned flags);
cs_error_t __wrap_votequorum_fd_get(votequorum_handle_t h, int *fd);
cs_error_t __wrap_votequorum_dispatch(votequorum_handle_t h, cs_dispatch_flags_t flags);
cs_error_t __wrap_votequorum_qdevice_register(votequorum_handle_t h, const char *name);
cs_error_t __wrap_votequorum_qdevice_unregister(votequorum_handle_t h, const char *name);
cs_error_t __wrap_votequorum_qdevice_poll(votequorum_handle_t h, const char *name, unsigned vote,
                                          votequorum_ring_id_t ring);
/* NOLINTEND(bugprone-reserved-identifier) */

cs_error_t __wrap_votequorum_initialize(votequorum_handle_t *h, votequorum_callbacks_t *callbacks)
{
    cs_error_t code;

    LOCKED(corosync.callbacks = *callbacks; *h = 1; code = corosync.runs ? CS_OK : CS_ERR_LIBRARY);
    return code;
}

cs_error_t __wrap_votequorum_finalize(votequorum_handle_t h)
{
    (void)h;
    return CS_OK;
}

cs_error_t __wrap_votequorum_context_set(votequorum_handle_t h, void *ctx)
{
    (void)h;
    corosync.ctx = ctx;
    return CS_OK;
}

cs_error_t __wrap_votequorum_context_get(votequorum_handle_t h, void **ctx)
{
    (void)h;
    *ctx = corosync.ctx;
    return CS_OK;
}

cs_error_t __wrap_votequorum_trackstart(votequorum_handle_t h, uint64_t context, unsigned flags)
{
    (void)h, (void)context, (void)flags;
    return eventfd_write(corosync.fd, 1) == 0 ? CS_OK : CS_ERR_LIBRARY;
}

cs_error_t __wrap_votequorum_fd_get(votequorum_handle_t h, int *fd)
{
    (void)h;
    *fd = corosync.fd;
    return CS_OK;
}

cs_error_t __wrap_votequorum_dispatch(votequorum_handle_t h, cs_dispatch_flags_t flags)
{
    votequorum_ring_id_t ring = {.nodeid = 1};
    eventfd_t n;
    bool runs;

    (void)flags;
    LOCKED(runs = corosync.runs; ring.seq = corosync.ring);
    if (runs && eventfd_read(corosync.fd, &n) == 0) {
        corosync.callbacks.votequorum_nodelist_notify_fn(h, 0, ring, 0, NULL);
    }
    return runs ? CS_OK : CS_ERR_LIBRARY;
}

cs_error_t __wrap_votequorum_qdevice_register(votequorum_handle_t h, const char *name)
{
    bool configured;

    (void)h;
    assert_string_equal(name, QUORUM_DEVICE);
    LOCKED(configured = corosync.configured; corosync.registered = configured);
    return configured ? CS_OK : CS_ERR_ACCESS;
}

cs_error_t __wrap_votequorum_qdevice_unregister(votequorum_handle_t h, const char *name)
{
    (void)h, (void)name;
    LOCKED(corosync.registered = false; corosync.vote = -1);
    return CS_OK;
}

cs_error_t __wrap_votequorum_qdevice_poll(votequorum_handle_t h, const char *name, unsigned vote,
                                          votequorum_ring_id_t ring)
{
    cs_error_t code = CS_OK;

    (void)h, (void)name;
    g_mutex_lock(&corosync.lock);
    if (!corosync.registered) {
        code = CS_ERR_NOT_EXIST;
    } else if (ring.seq != corosync.ring) {
        code = CS_ERR_MESSAGE_ERROR;
    } else {
        corosync.vote = (int)vote;
        corosync.answered = ring.seq;
        corosync.says++;
    }
    g_mutex_unlock(&corosync.lock);
    return code;
}

/* Within the time that it may take. */
#define COMES(condition)                                                                                     \
    do {                                                                                                     \
        bool so = false;                                                                                     \
                                                                                                             \
        for (int i = 0; i < 500 && !so; i++) {                                                               \
            g_usleep(10000);                                                                                 \
            LOCKED(so = (condition));                                                                        \
        }                                                                                                    \
        assert_true(so);                                                                                     \
    } while (0)

static void ring(uint64_t seq)
{
    LOCKED(corosync.ring = seq);
    assert_int_equal(eventfd_write(corosync.fd, 1), 0);
}

static int setup(void **state)
{
    corosync.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    corosync.runs = corosync.configured = true;
    corosync.registered = false;
    corosync.vote = -1;
    corosync.ring = 5;
    *state = quorum_device_new();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return close(corosync.fd);
}

static void the_witness_vote_is_sent_to_corosync_after_each_membership_change(void **state)
{
    unsigned says;

    quorum_device_set_vote(*state, true, true);
    COMES(corosync.vote == 1 && corosync.answered == 5);
    ring(9);
    COMES(corosync.answered == 9);
    quorum_device_set_vote(*state, true, false); /* the other half of a split has it */
    COMES(corosync.vote == 0);
    LOCKED(says = corosync.says);
    COMES(corosync.says >= says + 3); /* or corosync would take it away */
    quorum_device_set_vote(*state, false, false);
    COMES(!corosync.registered);
    quorum_device_free(*state);
}

static void the_witness_vote_is_sent_after_corosync_starts_or_restarts(void **state)
{
    LOCKED(corosync.runs = corosync.configured = false);
    quorum_device_set_vote(*state, true, true);
    g_usleep(100000);
    LOCKED(corosync.runs = true);
    g_usleep(100000);
    LOCKED(corosync.configured = true); /* it has read its file */
    COMES(corosync.vote == 1);
    LOCKED(corosync.runs = false; corosync.registered = false; corosync.vote = -1);
    COMES(corosync.vote == -1);
    LOCKED(corosync.runs = true);
    COMES(corosync.vote == 1);
    quorum_device_free(*state);
    assert_false(corosync.registered); /* in order */
}

static void no_corosync_quorum_device_is_registered_without_a_witness_disk(void **state)
{
    quorum_device_set_vote(*state, false, true);
    g_usleep(100000);
    assert_false(corosync.registered);
    quorum_device_free(*state);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_witness_device_section_is_added_to_and_removed_from_corosync_conf),
        cmocka_unit_test(an_existing_qnetd_device_in_corosync_conf_is_never_replaced),
        T(the_witness_vote_is_sent_to_corosync_after_each_membership_change),
        T(the_witness_vote_is_sent_after_corosync_starts_or_restarts),
        T(no_corosync_quorum_device_is_registered_without_a_witness_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
