#include "domain/features.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "domain/machine.h"
#include "domain/number_set.h"
#include "domain/size.h"
#include "domain/xml_read.h"
#include "domain/xpath.h"

#define X(text)           ((const xmlChar *)(text))
#define BASE_PAGE_KIB_MAX 64
#define TSC_TOLERANCE     4000 /* KVM and libvirt accept a frequency that differs by one part in this many */

/* ---- a host's offers ---- */

bool offers_next_value_for_key(const char **cursor, const char *key, char value[OFFER_SIZE])
{
    size_t key_len = strlen(key);

    while (**cursor != '\0') {
        const char *word = *cursor;
        size_t len = strcspn(word, " ");

        *cursor += len + (word[len] == ' ');
        if (len > key_len && len - key_len <= OFFER_SIZE && word[key_len] == '=' &&
            memcmp(word, key, key_len) == 0) {
            memcpy(value, word + key_len + 1, len - key_len - 1);
            value[len - key_len - 1] = '\0';
            return true;
        }
    }
    return false;
}

bool offers_contain_key_value(const char *offers, const char *key, const char *value)
{
    char offered[OFFER_SIZE];

    while (offers_next_value_for_key(&offers, key, offered)) {
        if (value == NULL || strcmp(offered, value) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_distribution_specific_qemu_path(const char *path)
{
    static const char *const links[] = {EMULATOR_LINKS};

    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        if (strcmp(links[i], path) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if the domain uses the distribution's QEMU. libvirt's capabilities do not describe a
 * wrapper script or a locally built QEMU. */
static bool has_packaged_emulator(const struct domain *d)
{
    static const char packaged[] = "/usr/bin/qemu-system-";

    if (strncmp(d->emulator, packaged, sizeof packaged - 1) == 0) {
        return strpbrk(d->emulator + sizeof packaged - 1, "-./") == NULL; /* not qemu-system-x86_64-sev */
    }
    return d->emulator[0] == '\0' || is_distribution_specific_qemu_path(d->emulator);
}

bool offers_machine_list_applies_to_domain(const char *offers, const struct domain *d)
{
    return has_packaged_emulator(d) && offers_contain_key_value(offers, "machine", NULL) &&
           (d->arch[0] == '\0' ||
            offers_contain_key_value(offers, "arch", strcmp(d->arch, "i686") == 0 ? "x86_64" : d->arch));
}

/* Returns true if the host's offer for `key` lacks at least one of the numbers in the set `wanted`. With
 * `only_if_all_missing`, returns true only if it lacks every one of them. Returns false for a malformed set,
 * which libvirt will report. */
static bool host_set_lacks_wanted_numbers(const char *offers, const char *key, const char *wanted,
                                          bool only_if_all_missing)
{
    struct number_set want, have;
    char offered[OFFER_SIZE];
    unsigned present = 0, absent = 0;

    if (!offers_next_value_for_key(&offers, key, offered) || !number_set_parse(offered, &have) ||
        !number_set_parse(wanted, &want)) {
        return false;
    }
    for (unsigned i = 0; i < NUMBER_SET_MAX; i++) {
        present += want.has[i] && have.has[i];
        absent += want.has[i] && !have.has[i];
    }
    return absent > 0 && (!only_if_all_missing || present == 0);
}

/* ---- the features ---- */

/* An XML node of a domain that requests a feature. */
struct request {
    const struct domain *d;
    const char *offers;
    const xmlNode *node;
    char value[OFFER_SIZE]; /* the XML node's text; a check can overwrite it with better wording for the
                               message */
};

static bool host_supports_domain_type(const struct request *r, const char *type)
{
    const char *at = r->offers;
    char arch[OFFER_SIZE] = "", guest[OFFER_SIZE + 8];

    (void)offers_next_value_for_key(&at, "arch", arch);
    (void)snprintf(guest, sizeof guest, "%.200s/%.8s", r->d->arch[0] != '\0' ? r->d->arch : arch, type);
    return offers_contain_key_value(r->offers, "guest", guest);
}

static bool host_lacks_architecture(struct request *r)
{
    return has_packaged_emulator(r->d) && offers_contain_key_value(r->offers, "guest", NULL) &&
           !host_supports_domain_type(r, "qemu") && !host_supports_domain_type(r, "kvm");
}

static bool host_lacks_kvm(struct request *r)
{
    return host_supports_domain_type(r, "qemu") && !host_supports_domain_type(r, "kvm");
}

static bool host_lacks_emulator(struct request *r)
{
    return is_distribution_specific_qemu_path(r->value) &&
           offers_contain_key_value(r->offers, "guest", NULL) &&
           !offers_contain_key_value(r->offers, "emulator", r->value);
}

static bool host_lacks_machine_type(struct request *r)
{
    return offers_machine_list_applies_to_domain(r->offers, r->d) &&
           !offers_contain_key_value(r->offers, "machine", r->value);
}

/* Pinning fails if none of the listed CPUs is online, or if any of them is a CPU number that the host's
 * cgroups do not accept. */
static bool host_lacks_pinned_cpus(struct request *r)
{
    return host_set_lacks_wanted_numbers(r->offers, "cpus", r->value, true) ||
           host_set_lacks_wanted_numbers(r->offers, "cpuset", r->value, false);
}

static bool host_lacks_numa_nodes(struct request *r)
{
    return host_set_lacks_wanted_numbers(r->offers, "numa", r->value, false);
}

/* Returns the size of a <page> element in KiB, or 0 if it has no valid size. */
static uint64_t page_element_size_kib(const xmlNode *page)
{
    AUTO_XML_TEXT xmlChar *size = xmlGetNoNsProp(page, X("size"));
    AUTO_XML_TEXT xmlChar *unit = xmlGetNoNsProp(page, X("unit"));
    uint64_t scale = size_bytes_per_unit(unit != NULL ? (const char *)unit : ""), n;

    return size != NULL && scale != 0 && size_parse_number((const char *)size, UINT64_MAX / scale, &n)
               ? n * scale / 1024
               : 0;
}

/* Returns true if r->node, a <hugepages> or <page> element, applies to all of the VM's memory. False if
 * the VM has a memory device, which can have its own page size or, as virtio-mem, take pages only on
 * demand. */
static bool hugepages_back_all_memory(const struct request *r)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(r->d->tree), "devices", true);

    return xml_child(devices, "memory", true) == NULL &&
           (xmlStrEqual(r->node->name, X("hugepages")) ||
            (xmlHasProp(r->node, X("nodeset")) == NULL && xmlChildElementCount(r->node->parent) == 1));
}

/* Compares the VM's need with the total size of the host's huge page pool, not with its free pages, which
 * change with every VM start and stop. */
static bool host_lacks_hugepages(struct request *r)
{
    uint64_t kib = page_element_size_kib(r->node), mib = domain_get_memory_and_vcpus(r->d).memory_mib,
             pool_kib = 0;
    bool all_memory = hugepages_back_all_memory(r);
    char offered[OFFER_SIZE], amount[32] = "", of_size[32] = "";

    if (kib != 0 && kib <= BASE_PAGE_KIB_MAX) { /* libvirt treats the base page size as no huge pages */
        return false;
    }
    for (const char *at = r->offers; offers_next_value_for_key(&at, "hugepages", offered);) {
        char *slash;
        uint64_t size = strtoull(offered, &slash, 10);

        pool_kib += *slash == '/' && (kib == 0 || kib == size) ? size * strtoull(slash + 1, NULL, 10) : 0;
    }
    if (all_memory) {
        (void)snprintf(amount, sizeof amount, "%" PRIu64 " MiB of ", mib);
    }
    if (kib != 0) {
        (void)snprintf(of_size, sizeof of_size, " of %" PRIu64 " KiB", kib);
    }
    (void)snprintf(r->value, sizeof r->value, "a pool of %shuge pages%s", amount, of_size);
    return offers_contain_key_value(r->offers, "hugepages", NULL) && pool_kib < (all_memory ? mib * 1024 : 1);
}

/* Parses the number that the domain requests and the number that the host offers for `key`. Returns false
 * if the host has not reported the key, or if either value is not a number. */
static bool parse_wanted_and_offered_numbers(const struct request *r, const char *key, uint64_t *wanted,
                                             uint64_t *offered)
{
    const char *at = r->offers;
    char text[OFFER_SIZE];

    return offers_next_value_for_key(&at, key, text) && size_parse_number(text, UINT64_MAX, offered) &&
           size_parse_number(r->value, UINT64_MAX, wanted);
}

static bool host_lacks_physical_address_bits(struct request *r)
{
    uint64_t wanted, offered;

    return parse_wanted_and_offered_numbers(r, "phys-bits", &wanted, &offered) && wanted > offered;
}

static bool host_lacks_tsc_frequency(struct request *r)
{
    uint64_t wanted, offered;

    if (!parse_wanted_and_offered_numbers(r, "fixed-tsc", &wanted, &offered) || wanted == 0) {
        return false;
    }
    return (wanted > offered ? wanted - offered : offered - wanted) > offered / TSC_TOLERANCE;
}

static const struct row {
    const char *path; /* XPath of the nodes that request the feature */
    bool (*lacks)(struct request *r);
    const char *what; /* precedes the quoted value in a message; NULL: print only the value */
    const char *advice;
    const char *setting; /* argument of the `vm set` command to advise; NULL: advise `vm edit` */
} rows[FEATURES] = {
    [FEATURE_ARCH] =
        {"/domain/os/type/@arch", host_lacks_architecture, "architecture",
         "install QEMU for this architecture (Debian: apt install qemu-system), or correct <type arch=...>",
         NULL},
    [FEATURE_KVM] = {"/domain/@type[.='kvm']", host_lacks_kvm, "domain type",
                     "enable virtualization in the host's firmware, or use the slower type 'qemu'", NULL},
    [FEATURE_EMULATOR] = {"/domain/devices/emulator", host_lacks_emulator, "emulator",
                          "remove <emulator> to use each host's own QEMU", NULL},
    [FEATURE_MACHINE] = {"/domain/os/type/@machine", host_lacks_machine_type, "machine type",
                         "choose the newest type that all nodes have", " machine=cluster"},
    [FEATURE_CPUS] = {"/domain/vcpu[not(@placement='auto')]/@cpuset | /domain/cputune/*/@cpuset",
                      host_lacks_pinned_cpus, "host CPU set",
                      "correct or remove the cpuset in <vcpu> or <cputune>", NULL},
    [FEATURE_NUMA] = {"/domain/numatune/*[not(@placement='auto')]/@nodeset | "
                      "/domain/devices/memory/source/nodemask",
                      host_lacks_numa_nodes, "host NUMA node set",
                      "correct or remove <numatune> or <nodemask>", NULL},
    [FEATURE_HUGEPAGES] = {"/domain/memoryBacking/hugepages[not(page)] | "
                           "/domain/memoryBacking/hugepages/page",
                           host_lacks_hugepages, NULL,
                           "reserve them on the host (see /sys/kernel/mm/hugepages), or remove <hugepages>",
                           NULL},
    [FEATURE_PHYS_BITS] = {"/domain/cpu/maxphysaddr[@mode='emulate']/@bits", host_lacks_physical_address_bits,
                           "physical address width", "lower the bits in <maxphysaddr>", NULL},
    [FEATURE_TSC] = {"/domain[@type='kvm']/clock/timer[@name='tsc']/@frequency", host_lacks_tsc_frequency,
                     "TSC frequency",
                     "the host's CPU cannot scale its TSC, so use the host's frequency (see 'virsh "
                     "capabilities') or remove the frequency",
                     NULL},
};

static void describe_missing_feature(const struct row *row, const struct request *r,
                                     struct missing_feature *out)
{
    bool has_versions = row != &rows[FEATURE_MACHINE] || machine_get_family_alias(r->value) != NULL;
    const char *setting = has_versions ? row->setting : NULL;

    if (row->what != NULL) {
        (void)snprintf(out->what, sizeof out->what, "%s '%.64s'", row->what, r->value);
    } else {
        (void)snprintf(out->what, sizeof out->what, "%.100s", r->value);
    }
    (void)snprintf(out->remedy, sizeof out->remedy, "%s: clusterctl vm %s %.64s%s",
                   has_versions ? row->advice : "set <type machine=...> to a type from 'virsh capabilities'",
                   setting != NULL ? "set" : "edit", r->d->name, setting != NULL ? setting : "");
    xml_printable(out->what);
    xml_printable(out->remedy);
}

bool feature_is_missing(const struct domain *d, enum feature f, const char *offers,
                        struct missing_feature *out)
{
    AUTO_XPATH xmlXPathObject *found = xpath_evaluate(d->tree, rows[f].path);

    for (int i = 0; found != NULL && i < xmlXPathNodeSetGetLength(found->nodesetval); i++) {
        struct request r = {.d = d, .offers = offers, .node = found->nodesetval->nodeTab[i]};
        AUTO_XML_TEXT xmlChar *text = xmlNodeGetContent(r.node);

        if (text != NULL && snprintf(r.value, sizeof r.value, "%s", (const char *)text) < OFFER_SIZE &&
            rows[f].lacks(&r)) {
            describe_missing_feature(&rows[f], &r, out);
            return true;
        }
    }
    return false;
}

bool features_describe_first_missing(const struct domain *d, const char *offers, char *why, size_t size)
{
    struct missing_feature m;

    for (enum feature f = 0; f < FEATURES; f++) {
        if (feature_is_missing(d, f, offers, &m)) {
            (void)snprintf(why, size, "%s is not available; %s", m.what, m.remedy);
            return true;
        }
    }
    return false;
}
