/* test_cipher.c - encrypted recovery points keep their format, and QEMU can use an encrypted fleecing image.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/program.h"
#include "common/rc.h"
#include "replica/delta/cipher.h"
#include "replica/delta/delta.h"
#include "replica/send/fleece.h"

/* The expected values come from OpenSSL and the description in file-formats.md. */
static void stored_points_stay_readable(void **unused)
{
    static uint8_t data[2 * DELTA_BLOCK + 512];
    struct passphrase *p = calloc(1, sizeof *p + 6);
    struct cipher c;

    (void)unused;
    assert_non_null(p);
    memcpy(p->value, "secret", p->len = 6);
    assert_int_equal(cipher_derive(p, "uuid/vda", &c, NULL), RC_OK);
    free(p);
    assert_string_equal(c.label.check, "af64208b706dd54692c5e9acbfae91b6");

    memset(data + DELTA_BLOCK, 'x', DELTA_BLOCK + 512);
    assert_int_equal(cipher_encrypt(&c, 2 * DELTA_BLOCK, data, sizeof data, NULL), RC_OK);
    assert_true(data[0] == 0 && memcmp(data, data + 1, DELTA_BLOCK - 1) == 0);
    assert_memory_equal(data + DELTA_BLOCK, "\xff\x85\xcc\x63\xea\xa5\x16\x9a", 8);
    assert_memory_equal(data + sizeof data - 8, "\xbd\x4d\xf6\x82\xd3\x59\x1a\xec", 8);

    assert_int_equal(cipher_decrypt(&c, 3 * DELTA_BLOCK, data + DELTA_BLOCK, DELTA_BLOCK + 512, NULL), RC_OK);
    assert_true(data[DELTA_BLOCK] == 'x' &&
                memcmp(data + DELTA_BLOCK, data + DELTA_BLOCK + 1, DELTA_BLOCK + 511) == 0);
}

static void an_encrypted_fleecing_image_hides_its_blocks(void **unused)
{
    static const char script[] =
        "set -e; trap 'rm $0' EXIT; key=\"--object secret,id=k,data=$1\";"
        "image=driver=qcow2,encrypt.key-secret=k,file.filename=$0;"
        "qemu-io $key --image-opts $image -c 'write -P 120 1M 128k' -c 'read -P 120 1M 128k';"
        "qemu-img check $key --image-opts $image; ! grep -q xxxxxxxxxxxxxxxx $0";
    char path[] = "/tmp/test_cipher.XXXXXX", passphrase[FLEECE_PASSPHRASE_SIZE];
    AUTO_CLOSE int fd = mkstemp(path);
    struct err e = ERR_INIT;

    (void)unused;
    assert_true(fleece_write_image(fd, UINT64_C(5) << 40, passphrase));
    (void)program_run((const char *const[]){"sh", "-c", script, path, passphrase, NULL}, &e);
    assert_string_equal(e.msg, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_points_stay_readable),
        cmocka_unit_test(an_encrypted_fleecing_image_hides_its_blocks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
