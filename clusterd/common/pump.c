#include "common/pump.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#define BUFFER_SIZE 16384 /* the largest TLS record */

/* One direction. It reads only while its buffer is empty, so a slow receiver slows the sender down. */
struct flow {
    const struct pump_end *from, *to;
    bool hung_up; /* `from` has closed, but not all of its data is delivered */
    size_t at, len;
    char buffer[BUFFER_SIZE];
};

enum { SOURCE, SINK, FLOW_FDS };

static bool has_buffered_input(const struct flow *f)
{
    return f->len == 0 && f->from->has_input != NULL && f->from->has_input(f->from);
}

static void choose_events(const struct flow *f, struct pollfd fd[FLOW_FDS])
{
    bool is_full = f->len > 0;

    fd[SOURCE] = (struct pollfd){is_full && f->hung_up ? -1 : f->from->in, is_full ? POLLRDHUP : POLLIN, 0};
    fd[SINK] = (struct pollfd){is_full ? f->to->out : -1, POLLOUT, 0};
}

static bool is_retryable(ssize_t result)
{
    return result < 0 && (errno == EAGAIN || errno == EINTR);
}

/* Returns false at the end of the input. */
static bool fill(struct flow *f)
{
    ssize_t n = f->from->read != NULL ? f->from->read(f->from, f->buffer, sizeof f->buffer)
                                      : read(f->from->in, f->buffer, sizeof f->buffer);

    f->at = 0;
    f->len = n > 0 ? (size_t)n : 0;
    return n > 0 || is_retryable(n);
}

/* Returns false if the write failed. */
static bool flush(struct flow *f)
{
    ssize_t n = f->to->write != NULL ? f->to->write(f->to, f->buffer + f->at, f->len)
                                     : write(f->to->out, f->buffer + f->at, f->len);

    if (n > 0) {
        f->at += (size_t)n;
        f->len -= (size_t)n;
    }
    return n > 0 || is_retryable(n);
}

/* Returns false if an end has closed: `from` if the buffer is empty, otherwise `to`. */
static bool advance(struct flow *f, const struct pollfd fd[FLOW_FDS])
{
    if (f->len == 0) {
        return (fd[SOURCE].revents == 0 && !has_buffered_input(f)) || fill(f);
    }
    f->hung_up = f->hung_up || fd[SOURCE].revents != 0;
    return fd[SINK].revents == 0 || flush(f);
}

const struct pump_end *pump_run(const struct pump_end *a, const struct pump_end *b)
{
    struct flow forth = {.from = a, .to = b}, back = {.from = b, .to = a};

    for (;;) {
        bool has_input = has_buffered_input(&forth) || has_buffered_input(&back);
        int timeout_ms = forth.hung_up || back.hung_up ? PUMP_LINGER_MS : -1, ready;
        struct pollfd fd[2 * FLOW_FDS];

        choose_events(&forth, fd);
        choose_events(&back, fd + FLOW_FDS);
        ready = poll(fd, sizeof fd / sizeof *fd, has_input ? 0 : timeout_ms);
        if (ready < 0 ? errno != EINTR : ready == 0 && !has_input) {
            return back.hung_up ? b : a;
        }
        if (!advance(&forth, fd)) {
            return forth.len == 0 ? a : b;
        }
        if (!advance(&back, fd + FLOW_FDS)) {
            return back.len == 0 ? b : a;
        }
    }
}
