#include "vm/disk_defaults.h"

#include <libxml/tree.h>
#include <string.h>

#include "common/rc.h"
#include "disk/image_set.h"
#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* By default, QEMU reports all I/O errors except a full disk to the guest, whose file systems then turn
 * read-only. This makes QEMU pause the guest instead, unless the definition has a policy. */
static int io_error_pauses(struct domain *d)
{
    bool changed = false;

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *k = &d->disks[i];
        xmlNode *driver = xml_child(k->node, "driver", false);
        /* A guest cluster must see the error, so that another member takes over. */
        const char *policy = k->shareable ? "report" : "stop";

        if (k->below > 0 || (strcmp(k->device, "disk") != 0 && !(k->shareable && k->writable)) ||
            driver == NULL || xmlHasProp(driver, X("error_policy")) != NULL ||
            xmlHasProp(driver, X("rerror_policy")) != NULL) {
            continue;
        }
        if (xmlSetProp(driver, X("error_policy"), X(policy)) == NULL ||
            xmlSetProp(driver, X("rerror_policy"), X(policy)) == NULL) {
            return RC_NO_MEMORY;
        }
        changed = true;
    }
    return changed ? domain_renew(d) : RC_OK;
}

int disk_defaults_apply(struct domain *d)
{
    int rc = domain_add_backing_chains(d);

    return rc == RC_OK ? io_error_pauses(d) : rc;
}
