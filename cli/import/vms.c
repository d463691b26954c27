/* vms.c - converts Pacemaker's VM resources: their domain XML, settings and desired state. */
#include "import.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/model.h"
#include "core/options.h"
#include "domain/admit.h"
#include "domain/xml_read.h"
#include "output/output.h"
#include "read_file.h"

/* A resource that is a VM. */
struct guest {
    const char *id; /* borrowed, as is `resource` */
    struct json_object *resource;
    char *xml; /* owned; NULL if it was not read */
    size_t len;
};

/* ---- which resources are VMs ---- */

/* Whether the Pacemaker resource is a VM. Any agent whose name contains "VirtualDomain" counts, because
 * administrators use renamed copies of that agent. */
bool import_is_vm(struct json_object *r)
{
    const char *type = get_text(r, "type");

    return import_json_member_equals(r, "class", "ocf") &&
           ((type != NULL && strstr(type, "VirtualDomain") != NULL) ||
            (import_json_member_equals(r, "provider", "clusterd") &&
             import_json_member_equals(r, "type", "VirtualMachine")));
}

/* Adds a remark if the resource is a container or a guest of another hypervisor, which clusterd cannot
 * run. */
static void remark_on_unsupported_guest(struct import *im, struct json_object *r)
{
    static const char *const others[] = {"Xen", "ManageVE", "lxc",    "docker", "podman",
                                         "rkt", "vmware",   "VMware", "KVM",    "lxd-info"};

    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (import_json_member_equals(r, "class", "ocf") && import_json_member_equals(r, "type", others[i])) {
            import_add_remark(im, REMARK_LEFT_OUT, get_text(r, "id"),
                              "convert the guest to a libvirt/QEMU VM, or run it inside such a VM",
                              "the resource is a %s guest, and clusterd runs only libvirt/QEMU VMs",
                              others[i]);
            /* So that it is not also reported as an unsupported resource. */
            put_json(im->vm_of, get_text(r, "id"), NULL);
        }
    }
}

/* ---- reading the domain XML ---- */

/* Returns the file's text in UTF-8 (owned by the caller), or NULL with errno set. */
static char *read_domain_xml_file(const char *path, size_t *len)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char *text = fd >= 0 ? read_all(fd, ADMIT_XML_MAX, len) : NULL, *utf8;
    int why = errno;

    if (fd >= 0) {
        (void)close(fd);
    }
    utf8 = text != NULL ? xml_to_utf8(text, len) : NULL;
    if (utf8 != NULL) {
        free(text);
        text = utf8;
    }
    errno = why;
    return text;
}

static bool is_non_qemu_hypervisor(const char *hypervisor)
{
    return hypervisor != NULL && strstr(hypervisor, "qemu") == NULL && strstr(hypervisor, "kvm") == NULL;
}

static void load_domain_xml(struct import *im, struct guest *g)
{
    struct json_object *parameters = out_get(g->resource, "parameters");
    const char *config = get_text(parameters, "config"), *hypervisor = get_text(parameters, "hypervisor");
    char path[PATH_MAX], remedy[PATH_MAX + 100];

    if (is_non_qemu_hypervisor(hypervisor)) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id, "convert the guest to a libvirt/QEMU VM",
                          "the VM's hypervisor is '%s', and clusterd runs only QEMU VMs", hypervisor);
    } else if (get_text(g->resource, "clone") != NULL) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id,
                          "add a separate VM for each instance: clusterctl vm add FILE",
                          "the resource is a clone, and clusterd runs only one instance of each VM");
    } else if (config == NULL) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id,
                          "add the VM from its domain XML: clusterctl vm add FILE",
                          "the resource has no 'config' parameter, so its domain XML is unknown");
    } else {
        (void)snprintf(path, sizeof path, "%s%s%s", im->root, config[0] == '/' ? "" : "/", config);
        g->xml = read_domain_xml_file(path, &g->len);
        if (g->xml == NULL) {
            (void)snprintf(remedy, sizeof remedy,
                           "copy that file to the same path on this host; or copy it to that path under a "
                           "directory DIR, and pass --root DIR");
            import_add_remark(im, REMARK_LEFT_OUT, g->id, remedy, "cannot read the VM's domain XML '%s': %s",
                              path, strerror(errno));
        }
    }
}

