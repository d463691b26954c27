/* inspect_libvirt.c - libvirt's and QEMU's settings, and what starts and ends VMs beside the cluster. */
#include "host.h"

#include <dirent.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "apparmor.h"
#include "common/rc.h"
#include "read.h"
#include "base/virt.h"

#define LIBVIRT_MS 11000

/* The text of the first element of that name, in libvirt's own well-formed answer; "": there is none. */
static void element(const char *xml, const char *name, char *out, size_t size)
{
    char tag[64];
    const char *at;

    (void)snprintf(tag, sizeof tag, "<%s>", name);
    at = strstr(xml, tag);
    at = at != NULL ? at + strlen(tag) : "";
    (void)snprintf(out, size, "%.*s", (int)strcspn(at, "<"), at);
}

static void put_capabilities(virConnectPtr conn, struct json_object *o)
{
    char *xml = virConnectGetCapabilities(conn), text[128];
    const char *security = xml != NULL ? strstr(xml, "<secmodel>") : NULL;

    if (xml != NULL) {
        element(xml, "uuid", text, sizeof text);
        put_text(o, "uuid", text);
    }
    if (security != NULL) {
        element(security, "model", text, sizeof text); /* the first is the one that confines QEMU */
        put_text(o, "security", text);
    }
    free(xml);
}

/* The VMs that libvirt starts at this host's boot. */
static void put_autostart(virConnectPtr conn, struct json_object *o)
{
    struct json_object *names = json_object_new_array();
    virDomainPtr *all = NULL;
    int n = virConnectListAllDomains(conn, &all, VIR_CONNECT_LIST_DOMAINS_AUTOSTART);

    for (int i = 0; i < n; i++) {
        (void)json_object_array_add(names, json_object_new_string(virDomainGetName(all[i])));
        (void)virDomainFree(all[i]);
    }
    free(all);
    (void)json_object_object_add(o, "autostart", names);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(json_object_get_string(*(struct json_object *const *)a),
                  json_object_get_string(*(struct json_object *const *)b));
}

/* libvirt's own networks that are active: VMs name them. */
static void put_networks(virConnectPtr conn, struct json_object *o)
{
    struct json_object *names = json_object_new_array();
    virNetworkPtr *all = NULL;
    int n = virConnectListAllNetworks(conn, &all, VIR_CONNECT_LIST_NETWORKS_ACTIVE);

    for (int i = 0; i < n; i++) {
        (void)json_object_array_add(names, json_object_new_string(virNetworkGetName(all[i])));
        (void)virNetworkFree(all[i]);
    }
    free(all);
    json_object_array_sort(names, by_name);
    (void)json_object_object_add(o, "networks", names);
}

static int ask_libvirt(void)
{
    struct json_object *o = json_object_new_object();
    virConnectPtr conn;
    struct err err = ERR_INIT;

    if (virt_open("qemu:///system", false, &conn, &err) == RC_OK) {
        put_capabilities(conn, o);
        put_autostart(conn, o);
        put_networks(conn, o);
        (void)virConnectClose(conn);
    } else {
        put_text(o, "refuses", err.msg);
    }
    (void)puts(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    json_object_put(o);
    return 0;
}

/* What the child has heard from the daemon, among the facts. */
static void put_daemon(struct json_object *facts, struct bounded_child *child)
{
    struct json_object *o = read_child(child);

    if (o == NULL) {
        put_text(facts, "refuses", "libvirt does not answer");
        return;
    }
    put_all(facts, o);
    json_object_put(o);
}

/* The user that QEMU runs as owns the images that it opens; others see the number. */
static void put_user(struct json_object *facts, struct json_object *qemu)
{
    static const char *const users[] = {"libvirt-qemu", "qemu"};
    const char *set = json_object_get_string(json_object_object_get(qemu, "user"));
    const struct passwd *p = set != NULL ? getpwnam(set) : NULL;

    for (size_t i = 0; set == NULL && p == NULL && i < sizeof users / sizeof *users; i++) {
        p = getpwnam(users[i]);
    }
    if (p != NULL) {
        put_text(facts, "user", p->pw_name);
        put_int(facts, "uid", p->pw_uid);
    }
}

/* What VMs with UEFI or a TPM need. */
static void put_programs(struct json_object *facts)
{
    static const char *const folders[] = {"/usr/share/qemu/firmware", "/etc/qemu/firmware"};
    bool has = false;
    char line[256];

    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        DIR *dir = opendir(folders[i]);
        struct dirent *d;

        while (dir != NULL && (d = readdir(dir)) != NULL) {
            has |= strstr(d->d_name, ".json") != NULL;
        }
        if (dir != NULL) {
            (void)closedir(dir);
        }
    }
    put_text(facts, "uefi", has ? "there" : "missing");
    has = read_output((const char *const[]){"swtpm", "--version", NULL}, line, sizeof line);
    put_text(facts, "tpm", has ? "there" : "missing");
}

/* The rules that a profile lacks, as "FILE: RULE". */
static void put_rules(struct json_object *facts)
{
    struct json_object *lacks = json_object_new_array();

    for (const struct apparmor_rule *r = apparmor_rules; r->rule != NULL; r++) {
        char text[512];

        if (apparmor_is_on() && apparmor_lacks(r)) {
            (void)snprintf(text, sizeof text, "%s: %s", r->file, r->rule);
            (void)json_object_array_add(lacks, json_object_new_string(text));
        }
    }
    (void)json_object_object_add(facts, "rules_missing", lacks);
}

/* Whether libvirt runs since before clusterd's hook was installed: it looks for hooks when it starts. */
static bool is_hook_unread(struct json_object *services)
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
        struct json_object *active =
            json_object_object_get(json_object_object_get(services, daemons[i]), "active");
        long long since = active != NULL && strcmp(json_object_get_string(active), "active") == 0 &&
                                  read_output(args, line, sizeof line)
                              ? strtoll(line, NULL, 10) / 1000000
                              : 0;

        /* by its change, since packages keep a file's time */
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
                                               "virtproxyd-tcp.socket",  NULL};
    struct json_object *qemu = json_object_new_object(), *services = json_object_new_object(),
                       *daemon = json_object_new_object();
    struct bounded_child child;
    bool is_asked = bounded_begin(&child, ask_libvirt, LIBVIRT_MS); /* it may hang, and all else goes on */

    (void)request;
    read_settings("/etc/libvirt/qemu.conf", of_qemu, qemu);
    read_settings("/etc/libvirt/libvirtd.conf", of_daemon, daemon);
    read_settings("/etc/libvirt/virtproxyd.conf", of_daemon, daemon);
    read_units(units, services);
    (void)json_object_object_add(facts, "qemu", qemu);
    (void)json_object_object_add(facts, "daemon", daemon);
    (void)json_object_object_add(facts, "units", services);
    put_user(facts, qemu);
    put_programs(facts);
    put_rules(facts);
    put_bool(facts, "hook_unread", is_hook_unread(services));
    if (is_asked) {
        put_daemon(facts, &child);
    } else {
        put_text(facts, "refuses", "no process could be started that asks it");
    }
}
