#include "domain/firmware.h"

#include <stdio.h>
#include <string.h>

#include <libxml/tree.h>

#include "common/disk_set.h"
#include "common/rc.h"
#include "domain/xml_read.h"

#define X(text)    ((const xmlChar *)(text))
#define NOTE_URI   "https://clusterd.invalid/xml/firmware/1" /* an XML namespace, never fetched */
#define NOTE       "firmware"
#define NVRAM_DIR  "/var/lib/libvirt/qemu/nvram/"
#define SWTPM_DIR  "/var/lib/libvirt/swtpm"
#define UUID_CHARS 36

/* ---- reading a definition ---- */

bool firmware_has_uefi_variables(const struct domain *d)
{
    return d->nvram.node != NULL ||
           ((strcmp(d->firmware, "efi") == 0 || strcmp(d->loader_type, "pflash") == 0) &&
            strcmp(d->stateless, "yes") != 0);
}

const char *firmware_variables_path(const struct domain *d)
{
    return d->nvram.source_node != NULL ? d->nvram.file : d->nvram_text;
}

const struct domain_device *firmware_find_emulated_tpm(const struct domain *d)
{
    for (size_t i = 0; i < d->n_devices; i++) {
        if (strcmp(d->devices[i].kind, "tpm") == 0 && strcmp(d->devices[i].type, "emulator") == 0) {
            return &d->devices[i];
        }
    }
    return NULL;
}

/* Without an explicit version, applies the same default as libvirt 9.0. */
bool firmware_is_tpm2(const struct domain_device *tpm)
{
    xmlNode *backend = xml_child(tpm->node, "backend", true);
    xmlChar *version = xmlGetNoNsProp(backend, X("version"));
    xmlChar *model = xmlGetNoNsProp(tpm->node, X("model"));
    bool is = version != NULL ? strcmp((const char *)version, "2.0") == 0
                              : model != NULL && strcmp((const char *)model, "tpm-tis") != 0;

    xmlFree(version);
    xmlFree(model);
    return is;
}

bool firmware_dir_from_path(const char *path, char out[FIRMWARE_PATH_SIZE])
{
    const char *at = strstr(path, FIRMWARE_FOLDER), *end;

    at = at != NULL ? at + sizeof FIRMWARE_FOLDER - 1 : NULL;
    end = at != NULL ? strchr(at, '/') : NULL;
    return end != NULL && end - at > UUID_CHARS &&
           (strcmp(end, FIRMWARE_VARIABLES) == 0 || strcmp(end, FIRMWARE_TPM) == 0) &&
           snprintf(out, FIRMWARE_PATH_SIZE, "%.*s", (int)(end - path), path) < FIRMWARE_PATH_SIZE;
}

/* ---- our element in the domain's <metadata>, which libvirt stores but ignores ---- */

static xmlNode *find_firmware_metadata(const xmlNode *root)
{
    xmlNode *n = xml_child(root, "metadata", true);

    for (n = n != NULL ? n->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && n->ns != NULL && xmlStrEqual(n->ns->href, X(NOTE_URI))) {
            return n;
        }
    }
    return NULL;
}

static xmlNode *find_or_create_firmware_metadata(xmlDoc *tree)
{
    xmlNode *root = xmlDocGetRootElement(tree), *metadata = xml_child(root, "metadata", true);
    xmlNode *n = find_firmware_metadata(root);

    if (n != NULL) {
        return n;
    }
    if (metadata == NULL) {
        metadata = xmlNewChild(root, NULL, X("metadata"), NULL);
    }
    n = metadata != NULL ? xmlNewDocNode(tree, NULL, X(NOTE), NULL) : NULL;
    if (n != NULL) {
        (void)xmlAddChild(metadata, n);
        xmlSetNs(n, xmlNewNs(n, X(NOTE_URI), X("clusterd-firmware")));
    }
    return n;
}

static void remove_node(xmlNode *n)
{
    if (n != NULL) {
        xmlUnlinkNode(n);
        xmlFreeNode(n);
    }
}

static void drop_firmware_metadata(xmlNode *root)
{
    xmlNode *metadata = xml_child(root, "metadata", true);

    remove_node(find_firmware_metadata(root));
    if (metadata != NULL && xmlChildElementCount(metadata) == 0) {
        remove_node(metadata);
    }
}

