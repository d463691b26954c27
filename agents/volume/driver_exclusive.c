/*
 * driver_exclusive.c - the volume type `exclusive`: a file system that one node mounts at a time (D5).
 *
 * Standard OCF agents mount the volume. They start in the configured order and stop in reverse order.
 * Opening the device with O_EXCL confirms that the volume is released: the kernel refuses that while the
 * device is mounted or otherwise in use on this host.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/ocf_agents.h"
#include "common/rc.h"
#include "volume/driver.h"
#include "volume/mounts.h"
#include "volume/placeholder_file.h"
#include "volume/volume.h"

#define OCF_ROOT           "/usr/lib/ocf"
#define PREFIX             "OCF_RESKEY_"
#define FILESYSTEM         "ocf:heartbeat:Filesystem"
#define WORDS_MAX          128
#define RELEASE_MS         3000 /* wait for the device to be free; udev briefly opens it after an unmount */
#define RELEASE_TRY        10
#define EXIT_NOT_INSTALLED 127 /* exit code from program.c: the agent is not installed */
#define TIMED_OUT          124 /* from timeout(1) */

/* One of the OCF agents that mount the volume. Its parameters are text[from] to text[to - 1] of struct
 * agent_chain. */
struct link {
    const char *name; /* "ocf:heartbeat:Filesystem" */
    unsigned from, to;
};

struct agent_chain {
    char text[WORDS_MAX][OCF_AGENTS_SIZE / 4];
    struct link link[OCF_AGENTS_MAX];
    unsigned words, n;
};

/* Parses the volume's list of OCF agents. The cluster already ran ocf_agents_validate_list() when the volume
 * was added. */
static int parse_agent_chain(const struct volume *v, struct agent_chain *l)
{
    const char *at = v->agents;
    struct err e = ERR_INIT;

    memset(l, 0, sizeof *l);
    if (ocf_agents_validate_list(at, &e) != 0) {
        return ocf_fail_err(OCF_ERR_CONFIGURED, &e);
    }
    while (l->words < WORDS_MAX && ocf_agents_read_next_line(&at, l->text[l->words], sizeof l->text[0])) {
        const char *line = l->text[l->words++];

        if (ocf_agents_line_is_agent_name(line)) {
            l->link[l->n++] = (struct link){line, l->words, l->words};
        } else {
            l->link[l->n - 1].to = l->words;
        }
    }
    return *at == '\0' ? OCF_SUCCESS
                       : ocf_fail(OCF_ERR_CONFIGURED,
                                  "volume '%s': the OCF agents that mount it have too many parameters; the "
                                  "limit is 128 agent names and parameters in total",
                                  v->name);
}

static int validate_exclusive_volume(const struct volume *v)
{
    struct agent_chain l;

    return parse_agent_chain(v, &l);
}

/* The environment of one OCF agent. */
struct environment {
    char **v; /* owned "NAME=VALUE" strings, then NULL */
    size_t n;
    bool failed; /* out of memory */
};

static void environment_fini(struct environment *env)
{
    for (size_t i = 0; i < env->n; i++) {
        free(env->v[i]);
    }
    free(env->v);
}

