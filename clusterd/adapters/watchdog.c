#include "adapters/watchdog.h"

#include "adapters/host.h"
#include "adapters/log.h"
#include "common/rc.h"
#include "common/watchdog_driver.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/watchdog.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define RECORD            "watchdog" /* the file in run_dir that stores the lease across restarts */
#define TIMEOUT_MS        10000
#define FEEDS_PER_TIMEOUT 5 /* keepalives per timeout period */
#define SOFTDOG           "Software Watchdog"
#define CLASS             "/sys/class/watchdog/"

struct watchdog_device {
    int fd, record;
    char path[CONF_TEXT_SIZE], boot[40];
    struct clock_port clock;
    struct watchdog_info info; /* from the driver; synthetic if a FIFO stands in for the device */
    bool fifo, trusted, retired;
    uint32_t timeout_ms; /* full timeout; other nodes are told max_host_reset_delay_ms() */
    uint32_t wait_ms;    /* the timeout now set on the device: timeout_ms or half of it */
    bool coarse;         /* the device rejected or rounded up a timeout, so it stays at timeout_ms / 2 */
    uint64_t held_ms, span_ms;
    _Atomic uint64_t until_ms;
    atomic_bool ends;
    atomic_int error; /* errno of the last keepalive */
    pthread_t thread;
    sem_t wake; /* ends the thread's pause, because the main loop waits for its end */
};

static const char *driver_identity_string(const struct watchdog_device *w)
{
    return (const char *)w->info.identity;
}

static bool is_ipmi(const struct watchdog_device *w)
{
    return strcmp(driver_identity_string(w), WATCHDOG_IPMI) == 0;
}

/* Returns the longest time between the lease's expiry and the host's reset (W2). */
static uint32_t max_host_reset_delay_ms(const struct watchdog_device *w)
{
    return w->timeout_ms * watchdog_expiries_until_reset(driver_identity_string(w));
}

/* ---- the lease file, read after a daemon restart ---- */

struct record {
    char boot[40], path[CONF_TEXT_SIZE];
    uint64_t until_ms, span_ms;
    uint32_t timeout_ms;
};

static bool read_lease_record(int fd, const char *boot_id, struct record *r)
{
    char text[512];
    ssize_t n = pread(fd, text, sizeof text - 1, 0);

    text[n > 0 ? n : 0] = '\0';
    return sscanf(text, "%39s %" SCNu64 " %" SCNu64 " %" SCNu32 " %255s", r->boot, &r->until_ms, &r->span_ms,
                  &r->timeout_ms, r->path) == 5 &&
           strcmp(r->boot, boot_id) == 0;
}

/* Stores the lease; until_ms 0 means that the watchdog is disarmed. The line has a fixed length and is
 * written in one call, so that a reader never sees a partial record. */
static void write_lease_record(const struct watchdog_device *w, uint64_t until_ms, uint64_t lease_length_ms)
{
    char text[512];
    int n = snprintf(text, sizeof text, "%-39s %020" PRIu64 " %020" PRIu64 " %010" PRIu32 " %s\n", w->boot,
                     until_ms, lease_length_ms, w->timeout_ms, w->path);

    if (pwrite(w->record, text, (size_t)n, 0) != n) {
        log_error("cannot write the file '%s' in clusterd's runtime directory (run_dir): %s; if clusterd "
                  "restarts, the watchdog may reset this host",
                  RECORD, strerror(errno));
    }
}

/* ---- feeding the watchdog ---- */

/* Sets the device's timeout, in whole seconds. Returns the timeout that the device chose, which may be
 * longer, or 0 if the device refused. */
static uint32_t set_device_timeout(const struct watchdog_device *w, uint32_t ms)
{
    int s = (int)(ms / 1000);

    return w->fifo ? ms : ioctl(w->fd, WDIOC_SETTIMEOUT, &s) == 0 ? (uint32_t)s * 1000 : 0;
}

static void adjust_device_timeout(struct watchdog_device *w, uint64_t lease_left_ms)
{
    uint64_t each_ms = lease_left_ms / watchdog_expiries_until_reset(driver_identity_string(w));
    uint32_t ms = w->coarse ? w->timeout_ms / 2 : watchdog_wait_ms(w->timeout_ms, each_ms), got;

    if (ms == w->wait_ms) {
        return;
    }
    got = set_device_timeout(w, ms);
    if (got == 0 || got > ms) {
        w->coarse = true;
        ms = w->timeout_ms / 2;
        (void)set_device_timeout(w, ms);
    }
    w->wait_ms = ms;
}