/* Builds libvirt's default path of the UEFI variables for a VM with this name. */
static void default_nvram_path(const char *vm_name, char out[FIRMWARE_PATH_SIZE])
{
    (void)snprintf(out, FIRMWARE_PATH_SIZE, NVRAM_DIR "%.180s_VARS.fd", vm_name);
}

void firmware_original_nvram_path(const struct domain *d, char out[FIRMWARE_PATH_SIZE])
{
    const xmlNode *note = find_firmware_metadata(xmlDocGetRootElement(d->tree));
    xmlChar *path = note != NULL ? xmlGetNoNsProp(note, X("variables")) : NULL;

    if (path != NULL) {
        (void)snprintf(out, FIRMWARE_PATH_SIZE, "%s", (const char *)path);
    } else {
        default_nvram_path(d->name, out);
    }
    xmlFree(path);
}

bool firmware_tpm_state_path(const struct domain *running, char out[FIRMWARE_PATH_SIZE])
{
    const xmlNode *note = find_firmware_metadata(xmlDocGetRootElement(running->tree));
    const xmlNode *source = xml_child(xml_child(note, "backend", false), "source", false);
    const struct domain_device *tpm = firmware_find_emulated_tpm(running);
    xmlChar *path = source != NULL ? xmlGetNoNsProp(source, X("path")) : NULL;
    bool has = tpm != NULL || path != NULL;

    if (path != NULL) { /* an agent, not libvirt, has started the TPM emulator */
        (void)snprintf(out, FIRMWARE_PATH_SIZE, "%s", (const char *)path);
    } else if (has && tpm->source[0] != '\0') {
        (void)snprintf(out, FIRMWARE_PATH_SIZE, "%s", tpm->source);
    } else if (has) {
        (void)snprintf(out, FIRMWARE_PATH_SIZE, SWTPM_DIR "/%s/%s", running->uuid,
                       firmware_is_tpm2(tpm) ? "tpm2" : "tpm1.2");
    }
    xmlFree(path);
    return has;
}

/* ---- assigning paths on the volume ---- */

static bool is_inside_dir(const char *path, const char *dir)
{
    size_t len = strlen(dir);

    return strncmp(path, dir, len) == 0 && path[len] == '/';
}

bool firmware_build_dir_path_on_volume(const struct domain *d, const char *volume_path, const char *vm_name,
                                       const char *uuid, char out[FIRMWARE_PATH_SIZE])
{
    AUTO_XML_TEXT xmlChar *dumped = NULL;
    const char *xml = d->xml;
    int size;

    if (xml == NULL) { /* the definition is still being admitted */
        xmlDocDumpMemoryEnc(d->tree, &dumped, &size, "UTF-8");
        xml = (const char *)dumped;
    }
    return xml != NULL &&
           disk_set_format_firmware_dir(out, FIRMWARE_PATH_SIZE, volume_path, xml, vm_name,
                                        uuid[0] != '\0' ? uuid : "00000000-0000-0000-0000-000000000000") <
               FIRMWARE_PATH_SIZE - (int)sizeof FIRMWARE_VARIABLES;
}

bool firmware_choose_dir(const struct domain *d, const char *vm_name, const char *uuid,
                         const char *volume_dir, char out[FIRMWARE_PATH_SIZE])
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);
    char volume[FIRMWARE_PATH_SIZE];

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        const char *end =
            is_inside_dir(k->source, volume_dir) ? strchr(k->source + strlen(volume_dir) + 1, '/') : NULL;

        if (k->below == 0 && k->writable && end != NULL) {
            return snprintf(volume, sizeof volume, "%.*s", (int)(end - k->source), k->source) <
                       (int)sizeof volume &&
                   firmware_build_dir_path_on_volume(d, volume, vm_name, uuid, out);
        }
    }
    return firmware_dir_from_path(firmware_variables_path(d), out) ||
           (tpm != NULL && firmware_dir_from_path(tpm->source, out));
}

/* Tells the operator that `subject_and_verb` is now stored in the firmware directory `firmware_dir`. The
 * message names only its parent, in which the VM's own directory is easy to find. */
