/* vm_add.c - `vm add`: makes a VM highly available, using domain XML from a file or from a host's libvirt. */
#include "cli.h"
#include "request/client.h"
#include "config/model.h"
#include "vm/external.h"
#include "vm/disk_images.h"
#include "vm/install.h"
#include "host/libvirt.h"
#include "vm/local_disks.h"
#include "vm/reservations.h"
#include "output/output.h"
#include "request/query.h"
#include "read_file.h"
#include "request/wait.h"

#include "common/clock.h"
#include "domain/admit.h"
#include "domain/qemu_disks.h"
#include "request/definition_check.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TAKE_OVER_MS 10000
#define POLL_MS      20

/* The VM being added. */
struct addition {
    char *xml; /* owned */
    size_t len;
    char name[NAME_SIZE];       /* set by check_domain_locally() */
    bool runs;                  /* the XML describes a running VM */
    bool install;               /* the XML has two documents, and the first boot uses the installer's */
    char why_not[512];          /* why the installer's XML is not used; "" if there is only one document */
    struct errs seen;           /* problems found locally, without the daemon */
    struct errs refused_disks;  /* disks in <qemu:commandline>, which only the CLI checks for */
    struct buf old;             /* imported VM: paths of its disks on the source host, one per line */
    char uuid[40], host[40];    /* imported VM: its UUID, and the source host's UUID */
    struct json_object *survey; /* owned; from external_prepare_incoming_migration() */
};

/* Whether the VM is imported from an external host. */
static bool is_external_import(struct cli *c)
{
    return cli_flag(c, "from") && libvirt_is_uri(cli_value(c, "from"));
}

/* Records the VM's own images on the source host. Skips backing files, because other VMs might share them. */
static void record_source_disks(struct addition *a, const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];

        if (k->below == 0 && k->writable && !k->shareable && k->source[0] != '\0' &&
            !list_has(out_get(a->survey, "keep"), k->source)) {
            buf_raw(&a->old, k->source, strlen(k->source));
            buf_raw(&a->old, "\n", 1);
        }
    }
    buf_u8(&a->old, 0);
}

/* Parses and checks the domain XML locally, without the daemon. Returns false if the text is not XML. */
static bool check_domain_locally(struct cli *c, struct addition *a)
{
    const struct admission in = {.name = cli_value(c, "name"),
                                 .volume_dir = VOLUME_DIR,
                                 .host_cache = cli_flag(c, "host-cache"),
                                 .draft = true};
    struct domain_vm *d = calloc(1, sizeof *d);
    bool is_xml;

    if (d == NULL) {
        abort();
    }
    if (domain_admit(d, a->xml, a->len, &in, &a->seen) == 0) {
        (void)domain_check_devices(&d->domain, &a->seen);
    }
    is_xml = d->domain.tree != NULL;
    if (is_xml) {
        (void)qemu_disks_refuse_new_writable(&d->domain, NULL, &a->refused_disks);
        reservations_refuse_on_multipath("", &d->domain, NULL, &a->refused_disks);
    }
    memcpy(a->name, d->name, NAME_SIZE);
    a->runs = d->runs;
    if (is_external_import(c)) { /* ignore local findings: the import changes paths and networks */
        memset(&a->seen, 0, sizeof a->seen);
        memcpy(a->uuid, d->domain.uuid, sizeof a->uuid);
        record_source_disks(a, &d->domain);
    }
    a->install = !is_external_import(c) && install_is_needed(a->xml, a->len, a->why_not, sizeof a->why_not);
    domain_vm_fini(d);
    free(d);
    return is_xml;
}

/* Prints why the VM was not added. The daemon's errors take precedence over the CLI's own checks, because
 * the daemon knows the volumes and the other VMs. If it did not check the XML, prints the CLI's findings. */
