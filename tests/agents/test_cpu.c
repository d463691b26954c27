/* A VM may start on a host, or migrate to it, only if the host has the CPU features that the VM needs. The
 * tests simulate AMD and Intel hosts. Even a newer CPU is refused if it has dropped a needed feature, as
 * Icelake dropped Skylake's `mpx`. No host is refused over a feature that is only an artifact of the CPU
 * model definitions, such as `topoext` and `monitor` in EPYC. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "vm/cpu_cluster.h"

#define REQUIRE(name) "<feature policy='require' name='" name "'/>"
#define DISABLE(name) "<feature policy='disable' name='" name "'/>"
#define MODEL(name)   "<model>" name "</model>"
#define CUSTOM(xml)   "<cpu mode='custom'>" xml "</cpu>"
#define HOST_CPU(xml) "<cpu mode='host-passthrough' check='none' migratable='on'>" xml "</cpu>"

static const char *const models[][2] = {
    {"qemu64", "lm svm"},
    {"EPYC", "lm avx2 monitor sse4a svm"},
    {"EPYC-Rome", "lm avx2 clwb sse4a svm"},
    {"Skylake-Server", "lm avx2 avx512f mpx"},
    {"Icelake-Server", "lm avx2 avx512f gfni mpx"},
};

/* libvirt's connection is opaque, so a fixture can take its place. */
struct _virConnect { /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
    const char *for_guests, *physical;
    unsigned bits;
};

static virConnect naples = {MODEL("EPYC") DISABLE("monitor") REQUIRE("invtsc"), MODEL("EPYC"), 48};
static virConnect rome = {MODEL("EPYC-Rome") REQUIRE("invtsc") REQUIRE("amd-ssbd"), MODEL("EPYC-Rome"), 48};
static virConnect rome_encrypted = {MODEL("EPYC-Rome") REQUIRE("amd-ssbd"), MODEL("EPYC-Rome"), 43};
static virConnect skylake = {MODEL("Skylake-Server") REQUIRE("md-clear"), MODEL("Skylake-Server"), 46};
static virConnect icelake = {MODEL("Icelake-Server") DISABLE("mpx") REQUIRE("md-clear") REQUIRE("mds-no"),
                             MODEL("Icelake-Server") DISABLE("mpx"), 46};

char *virConnectGetDomainCapabilities(virConnectPtr conn, const char *emulatorbin, const char *arch,
                                      const char *machine, const char *virttype, unsigned int flags)
{
    char *xml;

    (void)emulatorbin, (void)arch, (void)machine, (void)virttype, (void)flags;
    assert_true(asprintf(&xml,
                         "<domainCapabilities><domain>kvm</domain><cpu><mode name='host-model'>%s</mode>"
                         "<mode name='custom'><model usable='yes'>qemu64</model></mode>"
                         "</cpu></domainCapabilities>",
                         conn->for_guests) > 0);
    return xml;
}

char *virConnectGetCapabilities(virConnectPtr conn)
{
    char *xml;

    assert_true(asprintf(&xml,
                         "<capabilities><host><cpu><arch>x86_64</arch>%s<maxphysaddr bits='%u'/></cpu></host>"
                         "</capabilities>",
                         conn->physical, conn->bits) > 0);
    return xml;
}

char *virConnectBaselineHypervisorCPU(virConnectPtr conn, const char *emulator, const char *arch,
                                      const char *machine, const char *virttype, const char **xmlCPUs,
                                      unsigned int ncpus, unsigned int flags)
{
    CLEANUP(cpu_words_fini) struct cpu_words all = {.count = 0};
    CLEANUP(cpu_words_fini) struct cpu_words disabled = {.count = 0};
    char model[32], word[32], *xml;
    size_t size;
    FILE *out = open_memstream(&xml, &size);

    (void)conn, (void)emulator, (void)arch, (void)machine, (void)virttype, (void)ncpus, (void)flags;
    cpu_get_xpath_text(xmlCPUs[0], "/cpu/model", model, sizeof model);
    for (size_t i = 0; i < sizeof models / sizeof *models; i++) {
        const char *at = strcmp(models[i][0], model) == 0 ? models[i][1] : "";

        for (int len = 0; sscanf(at, " %31s%n", word, &len) == 1; at += len) {
            cpu_words_add(word, &all);
        }
    }
    cpu_for_each_xpath_match(xmlCPUs[0], "/cpu/feature/@name", cpu_words_add, &all);
    cpu_for_each_xpath_match(xmlCPUs[0], "/cpu/feature[@policy='disable']/@name", cpu_words_add, &disabled);
    (void)fputs("<cpu>", out);
    for (size_t i = 0; i < all.count; i++) {
        (void)fprintf(out, cpu_words_contains(&disabled, all.word[i]) ? DISABLE("%s") : REQUIRE("%s"),
                      all.word[i]);
    }
    (void)fputs("</cpu>", out);
    assert_int_equal(fclose(out), 0);
    return xml;
}