static void environment_put(struct environment *env, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Adds "NAME=VALUE", or replaces the variable of that name. */
static void environment_put(struct environment *env, const char *fmt, ...)
{
    char **grown = realloc(env->v, (env->n + 2) * sizeof *grown), *entry;
    size_t i = 0;
    va_list ap;
    int len;

    if (grown == NULL) {
        env->failed = true;
        return;
    }
    env->v = grown;
    va_start(ap, fmt);
    len = vasprintf(&entry, fmt, ap);
    va_end(ap);
    if (len < 0) {
        env->failed = true;
        return;
    }
    while (i < env->n && strncmp(env->v[i], entry, strcspn(entry, "=") + 1) != 0) {
        i++;
    }
    if (i < env->n) {
        free(env->v[i]);
    } else {
        env->v[++env->n] = NULL;
    }
    env->v[i] = entry;
}

/* Copies this process's environment, replacing SharedVolume's parameters with those of the agent `agent`. */
static void build_agent_environment(struct environment *env, const struct volume *v,
                                    const struct agent_chain *l, const struct link *agent)
{
    for (char **own = environ; own != NULL && *own != NULL; own++) {
        if (strncmp(*own, PREFIX, sizeof PREFIX - 1) != 0) {
            environment_put(env, "%s", *own);
        }
    }
    environment_put(env, "OCF_ROOT=" OCF_ROOT);
    environment_put(env, "OCF_RA_VERSION_MAJOR=1");
    environment_put(env, "OCF_RA_VERSION_MINOR=1");
    environment_put(env, "OCF_RESOURCE_INSTANCE=%s", v->name);
    environment_put(env, PREFIX "directory=%s", v->path);
    environment_put(env, PREFIX "CRM_meta_timeout=%ld", ocf_left_ms());
    for (unsigned i = agent->from; i < agent->to; i++) {
        environment_put(env, PREFIX "%s", l->text[i]);
    }
}

/* Runs one action of an OCF agent, and terminates it after limit_ms unless that is 0. Returns the agent's
 * OCF code, or -1 if it was killed. */
static int run_ocf_agent_action(const struct volume *v, const struct agent_chain *l, const struct link *agent,
                                const char *action, long limit_ms, struct err *e)
{
    const char *provider = agent->name + 4, *type = strchr(provider, ':') + 1;
    char program[300], limit[48];
    const char *args[] = {"timeout", "--kill-after=1", limit, program, action, NULL};
    CLEANUP(environment_fini) struct environment env = {.v = NULL};

    (void)snprintf(program, sizeof program, OCF_ROOT "/resource.d/%.*s/%s", (int)(type - 1 - provider),
                   provider, type);
    (void)snprintf(limit, sizeof limit, "%ld.%03ld", limit_ms / 1000, limit_ms % 1000);
    build_agent_environment(&env, v, l, agent);
    if (env.failed) {
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return -1;
    }
    return program_run_for_exit_status(limit_ms != 0 ? args : args + 3, env.v, e);
}

static int report_agent_failure(const struct volume *v, const struct link *agent, const char *action,
                                int exit_code, const struct err *e)
{
    static const char reason[] = "ocf-exit-reason:";
    const char *why = strncmp(e->msg, reason, sizeof reason - 1) == 0 ? e->msg + sizeof reason - 1 : e->msg;

    if (exit_code == EXIT_NOT_INSTALLED) {
        return ocf_fail(OCF_ERR_INSTALLED, "volume '%s' on %s: agent %s is not installed on this host",
                        v->name, v->node, agent->name);
    }
    return ocf_fail(exit_code > 0 && exit_code != OCF_NOT_RUNNING ? exit_code : OCF_ERR_GENERIC,
                    "volume '%s' on %s: action %s of agent %s failed with exit code %d: %s", v->name, v->node,
                    action, agent->name, exit_code, why);
}

/* Whether the device is neither mounted nor otherwise in use on this host. Waits up to RELEASE_MS for
 * that. */
static bool is_device_released(const struct volume *v)
{
    long until = monotonic_ms() + RELEASE_MS;
    int fd;

    while ((fd = open(v->source, O_RDONLY | O_EXCL | O_CLOEXEC)) < 0 && errno == EBUSY &&
           monotonic_ms() < until) {
        ocf_sleep_ms(RELEASE_TRY);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    /* A missing device counts as released. */
    return fd >= 0 || errno == ENOENT || errno == ENXIO || errno == ENODEV;
}

static int fail_device_in_use(const struct volume *v)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "volume '%s' on %s: the volume's OCF agents are stopped, but device '%s' is still in use "
                    "on this host; to see what uses it, run: lsblk %s",
                    v->name, v->node, v->source, v->source);
}

/* Runs an OCF agent's `monitor` action, and kills it at the deadline `deadline_ms`. That is safe because
 * `monitor` changes nothing. An agent that is too slow counts as running. */
static int run_monitor_action_with_deadline(const struct volume *v, const struct agent_chain *l,
                                            const struct link *agent, long deadline_ms, struct err *e)
{
    long ms = deadline_ms - monotonic_ms();
    int code = ms > 0 ? run_ocf_agent_action(v, l, agent, "monitor", ms, e) : TIMED_OUT;

    if (code != TIMED_OUT && (code != -1 || monotonic_ms() < deadline_ms)) {
        return code;
    }
    ocf_say("note: the monitor action of agent %s was too slow and was skipped", agent->name);
    return OCF_SUCCESS;
}

/* Runs the `monitor` action of each of the volume's OCF agents. Returns OCF_NOT_RUNNING only if the volume
 * is completely released on this host. If `deadline_ms` is 0, the agents have no deadline. */
