#include "move/tls_rekey.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "domain/spec.h"
#include "domain/xml_edit.h"

#define VARIABLE "GNUTLS_SYSTEM_PRIORITY_FILE"
/* libvirt's AppArmor profile lets QEMU read this directory. */
#define TLS_1_2_CONFIG "/usr/share/qemu/clusterd-gnutls.conf"
#define SYSTEM_CONFIG  "/etc/gnutls/config"
/* A smaller VM would need more than 16 complete passes to reach the limit. */
#define AFFECTED_KIB (2ul << 20)

static char *add_variable(const char *xml)
{
    CLEANUP(domain_fini) struct domain d = {.n_disks = 0};
    xmlNode *commandline;

    if (domain_parse(xml, strlen(xml), "the running VM's domain XML", &d, NULL) != RC_OK) {
        return NULL;
    }
    commandline = xml_qemu_element(xmlDocGetRootElement(d.tree), "commandline");
    if (spec_add_element(commandline, "env", "name", VARIABLE, "value", TLS_1_2_CONFIG, NULL) == NULL ||
        domain_renew(&d) != RC_OK) {
        return NULL;
    }
    return strdup(d.xml);
}

char *tls_rekey_build_target_xml(virDomainPtr dom, const char *xml)
{
    AUTO_FREE char *running = NULL;

    if (virDomainGetMaxMemory(dom) <= AFFECTED_KIB) {
        return NULL;
    }
    if (access(SYSTEM_CONFIG, F_OK) == 0) { /* ours would replace the administrator's policy */
        ocf_say("note: " SYSTEM_CONFIG
                " chooses the TLS version; with TLS 1.3, a migration in a single stream "
                "can fail after 32 GiB");
        return NULL;
    }
    if (xml == NULL) {
        xml = running = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
    }
    return xml != NULL && strstr(xml, VARIABLE) == NULL ? add_variable(xml) : NULL;
}