static void load(struct domain *d, const char *cpu)
{
    char xml[1024];

    (void)snprintf(xml, sizeof xml, "<domain type='kvm'><name>web1</name>%s</domain>", cpu);
    assert_int_equal(domain_load(xml, strlen(xml), "test", d, NULL), 0);
}

#define EPYC_GUEST      CUSTOM(MODEL("EPYC") DISABLE("monitor") REQUIRE("topoext"))
#define ROME_GUEST      CUSTOM(MODEL("EPYC-Rome") REQUIRE("amd-ssbd") REQUIRE("topoext"))
#define HOST_BITS(more) "<maxphysaddr mode='passthrough'" more "/>"

static void a_running_guest_may_migrate_only_to_hosts_that_have_its_cpu_features(void **unused)
{
    static const struct {
        const char *live_cpu;
        virConnectPtr from, to;
        const char *missing;
        bool from_host;
    } moves[] = {
        {EPYC_GUEST, &naples, &naples, "", false},
        {EPYC_GUEST, &naples, &rome, "", false},
        {EPYC_GUEST, &rome, &naples, "", false},
        {EPYC_GUEST, &naples, &skylake, "sse4a, svm", false},
        {ROME_GUEST, &rome, &naples, "clwb, amd-ssbd", false},
        {ROME_GUEST, &rome, &rome_encrypted, "", false},
        {CUSTOM(MODEL("EPYC-Rome") HOST_BITS("")), &rome, &rome_encrypted, "48 physical address bits", true},
        {CUSTOM(MODEL("EPYC-Rome") HOST_BITS(" limit='42'")), &rome, &rome_encrypted, "", true},
        {CUSTOM(MODEL("qemu64") DISABLE("svm")), &rome, &skylake, "", false},
        {HOST_CPU(""), &naples, &rome, "", true},
        {HOST_CPU(""), &rome, &naples, "clwb, amd-ssbd", true},
        {HOST_CPU(DISABLE("clwb") DISABLE("amd-ssbd")), &rome, &naples, "", true},
        {HOST_CPU(""), &rome_encrypted, &rome, "", true},
        {HOST_CPU(""), &rome, &rome_encrypted, "48 physical address bits", true},
        {HOST_CPU("<maxphysaddr mode='emulate' bits='40'/>"), &rome, &rome_encrypted, "", true},
        {HOST_CPU(REQUIRE("invtsc") HOST_BITS(" limit='43'")), &rome, &rome_encrypted, "invtsc", true},
        {"<cpu mode='maximum'/>", &skylake, &icelake, "mpx", true},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof moves / sizeof *moves; i++) {
        CLEANUP(cpu_fini) struct cpu source = {.phys_bits = 0};
        CLEANUP(cpu_fini) struct cpu target = {.phys_bits = 0};
        CLEANUP(cpu_fini) struct cpu guest = {.phys_bits = 0};
        CLEANUP(domain_fini) struct domain live;
        char missing[128];

        load(&live, moves[i].live_cpu);
        assert_true(cpu_read_host(moves[i].from, NULL, &source) && cpu_read_host(moves[i].to, NULL, &target));
        assert_true(cpu_read_guest(moves[i].from, &live, &source, &guest));
        assert_false(cpu_list_missing_features(&guest, &source, missing, sizeof missing));
        (void)cpu_list_missing_features(&guest, &target, missing, sizeof missing);
        if (strcmp(missing, moves[i].missing) != 0 || guest.from_host != moves[i].from_host) {
            fail_msg("move %zu: '%s' is missing, from_host is %d", i, missing, guest.from_host);
        }
    }
}

