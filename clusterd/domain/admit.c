/*
 * admit.c - checks and adapts a domain XML for the cluster, and extracts the VM's name, UUID, size and
 * networks.
 */
#include "domain/admit_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "common/rc.h"
#include "domain/clone.h"
#include "domain/firmware.h"
#include "domain/mac.h"
#include "domain/size.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define UUID_TEXT_SIZE 64

int admit_refuse(struct err *err, int rc, const xmlNode *where, const char *msg)
{
    return err_set(err, rc, "line %ld of the domain XML: %s", xmlGetLineNo(where), msg);
}

/* ---- name and UUID ---- */

/* Sets the text of the root's child element `name`. Creates the element, after <name>, if it is missing. */
static int set_root_child_text(struct domain *d, const char *name, const char *text)
{
    xmlNode *root = xmlDocGetRootElement(d->tree);
    xmlNode *n = xml_child(root, name, true), *before = xml_child(root, "name", true);

    if (n != NULL) {
        xmlNodeSetContent(n, (const xmlChar *)text);
        return 0;
    }
    n = xmlNewDocNode(d->tree, NULL, (const xmlChar *)name, (const xmlChar *)text);
    if (n == NULL) {
        return RC_NO_MEMORY;
    }
    if (before != NULL) {
        (void)xmlAddNextSibling(before, n);
    } else if (root->children != NULL) {
        (void)xmlAddPrevSibling(root->children, n);
    } else {
        (void)xmlAddChild(root, n);
    }
    return 0;
}

/* Validates and stores the VM's name. Unless `override_name` is NULL, it overrides the name in the XML. */
static int validate_and_store_vm_name(struct domain_vm *vm, const char *override_name, struct err *err)
{
    if (override_name == NULL && vm->domain.name[0] == '\0') {
        (void)err_set(err, RC_BAD_INPUT, "the domain XML has no <name>");
        err_hint(err, "add <name>…</name>, or give the name with --name");
        return RC_BAD_INPUT;
    }
    override_name = override_name != NULL ? override_name : vm->domain.name;
    if (!name_valid(override_name)) {
        (void)err_set(err, RC_BAD_INPUT, "the VM name is invalid");
        err_hint(err, "a name has 1 to 63 letters, digits, '.', '_' or '-' and begins with a letter or "
                      "digit; use --name to override the name in the file");
        return RC_BAD_INPUT;
    }
    memcpy(vm->name, override_name, strlen(override_name) + 1);
    return 0;
}

static int validate_or_generate_uuid(struct domain_vm *vm, bool skip_generation, struct err *err)
{
    const struct domain_text *given = &vm->domain.uuid_text;

    if (given->text[0] == '\0') {
        if (!skip_generation) {
            clone_generate_uuid(vm->uuid);
        }
        return 0;
    }
    if (strlen(given->text) >= UUID_TEXT_SIZE || vm->domain.uuid[0] == '\0') {
        (void)admit_refuse(err, RC_BAD_INPUT, given->node, "<uuid> is not a valid UUID");
        err_hint(err, "use 32 hexadecimal digits, or remove the element to have a new UUID generated");
        return RC_BAD_INPUT;
    }
    memcpy(vm->uuid, vm->domain.uuid, sizeof vm->uuid);
    return 0;
}

/* ---- memory and vCPUs ---- */

static int validate_and_store_memory_size(struct domain_vm *vm, struct err *err)
{
    const struct domain_text *memory = &vm->domain.memory;
    uint64_t v, scale = size_bytes_per_unit(vm->domain.memory_unit);

    if (memory->node == NULL) {
        (void)err_set(err, RC_BAD_INPUT, "the domain XML does not specify the VM's memory size");
        err_hint(err, "add an element such as <memory unit='MiB'>1024</memory>");
        return RC_BAD_INPUT;
    }
    if (scale == 0) {
        (void)admit_refuse(err, RC_BAD_INPUT, memory->node, "the memory unit is unknown");
        err_hint(err, "valid units are b, KB, KiB, MB, MiB, GB, GiB, TB and TiB");
        return RC_BAD_INPUT;
    }
    if (!size_parse_number(memory->text, (SIZE_MEMORY_MIB_MAX << 20) / scale, &v)) {
        return admit_refuse(err, RC_BAD_INPUT, memory->node,
                            "the memory size must be a positive integer, and at most 64 TiB");
    }
    vm->memory_mib = (v * scale + (1 << 20) - 1) >> 20;
    return 0;
}

