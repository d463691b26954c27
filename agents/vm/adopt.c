/* adopt.c - the actions `adopt` and `dump`, for VMs that were defined in libvirt outside the cluster. */
#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/buf.h"
#include "vm/action.h"

/* ---- adopt: puts the VM under the cluster's control ---- */

#if LIBVIR_CHECK_VERSION(8, 9, 0)
#define KEEP (VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM)
#else
#define KEEP VIR_DOMAIN_UNDEFINE_KEEP_NVRAM
#endif

/* Returns true if libvirt would delete the VM's TPM state. It does so when a transient domain stops,
 * unless the state is marked as persistent. */
static bool would_lose_tpm_state(virDomainPtr dom)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    bool lose = vm_load_live(dom, &d, NULL) != RC_OK;

    for (size_t i = 0; i < d.n_devices; i++) {
        lose = lose || (strcmp(d.devices[i].kind, "tpm") == 0 && strcmp(d.devices[i].type, "emulator") == 0 &&
                        strcmp(d.devices[i].kept, "yes") != 0);
    }
    return lose;
}

/* Makes a transient domain persistent if libvirt would otherwise delete its TPM state when it stops. That
 * protects the state until it is copied to the VM's volume. */
static void persist_domain_to_keep_tpm(virDomainPtr dom)
{
    AUTO_FREE char *xml = virDomainIsActive(dom) == 1 && would_lose_tpm_state(dom)
                              ? virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE)
                              : NULL;
    AUTO_DOMAIN virDomainPtr defined = xml ? virDomainDefineXML(virDomainGetConnect(dom), xml) : NULL;

    if (xml != NULL && defined == NULL) {
        ocf_say("note: libvirt will delete the VM's TPM state when the VM stops, because the domain could "
                "not be made persistent: %s",
                virt_why());
    }
}

/*
 * Removes libvirt's persistent definition, from which the VM could be started here while it runs on
 * another host (S1). A running VM continues as a transient domain, like all VMs that the cluster starts.
 * The definition stays if removing it would lose a managed save, snapshot metadata or TPM state.
 */
static void undefine_in_libvirt(virDomainPtr dom)
{
    if (virDomainIsPersistent(dom) != 1) {
        persist_domain_to_keep_tpm(dom);
        return;
    }
    if (virDomainIsActive(dom) == 1 && would_lose_tpm_state(dom)) {
        return;
    }
    if (virDomainUndefineFlags(dom, KEEP) < 0) {
        ocf_say("note: cannot undefine the VM in libvirt on this host; do not start it from that leftover "
                "definition: %s",
                virt_why());
    }
}

bool vm_adopt(virDomainPtr dom)
{
    int autostart = 0;

    if (virDomainIsActive(dom) == 1) {
        virt_mark(dom);
    }
    if (virDomainGetAutostart(dom, &autostart) < 0 || (autostart && virDomainSetAutostart(dom, 0) < 0)) {
        ocf_say("note: cannot disable libvirt autostart for the VM: %s", virt_why());
        return false;
    }
    undefine_in_libvirt(dom);
    return true;
}

/* Also handles a stopped VM, because libvirt's autostart at the next boot could make the VM run twice
 * (S1). */
static int run_adopt_vm_action(struct action *a)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(a->conn, vm.uuid);

    if (dom == NULL) {
        return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? OCF_SUCCESS : vm_fail("query libvirt for");
    }
    return vm_adopt(dom) ? OCF_SUCCESS : vm_fail("disable libvirt autostart for");
}

const struct action_row action_adopt = {
    .name = "adopt",
    .timeout_s = 30,
    .description = "takes control of a VM that was defined in libvirt outside the cluster. Disables libvirt "
                   "autostart for the VM. If the VM is running, also marks it as managed by clusterd.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_LIBVIRT,
    .run = run_adopt_vm_action,
};

/* ---- dump: the XML of any domain, on this host or another ---- */

#define NAMES_MAX 20

static int compare_domains_by_name(const void *a, const void *b)
{
    return strcmp(virDomainGetName(*(const virDomainPtr *)a), virDomainGetName(*(const virDomainPtr *)b));
}

/* Reports that the requested domain does not exist, and lists the domains that libvirt has. */
static int fail_unknown_domain(virConnectPtr conn)
{
    AUTO_FREE virDomainPtr *doms = NULL;
    CLEANUP(buf_fini) struct buf names = BUF_INIT;
    int n = virConnectListAllDomains(conn, &doms, 0);

    if (n > 1) {
        qsort(doms, (size_t)n, sizeof(virDomainPtr), compare_domains_by_name);
    }
    for (int i = 0; i < n; i++) {
        const char *name = i < NAMES_MAX ? virDomainGetName(doms[i]) : i == NAMES_MAX ? "…" : "";

        if (*name) {
            buf_raw(&names, i > 0 ? ", " : "", i > 0 ? 2 : 0);
            buf_raw(&names, name, strlen(name));
        }
        (void)virDomainFree(doms[i]);
    }
    return ocf_fail(OCF_ERR_INSTALLED, "VM '%.200s' does not exist in libvirt on that host%s%.*s",
                    ocf_get("domain"), n > 0 ? "; available VMs: " : ", which has no VMs", (int)names.len,
                    names.len > 0 ? (const char *)names.data : "");
}

/* Refuses a stopped VM with a managed save image. A later start from that image would combine old memory
 * with newer disks (S7). */
static int check_no_managed_save(virDomainPtr dom)
{
    if (virDomainIsActive(dom) == 1 || virDomainHasManagedSaveImage(dom, 0) != 1) {
        return OCF_SUCCESS;
    }
    return ocf_fail(OCF_ERR_CONFIGURED,
                    "VM '%s' is stopped with a libvirt managed save image, which the cluster cannot import; "
                    "start the VM first (virsh start %s), or discard the image (virsh managedsave-remove %s)",
                    virDomainGetName(dom), virDomainGetName(dom), virDomainGetName(dom));
}

/* Prints the domain XML, which is the live XML for a running VM. Includes console passwords, which would
 * otherwise be lost. */
static int print_domain_xml(virDomainPtr dom)
{
    unsigned flags = VIR_DOMAIN_XML_SECURE | (virDomainIsActive(dom) == 1 ? 0 : VIR_DOMAIN_XML_INACTIVE);
    AUTO_FREE char *xml = virDomainGetXMLDesc(dom, flags);

    return xml != NULL && fputs(xml, stdout) != EOF && fflush(stdout) == 0
               ? OCF_SUCCESS
               : ocf_fail(OCF_ERR_GENERIC, "cannot read the domain XML of VM '%s': %s", virDomainGetName(dom),
                          virt_why());
}

static int run_dump_xml_action(struct action *a)
{
    const char *domain = ocf_get("domain");
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByName(a->conn, domain);
    int rc;

    dom = dom != NULL ? dom : virDomainLookupByUUIDString(a->conn, domain);
    if (dom == NULL) {
        return fail_unknown_domain(a->conn);
    }
    rc = check_no_managed_save(dom);
    return rc == OCF_SUCCESS ? print_domain_xml(dom) : rc;
}

const struct action_row action_dump = {
    .name = "dump",
    .timeout_s = 10,
    .description = "prints the XML of any libvirt domain at the hypervisor URI, including console passwords. "
                   "Prints the live XML of a running domain, and the persistent XML otherwise.",
    .needs = NEEDS_LIBVIRT,
    .params = {"domain"},
    .hangs = "libvirtd",
    .run = run_dump_xml_action,
};
