#include "new_vm.h"

#include <dirent.h>
#include <fcntl.h>
#include <net/if.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/disk_set.h"
#include "common/units.h"
#include "config/model.h"
#include "domain/firmware.h"
#include "domain/restore.h"
#include "output/output.h"
#include "request/client.h"
#include "request/wait.h"
#include "request/definition_check.h"

#define INTERFACES            "/sys/class/net"
#define FEATURES_MS           30000
#define POLL_MS               500
#define SECURE_BOOT_VARIABLES "/usr/share/OVMF/OVMF_VARS_4M.ms.fd"

static const char *vm_name(const struct new_disks *n)
{
    return out_text(n->request, "vm");
}

static int fail(const struct new_disks *n, const struct err *err)
{
    return cli_fail(n->c, err, "cannot create VM '%s'", vm_name(n));
}

int new_vm_check_name(struct cli *c, const char *name)
{
    if (name_valid(name)) {
        return 0;
    }
    return cli_refuse(c, RC_USAGE,
                      "use up to 63 letters, digits, '.', '_' and '-', and begin with a letter or digit",
                      "'%.100s' is not a valid VM name", out_clean(name));
}

int new_vm_begin(struct new_disks *n, struct cli *c, const char *name, const char *volume,
                 const char *near_vm)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct err err = ERR_INIT;
    int rc = new_vm_check_name(c, name);

    if (rc != 0) {
        return rc;
    }
    rc = client_call(c, "vm show", client_args("vm", name, NULL), &vm, &err);
    if (rc == 0) {
        return cli_refuse(c, RC_REFUSED, "choose another name", "VM '%s' already exists", name);
    }
    return rc == RC_NOT_FOUND ? new_disks_init(n, c, name, NULL, volume, near_vm)
                              : cli_fail(c, &err, "cannot create VM '%s'", name);
}

/* ---- networks ---- */

static bool is_bridge_here(const char *name)
{
    return access(cli_format(INTERFACES "/%s/bridge", name).text, F_OK) == 0;
}

static bool is_libvirt_network_here(const char *name)
{
    return access(cli_format("/etc/libvirt/qemu/networks/%s.xml", name).text, F_OK) == 0;
}

/* Omits the bridges of libvirt's and Docker's NAT networks, which end at their host. The caller owns the
 * list. */
static struct json_object *list_bridges(void)
{
    struct json_object *bridges = json_object_new_array();
    AUTO_CLOSEDIR DIR *dir = opendir(INTERFACES);
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        if (is_bridge_here(entry->d_name) && !g_str_has_prefix(entry->d_name, "virbr") &&
            !g_str_has_prefix(entry->d_name, "docker")) {
            append_text(bridges, cli_format("bridge:%.*s", IF_NAMESIZE, entry->d_name).text);
        }
    }
    return bridges;
}

struct json_object *new_vm_list_networks(struct json_object *place)
{
    struct json_object *list = list_bridges(), *used = out_get(place, "networks");

    if (used == NULL) {
        return list;
    }
    JSON_EACH(used, it)
    {
        if (!list_has(list, json_object_iter_peek_name(&it))) {
            append_text(list, json_object_iter_peek_name(&it));
        }
    }
    return list;
}

bool new_vm_find_default_network(struct json_object *place, char out[NEW_VM_NETWORK_SIZE])
{
    AUTO_JSON struct json_object *all = new_vm_list_networks(place);
    int64_t most = out_length(all) == 1 ? -1 : 0;

    out[0] = '\0';
    for (size_t i = 0; i < out_length(all); i++) {
        int64_t vms = out_int(out_get(place, "networks"), text_at(all, i));

        if (vms > most) {
            most = vms;
            (void)snprintf(out, NEW_VM_NETWORK_SIZE, "%s", text_at(all, i));
        }
    }
    return out[0] != '\0';
}

static int choose_default_network(const struct new_disks *n, char out[NEW_VM_NETWORK_SIZE])
{
    if (new_vm_find_default_network(n->place, out)) {
        return 0;
    }
    return cli_refuse(
        n->c, RC_USAGE,
        "add --network BRIDGE, or --network none; to list the bridges: ip link show type bridge",
        "cannot choose a network for VM '%s', because this host has no bridge or several", vm_name(n));
}