static void a_host_fails_the_cpu_check_if_it_lacks_a_feature_that_the_guest_uses(void **unused)
{
    (void)unused;
    assert_int_equal(cpu_check_host_has_features(&rome, "avx2 clwb phys-bits=48", NULL), RC_OK);
    assert_int_equal(cpu_check_host_has_features(&naples, "avx2 clwb phys-bits=48", NULL), RC_REFUSED);
    assert_int_equal(cpu_check_host_has_features(&rome_encrypted, "avx2 clwb phys-bits=48", NULL),
                     RC_REFUSED);
    assert_int_equal(cpu_check_host_has_features(&naples, "", NULL), RC_OK);
}

static void a_vm_start_is_refused_only_if_the_host_lacks_a_required_cpu_feature(void **unused)
{
    static const struct {
        const char *cpu;
        virConnectPtr host;
        const char *missing;
    } starts[] = {
        {"<cpu check='none'>" MODEL("qemu64") "</cpu>", &skylake, ""},
        {"<cpu check='none'>" MODEL("EPYC-Rome") "</cpu>", &naples, "clwb"},
        {CUSTOM(MODEL("qemu64")), &skylake, "svm"},
        {CUSTOM(MODEL("EPYC")), &naples, ""},
        {CUSTOM(MODEL("EPYC-Rome")), &naples, "clwb"},
        {HOST_CPU(""), &naples, ""},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        CLEANUP(domain_fini) struct domain d;
        char missing[128] = "";

        load(&d, starts[i].cpu);
        assert_int_equal(cpu_prevents_start(starts[i].host, &d, missing, sizeof missing),
                         starts[i].missing[0] != '\0');
        assert_string_equal(missing, starts[i].missing);
    }
}

static void a_vm_keeps_its_cpu_flags_and_topology_when_given_the_cluster_wide_cpu_model(void **unused)
{
    static const struct {
        const char *cpu, *must_select;
    } cases[] = {
        {"", "[feature[@name='md-clear']/@policy='require'][not(maxphysaddr)]"},
        {"", "[not(feature[@name='ssbd' or @name='mds-no'])]"}, /* not on this host; not on all */
        {HOST_CPU("<cache mode='passthrough'/>"), "[not(cache)][not(@migratable)]"},
        {HOST_CPU("<cache mode='disable'/><topology cores='2'/><numa/>"), "[cache][topology][numa]"},
        {HOST_CPU(REQUIRE("gfni") DISABLE("md-clear")),
         "[feature[@name='gfni']][not(feature[@name='md-clear'][@policy='require'])]"},
        {HOST_CPU(""), "[maxphysaddr[@mode='emulate']/@bits=43]"},
        {CUSTOM(MODEL("EPYC") "<vendor>AMD</vendor>" HOST_BITS(" limit='46'")),
         "[not(vendor)][maxphysaddr[@mode='emulate'][not(@limit)]/@bits=43]"},
        {HOST_CPU(HOST_BITS(" limit='39'")), "[maxphysaddr[@mode='passthrough']/@limit=39]"},
        {HOST_CPU("<maxphysaddr mode='emulate' bits='41'/>"), "[maxphysaddr/@bits=41]"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        CLEANUP(domain_fini) struct domain d;
        char path[256], text[128];

        load(&d, cases[i].cpu);
        assert_int_equal(cpu_use_cluster_model(&icelake, &d, "Icelake-Server", "md-clear phys-bits=43 ssbd"),
                         0);
        (void)snprintf(path, sizeof path, "/domain/cpu[@mode='custom']%s/model", cases[i].must_select);
        cpu_get_xpath_text(d.xml, path, text, sizeof text);
        if (strcmp(text, "Icelake-Server") != 0) {
            fail_msg("case %zu: %s", i, d.xml);
        }
        assert_false(cpu_prevents_start(&icelake, &d, text, sizeof text));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_running_guest_may_migrate_only_to_hosts_that_have_its_cpu_features),
        cmocka_unit_test(a_host_fails_the_cpu_check_if_it_lacks_a_feature_that_the_guest_uses),
        cmocka_unit_test(a_vm_start_is_refused_only_if_the_host_lacks_a_required_cpu_feature),
        cmocka_unit_test(a_vm_keeps_its_cpu_flags_and_topology_when_given_the_cluster_wide_cpu_model),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
