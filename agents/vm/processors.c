/*
 * processors.c - the action `processors`: reports this host's CPU features, CPU models and other hardware
 * and QEMU features (domain/features.h), and the CPU features and machine type of each VM in the parameter
 * `vms`.
 *
 * A list of CPU features can span several lines. It is followed by a "host:" or "vm:" line that says whose
 * it is, and then by an "end:" line.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/agent_protocol.h"
#include "domain/machine.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/offers.h"

#define LINE_SIZE 800 /* clusterd cuts longer lines */
#define MODELS    CPU_USABLE_MODELS "[not(@deprecated='yes')]"

struct host {
    virConnectPtr conn;
    char *capabilities; /* owned */
    char *for_domains;  /* owned; the domain capabilities */
    char type[32];      /* the default domain type */
    struct cpu cpu;
    struct buf offers;
};

static int compare_words(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Prints the words on one or more "KEY: WORD…" lines. Sorts them, because clusterd's core expects that. */
static void print_sorted_words(const char *key, struct cpu_words *words)
{
    size_t len = 0;

    qsort(words->word, words->count, sizeof *words->word, compare_words);
    for (size_t i = 0; i < words->count; i++) {
        if (len == 0) {
            len = (size_t)printf("%s:", key);
        }
        len += (size_t)printf(" %s", words->word[i]);
        if (len > LINE_SIZE || i + 1 == words->count) {
            (void)putchar('\n');
            len = 0;
        }
    }
}

static void print_cpu_features(const struct cpu *cpu)
{
    CLEANUP(cpu_words_fini) struct cpu_words words = {.count = 0};
    char bits[32];

    for (size_t i = 0; i < cpu->features.count; i++) {
        cpu_words_add(cpu->features.word[i], &words);
    }
    if (cpu->phys_bits != 0) {
        (void)snprintf(bits, sizeof bits, CPU_PHYS_BITS "%u", cpu->phys_bits);
        cpu_words_add(bits, &words);
    }
    print_sorted_words("features", &words);
}

/* ---- the host ---- */

/* Lists the CPU models that this host can run. With KVM, another vendor's models are left out, even if
 * QEMU could imitate them. Without KVM, AMD's are left out, because such guests do not survive a migration
 * with QEMU 7.2. */
static void list_usable_models(const struct host *host, struct cpu_words *names)
{
    char vendor[32], path[256];

    if (strcmp(host->type, "kvm") != 0) {
        cpu_for_each_xpath_match(host->for_domains, MODELS "[not(@vendor='AMD')]", cpu_words_add, names);
        return;
    }
    cpu_get_xpath_text(host->for_domains, "/domainCapabilities/cpu/mode[@name='host-model']/vendor", vendor,
                       sizeof vendor);
    (void)snprintf(path, sizeof path, MODELS "[not(@vendor) or @vendor='unknown' or @vendor='%s']", vendor);
    cpu_for_each_xpath_match(host->for_domains, path, cpu_words_add, names);
}

static void print_usable_cpu_models(const struct host *host)
{
    CLEANUP(cpu_words_fini) struct cpu_words names = {.count = 0};
    CLEANUP(cpu_words_fini) struct cpu_words models = {.count = 0};

    list_usable_models(host, &names);
    for (size_t i = 0; i < names.count; i++) {
        CLEANUP(cpu_words_fini) struct cpu_words features = {.count = 0};
        char model[128];

        cpu_add_model_features(host->conn, NULL, names.word[i], &features);
        (void)snprintf(model, sizeof model, "%s=%zu", names.word[i], features.count);
        if (features.count > 0) {
            cpu_words_add(model, &models);
        }
    }
    print_sorted_words("models", &models);
}

static void print_host_cpu_and_models(struct host *host)
{
    char uuid[QEMU_UUID_SIZE] = "";

    if (host->capabilities != NULL) {
        cpu_get_xpath_text(host->capabilities, "/capabilities/host/uuid", uuid, sizeof uuid);
    }
    cpu_get_xpath_text(host->for_domains, "/domainCapabilities/domain", host->type, sizeof host->type);
    if (cpu_parse_host(host->conn, NULL, host->for_domains, host->capabilities, &host->cpu)) {
        print_cpu_features(&host->cpu);
        print_usable_cpu_models(host);
        printf("host: %s\n", uuid[0] != '\0' ? uuid : "unknown");
    }
    (void)puts("end: yes");
}

#define ITCO_VERSION 9001000 /* libvirt 9.1 */

/* Prints this host's hardware and QEMU features as "key=value" words. Also stores them in host->offers, as
 * one string. */
static void print_host_capabilities(struct host *host)
{
    CLEANUP(cpu_words_fini) struct cpu_words words = {.count = 0};
    char word[OFFER_SIZE];
    unsigned long version;
    const char *at;

    host->capabilities = virConnectGetCapabilities(host->conn);
    if (host->capabilities != NULL) {
        offers_collect_host_features(host->capabilities, "", &host->offers);
    }
    if (host->capabilities != NULL && virConnectGetLibVersion(host->conn, &version) == 0 &&
        version < ITCO_VERSION) {
        buf_raw(&host->offers, "itco=no ", strlen("itco=no "));
    }
    buf_u8(&host->offers, 0);
    at = host->offers.failed ? "" : (const char *)host->offers.data;
    for (int len = 0; sscanf(at, " %255s%n", word, &len) == 1; at += len) {
        cpu_words_add(word, &words);
    }
    print_sorted_words("offers", &words);
    (void)puts("end: yes");
}

/* ---- VMs ---- */

static void print_vm_machine_type(const struct host *host, const char *uuid, const struct domain *live)
{
    const char *offers = host->offers.failed ? "" : (const char *)host->offers.data;
    char type[OFFER_SIZE];

    machine_get_type_from_xml(live->tree, type);
    printf("machine: %s %s\n", uuid,
           type[0] != '\0' && offers_machine_list_applies_to_domain(offers, live) ? type : MACHINE_UNCHECKED);
}

/* Prints a running VM's machine type and CPU features. An emulated guest on a KVM host does not use the
 * host's CPU features, so its list is empty. */
static void print_vm_machine_and_cpu(const struct host *host, const char *uuid)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    CLEANUP(cpu_fini) struct cpu guest = {.phys_bits = 0};
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(host->conn, uuid);
    AUTO_FREE char *xml = dom != NULL ? virDomainGetXMLDesc(dom, 0) : NULL;

    if (xml == NULL || domain_load(xml, strlen(xml), "the running VM's XML", &live, NULL) != RC_OK) {
        return;
    }
    print_vm_machine_type(host, uuid, &live);
    if (strcmp(host->type, live.type) == 0 && !cpu_read_guest(host->conn, &live, &host->cpu, &guest)) {
        return;
    }
    print_cpu_features(&guest);
    if (guest.from_host) {
        (void)puts("host_cpu: yes");
    }
    printf("vm: %s\nend: yes\n", uuid);
}

