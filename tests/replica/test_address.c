/* After a site failover, a guest gets its new IP address from a cloud-init disk. The tests read that disk as
 * a guest would. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "replica/failover/address.h"

#define DOMAIN(card)                                                                                         \
    "<domain type='kvm'><name>web1</name><devices><disk type='file' device='disk'><source file='/vol/a'/>"   \
    "<target dev='vda' bus='virtio'/></disk>" card "</devices></domain>"
#define CARD "<interface type='bridge'><mac address='52:54:00:77:00:01'/><source bridge='br0'/></interface>"

static uint8_t image[FAT_BYTES];

static unsigned number(const uint8_t *at, unsigned bytes)
{
    unsigned n = 0;

    while (bytes-- > 0) {
        n = n << 8 | at[bytes];
    }
    return n;
}

/* Follows the boot sector, the folder's long names and the table of clusters. */
static void read_file(const char *name, char *out, size_t size)
{
    const uint8_t *table = image + number(image + 14, 2) * FAT_SECTOR;
    const uint8_t *root = table + image[16] * number(image + 22, 2) * FAT_SECTOR;
    const uint8_t *data = root + number(image + 17, 2) * 32;
    static const uint8_t places[13] = {1, 3, 5, 7, 9, 14, 16, 18, 20, 22, 24, 28, 30};
    char found[64] = "";

    for (const uint8_t *e = root; e < data && e[0] != 0; e += 32) {
        if (e[11] == 0x0f) {
            for (unsigned i = 0; i < 13; i++) {
                found[((e[0] & 0x3f) - 1) * 13 + i] = (char)e[places[i]];
            }
        } else if (strcmp(found, name) == 0) {
            unsigned cluster = number(e + 26, 2), left = number(e + 28, 4);

            assert_true(left < size);
            for (out[left] = '\0'; left > 0;) {
                unsigned n = left < FAT_SECTOR ? left : FAT_SECTOR, next = number(table + cluster * 3 / 2, 2);

                memcpy(out, data + (cluster - 2) * FAT_SECTOR, n);
                out += n;
                left -= n;
                cluster = cluster % 2 == 0 ? next & 0xfff : next >> 4;
            }
            assert_int_equal(cluster, 0xfff);
            return;
        } else {
            memset(found, 0, sizeof found);
        }
    }
    fail_msg("there is no file %s", name);
}

static char *assign_address(const char *xml, const char *address, struct err *e)
{
    char path[] = "/tmp/test_address.XXXXXX", *out;
    int fd = mkstemp(path);
    FILE *f;

    assert_true(fd >= 0 && close(fd) == 0);
    out = address_add_cloud_init_disk(xml, address, path, e);
    f = fopen(path, "r");
    assert_non_null(f);
    assert_true(out == NULL || fread(image, 1, sizeof image, f) == sizeof image);
    (void)fclose(f);
    (void)unlink(path);
    return out;
}

static void the_cloud_init_disk_contains_the_network_configuration(void **state)
{
    struct err e = ERR_INIT;
    char text[4096],
        *xml = assign_address(DOMAIN(CARD), "10.2.0.15/24,gateway=10.2.0.1,dns=10.2.0.53,dns=10.2.0.54", &e);

    (void)state;
    assert_non_null(xml);
    assert_non_null(strstr(xml, "<target dev=\"vdb\" bus=\"virtio\"/><readonly/>"));
    free(xml);
    assert_memory_equal(image + 43, "CIDATA     ", 11);
    read_file("network-config", text, sizeof text);
    assert_string_equal(text, "version: 2\n"
                              "ethernets:\n"
                              "  card0:\n"
                              "    match: {macaddress: '52:54:00:77:00:01'}\n"
                              "    addresses:\n"
                              "    - '10.2.0.15/24'\n"
                              "    routes:\n"
                              "    - {to: '0.0.0.0/0', via: '10.2.0.1'}\n"
                              "    nameservers:\n"
                              "      addresses:\n"
                              "      - '10.2.0.53'\n"
                              "      - '10.2.0.54'\n");
    read_file("meta-data", text, sizeof text);
    assert_memory_equal(text, "instance-id: clusterd-", 22);
    read_file("user-data", text, sizeof text);
    assert_memory_equal(text, "#cloud-config\n", 14);
}

static void the_cloud_init_disk_is_attached_after_all_other_disks(void **state)
{
    struct err e = ERR_INIT;
    char *xml = assign_address(
        DOMAIN("<disk type='file'><source file='/vol/b'/><target dev='vdz' bus='virtio'/></disk>" CARD),
        "10.2.0.15/24", &e);

    (void)state;
    assert_non_null(xml);
    assert_non_null(strstr(xml, "<target dev=\"vdaa\" bus=\"virtio\"/><readonly/>"));
    free(xml);
}

static void assigning_a_failover_ip_address_to_a_vm_without_a_nic_is_refused(void **state)
{
    struct err e = ERR_INIT;

    (void)state;
    assert_null(assign_address(DOMAIN(""), "10.2.0.15/24", &e));
    assert_int_equal(e.rc, RC_REFUSED);
}

static void files_of_about_one_sector_are_stored_intact_in_the_cloud_init_fat_image(void **state)
{
    static char long_text[5000], out[sizeof long_text + 1];

    (void)state;
    memset(long_text, 'x', sizeof long_text - 1);
    long_text[2000] = 'y';
    for (size_t size = 511; size <= 513; size++) {
        char text[600] = "";

        memset(text, 'a', size);
        assert_int_equal(
            fat_build_image(image, "A", (struct fat_file[]){{"a", text}, {"long.txt", long_text}}, 2), 0);
        read_file("a", out, sizeof out);
        assert_string_equal(out, text);
        read_file("long.txt", out, sizeof out);
        assert_string_equal(out, long_text);
    }
    assert_int_equal(fat_build_image(image, "TOO LONG A LABEL", NULL, 0), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cloud_init_disk_contains_the_network_configuration),
        cmocka_unit_test(the_cloud_init_disk_is_attached_after_all_other_disks),
        cmocka_unit_test(assigning_a_failover_ip_address_to_a_vm_without_a_nic_is_refused),
        cmocka_unit_test(files_of_about_one_sector_are_stored_intact_in_the_cloud_init_fat_image),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
