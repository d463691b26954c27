#include "adapters/corosync/quorum_device.h"

#include "adapters/corosync/device_section.h"
#include "adapters/log.h"

#include <corosync/votequorum.h>
#include <glib.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define POLL_MS   300  /* interval between votes; well below `timeout` in corosync.conf */
#define RETRY_MS  1000 /* retry interval while corosync is down or lacks the device */
#define FINISH_MS 300  /* maximum wait for corosync at shutdown */

struct quorum_device {
    GMutex lock; /* protects the members from `there` to `refusal` */
    GCond over;
    bool there, vote, ends, ended;
    gint64 told_us;
    cs_error_t refusal; /* corosync's last error; CS_OK if it accepts the device */
    int wake;           /* an eventfd that wakes the thread */
    GThread *thread;    /* NULL until a witness exists */
    /* Used only by the thread. */
    votequorum_handle_t h;
    bool connected, registered, ring_known;
    votequorum_ring_id_t ring;
    /* Used only by the main loop. */
    cs_error_t logged; /* the value of `refusal` that was last logged */
};

/* ---- the thread ---- */

struct vote_request {
    bool there, vote, ends;
};

static struct vote_request get_vote_set_by_main_loop(struct quorum_device *d)
{
    struct vote_request w;

    g_mutex_lock(&d->lock);
    w = (struct vote_request){d->there, d->vote, d->ends};
    if (g_get_monotonic_time() > d->told_us + QUORUM_DEVICE_HELD_MS * G_GINT64_CONSTANT(1000)) {
        w.vote = false;
    }
    g_mutex_unlock(&d->lock);
    return w;
}

static void disconnect_corosync(struct quorum_device *d)
{
    if (d->connected) {
        (void)votequorum_finalize(d->h);
    }
    d->connected = d->registered = d->ring_known = false;
}

/* Records corosync's result code. Returns true if the connection is still usable. */
static bool record_votequorum_result(struct quorum_device *d, cs_error_t code)
{
    if (code == CS_ERR_TRY_AGAIN || code == CS_ERR_MESSAGE_ERROR) {
        return true; /* the ring has changed; a callback will follow */
    }
    g_mutex_lock(&d->lock);
    d->refusal = code;
    g_mutex_unlock(&d->lock);
    /* CS_ERR_ACCESS means that corosync has not yet loaded the device section. */
    return code == CS_OK || code == CS_ERR_ACCESS || code == CS_ERR_NOT_EXIST || code == CS_ERR_EXIST ||
           code == CS_ERR_INVALID_PARAM;
}

static bool cast_vote(struct quorum_device *d, bool vote)
{
    cs_error_t code = votequorum_qdevice_poll(d->h, QUORUM_DEVICE, vote, d->ring);

    d->registered = d->registered && code != CS_ERR_NOT_EXIST;
    return record_votequorum_result(d, code);
}

static void on_ring_membership_change(votequorum_handle_t h, uint64_t context, votequorum_ring_id_t ring,
                                      uint32_t nodes, uint32_t node[])
{
    struct quorum_device *d = NULL;

    (void)context;
    (void)nodes;
    (void)node;
    if (votequorum_context_get(h, (void **)&d) == CS_OK && d != NULL) {
        d->ring = ring;
        d->ring_known = true;
        if (d->registered) {
            (void)cast_vote(d, get_vote_set_by_main_loop(d).vote);
        }
    }
}

static bool connect_to_corosync(struct quorum_device *d)
{
    votequorum_callbacks_t callbacks = {.votequorum_nodelist_notify_fn = on_ring_membership_change};
    cs_error_t code = votequorum_initialize(&d->h, &callbacks);

    d->connected = code == CS_OK;
    if (code == CS_OK) {
        code = votequorum_context_set(d->h, d);
    }
    if (code == CS_OK) {
        code = votequorum_trackstart(d->h, 0, CS_TRACK_CURRENT | CS_TRACK_CHANGES);
    }
    if (code != CS_OK) {
        disconnect_corosync(d);
    }
    return code == CS_OK;
}

static bool register_and_vote(struct quorum_device *d, bool vote)
{
    cs_error_t code;

    if (!d->connected && !connect_to_corosync(d)) {
        return true; /* retried after RETRY_MS */
    }
    code = votequorum_dispatch(d->h, CS_DISPATCH_ALL);
    if (code != CS_OK && code != CS_ERR_TRY_AGAIN) {
        return false;
    }
    if (!d->registered) {
        code = votequorum_qdevice_register(d->h, QUORUM_DEVICE);
        d->registered = code == CS_OK;
        if (!record_votequorum_result(d, code)) {
            return false;
        }
    }
    return !d->registered || !d->ring_known || cast_vote(d, vote);
}

