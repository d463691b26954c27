/* inspect.c - the action `inspect`: its table of topics, and the topics about the operating system. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "base/virt.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/mount_table.h"
#include "common/rc.h"
#include "common/start_profile.h"
#include "common/watchdog_driver.h"
#include "config.h"
#include "host/host.h"
#include "host/read.h"
#include "pki/pki.h"
#include "volume/mounts.h"
#include "base/files.h"
#include "common/dns_name.h"
#include "volume/server.h"

/* ---- name and versions ---- */

/* Stores the first version number found in a line of a program's output. */
static void put_version_parsed_from_line(struct json_object *facts, const char *key, const char *line)
{
    size_t at = strcspn(line, "0123456789");
    char version[64];

    (void)snprintf(version, sizeof version, "%.*s", (int)strspn(line + at, "0123456789."), line + at);
    put_text(facts, key, version[0] != '\0' ? version : NULL);
}

/* Stores the version of the first of these programs that is installed, or "" if it does not answer in
 * time. */
static void put_program_version(struct json_object *facts, const char *key, const char *const *programs,
                                const char *version_option)
{
    char line[256];

    for (size_t i = 0; programs[i] != NULL; i++) {
        if (read_first_line_of_program_output((const char *const[]){programs[i], version_option, NULL}, line,
                                              sizeof line)) {
            put_version_parsed_from_line(facts, key, line);
            return;
        }
        if (read_is_program_installed(programs[i])) {
            put_text(facts, key, "");
            return;
        }
    }
}

static void put_qemu_version(struct json_object *facts, const char *architecture)
{
    char name[128];

    (void)snprintf(name, sizeof name, "qemu-system-%s", architecture);
    put_program_version(facts, "qemu", (const char *const[]){name, "/usr/libexec/qemu-kvm", NULL},
                        "--version");
}

static void put_unattended_upgrades_status(struct json_object *facts)
{
    static const char *const ask[] = {"apt-config", "shell",
                                      "ENABLE",     "APT::Periodic::Enable",
                                      "EVERY",      "APT::Periodic::Unattended-Upgrade",
                                      "REBOOT",     "Unattended-Upgrade::Automatic-Reboot/b",
                                      NULL};
    static const char *const timer[] = {"apt-daily-upgrade.timer", NULL};
    AUTO_JSON struct json_object *units = json_object_new_object();
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    const char *said, *state;

    if (!read_is_program_installed("unattended-upgrade") || !read_program_output(ask, &out)) {
        return;
    }
    read_systemd_unit_states(timer, units);
    state = get_text(get_json(units, timer[0]), "active");
    said = (const char *)out.data;
    if (strstr(said, "EVERY=") != NULL && strstr(said, "EVERY='0'") == NULL &&
        strstr(said, "ENABLE='0'") == NULL && (state == NULL || strcmp(state, "active") == 0)) {
        put_text(facts, "unattended_upgrades",
                 strstr(said, "REBOOT='true'") != NULL ? "reboots" : "installs");
    }
}

static void inspect_operating_system(struct json_object *request, struct json_object *facts)
{
    static const char *const release[] = {"PRETTY_NAME", NULL};
    static const char *const managers[] = {"pacemaker.service", "sbd.service", "pve-ha-lrm.service",
                                           "ovirt-ha-agent.service", NULL};
    AUTO_JSON struct json_object *distribution = json_object_new_object();
    struct json_object *others = json_object_new_object();
    struct utsname u = {.release = ""};
    char line[256];

    (void)request;
    if (uname(&u) == 0) {
        put_text(facts, "name", u.nodename);
        put_text(facts, "kernel", u.release);
        put_text(facts, "architecture", u.machine);
        put_qemu_version(facts, u.machine);
    }
    put_text(facts, "clusterd", PACKAGE_VERSION);
    put_bool(facts, "root", geteuid() == 0);
    read_settings_from_file("/etc/os-release", release, distribution);
    put_json(facts, "distribution", json_object_get(get_json(distribution, release[0])));
    put_program_version(facts, "corosync", (const char *const[]){"corosync", NULL}, "-v");
    put_program_version(facts, "libvirt", (const char *const[]){"libvirtd", "virtqemud", NULL}, "--version");
    put_text(facts, "machine_id",
             read_first_line_of_file("/etc/machine-id", line, sizeof line) ? line : NULL);
    read_systemd_unit_states(managers, others);
    put_json(facts, "managers", others);
    put_bool(facts, "reboot_due", is_reboot_due(u.release));
    put_unattended_upgrades_status(facts);
}