int new_vm_find_network(const struct new_disks *n, const char *given, char out[NEW_VM_NETWORK_SIZE])
{
    static const struct {
        const char *prefix;
        bool (*is_here)(const char *name);
    } types[] = {{"bridge:", is_bridge_here}, {"network:", is_libvirt_network_here}};

    out[0] = '\0';
    if (given == NULL || strcmp(given, "none") == 0) {
        return given == NULL ? choose_default_network(n, out) : 0;
    }
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        bool has_prefix = strncmp(given, types[i].prefix, strlen(types[i].prefix)) == 0;
        const char *name = has_prefix ? given + strlen(types[i].prefix) : given;

        (void)snprintf(out, NEW_VM_NETWORK_SIZE, "%s%s", types[i].prefix, name);
        if (name_valid(name) &&
            (has_prefix || types[i].is_here(name) || !out_is_null(out_get(n->place, "networks"), out))) {
            return 0;
        }
    }
    return cli_refuse(n->c, RC_NOT_FOUND,
                      "to list the bridges: ip link show type bridge; for one that only other nodes have, "
                      "write bridge:NAME",
                      "this host has no bridge or libvirt network '%.100s'", out_clean(given));
}

int new_vm_check_network(struct cli *c, const char *network)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct json_object *args = client_args("network", network, NULL);
    struct err err = ERR_INIT;

    if (cli_flag(c, "force")) { /* 1.2.0 does not know this argument */
        put_bool(args, "force", true);
    }
    if (client_call(c, "interface check", args, &answer, &err) != 0) {
        return cli_fail(c, &err, "cannot connect a VM to '%s'", out_clean(network));
    }
    return 0;
}

int new_vm_choose_network(const struct new_disks *n, const char *given, char out[NEW_VM_NETWORK_SIZE])
{
    int rc = new_vm_find_network(n, given, out);

    return rc != 0 || out[0] == '\0' ? rc : new_vm_check_network(n->c, out);
}

/* ---- adding the VM ---- */

/* Whether a removed VM with the same name and UUID has left its firmware state or snapshot list. */
static bool firmware_dir_exists(const struct new_disks *n)
{
    char dir[FIRMWARE_PATH_SIZE];

    (void)disk_set_format_firmware_dir(dir, sizeof dir, out_text(n->place, "home"), NULL, vm_name(n),
                                       n->uuid);
    return access(dir, F_OK) == 0;
}

int new_vm_place_firmware(const struct new_disks *n, struct domain *d)
{
    CLEANUP(buf_fini) struct buf changes = BUF_INIT;
    char dir[FIRMWARE_PATH_SIZE];

    if (!firmware_build_dir_path_on_volume(d, out_text(n->place, "home"), vm_name(n), n->uuid, dir)) {
        return cli_refuse(n->c, RC_REFUSED, "choose a shorter name",
                          "the paths for VM '%s' would be too long", vm_name(n));
    }
    firmware_assign_paths_in_dir(d, vm_name(n), dir, VOLUME_DIR, true, &changes);
    return domain_renew(d) == 0 ? 0 : cli_refuse(n->c, RC_NO_MEMORY, NULL, "out of memory");
}

struct json_object *new_vm_build_request(const struct new_disks *n, const struct domain *d)
{
    struct json_object *request = client_args("xml", d->xml, NULL);

    put_json(request, "set",
             client_args("priority", cli_value(n->c, "priority"), "tags", cli_value(n->c, "tag"), NULL));
    put_bool(request, "start", cli_flag(n->c, "start"));
    return request;
}

static void print_dry_run(const struct new_disks *n, struct json_object *request)
{
    AUTO_JSON struct json_object *plan = client_args("vm", vm_name(n), "volume", get_text(n->place, "volume"),
                                                     "xml", get_text(request, "xml"), NULL);

    put_json(plan, "disks", new_disks_list_paths(n));
    put_int(plan, "bytes", out_int(n->result, "bytes"));
    if (!output_document(n->c, plan, "new_vm")) {
        printf("%s: would have this definition:\n%s", vm_name(n), get_text(request, "xml"));
    }
}

static void print_new_vm(const struct new_disks *n, struct json_object *vm, struct json_object *adapted)
{
    const char *name = vm_name(n);

    printf("%s: created on volume '%s', with %s of memory and %lld vCPU%s\n", name,
           out_text(n->place, "volume"), mib_text((uint64_t)out_int(vm, "memory_mib")).text,
           (long long)out_int(vm, "cpus"), out_int(vm, "cpus") == 1 ? "" : "s");
    for (size_t i = 0; i < out_length(adapted); i++) {
        printf("%s: %s\n", name, out_clean(text_at(adapted, i)));
    }
    if (!cli_flag(n->c, "start")) {
        printf("%s: to start the VM: clusterctl vm start %s\n", name, name);
    }
}

