#include "domain/machine.h"

#include <stdio.h>
#include <string.h>

#include "domain/xml_read.h"

#define X(text) ((const xmlChar *)(text))

/* The families of machine types. A type belongs to the first row whose alias or prefix it matches. The
 * prefix "pc-" is for types from before QEMU 1.4. */
static const struct family {
    const char *alias, *prefix;
} families[] = {
    {"q35", "pc-q35-"}, {"pc", "pc-i440fx-"},    {"pc", "pc-"},
    {"virt", "virt-"},  {"pseries", "pseries-"}, {"s390-ccw-virtio", "s390-ccw-virtio-"},
};

static const struct family *find_machine_type_family(const char *type)
{
    for (size_t i = 0; i < sizeof families / sizeof *families; i++) {
        if (strcmp(type, families[i].alias) == 0 ||
            strncmp(type, families[i].prefix, strlen(families[i].prefix)) == 0) {
            return &families[i];
        }
    }
    return NULL;
}

const char *machine_get_family_alias(const char *type)
{
    const struct family *f = find_machine_type_family(type);

    return f != NULL ? f->alias : NULL;
}

bool machine_is_alias(const char *type)
{
    const char *alias = machine_get_family_alias(type);

    return alias != NULL && strcmp(alias, type) == 0;
}

static xmlNode *find_os_type_element(const xmlDoc *domain)
{
    return xml_child(xml_child(xmlDocGetRootElement(domain), "os", true), "type", true);
}

void machine_get_type_from_xml(const xmlDoc *domain, char type[OFFER_SIZE])
{
    const xmlNode *n = find_os_type_element(domain);
    AUTO_XML_TEXT xmlChar *machine = n != NULL ? xmlGetNoNsProp(n, X("machine")) : NULL;
    AUTO_XML_TEXT xmlChar *arch = n != NULL ? xmlGetNoNsProp(n, X("arch")) : NULL;
    bool x86 = n != NULL && (arch == NULL || xmlStrEqual(arch, X("x86_64")) || xmlStrEqual(arch, X("i686")));

    (void)snprintf(type, OFFER_SIZE, "%s", machine != NULL ? (const char *)machine : x86 ? "pc" : "");
}

bool machine_set_type_in_xml(xmlDoc *domain, const char *type)
{
    xmlNode *n = find_os_type_element(domain);

    return n != NULL && xmlSetProp(n, X("machine"), X(type)) != NULL;
}

void machine_resolve_alias_as_in_stored_xml(xmlDoc *new_xml, const xmlDoc *stored_xml)
{
    char alias[OFFER_SIZE], type[OFFER_SIZE];

    machine_get_type_from_xml(new_xml, alias);
    machine_get_type_from_xml(stored_xml, type);
    if (machine_get_family_alias(type) != NULL && !machine_is_alias(type) &&
        strcmp(machine_get_family_alias(type), alias) == 0) {
        (void)machine_set_type_in_xml(new_xml, type);
    }
}

/* Returns true for a plain version such as "pc-q35-7.2" or "pc-q35-rhel9.4.0", but not for a variant such
 * as "pc-q35-jammy" or "pseries-2.12-sxxm". */
static bool is_versioned_type_of_alias(const char *type, const char *alias)
{
    const struct family *f = find_machine_type_family(type);
    const char *version;

    if (f == NULL || strcmp(f->alias, alias) != 0 || strcmp(type, alias) == 0) {
        return false;
    }
    version = type + strlen(f->prefix);
    version += strncmp(version, "rhel", 4) == 0 ? 4 : 0;
    return strcmp(f->prefix, "pc-") != 0 && *version != '\0' &&
           version[strspn(version, "0123456789.")] == '\0';
}

static bool all_hosts_offer_machine_type(const struct domain *d, const char *type,
                                         const char *const *offers_per_host, unsigned host_count)
{
    for (unsigned i = 0; i < host_count; i++) {
        if (offers_machine_list_applies_to_domain(offers_per_host[i], d) &&
            !offers_contain_key_value(offers_per_host[i], "machine", type)) {
            return false;
        }
    }
    return true;
}

bool machine_find_newest_common_type(const struct domain *d, const char *alias,
                                     const char *const *offers_per_host, unsigned host_count,
                                     char type[OFFER_SIZE])
{
    char candidate[OFFER_SIZE];
    unsigned first = 0;

    while (first < host_count && !offers_machine_list_applies_to_domain(offers_per_host[first], d)) {
        first++;
    }
    type[0] = '\0';
    for (const char *at = first < host_count ? offers_per_host[first] : "";
         offers_next_value_for_key(&at, "machine", candidate);) {
        if (is_versioned_type_of_alias(candidate, alias) && strverscmp(candidate, type) > 0 &&
            all_hosts_offer_machine_type(d, candidate, offers_per_host, host_count)) {
            memcpy(type, candidate, strlen(candidate) + 1);
        }
    }
    return type[0] != '\0';
}