static void host_fini(struct host *host)
{
    if (host->conn != NULL) {
        (void)virConnectClose(host->conn);
    }
    free(host->capabilities);
    free(host->for_domains);
    cpu_fini(&host->cpu);
    buf_fini(&host->offers);
}

static int print_host_and_vm_cpu_report(void)
{
    CLEANUP(host_fini) struct host host = {.offers = BUF_INIT};
    const char *at = ocf_get("vms");
    char word[QEMU_UUID_SIZE], uuid[QEMU_UUID_SIZE];
    struct err e = ERR_INIT;

    if (virt_open(ocf_get("hypervisor"), false, &host.conn, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    printf("fingerprint: %s\n", offers_host_fingerprint());
    print_host_capabilities(&host);
    host.for_domains = virConnectGetDomainCapabilities(host.conn, NULL, NULL, NULL, NULL, 0);
    if (host.for_domains == NULL) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot get this host's CPU capabilities from libvirt: %s",
                        virt_why());
    }
    print_host_cpu_and_models(&host);
    for (int n = 0; sscanf(at, " %36s%n", word, &n) == 1; at += n) {
        if (qemu_uuid(word, uuid)) {
            print_vm_machine_and_cpu(&host, uuid);
        }
    }
    return OCF_SUCCESS;
}

static int run_report_cpus_action(struct action *a)
{
    int rc = bounded_print(print_host_and_vm_cpu_report);

    (void)a;
    if (rc >= 0) {
        return rc; /* a child that failed has printed its own reason */
    }
    return ocf_fail(OCF_ERR_GENERIC, "cannot list the CPU features: libvirtd is not responding at '%s'",
                    ocf_get("hypervisor"));
}

const struct action_row action_processors = {
    .name = "processors",
    .timeout_s = 60,
    .description = "lists the CPU features and models that this host can offer to guests, its machine types "
                   "and other features, and the CPU features and machine type of each VM in `vms`.",
    .run = run_report_cpus_action,
};
