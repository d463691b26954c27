#include "vm/cpu_cluster.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/features.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "domain/xpath.h"

#define X(text) ((const xmlChar *)(text))

static bool has_attribute(const xmlNode *element, const char *name, const char *value)
{
    AUTO_XML_TEXT xmlChar *actual = element != NULL ? xmlGetNoNsProp(element, X(name)) : NULL;

    return xmlStrEqual(actual, X(value));
}

static bool set_attribute(xmlNode *element, const char *name, const char *value)
{
    return element != NULL && xmlSetProp(element, X(name), X(value)) != NULL;
}

static xmlNode *ensure_child(xmlNode *parent, const char *name)
{
    xmlNode *child = xml_child(parent, name, true);

    return child != NULL ? child : xmlNewChild(parent, NULL, X(name), NULL);
}

/* Adds a <feature> to <cpu>, unless the definition already has one of that name, whose policy then stays. */
static bool add_cpu_feature_if_absent(xmlNode *cpu, const char *policy, const char *name)
{
    xmlNode *feature;

    for (feature = xmlFirstElementChild(cpu); feature != NULL; feature = xmlNextElementSibling(feature)) {
        if (xmlStrEqual(feature->name, X("feature")) && has_attribute(feature, "name", name)) {
            return true;
        }
    }
    feature = xmlNewChild(cpu, NULL, X("feature"), NULL);
    return set_attribute(feature, "policy", policy) && set_attribute(feature, "name", name);
}

/* If the guest's physical address width would come from its host, sets it to the width that all nodes
 * support: "phys-bits" in `cluster_flags`. */
static bool set_common_address_bits(xmlNode *cpu, const char *cluster_flags)
{
    xmlNode *address = xml_child(cpu, "maxphysaddr", true);
    AUTO_XPATH xmlXPathObject *found = xpath_evaluate(cpu->doc, "/domain/cpu" CPU_WITH_HOST_ADDRESS_BITS);
    AUTO_XML_TEXT xmlChar *limit = address != NULL ? xmlGetNoNsProp(address, X("limit")) : NULL;
    char bits[OFFER_SIZE];

    if (found == NULL) {
        return false;
    }
    if (!xmlXPathCastToBoolean(found) || !offers_next_value_for_key(&cluster_flags, "phys-bits", bits)) {
        return true;
    }
    if (limit != NULL && strtoul((const char *)limit, NULL, 10) < strtoul(bits, NULL, 10)) {
        return true; /* the definition's own limit already fits every node */
    }
    address = ensure_child(cpu, "maxphysaddr");
    (void)xmlUnsetProp(address, X("limit"));
    return set_attribute(address, "mode", "emulate") && set_attribute(address, "bits", bits);
}

/* Removes the <cpu> settings that libvirt accepts only with host-passthrough, and the vendor of the CPU
 * model that is being replaced. */
static void remove_old_cpu_mode_settings(xmlNode *cpu)
{
    xmlNode *cache = xml_child(cpu, "cache", true);
    xmlNode *vendor = xml_child(cpu, "vendor", true);

    (void)xmlUnsetProp(cpu, X("migratable"));
    if (has_attribute(cache, "mode", "passthrough")) {
        xml_remove_element(cache);
    }
    if (vendor != NULL) {
        xml_remove_element(vendor);
    }
}

/* Sets the CPU model. Also sets check='partial', so that a host refuses to start the VM if it lacks a
 * feature that the definition requires. */
static bool set_cpu_model(xmlNode *cpu, const char *model)
{
    xmlNode *element = ensure_child(cpu, "model");

    if (!set_attribute(element, "fallback", "forbid")) {
        return false;
    }
    xmlNodeSetContent(element, NULL);
    xmlNodeAddContent(element, X(model));
    return set_attribute(cpu, "mode", "custom") && set_attribute(cpu, "match", "exact") &&
           set_attribute(cpu, "check", "partial");
}

/* Disables the CPU model's features that this host lacks. libvirt's definition of a model can have
 * features that QEMU's lacks, such as svm in qemu64 and mpx in Icelake-Server. libvirt's CPU check would
 * then refuse a model that QEMU reports as usable. */
static bool disable_model_features_host_lacks(xmlNode *cpu, const struct cpu_words *model_features,
                                              const struct cpu *host)
{
    for (size_t i = 0; i < model_features->count; i++) {
        if (!cpu_words_contains(&host->features, model_features->word[i]) &&
            !add_cpu_feature_if_absent(cpu, "disable", model_features->word[i])) {
            return false;
        }
    }
    return true;
}

/* Requires the CPU vulnerability mitigation flags that `cluster_flags` lists for the cluster. Skips those
 * that this host lacks, so that the VM can also start on a node that was not counted when the list was
 * computed. */
static bool require_mitigation_features(xmlNode *cpu, const char *cluster_flags, const struct cpu *host)
{
    char flag[64];

    for (int len = 0; sscanf(cluster_flags, " %63s%n", flag, &len) == 1; cluster_flags += len) {
        if (cpu_words_contains(&host->features, flag) && !add_cpu_feature_if_absent(cpu, "require", flag)) {
            return false;
        }
    }
    return true;
}

int cpu_use_cluster_model(virConnectPtr conn, struct domain *d, const char *model, const char *cluster_flags)
{
    CLEANUP(cpu_fini) struct cpu host = {.phys_bits = 0};
    CLEANUP(cpu_words_fini) struct cpu_words of_model = {.count = 0};
    xmlNode *cpu = ensure_child(xmlDocGetRootElement(d->tree), "cpu");
    bool is_kvm = strcmp(d->type, "kvm") == 0;

    if (cpu == NULL || (is_kvm && !set_common_address_bits(cpu, cluster_flags))) {
        return RC_NO_MEMORY;
    }
    remove_old_cpu_mode_settings(cpu);
    if (cpu_read_host(conn, d->type, &host)) {
        cpu_add_model_features(conn, d->type, model, &of_model);
    }
    if (!set_cpu_model(cpu, model) || !disable_model_features_host_lacks(cpu, &of_model, &host) ||
        !require_mitigation_features(cpu, cluster_flags, &host)) {
        return RC_NO_MEMORY;
    }
    return domain_renew(d);
}