/* ---- settings ---- */

/* Clamps a setting to its valid range, and stores it unless it equals the default. */
static void put_numeric_vm_setting(struct json_object *settings, const char *key, int64_t value)
{
    unsigned n;
    const struct option_row *row = vm_setting_rows(&n);
    char text[24];

    for (unsigned i = 0; i < n; i++) {
        if (strcmp(row[i].key, key) == 0) {
            value = value < row[i].min ? row[i].min : value > row[i].max ? row[i].max : value;
            if (value != row[i].dflt) {
                (void)snprintf(text, sizeof text, "%lld", (long long)value);
                put_text(settings, key, text);
            }
        }
    }
}

/* Imports a timeout only if it exceeds clusterd's default. A shorter one might just be Pacemaker's default
 * of 20 s. */
static void import_timeout_if_longer(struct json_object *timeouts, const char *pacemaker_action,
                                     const char *setting_key, int64_t clusterd_default_ms,
                                     struct json_object *settings)
{
    int64_t ms = out_int(timeouts, pacemaker_action);

    if (ms > clusterd_default_ms) {
        put_numeric_vm_setting(settings, setting_key, ms);
    }
}

static void import_vm_timeouts(struct json_object *resource, struct json_object *settings)
{
    struct json_object *timeouts = out_get(resource, "timeouts");
    struct vm_settings dflt;

    vm_settings_init(&dflt);
    import_timeout_if_longer(timeouts, "start", "start_timeout_ms", dflt.start_timeout_ms, settings);
    import_timeout_if_longer(timeouts, "stop", "stop_timeout_ms", dflt.stop_timeout_ms, settings);
    import_timeout_if_longer(timeouts, "migrate_to", "migrate_timeout_ms", dflt.migrate_timeout_ms, settings);
}

static unsigned count_non_remote_nodes(struct import *im)
{
    struct json_object *nodes = out_get(im->facts, "nodes");
    unsigned n = 0;

    for (size_t i = 0; i < out_length(nodes); i++) {
        n += !out_bool(json_object_array_get_idx(nodes, i), "remote");
    }
    return n > 0 ? n : 1;
}

/* Converts migration-threshold and failure-timeout. Pacemaker's threshold counts failures per node, so it
 * is multiplied by the number of nodes. */
static void import_restart_limits(struct import *im, struct json_object *meta_attributes,
                                  struct json_object *settings)
{
    const char *threshold = get_text(meta_attributes, "migration-threshold");
    long n = threshold != NULL ? strtol(threshold, NULL, 10) : 0;
    int64_t window = import_parse_duration_ms(get_text(meta_attributes, "failure-timeout"));

    if (n > 0 && n < 1000) {
        put_numeric_vm_setting(settings, "restart_limit", n * (long)count_non_remote_nodes(im));
    }
    if (n > 0 && window > 0) {
        put_numeric_vm_setting(settings, "restart_window_ms", window);
    }
}

static void import_migration_setting(struct import *im, const char *vm, struct json_object *meta_attributes,
                                     struct json_object *settings)
{
    if (get_text(meta_attributes, "allow-migrate") == NULL) {
        import_add_remark(
            im, REMARK_DIFFERS, vm, "to prevent migration: clusterctl vm set VM migration=none",
            "allow-migrate is not set, so Pacemaker moves this VM by stopping and restarting it; "
            "clusterd will live-migrate it instead");
    } else if (!import_parse_boolean_member(meta_attributes, "allow-migrate", false)) {
        put_text(settings, "migration", "none");
        import_add_remark(
            im, REMARK_DIFFERS, vm,
            "allow migration (clusterctl vm set VM migration=auto), or drain nodes with --blocked shutdown",
            "the VM is imported with migration disabled (allow-migrate is false), so draining its node will "
            "not move the running VM");
    }
}