static int run_monitor_action_of_all_agents(const struct volume *v, const struct agent_chain *l,
                                            long deadline_ms)
{
    unsigned running = 0;
    struct err e = ERR_INIT;
    int rc = OCF_SUCCESS;

    for (unsigned i = 0; rc == OCF_SUCCESS && i < l->n; i++) {
        int code = deadline_ms != 0 ? run_monitor_action_with_deadline(v, l, &l->link[i], deadline_ms, &e)
                                    : run_ocf_agent_action(v, l, &l->link[i], "monitor", 0, &e);

        running += code == OCF_SUCCESS;
        /* As in Pacemaker, an agent that is not installed counts as stopped. is_device_released() confirms
         * that below. */
        if (code != OCF_SUCCESS && code != OCF_NOT_RUNNING && code != OCF_ERR_INSTALLED &&
            code != EXIT_NOT_INSTALLED) {
            rc = report_agent_failure(v, &l->link[i], "monitor", code, &e);
        }
    }
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (running == 0 && mounts_at(v->path) == 0) {
        return is_device_released(v) ? OCF_NOT_RUNNING : fail_device_in_use(v);
    }
    if (running < l->n || mounts_at(v->path) != 1) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "volume '%s' on %s is only partly started: %u of its %u OCF agents are running, and "
                        "'%s' is %smounted",
                        v->name, v->node, running, l->n, v->path, mounts_at(v->path) == 1 ? "" : "not ");
    }
    return OCF_SUCCESS;
}

/*
 * Mounts the volume as the Filesystem agent would, without that agent's 0.1 s of overhead (D13). Handles
 * only ext4 and XFS, because other types might need fsck, and only the parameters device, fstype and
 * options. Returns false otherwise, and after any failure. The caller then runs the agent, which reports
 * any error.
 */
static bool try_mount_bypassing_ocf_agent(const struct volume *v, const struct agent_chain *l,
                                          const struct link *agent)
{
    const char *device = "", *type = "", *options = "defaults";
    AUTO_CLOSE int fd = -1;

    for (unsigned i = agent->from; i < agent->to; i++) {
        const char *word = l->text[i];
        const char **value = strncmp(word, "device=", 7) == 0    ? &device
                             : strncmp(word, "fstype=", 7) == 0  ? &type
                             : strncmp(word, "options=", 8) == 0 ? &options
                                                                 : NULL;

        if (value == NULL) {
            return false;
        }
        *value = strchr(word, '=') + 1;
    }
    if (strcmp(agent->name, FILESYSTEM) != 0 || (strcmp(type, "ext4") != 0 && strcmp(type, "xfs") != 0)) {
        return false;
    }
    fd = open(device, O_RDONLY | O_CLOEXEC);
    /* Flush the device's cache first: this host might have cached blocks that another host has changed
     * since. */
    return fd >= 0 && ioctl(fd, BLKFLSBUF, 0) == 0 &&
           program_run((const char *const[]){"mount", "-t", type, "-o", options, "--", device, v->path, NULL},
                       NULL) == RC_OK;
}

/* Starts the volume's OCF agents in order. `paused_vms_waiting` means that paused VMs are waiting for the
 * volume. The mount then bypasses the Filesystem agent if possible, because their migration has already
 * checked this host. */
static int start_agents(const struct volume *v, bool paused_vms_waiting)
{
    struct agent_chain l;
    struct err e = ERR_INIT;
    int rc = parse_agent_chain(v, &l);

    if (rc == OCF_SUCCESS && files_mkdirs(v->path, 0755, &e) != 0) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    for (unsigned i = 0; rc == OCF_SUCCESS && i < l.n; i++) {
        int code = bounded_cancelled() ? -1
                   : paused_vms_waiting && i == l.n - 1 && try_mount_bypassing_ocf_agent(v, &l, &l.link[i])
                       ? OCF_SUCCESS
                       : run_ocf_agent_action(v, &l, &l.link[i], "start", 0, &e);

        rc = code == OCF_SUCCESS ? OCF_SUCCESS : report_agent_failure(v, &l.link[i], "start", code, &e);
    }
    if (rc == OCF_SUCCESS && mounts_at(v->path) != 1) {
        rc = ocf_fail(OCF_ERR_CONFIGURED,
                      "volume '%s' on %s: the volume's OCF agents started, but nothing is mounted at '%s'; "
                      "the last agent must mount the file system, e.g. ocf:heartbeat:Filesystem",
                      v->name, v->node, v->path);
    }
    return rc;
}

/* Stops the agents in reverse order. After a failure, continues only if the volume is unmounted. Still
 * reports the first agent that failed, because a storage layer below the file system might still hold the
 * disk. */
static int stop_agent_chain(const struct volume *v, const struct agent_chain *l,
                            const struct link **first_failed_agent, struct err *e)
{
    int code = OCF_SUCCESS;

    for (unsigned i = l->n; i > 0 && (*first_failed_agent == NULL || mounts_at(v->path) == 0); i--) {
        struct err why = ERR_INIT;
        int one = run_ocf_agent_action(v, l, &l->link[i - 1], "stop", 0, &why);

        if (one != OCF_SUCCESS && *first_failed_agent == NULL) {
            *first_failed_agent = &l->link[i - 1];
            *e = why;
            code = one;
        }
    }
    return code;
}

