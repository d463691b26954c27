/* serve_vm.c - handles the `vm` requests. */
#include "service/handler.h"

#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/guest/guest.h"
#include "common/store_path.h"
#include "core/vm/disk_owner.h"
#include "core/vm/images.h"
#include "core/vm/template.h"
#include "domain/admit.h"
#include "domain/firmware.h"
#include "service/backup.h"
#include "domain/mac.h"
#include "domain/needs.h"
#include "domain/per_host.h"
#include "domain/size.h"
#include "domain/warn.h"
#include "service/plan.h"
#include "service/serve_features.h"
#include "service/view_details.h"
#include "service/view_impl.h"
#include "service/view_state.h"
#include "service/access.h"
#include "service/definition_check.h"

/* `only` is that argument of `vm list`, or NULL. */
static bool is_selected(const struct view *v, const struct vm *vm, const char *only)
{
    if (only == NULL) {
        return true;
    }
    if (strcmp(only, "templates") == 0) {
        return vm_is_template(vm);
    }
    if (strcmp(only, "dependent") == 0) {
        return vm->set.start_after[0] != '\0';
    }
    return vm->wanted == WANT_RUNNING && strcmp(view_vm_state(v, vm).key, "running") != 0;
}

static int handle_vm_list(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const char *name = arg_text(c, "node"), *only = arg_text(c, "only");
    const struct node *node = name != NULL ? state_node_by_name(s, name) : NULL;
    struct json_object *list;

    if (name != NULL && node == NULL) {
        return refuse_unknown_node(c, name);
    }
    list = json_object_new_array();
    for (unsigned i = 0; i < s->vms; i++) {
        uint32_t where = vm_where(s, s->vm[i]);
        struct json_object *vm, *backup;

        if (node != NULL && node->id != (where != 0 ? where : s->vm[i]->owner)) {
            continue;
        }
        if (!is_selected(&c->view, s->vm[i], only) || access_power_hides_vm(c, s->vm[i]->name)) {
            continue;
        }
        vm = view_vm(&c->view, s->vm[i], false);
        view_put_vm_details(&c->view, s->vm[i], vm);
        backup = view_backup(&c->view, s->vm[i]);
        if (backup != NULL) {
            view_put(vm, "backup", backup);
        }
        append_json(list, vm);
    }
    *result = answer_wrap("vms", list);
    return 0;
}

/* The keys of `vm set` that the domain XML stores, with the values for the VM's next start. */
static void put_definition_settings(const struct vm *vm, struct json_object *o)
{
    const char *xml = vm_next_counts(vm) ? vm->next->xml : vm->xml;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (domain_load(xml, strlen(xml), "the VM's domain XML", &d, NULL) != 0) {
        return;
    }
    const struct domain_size size = domain_get_memory_and_vcpus(&d);
    const bool is_gib = size.current_mib % 1024 == 0;
    g_autofree char *memory =
        g_strdup_printf("%" PRIu64 "%c", size.current_mib / (is_gib ? 1024 : 1), is_gib ? 'G' : 'M');
    g_autofree char *cpus = g_strdup_printf("%u", size.current_cpus);
    g_autofree char *files = per_host_get_files(&d);
    struct json_object *settings = json_object_new_object();

    put_text(settings, "memory", memory);
    put_text(settings, "cpus", cpus);
    put_text(settings, "per_host_files", files);
    put_json(o, "definition_settings", settings);
}

static void put_macs(const struct vm *vm, struct json_object *o)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    struct json_object *macs = put_list(o, "macs");
    char mac[MAC_SIZE];

    if (domain_load(vm->xml, strlen(vm->xml), "the definition", &d, NULL) != 0) {
        return;
    }
    for (unsigned i = 0; i < d.n_devices; i++) {
        if (strcmp(d.devices[i].kind, "interface") == 0 && mac_of_card(&d.devices[i], mac)) {
            append_text(macs, mac);
        }
    }
}

static int handle_vm_show(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    *result = view_vm(&c->view, vm, true);
    if (!arg_flag(c, "brief")) {
        put_macs(vm, *result);
    }
    put_json(*result, "why", arg_flag(c, "brief") ? NULL : view_explain_vm(&c->view, vm));
    if (arg_flag(c, "xml")) {
        put_text(*result, "xml", vm->xml);
        if (vm_next_counts(vm)) {
            put_text(*result, "next_xml", vm->next->xml);
        }
        if (arg_flag(c, "brief") && features_lack_itco(c->view.s)) { /* for `config diff` */
            put_bool(*result, "lacks_itco", true);
        }
        if (!arg_flag(c, "brief")) {
            put_definition_settings(vm, *result);
        }
    }
    view_put_vm_details(&c->view, vm, *result); /* the schema has them last */
    return 0;
}