static int report_add_failure(struct cli *c, const struct addition *a, const struct err *err,
                              struct json_object *daemon_errors)
{
    const struct errs *seen = &a->seen;
    bool judged = err->rc == RC_BAD_INPUT || err->rc == RC_REFUSED || err->rc == RC_USAGE;
    char what[512];
    int rc;

    if (seen->n == 0) {
        (void)snprintf(what, sizeof what, "cannot add VM '%s'", a->name);
    } else {
        (void)snprintf(what, sizeof what, "cannot add the VM from '%.400s'", c->arg[0]);
    }
    daemon_errors = seen->n == 0 || judged ? json_object_get(daemon_errors) : json_errors(seen);
    rc = cli_fail_all(c, seen->n == 0 || judged ? err : &seen->v[0], daemon_errors, what);
    json_object_put(daemon_errors);
    return rc;
}

static struct json_object *build_vm_add_args(struct cli *c, const struct addition *a)
{
    struct json_object *args = client_args("name", cli_value(c, "name"), NULL);
    const char *cache = cli_flag(c, "host-cache") ? "accept" : NULL;

    put_json(args, "xml", json_object_new_string_len(a->xml, (int)a->len));
    put_json(args, "set", client_args("priority", cli_value(c, "priority"), "host_cache", cache, NULL));
    if (a->install) {
        put_bool(args, "install", true);
    }
    put_bool(args, "start", cli_flag(c, "start"));
    if (cli_flag(c, "force")) { /* 1.2.0 does not know this argument */
        put_bool(args, "force", true);
    }
    return args;
}

/* Refuses import options if the VM is not imported from an external host. --storage, --limit and --keep
 * are also allowed for a VM with disks on a node's local storage. */
static int check_import_only_options(struct cli *c)
{
    static const char *const only[] = {"storage", "limit", "keep", "to", "network", "unencrypted"};

    for (size_t i = local_disks_move_is_requested(c) ? 3 : 0;
         i < sizeof only / sizeof *only && !is_external_import(c); i++) {
        if (cli_flag(c, only[i])) {
            return cli_refuse(
                c, RC_USAGE, "specify the host to import the VM from: --from qemu+ssh://HOST/system",
                "--%s applies only to a VM that is imported from a host outside the cluster", only[i]);
        }
    }
    return 0;
}

/* Adds the request members that apply only to an import from an external host. */
static int put_import_options(struct cli *c, const struct addition *a, struct json_object *args)
{
    struct json_object *shared = get_typed(a->survey, "shared", json_type_object);
    int rc;

    if (!is_external_import(c)) {
        return 0;
    }
    (void)json_object_object_del(args, "start");
    put_text(args, "from_uri", cli_value(c, "from"));
    if (cli_flag(c, "storage")) {
        put_text(args, "storage", cli_value(c, "storage"));
    }
    if (cli_flag(c, "to")) {
        put_text(args, "to", cli_value(c, "to"));
    }
    rc = query_option_pairs(c, "network", "networks", "use the form OLD=NEW, for example --network br0=lan",
                            args);
    query_option(c, "limit", args);
    query_option(c, "unencrypted", args);
    if (shared != NULL && json_object_object_length(shared) > 0) {
        put_json(args, "shared", json_object_get(shared));
    }
    return rc;
}

/*
 * Returns the VM's current description (owned by the caller), or NULL if the query fails. If the VM was
 * already running on a node, first waits until the cluster has adopted it and compared it with its
 * definition.
 */
static struct json_object *fetch_vm_once_adopted(struct cli *c, const struct addition *a)
{
    int64_t until = monotonic_ms() + (a->runs && !is_external_import(c) ? TAKE_OVER_MS : 0);
    struct json_object *vm = NULL;
    struct err err = ERR_INIT;

    for (;;) {
        int rc = client_call(c, "vm show", client_args("vm", a->name, NULL), &vm, &err);

        if (rc != 0 || monotonic_ms() >= until ||
            (!out_is_null(vm, "node") && !out_bool(vm, "taking_over"))) {
            return vm;
        }
        json_object_put(vm);
        client_pause(c, POLL_MS);
    }
}

