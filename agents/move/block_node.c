#include "move/block_node.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "domain/xml_read.h"

#define PREFIX "libvirt-"

unsigned long block_node_index_of_disk(const struct domain_disk *disk)
{
    AUTO_XML_TEXT xmlChar *index = xml_value_at_path(disk->node, "source/@index");

    return index != nullptr ? strtoul((const char *)index, nullptr, 10) : 0;
}

unsigned long block_node_index(struct json_object *node)
{
    const char *name = qmp_get_member_text(node, "node-name");

    return g_str_has_prefix(name, PREFIX) ? strtoul(name + strlen(PREFIX), nullptr, 10) : 0;
}

void block_node_name(char out[BLOCK_NODE_NAME_SIZE], unsigned long index, const char *layer)
{
    (void)snprintf(out, BLOCK_NODE_NAME_SIZE, PREFIX "%lu-%s", index, layer);
}

void block_node_delete_if_unused(const struct qmp *q, const char *name)
{
    (void)qmp_call(q, "blockdev-del", qmp_build_object("node-name:s", name), nullptr, nullptr);
}