static const char *import_desired_vm_state(struct import *im, const char *vm, struct json_object *resource)
{
    struct json_object *meta = out_get(resource, "meta");

    if (!import_parse_boolean_member(out_get(im->facts, "properties"), "maintenance-mode", false) &&
        !out_bool(resource, "managed")) {
        import_add_remark(
            im, REMARK_DIFFERS, vm, "to prevent automatic restarts: clusterctl vm set VM priority=none",
            "the VM is unmanaged in Pacemaker (is-managed is false), but clusterd will manage it, and "
            "restart it if it fails");
    }
    return import_json_member_equals(meta, "target-role", "Stopped") ? "stopped" : "running";
}

/* Adds a remark for each VirtualDomain parameter that clusterd ignores. */
static void remark_on_ignored_parameters(struct import *im, const char *vm, struct json_object *parameters)
{
    static const struct {
        const char *key, *text, *remedy;
    } known[] = {
        {"migration_transport",
         "clusterd ignores Pacemaker's migration_transport, and will migrate the VM over TLS with the hosts' "
         "certificates",
         NULL},
        {"migration_network_suffix",
         "clusterd ignores Pacemaker's migration_network_suffix, and will migrate the VM over the cluster "
         "network",
         "to use another network: clusterctl network add NAME --subnet SUBNET --role migration"},
        {"migration_speed", "the VM's migration bandwidth limit is not imported", NULL},
        {"migration_downtime", "the VM's migration downtime limit is not imported", NULL},
        {"migrate_options", "the VM's custom migration options are not imported", NULL},
        {"snapshot",
         "clusterd will shut the guest down when it stops the VM; Pacemaker is configured to save the VM's "
         "memory instead",
         "to save the VM instead: clusterctl vm stop --save VM"},
        {"monitor_scripts",
         "clusterd does not run the scripts in monitor_scripts, which check services in the guest",
         "check the service with clusterd instead, for example: clusterctl vm set VM check=tcp:5432"},
        {"shutdown_mode",
         "clusterd ignores Pacemaker's shutdown_mode, and will shut the guest down through ACPI and its "
         "guest agent",
         NULL},
        {"copyindirs",
         "clusterd ignores Pacemaker's copyindirs, and will not copy files into the VM's disk before it "
         "starts the VM",
         NULL},
        {"backingfile", "clusterd will not recreate the VM's disk from its backing file at each start",
         "use a snapshot instead: clusterctl vm snapshot add VM NAME"},
    };

    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        const char *value = get_text(parameters, known[i].key);

        if (value != NULL && value[0] != '\0') {
            import_add_remark(im, REMARK_DIFFERS, vm, known[i].remedy, "%s (%s)", known[i].text,
                              known[i].key);
        }
    }
    if (import_parse_boolean_member(parameters, "force_stop", false)) {
        import_add_remark(
            im, REMARK_DIFFERS, vm, "to power the VM off immediately: clusterctl vm stop --force VM",
            "to stop this VM, clusterd first asks the guest to shut down, whereas Pacemaker powers "
            "the VM off immediately (force_stop)");
    }
}

/* ---- adding VMs to the configuration ---- */

static struct domain_volume *list_model_volumes(struct import *im, unsigned *n)
{
    struct json_object *all = out_get(im->model, "volumes");
    struct domain_volume *list = calloc((size_t)json_object_object_length(all) + 1, sizeof *list);

