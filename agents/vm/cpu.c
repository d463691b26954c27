#include "vm/cpu.h"

#include <libxml/parser.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_read.h"
#include "domain/xpath.h"

#define REQUIRED_FEATURES "/cpu/feature[not(@policy) or @policy='require' or @policy='force']/@name"
#define DISABLED_FEATURES "/cpu/feature[@policy='disable' or @policy='forbid']/@name"

/* ---- sets of names ---- */

bool cpu_words_contains(const struct cpu_words *words, const char *word)
{
    for (size_t i = 0; i < words->count; i++) {
        if (strcmp(words->word[i], word) == 0) {
            return true;
        }
    }
    return false;
}

void cpu_words_add(const char *word, void *words)
{
    struct cpu_words *set = words;

    if (set->count == CPU_WORDS_MAX || cpu_words_contains(set, word)) {
        return;
    }
    set->word[set->count] = strdup(word);
    set->count += set->word[set->count] != NULL;
}

void cpu_words_fini(struct cpu_words *words)
{
    while (words->count > 0) {
        free(words->word[--words->count]);
    }
}

void cpu_fini(struct cpu *cpu)
{
    cpu_words_fini(&cpu->features);
}

/* ---- libvirt's XML ---- */

static xmlDoc *parse_xml(const char *xml)
{
    return xmlReadMemory(xml, (int)strlen(xml), NULL, NULL, XML_PARSE_NONET | XML_PARSE_NOERROR);
}

void cpu_for_each_xpath_match(const char *xml, const char *path, void (*each)(const char *text, void *ctx),
                              void *ctx)
{
    AUTO_XML_DOC xmlDoc *doc = parse_xml(xml);
    AUTO_XPATH xmlXPathObject *found = doc != NULL ? xpath_evaluate(doc, path) : NULL;

    for (int i = 0; found != NULL && found->nodesetval != NULL && i < found->nodesetval->nodeNr; i++) {
        xmlChar *text = xmlNodeGetContent(found->nodesetval->nodeTab[i]);

        if (text != NULL) {
            each((const char *)text, ctx);
        }
        xmlFree(text);
    }
}

struct text_buffer {
    char *text;
    size_t size;
};

static void copy_match_to_buffer(const char *text, void *ctx)
{
    const struct text_buffer *out = ctx;

    (void)snprintf(out->text, out->size, "%s", text);
}

void cpu_get_xpath_text(const char *xml, const char *xpath, char *out, size_t size)
{
    out[0] = '\0';
    cpu_for_each_xpath_match(xml, xpath, copy_match_to_buffer, &(struct text_buffer){out, size});
}

static bool xml_matches_xpath(const char *xml, const char *path)
{
    AUTO_XML_DOC xmlDoc *doc = parse_xml(xml);
    AUTO_XPATH xmlXPathObject *found = doc != NULL ? xpath_evaluate(doc, path) : NULL;

    return found != NULL && xmlXPathCastToBoolean(found);
}

/* Returns 0 if the XPath selects no plausible number of address bits. */
static unsigned read_address_bits(const char *xml, const char *xpath)
{
    char text[8];
    unsigned long bits;

    cpu_get_xpath_text(xml, xpath, text, sizeof text);
    bits = strtoul(text, NULL, 10);
    return bits <= 64 ? (unsigned)bits : 0;
}

void cpu_for_each_required_feature(virConnectPtr conn, const char *domain_type, const char *cpu_xml,
                                   void (*each)(const char *text, void *ctx), void *ctx)
{
    AUTO_FREE char *expanded = virConnectBaselineHypervisorCPU(conn, NULL, NULL, NULL, domain_type, &cpu_xml,
                                                               1, VIR_CONNECT_BASELINE_CPU_EXPAND_FEATURES);

    if (expanded != NULL) {
        cpu_for_each_xpath_match(expanded, REQUIRED_FEATURES, each, ctx);
    }
}

void cpu_add_model_features(virConnectPtr conn, const char *domain_type, const char *model,
                            struct cpu_words *out)
{
    char cpu[256];

    (void)snprintf(cpu, sizeof cpu, "<cpu mode='custom' match='exact'><model>%s</model></cpu>", model);
    cpu_for_each_required_feature(conn, domain_type, cpu, cpu_words_add, out);
}

/* Finds the string `parent_tag` in xml, and after it the text from the string `first_child_tag` up to the
 * string `closing_tag`. Returns that text wrapped in <cpu>…</cpu> (owned by the caller), or NULL if it is not
 * found. */
