/*
 * cpu.h - the CPU features that a host offers to guests and that a guest uses, by libvirt's names (REQ-L9).
 *
 * libvirt expands each CPU model into its features. The sets are compared here, because libvirt's comparison
 * cannot answer for a running guest: it ignores host-passthrough, and it rejects an EPYC guest on the guest's
 * own host (see cpu_read_guest()).
 */
#ifndef CLUSTERD_AGENTS_CPU_H
#define CLUSTERD_AGENTS_CPU_H

#include <libvirt/libvirt.h>

#include "common/cleanup.h"
#include "domain/domain.h"

#define CPU_WORDS_MAX     1024
#define CPU_PHYS_BITS     "phys-bits="
#define CPU_USABLE_MODELS "/domainCapabilities/cpu/mode[@name='custom']/model[@usable='yes']"
/* XPath predicate on <cpu>. QEMU gives a host-passthrough guest its host's address bits, unless the
 * definition sets a number. */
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
bool cpu_words_have(const struct cpu_words *words, const char *word);
void cpu_words_fini(struct cpu_words *words);

/* A host's or a guest's CPU. Initialize it with zeros. */
struct cpu {
    struct cpu_words features;
    /* The number of physical address bits, or 0 if unknown. It is also 0 for a guest whose address bits do
     * not depend on its host. */
    unsigned phys_bits;
    bool from_host; /* the guest takes its features or address bits from each host that it moves to */
};

void cpu_fini(struct cpu *cpu);

/* Calls `each` with the text of every element or attribute that the XPath selects. */
void cpu_for_each_xpath_match(const char *xml, const char *path, void (*each)(const char *text, void *ctx),
                              void *ctx);
/* Copies the text that the XPath selects; "" if it selects nothing. */
void cpu_get_xpath_text(const char *xml, const char *path, char *out, size_t size);
/* Calls `each` with every feature of a <cpu> element, including those of its model. `type` is the domain
 * type, or NULL for libvirt's default. */
void cpu_for_each_required_feature(virConnectPtr conn, const char *type, const char *cpu,
                                   void (*each)(const char *text, void *ctx), void *ctx);
/* Adds the features of the named CPU model to `out`. `type` is as for cpu_for_each_required_feature(). */
void cpu_add_model_features(virConnectPtr conn, const char *type, const char *model, struct cpu_words *out);

/* Reads what the host offers to domains of this type (NULL: the default). False if libvirt does not say. */
bool cpu_read_host(virConnectPtr conn, const char *type, struct cpu *host);
/* The same, for a caller that already has libvirt's domain capabilities and capabilities (may be NULL). */
bool cpu_parse_host(virConnectPtr conn, const char *type, const char *for_domains, const char *capabilities,
                    struct cpu *host);
/* Reads what a running guest can see. `live` is its live XML, and `host` the CPU of the host that it runs
 * on. False if libvirt does not say. */
bool cpu_read_guest(virConnectPtr conn, const struct domain *live, const struct cpu *host, struct cpu *guest);
/* Lists what the guest needs and the host lacks, separated by commas. False if nothing is missing. */
bool cpu_list_missing_features(const struct cpu *guest, const struct cpu *host, char *out, size_t size);
/* Compares a guest's CPU, as the words that the action `processors` has reported, with this host's. Returns
 * RC_OK, also if libvirt does not say, or RC_REFUSED. */
int cpu_check_host_has_features(virConnectPtr conn, const char *words, struct err *e);
/* Like cpu_list_missing_features(), for a cold start of the definition on this host. */
bool cpu_prevents_start(virConnectPtr conn, const struct domain *d, char *out, size_t size);

#endif
