/*
 * judge_domain ROOT FILE prints each objection of `vm add` and of the host checks to a domain XML, for
 * tests/agents/domain-schema. ROOT is the root directory of a fake host.
 *
 * libvirt is its test driver. That has no secrets, network filters or CPU, so this program answers for them:
 * all are missing, as is a CPU feature or model with "absent" in its name.
 */
#include <stdio.h>
#include <string.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/virt.h"
#include "common/rc.h"
#include "domain/features.h"
#include "domain/needs.h"
#include "vm/host_checks.h"
#include "vm/host_dependencies.h"
#include "vm/start_forecast.h"

#define OFFERS                                                                                               \
    "arch=x86_64 guest=x86_64/kvm guest=x86_64/qemu machine=pc cpus=0-1 cpuset=0-1 numa=0 hugepages=2048/0 " \
    "phys-bits=39 fixed-tsc=1000000000"

static int lookup_error;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker defines these names. */
int __real_virGetLastErrorCode(void);
int __wrap_virGetLastErrorCode(void);
bool __wrap_cpu_prevents_start(virConnectPtr conn, const struct domain *d, char *missing, size_t size);
const char *firmware_why_host_cannot_run_tpm(const struct domain *d);

int __wrap_virGetLastErrorCode(void)
{
    int code = lookup_error != 0 ? lookup_error : __real_virGetLastErrorCode();

    lookup_error = 0;
    return code;
}

bool __wrap_cpu_prevents_start(virConnectPtr conn, const struct domain *d, char *missing, size_t size)
{
    (void)conn;
    (void)snprintf(missing, size, "absent");
    return strstr(d->cpu_xml, "absent") != NULL;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

const char *firmware_why_host_cannot_run_tpm(const struct domain *d)
{
    (void)d;
    return NULL;
}

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters,readability-inconsistent-declaration-parameter-name) */
virSecretPtr virSecretLookupByUUIDString(virConnectPtr conn, const char *uuid)
{
    lookup_error = VIR_ERR_NO_SECRET;
    return NULL;
}

virSecretPtr virSecretLookupByUsage(virConnectPtr conn, int type, const char *usage)
{
    return virSecretLookupByUUIDString(conn, usage);
}

virNWFilterPtr virNWFilterLookupByName(virConnectPtr conn, const char *name)
{
    lookup_error = VIR_ERR_NO_NWFILTER;
    return NULL;
}

char *virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulator, const char *arch,
                                      const char *machine, const char *type, unsigned flags)
{
    return strdup("<domainCapabilities/>");
}
/* NOLINTEND(misc-unused-parameters,readability-inconsistent-declaration-parameter-name) */

static void print_unless_empty(const char *key, const char *text)
{
    if (text[0] != '\0') {
        ocf_say("%s: %s", key, text);
    }
}

static void print_refusals(const struct buf *xml)
{
    const struct admission in = {.volume_dir = "/volumes"};
    static struct domain_vm vm;
    static struct errs all;

    (void)domain_admit(&vm, (const char *)xml->data, xml->len, &in, &all);
    (void)domain_check_devices(&vm.domain, &all);
    for (unsigned i = 0; i < all.n; i++) {
        print_unless_empty("refused", all.v[i].msg);
    }
    domain_vm_fini(&vm);
}

static int print_failed_checks(const struct domain *d, const char *root, struct err *e)
{
    static const char *const keys[] = {
        [HOST_EXCLUDED] = "lacks", [HOST_UNFIT] = "unfit", [HOST_DEGRADED] = "degraded_by"};
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};
    struct host_backing backing = {.found = BUF_INIT};
    struct host_dependencies found = {.files = 0};
    char why[HOST_CHECK_SIZE] = "";
    int rc = domain_needs(d, &needs);

    rc = rc != RC_OK ? rc
                     : host_dependencies_check(&needs, "/volumes", "/absent/sums", 0, &backing, &found, e);
    buf_fini(&backing.found);
    print_unless_empty("lacks", found.lacks);
    print_unless_empty("identity", found.own);
    (void)features_describe_first_missing(d, OFFERS, why, sizeof why);
    print_unless_empty("lacks", why);
    for (enum host_check_effect effect = HOST_EXCLUDED; effect <= HOST_DEGRADED && rc == RC_OK; effect++) {
        rc = host_checks_run(d, effect, root, why, e);
        print_unless_empty(keys[effect], why);
    }
    start_forecast_print(d);
    return rc;
}

int main(int argc, char **argv)
{
    CLEANUP(buf_fini) struct buf xml = BUF_INIT;
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    struct err e = ERR_INIT;

    if (argc != 3 || files_read(argv[2], DOMAIN_XML_MAX, &xml, &e) != RC_OK ||
        domain_load((const char *)xml.data, xml.len, "the sample", &d, &e) != RC_OK ||
        print_failed_checks(&d, argv[1], &e) != RC_OK) {
        (void)fprintf(stderr, "judge_domain ROOT FILE: %s\n", e.msg);
        return 1;
    }
    print_refusals(&xml);
    return 0;
}
