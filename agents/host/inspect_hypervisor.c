/* inspect_hypervisor.c - what this host offers to VMs: libvirt, memory, KVM and CPUs. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include <linux/kvm.h>

#include "base/bounded.h"
#include "base/ocf.h"
#include "base/virt.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "host/configure.h"
#include "host/host.h"
#include "host/read.h"
#include "pki/pki.h"
#include "vm/cpu.h"

/* ---- libvirt ---- */

/* The topic `libvirt` covers the settings of libvirt and QEMU, and services other than the cluster that
 * start or stop VMs. */

#define LIBVIRT_MS 11000

/* Gets the text of the first element with this name, or "". Relies on libvirt's XML being well-formed. */
static void first_element_text(const char *xml, const char *name, char *out, size_t size)
{
    char tag[64];
    const char *at;

    (void)snprintf(tag, sizeof tag, "<%s>", name);
    at = strstr(xml, tag);
    at = at != NULL ? at + strlen(tag) : "";
    (void)snprintf(out, size, "%.*s", (int)strcspn(at, "<"), at);
}

static void put_host_uuid_and_security_model(virConnectPtr conn, struct json_object *o)
{
    AUTO_FREE char *xml = virConnectGetCapabilities(conn);
    char text[128];
    const char *security = xml != NULL ? strstr(xml, "<secmodel>") : NULL;

    if (xml != NULL) {
        first_element_text(xml, "uuid", text, sizeof text);
        put_text(o, "uuid", text);
    }
    if (security != NULL) {
        first_element_text(security, "model", text, sizeof text); /* QEMU uses the first <secmodel> */
        put_text(o, "security", text);
    }
}

/* Lists the VMs that libvirt starts at boot. */
static void put_autostart_vm_names(virConnectPtr conn, struct json_object *o)
{
    struct json_object *names = json_object_new_array();
    AUTO_FREE virDomainPtr *all = NULL;
    int n = virConnectListAllDomains(conn, &all, VIR_CONNECT_LIST_DOMAINS_AUTOSTART);

    for (int i = 0; i < n; i++) {
        append_text(names, virDomainGetName(all[i]));
        (void)virDomainFree(all[i]);
    }
    put_json(o, "autostart", names);
}

/* Lists libvirt's active networks, which VM definitions refer to by name. */
static void put_active_libvirt_networks(virConnectPtr conn, struct json_object *o)
{
    struct json_object *names = json_object_new_array();
    AUTO_FREE virNetworkPtr *all = NULL;
    int n = virConnectListAllNetworks(conn, &all, VIR_CONNECT_LIST_NETWORKS_ACTIVE);

    for (int i = 0; i < n; i++) {
        append_text(names, virNetworkGetName(all[i]));
        (void)virNetworkFree(all[i]);
    }
    json_object_array_sort(names, compare_json_text);
    put_json(o, "networks", names);
}

static int print_libvirt_facts(void)
{
    AUTO_JSON struct json_object *o = json_object_new_object();
    virConnectPtr conn;
    struct err err = ERR_INIT;

    if (virt_open("qemu:///system", false, &conn, &err) == RC_OK) {
        put_host_uuid_and_security_model(conn, o);
        put_autostart_vm_names(conn, o);
        put_active_libvirt_networks(conn, o);
        (void)virConnectClose(conn);
    } else {
        put_text(o, "refuses", err.msg);
    }
    (void)puts(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    return 0;
}

/* Adds the results of the child process that queried libvirt to the facts. */
static void put_libvirt_results(struct json_object *facts, struct bounded_child *child)
{
    AUTO_JSON struct json_object *o = read_child_json(child);

    if (o == NULL) {
        put_text(facts, "refuses", "libvirt is not responding");
        return;
    }
    copy_all_json_members(facts, o);
}

/* Stores QEMU's user name and UID. That user owns the open images, and other hosts see only the UID. */
static void put_qemu_user(struct json_object *facts, struct json_object *qemu_conf_settings)
{
    static const char *const users[] = {"libvirt-qemu", "qemu"};
    const char *set = get_text(qemu_conf_settings, "user");
    const struct passwd *p = set != NULL ? getpwnam(set) : NULL;

    for (size_t i = 0; set == NULL && p == NULL && i < sizeof users / sizeof *users; i++) {
        p = getpwnam(users[i]);
    }
    if (p != NULL) {
        put_text(facts, "user", p->pw_name);
        put_int(facts, "uid", p->pw_uid);
    }
}

static const char *swtpm_status(void)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;

    switch (read_program_output_and_status((const char *const[]){"swtpm", "--version", NULL}, &unused)) {
    case RC_NOT_FOUND:
        return "missing";
    case RC_FAILED:
        return "installed, but 'swtpm --version' fails";
    default:
        return "there"; /* also after a timeout, which read_put_names_of_timed_out_programs() reports */
    }
}

