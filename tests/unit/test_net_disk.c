/*
 * Tests the names of network disks (RBD, NBD, iSCSI and Gluster). Different notations for the same disk, from
 * an operator or from libvirt, are normalized to one name. An invalid server or pool specification is
 * refused.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <string.h>

#include "common/net_disk.h"

static char out[NET_DISK_SIZE], url[NET_DISK_SIZE + 8];

static void a_network_disk_has_one_canonical_name(void **unused)
{
    static const struct {
        const char *protocol, *host, *port, *name, *text, *source, *url;
    } disks[] = {
        {"rbd", "mon1", "6789", "vms/web1", "rbd:vms/web1", "rbd:vms", "rbd:vms/web1"},
        {"nbd", "Storage.Example", "10809", "web1", "nbd:storage.example/web1", "nbd:storage.example",
         "nbd://storage.example/web1"},
        {"nbd", "10.0.0.9", "10810", "", "nbd:10.0.0.9:10810/", "nbd:10.0.0.9:10810",
         "nbd://10.0.0.9:10810/"},
        {"iscsi", "2001:db8::9", "", "iqn.2026-01.example:vms/1",
         "iscsi:[2001:db8::9]/iqn.2026-01.example:vms/1", "iscsi:[2001:db8::9]/iqn.2026-01.example:vms",
         "iscsi://[2001:db8::9]/iqn.2026-01.example:vms/1"},
        {"gluster", "g1", "24007", "Vol/dir/web1.raw", "gluster:g1/Vol/dir/web1.raw", "gluster:g1/Vol",
         "gluster://g1/Vol/dir/web1.raw"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof disks / sizeof *disks; i++) {
        assert_true(
            net_disk_format_name(disks[i].protocol, disks[i].host, disks[i].port, disks[i].name, out));
        assert_string_equal(out, disks[i].text);
        assert_true(net_disk_format_url(disks[i].text, url));
        assert_string_equal(url, disks[i].url);
        assert_true(net_disk_derive_volume_source(disks[i].text, out));
        assert_string_equal(out, disks[i].source);
        assert_null(
            net_source_normalize(disks[i].source, out)); /* what is proposed to an operator is taken */
        assert_string_equal(out, disks[i].source);
    }
    assert_null(net_source_normalize("iscsi:San1:3260/iqn.2026-01.example:VMs", out));
    assert_string_equal(out, "iscsi:san1/iqn.2026-01.example:VMs");
    assert_null(net_source_normalize("rbd:vms/blue", out)); /* a namespace */
}

static void a_malformed_or_localhost_source_for_a_network_volume_is_refused(void **unused)
{
    static const char *const wrong[][2] = {
        {"", "followed by a valid server"},
        {"vms", "followed by a valid server"},
        {"/srv/vms", "followed by a valid server"},
        {"http:web/iso", "followed by a valid server"},
        {"nbd:", "followed by a valid server"},
        {"nbd:host:port", "followed by a valid server"},
        {"nbd:[::9]9", "followed by a valid server"},
        {"rbd:", "volume name is missing"},
        {"iscsi:san1", "volume name is missing"},
        {"nbd:host/web1", "names a single disk"},
        {"gluster:g1/vol/web1", "names a single disk"},
        {"rbd:vms/", "empty name"},
        {"rbd:vms'", "invalid character"},
        {"nbd:localhost", "different server on each host"},
        {"nbd:127.0.0.2:10810", "different server on each host"},
        {"iscsi:[::1]/iqn.x", "different server on each host"},
    };
    char longest[2 * NET_DISK_SIZE] = "rbd:";

    (void)unused;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        const char *why = net_source_normalize(wrong[i][0], out);

        if (why == NULL || strstr(why, wrong[i][1]) == NULL) {
            fail_msg("of '%s' it said '%s'", wrong[i][0], why != NULL ? why : "nothing");
        }
    }
    memset(longest + 4, 'x', NET_DISK_SIZE);
    assert_non_null(net_source_normalize(longest, out));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_network_disk_has_one_canonical_name),
        cmocka_unit_test(a_malformed_or_localhost_source_for_a_network_volume_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