static char *extract_cpu_element(const char *xml, const char *parent_tag, const char *first_child_tag,
                                 const char *closing_tag)
{
    const char *element = xml != NULL ? strstr(xml, parent_tag) : NULL;
    const char *from = element != NULL ? strstr(element, first_child_tag) : NULL;
    const char *to = element != NULL ? strstr(element, closing_tag) : NULL;
    char *cpu;

    if (from == NULL || to == NULL || from > to) {
        return NULL;
    }
    return asprintf(&cpu, "<cpu>%.*s</cpu>", (int)(to - from), from) >= 0 ? cpu : NULL;
}

/* ---- hosts and guests ---- */

/* NOLINTBEGIN(clang-analyzer-unix.Malloc): the analyzer overlooks that CLEANUP() frees the words. */

/* True if the domain capabilities XML is for KVM. The host's physical address width does not limit
 * emulated guests. */
static bool are_domain_capabilities_for_kvm(const char *domain_caps_xml)
{
    return xml_matches_xpath(domain_caps_xml, "/domainCapabilities/domain[.='kvm']");
}

bool cpu_parse_host(virConnectPtr conn, const char *domain_type, const char *domain_caps_xml,
                    const char *host_caps_xml, struct cpu *host)
{
    AUTO_FREE char *model =
        extract_cpu_element(domain_caps_xml, "<mode name='host-model'", "<model", "</mode>");

    if (model == NULL) {
        return false;
    }
    cpu_for_each_required_feature(conn, domain_type, model, cpu_words_add, &host->features);
    if (host_caps_xml != NULL && are_domain_capabilities_for_kvm(domain_caps_xml)) {
        host->phys_bits = read_address_bits(host_caps_xml, "/capabilities/host/cpu/maxphysaddr/@bits");
    }
    return host->features.count > 0;
}

bool cpu_read_host(virConnectPtr conn, const char *domain_type, struct cpu *host)
{
    AUTO_FREE char *for_domains = virConnectGetDomainCapabilities(conn, NULL, NULL, NULL, domain_type, 0);
    AUTO_FREE char *capabilities = NULL;

    if (for_domains != NULL && are_domain_capabilities_for_kvm(for_domains)) {
        capabilities = virConnectGetCapabilities(conn);
    }
    return cpu_parse_host(conn, domain_type, for_domains, capabilities, host);
}

static bool is_host_passthrough_cpu(const char *cpu_xml)
{
    return xml_matches_xpath(cpu_xml, "/cpu/@mode[.='host-passthrough' or .='maximum']");
}

/* A host-passthrough guest has all of its host's features, except those that its definition disables. QEMU
 * also hides invtsc unless the definition asks for it, because it prevents migration. */
static void add_passthrough_features_to_guest(const char *cpu_xml, const struct cpu *host, struct cpu *guest)
{
    CLEANUP(cpu_words_fini) struct cpu_words hidden = {.count = 0};

    cpu_for_each_xpath_match(cpu_xml, DISABLED_FEATURES, cpu_words_add, &hidden);
    if (!xml_matches_xpath(cpu_xml, "/cpu/@migratable[.='off'] | " REQUIRED_FEATURES "[.='invtsc']")) {
        cpu_words_add("invtsc", &hidden);
    }
    for (size_t i = 0; i < host->features.count; i++) {
        if (!cpu_words_contains(&hidden, host->features.word[i])) {
            cpu_words_add(host->features.word[i], &guest->features);
        }
    }
}

/*
 * Adds to `guest` the features that its live XML enables and that `host` also lists. QEMU enables some
 * features only for a model or a topology (topoext on EPYC, and ht), and no host lists those. Requiring
 * them would prevent migration even to an identical host. libvirt still checks them when the guest
 * arrives.
 */
static void add_enabled_features_known_to_host(virConnectPtr conn, const struct domain *live,
                                               const struct cpu *host, struct cpu *guest)
{
    CLEANUP(cpu_words_fini) struct cpu_words enabled = {.count = 0};

    cpu_for_each_required_feature(conn, live->type, live->cpu_xml, cpu_words_add, &enabled);
    for (size_t i = 0; i < enabled.count; i++) {
        if (cpu_words_contains(&host->features, enabled.word[i])) {
            cpu_words_add(enabled.word[i], &guest->features);
        }
    }
}

bool cpu_read_guest(virConnectPtr conn, const struct domain *live, const struct cpu *host, struct cpu *guest)
{
    if (is_host_passthrough_cpu(live->cpu_xml)) {
        guest->from_host = true;
        add_passthrough_features_to_guest(live->cpu_xml, host, guest);
    } else if (live->cpu[0] != '\0') {
        add_enabled_features_known_to_host(conn, live, host, guest);
    }
    if (xml_matches_xpath(live->cpu_xml, "/cpu" CPU_WITH_HOST_ADDRESS_BITS)) {
        unsigned limit = read_address_bits(live->cpu_xml, "/cpu/maxphysaddr/@limit");

        guest->from_host = true;
        guest->phys_bits = limit != 0 && limit < host->phys_bits ? limit : host->phys_bits;
    }
    return guest->features.count > 0;
}

