#include "domain/needs.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/blockers.h"
#include "domain/per_host.h"
#include "domain/qemu_disks.h"
#include "domain/spec.h"
#include "domain/warn.h"
#include "domain/xml_read.h"

#include <libxml/dict.h>

#define X(text) ((const xmlChar *)(text))

struct needs_collector {
    const struct domain *d;
    struct domain_needs *out;
    bool failed; /* out of memory */
};

/* ---- reading the XML tree ---- */

static const char *intern_string(struct needs_collector *t, const char *text)
{
    const xmlChar *kept = xmlDictLookup(t->d->texts, X(text), -1);

    t->failed |= kept == NULL;
    return kept != NULL ? (const char *)kept : "";
}

/* Returns the value at a path such as "source/address@bus": an attribute or, without '@', the element's
 * text. Returns "" if it is missing. */
static const char *value_at_path(struct needs_collector *t, const xmlNode *n, const char *path)
{
    char part[64];
    const char *text = "";
    xmlChar *found;

    while (n != NULL && *path != '\0' && *path != '@') {
        size_t len = strcspn(path, "/@");

        (void)snprintf(part, sizeof part, "%.*s", (int)len, path);
        n = xml_child(n, part, t->d->tidy);
        path += len + (path[len] == '/');
    }
    found = n == NULL ? NULL : *path == '@' ? xmlGetNoNsProp(n, X(path + 1)) : xmlNodeGetContent(n);
    if (found != NULL) {
        char *from = (char *)found + strspn((char *)found, " \t\r\n");

        from[strcspn(from, "\r\n")] = '\0';
        text = intern_string(t, from);
    }
    xmlFree(found);
    return text;
}

bool need_path_is_libvirt_runtime(const char *path)
{
    return strncmp(path, "/var/lib/libvirt/qemu/", 22) == 0 || strncmp(path, "/run/libvirt/", 13) == 0;
}

static struct domain_need *add_need(struct needs_collector *t, xmlNode *node, enum need_kind kind,
                                    const char *description, const char *resource_name)
{
    struct domain_needs *o = t->out;
    struct domain_need *more;

    if (*resource_name == '\0' || need_path_is_libvirt_runtime(resource_name)) {
        return NULL;
    }
    more = (o->n & (o->n - 1)) != 0 ? o->v : realloc(o->v, (o->n > 0 ? 2 * o->n : 1) * sizeof *more);
    if (more == NULL) {
        t->failed = true;
        return NULL;
    }
    o->v = more;
    more += o->n++;
    *more = (struct domain_need){
        .node = node, .kind = kind, .what = description, .name = resource_name, .format = ""};
    return more;
}

/* ---- images ---- */

static void add_disk_needs(struct needs_collector *t)
{
    bool optional = false; /* whether the current disk, with its backing files, may be missing */

    for (size_t i = 0; i < t->d->n_disks; i++) {
        const struct domain_disk *k = &t->d->disks[i];
        bool local = strcmp(k->type, "file") == 0 || strcmp(k->type, "block") == 0 || k->type[0] == '\0';
        bool served = strcmp(k->type, "network") == 0;
        struct domain_need *need;

        if (k->below == 0) {
            optional = strcmp(value_at_path(t, k->source_node, "@startupPolicy"), "optional") == 0 &&
                       !spec_is_cloud_init_drive(k);
        }
        need = add_need(t, k->node, served ? NEED_SERVED : NEED_IMAGE,
                        k->below > 0                       ? "the VM's backing file"
                        : strcmp(k->device, "cdrom") == 0  ? "the VM's CD image"
                        : strcmp(k->device, "floppy") == 0 ? "the VM's floppy image"
                                                           : "the VM's disk",
                        local || served ? k->source : "");
        if (need != NULL) {
            need->bare = served && xml_child(k->source_node, "host", t->d->tidy) == NULL;
            need->format = k->format;
            need->disk = k;
            need->ends = xml_child(k->node, "backingStore", t->d->tidy) != NULL;
            need->optional = optional;
            need->writable = k->writable;
        }
    }
}

/* Adds the external data file of a qcow2 image. <dataStore> overrides the name in the image's header. */
static void add_data_store_needs(struct needs_collector *t, const struct domain_disk *k)
{
    const char *file = value_at_path(t, k->source_node, "dataStore/source@file");
    struct domain_need *need =
        add_need(t, k->node, NEED_IMAGE, "the data file of the VM's disk",
                 file[0] != '\0' ? file : value_at_path(t, k->source_node, "dataStore/source@dev"));

    if (need != NULL) {
        need->format = "raw";
        need->writable = k->writable;
    }
}