/* ---- the host's name, as the host and libvirt see it ---- */

#define NAME_BYTES         256
#define LISTED_NAMES_BYTES 16384

/* Returns the host name that libvirt on this host tells the source of an incoming migration to connect to.
 * Follows the logic of libvirt's virGetHostname(). */
static const char *host_name_used_by_libvirt(const char *name, const struct addrinfo *resolved)
{
    bool whole = strncmp(name, "localhost", strlen("localhost")) == 0 || strchr(name, '.') != NULL;
    const char *canonical =
        resolved != NULL && resolved->ai_canonname != NULL ? resolved->ai_canonname : name;

    return whole || strncmp(canonical, "localhost", strlen("localhost")) == 0 ? name : canonical;
}

/* Stores the names in /etc/hosts as one text. Omits the fact if there are too many for a reply. */
static void put_hosts_file_names(struct json_object *facts)
{
    CLEANUP(buf_fini) struct buf file = BUF_INIT;
    CLEANUP(buf_fini) struct buf names = BUF_INIT;
    int rc = files_read(HOSTS_FILE, HOSTS_FILE_MAX, &file, NULL);
    const char *cursor = rc == RC_OK ? (const char *)file.data : "";
    char name[DNS_NAME_SIZE];

    while (dns_next_hosts_file_name(&cursor, name)) {
        buf_raw(&names, name, strlen(name));
        buf_u8(&names, ' ');
    }
    buf_u8(&names, '\0');
    if (!names.failed && names.len <= LISTED_NAMES_BYTES) {
        put_text(facts, "hosts_file", (const char *)names.data);
    }
}

static void put_ceph_monitors(struct json_object *facts)
{
    struct json_object *list = json_object_new_array();
    char monitors[4096] = "", host[256], port[8];
    const char *cursor = ceph_read_monitor_list(CEPH_CONF, monitors, sizeof monitors) ? monitors : "";

    while (ceph_parse_next_monitor(&cursor, host, port)) {
        append_text(list, host);
    }
    put_json(facts, "ceph_monitors", list);
}

static void inspect_host_name_resolution(struct json_object *request, struct json_object *facts)
{
    const struct addrinfo how = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
    struct json_object *addresses = json_object_new_array();
    char name[NAME_BYTES] = "", text[NAME_BYTES];
    struct addrinfo *found = NULL;
    int rc;

    (void)request;
    (void)gethostname(name, sizeof name - 1);
    rc = getaddrinfo(name, NULL, &how, &found);
    put_text(facts, "name", name);
    put_text(facts, "libvirt", host_name_used_by_libvirt(name, found));
    put_text(facts, "unknown", rc != 0 ? gai_strerror(rc) : NULL);
    for (struct addrinfo *a = found; a != NULL; a = a->ai_next) {
        if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) == 0) {
            append_text(addresses, text);
        }
    }
    put_json(facts, "addresses", addresses);
    /* Report whether the host has a cluster certificate: migrations then use its address, so the name does
     * not have to resolve. */
    put_bool(facts, "certificate", access(PKI_DIR "/host.pem", F_OK) == 0);
    put_hosts_file_names(facts);
    put_ceph_monitors(facts);
    if (found != NULL) {
        freeaddrinfo(found);
    }
}

/* ---- time synchronization ---- */

static void inspect_clocks(struct json_object *request, struct json_object *facts)
{
    static const char *const services[] = {"chrony.service",   "chronyd.service", "systemd-timesyncd.service",
                                           "ntpsec.service",   "ntp.service",     "ntpd.service",
                                           "openntpd.service", "ptp4l.service",   NULL};
    struct json_object *units = json_object_new_object();
    struct timex t = {0};
    int state = adjtimex(&t);

    (void)request;
    put_int(facts, "now_ms", realtime_ms());
    put_bool(facts, "synchronized", state >= 0 && state != TIME_ERROR && (t.status & STA_UNSYNC) == 0);
    read_systemd_unit_states(services, units);
    put_json(facts, "services", units);
}