static int validate_and_store_vcpus(struct domain_vm *vm, struct err *err)
{
    const struct domain_text *vcpu = &vm->domain.vcpu;
    uint64_t v = 1;

    if (vcpu->node != NULL && !size_parse_number(vcpu->text, SIZE_CPUS_MAX, &v)) {
        return admit_refuse(err, RC_BAD_INPUT, vcpu->node, "<vcpu> must be an integer from 1 to 4096");
    }
    vm->cpus = (uint32_t)v;
    (void)snprintf(vm->cpu_model, sizeof vm->cpu_model, "%s", vm->domain.cpu);
    xml_printable(vm->cpu_model);
    return 0;
}

/* ---- networks ---- */

static int validate_and_store_network(struct domain_vm *vm, const struct domain_device *nic, struct err *err)
{
    char full[NAME_SIZE];
    int n = snprintf(full, sizeof full, "%s:%s", nic->type, nic->source);

    if (n < 0 || (size_t)n >= sizeof full || nic->source[0] == '\0') {
        return admit_refuse(err, RC_BAD_INPUT, nic->node,
                            "the network name of this interface is missing or too long");
    }
    xml_printable(full);
    for (unsigned i = 0; i < vm->networks; i++) {
        if (strcmp(vm->network[i], full) == 0) {
            return 0;
        }
    }
    if (vm->networks >= ADMIT_NETWORKS_MAX) {
        return admit_refuse(err, RC_REFUSED, nic->node, "a VM can use at most 32 networks");
    }
    memcpy(vm->network[vm->networks++], full, sizeof full);
    return 0;
}

/* Collects the VM's networks and bridges. Other interfaces either need nothing from the host, or use a
 * host device, which domain_check_devices() checks. */
static void validate_and_store_networks(struct domain_vm *vm, struct errs *all)
{
    for (size_t i = 0; i < vm->domain.n_devices; i++) {
        const struct domain_device *dev = &vm->domain.devices[i];

        if (strcmp(dev->kind, "interface") == 0 &&
            (strcmp(dev->type, "network") == 0 || strcmp(dev->type, "bridge") == 0)) {
            (void)errs_keep(all, validate_and_store_network(vm, dev, errs_next(all)));
        }
    }
}

/* ---- parsing and admitting the domain ---- */

static int check_domain_type(const struct domain *d, struct err *err)
{
    const xmlNode *root = xmlDocGetRootElement(d->tree);

    if (d->root == NULL || strcmp(d->root, "domain") != 0) {
        (void)admit_refuse(err, RC_BAD_INPUT, root, "the root element is not <domain>");
        err_hint(err, "to get the domain XML of a VM, run: virsh dumpxml --inactive VM");
        return RC_BAD_INPUT;
    }
    if (root->ns != NULL && d->memory.node == NULL) {
        (void)admit_refuse(err, RC_BAD_INPUT, root,
                           "<domain> is in an XML namespace, which libvirt does not use");
        err_hint(err, "remove the xmlns attribute of <domain>, and any prefix from libvirt's own elements");
        return RC_BAD_INPUT;
    }
    if (strcmp(d->type, "kvm") != 0 && strcmp(d->type, "qemu") != 0) {
        return admit_refuse(err, RC_REFUSED, root, "the domain type must be 'kvm' or 'qemu'");
    }
    return 0;
}

/* Sets the XML text that the cluster stores: the operator's original text, unless something was changed. */
static int set_xml_text_to_store(struct domain_vm *vm, const char *xml, size_t len, struct err *err)
{
    struct domain *d = &vm->domain;
    bool other_name = strcmp(d->name, vm->name) != 0, other_uuid = strcmp(d->uuid_text.text, vm->uuid) != 0;
    int rc = vm->adapted.failed ? RC_NO_MEMORY : 0;

    if (rc == 0 && !other_name && !other_uuid && vm->adapted.len == 0) {
        free(d->xml);
        d->xml = strndup(xml, len);
        return d->xml != NULL ? 0 : err_set(err, RC_NO_MEMORY, "out of memory");
    }
    if (rc == 0 && other_name) {
        rc = set_root_child_text(d, "name", vm->name);
    }
    if (rc == 0 && other_uuid) {
        rc = set_root_child_text(d, "uuid", vm->uuid);
    }
    if (rc != 0 || domain_renew(d) != 0) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    if (strlen(d->xml) > ADMIT_XML_MAX) {
        return err_set(err, RC_BAD_INPUT,
                       "with the name and UUID added, the domain XML has %zu bytes; the limit is %d",
                       strlen(d->xml), ADMIT_XML_MAX);
    }
    return 0;
}