static void add_qemu_commandline_disk_needs(struct needs_collector *t)
{
    for (struct qemu_disk k = {.node = NULL}; qemu_disk_next(t->d, &k);) {
        struct domain_need *need = add_need(t, k.node, NEED_IMAGE, "the VM's disk",
                                            k.path[0] == '/' ? intern_string(t, k.path) : "");

        if (need != NULL) {
            need->format = strcmp(k.format, "raw") == 0 ? "raw" : "";
            need->writable = k.writable;
            need->any_copy = !k.writable;
        }
    }
}

/* ---- firmware, kernel and data files ---- */

static void add_firmware_kernel_and_emulator_needs(struct needs_collector *t)
{
    xmlNode *os = t->d->os, *root = xmlDocGetRootElement(t->d->tree);

    (void)add_need(t, os, NEED_FILE, "the VM's firmware", value_at_path(t, os, "loader"));
    (void)add_need(t, os, NEED_FILE, "the VM's UEFI variables template",
                   value_at_path(t, os, "nvram@template"));
    (void)add_need(t, os, NEED_FILE, "the VM's kernel", value_at_path(t, os, "kernel"));
    (void)add_need(t, os, NEED_FILE, "the VM's initrd", value_at_path(t, os, "initrd"));
    (void)add_need(t, os, NEED_FILE, "the VM's device tree", value_at_path(t, os, "dtb"));
    (void)add_need(t, os, NEED_FILE, "the VM's ACPI table", value_at_path(t, os, "acpi/table"));
    (void)add_need(t, root, NEED_EMULATOR, "the VM's emulator", t->d->emulator);
}

/* Adds a data file whose contents are allowed to differ between hosts. */
static void add_data_file_need(struct needs_collector *t, xmlNode *n, const char *description,
                               const char *path)
{
    struct domain_need *need = path[0] == '/' ? add_need(t, n, NEED_FILE, description, path) : NULL;

    if (need != NULL) {
        need->any_copy = true;
    }
}

/* Returns the value of file= in a QEMU option's comma-separated list, or "". In that list, ",," stands for
 * a comma. */
static const char *file_option_value(struct needs_collector *t, const char *list)
{
    char part[PATH_MAX];

    while (*list != '\0') {
        size_t len = 0;

        for (; *list != '\0' && (list[0] != ',' || list[1] == ','); list += 1 + (*list == ',')) {
            part[len] = *list;
            len += len < sizeof part - 1;
        }
        part[len] = '\0';
        list += *list == ',';
        if (strncmp(part, "file=", 5) == 0) {
            return intern_string(t, part + 5);
        }
    }
    return "";
}

static void add_qemu_commandline_file_needs(struct needs_collector *t, xmlNode *commandline)
{
    static const struct {
        const char *option, *what;
    } options[] = {
        {"-fw_cfg", "the VM's fw_cfg file"},
        {"-acpitable", "the VM's ACPI table"},
        {"-smbios", "the VM's SMBIOS table"},
    };
    const char *option = "";

    for (xmlNode *n = xmlFirstElementChild(commandline); n != NULL; n = xmlNextElementSibling(n)) {
        const char *argument = value_at_path(t, n, "@value");

        if (!xmlStrEqual(n->name, X("arg"))) {
            continue;
        }
        for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
            if (strcmp(option, options[i].option) == 0) {
                add_data_file_need(t, n, options[i].what, file_option_value(t, argument));
            }
        }
        option = argument + (strncmp(argument, "--", 2) == 0);
    }
}

/* Adds the data files that QEMU passes to the guest (fw_cfg, ACPI and SMBIOS), such as an Ignition
 * configuration. */
static void add_data_file_needs(struct needs_collector *t)
{
    xmlNode *root = xmlDocGetRootElement(t->d->tree);

    for (xmlNode *n = xmlFirstElementChild(root); n != NULL; n = xmlNextElementSibling(n)) {
        if (xmlStrEqual(n->name, X("commandline"))) {
            add_qemu_commandline_file_needs(t, n);
        } else if (xmlStrEqual(n->name, X("sysinfo"))) {
            for (xmlNode *entry = xmlFirstElementChild(n); entry != NULL;
                 entry = xmlNextElementSibling(entry)) {
                add_data_file_need(t, entry, "the VM's fw_cfg file", value_at_path(t, entry, "@file"));
            }
        }
    }
}

/* ---- devices ---- */