static void print_added_vm_summary(struct cli *c, const struct addition *a,
                                   struct json_object *xml_adjustments, struct json_object *vm)
{
    if (is_external_import(c)) {
        printf("%s: importing from '%s'\n", a->name, cli_value(c, "from"));
    } else {
        printf("%s: added\n", a->name);
    }
    for (size_t i = 0; i < out_length(xml_adjustments); i++) {
        printf("%s: %s\n", a->name, out_clean(text_at(xml_adjustments, i)));
    }
    if (a->install) {
        printf("%s: the first start runs the installer (the file's first domain XML); after the guest "
               "reboots or shuts down, the VM uses the file's second domain XML\n",
               a->name);
    } else if (a->why_not[0] != '\0') {
        printf("%s: the installation step is skipped: %s\n", a->name, a->why_not);
    }
    if (a->runs && !is_external_import(c) && !out_is_null(vm, "node")) {
        printf("%s: already running on node '%s'; the cluster takes it over without a restart\n", a->name,
               out_text(vm, "node"));
    }
    if (!out_is_null(vm, "restart_needed")) {
        printf("%s: restart needed: %s; live migration is not possible until then\n", a->name,
               out_text(vm, "restart_needed"));
    }
}

static void report_undeleted_source_disks(struct cli *c, const struct addition *a,
                                          const char *disk_path_lines, const char *why)
{
    for (size_t n; *disk_path_lines != '\0'; disk_path_lines += n + (disk_path_lines[n] == '\n')) {
        char line[1024];

        n = strcspn(disk_path_lines, "\n");
        (void)snprintf(line, sizeof line, "%.*s", (int)n, disk_path_lines);
        cli_note(c, "%s: the original copy of a disk remains on source host '%s': %s", a->name,
                 cli_value(c, "from"), out_clean(line));
    }
    cli_note(c, "%s: %s; to delete a disk on that host, run rm there, or run: virsh -c %s vol-delete PATH",
             a->name, out_clean(why), cli_value(c, "from"));
}

/* Deletes the VM's old disks on the source host, but only after the daemon reports, from committed state,
 * that the VM runs in this cluster (D3). The source host has then undefined the VM, and the old disks are
 * outdated. */
static void delete_source_disks(struct cli *c, const struct addition *a)
{
    const char *disks = (const char *)a->old.data;
    struct json_object *vm = NULL;
    struct err err = ERR_INIT;
    char *kept = NULL, host[40];

    memcpy(host, a->host, sizeof host);
    if (a->old.failed || a->old.len <= 1) {
        return;
    }
    if (cli_flag(c, "keep") || c->no_wait) {
        report_undeleted_source_disks(
            c, a, disks,
            cli_flag(c, "keep") ? "old disks are kept because of --keep"
                                : "the VM's original disks were not deleted, because --no-wait was given");
    } else if (a->survey == NULL) {
        report_undeleted_source_disks(
            c, a, disks,
            "the VM's original disks were not deleted, because the check for shared disks could not be run");
    } else if (client_call(c, "vm show", client_args("vm", a->name, NULL), &vm, &err) != 0 ||
               strcmp(out_text(vm, "state"), "running") != 0 || !out_is_null(vm, "abroad")) {
        report_undeleted_source_disks(
            c, a, disks,
            "the VM's original disks were not deleted, because the VM is not running in this cluster yet");
    } else if (!libvirt_delete_old_disks(c, cli_value(c, "from"), a->uuid, disks, host, &kept)) {
        report_undeleted_source_disks(c, a, disks, kept != NULL ? kept : "out of memory");
    } else if (kept != NULL && kept[0] != '\0') {
        report_undeleted_source_disks(c, a, kept, "the other old disks were deleted");
    } else {
        cli_note(c, "%s: the old disks on '%s' were deleted", a->name, cli_value(c, "from"));
    }
    free(kept);
    json_object_put(vm);
}

