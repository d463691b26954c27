/*
 * features.h - the hardware and QEMU features that a domain needs, and whether a host offers them.
 *
 * A host's offers are words KEY=VALUE, separated by spaces. The agent action `processors` prints them.
 *
 *   arch=x86_64             the host's own architecture
 *   guest=x86_64/kvm        an architecture and a domain type that it can run
 *   emulator=/usr/bin/kvm   one of EMULATOR_LINKS that exists
 *   machine=pc-q35-7.2      a machine type or alias of its own architecture
 *   cpus=0-7                the CPUs that are online
 *   cpuset=0-15             the CPU numbers that its cgroups accept
 *   numa=0-1                its NUMA nodes
 *   hugepages=2048/512      a page size in KiB, and how many such pages it can provide
 *   itco=no                 its libvirt refuses the watchdog model itco
 *   phys-bits=46            its CPU's physical address bits
 *   fixed-tsc=2400000000    its TSC frequency in Hz, if its CPU cannot scale the TSC for guests
 *
 * A feature whose key is absent is unknown, and never counts as missing.
 */
#ifndef CLUSTERD_DOMAIN_FEATURES_H
#define CLUSTERD_DOMAIN_FEATURES_H

#include "domain/domain.h"

/* Paths of the host's QEMU binary that exist on only some distributions. */
#define EMULATOR_LINKS "/usr/bin/kvm", "/usr/bin/qemu-kvm", "/usr/libexec/qemu-kvm"

#define OFFER_SIZE 256 /* buffer size for the VALUE of one offer */

enum feature {
    FEATURE_ARCH,
    FEATURE_KVM,
    FEATURE_EMULATOR,
    FEATURE_MACHINE,
    FEATURE_CPUS,
    FEATURE_NUMA,
    FEATURE_HUGEPAGES,
    FEATURE_PHYS_BITS,
    FEATURE_TSC,
    FEATURES
};

struct missing_feature {
    char what[128];   /* "machine type 'pc-q35-10.0'" */
    char remedy[224]; /* advice for the operator, ending in a clusterctl command for this VM */
};

/* Returns true, and fills out, if the domain needs this feature and the host is known not to offer it. */
bool feature_is_missing(const struct domain *d, enum feature f, const char *offers,
                        struct missing_feature *out);
/* Writes the first missing feature and its remedy to why. Returns false if nothing is missing. */
bool features_describe_first_missing(const struct domain *d, const char *offers, char *why, size_t size);

/* Returns true if the machine types in the offers are valid for this domain: the host has listed some, and
 * the domain uses the distribution's QEMU and the host's architecture. */
bool offers_machine_list_applies_to_domain(const char *offers, const struct domain *d);
/* Returns true if the offers contain key=value. A NULL value matches any value. */
bool offers_contain_key_value(const char *offers, const char *key, const char *value);
/* Copies the key's next value from the offers text at *cursor, and advances *cursor past it. Returns false if
 * there are no more values. */
bool offers_next_value_for_key(const char **cursor, const char *key, char value[OFFER_SIZE]);

#endif
