/* check_domain.c - the action `check-domain`: asks libvirt whether a definition could start on this host. */
#include "host/host.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/virt.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "domain/xml_read.h"

#define BRIDGE_VLAN_VERSION 11000000 /* libvirt 11.0 can set VLAN tags on a Linux bridge */
#define MESSAGE_SIZE        512

struct verdict {
    bool invalid; /* no host would accept the definition */
    char message[MESSAGE_SIZE];
};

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
static void check_vlan_tags(virConnectPtr conn, const char *xml, struct verdict *v)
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

/* To build QEMU's command line, libvirt validates the definition as for a start, but opens no disk. */
static struct verdict ask_libvirt(virConnectPtr conn, const char *xml)
{
    /* Only a real start looks up host devices. These errors come after the validation. */
    static const char *const harmless[] = {"PCI passthrough type", "missing bus/device information", NULL};
    AUTO_FREE char *command = virConnectDomainXMLToNative(conn, "qemu-argv", xml, 0);
    const virError *error = command == NULL ? virGetLastError() : NULL;
    struct verdict v = {.invalid = false};

    if (error != NULL && !contains_any(virt_why(), harmless)) {
        (void)snprintf(v.message, sizeof v.message, "%s", virt_why());
        v.invalid = is_invalid_everywhere(error->code, error->domain, v.message);
    }
    if (!v.invalid) {
        check_vlan_tags(conn, xml, &v);
    }
    return v;
}

static bool file_is_missing(const char *path)
{
    return access(path, F_OK) != 0 && errno == ENOENT;
}

static bool bridge_is_missing(const char *name)
{
    return if_nametoindex(name) == 0 && errno == ENODEV;
}

static struct json_object *list_missing(struct json_object *names, bool (*is_missing)(const char *name))
{
    struct json_object *missing = json_object_new_array();

    for (size_t i = 0; i < list_length(names); i++) {
        if (text_at(names, i) != NULL && is_missing(text_at(names, i))) {
            append_text(missing, text_at(names, i));
        }
    }
    return missing;
}

int check_domain(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *xml = get_text(request, "xml"), *old_xml = get_text(request, "old_xml");
    AUTO_CONNECTION virConnectPtr conn = NULL;
    struct verdict v;

    put_text(result, "node", get_text(request, "node"));
    put_json(result, "missing_files", list_missing(get_json(request, "files"), file_is_missing));
    put_json(result, "missing_bridges", list_missing(get_json(request, "bridges"), bridge_is_missing));
    if (xml == NULL) {
        return RC_OK;
    }
    if (virt_open("qemu:///system", false, &conn, err) != RC_OK) {
        return RC_FAILED;
    }
    v = ask_libvirt(conn, xml);
    if (v.invalid && old_xml != NULL) { /* an earlier mistake must not block other changes */
        const struct verdict old = ask_libvirt(conn, old_xml);

        v.invalid = strcmp(old.message, v.message) != 0;
    }
    if (v.message[0] != '\0') {
        xml_printable(v.message);
        put_text(result, v.invalid ? "invalid" : "unsupported", v.message);
    }
    return RC_OK;
}