/* Writes a byte instead of using WDIOC_KEEPALIVE, because a write also cancels a magic close ('V') left by
 * a previous holder. */
static void feed_device(struct watchdog_device *w, uint64_t lease_left_ms)
{
    adjust_device_timeout(w, lease_left_ms);
    atomic_store(&w->error, write(w->fd, w->wait_ms == w->timeout_ms ? "." : ",", 1) == 1 ? 0 : errno);
}

static void *run_feeder_thread(void *ctx)
{
    struct watchdog_device *w = ctx;

    while (!atomic_load(&w->ends)) {
        uint64_t now = w->clock.now_ms(w->clock.ctx), until = atomic_load(&w->until_ms);
        gint64 next_us;

        if (now < until) {
            feed_device(w, until - now);
        }
        next_us = g_get_monotonic_time() + w->wait_ms / FEEDS_PER_TIMEOUT * G_TIME_SPAN_MILLISECOND;
        (void)sem_clockwait(&w->wake, CLOCK_MONOTONIC,
                            &(struct timespec){next_us / G_USEC_PER_SEC, next_us % G_USEC_PER_SEC * 1000});
    }
    return NULL;
}

static int start_feeder(struct watchdog_device *w)
{
    atomic_store(&w->ends, false);
    (void)sem_init(&w->wake, 0, 0);
    return pthread_create(&w->thread, NULL, run_feeder_thread, w);
}

static void stop_feeder(struct watchdog_device *w)
{
    if (!atomic_exchange(&w->ends, true)) {
        (void)sem_post(&w->wake);
        (void)pthread_join(w->thread, NULL);
        (void)sem_destroy(&w->wake);
    }
}

static void extend_lease(void *ctx, uint64_t until_ms, uint64_t lease_length_ms)
{
    struct watchdog_device *w = ctx;
    int error = atomic_exchange(&w->error, 0);

    if (error != 0) {
        log_error("cannot feed the watchdog '%s': %s", w->path, strerror(error));
    }
    atomic_store(&w->until_ms, until_ms);
    w->held_ms = until_ms;
    w->span_ms = lease_length_ms;
    write_lease_record(w, until_ms, lease_length_ms);
}

/* Disarms with the ioctl, which takes effect immediately. Writing 'V' takes effect only on close, and the
 * daemon might keep running for a long time. */
static bool disarm_device(const struct watchdog_device *w)
{
    int off = WDIOS_DISABLECARD;

    return w->fifo ? write(w->fd, "V", 1) == 1 : ioctl(w->fd, WDIOC_SETOPTIONS, &off) == 0;
}

static void stop_feeding_and_disarm(void *ctx)
{
    struct watchdog_device *w = ctx;

    stop_feeder(w);
    if (!disarm_device(w)) {
        extend_lease(w, UINT64_MAX, UINT64_MAX);
        (void)start_feeder(w);
        log_error("alarm: cannot disarm the watchdog '%s'; it will reset this host %.1f s after clusterd "
                  "exits, unless clusterd restarts in time",
                  w->path, max_host_reset_delay_ms(w) / 1e3);
        return;
    }
    write_lease_record(w, 0, 0);
    log_notice("disarmed the watchdog '%s'", w->path);
}

/* ---- the device ---- */

static int open_device(struct watchdog_device *w, struct err *err)
{
    struct stat st;
    int rc = 0;

    w->fd = open(w->path, O_WRONLY | O_CLOEXEC | O_NONBLOCK);
    if (w->fd < 0 && errno == EBUSY) {
        rc = err_set(err, RC_REFUSED, "the watchdog '%s' is in use by another program (W6)", w->path);
        err_hint(err, "disable RuntimeWatchdogSec in /etc/systemd/system.conf, or the 'watchdog' service, "
                      "then reboot this host");
    } else if (w->fd < 0) {
        rc = err_set(err, RC_FAILED, "cannot open the watchdog '%s': %s", w->path, strerror(errno));
        err_hint(err,
                 "check that its driver is loaded; to list this host's watchdogs, run: clusterctl validate");
    } else if (fstat(w->fd, &st) == 0 && S_ISFIFO(st.st_mode)) {
        w->fifo = true;
        w->info = (struct watchdog_info){.options = WDIOF_MAGICCLOSE, .identity = "FIFO"};
    } else if (ioctl(w->fd, WDIOC_GETSUPPORT, &w->info) < 0) {
        rc = err_set(err, RC_FAILED, "'%s' is not a watchdog device: %s", w->path, strerror(errno));
    }
    return rc;
}

