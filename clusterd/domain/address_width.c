#include "domain/address_width.h"

#include <stdio.h>

#include "common/rc.h"
#include "domain/size.h"
#include "domain/spec.h"
#include "domain/xml_read.h"
#include "domain/xpath.h"

#define DEFAULT_BITS 40
#define GIB          (UINT64_C(1) << 30)
#define PCI_HOLES    (36 * GIB) /* below 4 GiB, and above the memory */
/* With an AMD CPU, the last 12 GiB below 1 TiB are reserved. QEMU maps memory that would reach them above 1
 * TiB. */
#define AMD_HOLE_START (1012 * GIB)
#define AMD_HOLE_END   (1024 * GIB)

static uint64_t number_at(const xmlNode *root, const char *path)
{
    AUTO_XML_TEXT xmlChar *text = xml_value_at_path(root, path);
    uint64_t number;

    return text != NULL && size_parse_number((const char *)text, UINT64_MAX >> 4, &number) ? number : 0;
}

/* Memory that can be hot-plugged needs addresses too, and QEMU adds 1 GiB for each slot. */
static uint64_t address_space_bytes(const struct domain *d, const xmlNode *root)
{
    AUTO_XML_TEXT xmlChar *unit = xml_value_at_path(root, "maxMemory/@unit");
    uint64_t memory = domain_get_memory_and_vcpus(d).memory_mib << 20;
    uint64_t most =
        number_at(root, "maxMemory") * size_bytes_per_unit(unit != NULL ? (const char *)unit : "KiB");

    return (most > memory ? most : memory) + number_at(root, "maxMemory/@slots") * GIB + PCI_HOLES;
}

static bool has_default_width(const struct domain *d)
{
    AUTO_XPATH xmlXPathObject *found =
        xpath_evaluate(d->tree, "not(/domain/os/type/@arch != 'x86_64' or /domain/cpu/maxphysaddr or "
                                "/domain[@type='kvm']/cpu[@mode='host-passthrough' or @mode='maximum'])");

    return found != NULL && found->boolval != 0;
}

int domain_widen_addresses_for_memory(struct domain *d)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *cpu = xml_child(root, "cpu", true);
    uint64_t bytes = address_space_bytes(d, root);
    unsigned bits = DEFAULT_BITS;
    char text[8];

    if (bytes < AMD_HOLE_START || !has_default_width(d)) {
        return RC_OK;
    }
    while (bits < 63 && (UINT64_C(1) << bits) < AMD_HOLE_END + bytes) {
        bits++;
    }
    (void)snprintf(text, sizeof text, "%u", bits);
    if (cpu == NULL) {
        cpu = spec_add_element(root, "cpu", NULL);
    }
    if (spec_add_element(cpu, "maxphysaddr", "mode", "emulate", "bits", text, NULL) == NULL) {
        return RC_NO_MEMORY;
    }
    return domain_renew(d);
}
