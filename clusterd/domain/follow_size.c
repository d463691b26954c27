/* follow_size.c - updates a definition with the running VM's memory size and vCPU count. */
#include "domain/follow_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "domain/size.h"
#include "domain/xml_read.h"

#define NUMBER_SIZE 24
#define MIB         (UINT64_C(1) << 20)
#define KIB_OF_MIB  1024
#define X(text)     ((const xmlChar *)(text))

/* ---- memory ---- */

static uint64_t module_size_mib(const xmlNode *module)
{
    const xmlNode *size = xml_child(xml_child(module, "target", false), "size", false);
    xmlChar *unit = follow_get_attribute(size, "unit"), *text = size ? xmlNodeGetContent(size) : NULL;
    uint64_t bytes =
        text ? strtoull((const char *)text, NULL, 10) * size_bytes_per_unit(unit ? (const char *)unit : "")
             : 0;

    xmlFree(unit);
    xmlFree(text);
    return bytes / MIB;
}

static uint64_t total_memory_modules_mib(const struct domain *d)
{
    const xmlNode *devices = follow_devices_element(d);
    uint64_t sum = 0;

    for (const xmlNode *n = xml_child(devices, "memory", false); n != NULL; n = n->next) {
        sum += xmlStrEqual(n->name, X("memory")) ? module_size_mib(n) : 0;
    }
    return sum;
}

static void set_element_size_mib(struct follow_context *c, const xmlNode *element, uint64_t mib)
{
    char text[NUMBER_SIZE];

    (void)snprintf(text, sizeof text, "%" PRIu64, mib);
    xml_edit_set_attribute(&c->edit, element, "unit", "MiB");
    xml_edit_set_content(&c->edit, element, text);
}

/* Returns the memory balloon's size if it has settled at a size other than `defined_mib`, the definition's.
 * Otherwise returns 0. `live_mib` is the size in the running VM's XML. */
static uint64_t changed_balloon_size_mib(const struct follow_context *c, uint64_t defined_mib,
                                         uint64_t live_mib)
{
    uint64_t kib = live_mib != defined_mib && c->f->balloon_kib != NULL ? c->f->balloon_kib() : 0;
    uint64_t mib = (kib + KIB_OF_MIB - 1) / KIB_OF_MIB;

    return mib != defined_mib ? mib : 0;
}

static void set_current_memory(struct follow_context *c, const xmlNode *memory_element,
                               const xmlNode *current_element, uint64_t mib)
{
    char text[NUMBER_SIZE];
    xmlNode *made;

    if (current_element != NULL) {
        set_element_size_mib(c, current_element, mib);
        return;
    }
    (void)snprintf(text, sizeof text, "%" PRIu64, mib);
    made = xmlNewDocNode(c->into->tree, NULL, X("currentMemory"), X(text));
    (void)xmlSetProp(made, X("unit"), X("MiB"));
    xml_edit_insert_after(&c->edit, memory_element, made);
    xmlFreeNode(made);
}

/* Updates <memory>, which includes the memory modules, and <currentMemory>, which is the balloon's size. */
static void update_memory_from_live(struct follow_context *c, const struct domain_size *baseline,
                                    const struct domain_size *live, const struct domain_size *to_update)
{
    const xmlNode *root = xmlDocGetRootElement(c->into->tree), *memory = xml_child(root, "memory", false);
    const xmlNode *current = xml_child(root, "currentMemory", false);
    uint64_t more = total_memory_modules_mib(c->now) -
                    /* Wraps around if modules were removed; adding it then still gives the right size. */
                    total_memory_modules_mib(c->was);
    uint64_t had = baseline->current_mib + more;
    uint64_t has = to_update->current_mib == baseline->current_mib
                       ? changed_balloon_size_mib(c, had, live->current_mib)
                       : 0;

    if (memory != NULL && more != 0) {
        set_element_size_mib(c, memory, to_update->memory_mib + more);
    }
    if (memory != NULL && has != 0) {
        follow_report_change(c, "memory %" PRIu64 " -> %" PRIu64 " MiB", had, has);
        set_current_memory(c, memory, current, has);
    } else if (current != NULL && more != 0) {
        set_element_size_mib(c, current, to_update->current_mib + more);
    }
}

/* ---- vCPUs ---- */

/* Updates only the current vCPU count, because the maximum cannot change while the VM runs. */
static void update_vcpu_count_from_live(struct follow_context *c, const struct domain_size *baseline,
                                        const struct domain_size *live, const struct domain_size *to_update)
{
    const xmlNode *root = xmlDocGetRootElement(c->into->tree), *vcpu = xml_child(root, "vcpu", false);
    char text[NUMBER_SIZE];

    if (vcpu == NULL || live->current_cpus == baseline->current_cpus ||
        to_update->current_cpus != baseline->current_cpus) {
        return;
    }
    follow_report_change(c, "cpus %u -> %u", baseline->current_cpus, live->current_cpus);
    (void)snprintf(text, sizeof text, "%u", live->current_cpus);
    xml_edit_set_attribute(&c->edit, vcpu, "current", live->current_cpus < to_update->cpus ? text : NULL);
    if (xml_child(root, "vcpus", false) != NULL) {
        follow_replace_child_with_live(c, root, xmlDocGetRootElement(c->now->tree), "vcpus");
    }
}

void follow_live_memory_and_vcpu_changes(struct follow_context *c)
{
    struct domain_size was = domain_get_memory_and_vcpus(c->was), now = domain_get_memory_and_vcpus(c->now),
                       into = domain_get_memory_and_vcpus(c->into);

    update_memory_from_live(c, &was, &now, &into);
    update_vcpu_count_from_live(c, &was, &now, &into);
}