/* Returns what the cluster has recorded about the disk images of the VM with this UUID and, by default, of
 * the other VMs. A client uses this to detect outdated images before it adds the VM, which might have been
 * in the cluster before (D10). */
static int handle_recorded_disk_images_query(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const struct vm *vm = state_vm_by_uuid(s, arg_text(c, "uuid"));
    const struct removed_vm *removed =
        vm == NULL ? images_find_removed_vm_record(s, arg_text(c, "uuid")) : NULL;
    const char *xml = vm != NULL ? vm->xml : removed != NULL ? removed->xml : NULL;
    const char *at = vm != NULL ? vm->images.record : removed != NULL ? removed->record : NULL;
    bool sealed =
        vm != NULL ? vm->images.sealed && vm->images.launches == 0 : removed != NULL && removed->sealed;
    struct image_entry entry;
    struct buf list = BUF_INIT;
    int rc;

    while (image_list_parse_next_entry(&at, &entry)) {
        image_list_add(&list, &entry);
    }
    if (!arg_flag(c, "own")) {
        images_list_disks_of_other_vms(s, vm, c->view.world.self, true, (struct images_survey){0}, &list);
    }
    rc = list.failed ? err_set(c->err, RC_NO_MEMORY, "out of memory") : 0;
    if (rc == 0) {
        *result = answer_wrap("images", json_object_new_string(image_list_text(&list)));
        put_json(*result, "xml", xml != NULL ? json_object_new_string(xml) : NULL);
        put_text(*result, "vm", vm != NULL ? vm->name : NULL);
        put_bool(*result, "sealed", sealed);
        put_text(*result, "vm", vm != NULL ? vm->name : NULL);
    }
    buf_fini(&list);
    return rc;
}

static_assert(ADMIT_XML_MAX <= EVENT_TEXT_MAX && ADMIT_PATH_SIZE <= PATH_SIZE &&
                  ADMIT_DISKS_MAX <= DISKS_MAX && ADMIT_NETWORKS_MAX <= NETWORKS_MAX,
              "what is admitted fits into the state");

/* Adds the paths of the <shareable/> disks to the event under the key `shared_key`, and those with SCSI
 * reservations also under the key `reserved_key`. core/guest/shared_disk.c reads them (S8). */
static int add_shared_disks_to_event(struct event *e, const struct domain_vm *d, const char *shared_key,
                                     const char *reserved_key)
{
    int rc = 0;

    for (unsigned i = 0; i < d->disks && rc == 0; i++) {
        rc = d->disk[i].shared ? event_put(e, shared_key, d->disk[i].path) : 0;
        rc = rc == 0 && d->disk[i].reserved ? event_put(e, reserved_key, d->disk[i].path) : rc;
    }
    return rc;
}

static bool has_setting(const struct call *c, const char *key, const char *value)
{
    const char *given = get_text(arg_get(c, "set"), key);

    return given != NULL && strcmp(given, value) == 0;
}

static bool xml_writes_to(const char *xml, const char *path)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (domain_load(xml, strlen(xml), "the VM's domain XML", &d, NULL) != 0) {
        return true;
    }
    for (size_t i = 0; i < d.n_disks; i++) {
        if (d.disks[i].writable && strcmp(d.disks[i].source, path) == 0) {
            return true;
        }
    }
    return false;
}

/* `vm` is NULL for a VM that is being added. */
static bool is_or_becomes_template(const struct call *c, const struct vm *vm)
{
    return vm != NULL ? vm_is_template(vm) : has_setting(c, "template", "yes");
}

/* Whether the command lets the VM write to an image that it could not write to before. A template never runs.
 */
static bool is_new_writable_disk(const struct call *c, const struct vm *vm, const struct domain_path *disk)
{
    if (!disk->writable || is_or_becomes_template(c, vm)) {
        return false;
    }
    if (vm == NULL || !vm_has_or_will_have_disk(vm, disk->path)) {
        return true;
    }
    return !xml_writes_to(vm->xml, disk->path) &&
           (vm->next == NULL || !xml_writes_to(vm->next->xml, disk->path));
}