static void report_new_location(struct buf *change_log, const char *subject_and_verb,
                                const char *firmware_dir)
{
    char line[2 * FIRMWARE_PATH_SIZE];
    int len = (int)(strrchr(firmware_dir, '/') - firmware_dir);

    (void)snprintf(line, sizeof line,
                   "%s now stored on the VM's volume, under '%.*s/', so that every node has access; any "
                   "existing host-local data is copied to that directory",
                   subject_and_verb, len, firmware_dir);
    xml_printable(line);
    buf_raw(change_log, line, strlen(line));
    buf_raw(change_log, "\n", 1);
}

static void assign_nvram_path(struct domain *d, const char *vm_name, const char *firmware_dir,
                              struct buf *change_log)
{
    char path[FIRMWARE_PATH_SIZE + sizeof FIRMWARE_VARIABLES], usual[FIRMWARE_PATH_SIZE],
        before[FIRMWARE_PATH_SIZE];
    xmlNode *n = d->nvram.node;

    (void)snprintf(path, sizeof path, "%s" FIRMWARE_VARIABLES, firmware_dir);
    default_nvram_path(vm_name, usual);
    default_nvram_path(d->name, before);
    if (firmware_variables_path(d)[0] != '\0') {
        (void)snprintf(before, sizeof before, "%s", firmware_variables_path(d));
    }
    if (strcmp(before, usual) != 0) {
        (void)xmlSetProp(find_or_create_firmware_metadata(d->tree), X("variables"), X(before));
    }
    if (d->nvram.source_node != NULL) {
        (void)xmlSetProp(d->nvram.source_node, X("file"), X(path));
    } else {
        n = n != NULL ? n : xmlNewChild(d->os, NULL, X("nvram"), NULL);
        xmlNodeSetContent(n, NULL);
        xmlNodeAddContent(n, X(path));
    }
    report_new_location(change_log, "the UEFI variables are", firmware_dir);
}

static void assign_tpm_path(const struct domain_device *tpm, const char *firmware_dir, struct buf *change_log)
{
    xmlNode *backend = xml_child(tpm->node, "backend", true), *source = xml_child(backend, "source", true);
    char path[FIRMWARE_PATH_SIZE + sizeof FIRMWARE_TPM];

    (void)snprintf(path, sizeof path, "%s" FIRMWARE_TPM, firmware_dir);
    if (source == NULL) {
        source = xmlNewChild(backend, NULL, X("source"), NULL);
    }
    (void)xmlSetProp(source, X("type"), X("dir"));
    (void)xmlSetProp(source, X("path"), X(path));
    report_new_location(change_log, "the TPM state is", firmware_dir);
}

void firmware_assign_paths(struct domain *d, const char *vm_name, const char *uuid, const char *volume_dir,
                           bool include_pathless_tpm, struct buf *change_log)
{
    char folder[FIRMWARE_PATH_SIZE];

    if (firmware_choose_dir(d, vm_name, uuid, volume_dir, folder)) {
        firmware_assign_paths_in_dir(d, vm_name, folder, volume_dir, include_pathless_tpm, change_log);
    }
}

void firmware_assign_paths_in_dir(struct domain *d, const char *vm_name, const char *firmware_dir,
                                  const char *volume_dir, bool include_pathless_tpm, struct buf *change_log)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    if (d->os != NULL && firmware_has_uefi_variables(d) &&
        !is_inside_dir(firmware_variables_path(d), volume_dir) &&
        (d->nvram.type[0] == '\0' || strcmp(d->nvram.type, "file") == 0)) {
        assign_nvram_path(d, vm_name, firmware_dir, change_log);
    }
    if (tpm != NULL && !is_inside_dir(tpm->source, volume_dir) &&
        (include_pathless_tpm || tpm->source[0] != '\0')) {
        assign_tpm_path(tpm, firmware_dir, change_log);
    }
}

/* ---- presenting the agent's swtpm to libvirt as an external TPM ---- */

int firmware_use_external_tpm(struct domain *d, const char *socket)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);
    xmlNode *old = xml_child(tpm->node, "backend", true), *note = find_or_create_firmware_metadata(d->tree),
            *backend, *source;

    backend = xmlNewDocNode(d->tree, NULL, X("backend"), NULL);
    source = backend != NULL ? xmlNewChild(backend, NULL, X("source"), NULL) : NULL;
    if (note == NULL || source == NULL) {
        xmlFreeNode(backend);
        return RC_NO_MEMORY;
    }
    (void)xmlSetProp(backend, X("type"), X("external"));
    (void)xmlSetProp(source, X("type"), X("unix"));
    (void)xmlSetProp(source, X("mode"), X("connect"));
    (void)xmlSetProp(source, X("path"), X(socket));
    (void)xmlReplaceNode(old, backend);
    (void)xmlAddChild(note, old); /* saved for firmware_undo_external_tpm() */
    return domain_renew(d);
}

