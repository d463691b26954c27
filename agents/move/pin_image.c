#include "move/pin_image.h"

#include <glib.h>
#include <string.h>

#include "base/qmp.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "disk/image_set.h"
#include "move/block_node.h"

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

static bool image_needs_pin(const struct domain_disk *disk)
{
    /* The other formats always keep their file writable, for their metadata. */
    return disk->writable && strcmp(disk->type, "file") == 0 && strcmp(image_format(disk), "raw") == 0;
}

int pin_image(virDomainPtr dom, const struct domain_disk *disk, struct err *e)
{
    const unsigned long index = block_node_index_of_disk(disk);
    char format[BLOCK_NODE_NAME_SIZE], storage[BLOCK_NODE_NAME_SIZE];
    AUTO_JSON struct json_object *nodes = nullptr;
    g_autofree char *pin = nullptr;

    if (!image_needs_pin(disk)) {
        return RC_OK;
    }
    if (list_nodes(dom, &nodes, e) != RC_OK) {
        return e->rc;
    }
    block_node_name(format, index, "format");
    block_node_name(storage, index, "storage");
    pin = g_strconcat(PIN_PREFIX, storage, nullptr);
    /* libvirt sets auto-read-only only below a format node. */
    if (!has_entry(nodes, "node-name", format) || has_entry(nodes, "node-name", pin)) {
        return RC_OK;
    }
    return qmp_call_domain(dom, "blockdev-add",
                           qmp_build_object("driver:s node-name:s file:s", "copy-on-read", pin, storage),
                           nullptr, e);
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
    struct qmp q;

    if (may_have_block_copy(dom) || list_nodes(dom, &nodes, nullptr) != RC_OK) {
        return;
    }
    qmp_init_for_domain(&q, dom);
    for (size_t i = 0; i < json_object_array_length(nodes); i++) {
        const char *name = qmp_get_member_text(json_object_array_get_idx(nodes, i), "node-name");

        if (g_str_has_prefix(name, PIN_PREFIX)) {
            block_node_delete_if_unused(&q, name);
            /* After a pivot, the pin has kept libvirt from closing the old file. */
            block_node_delete_if_unused(&q, name + strlen(PIN_PREFIX));
        }
    }
}
