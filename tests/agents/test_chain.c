/* The VM agent writes a disk's whole backing chain into the domain XML as <backingStore> elements. If a
 * backing file is missing, remote or not a plain image, the agent leaves the XML unchanged. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/disk/image_set.h"
#include "shell.h"

static char dir[] = "/tmp/chain.XXXXXX";

/* The domain's text after domain_add_backing_chains(), with a disk of this image, and without the test's
 * folder; the caller frees it. */
static char *xml_with_chain(const char *image, const char *format, const char *more)
{
    char xml[1024], *text;
    struct err e = ERR_INIT;
    struct domain d;

    (void)snprintf(
        xml, sizeof xml,
        "<domain><devices><disk type='file' device='disk'><driver type='%s'/><source file='%s/%s'/>%s"
        "<target dev='vda'/></disk></devices></domain>",
        format, dir, image, more);
    assert_int_equal(domain_load(xml, strlen(xml), "test", &d, &e), RC_OK);
    assert_int_equal(domain_add_backing_chains(&d), RC_OK);
    text = strdup(d.xml);
    domain_fini(&d);
    for (char *at; (at = strstr(text, dir)) != NULL;) {
        memmove(at, at + sizeof dir - 1, strlen(at + sizeof dir - 1) + 1);
    }
    return text;
}

static void assert_chain_has(const char *image, const char *want)
{
    char *text = xml_with_chain(image, "qcow2", "");

    if (strstr(text, want) == NULL) {
        fail_msg("'%s' lacks '%s'", text, want);
    }
    free(text);
}

static void assert_unchanged(const char *image, const char *format, const char *more)
{
    char *text = xml_with_chain(image, format, more);

    if (strstr(text, "<format") != NULL) {
        fail_msg("'%s' names more than is certain", text);
    }
    free(text);
}

/* The chain has virsh's snapshot names, relative paths, and a raw image at its end. */
static void every_backing_file_is_written_into_the_xml(void **unused)
{
    (void)unused;
    make("cd $D; qemu-img create -q -f raw disk.raw 1M; qemu-img create -q -f qcow2 -b disk.raw -F raw "
         "w.daily;"
         "qemu-img create -q -f qcow2 -b $D/w.daily -F qcow2 w.monday; qemu-img create -q -f qcow2 lone 1M;"
         "qemu-img create -q -f qcow2 -b lone -F qcow2 on-lone");
    assert_chain_has("w.monday",
                     "<backingStore type=\"file\"><format type=\"qcow2\"/><source file=\"/w.daily\"/>"
                     "<backingStore type=\"file\"><format type=\"raw\"/><source file=\"/disk.raw\"/>"
                     "<backingStore/></backingStore></backingStore>");
    assert_chain_has("on-lone", "<source file=\"/lone\"/><backingStore/></backingStore>");
    assert_unchanged("lone", "qcow2", "");
    assert_unchanged("w.monday", "raw", "");
    assert_unchanged("w.monday", "qcow2", "<backingStore/>"); /* its owner has said it */
}

/* A chain that ends too early would hide the remaining backing files from the guest. */
static void the_domain_xml_is_unchanged_if_a_backing_file_is_not_a_plain_local_image(void **unused)
{
    (void)unused;
    make("cd $D; qemu-img create -q -f qcow2 -u -b nbd://host/x -F raw far 1M;"
         "qemu-img create -q -f qcow2 -b far -F qcow2 -u on-far 1M;"
         "qemu-img create -q -f qcow2 -u -b $D/missing -F raw lost 1M;"
         "qemu-img create -q -f qcow2 -b "
         "'json:{\"driver\":\"raw\",\"offset\":512,\"file\":{\"driver\":\"file\","
         "\"filename\":\"disk.raw\"}}' -F raw part;"
         "qemu-img create -q -f qcow2 -o data_file=$D/data below-data 1M;"
         "qemu-img create -q -f qcow2 -b below-data -F qcow2 on-data; printf x >no-image;"
         "qemu-img create -q -f qcow2 -u -b no-image -F qcow2 odd 1M");
    assert_unchanged("far", "qcow2", "");
    assert_unchanged("on-far", "qcow2", "");
    assert_unchanged("lost", "qcow2", "");
    assert_unchanged("part", "qcow2", "");
    assert_unchanged("on-data", "qcow2", "");
    assert_unchanged("odd", "qcow2", "");
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -rf $D");
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_backing_file_is_written_into_the_xml),
        cmocka_unit_test(the_domain_xml_is_unchanged_if_a_backing_file_is_not_a_plain_local_image),
    };

    if (mkdtemp(dir) == NULL || setenv("D", dir, 1) != 0) {
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, clean);
}