/*
 * Tries a plain umount, because VMs are paused while their volume moves (D13). umount takes 10 ms, while
 * the Filesystem agent's stop and monitor actions take 0.2 s. If this returns false, the agent must run to
 * kill processes or remove further mounts.
 */
static bool try_unmount_bypassing_ocf_agent(const struct volume *v, const struct link *last_agent)
{
    const char *const args[] = {"umount", "--", v->path, NULL};
    CLEANUP(mount_table_fini) struct mount_table s = {.n = 0};
    const struct mount_entry *own =
        mount_table_read(&s, MOUNTINFO) == RC_OK ? mount_table_find_by_mount_point(&s, v->path) : NULL;

    return strcmp(last_agent->name, FILESYSTEM) == 0 && own != NULL &&
           mount_table_find_same_device(&s, own) == NULL && program_run(args, NULL) == RC_OK &&
           mounts_at(v->path) == 0;
}

static int stop_agents_and_verify_release(const struct volume *v)
{
    const struct link *failed = NULL;
    struct agent_chain l;
    struct err e = ERR_INIT;
    char users[200];
    int rc = parse_agent_chain(v, &l), code;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (l.n > 0 && try_unmount_bypassing_ocf_agent(v, &l.link[l.n - 1])) {
        l.n--;
    } else if (mounts_at(v->path) > 0 && mounts_users(v->path, users, sizeof users) > 0) {
        ocf_say("note: volume '%s' is still in use, so its OCF agent may now kill %s", v->name, users);
    }
    code = stop_agent_chain(v, &l, &failed, &e);
    /* A failed stop is harmless if the volume is released anyway. For example, an agent that lacks a
     * program that it needs fails to stop, but has never started anything. */
    if (failed != NULL) {
        return mounts_at(v->path) == 0 && is_device_released(v)
                   ? OCF_SUCCESS
                   : report_agent_failure(v, failed, "stop", code, &e);
    }
    /* Verify the stop: the next node mounts the volume immediately. */
    rc = run_monitor_action_of_all_agents(v, &l, 0);
    return rc == OCF_NOT_RUNNING ? OCF_SUCCESS
           : rc == OCF_SUCCESS
               ? ocf_fail(
                     OCF_ERR_GENERIC,
                     "volume '%s' on %s: the volume is still mounted although its OCF agents were stopped",
                     v->name, v->node)
               : rc;
}

/* Does not clean up after a failure: the cluster stops the volume here before another node starts it. */
static int start_exclusive_volume(const struct volume *v)
{
    bool awaited = placeholders_remove(v->path); /* D13: the mount would hide these files */
    int rc = start_agents(v, awaited);

    rc = rc == OCF_SUCCESS ? verify_storage(v->path) : rc;
    rc = rc == OCF_SUCCESS ? filesystem_check_writable(v) : rc;
    if (rc == OCF_SUCCESS) {
        verify_record_volume_start(v->path, false);
    }
    return rc;
}

static int monitor_exclusive_volume(const struct volume *v)
{
    /* If the volume is mounted, the write test below shows that it works, so slow OCF agents are cut short
     * at a deadline. Otherwise wait for them, because only they can confirm that the volume is released
     * (D5). */
    long until = mounts_at(v->path) == 1 ? monotonic_ms() + ocf_left_ms() / 2 : 0;
    struct agent_chain l;
    int rc = parse_agent_chain(v, &l);

    rc = rc == OCF_SUCCESS ? run_monitor_action_of_all_agents(v, &l, until) : rc;
    if (rc == OCF_NOT_RUNNING) {
        (void)placeholders_remove(v->path); /* D13: a crash may have left placeholders */
    }
    return rc == OCF_SUCCESS ? filesystem_check_writable(v) : rc;
}

static int stop_exclusive_volume(const struct volume *v)
{
    verify_release_owner_on_stop(v->path);
    return stop_agents_and_verify_release(v);
}

const struct volume_driver exclusive_driver = {
    .type = "exclusive",
    .needs_source = true,
    /* Killing an OCF agent would leave an unknown state (C3). The agent continues, and holds the volume's
     * lock until it exits. */
    .late = BOUNDED_LEAVE,
    .start = start_exclusive_volume,
    .monitor = monitor_exclusive_volume,
    .stop = stop_exclusive_volume,
    .validate = validate_exclusive_volume,
    .mount = validate_exclusive_volume,
};