/* ---- watchdog devices ---- */

/* Watchdogs are inspected only through sysfs, because opening the device would arm it. */

#define CLASS "/sys/class/watchdog"

static void put_sysfs_value(struct json_object *o, const char *directory, const char *file_name)
{
    char path[600], line[128];

    (void)snprintf(path, sizeof path, "%s/%s", directory, file_name);
    put_text(o, file_name, read_first_line_of_file(path, line, sizeof line) ? line : NULL);
}

/* Adds /dev/watchdog to the list if it belongs to a legacy driver, one that is not listed in
 * /sys/class/watchdog. Normally /dev/watchdog is just an alias of watchdog0. */
static void add_legacy_watchdog(struct json_object *devices)
{
    struct json_object *o;

    if (access("/sys/class/misc/watchdog", F_OK) != 0 || access(CLASS "/watchdog0", F_OK) == 0) {
        return;
    }
    o = json_object_new_object();
    put_text(o, "device", "watchdog");
    if (access(WATCHDOG_IPMI_PARAMETERS, F_OK) == 0) {
        put_text(o, "identity", WATCHDOG_IPMI);
        put_sysfs_value(o, WATCHDOG_IPMI_PARAMETERS, "timeout");
        put_sysfs_value(o, WATCHDOG_IPMI_PARAMETERS, "nowayout");
        put_sysfs_value(o, WATCHDOG_IPMI_PARAMETERS, "action");
    }
    append_json(devices, o);
}

static void add_watchdog_device(struct json_object *devices, const char *name)
{
    struct json_object *o = json_object_new_object();
    char directory[512];

    (void)snprintf(directory, sizeof directory, CLASS "/%s", name);
    put_text(o, "device", name);
    put_sysfs_value(o, directory, "identity");
    put_sysfs_value(o, directory, "state"); /* "active" if a process feeds it */
    put_sysfs_value(o, directory, "timeout");
    put_sysfs_value(o, directory, "nowayout");
    append_json(devices, o);
}

/* Lists the host's watchdog devices. The first one in the list is the one that /dev/watchdog opens. */
static void inspect_watchdog(struct json_object *request, struct json_object *facts)
{
    struct json_object *devices = json_object_new_array();
    struct dirent **names = NULL;
    int n = scandir(CLASS, &names, NULL, alphasort);

    (void)request;
    add_legacy_watchdog(devices);
    for (int i = 0; i < n; i++) {
        if (names[i]->d_name[0] != '.') {
            add_watchdog_device(devices, names[i]->d_name);
        }
        free(names[i]);
    }
    free((void *)names);
    put_json(facts, "devices", devices);
}

/* ---- existing storage, BMC and VMs that a new cluster could use ---- */

/* Lists the mounted network file systems. `cluster setup` suggests using them when it finishes. */

static void put_network_mounts(struct json_object *facts)
{
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};
    struct json_object *list = json_object_new_array();

    (void)mount_table_read(&table, MOUNTINFO);
    for (size_t i = 0; i < table.n; i++) {
        if (netmount_is(table.mount[i].type)) {
            append_text(list, table.mount[i].point);
        }
    }
    put_json(facts, "folders", list);
}

/* Stores the IP address that the host's BMC reports. */
static void put_bmc_address(struct json_object *facts)
{
    static const char *const ask[] = {
        "sh", "-c", "[ -e /dev/ipmi0 ] && ipmitool lan print | sed -n 's/^IP Address  *: *//p'", NULL};
    char address[64];

    if (read_first_line_of_program_output(ask, address, sizeof address) &&
        strspn(address, "0.") < strlen(address)) {
        put_text(facts, "bmc", address);
    }
}