static int add_new_disks_to_event(struct call *c, const struct vm *vm, const struct domain_vm *d)
{
    for (unsigned i = 0; i < d->disks; i++) {
        if (is_new_writable_disk(c, vm, &d->disk[i]) &&
            event_put(&c->event, NEW_DISK_KEY, d->disk[i].path) != 0) {
            return err_set(c->err, RC_BAD_INPUT, "the domain XML of VM '%s' is too large", d->name);
        }
    }
    return 0;
}

/* Adds the domain XML to the event, and the parts that the core needs as key-value pairs. */
static int add_domain_to_event(struct call *c, const struct domain_vm *d)
{
    struct event *e = &c->event;
    int rc = event_set_text(e, d->domain.xml);

    (void)snprintf(e->subject, sizeof e->subject, "%s", d->name);
    rc = rc != 0 ? rc : event_put(e, "uuid", d->uuid);
    rc = rc != 0 ? rc : event_putf(e, "memory_mib", "%" PRIu64, d->memory_mib);
    rc = rc != 0 ? rc : event_putf(e, "cpus", "%u", d->cpus);
    for (unsigned i = 0; i < d->disks && rc == 0; i++) {
        rc = event_put(e, "disk", d->disk[i].path);
    }
    for (unsigned i = 0; i < d->networks && rc == 0; i++) {
        rc = event_put(e, "network", d->network[i]);
    }
    rc = rc != 0 ? rc : add_shared_disks_to_event(e, d, "shared", "reserved");
    if (rc == 0 && arg_flag(c, "start")) {
        rc = event_put(e, "start", "1");
    }
    rc = rc != 0 || e->kind != EV_CMD_VM_ADD ? rc : features_add_missing_per_node_to_event(c, &d->domain);
    return rc != 0 ? err_set(c->err, rc, "the domain XML of VM '%s' is too large", d->name)
                   : fill_pairs(c, "set", "");
}

/* Checks that the request's "set" argument holds only valid VM settings. Its pairs are copied into the
 * event, where other keys could override those taken from the domain XML, such as "disk". */
static int validate_vm_settings(struct call *c, struct err *err)
{
    struct vm_settings scratch;
    struct json_object *pairs;
    int rc = 0;

    vm_settings_init(&scratch);
    if (!json_object_object_get_ex(c->args, "set", &pairs)) {
        return 0;
    }
    JSON_EACH(pairs, it)
    {
        rc = vm_settings_set(&scratch, c->view.s->level, json_object_iter_peek_name(&it),
                             json_object_get_string(json_object_iter_peek_value(&it)), err);
        if (rc != 0) {
            break;
        }
    }
    return rc;
}

static bool might_be_top_image(const char *xml, const char *path)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    bool found = domain_load(xml, strlen(xml), "the VM's domain XML", &d, NULL) != 0;

    for (size_t i = 0; i < d.n_disks && !found; i++) {
        found = d.disks[i].below == 0 && strcmp(d.disks[i].source, path) == 0;
    }
    return found;
}

/* The disks of a linked clone can include its backing file, which is its template's disk (D10). */
static bool is_template_disk_below(const struct call *c, const char *vm_name, const char *path,
                                   const struct vm *clone)
{
    return is_or_becomes_template(c, state_vm(c->view.s, vm_name)) && !might_be_top_image(clone->xml, path) &&
           (clone->next == NULL || !might_be_top_image(clone->next->xml, path));
}

/* Refuses a writable image that no VM lists as its disk, but that holds the data of a VM or a backup (D18).
 */
static int refuse_image_with_dependents(const struct call *c, const struct domain_vm *d, const char *vm_name,
                                        const char *path, struct err *err)
{
    if (store_path_is_forbidden(path, d->uuid)) {
        (void)err_set(
            err, RC_REFUSED,
            "image '%s' belongs to a backup or replica, and a write would damage its recovery points", path);
        err_hint(err,
                 "restore the backup as a new VM (clusterctl vm restore DIR --name NAME), or use a copy");
        return RC_REFUSED;
    }
    return disk_owner_refuse_backing_file(c->view.s, vm_name, path, err);
}

/* Refuses a disk that another VM writes to (S8). Otherwise QEMU's image locks would reject the second VM
 * only when it starts. */