    *n = 0;
    if (list == NULL) {
        abort();
    }
    JSON_EACH(all, it)
    {
        struct json_object *v = json_object_iter_peek_value(&it);
        const char *name = json_object_iter_peek_name(&it), *old = get_text(im->mounted_at, name);

        /* Use Pacemaker's mount point as an exclusive volume's source, so that disk paths below that mount
         * point are rewritten to the volume's path. */
        list[(*n)++] =
            (struct domain_volume){name, old != NULL ? old : get_text(v, "source"),
                                   old == NULL && !import_json_member_equals(v, "type", "directory")};
    }
    return list;
}

/* Checks the domain XML as `vm add` and `config check` do. Returns true if it has no errors. */
static bool domain_xml_is_acceptable(struct domain_vm *d, const struct guest *g, struct admission *admission,
                                     struct errs *errors)
{
    domain_vm_fini(d);
    memset(errors, 0, sizeof *errors);
    (void)domain_admit(d, g->xml, g->len, admission, errors);
    if (d->domain.tree != NULL) {
        (void)domain_check_volumes(d, admission, errors);
        (void)domain_check_devices(&d->domain, errors);
    }
    return errors->n == 0;
}

static void add_remarks_for_domain_xml_errors(struct import *im, const struct guest *g,
                                              const struct errs *errors)
{
    for (unsigned i = 0; i < errors->n && i < ERRS_MAX; i++) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id, errors->v[i].hint[0] != '\0' ? errors->v[i].hint : NULL,
                          "%s", errors->v[i].msg);
    }
}

/* Returns the exclusive volume that holds one of the VM's files, or NULL. */
static const char *find_vm_exclusive_volume(struct import *im, const struct domain_vm *d)
{
    char prefix[128];

    JSON_EACH(im->mounted_at, it)
    {
        (void)snprintf(prefix, sizeof prefix, VOLUME_DIR "/%s/", json_object_iter_peek_name(&it));
        for (unsigned i = 0; i < d->disks; i++) {
            if (g_str_has_prefix(d->disk[i].path, prefix)) {
                return json_object_iter_peek_name(&it);
            }
        }
    }
    return NULL;
}

static void add_vm_to_config(struct import *im, const struct guest *g, const struct domain_vm *d)
{
    struct json_object *o = json_object_new_object(), *settings = json_object_new_object(),
                       *meta = out_get(g->resource, "meta");
    const char *exclusive = find_vm_exclusive_volume(im, d);

    put_text(o, "wanted", import_desired_vm_state(im, d->name, g->resource));
    put_json(o, "settings", settings);
    put_text(o, "xml", exclusive != NULL ? d->domain.xml : g->xml);
    if (d->host_cache) {
        put_text(settings, "host_cache", "accept");
        import_add_remark(im, REMARK_DIFFERS, d->name,
                          "set cache='none' on the VM's disks, then disallow use of the host's page cache: "
                          "clusterctl vm set VM host_cache=refuse",
                          "the VM cannot live migrate, because its disks use the host's page cache");
    }
    import_vm_timeouts(g->resource, settings);
    import_restart_limits(im, meta, settings);
    if (exclusive != NULL) {
        import_add_remark(
            im, REMARK_DIFFERS, d->name,
            "if an image names its backing file by an absolute path, correct it: qemu-img rebase -u "
            "-b FILE -F FORMAT IMAGE",
            "the VM's disk paths now begin with " VOLUME_DIR "/%s; the VM moves only together with that "
            "volume, and cannot migrate live",
            exclusive);
    } else if (!d->host_cache) {
        import_migration_setting(im, d->name, meta, settings);
    }
    remark_on_ignored_parameters(im, d->name, out_get(g->resource, "parameters"));
    if (d->uuid[0] == '\0') {
        import_add_remark(
            im, REMARK_TO_DO, d->name,
            "add a <uuid> to the VM's domain XML in the imported configuration; to get the UUID, run "
            "on the VM's host: virsh domuuid VM",
            "the domain XML has no <uuid>, which the cluster needs to recognize a VM that is already "
            "running");
    }
    put_json(out_get(im->model, "vms"), d->name, o);
    put_text(im->vm_of, g->id, d->name);
}