#define FIXED_FOLDER       "it shares a directory with its host"
#define FIXED_RESERVATIONS "it uses SCSI reservations, which QEMU does not transfer to another host"
#define FIXED_DEVICE       "it uses a passthrough device of its host"

/* The devices that depend on a host resource. A row applies if `device` is the element's name and `type`
 * is its type ("" matches any type). `at` is the path of the value that names the resource. */
static const struct row {
    const char *device, *type, *at;
    enum need_kind kind;
    const char *what;
    const char *fixed;
} rows[] = {
    {"interface", "network", "source@network", NEED_NETWORK, "the VM's network", NULL},
    {"interface", "bridge", "source@bridge", NEED_NETDEV, "the VM's bridge", NULL},
    {"interface", "direct", "source@dev", NEED_NETDEV, "the VM's network device", NULL},
    {"interface", "vdpa", "source@dev", NEED_PATH, "the VM's vDPA device", FIXED_DEVICE},
    {"interface", "ethernet", "script@path", NEED_FILE, "the VM's network script", NULL},
    {"hostdev", "mdev", "source/address@uuid", NEED_MDEV, "the VM's mediated device", FIXED_DEVICE},
    {"filesystem", "mount", "source@dir", NEED_FOLDER, "the VM's shared directory", FIXED_FOLDER},
    {"filesystem", "mount", "source@socket", NEED_PATH, "the VM's virtiofs socket", FIXED_FOLDER},
    {"smartcard", "host", "@mode", NEED_OTHER, "the VM's smartcard reader", NULL},
    {"smartcard", "host-certificates", "database", NEED_FOLDER, "the VM's smartcard certificate database",
     NULL},
    {"rng", "", "backend", NEED_PATH, "the VM's random number source", NULL},
    {"input", "passthrough", "source@evdev", NEED_PATH, "the VM's input device", NULL},
    {"input", "evdev", "source@dev", NEED_PATH, "the VM's input device", NULL},
    {"graphics", "", "gl@rendernode", NEED_PATH, "the VM's graphics card", NULL},
    {"graphics", "", "@socket", NEED_PARENT, "the VM's display socket", NULL},
    {"shmem", "", "server@path", NEED_PATH, "the VM's shared memory server", NULL},
    {"", "dev", "source@path", NEED_PATH, "the VM's serial port device", NULL},
    {"", "pipe", "source@path", NEED_PATH, "the VM's serial port pipe", NULL},
    {"", "file", "source@path", NEED_PARENT, "the VM's serial port file", NULL},
    {"", "", "log@file", NEED_PARENT, "the VM's serial port log", NULL},
    {"", "", "rom@file", NEED_FILE, "the VM's device ROM", NULL},
};

static bool is_char_device(const char *device)
{
    static const char *const lines[] = {"serial", "parallel", "console",   "channel",
                                        "rng",    "redirdev", "smartcard", NULL};
    unsigned i = 0;

    while (lines[i] != NULL && strcmp(lines[i], device) != 0) {
        i++;
    }
    return lines[i] != NULL;
}

static void add_device_needs_from_table(struct needs_collector *t, xmlNode *device_element,
                                        const char *device_type)
{
    const char *device = (const char *)device_element->name;

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct row *r = &rows[i];
        const char *name;

        if ((r->device[0] != '\0' ? strcmp(r->device, device) != 0
                                  : !is_char_device(device) && strcmp(r->at, "rom@file") != 0) ||
            (r->type[0] != '\0' && strcmp(r->type, device_type) != 0)) {
            continue;
        }
        name = value_at_path(t, device_element, r->at);
        if (name[0] == '/' || (r->kind != NEED_PATH && r->kind != NEED_PARENT && name[0] != '\0')) {
            (void)add_need(t, device_element, r->kind, r->what, name);
            t->out->fixed = t->out->fixed != NULL ? t->out->fixed : r->fixed;
        }
    }
}

/* Adds the UNIX socket of a character device or a vhost-user interface. QEMU either creates the socket or
 * connects to an existing one. */
static void add_socket_need(struct needs_collector *t, xmlNode *n, const char *type)
{
    const char *mode = value_at_path(t, n, "source@mode"), *path = value_at_path(t, n, "source@path");

    if (path[0] != '/') {
        return;
    }
    if (is_char_device((const char *)n->name) && strcmp(type, "unix") == 0) {
        (void)add_need(t, n, strcmp(mode, "connect") == 0 ? NEED_PATH : NEED_PARENT,
                       "the VM's character device socket", path);
    } else if (xml_is_named(n, "interface") && strcmp(type, "vhostuser") == 0) {
        (void)add_need(t, n, strcmp(mode, "server") == 0 ? NEED_PARENT : NEED_PATH,
                       "the VM's vhost-user socket", path);
    }
}