/* Reports whether UEFI firmware and swtpm are installed. */
static void put_firmware_support(struct json_object *facts)
{
    static const char *const folders[] = {"/usr/share/qemu/firmware", "/etc/qemu/firmware"};
    bool has = false;

    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        AUTO_CLOSEDIR DIR *dir = opendir(folders[i]);
        struct dirent *d;

        while (dir != NULL && (d = readdir(dir)) != NULL) {
            has |= strstr(d->d_name, ".json") != NULL;
        }
    }
    put_text(facts, "uefi", has ? "there" : "missing");
    put_text(facts, "tpm", swtpm_status());
}

/* Lists the missing AppArmor rules, each as "FILE: RULE". */
static void put_missing_apparmor_rules(struct json_object *facts)
{
    struct json_object *lacks = json_object_new_array();

    for (const struct apparmor_rule *r = apparmor_rules; r->rule != NULL; r++) {
        char text[512];

        if (apparmor_is_on() && apparmor_rule_is_missing(r)) {
            (void)snprintf(text, sizeof text, "%s: %s", r->file, r->rule);
            append_text(lacks, text);
        }
    }
    put_json(facts, "rules_missing", lacks);
}

/* True if libvirt started before clusterd's hook was installed. libvirt finds hooks only at startup. */
static bool libvirt_started_before_hook_install(struct json_object *services)
{
    static const char *const daemons[] = {"libvirtd.service", "virtqemud.service"};
    struct timespec now, up;
    struct stat hook;
    char line[64];

    if (stat("/etc/libvirt/hooks/qemu.d/clusterd", &hook) != 0) {
        return false;
    }
    (void)clock_gettime(CLOCK_REALTIME, &now);
    (void)clock_gettime(CLOCK_MONOTONIC, &up);
    for (size_t i = 0; i < sizeof daemons / sizeof *daemons; i++) {
        const char *const args[] = {
            "systemctl", "show", "--value", "--property=ExecMainStartTimestampMonotonic", daemons[i], NULL};
        struct json_object *active = get_json(get_json(services, daemons[i]), "active");
        long long since = active != NULL && strcmp(json_object_get_string(active), "active") == 0 &&
                                  read_first_line_of_program_output(args, line, sizeof line)
                              ? strtoll(line, NULL, 10) / 1000000
                              : 0;

        /* Compare the ctime, because packages preserve a file's mtime. */
        if (since > 0 && now.tv_sec - (up.tv_sec - since) < hook.st_ctim.tv_sec) {
            return true;
        }
    }
    return false;
}