static void append_to_comma_list(char *out, size_t size, const char *name)
{
    size_t len = strlen(out);

    (void)snprintf(out + len, size - len, "%s%s", len > 0 ? ", " : "", name);
}

bool cpu_list_missing_features(const struct cpu *guest, const struct cpu *host, char *out, size_t size)
{
    out[0] = '\0';
    if (host->phys_bits != 0 && guest->phys_bits > host->phys_bits) {
        (void)snprintf(out, size, "%u physical address bits", guest->phys_bits);
    }
    for (size_t i = 0; i < guest->features.count; i++) {
        if (!cpu_words_contains(&host->features, guest->features.word[i])) {
            append_to_comma_list(out, size, guest->features.word[i]);
        }
    }
    return out[0] != '\0';
}

int cpu_check_host_has_features(virConnectPtr conn, const char *guest_features, struct err *e)
{
    CLEANUP(cpu_fini) struct cpu host = {.phys_bits = 0};
    CLEANUP(cpu_fini) struct cpu guest = {.phys_bits = 0};
    char word[64], missing[160];

    for (int len = 0; sscanf(guest_features, " %63s%n", word, &len) == 1; guest_features += len) {
        if (strncmp(word, CPU_PHYS_BITS, strlen(CPU_PHYS_BITS)) == 0) {
            guest.phys_bits = (unsigned)strtoul(word + strlen(CPU_PHYS_BITS), NULL, 10);
        } else {
            cpu_words_add(word, &guest.features);
        }
    }
    if (guest.features.count == 0 || !cpu_read_host(conn, NULL, &host) ||
        !cpu_list_missing_features(&guest, &host, missing, sizeof missing)) {
        return RC_OK;
    }
    return err_set(e, RC_REFUSED, "the node's CPU lacks features that the VM uses: %s", missing);
}

/* If <cpu> has no `check` attribute, libvirt checks CPU compatibility only for KVM domains. */
bool cpu_is_checked_at_start(const struct domain *d)
{
    if (xml_matches_xpath(d->cpu_xml, "/cpu/@check")) {
        return !xml_matches_xpath(d->cpu_xml, "/cpu/@check[.='none']");
    }
    return strcmp(d->type, "kvm") == 0;
}

static bool is_cpu_model_usable_on_host(virConnectPtr conn, const struct domain *d)
{
    CLEANUP(cpu_words_fini) struct cpu_words usable = {.count = 0};
    AUTO_FREE char *capabilities = virConnectGetDomainCapabilities(conn, NULL, NULL, NULL, d->type, 0);

    if (capabilities != NULL) {
        cpu_for_each_xpath_match(capabilities, CPU_USABLE_MODELS, cpu_words_add, &usable);
    }
    return cpu_words_contains(&usable, d->cpu);
}

/*
 * Compares the feature sets itself. libvirt's CPU comparison calls reject some guests that would start
 * with all their features, because libvirt defines CPU models differently from QEMU.
 *
 * To match a real start, two more sets count as available. One is the features of the physical CPU, such
 * as EPYC's `monitor`. The other, if libvirt does not check the CPU, is the features of the guest's model
 * if QEMU calls it usable, such as qemu64 (with svm) on Intel.
 */
bool cpu_prevents_start(virConnectPtr conn, const struct domain *d, char *missing_features, size_t size)
{
    CLEANUP(cpu_fini) struct cpu host = {.phys_bits = 0};
    CLEANUP(cpu_fini) struct cpu guest = {.phys_bits = 0};
    AUTO_FREE char *capabilities = NULL;
    AUTO_FREE char *physical = NULL;

    if (d->cpu[0] == '\0' || !cpu_read_host(conn, d->type, &host)) {
        return false;
    }
    if (!cpu_is_checked_at_start(d) && is_cpu_model_usable_on_host(conn, d)) {
        cpu_add_model_features(conn, d->type, d->cpu, &host.features);
    }
    capabilities = virConnectGetCapabilities(conn);
    physical = extract_cpu_element(capabilities, "<cpu>", "<arch", "</cpu>");
    if (physical != NULL && strcmp(d->type, "kvm") == 0) {
        cpu_for_each_required_feature(conn, d->type, physical, cpu_words_add, &host.features);
    }
    cpu_for_each_required_feature(conn, d->type, d->cpu_xml, cpu_words_add, &guest.features);
    return cpu_list_missing_features(&guest, &host, missing_features, size);
}

/* NOLINTEND(clang-analyzer-unix.Malloc) */