/* hpwdt panics the host 9 s before its timeout, which can be sooner than the next keepalive. */
static void disable_pretimeout(const struct watchdog_device *w)
{
    int seconds = 0;

    if ((w->info.options & WDIOF_PRETIMEOUT) != 0 && ioctl(w->fd, WDIOC_SETPRETIMEOUT, &seconds) < 0) {
        log_warning("cannot disable the pretimeout of the watchdog '%s': %s; it may reset this host early",
                    w->path, strerror(errno));
    }
}

/* Chooses w->timeout_ms so that the device supports half of it, because the timeout is halved near the end
 * of the lease. The result may be longer than configured if the device supports only a few values. */
static int negotiate_timeout(struct watchdog_device *w, struct err *err)
{
    uint32_t wanted = (w->timeout_ms + 999) / 1000 * 1000, got = 0;
    int s = 0;

    if (!w->fifo) {
        for (uint32_t ms = wanted / 2; ms <= wanted && got == 0; ms += 1000) {
            got = set_device_timeout(w, ms);
        }
        if (got == 0 && ioctl(w->fd, WDIOC_GETTIMEOUT, &s) < 0) {
            return err_set(err, RC_FAILED, "cannot read the timeout of the watchdog '%s': %s", w->path,
                           strerror(errno));
        }
        got = got == 0 ? (uint32_t)s * 1000 : got;
        w->timeout_ms = 2 * got > wanted ? 2 * got : wanted;
    }
    if (w->timeout_ms > wanted) {
        log_warning(
            "the watchdog '%s' uses a timeout of %u s because it does not support watchdog_timeout_ms=%u",
            w->path, w->timeout_ms / 1000, wanted);
    }
    w->wait_ms = w->timeout_ms / 2;
    return 0;
}

/* Gets the only line of a sysfs file without its newline, or "" if the file cannot be read. */
static void read_sysfs_line(const char *file, char *out, size_t size)
{
    g_autofree char *text = NULL;

    (void)g_strlcpy(out, g_file_get_contents(file, &text, NULL, NULL) ? g_strchomp(text) : "", size);
}

/* Returns true if the driver has `nowayout` set. For /dev/watchdog, reads the setting of watchdog0, which
 * is the same device. */
static bool driver_cannot_be_disarmed(const struct watchdog_device *w)
{
    char path[PATH_MAX], file[PATH_MAX + sizeof CLASS + 16], value[8];
    const char *name = realpath(w->path, path) != NULL ? strrchr(path, '/') + 1 : "";

    (void)snprintf(file, sizeof file, CLASS "%s%s/nowayout", name, strcmp(name, "watchdog") == 0 ? "0" : "");
    read_sysfs_line(is_ipmi(w) ? WATCHDOG_IPMI_PARAMETERS "nowayout" : file, value, sizeof value);
    return value[0] == '1' || value[0] == 'Y';
}

/* ipmi_watchdog can be configured to do nothing when it expires (W6). Returns a warning for the log, or ""
 * if it resets or powers off the host. */
static const char *ipmi_action_warning(void)
{
    char action[32];

    read_sysfs_line(WATCHDOG_IPMI_PARAMETERS "action", action, sizeof action);
    return strcmp(action, "reset") == 0 || strcmp(action, "power_cycle") == 0 ||
                   strcmp(action, "power_off") == 0
               ? ""
               : "; the ipmi_watchdog module is not loaded with action=reset, power_cycle or power_off (W6)";
}

/* Returns true if this host is itself a VM. Pausing such a host also pauses its watchdog, and the host
 * later resumes without noticing (W4). */
static bool host_is_virtual(void)
{
    g_autofree char *text = NULL;

    return g_file_get_contents("/proc/cpuinfo", &text, NULL, NULL) &&
           g_regex_match_simple("^flags.* hypervisor", text, G_REGEX_MULTILINE | G_REGEX_RAW, 0);
}

