#include "move/tls_rekey.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "domain/spec.h"
#include "domain/xml_edit.h"

#define VARIABLE       "GNUTLS_SYSTEM_PRIORITY_FILE"
#define TLS_1_2_CONFIG "/etc/pki/qemu/clusterd-gnutls.conf" /* written on the target by qemu.d/clusterd */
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
    if (xml == NULL) {
        running = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
        xml = running;
    }
    return xml != NULL && strstr(xml, VARIABLE) == NULL ? add_variable(xml) : NULL;
}
