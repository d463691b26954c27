/*
 * details.c - the action `details`: prints what `vm list` shows of each VM besides its state.
 *
 *     vm UUID
 *     memory MIB                      what the VM's QEMU process occupies
 *     guest-memory MIB                what the guest uses, according to its balloon driver
 *     os TEXT                         these two come from the guest agent
 *     address IP
 *     disk TARGET BYTES [ALLOCATED]
 *     end
 */
#include <inttypes.h>
#include <libvirt/libvirt-qemu.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "domain/snapshot.h"
#include "move/disk_size.h"
#include "vm/action.h"
#include "vm/guest_info.h"

#define INPUT_MAX       (4u << 20)
#define ANSWER_S        1
#define STATS_MAX_AGE_S 300

/* ---- the guest ---- */

/* Without <stats period>, the driver reports only once, at boot. */
static void print_guest_memory(virDomainPtr dom)
{
    virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
    uint64_t of[VIR_DOMAIN_MEMORY_STAT_NR] = {0}, total_kib, free_kib;
    int n = virDomainMemoryStats(dom, stats, VIR_DOMAIN_MEMORY_STAT_NR, 0);

    for (int i = 0; i < n; i++) {
        if (stats[i].tag >= 0 && stats[i].tag < VIR_DOMAIN_MEMORY_STAT_NR) {
            of[stats[i].tag] = stats[i].val;
        }
    }
    total_kib = of[VIR_DOMAIN_MEMORY_STAT_AVAILABLE];
    free_kib = of[VIR_DOMAIN_MEMORY_STAT_USABLE] != 0 ? of[VIR_DOMAIN_MEMORY_STAT_USABLE]
                                                      : of[VIR_DOMAIN_MEMORY_STAT_UNUSED];
    if (total_kib > free_kib &&
        of[VIR_DOMAIN_MEMORY_STAT_LAST_UPDATE] + STATS_MAX_AGE_S > (uint64_t)time(NULL)) {
        printf("guest-memory %" PRIu64 "\n", (total_kib - free_kib) >> 10);
    }
}

static void print_guest(virConnectPtr conn, const struct domain *d)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(conn, d->uuid);
    AUTO_FREE char *interfaces = NULL, *system = NULL;
    struct guest_addresses addresses;
    char os[GUEST_OS_SIZE];

    if (dom == NULL) {
        return;
    }
    interfaces =
        virDomainQemuAgentCommand(dom, "{\"execute\":\"guest-network-get-interfaces\"}", ANSWER_S, 0);
    if (interfaces == NULL && guest_agent_failure(virGetLastError()) != GUEST_AGENT_REFUSED) {
        return;
    }
    if (strstr(d->xml, "<stats period=") != NULL) { /* the agent's answer shows that QEMU does not hang */
        print_guest_memory(dom);
    }
    system = virDomainQemuAgentCommand(dom, "{\"execute\":\"guest-get-osinfo\"}", ANSWER_S, 0);
    guest_info_parse_os(system, os);
    if (os[0] != '\0') {
        printf("os %s\n", os);
    }
    guest_info_parse_addresses(interfaces, d->xml, &addresses);
    for (size_t i = 0; i < addresses.n; i++) {
        printf("address %s\n", addresses.text[i]);
    }
}

/* ---- disks ---- */

static void print_disk(const struct domain_disk *disk)
{
    const struct disk_size size = disk_size_read(disk);

    if (size.bytes != 0 && disk->file[0] != '\0') {
        printf("disk %.16s %" PRIu64 " %" PRIu64 "\n", disk->target, size.bytes, size.allocated);
    } else if (size.bytes != 0) {
        printf("disk %.16s %" PRIu64 "\n", disk->target, size.bytes);
    }
}

/* ---- the action ---- */

static void print_vm(const struct domain *d, virConnectPtr conn, const struct qemu *running, int n)
{
    printf("vm %s\n", d->uuid);
    for (int i = 0; i < n; i++) {
        if (strcmp(running[i].uuid, d->uuid) == 0) {
            printf("memory %llu\n", qemu_memory(running[i].pid) >> 20);
        }
    }
    if (conn != NULL && strstr(ocf_get("guests"), d->uuid) != NULL) {
        print_guest(conn, d);
    }
    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_is_writable_image(&d->disks[i])) {
            print_disk(&d->disks[i]);
        }
    }
    printf("end\n");
    (void)fflush(stdout); /* so that finished VMs survive a timeout of the action */
}

static int print_all_vms(void)
{
    CLEANUP(buf_fini) struct buf definitions = BUF_INIT;
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_FREE struct qemu *running = NULL;
    const int n = qemu_scan(&running);

    if (files_read(ocf_get("paths"), INPUT_MAX, &definitions, NULL) != RC_OK || definitions.len == 0) {
        return OCF_ERR_ARGS;
    }
    if (*ocf_get("guests") != '\0') {
        (void)virt_open(ocf_get("hypervisor"), false, &conn, NULL);
    }
    for (const char *at = (const char *)definitions.data, *end; (end = strchr(at, '\f')) != NULL;
         at = end + 1) {
        CLEANUP(domain_fini) struct domain d = {.tree = NULL};

        if (domain_load(at, (size_t)(end - at), "the VM's definition", &d, NULL) == RC_OK) {
            print_vm(&d, conn, running, n);
        }
    }
    return OCF_SUCCESS;
}

static int run_details_action(struct action *a)
{
    int rc = bounded_print(print_all_vms);

    (void)a;
    return rc <= OCF_SUCCESS ? OCF_SUCCESS
                             : ocf_fail(rc, "cannot read the definitions in '%s'", ocf_get("paths"));
}

const struct action_row action_details = {
    .name = "details",
    .timeout_s = 60,
    .description =
        "prints the memory and disk space that VMs use, and for those in `guests` also their "
        "addresses and operating system. The file `paths` has their domain XML, each followed by a "
        "form feed.",
    .params = {"paths"},
    .run = run_details_action,
};
