/* dump: the XML of a domain that a libvirt has, of this host or of another, whoever has defined it. */
#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/buf.h"
#include "vm/action.h"

#define NAMES_MAX 20

static int by_name(const void *a, const void *b)
{
    return strcmp(virDomainGetName(*(const virDomainPtr *)a), virDomainGetName(*(const virDomainPtr *)b));
}

/* The domains that libvirt has, for who asked for another one. */
static int fail_unknown(virConnectPtr conn)
{
    virDomainPtr *doms = NULL;
    struct buf names = BUF_INIT;
    int n = virConnectListAllDomains(conn, &doms, 0);

    if (n > 1) {
        qsort(doms, (size_t)n, sizeof(virDomainPtr), by_name);
    }
    for (int i = 0; i < n; i++) {
        const char *name = i < NAMES_MAX ? virDomainGetName(doms[i]) : i == NAMES_MAX ? "…" : "";

        if (*name) {
            buf_raw(&names, i > 0 ? ", " : "", i > 0 ? 2 : 0);
            buf_raw(&names, name, strlen(name));
        }
        (void)virDomainFree(doms[i]);
    }
    free(doms);
    (void)ocf_fail(OCF_ERR_INSTALLED, "libvirt has no VM '%.200s' there%s%.*s", ocf_get("domain"),
                   n > 0 ? "; it has " : ", and no other", (int)names.len,
                   names.len > 0 ? (const char *)names.data : "");
    buf_fini(&names);
    return OCF_ERR_INSTALLED;
}

/* A start would go on with old memory on disks that have been written since (S7). */
static int check_saved(virDomainPtr dom)
{
    if (virDomainIsActive(dom) == 1 || virDomainHasManagedSaveImage(dom, 0) != 1) {
        return OCF_SUCCESS;
    }
    return ocf_fail(OCF_ERR_CONFIGURED,
                    "VM '%s' is off there, and libvirt keeps its memory (a managed save), which the cluster "
                    "cannot take over; start it first (virsh start %s), or discard that memory (virsh "
                    "managedsave-remove %s)",
                    virDomainGetName(dom), virDomainGetName(dom), virDomainGetName(dom));
}

/* Of one that runs, as it runs; with the passwords of its consoles, or they would be lost. */
static int print_xml(virDomainPtr dom)
{
    unsigned flags = VIR_DOMAIN_XML_SECURE | (virDomainIsActive(dom) == 1 ? 0 : VIR_DOMAIN_XML_INACTIVE);
    char *xml = virDomainGetXMLDesc(dom, flags);
    int rc = xml != NULL && fputs(xml, stdout) != EOF && fflush(stdout) == 0
                 ? OCF_SUCCESS
                 : ocf_fail(OCF_ERR_GENERIC, "cannot read the XML of VM '%s': %s", virDomainGetName(dom),
                            virt_why());

    free(xml);
    return rc;
}

static int dump(struct action *a)
{
    const char *domain = ocf_get("domain");
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByName(a->conn, domain);
    int rc;

    dom = dom != NULL ? dom : virDomainLookupByUUIDString(a->conn, domain);
    if (dom == NULL) {
        return fail_unknown(a->conn);
    }
    rc = check_saved(dom);
    return rc == OCF_SUCCESS ? print_xml(dom) : rc;
}

const struct action_row action_dump = {
    .name = "dump",
    .timeout_s = 10,
    .description = "prints the XML of any domain of the libvirt at hypervisor, with its consoles' passwords: "
                   "the running one's, or that which it would start with.",
    .needs = NEEDS_LIBVIRT,
    .params = {"domain"},
    .hangs = "libvirtd",
    .run = dump,
};