static void decide_if_fencing_can_use_watchdog(struct watchdog_device *w, bool trusted_by_config)
{
    const char *why =
        w->retired ? "; the watchdog is no longer set in clusterd.conf and will be disarmed once the other "
                     "nodes have stopped relying on it"
        : host_is_virtual()
            ? "; this host is itself a virtual machine, so the watchdog does not fire while that "
              "machine is paused (W4)"
        : w->fifo || strcmp(driver_identity_string(w), SOFTDOG) == 0
            ? "; it is a software watchdog, which does not fire if the kernel hangs (W6)"
        : is_ipmi(w) ? ipmi_action_warning()
        : (w->info.options & WDIOF_MAGICCLOSE) == 0
            ? "; the driver disarms the watchdog if clusterd crashes, so the host would not be reset (W6)"
            : "";

    w->trusted = !w->retired && (*why == '\0' || trusted_by_config);
    log_notice("watchdog '%s' (%.32s) resets this host if it is not fed for %.1f s%s%s", w->path,
               driver_identity_string(w), max_host_reset_delay_ms(w) / 1e3, why,
               w->trusted || w->retired ? ""
                                        : "; the other nodes do not rely on this watchdog and need a fence "
                                          "device to recover this host's VMs");
    if (driver_cannot_be_disarmed(w)) {
        log_warning("the watchdog '%s' cannot be disarmed (nowayout), so it resets this host if clusterd "
                    "stays stopped; drain this node before you stop clusterd",
                    w->path);
    }
}

static int activate_watchdog(struct watchdog_device *w, const struct conf *conf, struct err *err)
{
    int rc = open_device(w, err);

    if (rc == 0) {
        disable_pretimeout(w);
        rc = negotiate_timeout(w, err);
    }
    if (rc == 0 && start_feeder(w) != 0) {
        rc = err_set(err, RC_FAILED, "cannot start the watchdog thread");
    }
    if (rc == 0) {
        decide_if_fencing_can_use_watchdog(w, conf->watchdog_trusted != 0);
    } else if (w->fd >= 0 && w->held_ms == 0 && !disarm_device(w)) {
        log_error("cannot disarm the watchdog '%s'; it will reset this host", w->path);
    }
    return rc;
}

struct watchdog_device *watchdog_open(const struct conf *conf, const char *boot_id, struct err *err)
{
    struct watchdog_device *w = calloc(1, sizeof *w);
    char path[PATH_MAX];
    struct record old = {0};
    bool held;

    if (w == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    (void)snprintf(path, sizeof path, "%s/" RECORD, conf->run_dir);
    (void)snprintf(w->boot, sizeof w->boot, "%s", boot_id);
    host_clock_port(&w->clock);
    w->fd = -1;
    w->record = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    held = read_lease_record(w->record, boot_id, &old) && old.until_ms != 0;
    w->retired = held && strcmp(old.path, conf->watchdog) != 0;
    w->timeout_ms = held                        ? old.timeout_ms /* other nodes rely on it (W3) */
                    : conf->watchdog_timeout_ms ? conf->watchdog_timeout_ms
                                                : TIMEOUT_MS;
    w->held_ms = held ? old.until_ms : 0;
    w->span_ms = held ? old.span_ms : 0;
    atomic_init(&w->until_ms, held ? old.until_ms : UINT64_MAX);
    (void)snprintf(w->path, sizeof w->path, "%s", held ? old.path : conf->watchdog);
    if (w->path[0] == '\0') {
        watchdog_close(w);
        return NULL;
    }
    if (held && w->clock.now_ms(w->clock.ctx) >= old.until_ms) {
        (void)err_set(err, RC_REFUSED,
                      "the watchdog '%s' will reset this host: the previous clusterd process left it armed, "
                      "and the deadline for the next keepalive has passed (W1)",
                      w->path);
    } else if (activate_watchdog(w, conf, err) == 0) {
        return w;
    }
    atomic_store(&w->ends, true); /* no thread is running, so none is joined */
    watchdog_close(w);
    return NULL;
}

void watchdog_init_port_callbacks(struct watchdog_device *w, struct watchdog_port *out)
{
    if (w != NULL) {
        *out = (struct watchdog_port){.ctx = w,
                                      .lease = extend_lease,
                                      .release = stop_feeding_and_disarm,
                                      .held_ms = w->held_ms,
                                      .span_ms = w->span_ms,
                                      .timeout_ms = max_host_reset_delay_ms(w),
                                      .trusted = w->trusted,
                                      .retired = w->retired};
    }
}

void watchdog_close(struct watchdog_device *w)
{
    if (w == NULL) {
        return;
    }
    if (w->fd >= 0) {
        stop_feeder(w);
        (void)close(w->fd);
    }
    if (w->record >= 0) {
        (void)close(w->record);
    }
    free(w);
}