void inspect_libvirt(struct json_object *request, struct json_object *facts)
{
    static const char *const of_qemu[] = {"user",
                                          "migration_port_min",
                                          "migration_port_max",
                                          "keepalive_interval",
                                          "auto_shutdown_try_save",
                                          "auto_shutdown_try_shutdown",
                                          "auto_shutdown_poweroff",
                                          NULL},
                             *const of_daemon[] = {"auth_tcp", NULL},
                             *const units[] = {"libvirt-guests.service", "libvirtd.service",
                                               "libvirtd.socket",        "virtqemud.service",
                                               "virtqemud.socket",       "libvirtd-tcp.socket",
                                               "virtproxyd-tcp.socket",  "libvirtd-tls.socket",
                                               "virtproxyd-tls.socket",  NULL};
    struct json_object *qemu = json_object_new_object(), *services = json_object_new_object(),
                       *daemon = json_object_new_object();
    struct bounded_child child;
    /* Query libvirt in a child, because the query might hang. */
    bool is_asked = bounded_begin(&child, print_libvirt_facts, LIBVIRT_MS);

    (void)request;
    read_settings_from_file("/etc/libvirt/qemu.conf", of_qemu, qemu);
    read_settings_from_file("/etc/libvirt/libvirtd.conf", of_daemon, daemon);
    read_settings_from_file("/etc/libvirt/virtproxyd.conf", of_daemon, daemon);
    read_systemd_unit_states(units, services);
    put_json(facts, "qemu", qemu);
    put_json(facts, "daemon", daemon);
    put_json(facts, "units", services);
    put_qemu_user(facts, qemu);
    put_firmware_support(facts);
    put_missing_apparmor_rules(facts);
    put_bool(facts, "certificate", access(PKI_DIR "/host.pem", F_OK) == 0);
    put_bool(facts, "hook_unread", libvirt_started_before_hook_install(services));
    if (is_asked) {
        put_libvirt_results(facts, &child);
    } else {
        put_text(facts, "refuses", "cannot start a process to query libvirt");
    }
}

/* ---- memory and other limits ---- */

#define HUGEPAGES "/sys/kernel/mm/hugepages"
#define SYNCS     5

static void put_meminfo(struct json_object *facts)
{
    static const struct {
        const char *field, *key;
    } fields[] = {{"MemTotal:", "total"},
                  {"MemAvailable:", "available"},
                  {"SwapTotal:", "swap"},
                  {"SwapFree:", "swap_free"}};
    AUTO_FCLOSE FILE *f = fopen("/proc/meminfo", "re");
    char line[256], name[64];
    long long kib;

    while (f != NULL && fgets(line, sizeof line, f) != NULL) {
        for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
            if (sscanf(line, "%63s %lld", name, &kib) == 2 && strcmp(name, fields[i].field) == 0) {
                put_int(facts, fields[i].key, kib * 1024);
            }
        }
    }
}

static int64_t read_hugepages_value(const char *page_size_dir, const char *file)
{
    char path[512];

    (void)snprintf(path, sizeof path, HUGEPAGES "/%s/%s", page_size_dir, file);
    return read_number_from_file(path);
}

/* Lists the reserved huge pages of each size. */
static void put_hugepages(struct json_object *facts)
{
    struct json_object *all = json_object_new_array();
    AUTO_CLOSEDIR DIR *dir = opendir(HUGEPAGES);
    struct dirent *d;
    long long kib;

    while (dir != NULL && (d = readdir(dir)) != NULL) {
        if (sscanf(d->d_name, "hugepages-%lldkB", &kib) == 1 &&
            read_hugepages_value(d->d_name, "nr_hugepages") > 0) {
            struct json_object *o = json_object_new_object();

            put_int(o, "size", kib * 1024);
            put_int(o, "pages", read_hugepages_value(d->d_name, "nr_hugepages"));
            put_int(o, "free", read_hugepages_value(d->d_name, "free_hugepages"));
            append_json(all, o);
        }
    }
    put_json(facts, "hugepages", all);
}