static int parse_xml_into_domain(struct domain *d, const char *xml, size_t len, struct err *err)
{
    xmlDoc *tree = xml_read(xml, len, "domain XML", err);

    if (tree == NULL) {
        return err->rc;
    }
    return domain_read(d, tree, true) == 0 ? 0 : err_set(err, RC_NO_MEMORY, "out of memory");
}

/* Parses one of several documents. The text before it is replaced with spaces, so that errors have the
 * right line numbers. */
static int parse_document(struct domain *d, const char *xml, size_t begin, size_t end, struct err *err)
{
    char *text = malloc(end);
    int rc;

    if (text == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    for (size_t i = 0; i < end; i++) {
        text[i] = i >= begin || xml[i] == '\n' ? xml[i] : ' ';
    }
    rc = parse_xml_into_domain(d, text, end, err);
    free(text);
    return rc;
}

static bool domain_names_differ(const struct domain *a, const struct domain *b)
{
    return a->name != NULL && b->name != NULL && strcmp(a->name, b->name) != 0;
}

/* Parses the XML document that defines the VM, and stores its offsets in *at. If the text has several
 * documents, all must describe the same VM; the last is used, or the first if in->first is set. */
static int parse_selected_document(struct domain_vm *vm, const char *xml, size_t len,
                                   const struct admission *in, struct document *offsets, struct err *err)
{
    static const char last[] = "the file contains several definitions of the VM; using the last, because the "
                               "earlier ones are only for installing the guest OS\n";
    struct document part[ADAPT_DOCUMENTS_MAX];
    unsigned n = adapt_split_documents(xml, len, part);
    int rc = 0;

    *offsets = (struct document){0, len};
    if (n == 1) {
        return parse_xml_into_domain(&vm->domain, xml, len, err);
    }
    for (unsigned i = 0; i < n && n <= ADAPT_DOCUMENTS_MAX && rc == 0; i++) {
        struct domain before = vm->domain;

        vm->domain = (struct domain){.tree = NULL};
        rc = parse_document(&vm->domain, xml, part[i].begin, part[i].end, err);
        if (rc == 0 && i > 0 && domain_names_differ(&vm->domain, &before)) {
            n = ADAPT_DOCUMENTS_MAX + 1;
        }
        domain_fini(&before);
        *offsets = part[i];
    }
    if (n > ADAPT_DOCUMENTS_MAX) {
        (void)err_set(err, RC_BAD_INPUT, "the file contains the domain XML of several VMs");
        err_hint(err, "add each VM from a separate file");
        return RC_BAD_INPUT;
    }
    if (rc == 0 && in->first) {
        domain_fini(&vm->domain);
        vm->domain = (struct domain){.tree = NULL};
        *offsets = part[0];
        return parse_document(&vm->domain, xml, offsets->begin, offsets->end, err);
    }
    offsets->end = len;
    if (rc == 0 && !in->installs) {
        buf_raw(&vm->adapted, last, sizeof last - 1);
    }
    return rc;
}

static int parse_domain_and_check_type(struct domain_vm *vm, const char *xml, size_t len,
                                       const struct admission *in, struct document *offsets, struct err *err)
{
    int rc;

    if (len > ADMIT_XML_MAX) {
        (void)err_set(err, RC_BAD_INPUT, "the domain XML has %zu bytes; the limit is %d", len, ADMIT_XML_MAX);
        err_hint(err, "remove comments and metadata from the domain XML");
        return RC_BAD_INPUT;
    }
    rc = parse_selected_document(vm, xml, len, in, offsets, err);
    vm->runs = rc == 0 && xmlHasProp(xmlDocGetRootElement(vm->domain.tree), (const xmlChar *)"id") != NULL;
    return rc != 0 ? rc : check_domain_type(&vm->domain, err);
}

/* Refreshes the parsed fields of vm->domain from its XML tree if the change log vm->adapted has grown
 * beyond *seen bytes, so that the next step sees the new values. Updates *seen. */
static int refresh_domain_if_adapted(struct domain_vm *vm, size_t *seen_log_len)
{
    bool changed = vm->adapted.len != *seen_log_len;

    *seen_log_len = vm->adapted.len;
    return changed ? domain_renew(&vm->domain) : 0;
}

/* libvirt accepts a prefixed root such as <p:domain>, but XPath queries such as /domain/os would not match
 * it. */
static void drop_root_namespace_prefix(struct domain *d, struct buf *change_log)
{
    xmlNode *root = xmlDocGetRootElement(d->tree);

    if (root->ns != NULL && root->ns->prefix != NULL) {
        adapt_report_change(change_log, "removed the prefix '%.40s' from the <domain> element",
                            (const char *)root->ns->prefix);
        xmlSetNs(root, NULL);
    }
}

/* libvirt 9.1 and later write this watchdog into every q35 definition, and add it again with the action
 * 'reset' if it is missing. Older versions refuse it. So 'none' is removed only where it is refused. */
static void drop_implicit_watchdog(struct domain *d, bool is_refused, struct buf *change_log)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", true);

    for (xmlNode *n = xmlFirstElementChild(devices); n != NULL; n = xmlNextElementSibling(n)) {
        if (!xml_is_named(n, "watchdog") || !xml_value_is(n, "@model", "itco")) {
            continue;
        }
        if (xmlHasProp(n, (const xmlChar *)"action") == NULL || xml_value_is(n, "@action", "reset")) {
            xml_remove_element(n);
            adapt_report_change(change_log, "removed the watchdog 'itco', which libvirt adds automatically "
                                            "since version 9.1, and refuses before that");
        } else if (is_refused && xml_value_is(n, "@action", "none")) {
            xml_remove_element(n);
            adapt_report_change(
                change_log, "removed the watchdog 'itco' with action 'none', because a node has a libvirt "
                            "before 9.1, which refuses it; later versions add it with action 'reset'");
        }
        return;
    }
}