/* Returns the path of the VM's first writable disk that an already imported VM also writes to, or NULL.
 * `vm_by_disk_path` maps such paths to VM names. */
static const char *find_disk_used_by_other_vm(const struct domain_vm *d, struct json_object *vm_by_disk_path)
{
    for (unsigned i = 0; i < d->disks; i++) {
        if (d->disk[i].writable && out_get(vm_by_disk_path, d->disk[i].path) != NULL) {
            return d->disk[i].path;
        }
    }
    return NULL;
}

/* Checks a VM and adds it to the configuration. `vm_by_uuid_or_disk` maps the UUIDs and writable disks seen
 * so far to their VMs. */
static void import_one_vm(struct import *im, const struct guest *g, struct json_object *vm_by_uuid_or_disk)
{
    struct domain_vm *d = calloc(1, sizeof *d);
    struct admission in = {.volume_dir = VOLUME_DIR, .draft = true};
    struct errs all, cached;
    const char *other, *disk;

    if (d == NULL) {
        abort();
    }
    in.volume = list_model_volumes(im, &in.volumes);
    if (!domain_xml_is_acceptable(d, g, &in, &all)) {
        in.host_cache = true;
        if (!domain_xml_is_acceptable(d, g, &in, &cached)) {
            add_remarks_for_domain_xml_errors(im, g, cached.n < all.n ? &cached : &all);
            goto out;
        }
    }
    other = get_text(vm_by_uuid_or_disk, d->uuid);
    disk = find_disk_used_by_other_vm(d, vm_by_uuid_or_disk);
    if (out_get(out_get(im->model, "vms"), d->name) != NULL) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id, "give each VM a unique name",
                          "another resource already defines a VM named '%s'", d->name);
    } else if (d->uuid[0] != '\0' && other != NULL) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id, "give one of the two VMs a different <uuid>",
                          "the VM has the same UUID as VM '%s'", other);
    } else if (disk != NULL) {
        import_add_remark(im, REMARK_LEFT_OUT, g->id, "give each VM its own disk",
                          "the VM writes to disk '%s', which VM '%s' also uses", disk,
                          get_text(vm_by_uuid_or_disk, disk));
    } else {
        add_vm_to_config(im, g, d);
        put_text(vm_by_uuid_or_disk, d->uuid, d->name);
        for (unsigned i = 0; i < d->disks; i++) {
            put_text(vm_by_uuid_or_disk, d->disk[i].path, d->disk[i].writable ? d->name : NULL);
        }
    }
out:
    domain_vm_fini(d);
    free((void *)(uintptr_t)in.volume);
    free(d);
}

/* ---- priorities ---- */

static int compare_int64_ascending(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

/* Fills `priorities_out` with the distinct priorities in ascending order, and returns their number. */
static unsigned collect_distinct_priorities(const struct guest *guests, unsigned n, int64_t *priorities_out)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < n; i++) {
        priorities_out[i] = strtoll(out_text(out_get(guests[i].resource, "meta"), "priority"), NULL, 10);
    }
    qsort(priorities_out, n, sizeof *priorities_out, compare_int64_ascending);
    for (unsigned i = 0; i < n; i++) {
        if (kept == 0 || priorities_out[kept - 1] != priorities_out[i]) {
            priorities_out[kept++] = priorities_out[i];
        }
    }
    return kept;
}