static int refuse_disk_used_by_other_vm(const struct call *c, const char *vm_name,
                                        const struct domain_path *disk, struct err *err)
{
    const struct state *s = c->view.s;
    const char *path = disk->path;

    if (c->disks != NULL && !json_object_object_get_ex(c->disks, path, NULL)) {
        return 0;
    }
    for (unsigned v = 0; v < s->vms; v++) {
        const struct vm *vm = s->vm[v];

        if (strcmp(vm->name, vm_name) != 0 && vm_has_or_will_have_disk(vm, path) &&
            !(disk->shared && vm_shares_or_will_share_disk(vm, path)) &&
            !is_template_disk_below(c, vm_name, path, vm)) {
            (void)err_set(err, RC_REFUSED, "disk '%s' already belongs to VM '%s'", path, vm->name);
            err_hint(err, "two VMs must not write to the same disk image; give this VM its own copy%s",
                     disk->shared || vm_shares_or_will_share_disk(vm, path)
                         ? ", or mark the disk <shareable/> in both VMs"
                         : "");
            return RC_REFUSED;
        }
    }
    return 0;
}

/* Collects the cluster's volumes and VMs, against which a new domain is checked. Call admission_fini()
 * even after a failure. */
static int admission_init(struct admission *in, const struct call *c)
{
    const struct state *s = c->view.s;
    struct domain_volume *volume = calloc(s->volumes + 1, sizeof *volume);
    /* The other VMs' XML is needed only for warnings and new MAC addresses. A trial run in clusterctl,
     * which has no shell, discards both. */
    unsigned vms = c->ctx->shell != NULL ? s->vms : 0;
    const char **other = calloc(2 * (size_t)vms + 1, sizeof *other);

    *in = (struct admission){.name = arg_text(c, "name"),
                             .host_cache = has_setting(c, "host_cache", "accept"),
                             .lacks_itco = features_lack_itco(s),
                             .volume_dir = c->ctx->volume_dir,
                             .volume = volume,
                             .volumes = s->volumes,
                             .other = other,
                             .others = vms};
    if (volume == NULL || other == NULL) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        volume[i] =
            (struct domain_volume){s->volume[i]->name, s->volume[i]->source, !volume_has_files(s->volume[i])};
    }
    for (unsigned i = 0; i < vms; i++) {
        other[i] = s->vm[i]->xml;
        if (s->vm[i]->next != NULL) {
            other[in->others++] = s->vm[i]->next->xml;
        }
    }
    return 0;
}

static void admission_fini(struct admission *in)
{
    free((void *)(uintptr_t)in->volume);
    free((void *)(uintptr_t)in->other);
}

#define SUMMARIES      65536
#define SUMMARY_PROBES 8

/* Returns a Bloom filter of the MAC addresses in a definition. It is cached by the definition's hash, so
 * that adding a VM does not scan the XML of all other VMs. */
static uint64_t cached_mac_bloom_filter(const char *xml, struct hash xml_hash)
{
    static struct {
        uint64_t key, summary;
    } cache[SUMMARIES + SUMMARY_PROBES];
    const uint64_t key = xml_hash.hi | 1;
    size_t at = xml_hash.lo % SUMMARIES;

    for (unsigned i = 1; i < SUMMARY_PROBES && cache[at].key != 0 && cache[at].key != key; i++) {
        at++;
    }
    if (cache[at].key != key) {
        cache[at].key = key;
        /* Any disk in <qemu:commandline> might also belong to the new VM. Setting all bits of the filter
         * makes the caller always compare with this definition. */
        cache[at].summary = strstr(xml, "commandline") != NULL ? UINT64_MAX : mac_build_bloom_filter(xml);
    }
    return cache[at].summary;
}

/* Adds warnings about the definition. Compares it only with VMs that might share a MAC address or a disk
 * with it. */
static void add_domain_warnings(const struct call *c, struct domain_vm *d, const struct admission *in)
{
    const struct state *s = c->view.s;
    const uint64_t own = mac_build_bloom_filter(d->domain.xml);
    const char **other = in->others > 0 ? calloc(in->others, sizeof *other) : NULL;
    struct admission similar = *in;

    if (other != NULL) {
        similar.other = other;
        similar.others = 0;
    }
    for (unsigned i = 0; i < s->vms && other != NULL; i++) {
        const struct vm *vm = s->vm[i];
        uint64_t summary = cached_mac_bloom_filter(vm->xml, vm->xml_hash);

        if (summary == UINT64_MAX || mac_bloom_filters_overlap(own, summary)) {
            other[similar.others++] = vm->xml;
        }
        if (vm->next != NULL) {
            other[similar.others++] = vm->next->xml;
        }
    }
    domain_collect_warnings(d, &similar);
    free((void *)other);
}

