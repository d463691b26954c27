/* check_libvirt.c - checks the networks, filters, secrets and security models of this host's libvirt. */
#include <glib.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "base/ocf.h"
#include "common/rc.h"
#include "disk/luks.h"
#include "vm/cpu.h"
#include "vm/host_query.h"

DEFINE_CLEANUP(cleanup_network, virNetworkPtr, virNetworkFree)
DEFINE_CLEANUP(cleanup_filter, virNWFilterPtr, virNWFilterFree)
DEFINE_CLEANUP(cleanup_secret, virSecretPtr, virSecretFree)

/* Returns true if the last lookup failed with this code. Any other error makes the result unknown. */
static bool is_missing(struct host_query *q, virErrorNumber code, const char *kind, const char *name)
{
    if (q->rc == RC_OK && virGetLastErrorCode() != (int)code) {
        q->rc = err_set(q->e, RC_FAILED, "cannot look up libvirt %s '%s': %s", kind, name, virt_why());
    }
    return q->rc == RC_OK;
}

/* Whether the XPath selects this text in one of libvirt's XML documents. An unreadable one has every text. */
static bool xml_has_text(const char *xml, const char *path, const char *text)
{
    CLEANUP(cpu_words_fini) struct cpu_words texts = {.count = 0};

    if (xml == NULL) {
        return true;
    }
    cpu_for_each_xpath_match(xml, path, cpu_words_add, &texts);
    return texts.count == CPU_WORDS_MAX || cpu_words_contains(&texts, text);
}

/* ---- networks (REQ-L10) ---- */

static virNetworkPtr find_network(struct host_query *q, const char *name)
{
    return host_query_connect(q) != NULL ? virNetworkLookupByName(q->conn, name) : NULL;
}

/* libvirt looks for a bridge that the network only names when a VM starts there, and not before. */
static void describe_network_fault(virNetworkPtr net, const char *name, char why[HOST_CHECK_SIZE])
{
    AUTO_FREE char *bridge = virNetworkGetBridgeName(net);

    if (virNetworkIsActive(net) == 0) {
        (void)snprintf(why, HOST_CHECK_SIZE, "libvirt network '%.200s' is inactive (virsh net-start %.200s)",
                       name, name);
    } else if (bridge != NULL && if_nametoindex(bridge) == 0) {
        (void)snprintf(why, HOST_CHECK_SIZE, "bridge '%.60s' of libvirt network '%.200s' does not exist",
                       bridge, name);
    }
}

void check_network_is_usable(struct host_query *q)
{
    static char last_usable[256]; /* one process may check many VMs, and most share a network */
    CLEANUP(cleanup_network) virNetworkPtr net = NULL;

    if (strcmp(q->value, last_usable) == 0) {
        return;
    }
    net = find_network(q, q->value);
    if (net != NULL) {
        describe_network_fault(net, q->value, q->why);
        (void)snprintf(last_usable, sizeof last_usable, "%s", q->why[0] == '\0' ? q->value : "");
    } else if (is_missing(q, VIR_ERR_NO_NETWORK, "network", q->value)) {
        (void)snprintf(q->why, HOST_CHECK_SIZE, "libvirt network '%.200s' does not exist", q->value);
    }
}

/* libvirt silently ignores an unknown portgroup, and with it the VLAN that the portgroup sets. */
void check_portgroup_exists(struct host_query *q)
{
    AUTO_XML_TEXT xmlChar *name = xml_value_at_path(q->element, "@network");
    CLEANUP(cleanup_network) virNetworkPtr net = name != NULL ? find_network(q, (const char *)name) : NULL;
    AUTO_FREE char *xml = net != NULL ? virNetworkGetXMLDesc(net, 0) : NULL;

    if (!xml_has_text(xml, "/network/portgroup/@name", q->value)) {
        host_query_fail(q, "does not exist in libvirt network '%.60s' (virsh net-update %.60s add portgroup)",
                        (const char *)name, (const char *)name);
    }
}

/* ---- network filters ---- */

void check_filter_exists(struct host_query *q)
{
    CLEANUP(cpu_words_fini) struct cpu_words names = {.count = 0}; /* a set, so a loop of references ends */

    cpu_words_add(q->value, &names);
    for (size_t i = 0; i < names.count && host_query_connect(q) != NULL; i++) {
        CLEANUP(cleanup_filter) virNWFilterPtr filter = virNWFilterLookupByName(q->conn, names.word[i]);
        AUTO_FREE char *xml = filter != NULL ? virNWFilterGetXMLDesc(filter, 0) : NULL;

        if (xml != NULL) {
            cpu_for_each_xpath_match(xml, "/filter/filterref/@filter", cpu_words_add, &names);
            continue;
        }
        if (!is_missing(q, VIR_ERR_NO_NWFILTER, "network filter", names.word[i])) {
            return;
        }
        if (i == 0) {
            host_query_fail(q, "does not exist (virsh nwfilter-define)");
        } else {
            host_query_fail(q, "refers to filter '%.100s', which does not exist (virsh nwfilter-define)",
                            names.word[i]);
        }
        return;
    }
}