/* Maps Pacemaker's numeric priorities, where only the order matters, to clusterd's high, medium and low. */
static void import_vm_priorities(struct import *im, const struct guest *guests, unsigned n)
{
    int64_t *rank = calloc((size_t)n + 1, sizeof *rank);
    unsigned steps = rank != NULL ? collect_distinct_priorities(guests, n, rank) : 0;

    for (unsigned i = 0; i < n && steps > 1; i++) {
        const char *vm = get_text(im->vm_of, guests[i].id), *word;
        int64_t priority = strtoll(out_text(out_get(guests[i].resource, "meta"), "priority"), NULL, 10);

        if (vm == NULL) {
            continue;
        }
        word = priority == rank[steps - 1] ? "high" : steps > 2 && priority == rank[0] ? "low" : NULL;
        if (word != NULL) {
            put_text(out_get(out_get(out_get(im->model, "vms"), vm), "settings"), "priority", word);
        }
        /* By default, a drain uses quick migration for low-priority VMs. Disable that, so that the
         * imported priority does not change how a VM migrates. */
        if (word != NULL && strcmp(word, "low") == 0) {
            put_text(out_get(im->model, "options"), "quick_priority", "none");
        }
        if (word == NULL && steps > 3) {
            import_add_remark(
                im, REMARK_DIFFERS, vm, NULL,
                "clusterd has only the priorities high, medium and low; all Pacemaker priorities "
                "between the highest and the lowest become medium");
        }
    }
    free(rank);
}

/* ---- importing all VMs ---- */

/* If the disk `domain_disk` authenticates with a libvirt secret, adds that secret's UUID to `disk_json`.
 * libvirt accepts <auth> in <source> or in <disk>. */
static void put_disk_secret_uuid(const struct domain_disk *domain_disk, struct json_object *disk_json)
{
    xmlNode *auth = xml_child(domain_disk->source_node, "auth", true);
    xmlNode *secret =
        xml_child(auth != NULL ? auth : xml_child(domain_disk->node, "auth", true), "secret", true);
    AUTO_XML_TEXT xmlChar *given = secret != NULL ? xmlGetProp(secret, (const xmlChar *)"uuid") : NULL;
    char uuid[40];

    if (given != NULL && domain_uuid((const char *)given, uuid)) {
        put_text(disk_json, "secret", uuid);
    }
}

static void collect_disks_that_need_volumes(const struct guest *g, struct json_object *disks)
{
    struct domain d;
    struct err err = ERR_INIT;

    if (g->xml == NULL || domain_load(g->xml, g->len, "domain XML", &d, &err) != RC_OK) {
        return;
    }
    for (size_t i = 0; i < d.n_disks; i++) {
        const struct domain_disk *k = &d.disks[i];

        if (strcmp(k->type, "network") == 0 || (k->writable && k->below == 0 && k->source[0] == '/')) {
            struct json_object *disk = json_object_new_object();

            put_text(disk, "path", k->source);
            put_text(disk, "vm", g->id);
            put_disk_secret_uuid(k, disk);
            append_json(disks, disk);
        }
    }
    domain_fini(&d);
}

void import_vms(struct import *im)
{
    struct json_object *resources = out_get(im->facts, "resources");
    AUTO_JSON struct json_object *disks = json_object_new_array(), *owners = json_object_new_object();
    struct guest *all = calloc(out_length(resources) + 1, sizeof *all);
    unsigned n = 0;

    if (all == NULL) {
        abort();
    }
    for (size_t i = 0; i < out_length(resources); i++) {
        struct json_object *r = json_object_array_get_idx(resources, i);

        if (import_is_vm(r)) {
            all[n] = (struct guest){.id = get_text(r, "id"), .resource = r};
            put_json(im->vm_of, all[n].id, NULL);
            load_domain_xml(im, &all[n]);
            collect_disks_that_need_volumes(&all[n], disks);
            n++;
        } else {
            remark_on_unsupported_guest(im, r);
        }
    }
    import_volumes(im, disks);
    for (unsigned i = 0; i < n; i++) {
        if (all[i].xml != NULL && !out_bool(im->refused, all[i].id)) {
            import_one_vm(im, &all[i], owners);
        }
        free(all[i].xml);
    }
    import_vm_priorities(im, all, n);
    free(all);
}