/* Checks an edited definition. The name must not change. Unsupported devices are refused only if the edit
 * adds more of them. */
static void validate_edited_definition(struct call *c, const struct domain_vm *d, const struct vm *edited_vm)
{
    struct errs was = {.n = 0}, is = {.n = 0};
    struct domain old;

    if (d->name[0] != '\0' && strcmp(d->name, edited_vm->name) != 0) {
        (void)errs_keep(c->all, err_set(errs_next(c->all), RC_REFUSED,
                                        "the VM is named '%s', but the new domain XML has the name '%s'; to "
                                        "rename a VM, use clusterctl vm rename",
                                        edited_vm->name, d->name));
    }
    if (domain_load(edited_vm->xml, strlen(edited_vm->xml), "the VM's domain XML", &old, NULL) == 0) {
        (void)domain_check_devices(&old, &was);
        domain_fini(&old);
    }
    (void)domain_check_devices(&d->domain, &is);
    if (is.n + is.more > was.n + was.more) {
        (void)domain_check_devices(&d->domain, c->all);
    }
}

/* Adds an error to c->all for each image that the VM must not write to. */
static void check_writable_disks(struct call *c, const struct domain_vm *d, const struct vm *edited_vm)
{
    const char *name = edited_vm != NULL ? edited_vm->name : d->name;

    for (unsigned i = 0; i < d->disks; i++) {
        const struct domain_path *disk = &d->disk[i];
        struct err *err = errs_next(c->all);
        int rc = disk->writable ? refuse_disk_used_by_other_vm(c, name, disk, err) : 0;

        if (rc == 0 && is_new_writable_disk(c, edited_vm, disk)) {
            rc = refuse_image_with_dependents(c, d, name, disk->path, err);
        }
        (void)errs_keep(c->all, rc);
    }
}

/* Whether the definition is that of a VM which already runs, or which returns from a backup or replica. */
static bool is_existing_guest(const struct call *c, const struct domain_vm *d, const struct vm *edited_vm)
{
    return (d->runs && edited_vm == NULL && arg_get(c, "from_uri") == NULL) || arg_get(c, "saved") != NULL ||
           strcmp(c->command->name, "replace commit") == 0;
}

/* Validates a domain XML, and collects all errors in c->all. `edited_vm` is the VM being edited, or NULL for
 * a new VM. */
static int validate_vm_definition(struct call *c, struct domain_vm *d, const struct admission *in,
                                  const struct vm *edited_vm, const char *xml, size_t len)
{
    int rc = domain_admit(d, xml, len, in, c->all);

    if (d->domain.tree != NULL && strcmp(d->domain.root, "domain") == 0) {
        if (edited_vm != NULL) {
            validate_edited_definition(c, d, edited_vm);
        } else {
            (void)domain_check_devices(&d->domain, c->all);
        }
        (void)errs_keep(c->all, validate_vm_settings(c, errs_next(c->all)));
        (void)domain_check_volumes(d, in, c->all);
        check_writable_disks(c, d, edited_vm);
        if (!is_existing_guest(c, d, edited_vm)) {
            (void)errs_keep(c->all, definition_check_vlans(c, edited_vm, &d->domain, errs_next(c->all)));
        }
        rc = c->all->n > 0 ? c->all->v[0].rc : 0;
    }
    if (rc == 0 && edited_vm == NULL) {
        rc = features_resolve_machine_type(c, d);
    }
    if (rc == 0) {
        add_domain_warnings(c, d, in);
        features_warn_missing(c, d);
        definition_warn_about_capacity(c, edited_vm, d);
    }
    return rc;
}

/* Appends notes to d->adapted about resources that the VM needs and that some hosts might lack. */
static int note_host_dependencies(struct call *c, const struct admission *in, struct domain_vm *d)
{
    struct domain_needs needs;
    int rc = domain_needs(&d->domain, &needs);

    domain_report_host_dependencies(&needs, in, &d->adapted);
    domain_needs_fini(&needs);
    return rc != 0 ? err_set(c->err, rc, "out of memory") : 0;
}

/* Adds the definition that applies from the VM's next start to the event, under keys that begin with
 * "next.". Long XML is split over several "next.xml" values. */