/* ---- secrets ---- */

static int secret_usage_type(const xmlNode *secret)
{
    return xml_value_is(secret, "@type", "ceph")    ? VIR_SECRET_USAGE_TYPE_CEPH
           : xml_value_is(secret, "@type", "iscsi") ? VIR_SECRET_USAGE_TYPE_ISCSI
                                                    : VIR_SECRET_USAGE_TYPE_VOLUME;
}

static void fail_secret(struct host_query *q, const char *name, const char *fault)
{
    const xmlNode *device = q->element;
    AUTO_XML_TEXT xmlChar *target = NULL;

    while (!xml_is_named(device->parent, "devices") && !xml_is_named(device->parent, "os")) {
        device = device->parent;
    }
    target = xml_value_at_path(device, "target@dev");
    (void)snprintf(q->why, HOST_CHECK_SIZE, "libvirt secret %.200s for %.20s%s%.60s %s", name,
                   (const char *)device->name, target != NULL ? " " : "",
                   target != NULL ? (const char *)target : "", fault);
}

/* Looks up the secret that the element names by UUID or usage. Returns false if it fails the check. */
static bool find_secret_uuid(struct host_query *q, char found[VIR_UUID_STRING_BUFLEN])
{
    AUTO_XML_TEXT xmlChar *uuid = xml_value_at_path(q->element, "@uuid");
    AUTO_XML_TEXT xmlChar *usage = xml_value_at_path(q->element, "@usage");
    const char *name = uuid != NULL ? (const char *)uuid : usage != NULL ? (const char *)usage : "";
    CLEANUP(cleanup_secret) virSecretPtr secret = NULL;

    if (host_query_connect(q) == NULL) {
        return false;
    }
    secret = uuid != NULL ? virSecretLookupByUUIDString(q->conn, name)
                          : virSecretLookupByUsage(q->conn, secret_usage_type(q->element), name);
    if (secret == NULL && is_missing(q, VIR_ERR_NO_SECRET, "secret", name)) {
        fail_secret(q, name, "does not exist; create it with virsh secret-define and virsh secret-set-value");
    }
    return secret != NULL && virSecretGetUUIDString(secret, found) == 0;
}

void check_secret_exists(struct host_query *q)
{
    char uuid[VIR_UUID_STRING_BUFLEN];

    (void)find_secret_uuid(q, uuid);
}

/* For a secret without a stored value. An ephemeral one may have a value in libvirt's memory; if it is also
 * private, there is no way to tell. */
static bool secret_lacks_value(const char *uuid)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    CLEANUP(cleanup_secret) virSecretPtr secret = NULL;
    AUTO_FREE unsigned char *value = NULL;
    AUTO_FREE char *xml = NULL;
    size_t len = 0;

    if (virt_open(ocf_get("hypervisor"), false, &conn, NULL) != RC_OK ||
        (secret = virSecretLookupByUUIDString(conn, uuid)) == NULL) {
        return false;
    }
    value = virSecretGetValue(secret, &len, 0);
    if (value != NULL) {
        explicit_bzero(value, len);
        return false;
    }
    if (virGetLastErrorCode() != VIR_ERR_INVALID_SECRET) {
        return virGetLastErrorCode() == VIR_ERR_NO_SECRET;
    }
    xml = virSecretGetXMLDesc(secret, 0);
    return !xml_has_text(xml, "/secret/@ephemeral", "yes");
}

void check_secret_has_value(struct host_query *q)
{
    char uuid[VIR_UUID_STRING_BUFLEN], path[100];

    if (!find_secret_uuid(q, uuid)) {
        return;
    }
    (void)snprintf(path, sizeof path, SECRET_VALUE_FILE, uuid);
    if (!host_query_path_exists(q, path) && secret_lacks_value(uuid)) {
        fail_secret(q, uuid, "has no value (virsh secret-set-value)");
    }
}

/* ---- security models ---- */

void check_security_model_is_active(struct host_query *q)
{
    AUTO_FREE char *capabilities = host_query_connect(q) != NULL ? virConnectGetCapabilities(q->conn) : NULL;

    if (!xml_has_text(capabilities, "/capabilities/host/secmodel/model", q->value)) {
        host_query_fail(q, "is not active in libvirt; enable it, or remove <seclabel> from the domain XML");
    }
}