static void unregister_device(struct quorum_device *d)
{
    if (d->registered) {
        (void)votequorum_qdevice_unregister(d->h, QUORUM_DEVICE);
    }
    disconnect_corosync(d);
}

/* Blocks until the main loop wakes the thread, corosync sends a message, or the poll interval expires. */
static void wait_for_wakeup(struct quorum_device *d, bool witness_exists)
{
    struct pollfd fd[2] = {{.fd = d->wake, .events = POLLIN}, {.fd = -1, .events = POLLIN}};
    eventfd_t n;

    if (d->connected && votequorum_fd_get(d->h, &fd[1].fd) != CS_OK) {
        fd[1].fd = -1;
    }
    (void)poll(fd, 2, !witness_exists ? -1 : d->registered ? POLL_MS : RETRY_MS);
    if (fd[0].revents != 0) {
        (void)eventfd_read(d->wake, &n);
    }
}

static gpointer run_quorum_device_thread(gpointer ctx)
{
    struct quorum_device *d = ctx;

    for (struct vote_request w = get_vote_set_by_main_loop(d); !w.ends; w = get_vote_set_by_main_loop(d)) {
        if (!w.there) {
            unregister_device(d);
        } else if (!register_and_vote(d, w.vote)) {
            disconnect_corosync(d);
        }
        wait_for_wakeup(d, w.there);
    }
    unregister_device(d);
    g_mutex_lock(&d->lock);
    d->ended = true;
    g_cond_signal(&d->over);
    g_mutex_unlock(&d->lock);
    return NULL;
}

/* ---- called from the main loop ---- */

struct quorum_device *quorum_device_new(void)
{
    struct quorum_device *d = g_new0(struct quorum_device, 1);

    g_mutex_init(&d->lock);
    g_cond_init(&d->over);
    d->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return d;
}

/* Called from the main loop, because only that thread is allowed to write the log. */
static void log_registration_status_change(struct quorum_device *d, cs_error_t corosync_error)
{
    if (corosync_error != d->logged && corosync_error != CS_OK) {
        log_notice("cannot register the witness as corosync's quorum device yet: %s",
                   cs_strerror(corosync_error));
    } else if (corosync_error != d->logged) {
        log_notice("registered the witness as corosync's quorum device");
    }
    d->logged = corosync_error;
}

void quorum_device_set_vote(struct quorum_device *d, bool witness_exists, bool casts_vote)
{
    cs_error_t refusal;
    bool news;

    g_mutex_lock(&d->lock);
    news = d->there != witness_exists || d->vote != casts_vote;
    d->there = witness_exists;
    d->vote = casts_vote;
    d->told_us = g_get_monotonic_time();
    refusal = d->refusal;
    g_mutex_unlock(&d->lock);
    if (witness_exists) {
        log_registration_status_change(d, refusal);
    }
    if (witness_exists && d->thread == NULL) {
        /* Retried if NULL. */
        d->thread = g_thread_try_new("quorum device", run_quorum_device_thread, d, NULL);
    } else if (news) {
        (void)eventfd_write(d->wake, 1);
    }
}

static bool stop_thread(struct quorum_device *d)
{
    gint64 until = g_get_monotonic_time() + FINISH_MS * G_GINT64_CONSTANT(1000);
    bool ended;

    g_mutex_lock(&d->lock);
    d->ends = true;
    (void)eventfd_write(d->wake, 1);
    while (!d->ended && g_cond_wait_until(&d->over, &d->lock, until)) {
    }
    ended = d->ended;
    g_mutex_unlock(&d->lock);
    return ended;
}

void quorum_device_free(struct quorum_device *d)
{
    if (d == NULL) {
        return;
    }
    if (d->thread != NULL && !stop_thread(d)) {
        g_thread_unref(d->thread); /* corosync hangs: the thread exits with the process */
        return;                    /* do not free data that the thread still uses */
    }
    if (d->thread != NULL) {
        (void)g_thread_join(d->thread);
    }
    (void)close(d->wake);
    g_mutex_clear(&d->lock);
    g_cond_clear(&d->over);
    g_free(d);
}
