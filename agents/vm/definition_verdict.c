#include "vm/definition_verdict.h"

#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

#include "base/virt.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "domain/xml_read.h"

#define BRIDGE_VLAN_VERSION 11000000 /* libvirt 11.0 can set VLAN tags on a Linux bridge */

static bool contains_any(const char *text, const char *const *words)
{
    while (*words != NULL && strcasestr(text, *words) == NULL) {
        words++;
    }
    return *words != NULL;
}

/* libvirt has one error code for contradictory settings and for what this host lacks, so the text decides.
 * A translated text counts as the host's problem, which refuses nothing. */
static bool is_invalid_everywhere(int code, int source, const char *message)
{
    static const char *const about_host[] = {"host",
                                             "qemu",
                                             "emulator",
                                             "hypervisor",
                                             "binary",
                                             "available",
                                             "firmware",
                                             "security",
                                             "disabled",
                                             "platform",
                                             "configuration does not support",
                                             NULL};

    if (code == VIR_ERR_XML_ERROR || code == VIR_ERR_XML_DETAIL) {
        return true;
    }
    if (source != VIR_FROM_DOMAIN && strstr(message, "unsupported configuration") == NULL) {
        return false;
    }
    return !contains_any(message, about_host) || strstr(message, "IDE controllers are unsupported") != NULL;
}

/* libvirt applies this rule only when it connects the interface. */
static void check_vlan_tags(virConnectPtr conn, const char *xml, struct definition_verdict *v)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    unsigned long version;

    if (virConnectGetLibVersion(conn, &version) < 0 || version >= BRIDGE_VLAN_VERSION ||
        domain_load(xml, strlen(xml), "the definition", &d, NULL) != RC_OK) {
        return;
    }
    for (size_t i = 0; i < d.n_devices; i++) {
        const struct domain_device *nic = &d.devices[i];

        if (strcmp(nic->kind, "interface") == 0 && strcmp(nic->type, "bridge") == 0 &&
            xml_child(nic->node, "vlan", false) != NULL &&
            xml_child(nic->node, "virtualport", false) == NULL) {
            v->invalid = true;
            (void)snprintf(v->message, sizeof v->message,
                           "a <vlan> tag on bridge '%.64s' requires Open vSwitch or libvirt 11", nic->source);
        }
    }
}

struct definition_verdict definition_ask_libvirt(virConnectPtr conn, const char *xml)
{
    /* Only a real start looks up host devices. These errors come after the validation. */
    static const char *const harmless[] = {"PCI passthrough type", "missing bus/device information", NULL};
    AUTO_FREE char *command = virConnectDomainXMLToNative(conn, "qemu-argv", xml, 0);
    const virError *error = command == NULL ? virGetLastError() : NULL;
    struct definition_verdict v = {.invalid = false};

    if (error != NULL && !contains_any(virt_why(), harmless)) {
        (void)snprintf(v.message, sizeof v.message, "%s", virt_why());
        v.invalid = is_invalid_everywhere(error->code, error->domain, v.message);
    }
    if (!v.invalid) {
        check_vlan_tags(conn, xml, &v);
    }
    return v;
}
