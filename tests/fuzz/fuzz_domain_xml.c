/* Any bytes as a domain XML. The cluster refuses it with a reason, or has a VM within its bounds whose text
 * it would take again; the agents refuse it with a reason, or have a VM that follows its running disks. */
#include "tests/fuzz/fuzz.h"

#include "common/disk_job.h"
#include "common/xml_scan.h"
#include "domain/admit.h"
#include "domain/follow.h"
#include "domain/qemu_disks.h"
#include "domain/warn.h"
#include "domain/machine.h"
#include "domain/needs.h"

#include <assert.h>
#include <libxml/tree.h>
#include <stdlib.h>
#include <string.h>

#define VOLUMES "/var/lib/clusterd/volumes"

/* One source below another, one that is the root, block devices, and a server's disks. */
static const struct domain_volume volume[] = {
    {"vol1", "/var/lib/libvirt/images", false},
    {"vol2", "/var/lib/libvirt", false},
    {"vol3", "/", false},
    {"san", "/dev/vg", true},
    {"ceph", "rbd:vms", true},
    {"nbd", "nbd:storage", true},
};

/* Below the cluster's folder of volumes, or below the source of one without files. */
static bool is_on_volume(const char *path)
{
    static const char *const places[] = {VOLUMES "/", "/dev/vg/", "rbd:vms/", "nbd:storage/"};

    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        if (strncmp(path, places[i], strlen(places[i])) == 0) {
            return path[0] != '/' || strstr(path, "/../") == NULL;
        }
    }
    return false;
}

static void check(const struct domain_vm *d, struct admission *in)
{
    static struct domain_vm again;
    struct errs all = {.n = 0};
    int rc;

    assert(name_valid(d->name));
    assert(strlen(d->uuid) == 36);
    assert(d->memory_mib > 0 && d->cpus > 0);
    assert(d->disks <= ADMIT_DISKS_MAX && d->networks <= ADMIT_NETWORKS_MAX);
    for (unsigned i = 0; i < d->disks; i++) {
        assert(is_on_volume(d->disk[i].path));
    }
    (void)domain_check_volumes(d, in, &all);
    (void)domain_check_devices(&d->domain, &all);
    (void)qemu_disks_refuse_new_writable(&d->domain, NULL, &all);
    assert(strlen(d->domain.xml) <= ADMIT_XML_MAX);
    in->name = NULL;
    rc = domain_admit(&again, d->domain.xml, strlen(d->domain.xml), in, &all);
    assert(rc == 0);
    /* What was adapted once is right. */
    assert(again.adapted.len == 0 && strcmp(again.domain.xml, d->domain.xml) == 0);
    assert(strcmp(again.name, d->name) == 0 && strcmp(again.uuid, d->uuid) == 0);
    assert(again.memory_mib == d->memory_mib && again.disks == d->disks && again.networks == d->networks);
    in->other = (const char *const *)&d->domain.xml;
    in->others = 1;
    again.name[0] = '?'; /* so that it shares everything with another VM */
    domain_collect_warnings(&again, in);
    in->other = NULL;
    in->others = 0;
    domain_vm_fini(&again);
}

static void as_the_cluster(const char *text, size_t size)
{
    struct admission in = {.name = size % 2 ? "other" : NULL,
                           .volume_dir = VOLUMES,
                           .volume = volume,
                           .volumes = sizeof volume / sizeof *volume};
    static struct domain_vm d;
    struct errs all;

    if (domain_admit(&d, text, size, &in, &all) == 0) {
        check(&d, &in);
    }
    for (unsigned i = 0; i < all.n; i++) {
        assert(all.v[i].rc != 0 && all.v[i].msg[0] != '\0');
    }
    domain_vm_fini(&d);
}

static bool has_twin_children(const xmlNode *n)
{
    for (const xmlNode *one = n->children; one != NULL; one = one->next) {
        for (const xmlNode *other = one->next; other != NULL && one->type == XML_ELEMENT_NODE;
             other = other->next) {
            if (other->type == XML_ELEMENT_NODE && xmlStrEqual(one->name, other->name)) {
                return true;
            }
        }
    }
    return false;
}