/* Writes and syncs block number `block_number`. Returns the time taken in µs, or -1 on failure. */
static int64_t time_block_write(int fd, size_t block_number)
{
    static const char block[4096];
    const int64_t begun_us = g_get_monotonic_time();

    if (pwrite(fd, block, sizeof block, (off_t)(block_number * sizeof block)) != sizeof block ||
        fsync(fd) != 0) {
        return -1;
    }
    return g_get_monotonic_time() - begun_us;
}

/* Returns the median time of several synced writes in µs, or -1 if unknown. O_TMPFILE leaves no file
 * behind. */
static int64_t measure_median_fsync_time_us(const char *folder)
{
    AUTO_CLOSE int fd = open(folder, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    int64_t took[SYNCS];

    if (fd < 0) {
        return -1;
    }
    for (size_t i = 0; i < SYNCS; i++) {
        took[i] = time_block_write(fd, i);
    }
    qsort(took, SYNCS, sizeof *took, compare_int64);
    return took[0] < 0 ? -1 : took[SYNCS / 2];
}

/* Stores the free space and sync time of the file system that holds, or will hold, the journal. */
static void put_journal_space_and_sync_time(struct json_object *facts)
{
    const char *folder = access("/var/lib/clusterd", F_OK) == 0 ? "/var/lib/clusterd" : "/var/lib";
    struct statvfs v;

    if (statvfs(folder, &v) == 0) {
        put_int(facts, "state_free", (int64_t)(v.f_bavail * v.f_frsize));
    }
    put_int(facts, "state_sync_us", measure_median_fsync_time_us(folder));
}

/* Stores the ECC memory error counts since boot. They are 0 on a host without EDAC. */
static void put_memory_errors(struct json_object *facts)
{
    static const char *const keys[] = {"ce_count", "ue_count"}, *const names[] = {"corrected", "uncorrected"};
    char path[128];

    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
        int64_t sum = 0, n = 0;

        for (unsigned i = 0; n >= 0; i++) {
            (void)snprintf(path, sizeof path, "/sys/devices/system/edac/mc/mc%u/%s", i, keys[k]);
            n = read_number_from_file(path);
            sum += n > 0 ? n : 0;
        }
        put_int(facts, names[k], sum);
    }
}

/* Stores the limits of machine.slice, which contains all VMs. Each is a number or "infinity". */
static void put_machine_slice_limits(struct json_object *facts)
{
    static const char *const properties[] = {"MemoryMax", "TasksMax"};
    char property[32], line[64];

    for (size_t i = 0; i < sizeof properties / sizeof *properties; i++) {
        (void)snprintf(property, sizeof property, "--property=%s", properties[i]);
        if (read_first_line_of_program_output(
                (const char *const[]){"systemctl", "show", "--value", property, "machine.slice", NULL}, line,
                sizeof line)) {
            put_text(facts, properties[i], line);
        }
    }
}

void inspect_memory(struct json_object *request, struct json_object *facts)
{
    static const char *const keys[] = {"memory_mib", NULL};

    (void)request;
    put_meminfo(facts);
    read_clusterd_settings(keys, facts);
    put_hugepages(facts);
    put_journal_space_and_sync_time(facts);
    put_memory_errors(facts);
    put_machine_slice_limits(facts);
    put_int(facts, "overcommit", read_number_from_file("/proc/sys/vm/overcommit_memory"));
    put_int(facts, "aio_used", read_number_from_file("/proc/sys/fs/aio-nr"));
    put_int(facts, "aio_max", read_number_from_file("/proc/sys/fs/aio-max-nr"));
}

/* ---- KVM ---- */

/* KVM is tested by running a minimal VM, because /dev/kvm can exist and still fail or hang, for example
 * inside a VM. */

#define TRY_MS 9000 /* limit for the KVM test; a busy host needs seconds, mostly for startup */

static int print_kvm_error(const char *what)
{
    printf("%s: %s", what, strerror(errno));
    return 1;
}

#ifdef __x86_64__

#define CODE_AT 0x1000
#define TSS_AT  0xfffbd000

