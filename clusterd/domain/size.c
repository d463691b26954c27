#include "domain/size.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <libxml/tree.h>

#include "common/rc.h"
#include "common/units.h"
#include "domain/xml_read.h"

#define X(text)     ((const xmlChar *)(text))
#define NUMBER_SIZE 32 /* buffer for a number, including the NUL */
#define MIB         (UINT64_C(1) << 20)

static const struct {
    const char *unit;
    uint64_t bytes;
} units[] = {
    {"", 1024},
    {"b", 1},
    {"bytes", 1},
    {"KB", 1000},
    {"k", 1024},
    {"KiB", 1024},
    {"MB", 1000000},
    {"M", MIB},
    {"MiB", MIB},
    {"GB", 1000000000},
    {"G", UINT64_C(1) << 30},
    {"GiB", UINT64_C(1) << 30},
    {"TB", UINT64_C(1000000000000)},
    {"T", UINT64_C(1) << 40},
    {"TiB", UINT64_C(1) << 40},
};

bool size_parse_number(const char *text, uint64_t max, uint64_t *out)
{
    uint64_t v = 0;

    if (strlen(text) >= NUMBER_SIZE) {
        return false;
    }
    for (; *text != '\0'; text++) {
        uint64_t digit = (uint64_t)(*text - '0');

        if (*text < '0' || *text > '9' || v > (max - digit) / 10) {
            return false;
        }
        v = v * 10 + digit;
    }
    *out = v;
    return v > 0;
}

uint64_t size_bytes_per_unit(const char *unit)
{
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcasecmp(units[i].unit, unit) == 0) {
            return units[i].bytes;
        }
    }
    return 0;
}

bool size_parse_memory(const char *text, uint64_t *mib)
{
    uint64_t bytes;

    if (!size_parse(text, MIB, SIZE_MEMORY_MIB_MAX << 20, &bytes) || bytes == 0) {
        return false;
    }
    *mib = (bytes + MIB - 1) / MIB;
    return true;
}

/* ---- reading the sizes ---- */

static uint64_t read_element_number(const xmlNode *n, const char *attribute)
{
    xmlChar *text = n == NULL ? NULL : attribute ? xmlGetNoNsProp(n, X(attribute)) : xmlNodeGetContent(n);
    uint64_t v = text ? strtoull((const char *)text, NULL, 10) : 0;

    xmlFree(text);
    return v;
}

static uint64_t read_element_size_mib(const xmlNode *n)
{
    xmlChar *unit = n ? xmlGetNoNsProp(n, X("unit")) : NULL;
    uint64_t scale = size_bytes_per_unit(unit ? (const char *)unit : "");

    xmlFree(unit);
    return (read_element_number(n, NULL) * scale + MIB - 1) / MIB;
}

struct domain_size domain_get_memory_and_vcpus(const struct domain *d)
{
    const xmlNode *root = xmlDocGetRootElement(d->tree), *vcpu = xml_child(root, "vcpu", true);
    struct domain_size s;

    s.current_mib = read_element_size_mib(xml_child(root, "currentMemory", true));
    s.memory_mib = read_element_size_mib(xml_child(root, "memory", true));
    s.memory_mib = s.memory_mib == 0 ? s.current_mib : s.memory_mib;
    if (s.current_mib == 0 || s.current_mib > s.memory_mib) {
        s.current_mib = s.memory_mib;
    }
    s.cpus = vcpu ? (uint32_t)read_element_number(vcpu, NULL) : 1;
    s.current_cpus = (uint32_t)read_element_number(vcpu, "current");
    if (s.current_cpus == 0 || s.current_cpus > s.cpus) {
        s.current_cpus = s.cpus;
    }
    return s;
}

/* ---- memory ---- */

static void set_element_number(xmlNode *n, const char *attribute, uint64_t v)
{
    char text[NUMBER_SIZE];

    (void)snprintf(text, sizeof text, "%" PRIu64, v);
    if (attribute != NULL) {
        (void)xmlSetProp(n, X(attribute), X(text));
    } else {
        xmlNodeSetContent(n, X(text));
    }
}

static void set_element_size_mib(xmlNode *n, uint64_t mib)
{
    if (n != NULL) {
        (void)xmlSetProp(n, X("unit"), X("MiB"));
        set_element_number(n, NULL, mib);
    }
}

/* Returns the root's child element `name`. If it is missing, creates it as the next sibling of
 * `previous_sibling`, or as the last child if `previous_sibling` is NULL. */
static xmlNode *get_or_create_child(struct domain *d, const char *name, xmlNode *previous_sibling)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *n = xml_child(root, name, true);

    if (n == NULL && (n = xmlNewDocNode(d->tree, NULL, X(name), NULL)) != NULL) {
        (void)(previous_sibling ? xmlAddNextSibling(previous_sibling, n) : xmlAddChild(root, n));
    }
    return n;
}