/* Two disks of one target, or two sources of a disk: libvirt has no such VM. */
static bool has_twins(const char *xml)
{
    struct err err = ERR_INIT;
    bool twins = false;
    struct domain d;

    if (domain_parse(xml, strlen(xml), "it", &d, &err) != 0) {
        return false;
    }
    for (size_t i = 0; i < d.n_disks; i++) {
        twins = twins || has_twin_children(d.disks[i].node) ||
                (d.disks[i].below == 0 && domain_disk(&d, d.disks[i].target) != &d.disks[i]);
    }
    domain_fini(&d);
    return twins;
}

/* It runs with other images, devices and sizes. Once its definition has followed, nothing is left to do. */
static void follow(struct domain *d)
{
    static const char *const other[][2] = {{".img", ".new"},   {"vda", "vdb"}, {"52:54", "52:55"},
                                           {"br0", "br1"},     {"MiB", "GiB"}, {"<disk", "<risk"},
                                           {"<vcpu", "<vgpu"}, {"usb", "ubs"}};
    char *live = strdup(d->xml);

    assert(live != NULL);
    for (size_t i = 0; i < sizeof other / sizeof *other; i++) {
        for (char *at = live; strlen(live) % (i + 2) == 0 && (at = strstr(at, other[i][0])) != NULL; at++) {
            memcpy(at, other[i][1], strlen(other[i][1]));
        }
    }
    for (int again = has_twins(d->xml) || has_twins(live) ? 2 : 0; again < 2; again++) {
        struct follow f = {.whole = true, .settings_xml = live};
        struct err err = ERR_INIT;
        int rc = domain_update_from_live(d, NULL, live, &f, &err);

        assert(rc == 0 || err.msg[0] != '\0');
        assert(f.changed.len > 0 || f.images.len == 0);
        assert(rc != 0 || d->xml != NULL);
        assert(rc != 0 || !again || f.changed.len == 0);
        follow_fini(&f);
        if (rc != 0) {
            break;
        }
    }
    free(live);
}

/* The input also serves as a host's offers. */
static void compare_with_hosts(const struct domain *d)
{
    const char *const offers[] = {"arch=x86_64 guest=x86_64/qemu machine=pc machine=pc-i440fx-7.2 cpus=0-3 "
                                  "cpuset=0-7 numa=0 hugepages=2048/16",
                                  d->xml};
    struct missing_feature missing;
    struct domain_needs needs;
    char type[OFFER_SIZE];

    for (enum feature f = 0; f < FEATURES; f++) {
        (void)feature_is_missing(d, f, offers[0], &missing);
        (void)feature_is_missing(d, f, offers[1], &missing);
        assert(!feature_is_missing(d, f, "", &missing));
    }
    (void)machine_find_newest_common_type(d, "pc", offers, 2, type);
    (void)domain_needs(d, &needs);
    domain_needs_fini(&needs);
}

static void as_the_agents(const char *text, size_t size)
{
    struct err err = ERR_INIT;
    struct domain d;

    if (domain_parse(text, size, "it", &d, &err) == 0) {
        assert(strlen(d.uuid) == 36 && *d.name && d.n_disks <= DOMAIN_DISKS_MAX);
        (void)domain_safe(&d, &err);
        compare_with_hosts(&d);
        follow(&d);
        domain_fini(&d);
    } else {
        assert(err.rc != 0 && err.msg[0] != '\0');
    }
}

static void as_the_core(const char *text, size_t size)
{
    char *xml = strndup(text, size);
    const char *end = xml + strlen(xml);
    char job[DISK_JOB_SIZE];

    for (struct xml_scan scan = {.at = xml}; xml_scan_next(&scan);) {
        assert(scan.value >= xml && scan.value + scan.length <= end);
    }
    assert(!disk_job_find(xml, job) || strchr(job, ':') != NULL);
    free(xml);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    as_the_cluster((const char *)data, size);
    as_the_agents((const char *)data, size);
    as_the_core((const char *)data, size);
    return 0;
}