static int add_pending_definition_to_event(struct event *e, const struct domain_vm *d)
{
    char part[EVENT_VALUE_MAX + 1];
    int rc = event_putf(e, "next.memory_mib", "%" PRIu64, d->memory_mib);

    rc = rc != 0 ? rc : event_putf(e, "next.cpus", "%u", d->cpus);
    for (unsigned i = 0; i < d->disks && rc == 0; i++) {
        rc = event_put(e, "next.disk", d->disk[i].path);
    }
    for (unsigned i = 0; i < d->networks && rc == 0; i++) {
        rc = event_put(e, "next.network", d->network[i]);
    }
    rc = rc != 0 ? rc : add_shared_disks_to_event(e, d, "next.shared", "next.reserved");
    for (const char *at = d->domain.xml; *at != '\0' && rc == 0; at += strlen(part)) {
        (void)snprintf(part, sizeof part, "%s", at);
        rc = event_put(e, "next.xml", part);
    }
    return rc;
}

/* Adds both XML documents that virt-install prints to the event. The first, parsed here from `xml`, is
 * used to install the guest OS. The second, `after_install`, is used for all later starts. */
static int add_install_definitions_to_event(struct call *c, const struct domain_vm *after_install,
                                            struct admission in, const char *xml, size_t len)
{
    struct domain_vm *first = calloc(1, sizeof *first);
    int rc;

    if (first == NULL) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    in.first = in.draft = true;
    in.name = after_install->name;
    rc = validate_vm_definition(c, first, &in, NULL, xml, len);
    if (rc == 0 && strcmp(first->uuid, after_install->uuid) != 0) {
        rc = err_set(c->err, RC_BAD_INPUT,
                     "the file contains two domain XML documents (as printed by virt-install), but their "
                     "<uuid> values differ");
    }
    rc = rc != 0 ? rc : add_domain_to_event(c, first);
    rc = rc != 0 ? rc : add_pending_definition_to_event(&c->event, after_install);
    rc = rc != 0 ? rc : note_host_dependencies(c, &in, first);
    if (rc == 0 && first->adapted.len > 0) {
        c->adapted = json_lines(&first->adapted);
    }
    domain_vm_fini(first);
    free(first);
    return rc;
}

int fill_definition(struct call *c, const struct vm *of, const char *xml, size_t len)
{
    struct domain_vm *d = calloc(1, sizeof *d);
    struct arriving from = {.folder = ""};
    struct admission in;
    int rc;

    if (d == NULL) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    rc = admission_init(&in, c);
    in.installs = of == NULL && arg_flag(c, "install");
    rc = rc != 0 || of != NULL ? rc : arriving_init(&from, c, &in);
    in.keeps_itco = of != NULL && (strstr(of->xml, "'itco'") != NULL || strstr(of->xml, "\"itco\"") != NULL);
    in.host_cache = in.host_cache || (of != NULL && of->set.host_cache != 0);
    rc = rc != 0 ? rc : validate_vm_definition(c, d, &in, of, xml, len);
    rc = rc != 0 || of != NULL || in.installs ? rc : note_host_dependencies(c, &in, d);
    rc = rc != 0       ? rc
         : in.installs ? add_install_definitions_to_event(c, d, in, xml, len)
                       : add_domain_to_event(c, d);
    if (rc == 0) {
        rc = add_new_disks_to_event(c, of, d);
    }
    rc = rc != 0 || in.arrival == NULL ? rc : fill_arrival(c, d);
    if (rc == 0 && !in.installs && d->adapted.len > 0) {
        c->adapted = json_lines(&d->adapted);
    }
    domain_vm_fini(d);
    admission_fini(&in);
    arriving_fini(&from);
    free(d);
    return rc;
}

/* Returns true if starting the VM would use capacity reserved by the option spare_nodes. If that reserve
 * is already gone, for example after a node loss, the start is allowed and the status reports the
 * shortage. */
static bool start_uses_spare_capacity(const struct call *c, const struct state *s)
{
    const struct vm *vm = state_vm(s, c->event.subject);
    struct spare before, after;
    uint32_t wanted = s->opt.spare_nodes;

    if (wanted == 0 || vm == NULL || vm->claims != 0 || vm->op != 0) {
        return false;
    }
    if (core_spare(s, &c->view.world, NULL, 0, &before) != 0) {
        return false;
    }
    if (before.vms != 0 && before.nodes < wanted) {
        return false;
    }
    return core_spare(s, &c->view.world, vm, c->event.to, &after) == 0 && after.nodes < wanted;
}

