/*
 * load.c - the action `load`: prints resource usage counters for this host and its VMs.
 *
 * They come from /proc, not from libvirt. libvirt's statistics query QEMU, and a query that hangs on lost
 * storage would keep the VM from migrating away (D8).
 */
#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <glib.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "common/file_io.h"
#include "vm/action.h"

#define FILE_MAX   (16u << 20)
#define FREE_MIN   (4u << 20)
#define PF_KTHREAD 0x00200000 /* the kernel thread bit in the flags of /proc/PID/stat */

/* Reads the file whose path is given printf-style. The text is valid until b is reused, and is "" if the
 * file cannot be read. */
static __attribute__((format(printf, 2, 3))) const char *read_file_text(struct buf *b, const char *fmt, ...)
{
    char path[PATH_MAX];
    AUTO_CLOSE int fd = -1;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(path, sizeof path, fmt, ap);
    va_end(ap);
    buf_reset(b);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && file_read_bounded(fd, FILE_MAX, b) ? (const char *)b->data : "";
}

/* Skips `words_to_skip` words of the text and returns the number that follows, or 0 if there is none. */
static uint64_t number_after_words(const char *text, unsigned words_to_skip)
{
    for (; text != NULL && words_to_skip > 0; words_to_skip--) {
        text += strspn(text, " \t");
        text += strcspn(text, " \t\n");
    }
    return text != NULL ? strtoull(text, NULL, 10) : 0;
}

static const char *text_after(const char *text, const char *label)
{
    const char *at = strstr(text, label);

    return at != NULL ? at + strlen(label) : NULL;
}

static uint64_t ticks_to_us(uint64_t ticks)
{
    return ticks * (1000000 / (uint64_t)sysconf(_SC_CLK_TCK));
}

/* Gets the cgroup (version 2) of the thread in the directory `task`, or "". */
static void find_cgroup(struct buf *scratch, const char *task, char cgroup[PATH_MAX])
{
    const char *path = text_after(read_file_text(scratch, "%s/cgroup", task), "0::");

    (void)snprintf(cgroup, PATH_MAX, "%.*s", path != NULL ? (int)strcspn(path, "\n") : 0,
                   path != NULL ? path : "");
}

static uint64_t throttled_us(struct buf *scratch, const char *cgroup)
{
    return number_after_words(
        text_after(read_file_text(scratch, "/sys/fs/cgroup%s/cpu.stat", cgroup), "\nthrottled_usec"), 0);
}

/* Returns the time for which quotas above a vCPU's cgroup have throttled the VM as a whole. libvirt puts
 * "qemu" into the name of the VM's topmost cgroup. */
static uint64_t vm_throttled_us(struct buf *scratch, char *vcpu_cgroup)
{
    uint64_t us = 0;

    for (char *slash; (slash = strrchr(vcpu_cgroup, '/')) != NULL;) {
        *slash = '\0';
        us += strstr(vcpu_cgroup, "qemu") != NULL ? throttled_us(scratch, vcpu_cgroup) : 0;
    }
    return us;
}

/* Returns the time that the vCPU threads have waited to run (libvirt's vcpu.N.delay). *capped_us receives how
 * much of it is due to the VM's own CPU quotas. QEMU names these threads "CPU 0/KVM", "CPU 0/TCG" or
 * "ALL CPUs/TCG". */
static uint64_t vcpu_wait_us(struct buf *scratch, pid_t pid, uint64_t *capped_us)
{
    AUTO_CLOSEDIR DIR *tasks = NULL;
    const struct dirent *de;
    uint64_t ns = 0;
    char path[64], task[sizeof path + NAME_MAX + 1], cgroup[PATH_MAX] = "";

    *capped_us = 0;
    (void)snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    tasks = opendir(path);
    while (tasks != NULL && (de = readdir(tasks)) != NULL) {
        const char *name =
            de->d_name[0] != '.' ? read_file_text(scratch, "%s/%s/comm", path, de->d_name) : "";

        if (strncmp(name, "CPU ", 4) == 0 || strncmp(name, "ALL CPUs", 8) == 0) {
            (void)snprintf(task, sizeof task, "%s/%s", path, de->d_name);
            ns += number_after_words(read_file_text(scratch, "%s/schedstat", task), 1);
            find_cgroup(scratch, task, cgroup);
            *capped_us += strstr(cgroup, "/vcpu") != NULL ? throttled_us(scratch, cgroup) : 0;
        }
    }
    *capped_us += vm_throttled_us(scratch, cgroup);
    return ns / 1000;
}

/* Returns the bytes received and sent by one device. `proc_net_dev_text` is the text of /proc/net/dev, whose
 * lines begin with spaces and "NAME:". */
static uint64_t network_device_traffic_bytes(const char *proc_net_dev_text, const char *name, size_t name_len)
{
    for (const char *line = proc_net_dev_text; line != NULL; line = text_after(line, "\n")) {
        line += strspn(line, " ");
        if (strncmp(line, name, name_len) == 0 && line[name_len] == ':') {
            return number_after_words(line + name_len + 1, 0) + number_after_words(line + name_len + 1, 8);
        }
    }
    return 0;
}

/* Returns the VM's total network traffic. libvirt's status file names the host device of each interface. */
static uint64_t vm_network_traffic_bytes(struct buf *scratch, const char *vm_name,
                                         const char *proc_net_dev_text)
{
    const char *at = read_file_text(scratch, "%s/%s.xml", ocf_get("libvirt_run_dir"), vm_name);
    uint64_t bytes = 0;

    while ((at = text_after(at, "<interface ")) != NULL) {
        const char *end = strstr(at, "</interface>"), *name = text_after(at, "<target dev='");

        if (name != NULL && end != NULL && name < end) {
            bytes += network_device_traffic_bytes(proc_net_dev_text, name, strcspn(name, "'"));
        }
    }
    return bytes;
}