/* Sets *cell to the only NUMA cell, or NULL. Refuses a VM with several cells, because only its owner can
 * divide memory and vCPUs among them. */
static int get_single_numa_cell(const struct domain *d, xmlNode **cell, struct err *err)
{
    xmlNode *cpu = xml_child(xmlDocGetRootElement(d->tree), "cpu", true);

    *cell = xml_child(xml_child(cpu, "numa", true), "cell", true);
    for (const xmlNode *n = *cell ? (*cell)->next : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE) {
            (void)err_set(err, RC_REFUSED,
                          "the VM has several NUMA cells, so its memory and vCPUs can be changed only in the "
                          "domain XML");
            err_hint(err, "edit the memory, vCPUs and NUMA cells together: clusterctl vm edit %s", d->name);
            return RC_REFUSED;
        }
    }
    return 0;
}

int domain_set_memory(struct domain *d, uint64_t mib, struct err *err)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *memory, *most = xml_child(root, "maxMemory", true), *cell;
    struct domain_size has = domain_get_memory_and_vcpus(d);
    int rc = get_single_numa_cell(d, &cell, err);

    if (rc != 0) {
        return rc;
    }
    if (xml_child(xml_child(root, "devices", true), "memory", true) != NULL) {
        (void)err_set(err, RC_REFUSED,
                      "the VM has memory modules (<memory> devices), so its memory size can be changed only "
                      "in the domain XML");
        err_hint(err, "edit the memory modules and the total <memory> together: clusterctl vm edit %s",
                 d->name);
        return RC_REFUSED;
    }
    memory = get_or_create_child(d, "memory", xml_child(root, "uuid", true));
    if (mib > has.memory_mib || has.current_mib == has.memory_mib) {
        set_element_size_mib(memory, mib);
        if (cell != NULL) {
            (void)xmlSetProp(cell, X("unit"), X("MiB"));
            set_element_number(cell, "memory", mib);
        }
        if (most != NULL && read_element_size_mib(most) < mib) {
            set_element_size_mib(most, mib);
        }
    }
    set_element_size_mib(get_or_create_child(d, "currentMemory", memory), mib);
    return 0;
}

/* ---- vCPUs ---- */

/* Fits <topology> to the vCPU count by changing the cores rather than the sockets, because operating
 * systems are licensed per socket. If the vCPUs do not divide evenly, all become cores of one socket. */
static void fit_topology_to_vcpu_count(xmlNode *topology, uint32_t cpus)
{
    static const char *const others[] = {"sockets", "dies", "threads"};
    uint64_t rest = 1;

    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        uint64_t v = read_element_number(topology, others[i]);

        rest *= v > 0 ? v : 1;
    }
    if (cpus % rest != 0) {
        for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
            if (xmlHasProp(topology, X(others[i])) != NULL) {
                set_element_number(topology, others[i], 1);
            }
        }
        rest = 1;
    }
    set_element_number(topology, "cores", cpus / rest);
}

static void fit_topology_and_numa_to_vcpu_count(struct domain *d, uint32_t cpus, xmlNode *numa_cell)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *each = xml_child(root, "vcpus", true);
    xmlNode *topology = xml_child(xml_child(root, "cpu", true), "topology", true);
    char range[NUMBER_SIZE];

    if (topology != NULL) {
        fit_topology_to_vcpu_count(topology, cpus);
    }
    if (numa_cell != NULL) {
        (void)snprintf(range, sizeof range, cpus > 1 ? "0-%u" : "%u", cpus - 1);
        (void)xmlSetProp(numa_cell, X("cpus"), X(range));
    }
    if (each != NULL) { /* remove the outdated <vcpus> list; libvirt regenerates it */
        xmlUnlinkNode(each);
        xmlFreeNode(each);
    }
}

int domain_set_cpus(struct domain *d, uint32_t cpus, struct err *err)
{
    xmlNode *root = xmlDocGetRootElement(d->tree), *vcpu, *before, *cell;
    struct domain_size has = domain_get_memory_and_vcpus(d);
    int rc = get_single_numa_cell(d, &cell, err);

    if (rc != 0) {
        return rc;
    }
    before = xml_child(root, "currentMemory", true);
    vcpu = get_or_create_child(d, "vcpu", before ? before : xml_child(root, "memory", true));
    if (cpus <= has.cpus && has.current_cpus < has.cpus) {
        set_element_number(vcpu, "current", cpus);
    } else {
        (void)xmlUnsetProp(vcpu, X("current"));
        set_element_number(vcpu, NULL, cpus);
        fit_topology_and_numa_to_vcpu_count(d, cpus, cell);
    }
    return 0;
}