static int refuse_start_if_it_uses_spare_zone(struct call *c)
{
    const struct state *s = c->view.s;
    const struct vm *vm = state_vm(s, c->event.subject);

    if (s->opt.spare_zones == 0 || arg_flag(c, "use_spare") || vm == NULL || vm->claims != 0 || vm->op != 0 ||
        core_spare_keeps_zones(s, &c->view.world, &(struct spare_case){.vm = vm, .to = c->event.to})) {
        return 0;
    }
    (void)err_set(
        c->err, RC_REFUSED,
        "starting VM '%s' would leave too little capacity to restart all VMs after the loss of a zone "
        "(cluster option spare_zones)",
        vm->name);
    err_hint(c->err, "free some capacity first, or start the VM anyway: clusterctl vm start --use-spare %s",
             vm->name);
    return RC_REFUSED;
}

static int refuse_start_if_it_uses_spare_capacity(struct call *c)
{
    const char *name = c->event.subject;
    uint32_t wanted = c->view.s->opt.spare_nodes;
    struct plan p;
    bool takes;

    if (arg_flag(c, "use_spare") || !start_uses_spare_capacity(c, c->view.s)) {
        return 0;
    }
    if (plan_init(&p, &c->view, c->err) != 0) {
        return c->err->rc;
    }
    plan_mount_volumes(&p); /* count nodes that are still mounting volumes as capacity */
    takes = start_uses_spare_capacity(c, p.s);
    plan_fini(&p);
    if (!takes) {
        return 0;
    }
    (void)err_set(c->err, RC_REFUSED,
                  "starting VM '%s' would leave too little capacity to restart all VMs after the loss of %u "
                  "node%s (cluster option spare_nodes)",
                  name, wanted, wanted == 1 ? "" : "s");
    err_hint(c->err, "free some capacity first, or start the VM anyway: clusterctl vm start --use-spare %s",
             name);
    return RC_REFUSED;
}

/* An admin's new VM may take the spare capacity, but an owner's must not. It is added to a copy of the state,
 * still stopped, and then checked like any start. */
static int refuse_new_vm_if_it_uses_spare_capacity(struct call *c)
{
    struct call trial = *c;
    struct err refusal = ERR_INIT;
    struct plan p;
    int rc = plan_init(&p, &c->view, c->err);

    if (rc != 0) {
        return rc;
    }
    trial.view.s = p.s;
    if (plan_command(&p, &c->event, &refusal) == 0 && /* otherwise the real command reports the reason */
        (refuse_start_if_it_uses_spare_capacity(&trial) != 0 ||
         refuse_start_if_it_uses_spare_zone(&trial) != 0)) {
        err_hint(c->err, "stop other VMs first, or create the VM without --start");
        rc = RC_REFUSED;
    }
    plan_fini(&p);
    return rc;
}

static bool starts_vm_of_owner(const struct call *c)
{
    const struct op *creation = state_op(c->view.s, c->creation);

    return arg_flag(c, "start") && creation != NULL && (creation->flags & EVF_OWNER) != 0;
}

static int handle_vm_add(struct call *c, struct json_object **result)
{
    const bool is_start_checked = starts_vm_of_owner(c);
    struct json_object *xml = arg_get(c, "xml");
    int rc;

    (void)result;
    if (is_start_checked) {
        json_object_object_del(c->args, "start");
    }
    rc = fill_definition(c, NULL, json_object_get_string(xml), (size_t)json_object_get_string_len(xml));
    if (rc == 0 && arg_flag(c, "check")) {
        return definition_ask_node(c, NULL);
    }
    rc = rc != 0 ? rc : fill_word(c, "images");
    rc = rc != 0 ? rc : fill_word(c, "linked_to");
    rc = rc != 0 || arg_number(c, "saved", 0) == 0 ? rc : fill_number(c, "saved");
    if (rc != 0 || !is_start_checked) {
        return rc;
    }
    rc = refuse_new_vm_if_it_uses_spare_capacity(c);
    return rc != 0 ? rc : event_put(&c->event, "start", "1");
}

