/* Before a replicated VM starts at the replica site, the network names in its domain XML are replaced with
 * that site's network names. In a test failover, the VM also gets a new UUID and is isolated from the
 * production networks (rule H3 in docs/dev/rules.md). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/rc.h"
#include "replica/store/definition.h"

static const char definition[] =
    "<domain type='kvm'><name>web1</name><uuid>978a9d22-d0af-484a-8521-4dcc3eb70087</uuid>"
    "<genid>978a9d22-0000-4000-8000-000000000001</genid><sysinfo type='smbios'><system>"
    "<entry name='uuid'>978a9d22-d0af-484a-8521-4dcc3eb70087</entry></system></sysinfo><devices>"
    "<interface type='bridge'><mac address='52:54:00:77:00:01'/><source bridge='br0'/></interface>"
    "<interface type='network'><source network='dmz'/><link state='up'/></interface>"
    "<serial type='file'><source path='/var/log/web1'/><log file='/var/log/web1.old'/></serial>"
    "</devices></domain>";

static char *adapt(struct json_object *networks, bool test, const char *network)
{
    struct err e = ERR_INIT;
    char *xml = adapt_definition_to_site(definition, networks, test, network, &e);

    if (xml == NULL) {
        fail_msg("%s", e.msg);
    }
    return xml;
}

static void a_replicas_network_names_are_mapped_to_those_of_the_replica_site(void **unused)
{
    struct json_object *networks = json_object_new_object();
    char *xml;

    (void)unused;
    (void)json_object_object_add(networks, "br0", json_object_new_string("lan"));
    xml = adapt(networks, false, "");
    assert_non_null(strstr(xml, "<source bridge=\"lan\"/>"));
    assert_non_null(strstr(xml, "<source network=\"dmz\"/>"));
    assert_non_null(strstr(xml, "<uuid>978a9d22"));
    assert_non_null(strstr(xml, "<link state=\"up\"/>"));
    free(xml);
    json_object_put(networks);
}

static void a_test_failover_vm_has_a_new_uuid_and_disconnected_nics(void **unused)
{
    const char *first, *second;
    char *xml = adapt(NULL, true, "");

    (void)unused;
    assert_null(strstr(xml, "978a9d22"));
    assert_memory_equal(strchr(strstr(xml, "<uuid"), '>'), strchr(strstr(xml, "<entry"), '>'), 37);
    assert_non_null(strstr(xml, "52:54:00:77:00:01"));
    first = strstr(xml, "<link state=\"down\"/>");
    assert_non_null(first);
    second = strstr(first + 1, "<link state=\"down\"/>");
    assert_non_null(second);
    assert_null(strstr(xml, "state=\"up\""));
    assert_non_null(strstr(xml, "<serial type=\"pty\"/>")); /* the other one writes to its file */
    free(xml);
}

static void a_test_failover_vm_uses_only_the_chosen_test_network(void **unused)
{
    char *xml = adapt(NULL, true, "cage");

    (void)unused;
    assert_null(strstr(xml, "br0"));
    assert_null(strstr(xml, "dmz"));
    assert_null(strstr(xml, "type=\"bridge\""));
    assert_non_null(strstr(strstr(xml, "network=\"cage\"") + 1, "network=\"cage\""));
    free(xml);
}

static void malformed_domain_xml_of_a_replica_is_refused(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    assert_null(adapt_definition_to_site("<domain>", NULL, false, "", &e));
    assert_int_equal(e.rc, RC_BAD_INPUT);
}

static void a_replica_has_no_network_access_during_its_boot_test(void **unused)
{
    struct err e = ERR_INIT;
    char *xml = adapt_definition_for_boot_test(
        "<domain><uuid>978a9d22-d0af-484a-8521-4dcc3eb70087</uuid><devices>"
        "<interface type='bridge'><mac address='52:54:00:77:00:01'/><source bridge='br0'/>"
        "<vlan><tag id='7'/></vlan></interface><serial type='pty'/><console type='pty'/>"
        "</devices></domain>",
        "/vol/console.log", &e);

    (void)unused;
    assert_non_null(xml);
    assert_null(strstr(xml, "978a9d22"));
    assert_string_equal(
        strstr(xml, "<devices>"),
        "<devices><interface type=\"user\"><mac address=\"52:54:00:77:00:01\"/>"
        "<link state=\"down\"/></interface><serial type=\"file\"><source path=\"/vol/console.log\"/></serial>"
        "</devices></domain>");
    free(xml);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replicas_network_names_are_mapped_to_those_of_the_replica_site),
        cmocka_unit_test(a_test_failover_vm_has_a_new_uuid_and_disconnected_nics),
        cmocka_unit_test(a_test_failover_vm_uses_only_the_chosen_test_network),
        cmocka_unit_test(malformed_domain_xml_of_a_replica_is_refused),
        cmocka_unit_test(a_replica_has_no_network_access_during_its_boot_test),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
