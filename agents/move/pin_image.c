#include "move/pin_image.h"

#include <glib.h>
#include <string.h>

#include "base/qmp.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "disk/image_set.h"
#include "domain/xml_read.h"
#include "vm/vm.h"

#define PIN_PREFIX "pin-" /* followed by the name of the pinned node */

/* Unlike query-named-block-nodes, this does not access the storage, which may hang (D8). */
static int list_nodes(virDomainPtr dom, struct json_object **nodes, struct err *e)
{
    return qmp_call_domain(dom, "query-blockstats", qmp_build_object("query-nodes:b", true), nodes, e);
}

static bool has_entry(struct json_object *list, const char *member, const char *value)
{
    for (size_t i = 0; i < json_object_array_length(list); i++) {
        if (strcmp(qmp_get_member_text(json_object_array_get_idx(list, i), member), value) == 0) {
            return true;
        }
    }
    return false;
}

/* `index` is libvirt's number for the image. */
static int add_pin(virDomainPtr dom, const char *index, struct err *e)
{
    g_autofree char *format = g_strdup_printf("libvirt-%s-format", index);
    g_autofree char *storage = g_strdup_printf("libvirt-%s-storage", index);
    g_autofree char *pin = g_strconcat(PIN_PREFIX, storage, nullptr);
    AUTO_JSON struct json_object *nodes = nullptr;

    if (list_nodes(dom, &nodes, e) != RC_OK) {
        return e->rc;
    }
    /* libvirt sets auto-read-only only below a format node, which its newer versions omit if they can. */
    if (!has_entry(nodes, "node-name", format) || has_entry(nodes, "node-name", pin)) {
        return RC_OK;
    }
    return qmp_call_domain(dom, "blockdev-add",
                           qmp_build_object("driver:s node-name:s file:s", "copy-on-read", pin, storage),
                           nullptr, e);
}

int pin_image(virDomainPtr dom, const char *target, struct err *e)
{
    CLEANUP(domain_fini) struct domain live = {};
    AUTO_XML_TEXT xmlChar *index = nullptr;
    const struct domain_disk *disk;

    if (vm_parse_live(dom, &live, e) != RC_OK) {
        return e->rc;
    }
    disk = domain_disk(&live, target);
    /* The other formats always keep their file writable, for their metadata. */
    if (disk == nullptr || !disk->writable || strcmp(disk->type, "file") != 0 ||
        strcmp(image_format(disk), "raw") != 0) {
        return RC_OK;
    }
    index = xml_value_at_path(disk->node, "source/@index");
    return index != nullptr ? add_pin(dom, (const char *)index, e) : RC_OK;
}

static void delete_node_if_unused(virDomainPtr dom, const char *name)
{
    (void)qmp_call_domain(dom, "blockdev-del", qmp_build_object("node-name:s", name), nullptr, nullptr);
}

static bool may_have_block_copy(virDomainPtr dom)
{
    AUTO_JSON struct json_object *jobs = nullptr;

    return qmp_call_domain(dom, "query-jobs", nullptr, &jobs, nullptr) != RC_OK ||
           has_entry(jobs, "type", "mirror");
}

void unpin_images(virDomainPtr dom)
{
    AUTO_JSON struct json_object *nodes = nullptr;

    if (may_have_block_copy(dom) || list_nodes(dom, &nodes, nullptr) != RC_OK) {
        return;
    }
    for (size_t i = 0; i < json_object_array_length(nodes); i++) {
        const char *name = qmp_get_member_text(json_object_array_get_idx(nodes, i), "node-name");

        if (g_str_has_prefix(name, PIN_PREFIX)) {
            delete_node_if_unused(dom, name);
            /* After a pivot, the pin has kept libvirt from closing the old file. */
            delete_node_if_unused(dom, name + strlen(PIN_PREFIX));
        }
    }
}