static void put_libvirt_vm_names(struct json_object *facts)
{
    struct json_object *list = json_object_new_array();
    virConnectPtr conn;
    virDomainPtr *domain = NULL;
    bool answers = virt_open("qemu:///system", true, &conn, NULL) == RC_OK;
    int n = answers ? virConnectListAllDomains(conn, &domain, 0) : 0;

    for (int i = 0; i < n; i++) {
        if (strcmp(virDomainGetName(domain[i]), START_TEST_NAME) != 0) {
            append_text(list, virDomainGetName(domain[i]));
        }
        (void)virDomainFree(domain[i]);
    }
    free(domain);
    if (answers) {
        (void)virConnectClose(conn);
    }
    put_json(facts, "vms", list);
}

static void inspect_mounts_bmc_and_vms(struct json_object *request, struct json_object *facts)
{
    (void)request;
    put_network_mounts(facts);
    put_bmc_address(facts);
    put_libvirt_vm_names(facts);
}

/* ---- all topics ---- */

#define TOPIC_MS    15000 /* per topic, in case libvirtd or storage hangs; clusterd waits 20 s */
#define PROGRAMS_MS 12000 /* for the programs that a topic runs; leaves time to send other facts */
#define FACTS_BYTES (1024 * 1024)

static const struct topic {
    const char *name;
    void (*look)(struct json_object *request, struct json_object *facts);
} topics[] = {
    {"system", inspect_operating_system},
    {"processors", inspect_cpus},
    {"memory", inspect_memory},
    {"libvirt", inspect_libvirt},
    {"watchdog", inspect_watchdog},
    {"certificates", inspect_certificates},
    {"names", inspect_host_name_resolution},
    {"clocks", inspect_clocks},
    {"network", inspect_network},
    {"membership", inspect_membership},
    {"volumes", inspect_volumes},
    {"offers", inspect_mounts_bmc_and_vms},
    {"pacemaker", inspect_pacemaker},
    {"timing", inspect_cluster_timeouts},
    {"witness", inspect_witness},
    {"available", inspect_available_storage},
};

#define TOPICS (sizeof topics / sizeof *topics)

/* The arguments of inspect_topic_and_print_facts(), which the child process inherits. */
static const struct topic *topic;
static struct json_object *asked;

static int inspect_topic_and_print_facts(void)
{
    struct json_object *facts = json_object_new_object();

    /* Enlarge the pipe, because all topics write simultaneously but are read one after another. */
    (void)fcntl(STDOUT_FILENO, F_SETPIPE_SZ, FACTS_BYTES);
    read_set_program_time_limit(PROGRAMS_MS);
    topic->look(asked, facts);
    read_put_names_of_timed_out_programs(facts);
    return print_and_release_json(facts);
}

/* Reads the facts from a topic's child process. If the child does not answer, the result has only the
 * member "error". */
static struct json_object *read_topic_facts(struct bounded_child *child)
{
    struct json_object *facts = read_child_json(child);

    if (facts == NULL) {
        facts = json_object_new_object();
        put_text(facts, "error", "the check timed out");
    }
    return facts;
}

/* True if the request's "topics" lists this topic. Without that member, all topics are inspected. */
static bool is_topic_requested(struct json_object *request, const char *name)
{
    struct json_object *names = get_json(request, "topics");
    bool all = !json_object_is_type(names, json_type_array), found = false;

    for (size_t i = 0; !all && i < json_object_array_length(names); i++) {
        const char *one = text_at(names, i);

        found = found || (one != NULL && strcmp(one, name) == 0);
    }
    return all || found;
}

int inspect_requested_topics(struct json_object *request, struct json_object *result, struct err *err)
{
    struct bounded_child child[TOPICS];

    asked = request;
    for (size_t i = 0; i < TOPICS; i++) {
        topic = &topics[i];
        if (is_topic_requested(request, topic->name) &&
            !bounded_begin(&child[i], inspect_topic_and_print_facts, TOPIC_MS)) {
            return err_set(err, RC_FAILED, "cannot start a process to inspect %s: %s", topic->name,
                           strerror(errno));
        }
    }
    for (size_t i = 0; i < TOPICS; i++) {
        if (is_topic_requested(request, topics[i].name)) {
            put_json(result, topics[i].name, read_topic_facts(&child[i]));
        }
    }
    return RC_OK;
}