/* Applies the adaptations that need no random numbers, and so give the same result each time. */
static int adapt_domain(struct domain_vm *vm, const struct admission *in, struct err *err)
{
    struct domain *d = &vm->domain;
    size_t seen = vm->adapted.len;
    bool ran = firmware_undo_external_tpm(d); /* true if the XML is from a running cluster VM with a TPM */
    int rc = 0;

    if (!in->as_level_6) { /* LEGACY: 0.1.0 stored definitions without the changes under this flag */
        drop_root_namespace_prefix(d, &vm->adapted);
        adapt_trim_whitespace(d, &vm->adapted);
        mac_normalize_notation(d, &vm->adapted);
    }
    if (in->arrival != NULL) { /* an imported VM's paths all belong to its source host */
        adapt_imported_vm_definition(d, in->name != NULL ? in->name : d->name, in->arrival, &vm->adapted);
        rc = domain_renew(d);
    } else {
        adapt_map_disk_paths_to_volumes(d, in->volume_dir, in->volume, in->volumes, &vm->adapted);
        if (!in->as_level_6) {
            adapt_map_non_disk_paths_to_volumes(d, in->volume_dir, in->volume, in->volumes, &vm->adapted);
            rc = refresh_domain_if_adapted(vm, &seen);
        }
    }
    if (rc != 0) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    adapt_set_missing_cache_modes_to_none(d, &vm->adapted);
    if (!in->as_level_6 && !in->keeps_itco) {
        drop_implicit_watchdog(d, in->lacks_itco, &vm->adapted);
    }
    if (!in->first) {
        adapt_make_local_media_optional(d, in->volume_dir, &vm->adapted);
    }
    if (!in->as_level_6) {
        adapt_drop_page_reporting_of_pinned_memory(d, &vm->adapted);
    }
    /* Not for the definition of an installer's first boot, which must stop when the guest reboots. */
    if (!in->first) {
        adapt_set_reboot_action_to_restart(d, &vm->adapted);
    }
    rc = ran ? domain_renew(d) : refresh_domain_if_adapted(vm, &seen);
    return rc == 0 ? 0 : err_set(err, RC_NO_MEMORY, "out of memory");
}

static bool has_non_file_disks(const struct admission *in, const struct domain *d)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];

        if (strcmp(k->type, "network") == 0
                ? adapt_find_volume_of_net_disk(k->source, in->volume, in->volumes) != NULL
                : adapt_find_volume_of_block_device(k->dev, in->volume, in->volumes) != NULL) {
            return true;
        }
    }
    return false;
}