/* Adds a listen address, unless it is a wildcard or loopback address, which every host has. */
static void add_listen_address_need(struct needs_collector *t, xmlNode *n, const char *address)
{
    static const char *const any[] = {"", "0.0.0.0", "127.0.0.1", "::", "::1", "localhost"};

    for (size_t i = 0; i < sizeof any / sizeof *any; i++) {
        if (strcmp(any[i], address) == 0) {
            return;
        }
    }
    (void)add_need(t, n, NEED_ADDRESS, "the VM's display listen address", address);
}

static void add_graphics_needs(struct needs_collector *t, xmlNode *n)
{
    bool listed = false;

    for (xmlNode *l = n->children; l != NULL; l = l->next) {
        if (l->type == XML_ELEMENT_NODE && xmlStrEqual(l->name, X("listen"))) {
            listed = true;
            if (strcmp(value_at_path(t, l, "@type"), "address") == 0) {
                add_listen_address_need(t, n, value_at_path(t, l, "@address"));
            } else if (strcmp(value_at_path(t, l, "@type"), "socket") == 0) {
                (void)add_need(t, n, NEED_PARENT, "the VM's display socket", value_at_path(t, l, "@socket"));
            }
        }
    }
    if (!listed) {
        add_listen_address_need(t, n, value_at_path(t, n, "@listen"));
    }
}

static void add_pci_need(struct needs_collector *t, xmlNode *n)
{
    static const char *const parts[] = {"source/address@domain", "source/address@bus", "source/address@slot",
                                        "source/address@function"};
    unsigned long v[4];
    char name[32];

    for (int i = 0; i < 4; i++) {
        v[i] = strtoul(value_at_path(t, n, parts[i]), NULL, 0);
    }
    (void)snprintf(name, sizeof name, "%04lx:%02lx:%02lx.%lx", v[0] & 0xffffffff, v[1] & 0xff, v[2] & 0x1f,
                   v[3] & 7);
    (void)add_need(t, n, NEED_PCI, "the VM's PCI device", intern_string(t, name));
    t->out->fixed = t->out->fixed != NULL ? t->out->fixed : FIXED_DEVICE;
}

/* Adds a passed-through USB device. If the XML names it by bus address instead of vendor and product,
 * hosts cannot be checked for it, because that address changes whenever the device is plugged in again. */
static void add_usb_need(struct needs_collector *t, xmlNode *n)
{
    const char *vendor = value_at_path(t, n, "source/vendor@id"),
               *product = value_at_path(t, n, "source/product@id");
    struct domain_need *need;
    char name[32];

    if (vendor[0] == '\0') {
        (void)add_need(t, n, NEED_OTHER, "the VM's USB device with the bus address",
                       value_at_path(t, n, "source/address@device"));
        return;
    }
    (void)snprintf(name, sizeof name, "%04lx:%04lx", strtoul(vendor, NULL, 0) & 0xffff,
                   strtoul(product, NULL, 0) & 0xffff);
    need = add_need(t, n, NEED_USB, "the VM's USB device", intern_string(t, name));
    if (need != NULL) {
        need->optional = strcmp(value_at_path(t, n, "source@startupPolicy"), "optional") == 0;
    }
}

static void add_device_needs(struct needs_collector *t, xmlNode *n)
{
    const char *type = value_at_path(t, n, "@type");

    add_device_needs_from_table(t, n, xml_is_named(n, "smartcard") ? value_at_path(t, n, "@mode") : type);
    add_socket_need(t, n, type);
    if (xmlStrEqual(n->name, X("graphics"))) {
        add_graphics_needs(t, n);
    } else if (xmlStrEqual(n->name, X("hostdev")) && strcmp(type, "usb") == 0) {
        add_usb_need(t, n);
    } else if ((xmlStrEqual(n->name, X("hostdev")) && strcmp(type, "pci") == 0) ||
               (xmlStrEqual(n->name, X("interface")) && strcmp(type, "hostdev") == 0)) {
        add_pci_need(t, n);
    }
}

bool need_may_differ(const struct domain_need *need)
{
    return need->kind == NEED_FILE || (need->kind == NEED_IMAGE && !need->writable && need->disk != NULL &&
                                       need->disk->below == 0 && strcmp(need->disk->type, "block") != 0);
}

