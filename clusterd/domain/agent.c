/* agent.c - parsing and safety checks of domain XML, as the agents need them. */
#include "domain/domain.h"

#include <string.h>
#include <strings.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define NAME_MAX_LEN 200

static int set_error_from_xml_fault(const struct xml_fault *fault, const char *document_name, struct err *e)
{
    if (fault->rc == RC_NO_MEMORY) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (fault->doctype) {
        (void)err_set(e, RC_BAD_INPUT, "%s has a document type declaration (<!DOCTYPE>)", document_name);
        err_hint(e, "remove the DOCTYPE; domain XML does not need one");
        return RC_BAD_INPUT;
    }
    (void)err_set(e, RC_BAD_INPUT, "%s is not well-formed XML: line %d: %s", document_name, fault->line,
                  fault->msg[0] ? fault->msg : "unknown error");
    err_hint(e, "check it with: xmllint --noout FILE");
    return RC_BAD_INPUT;
}

int domain_load(const char *xml, size_t len, const char *what, struct domain *d, struct err *e)
{
    struct xml_fault fault;
    xmlDoc *tree;
    int rc;

    *d = (struct domain){.tree = NULL};
    if (len > DOMAIN_XML_MAX) {
        return err_set(e, RC_BAD_INPUT, "%s is larger than %u bytes", what, DOMAIN_XML_MAX);
    }
    tree = xml_tree(xml, len, NULL, &fault);
    if (tree == NULL) {
        return set_error_from_xml_fault(&fault, what, e);
    }
    rc = domain_read(d, tree, false);
    if (rc == RC_OK && (d->xml = strndup(xml, len)) == NULL) {
        rc = RC_NO_MEMORY;
    }
    if (rc != RC_OK) {
        domain_fini(d);
        return err_set(e, rc, "%s: out of memory", what);
    }
    return RC_OK;
}

static int check_root_name_uuid_and_device_count(const struct domain *d, const char *document_name,
                                                 struct err *e)
{
    size_t nics = 0;

    for (size_t i = 0; i < d->n_devices; i++) {
        nics += strcmp(d->devices[i].kind, "interface") == 0;
    }
    /* NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): err_set() never returns RC_OK here */
    if (strcmp(d->root, "domain") != 0) {
        return err_set(e, RC_BAD_INPUT, "%s is not a libvirt domain: its root element is not <domain>",
                       document_name);
    }
    if (!*d->name || strlen(d->name) > NAME_MAX_LEN || strchr(d->name, '/') || strchr(d->name, '\n')) {
        return err_set(e, RC_BAD_INPUT, "%s has no valid <name>: expected 1 to 200 characters without '/'",
                       document_name);
    }
    if (!*d->uuid || strcasecmp(d->uuid_text.text, d->uuid) != 0) {
        return err_set(e, RC_BAD_INPUT, "%s has no valid <uuid>: expected 8-4-4-4-12 hexadecimal digits",
                       document_name);
    }
    if (d->n_disks > DOMAIN_DISKS_MAX || nics > DOMAIN_NICS_MAX) {
        return err_set(
            e, RC_BAD_INPUT,
            "%s has too many disks or network interfaces: the limits are %d disks and %d interfaces",
            document_name, DOMAIN_DISKS_MAX, DOMAIN_NICS_MAX);
    }
    return RC_OK;
}

int domain_parse(const char *xml, size_t len, const char *what, struct domain *d, struct err *e)
{
    int rc = domain_load(xml, len, what, d, e);

    if (rc == RC_OK && (rc = check_root_name_uuid_and_device_count(d, what, e)) != RC_OK) {
        domain_fini(d);
    }
    return rc;
}

bool domain_bypasses_cache(const struct domain_disk *disk)
{
    return strcmp(disk->cache, "none") == 0 || strcmp(disk->cache, "directsync") == 0;
}

bool domain_can_share(const struct domain_disk *disk)
{
    return (strcmp(disk->type, "file") == 0 || strcmp(disk->type, "block") == 0) &&
           (strcmp(disk->format, "raw") == 0 || disk->format[0] == '\0') && domain_bypasses_cache(disk) &&
           !disk->transient;
}

bool domain_shares(const struct domain *d, const char *source)
{
    for (size_t i = 0; d != NULL && i < d->n_disks; i++) {
        if (d->disks[i].shareable && d->disks[i].writable && strcmp(d->disks[i].source, source) == 0) {
            return true;
        }
    }
    return false;
}

const char *domain_why_disk_is_untracked(const struct domain_disk *disk)
{
    if (disk->below > 0 || !disk->writable) {
        return NULL;
    }
    if (disk->shareable) {
        return "shared with other VMs";
    }
    return strcmp(disk->device, "lun") == 0 ? "a passed-through LUN" : NULL;
}

int domain_safe(const struct domain *d, struct err *e)
{
    if (d->unlocked) {
        (void)err_set(e, RC_REFUSED,
                      "VM '%s': <qemu:commandline> changes QEMU's image locking, which is not allowed (S8)",
                      d->name);
        err_hint(e, "remove force-share, share-rw and locking from the <qemu:commandline> arguments");
        return RC_REFUSED;
    }
    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];

        if (!k->writable || !*k->source) {
            continue;
        }
        if (k->shareable && !(d->may_share && domain_can_share(k))) {
            (void)err_set(e, RC_REFUSED,
                          "VM '%s': disk %s (%s) is marked <shareable/>, so two QEMU processes could write "
                          "to it simultaneously (S8)",
                          d->name, k->target, k->source);
            err_hint(e, "remove <shareable/> from the disk");
            return RC_REFUSED;
        }
        if (!domain_bypasses_cache(k) && (!d->host_cache || strcmp(k->cache, "unsafe") == 0)) {
            (void)err_set(e, RC_REFUSED,
                          "VM '%s': disk %s (%s) has cache mode '%s', so writes could remain in this host's "
                          "page cache after the VM stops (C4)",
                          d->name, k->target, k->source, *k->cache ? k->cache : "default");
            err_hint(e, "set cache='none' or cache='directsync' in the disk's <driver> element");
            return RC_REFUSED;
        }
    }
    return RC_OK;
}