bool firmware_undo_external_tpm(struct domain *d)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *note = find_firmware_metadata(root);
    xmlNode *kept = note != NULL ? xml_child(note, "backend", false) : NULL;

    for (size_t i = 0; i < d->n_devices && kept != NULL; i++) {
        xmlNode *backend = xml_child(d->devices[i].node, "backend", true);

        if (strcmp(d->devices[i].kind, "tpm") == 0 && strcmp(d->devices[i].type, "external") == 0) {
            xmlUnlinkNode(kept);
            (void)xmlReplaceNode(backend, kept);
            xmlFreeNode(backend);
            if (xmlHasProp(note, X("variables")) == NULL) {
                drop_firmware_metadata(root);
            }
            return true;
        }
    }
    return false;
}

/* ---- changing the firmware directory in a definition ---- */

static bool replace_path_dir_prefix(const char *path, const char *from, const char *to,
                                    char out[FIRMWARE_PATH_SIZE])
{
    return is_inside_dir(path, from) &&
           snprintf(out, FIRMWARE_PATH_SIZE, "%s%s", to, path + strlen(from)) < FIRMWARE_PATH_SIZE;
}

static bool replace_tpm_state_dir_in_xml(xmlNode *backend, const char *from, const char *to)
{
    xmlNode *source = xml_child(backend, "source", false);
    xmlChar *path = source != NULL ? xmlGetNoNsProp(source, X("path")) : NULL;
    char now[FIRMWARE_PATH_SIZE];
    bool moves = path != NULL && replace_path_dir_prefix((const char *)path, from, to, now);

    if (moves) {
        (void)xmlSetProp(source, X("path"), X(now));
    }
    xmlFree(path);
    return moves;
}

bool firmware_replace_dir_in_xml(struct domain *d, const char *from, const char *to)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);
    const xmlNode *note = find_firmware_metadata(xmlDocGetRootElement(d->tree));
    char now[FIRMWARE_PATH_SIZE];
    bool variables = replace_path_dir_prefix(firmware_variables_path(d), from, to, now);

    if (variables && d->nvram.source_node != NULL) {
        (void)xmlSetProp(d->nvram.source_node, X("file"), X(now));
    } else if (variables) {
        xmlNodeSetContent(d->nvram.node, NULL);
        xmlNodeAddContent(d->nvram.node, X(now));
    }
    return replace_tpm_state_dir_in_xml(tpm != NULL ? xml_child(tpm->node, "backend", true)
                                                    : xml_child(note, "backend", false),
                                        from, to) ||
           variables;
}

/* ---- comparing ---- */

static void remove_assigned_tpm_state_path(xmlNode *tpm)
{
    xmlNode *source = xml_child(xml_child(tpm, "backend", true), "source", true);
    xmlChar *path = source != NULL ? xmlGetNoNsProp(source, X("path")) : NULL;
    char folder[FIRMWARE_PATH_SIZE];

    if (path != NULL && firmware_dir_from_path((const char *)path, folder)) {
        remove_node(source);
    }
    xmlFree(path);
}

void firmware_strip_assigned_paths(struct _xmlDoc *tree)
{
    xmlNode *root = xmlDocGetRootElement(tree),
            *nvram = xml_child(xml_child(root, "os", true), "nvram", true);
    xmlNode *devices = xml_child(root, "devices", true);
    xmlChar *path = nvram != NULL ? xmlNodeGetContent(nvram) : NULL;
    char folder[FIRMWARE_PATH_SIZE];

    if (path != NULL && firmware_dir_from_path((const char *)path, folder)) {
        xmlNodeSetContent(nvram, NULL);
        if (nvram->properties == NULL) {
            remove_node(nvram);
        }
    }
    xmlFree(path);
    for (xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, X("tpm"))) {
            remove_assigned_tpm_state_path(n);
        }
    }
    drop_firmware_metadata(root);
}