static int compare_pids(const void *a, const void *b)
{
    const struct qemu *x = a, *y = b;

    return (x->pid > y->pid) - (x->pid < y->pid);
}

/*
 * Before Linux 6.4, vhost's workers are kernel threads named "vhost-PID", so their CPU time is not counted
 * in the QEMU process. Adds that time to ticks[i] for the QEMU list[i], in one pass over all processes.
 * The list must be sorted by pid.
 */
static void add_vhost_thread_cpu_ticks(struct buf *scratch, const struct qemu *list, size_t n,
                                       uint64_t *ticks)
{
    AUTO_CLOSEDIR DIR *proc = opendir("/proc");
    const struct dirent *de;

    while (proc != NULL && (de = readdir(proc)) != NULL) {
        const char *stat =
            isdigit((unsigned char)de->d_name[0]) ? read_file_text(scratch, "/proc/%s/stat", de->d_name) : "";
        const char *fields = strrchr(stat, ')');
        const struct qemu *owner;
        struct qemu key;

        if (sscanf(stat, "%*d (vhost-%d", &key.pid) != 1 ||
            (number_after_words(fields, 7) & PF_KTHREAD) == 0) {
            continue;
        }
        owner = bsearch(&key, list, n, sizeof *list, compare_pids);
        if (owner != NULL) {
            ticks[owner - list] += number_after_words(fields, 12) + number_after_words(fields, 13);
        }
    }
}

static void print_vm_usage_counters(struct buf *scratch, const struct qemu *q, uint64_t vhost_ticks,
                                    const char *proc_net_dev_text)
{
    /* The process name may contain ')'. */
    const char *stat = strrchr(read_file_text(scratch, "/proc/%d/stat", (int)q->pid), ')');
    uint64_t cpu = ticks_to_us(number_after_words(stat, 12) + number_after_words(stat, 13) + vhost_ticks),
             swap, disk, capped;
    const char *io;

    if (stat == NULL) {
        return; /* the process has exited */
    }
    swap = number_after_words(
        text_after(read_file_text(scratch, "/proc/%d/status", (int)q->pid), "\nVmSwap:"), 0);
    io = read_file_text(scratch, "/proc/%d/io", (int)q->pid);
    disk = number_after_words(text_after(io, "\nread_bytes:"), 0) +
           number_after_words(text_after(io, "\nwrite_bytes:"), 0);
    printf("vm %s %d %" PRIu64 " %" PRIu64, q->uuid, (int)q->pid, cpu,
           vcpu_wait_us(scratch, q->pid, &capped));
    printf(" %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", swap, disk,
           vm_network_traffic_bytes(scratch, q->name, proc_net_dev_text), capped);
}

/* libvirt needs these directories to start a VM. */
static void print_full_directories(void)
{
    static const char *const paths[] = {"/run", "/var/lib/libvirt", "/var/log"};
    struct statvfs fs;

    for (size_t i = 0; i < G_N_ELEMENTS(paths); i++) {
        if (statvfs(paths[i], &fs) == 0 && fs.f_blocks != 0 &&
            ((uint64_t)fs.f_bavail * fs.f_frsize < FREE_MIN || (fs.f_files != 0 && fs.f_ffree == 0))) {
            printf("full %s\n", paths[i]);
        }
    }
}

static void print_host_usage_counters(struct buf *scratch)
{
    /* user, nice, system, irq and softirq in the "cpu" line. */
    static const unsigned busy[] = {1, 2, 3, 6, 7};
    const char *stat = read_file_text(scratch, "/proc/stat");
    uint64_t ticks = 0, stall_us;
    const uint64_t now_us = (uint64_t)g_get_monotonic_time();

    for (size_t i = 0; i < sizeof busy / sizeof *busy; i++) {
        ticks += number_after_words(stat, busy[i]);
    }
    stall_us = number_after_words(text_after(read_file_text(scratch, "/proc/pressure/memory"), "total="), 0);
    printf("host %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", now_us, ticks_to_us(ticks), stall_us,
           number_after_words(text_after(read_file_text(scratch, "/proc/meminfo"), "\nMemAvailable:"), 0));
}

static int run_report_load_action(struct action *a)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    CLEANUP(buf_fini) struct buf net = BUF_INIT;
    AUTO_FREE struct qemu *list = NULL;
    uint64_t *vhost_ticks;
    int n = qemu_scan(&list);
    const char *devices = read_file_text(&net, "/proc/net/dev");

    (void)a;
    if (n < 0) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot list the QEMU processes: " QEMU_BLIND);
    }
    vhost_ticks = calloc((size_t)n + 1, sizeof *vhost_ticks);
    if (vhost_ticks == NULL) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot measure the load of the VMs: out of memory");
    }
    if (n > 0) {
        qsort(list, (size_t)n, sizeof *list, compare_pids);
        add_vhost_thread_cpu_ticks(&b, list, (size_t)n, vhost_ticks);
    }
    for (int i = 0; i < n; i++) {
        if (!list[i].exits) {
            print_vm_usage_counters(&b, &list[i], vhost_ticks[i], devices);
        }
    }
    free(vhost_ticks);
    print_full_directories();
    print_host_usage_counters(&b);
    return fflush(stdout) == 0 ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

const struct action_row action_load = {
    .name = "load",
    .timeout_s = 20,
    .description =
        "prints counters for each running VM (vm UUID PID CPU_US READY_US SWAP_KIB DISK_BYTES "
        "NETWORK_BYTES THROTTLED_US), then libvirt's directories that are full (full PATH), then counters "
        "for the host (host TIME_US CPU_US MEMORY_STALL_US AVAILABLE_KIB).",
    .run = run_report_load_action,
};
