#include "domain/slice.h"

#include <stdlib.h>

#include "domain/xml_read.h"

static uint64_t get_number_attribute(const xmlNode *n, const char *name)
{
    AUTO_XML_TEXT xmlChar *text = n != NULL ? xmlGetNoNsProp(n, (const xmlChar *)name) : NULL;

    return text != NULL ? strtoull((const char *)text, NULL, 10) : 0;
}

struct slice disk_slice_range(const struct domain_disk *k)
{
    const xmlNode *n = xml_child(xml_child(k->source_node, "slices", false), "slice", false);

    return (struct slice){get_number_attribute(n, "offset"), get_number_attribute(n, "size")};
}