/* Lists the images on the source host that were kept because the cluster might see the same files through
 * shared storage. Such an image is never deleted, even if it was copied. */
static void report_source_images_kept_as_shared(struct cli *c, const struct addition *a)
{
    struct json_object *keep = out_get(a->survey, "keep");

    for (size_t i = 0; i < out_length(keep); i++) {
        cli_note(c, "%s: '%s' was not deleted, because the cluster may share that file", a->name,
                 out_clean(text_at(keep, i)));
    }
}

/* Prints the result of the add, and waits for the VM's start or import. */
static int report_add_and_wait_for_vm(struct cli *c, const struct addition *a, struct json_object *answer)
{
    struct json_object *extra = json_object_new_object(), *adapted = out_get(answer, "adapted"),
                       *vm = fetch_vm_once_adopted(c, a);
    struct batch b;
    int rc;

    batch_init(&b, c, is_external_import(c) ? "take over VM" : "start VM");
    if (!out_is_null(answer, "operation")) {
        batch_add(&b, a->name, out_get(answer, "operation"));
    }
    if (!b.quiet) {
        print_added_vm_summary(c, a, adapted, vm);
    }
    if (vm != NULL) {
        put_json(extra, "vm", vm);
    }
    if (adapted != NULL) {
        put_json(extra, "adapted", json_object_get(adapted));
    }
    rc = batch_finish(&b, false, extra);
    if (rc == 0 && is_external_import(c)) {
        report_source_images_kept_as_shared(c, a);
        delete_source_disks(c, a);
    }
    batch_fini(&b);
    return rc;
}

static bool is_disk_image(const char *path)
{
    static const struct {
        size_t offset;
        const char *bytes;
    } signatures[] = {
        {0, "QFI\xfb"},    {0, "QED"},      {0, "KDMV"},     {0, "# Disk DescriptorFile"},
        {0, "conectix"},   {0, "vhdxfile"}, {0, "LUKS\xba"}, {64, "\x7f\x10\xda\xbe"}, /* VDI */
        {510, "\x55\xaa"},                                                             /* a partition table */
    };
    static const char zeros[512]; /* also the start of an empty image, a file system or an ISO image */
    char head[sizeof zeros] = "";
    struct stat st;
    int fd = stat(path, &st) == 0 && (S_ISREG(st.st_mode) || S_ISBLK(st.st_mode))
                 ? open(path, O_RDONLY | O_CLOEXEC)
                 : -1;
    bool found;

    if (fd < 0) {
        return false;
    }
    found = read(fd, head, sizeof head) == sizeof head && memcmp(head, zeros, sizeof head) == 0;
    (void)close(fd);
    for (size_t i = 0; i < sizeof signatures / sizeof *signatures; i++) {
        found |= memcmp(head + signatures[i].offset, signatures[i].bytes, strlen(signatures[i].bytes)) == 0;
    }
    return found;
}

/* Refuses a VM name or a disk image that the user gave instead of a domain XML file. */
static int check_argument_is_xml_file(struct cli *c, const char *path)
{
    char hint[512];

    if (strcmp(path, "-") == 0 || strcasestr(path, ".xml") != NULL) {
        return 0;
    }
    if (fnmatch("*.ov[af]", path, FNM_CASEFOLD) == 0 || fnmatch("*.vmx", path, FNM_CASEFOLD) == 0) {
        return cli_refuse(c, RC_BAD_INPUT, cli_format("to import it: clusterctl vm import %.255s", path).text,
                          "'%s' is another hypervisor's VM, not a domain XML file", path);
    }
    if (name_valid(path) && access(path, F_OK) != 0 && errno == ENOENT) {
        (void)snprintf(
            hint, sizeof hint,
            "to add a VM that libvirt has on a node, name that node: clusterctl vm add %.64s --from NODE",
            path);
        return cli_refuse(c, RC_BAD_INPUT, hint, "cannot read '%s': %s", path, strerror(ENOENT));
    }
    if (!is_disk_image(path)) {
        return 0;
    }
    (void)snprintf(hint, sizeof hint,
                   "to create a VM with a copy of it: clusterctl vm create NAME --image %.255s", path);
    return cli_refuse(c, RC_BAD_INPUT, hint, "'%s' is a disk image, not a domain XML file", path);
}

