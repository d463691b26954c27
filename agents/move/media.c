#include "move/media.h"

#include <libxml/tree.h>
#include <string.h>

#include "base/ocf.h"
#include "disk/image_set.h"
#include "vm/missing_media.h"
#include "vm/vm.h"

#define X(text) ((const xmlChar *)(text))

static bool is_host_local_medium(const struct domain_disk *k)
{
    const char *volumes = ocf_get("volume_dir");
    size_t n = strlen(volumes);

    return k->below == 0 && k->source[0] == '/' && domain_disk_is_removable(k) &&
           (strncmp(k->source, volumes, n) != 0 || k->source[n] != '/') &&
           xmlHasProp(k->source_node, X("startupPolicy")) == NULL;
}

/* Sets startupPolicy='optional', so that a target without the file gets an empty drive. The change does
 * not affect the running guest. */
static void set_startup_policy_optional(virDomainPtr dom, const struct domain_disk *k)
{
    xmlBuffer *b = xmlBufferCreate();

    (void)xmlSetProp(k->source_node, X("startupPolicy"), X("optional"));
    if (b == NULL || xmlNodeDump(b, k->node->doc, k->node, 0, 0) <= 0 ||
        virDomainUpdateDeviceFlags(dom, (const char *)xmlBufferContent(b), VIR_DOMAIN_AFFECT_LIVE) < 0) {
        ocf_say("note: cannot set startupPolicy='optional' on '%s' in drive %s, so the migration may fail if "
                "the target host lacks that file: %s",
                k->source, k->target, virt_why());
    }
    xmlBufferFree(b);
}

void media_make_optional(virDomainPtr dom)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};

    (void)vm_load_live(dom, &d, NULL); /* on failure d has no disks */
    for (size_t i = 0; i < d.n_disks; i++) {
        if (is_host_local_medium(&d.disks[i]) || missing_media_includes(&d.disks[i], ocf_get("volume_dir"))) {
            set_startup_policy_optional(dom, &d.disks[i]);
        }
    }
}