static int report_and_wait(struct new_disks *n, struct json_object *answer)
{
    struct json_object *extra = json_object_new_object(), *vm = NULL;
    struct batch b;
    int rc;

    (void)client_call(n->c, "vm show", client_args("vm", vm_name(n), NULL), &vm, &(struct err)ERR_INIT);
    batch_init(&b, n->c, "start VM");
    if (!out_is_null(answer, "operation")) {
        batch_add(&b, vm_name(n), out_get(answer, "operation"));
    }
    if (!b.quiet) {
        print_new_vm(n, vm, out_get(answer, "adapted"));
    }
    put_json(extra, "vm", vm);
    rc = batch_finish(&b, false, extra);
    batch_fini(&b);
    return rc;
}

int new_vm_add(struct new_disks *n, struct json_object *request)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct err err = ERR_INIT;

    if (cli_flag(n->c, "dry-run")) {
        print_dry_run(n, request);
        json_object_put(request);
        return 0;
    }
    if (definition_check_and_send(n->c, "vm add", request, &answer, &err) != 0) {
        return cli_fail_all(n->c, &err, answer, cli_format("cannot create VM '%s'", vm_name(n)).text);
    }
    return report_and_wait(n, answer);
}

/* In a new cluster, the domain type and the machine type would otherwise be guesses. */
static void wait_for_host_features(struct new_disks *n)
{
    const int64_t until = monotonic_ms() + FEATURES_MS;

    if (!out_bool(n->place, "features_known")) {
        cli_note(n->c, "%s: waiting for the nodes to report their features", vm_name(n));
    }
    while (!out_bool(n->place, "features_known") && monotonic_ms() < until) {
        struct json_object *place = NULL;

        client_pause(n->c, POLL_MS);
        if (client_call(n->c, "disks target", client_args("volume", get_text(n->place, "volume"), NULL),
                        &place, &(struct err)ERR_INIT) != 0) {
            return;
        }
        json_object_put(n->place);
        n->place = place;
    }
}

/* A new VM's UEFI variables are a copy of that file. The certificates of 2023 replace those of 2011. */
static void warn_about_old_certificates(const struct new_disks *n)
{
    static const char certificate[] = "UEFI CA 2023";
    char variables[128 * 1024];
    AUTO_CLOSE int fd = open(SECURE_BOOT_VARIABLES, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd >= 0 ? read(fd, variables, sizeof variables) : 0;

    if (size > 0 && memmem(variables, (size_t)size, certificate, strlen(certificate)) == NULL) {
        cli_warn(n->c,
                 "%s: warning: this host's package ovmf lacks Microsoft's Secure Boot certificates of 2023; "
                 "if the guest needs them to boot, update ovmf first or use --firmware uefi",
                 vm_name(n));
    }
}

int new_vm_define(struct new_disks *n, struct domain_spec *spec, struct domain *d)
{
    AUTO_FREE char *xml = NULL;
    struct err err = ERR_INIT;

    wait_for_host_features(n);
    if (spec->firmware == SPEC_SECURE_BOOT) {
        warn_about_old_certificates(n);
    }
    spec->name = vm_name(n);
    spec->uuid = n->uuid;
    spec->type = out_text(n->place, "domain_type");
    for (unsigned i = 0; i < spec->drives; i++) {
        (void)new_disks_describe(n, &spec->drive[i]);
    }
    xml = spec_write_xml(spec, &err);
    if (xml == NULL || domain_load(xml, strlen(xml), "the new definition", d, &err) != 0) {
        return fail(n, &err);
    }
    if (firmware_dir_exists(n)) { /* a repeated import */
        restore_set_disk_set_id(d, out_text(n->request, "id"));
        if (domain_renew(d) != 0) {
            return cli_refuse(n->c, RC_NO_MEMORY, NULL, "out of memory");
        }
    }
    return new_vm_place_firmware(n, d);
}

int new_vm_add_defined(struct new_disks *n, const struct domain *d)
{
    struct json_object *request = new_vm_build_request(n, d);

    if (strcmp(out_text(n->place, "domain_type"), "qemu") == 0) {
        cli_warn(n->c, "%s: warning: no node has KVM, so the VM is emulated and will be slow", d->name);
    }
    put_text(get_json(request, "set"), "cpu", "cluster");
    return new_vm_add(n, request);
}

int new_vm_create(struct new_disks *n, struct domain_spec *spec)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = new_disks_create(n);

    rc = rc != 0 ? rc : new_vm_define(n, spec, &d);
    return rc != 0 ? rc : new_vm_add_defined(n, &d);
}