/* Reads the domain XML from a file, or from the libvirt that --from names. Returns 0, or the code of the
 * printed error. */
static int read_domain_xml(struct cli *c, struct addition *a)
{
    const char *node = cli_value(c, "from");

    if (node != NULL) {
        return libvirt_dump_domain_xml(c, node, c->arg[0], ADMIT_XML_MAX, &a->xml, &a->len);
    }
    if (check_argument_is_xml_file(c, c->arg[0]) != 0) {
        return RC_BAD_INPUT;
    }
    a->xml = read_xml(c, c->arg[0], ADMIT_XML_MAX, "a domain XML", &a->len);
    return a->xml != NULL ? 0 : RC_BAD_INPUT;
}

/* Asks for confirmation if the VM might start from an outdated image (D10). That cannot happen to a VM
 * that is already running or is imported with its disks. */
static int confirm_possibly_outdated_images(struct cli *c, const struct addition *a, struct json_object *args)
{
    AUTO_JSON struct json_object *reasons =
        a->runs || is_external_import(c) || a->seen.n > 0 ? NULL : images_collect_staleness_warnings(c, args);

    return images_confirm_stale_disk_use(c, a->name, reasons);
}

static int run_vm_add(struct cli *c)
{
    struct addition *a = calloc(1, sizeof *a);
    struct json_object *answer = NULL, *args;
    struct err err = ERR_INIT;
    int rc;

    if (a == NULL) {
        abort();
    }
    rc = check_import_only_options(c);
    rc = rc != 0 ? rc : read_domain_xml(c, a);
    rc = rc != 0 || !local_disks_move_is_requested(c) ? rc : local_disks_move_to_volume(c, &a->xml, &a->len);
    if (rc == 0 && is_external_import(c)) {
        a->survey = external_prepare_incoming_migration(c, a->xml);
        rc = external_refuse_import_if_check_failed(c, a->survey);
    }
    if (rc == 0) {
        bool is_xml = check_domain_locally(c, a);
        char *none = NULL;

        if (is_external_import(c) && is_xml) {
            (void)libvirt_delete_old_disks(c, cli_value(c, "from"), a->uuid, "", a->host, &none);
            free(none);
        }
        args = build_vm_add_args(c, a);
        rc = put_import_options(c, a, args);
        if (rc == 0 && a->refused_disks.n > 0) {
            rc = cli_fail_errs(c, &a->refused_disks, "cannot add the VM from '%.400s'", c->arg[0]);
        }
        if (rc == 0 && is_xml && !a->runs && definition_check_request(c, "vm add", args, &err) != 0) {
            rc = cli_fail(c, &err, "cannot add the VM from '%.400s'", c->arg[0]);
        }
        rc = rc != 0 || !is_xml ? rc : confirm_possibly_outdated_images(c, a, args);
        if (rc != 0) {
            json_object_put(args);
        } else {
            rc = is_xml ? client_call(c, "vm add", json_object_get(args), &answer, &err) : a->seen.v[0].rc;
            json_object_put(args);
            rc = rc == 0 ? report_add_and_wait_for_vm(c, a, answer) : report_add_failure(c, a, &err, answer);
            if (rc == RC_REFUSED) {
                local_disks_print_move_hint(c, a->xml, a->len);
            }
        }
    }
    json_object_put(answer);
    json_object_put(a->survey);
    buf_fini(&a->old);
    free(a->xml);
    free(a);
    return rc;
}

const struct cli_handler cmd_vm_adding[] = {
    {"vm add", run_vm_add},
    {NULL, NULL},
};
