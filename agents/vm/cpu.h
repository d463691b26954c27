/*
 * cpu.h - the CPU features that a host offers to guests and that a guest uses, by libvirt's names
 * (REQ-L9).
 *
 * libvirt expands each CPU model into its features, but this module compares the sets. libvirt's own
 * comparison is wrong for a running guest: it ignores host-passthrough, and it rejects an EPYC guest even
 * on the host that runs it (see cpu_read_guest()).
 */
#ifndef CLUSTERD_AGENTS_CPU_H
#define CLUSTERD_AGENTS_CPU_H

#include <libvirt/libvirt.h>

#include "common/cleanup.h"
#include "domain/domain.h"

#define CPU_WORDS_MAX     1024
#define CPU_PHYS_BITS     "phys-bits="
#define CPU_USABLE_MODELS "/domainCapabilities/cpu/mode[@name='custom']/model[@usable='yes']"
/* An XPath predicate that matches a <cpu> whose physical address width comes from the host. That includes
 * host-passthrough, unless the definition sets a width. */
#define CPU_WITH_HOST_ADDRESS_BITS                                                                           \
    "[maxphysaddr/@mode='passthrough' or "                                                                   \
    "(not(maxphysaddr/@mode) and (@mode='host-passthrough' or @mode='maximum'))]"

/* A set of names. Initialize it with zeros. */
struct cpu_words {
    char *word[CPU_WORDS_MAX]; /* owned */
    size_t count;
};

/* `words` is a struct cpu_words, so that this function can be a callback of cpu_for_each_xpath_match(). */
void cpu_words_add(const char *word, void *words);
bool cpu_words_contains(const struct cpu_words *words, const char *word);
void cpu_words_fini(struct cpu_words *words);

/* A host's or a guest's CPU. Initialize it with zeros. */
struct cpu {
    struct cpu_words features;
    /* The number of physical address bits, or 0 if unknown. It is also 0 for a guest whose address bits do
     * not depend on its host. */
    unsigned phys_bits;
    bool from_host; /* a guest whose features or address width depend on the host that it is on */
};

void cpu_fini(struct cpu *cpu);

/* Calls `each` with the text of every element or attribute that the XPath selects. */
void cpu_for_each_xpath_match(const char *xml, const char *path, void (*each)(const char *text, void *ctx),
                              void *ctx);
/* Copies the text that the XPath selects; "" if it selects nothing. */
void cpu_get_xpath_text(const char *xml, const char *xpath, char *out, size_t size);
/* Calls `each` with every feature of a <cpu> element, including those of its model. `domain_type` is the
 * domain type, or NULL for libvirt's default. */
void cpu_for_each_required_feature(virConnectPtr conn, const char *domain_type, const char *cpu_xml,
                                   void (*each)(const char *text, void *ctx), void *ctx);
/* Adds the features of the named CPU model to `out`. `domain_type` is as for cpu_for_each_required_feature().
 */
void cpu_add_model_features(virConnectPtr conn, const char *domain_type, const char *model,
                            struct cpu_words *out);

/* Reads the CPU features that the host offers to domains of this type (NULL: the default). Returns false
 * if libvirt does not report them. */
bool cpu_read_host(virConnectPtr conn, const char *domain_type, struct cpu *host);
/* Like cpu_read_host(), from XML that the caller has already fetched from libvirt: the domain capabilities
 * in `domain_caps_xml`, and the host capabilities (or NULL) in `host_caps_xml`. */
bool cpu_parse_host(virConnectPtr conn, const char *domain_type, const char *domain_caps_xml,
                    const char *host_caps_xml, struct cpu *host);
/* Reads the CPU features that a running guest sees. `live` is its live XML, and `host` the CPU of the host
 * that it runs on. Returns false if libvirt does not report them. */
bool cpu_read_guest(virConnectPtr conn, const struct domain *live, const struct cpu *host, struct cpu *guest);
/* Lists what the guest needs and the host lacks, separated by commas. False if nothing is missing. */
bool cpu_list_missing_features(const struct cpu *guest, const struct cpu *host, char *out, size_t size);
/* Checks that this host has the guest's CPU features. `guest_features` lists them, separated by spaces, as
 * the action `processors` reports them. Returns RC_REFUSED if any is missing. Returns RC_OK otherwise, and
 * also if libvirt does not report the host's features. */
int cpu_check_host_has_features(virConnectPtr conn, const char *guest_features, struct err *e);
/* Whether libvirt refuses a start if CPU features are missing. Otherwise QEMU omits them. */
bool cpu_is_checked_at_start(const struct domain *d);
/* True if this host lacks CPU features that the definition needs for a cold start. Lists them in
 * `missing_features`, separated by commas. */
bool cpu_prevents_start(virConnectPtr conn, const struct domain *d, char *missing_features, size_t size);

#endif