/* Chooses the firmware directory for a VM with block devices or network disks: on the first volume that
 * holds files. Returns false if there is none. */
static bool choose_fallback_firmware_dir(const struct admission *in, const struct domain_vm *vm,
                                         char out[FIRMWARE_PATH_SIZE])
{
    char volume[FIRMWARE_PATH_SIZE];

    for (unsigned i = 0; i < in->volumes && has_non_file_disks(in, &vm->domain); i++) {
        if (!in->volume[i].devices) {
            return snprintf(volume, sizeof volume, "%s/%s", in->volume_dir, in->volume[i].name) <
                       (int)sizeof volume &&
                   firmware_build_dir_path_on_volume(&vm->domain, volume, vm->name, vm->uuid, out);
        }
    }
    return false;
}

/* Assigns the location of the UEFI variables and TPM state. Needs the VM's name and UUID. */
static int assign_firmware_state_paths(struct domain_vm *vm, const struct admission *in, struct err *err)
{
    size_t before = vm->adapted.len;
    char folder[FIRMWARE_PATH_SIZE];

    if (firmware_choose_dir(&vm->domain, vm->name, vm->uuid, in->volume_dir, folder) ||
        choose_fallback_firmware_dir(in, vm, folder)) {
        firmware_assign_paths_in_dir(&vm->domain, vm->name, folder, in->volume_dir, true, &vm->adapted);
    }
    return vm->adapted.len == before || domain_renew(&vm->domain) == 0
               ? 0
               : err_set(err, RC_NO_MEMORY, "out of memory");
}

/* Removes runtime data and assigns MAC addresses. Runs only after all checks have passed, because the
 * checks need the disks' <backingStore> elements, which this removes. */
static int strip_runtime_data_and_assign_macs(struct domain_vm *vm, const struct admission *in,
                                              struct errs *all)
{
    size_t before = vm->adapted.len;
    uint32_t chance = 0;

    adapt_strip_runtime_data(&vm->domain, &vm->adapted);
    if (vm->adapted.len > before) {
        if (domain_renew(&vm->domain) != 0) {
            return err_set(errs_next(all), RC_NO_MEMORY, "out of memory");
        }
        vm->disks = 0;
        admit_disks(vm, in, all);
    }
    if (!in->draft && getrandom(&chance, sizeof chance, 0) != sizeof chance) {
        return err_set(errs_next(all), RC_IO, "cannot get random numbers to generate a MAC address");
    }
    adapt_assign_missing_macs(&vm->domain, in->other, in->others, in->draft ? NULL : &chance, &vm->adapted);
    return 0;
}

int domain_admit(struct domain_vm *vm, const char *xml, size_t len, const struct admission *in,
                 struct errs *all)
{
    struct document at = {0, len};

    memset(vm, 0, sizeof *vm);
    vm->host_cache = in->host_cache;
    all->n = all->more = 0;
    if (errs_keep(all, parse_domain_and_check_type(vm, xml, len, in, &at, errs_next(all))) != 0 ||
        errs_keep(all, adapt_domain(vm, in, errs_next(all))) != 0) {
        return all->v[0].rc;
    }
    (void)errs_keep(all, validate_and_store_vm_name(vm, in->name, errs_next(all)));
    (void)errs_keep(all, validate_or_generate_uuid(vm, in->draft, errs_next(all)));
    (void)errs_keep(all, validate_and_store_memory_size(vm, errs_next(all)));
    (void)errs_keep(all, validate_and_store_vcpus(vm, errs_next(all)));
    if (vm->name[0] != '\0' && errs_keep(all, assign_firmware_state_paths(vm, in, errs_next(all))) != 0) {
        return all->v[0].rc;
    }
    admit_disks(vm, in, all);
    validate_and_store_networks(vm, all);
    if (all->n == 0 && errs_keep(all, strip_runtime_data_and_assign_macs(vm, in, all)) == 0) {
        (void)errs_keep(all, set_xml_text_to_store(vm, xml + at.begin, at.end - at.begin, errs_next(all)));
    }
    return all->n > 0 ? all->v[0].rc : 0;
}

void domain_vm_fini(struct domain_vm *vm)
{
    domain_fini(&vm->domain);
    buf_fini(&vm->adapted);
}