/* Loads a page with one `hlt` instruction, which the vCPU runs in its initial real mode. */
static int load_hlt_instruction_into_test_vm(int vm_fd, int vcpu_fd)
{
    void *page = mmap(NULL, CODE_AT, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct kvm_userspace_memory_region memory = {.guest_phys_addr = CODE_AT, .memory_size = CODE_AT};
    struct kvm_sregs s;
    struct kvm_regs r = {.rip = CODE_AT, .rflags = 2};

    if (page == MAP_FAILED) {
        return -1;
    }
    *(unsigned char *)page = 0xf4;
    memory.userspace_addr = (__u64)(size_t)page;
    /* Old Intel CPUs need a TSS for real mode; other CPUs ignore it. */
    (void)ioctl(vm_fd, KVM_SET_TSS_ADDR, TSS_AT);
    if (ioctl(vm_fd, KVM_SET_USER_MEMORY_REGION, &memory) < 0 || ioctl(vcpu_fd, KVM_GET_SREGS, &s) < 0) {
        return -1;
    }
    s.cs.base = 0;
    s.cs.selector = 0;
    return ioctl(vcpu_fd, KVM_SET_SREGS, &s) < 0 ? -1 : ioctl(vcpu_fd, KVM_SET_REGS, &r);
}

static int run_test_vcpu_until_halt(int kvm, int vm, int cpu)
{
    int size = ioctl(kvm, KVM_GET_VCPU_MMAP_SIZE, 0);
    const struct kvm_run *state =
        size > 0 ? mmap(NULL, (size_t)size, PROT_READ | PROT_WRITE, MAP_SHARED, cpu, 0) : MAP_FAILED;

    if (state == MAP_FAILED || load_hlt_instruction_into_test_vm(vm, cpu) < 0 || ioctl(cpu, KVM_RUN, 0) < 0) {
        return print_kvm_error("cannot run a test VM");
    }
    if (state->exit_reason != KVM_EXIT_HLT) {
        printf("a minimal VM that tests KVM stopped with exit reason %u instead of the expected KVM_EXIT_HLT",
               state->exit_reason);
        return 1;
    }
    return 0;
}

#else

static int run_test_vcpu_until_halt(int kvm, int vm, int cpu)
{
    (void)kvm;
    (void)vm;
    (void)cpu;
    return 0;
}

#endif

static int run_test_vm(void)
{
    int kvm = open("/dev/kvm", O_RDWR | O_CLOEXEC), vm, cpu;

    if (kvm < 0) {
        return errno == ENOENT ? 2 : print_kvm_error("cannot open /dev/kvm");
    }
    vm = ioctl(kvm, KVM_CREATE_VM, 0);
    cpu = vm < 0 ? -1 : ioctl(vm, KVM_CREATE_VCPU, 0);
    return cpu < 0 ? print_kvm_error("cannot create a test VM") : run_test_vcpu_until_halt(kvm, vm, cpu);
}

/* Runs one instruction in a test VM, for at most 9 s. Writes "works", "absent", "hangs" or an error
 * message. */
static void test_kvm(char *out, size_t size)
{
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    int status = bounded_ask(run_test_vm, TRY_MS, &said);

    buf_u8(&said, '\0');
    (void)snprintf(out, size, "%s",
                   status == 0   ? "works"
                   : status == 2 ? "absent"
                   : status < 0  ? "hangs"
                                 : (const char *)said.data);
}

/* ---- CPU features, as libvirt and KVM report them ---- */

/* Timeout for the KVM test and the query of libvirt's CPU models together. It is long because a freshly
 * started libvirt first probes QEMU's capabilities. */
#define LOOK_MS 14000

/* Whether the KVM test succeeded. Global, so that the child process that queries libvirt inherits it. */
static bool has_kvm;

static void append_text_to_json_list(const char *text, void *list)
{
    append_text(list, text);
}

struct models {
    virConnectPtr conn;
    struct json_object *found; /* {"CPU MODEL NAME": number of its features} */
};

static void put_cpu_model_feature_count(const char *name, void *models_context)
{
    struct models *m = models_context;
    CLEANUP(cpu_words_fini) struct cpu_words features = {.count = 0};

    cpu_add_model_features(m->conn, has_kvm ? "kvm" : NULL, name, &features);
    put_int(m->found, name, (int64_t)features.count);
}

/* Lists the machine types for the host's architecture. The caller owns the result. */
static struct json_object *list_qemu_machine_types(virConnectPtr conn)
{
    AUTO_FREE char *capabilities = virConnectGetCapabilities(conn);
    struct json_object *list = json_object_new_array();

    if (capabilities != NULL) {
        cpu_for_each_xpath_match(capabilities,
                                 "/capabilities/guest/arch[@name=/capabilities/host/cpu/arch]/machine",
                                 append_text_to_json_list, list);
    }
    return list;
}

static int print_cpu_models_and_machine_types(void)
{
    AUTO_JSON struct json_object *o = json_object_new_object();
    struct models models = {.found = json_object_new_object()};
    AUTO_FREE char *capabilities = NULL;
    CLEANUP(cpu_fini) struct cpu host = {.phys_bits = 0};

    if (virt_open("qemu:///system", false, &models.conn, NULL) != RC_OK) {
        return 1;
    }
    capabilities = virConnectGetDomainCapabilities(models.conn, NULL, NULL, NULL, has_kvm ? "kvm" : NULL, 0);
    if (capabilities == NULL) {
        return 1;
    }
    if (cpu_read_host(models.conn, has_kvm ? "kvm" : NULL, &host)) {
        struct json_object *features = json_object_new_array();

        for (size_t i = 0; i < host.features.count; i++) {
            append_text_to_json_list(host.features.word[i], features);
        }
        put_json(o, "features", features);
    }
    cpu_for_each_xpath_match(capabilities, CPU_USABLE_MODELS, put_cpu_model_feature_count, &models);
    put_json(o, "models", models.found);
    put_json(o, "machines", list_qemu_machine_types(models.conn));
    (void)puts(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    (void)virConnectClose(models.conn);
    return 0;
}

/* Stores the vendor, model and virtualization support of the first CPU in /proc/cpuinfo. */
static void put_cpuinfo(struct json_object *facts)
{
    AUTO_FCLOSE FILE *f = fopen("/proc/cpuinfo", "re");
    AUTO_FREE char *line = NULL;
    size_t size = 0;

    while (f != NULL && getline(&line, &size, f) > 1) {
        char *value = strchr(line, ':');

        if (value == NULL) {
            continue;
        }
        value += 1 + strspn(value + 1, " ");
        value[strcspn(value, "\n")] = '\0';
        if (strncmp(line, "vendor_id", 9) == 0) {
            put_text(facts, "vendor", value);
        } else if (strncmp(line, "model name", 10) == 0) {
            put_text(facts, "model", value);
        } else if (strncmp(line, "flags", 5) == 0) {
            put_bool(facts, "virtualization", strstr(value, " vmx") != NULL || strstr(value, " svm") != NULL);
        }
    }
}

void inspect_cpus(struct json_object *request, struct json_object *facts)
{
    struct bounded_child child;
    bool begun;
    long until = monotonic_ms() + LOOK_MS;
    char kvm[256];

    (void)request;
    put_cpuinfo(facts);
    put_int(facts, "cpus", sysconf(_SC_NPROCESSORS_ONLN));
    test_kvm(kvm, sizeof kvm);
    put_text(facts, "kvm", kvm);
    has_kvm = strcmp(kvm, "works") == 0;
    begun = bounded_begin(&child, print_cpu_models_and_machine_types, until - monotonic_ms());
    put_json(facts, "guests", begun ? read_child_json(&child) : NULL);
}
