/*
 * processors.c - which features this host's QEMU can offer to guests, which CPU models it has for them, and
 * which features the VMs in `vms` use. It prints lists of words, a few at a time, and then whose they are.
 * It also prints the host's offers (domain/features.h), and each VM's machine type.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/agent_protocol.h"
#include "domain/machine.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/offers.h"

#define WORDS_MAX 1024
#define LINE_SIZE 800 /* clusterd cuts longer lines */
#define SPARE_MS  300
#define MODELS    "/domainCapabilities/cpu/mode[@name='custom']/model[@usable='yes']"

struct words {
    char *v[WORDS_MAX]; /* owned */
    size_t n;
};

static void add(const char *text, void *ctx)
{
    struct words *w = ctx;

    if (w->n < WORDS_MAX && (w->v[w->n] = strdup(text)) != NULL) {
        w->n++;
    }
}

static void clear(struct words *w)
{
    while (w->n > 0) {
        free(w->v[--w->n]);
    }
}

static int by_name(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void print(const char *key, struct words *w)
{
    size_t len = 0;

    qsort(w->v, w->n, sizeof *w->v, by_name);
    for (size_t i = 0; i < w->n; i++) {
        if (len == 0) {
            len = (size_t)printf("%s:", key);
        }
        len += (size_t)printf(" %s", w->v[i]);
        if (len > LINE_SIZE || i + 1 == w->n) {
            (void)putchar('\n');
            len = 0;
        }
    }
}

/* ---- the host ---- */

static void take(const char *text, void *ctx)
{
    (void)snprintf(ctx, 32, "%s", text);
}

static void print_models(virConnectPtr conn, const char *capabilities)
{
    static struct words names, models, features;
    char type[32] = "", vendor[32] = "", path[256];

    cpu_find(capabilities, "/domainCapabilities/domain", take, type);
    cpu_find(capabilities, "/domainCapabilities/cpu/mode[@name='host-model']/vendor", take, vendor);
    /* A guest of one vendor's processor does not go to another's, whatever QEMU could make it believe.
     * Without KVM QEMU 7.2 loses those of AMD that move. */
    (void)snprintf(path, sizeof path, MODELS "[not(@vendor='AMD')]");
    if (strcmp(type, "kvm") == 0) {
        (void)snprintf(path, sizeof path, MODELS "[not(@vendor) or @vendor='unknown' or @vendor='%s']",
                       vendor);
    }
    cpu_find(capabilities, path, add, &names);
    for (size_t i = 0; i < names.n; i++) {
        char cpu[256], model[128];

        (void)snprintf(cpu, sizeof cpu, "<cpu mode='custom' match='exact'><model>%s</model></cpu>",
                       names.v[i]);
        cpu_features(conn, NULL, cpu, add, &features);
        (void)snprintf(model, sizeof model, "%s=%zu", names.v[i], features.n);
        if (features.n > 0) {
            add(model, &models);
        }
        clear(&features);
    }
    print("models", &models);
    clear(&models);
    clear(&names);
}

static void print_host(virConnectPtr conn, const char *capabilities)
{
    static struct words features;
    AUTO_FREE char *cpu = cpu_of_host(capabilities);

    if (cpu != NULL) {
        cpu_features(conn, NULL, cpu, add, &features);
    }
    if (features.n > 0) { /* else libvirt knows too little of such processors */
        print("features", &features);
        print_models(conn, capabilities);
        (void)puts("host: yes");
    }
    (void)puts("end: yes");
    clear(&features);
}

/* offers: gets the same words as one string. */
static void print_offers(virConnectPtr conn, struct buf *offers)
{
    static struct words words;
    AUTO_FREE char *capabilities = virConnectGetCapabilities(conn);
    char *copy, *rest = NULL;

    if (capabilities != NULL) {
        offers_collect(capabilities, "", offers);
    }
    buf_u8(offers, 0);
    copy = offers->failed ? NULL : strdup((const char *)offers->data);
    for (char *word = copy != NULL ? strtok_r(copy, " ", &rest) : NULL; word != NULL;
         word = strtok_r(NULL, " ", &rest)) {
        add(word, &words);
    }
    free(copy);
    print("offers", &words);
    (void)puts("end: yes");
    clear(&words);
}

/* ---- VMs ---- */

static void print_machine(const char *uuid, const char *xml, const char *offers)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    char type[OFFER_SIZE];

    if (domain_load(xml, strlen(xml), "the running VM's XML", &d, NULL) == RC_OK) {
        machine_of(d.tree, type);
        printf("machine: %s %s\n", uuid,
               type[0] != '\0' && offers_list_machines_of(offers, &d) ? type : MACHINE_UNCHECKED);
    }
}

static char *part_of(const char *xml, const char *begin, const char *end)
{
    const char *from = strstr(xml, begin), *to = from != NULL ? strstr(from, end) : NULL;

    return to != NULL ? strndup(from, (size_t)(to - from) + strlen(end)) : NULL;
}

/* One that runs otherwise than this host's VMs do, as without KVM, has nothing to compare. */
static void print_vm(virConnectPtr conn, const char *uuid, const char *capabilities, const char *offers)
{
    static struct words features;
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(conn, uuid);
    AUTO_FREE char *xml = dom != NULL ? virDomainGetXMLDesc(dom, 0) : NULL;
    char type[32] = "", own[32] = "", mode[32] = "";
    char *cpu = NULL;

    if (xml != NULL) {
        print_machine(uuid, xml, offers);
        cpu_find(capabilities, "/domainCapabilities/domain", take, type);
        cpu_find(xml, "/domain/@type", take, own);
        cpu_find(xml, "/domain/cpu/@mode", take, mode);
    }
    if (xml != NULL && strcmp(type, own) == 0) {
        cpu = strcmp(mode, "custom") == 0 ? part_of(xml, "<cpu ", "</cpu>") : cpu_of_host(capabilities);
    }
    if (cpu != NULL && mode[0] != '\0') {
        cpu_features(conn, NULL, cpu, add, &features);
    }
    if (features.n > 0) {
        print("features", &features);
        printf("vm: %s\nend: yes\n", uuid);
    }
    clear(&features);
    free(cpu);
}

static int ask(void)
{
    const char *at = ocf_get("vms");
    char word[QEMU_UUID_SIZE], uuid[QEMU_UUID_SIZE], *capabilities;
    CLEANUP(buf_fini) struct buf offers = BUF_INIT;
    virConnectPtr conn;
    struct err e = ERR_INIT;

    if (virt_open(ocf_get("hypervisor"), false, &conn, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    print_offers(conn, &offers);
    capabilities = virConnectGetDomainCapabilities(conn, NULL, NULL, NULL, NULL, 0);
    if (capabilities == NULL) { /* closing the connection resets libvirt's last error */
        int rc =
            ocf_fail(OCF_ERR_GENERIC, "cannot get this host's CPU capabilities from libvirt: %s", virt_why());

        (void)virConnectClose(conn);
        return rc;
    }
    print_host(conn, capabilities);
    for (int n = 0; sscanf(at, " %36s%n", word, &n) == 1; at += n) {
        if (qemu_uuid(word, uuid)) {
            print_vm(conn, uuid, capabilities, offers.failed ? "" : (const char *)offers.data);
        }
    }
    (void)virConnectClose(conn);
    free(capabilities);
    return OCF_SUCCESS;
}

static int run_processors(struct action *a)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = bounded_ask(ask, ocf_left_ms() - SPARE_MS, &b);

    (void)a;
    (void)fwrite(b.data, 1, b.len, stdout);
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
    .run = run_processors,
};
