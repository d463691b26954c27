/*
 * definition_report.c - loads a VM's current and pending definitions, and prints their new versions in the
 * format that clusterd parses.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/rc.h"
#include "domain/change.h"
#include "domain/size.h"
#include "vm/definition.h"
#include "vm/vm.h"

#define LEFT_SIZE 380 /* the cluster stores this many bytes of the summary of pending changes */
#define CHUNK     900 /* bytes of XML per output line; clusterd cuts lines at 1 KiB */

static void print_lines(const struct buf *b)
{
    const char *at = (const char *)b->data, *end = at + b->len;

    while (at < end) {
        const char *nl = memchr(at, '\n', (size_t)(end - at));
        size_t n = (size_t)((nl ? nl : end) - at);

        ocf_say("%.*s", (int)n, at);
        at += n + 1;
    }
}

/* Prints the XML in "xml:" lines. Encodes '%' and all bytes outside printable ASCII as %XX, because
 * clusterd passes on only printable ASCII. */
static void print_encoded_xml(const char *xml)
{
    char line[CHUNK + 4];
    size_t len = 0;

    for (; *xml; xml++) {
        unsigned char c = (unsigned char)*xml;

        len += (size_t)snprintf(line + len, sizeof line - len,
                                c < ' ' || c > '~' || c == '%' ? "%%%02X" : "%c", c);
        if (len >= CHUNK || !xml[1]) {
            ocf_say("xml: %s", line);
            len = 0;
        }
    }
}

/* Prints the memory, vCPUs and networks that a host must provide for the VM. */
static void print_resource_needs(const struct domain *d)
{
    struct domain_size size = domain_get_memory_and_vcpus(d);

    ocf_say("memory_mib: %" PRIu64, size.memory_mib);
    ocf_say("cpus: %u", size.cpus);
    for (size_t i = 0; i < d->n_devices; i++) {
        const struct domain_device *dev = &d->devices[i];

        if (strcmp(dev->kind, "interface") == 0 &&
            (strcmp(dev->type, "network") == 0 || strcmp(dev->type, "bridge") == 0)) {
            ocf_say("network: %s:%s", dev->type, dev->source);
        }
    }
}

/* Prints a summary of the changes that are still pending, for the operator. */
static void print_pending_changes(const struct domain_changes *changes)
{
    char text[LEFT_SIZE];
    size_t len = 0;

    for (unsigned i = 0; i < changes->n && len < sizeof text; i++) {
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "; " : "", changes->v[i].text);
    }
    ocf_say("left: %s", text);
}

static void print_xml_and_end_marker(const struct domain *d, const char *end_marker_key)
{
    print_encoded_xml(d->xml);
    ocf_say("%s: %zu bytes", end_marker_key, strlen(d->xml)); /* end marker: the output is complete */
}

static void print_definition(const struct domain *d, const struct buf *images, const char *end_marker_key)
{
    print_lines(images);
    if (ocf_bool("whole")) {
        print_resource_needs(d);
    }
    print_xml_and_end_marker(d, end_marker_key);
}

/* `pending`, the operator's pending edit, has been updated from the running VM just like the definition d. If
 * the two no longer differ, nothing is pending any more, and `pending` is reported as the definition. */
void definition_report(const struct domain *d, const struct domain *pending, const struct follow *f)
{
    static struct domain_changes changes;

    if (f->only_assigned) { /* clusterd keeps the resources and the list of pending changes */
        ocf_say("assigned: yes");
        print_xml_and_end_marker(d, "disks");
        if (pending->tree != NULL) {
            print_xml_and_end_marker(pending, "next");
        }
        return;
    }
    if (pending->tree != NULL) {
        domain_list_changes(d, pending, &changes);
    }
    if (pending->tree != NULL && changes.n == 0) {
        ocf_say("next_is: done");
        print_definition(pending, &f->next_images, "disks");
        return;
    }
    print_definition(d, &f->images, "disks");
    if (pending->tree != NULL) {
        print_pending_changes(&changes);
        print_definition(pending, &f->next_images, "next");
    }
}

int definition_load(struct domain *d, struct domain *pending, struct err *e)
{
    const char *path = ocf_get("next");
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = vm_definition(d, e);

    if (rc == RC_OK && *path && ocf_bool("whole")) {
        rc = files_read(path, DOMAIN_XML_MAX, &b, e);
        rc = rc == RC_OK ? domain_load((const char *)b.data, b.len, "the VM's pending definition", pending, e)
                         : rc;
    }
    return rc;
}