static int handle_vm_start_or_migrate(struct call *c, struct json_object **result)
{
    const struct node *to = arg_node(c, c->event.kind == EV_CMD_VM_START ? "node" : "to");

    (void)fill_subject(c, result);
    c->event.to = to ? to->id : 0;
    c->event.flags = arg_flag(c, "force") ? EVF_FORCE : 0; /* start despite a site failover (H2) */
    fill_ignore_uplink(c);
    if (c->event.kind == EV_CMD_VM_START &&
        (refuse_start_if_it_uses_spare_capacity(c) != 0 || refuse_start_if_it_uses_spare_zone(c) != 0)) {
        return c->err->rc;
    }
    if (arg_flag(c, "confirm_images") && event_put(&c->event, "confirm_images", "yes") != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    if (fill_word(c, "method") != 0 || fill_number(c, "requested_at") != 0) {
        return RC_NO_MEMORY;
    }
    return fill_word(c, "mode");
}

/* Handles a migration to an external host. */
static int handle_vm_migrate_to_external_host(struct call *c, struct json_object **result)
{
    int rc;

    if (arg_get(c, "to") != NULL || arg_get(c, "storage") != NULL || arg_get(c, "disks") != NULL ||
        arg_get(c, "mode") != NULL) {
        return err_set(c->err, RC_USAGE,
                       "--to-host cannot be used with --to, --storage, --disk, --live or --quick");
    }
    if (fill_unencrypted(c) != 0) {
        return c->err->rc;
    }
    c->event.kind = EV_CMD_VM_LEAVE;
    (void)fill_subject(c, result);
    rc = event_put(&c->event, "uri", arg_text(c, "to_host"));
    rc = rc != 0 ? rc : fill_word(c, "pool");
    rc = rc != 0 || !arg_flag(c, "keep") ? rc : event_put(&c->event, "keep", "yes");
    rc = rc != 0 || !arg_flag(c, "check") ? rc : event_put(&c->event, "check", "yes");
    rc = rc != 0 ? rc : fill_number(c, "limit");
    return rc != 0 ? rc : fill_pairs(c, "networks", "network.");
}

static int handle_vm_migrate(struct call *c, struct json_object **result)
{
    if (arg_flag(c, "reuse") && arg_get(c, "storage") == NULL && arg_get(c, "disks") == NULL) {
        return err_set(c->err, RC_USAGE, "--reuse can only be used with --storage or --disk");
    }
    if (arg_get(c, "to_host") != NULL) {
        return handle_vm_migrate_to_external_host(c, result);
    }
    if (arg_get(c, "networks") != NULL || arg_get(c, "pool") != NULL || arg_flag(c, "check")) {
        return err_set(c->err, RC_USAGE, "--network and --pool can only be used with --to-host");
    }
    if (arg_flag(c, "unencrypted")) {
        return err_set(c->err, RC_USAGE, "--unencrypted can only be used with --to-host");
    }
    if (arg_get(c, "storage") != NULL || arg_get(c, "disks") != NULL) {
        c->event.kind = EV_CMD_VM_STORAGE;
        return fill_storage(c, arg_text(c, "vm"));
    }
    if (arg_flag(c, "keep")) {
        return err_set(c->err, RC_USAGE, "--keep can only be used with --storage, --disk or --to-host");
    }
    if (arg_number(c, "limit", 0) != 0 &&
        event_putf(&c->event, "limit", "%llu", (unsigned long long)arg_number(c, "limit", 0)) != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    if (arg_flag(c, "restart") && event_put(&c->event, "restart", "yes") != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    return handle_vm_start_or_migrate(c, result);
}

static int handle_vm_stop(struct call *c, struct json_object **result)
{
    if (arg_flag(c, "force") && arg_flag(c, "save")) {
        return err_set(c->err, RC_USAGE, "--force and --save cannot be used together");
    }
    c->event.flags = (arg_flag(c, "force") ? EVF_FORCE : 0) | (arg_flag(c, "save") ? EVF_SAVE : 0);
    return fill_subject(c, result);
}

static int handle_vm_reboot(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    return arg_flag(c, "check") ? definition_ask_node_for_next_start(c, vm) : fill_subject(c, result);
}

const struct handler vm_handlers[] = {
    {"vm list", EV_NONE, handle_vm_list},
    {"vm show", EV_NONE, handle_vm_show},
    {"vm images", EV_NONE, handle_recorded_disk_images_query},
    {"vm add", EV_CMD_VM_ADD, handle_vm_add},
    {"vm start", EV_CMD_VM_START, handle_vm_start_or_migrate},
    {"vm stop", EV_CMD_VM_STOP, handle_vm_stop},
    {"vm power", EV_BARRIER, fill_subject}, /* it succeeds only if the VM is off */
    {"vm reset", EV_CMD_VM_RESET, fill_subject},
    {"vm reboot", EV_CMD_VM_REBOOT, handle_vm_reboot},
    {"vm migrate", EV_CMD_VM_MIGRATE, handle_vm_migrate},
    {"vm reclaim", EV_CMD_VM_RECLAIM, fill_subject},
    {.name = NULL},
};
