/* adopt: a VM that libvirt knows without clusterd is the cluster's from now on. */
#include <libvirt/virterror.h>
#include <stdlib.h>
#include <string.h>

#include "vm/action.h"

#if LIBVIR_CHECK_VERSION(8, 9, 0)
#define KEEP (VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM)
#else
#define KEEP VIR_DOMAIN_UNDEFINE_KEEP_NVRAM
#endif

/* libvirt deletes the TPM of a domain that it has no definition of when that ends, unless it is told to keep
 * it. */
static bool would_lose_tpm(virDomainPtr dom)
{
    char *xml = virDomainGetXMLDesc(dom, 0);
    struct err e = ERR_INIT;
    struct domain d;
    bool lose = true;

    if (xml != NULL && domain_load(xml, strlen(xml), "its XML", &d, &e) == RC_OK) {
        lose = false;
        for (size_t i = 0; i < d.n_devices; i++) {
            lose =
                lose || (strcmp(d.devices[i].kind, "tpm") == 0 &&
                         strcmp(d.devices[i].type, "emulator") == 0 && strcmp(d.devices[i].kept, "yes") != 0);
        }
        domain_fini(&d);
    }
    free(xml);
    return lose;
}

/* So one that libvirt has no definition of gets one, until what the TPM holds is on the VM's volume. */
static void keep_tpm(virDomainPtr dom)
{
    char *xml = virDomainIsActive(dom) == 1 && would_lose_tpm(dom)
                    ? virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE)
                    : NULL;
    virDomainPtr defined = xml ? virDomainDefineXML(virDomainGetConnect(dom), xml) : NULL;

    if (defined != NULL) {
        (void)virDomainFree(defined);
    } else if (xml != NULL) {
        ocf_say("note: libvirt will delete its TPM's state when it ends: %s", virt_why());
    }
    free(xml);
}

/*
 * S1: with a definition of its own libvirt could start the VM here while it runs on another host. A VM that
 * runs goes on without one, as all do that the cluster has started. One with a managed save, or with
 * snapshots that only libvirt knows, is not removed: those would be lost.
 */
static void undefine(virDomainPtr dom)
{
    if (virDomainIsPersistent(dom) != 1) {
        keep_tpm(dom);
        return;
    }
    if (virDomainIsActive(dom) == 1 && would_lose_tpm(dom)) {
        return;
    }
    if (virDomainUndefineFlags(dom, KEEP) < 0) {
        ocf_say("note: libvirt on this host keeps a definition of it, which must not be started there: %s",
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
        ocf_say("note: libvirt's autostart could not be switched off: %s", virt_why());
        return false;
    }
    undefine(dom);
    return true;
}

/* It need not run: a definition that libvirt starts at the next boot is enough to run the VM twice (S1). */
static int adopt(struct action *a)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(a->conn, vm.uuid); /* also an inactive one */

    if (dom == NULL) {
        return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? OCF_SUCCESS : vm_fail("ask libvirt about it");
    }
    return vm_adopt(dom) ? OCF_SUCCESS : vm_fail("switch off libvirt's autostart of it");
}

const struct action_row action_adopt = {
    .name = "adopt",
    .timeout_s = 30,
    .description = "takes over a VM that libvirt knows without clusterd: marks it as clusterd's if it runs, "
                   "and switches libvirt's autostart off.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_LIBVIRT,
    .run = adopt,
};