int domain_needs(const struct domain *d, struct domain_needs *out)
{
    struct needs_collector t = {d, out, false};
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", d->tidy);

    *out = (struct domain_needs){.domain = d};
    out->blocker = domain_find_migration_blocker(d);
    out->fixed = domain_why_disk_format_blocks_migration(d);
    for (size_t i = 0; i < d->n_disks && out->fixed == NULL; i++) { /* G2 */
        out->fixed = d->disks[i].reservations ? FIXED_RESERVATIONS : NULL;
    }
    add_disk_needs(&t);
    for (size_t i = 0; i < d->n_disks; i++) {
        add_data_store_needs(&t, &d->disks[i]);
    }
    add_data_store_needs(&t, &d->nvram);
    add_qemu_commandline_disk_needs(&t);
    add_firmware_kernel_and_emulator_needs(&t);
    add_data_file_needs(&t);
    for (xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && !(d->tidy && n->ns != NULL)) {
            add_device_needs(&t, n);
        }
    }
    for (size_t i = 0; i < out->n; i++) {
        out->v[i].any_copy |= need_may_differ(&out->v[i]) && per_host_lists_file(d, out->v[i].name);
    }
    return t.failed ? RC_NO_MEMORY : RC_OK;
}

void domain_needs_fini(struct domain_needs *n)
{
    free(n->v);
    *n = (struct domain_needs){.n = 0};
}

/* ---- messages for the operator ---- */

bool need_path_is_provided_by_distribution(const char *path)
{
    static const char *const folders[] = {"/usr/",     "/dev/random", "/dev/urandom",
                                          "/dev/null", "/lib/",       "/bin/"};

    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        if (strncmp(path, folders[i], strlen(folders[i])) == 0 && strncmp(path, "/usr/local/", 11) != 0) {
            return true;
        }
    }
    return false;
}

static bool is_inside_dir(const char *path, const char *dir)
{
    size_t n = strlen(dir);

    return strncmp(path, dir, n) == 0 && path[n] == '/';
}

/* Returns advice on how to make the dependency available on every host. */
static const char *remedy_for_need(const struct domain_need *need)
{
    if (need->any_copy) {
        return "put it on a volume, or create it on each host";
    }
    if (need->kind == NEED_IMAGE || need->kind == NEED_FILE) {
        return "put it on a volume, or put an identical file on each host";
    }
    if (need->kind == NEED_FOLDER) {
        return "put the directory on a volume, or create it on each host";
    }
    return need->kind == NEED_ADDRESS ? "use 0.0.0.0 or 127.0.0.1 instead"
                                      : "provide this resource on every host that should run the VM";
}

static void report_vm_cannot_migrate(const char *why, struct buf *messages)
{
    adapt_report_change(
        messages,
        "the VM cannot be live-migrated or saved because %s; 'node drain' leaves the VM on its node "
        "unless you add --blocked shutdown, which restarts it elsewhere",
        why);
}

static bool is_on_cluster_volume(const struct domain_need *need, const struct admission *in)
{
    char adapted[1024];

    return is_inside_dir(need->name, in->volume_dir) ||
           adapt_map_path_to_volume(need->name, in->volume_dir, in->volume, in->volumes, adapted) ||
           adapt_find_volume_of_block_device(need->name, in->volume, in->volumes) != NULL;
}

static bool need_type_merits_host_local_notice(const struct domain_need *need)
{
    if (need->kind == NEED_SERVED || need->kind == NEED_PARENT || need->kind == NEED_NETDEV ||
        need->kind == NEED_NETWORK) {
        return false;
    }
    return need->kind != NEED_IMAGE || !need->optional;
}

void domain_report_host_dependencies(const struct domain_needs *n, const struct admission *in,
                                     struct buf *messages)
{
    for (size_t i = 0; i < n->n; i++) {
        const struct domain_need *need = &n->v[i];
        char line[1024];

        if (is_on_cluster_volume(need, in) || need_path_is_provided_by_distribution(need->name) ||
            !need_type_merits_host_local_notice(need)) {
            continue;
        }
        (void)snprintf(
            line, sizeof line,
            need->optional
                ? "%s '%.600s' is local to the host, but optional; the VM can also start on hosts that do "
                  "not have it"
                : "%s '%.600s' is local to the host; the VM can run only on hosts that have it (%s)",
            need->what, need->name, remedy_for_need(need));
        xml_printable(line);
        buf_raw(messages, line, strlen(line));
        buf_raw(messages, "\n", 1);
    }
    if (n->fixed != NULL) {
        report_vm_cannot_migrate(n->fixed, messages);
    }
    if (n->blocker != NULL) {
        report_vm_cannot_migrate(n->blocker, messages);
    }
}
