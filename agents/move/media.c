/* A medium that only this host has, such as an ISO image that virt-manager inserted, holds up no move. */
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "common/rc.h"
#include "base/ocf.h"
#include "vm/vm.h"

#define X(text) ((const xmlChar *)(text))

static bool is_hosts_medium(const struct domain_disk *k)
{
    const char *volumes = ocf_get("volume_dir");
    size_t n = strlen(volumes);

    return k->below == 0 && k->source[0] == '/' &&
           (strcmp(k->device, "cdrom") == 0 || strcmp(k->device, "floppy") == 0) &&
           (strncmp(k->source, volumes, n) != 0 || k->source[n] != '/') &&
           xmlHasProp(k->source_node, X("startupPolicy")) == NULL;
}

/* libvirt leaves it out where it is missing, and the drive is empty there. The guest notices nothing here. */
static void make_optional(virDomainPtr dom, const struct domain_disk *k)
{
    xmlBuffer *b = xmlBufferCreate();

    (void)xmlSetProp(k->source_node, X("startupPolicy"), X("optional"));
    if (b == NULL || xmlNodeDump(b, k->node->doc, k->node, 0, 0) <= 0 ||
        virDomainUpdateDeviceFlags(dom, (const char *)xmlBufferContent(b), VIR_DOMAIN_AFFECT_LIVE) < 0) {
        ocf_say("note: '%s' in drive %s may hold up the move: %s", k->source, k->target, virt_why());
    }
    xmlBufferFree(b);
}

void vm_free_media(virDomainPtr dom)
{
    char *live = virDomainGetXMLDesc(dom, 0);
    struct domain d = {.n_disks = 0};
    struct err e = ERR_INIT;

    if (live != NULL && domain_load(live, strlen(live), "the running domain's XML", &d, &e) == RC_OK) {
        for (size_t i = 0; i < d.n_disks; i++) {
            if (is_hosts_medium(&d.disks[i])) {
                make_optional(dom, &d.disks[i]);
            }
        }
        domain_fini(&d);
    }
    free(live);
}
