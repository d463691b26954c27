/* Tests the checks of user input for a new VM. Malformed SSH public keys are refused, and so is user data
 * that cloud-init would ignore. An image URL is displayed without its credentials and query string. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "vm/import_reader.h"
#include "vm/ssh_keys.h"
#include "vm/user_data.h"

#define HEAD "AAAAC3NzaC1lZDI1NTE5AAAAIPYP1Fnn"
#define TAIL "VvpOMvS5cBjyvrMvtUOWEIaxM0Yf8kqiQ1vM"
#define KEY  "ssh-ed25519 " HEAD TAIL

static void ssh_public_keys_are_parsed_in_openssh_and_rfc_4716_format(void **state)
{
    static const char text[] = "# two\r\n---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: \"a \\\r\nb\"\r\n" HEAD
                               "\r\n" TAIL "\r\n---- END SSH2 PUBLIC KEY ----\r\n\r\n no-pty\t" KEY " bob ";
    AUTO_JSON struct json_object *keys = json_object_new_array();

    (void)state;
    assert_int_equal(ssh_keys_parse(text, strlen(text), keys, NULL), 0);
    assert_int_equal(list_length(keys), 2);
    assert_string_equal(text_at(keys, 0), KEY);
    assert_string_equal(text_at(keys, 1), "no-pty " KEY " bob");
}

static void an_ssh_public_key_truncated_at_any_length_is_refused(void **state)
{
    AUTO_JSON struct json_object *keys = json_object_new_array();
    char text[] = KEY;

    (void)state;
    for (size_t length = strlen(text); length-- > 0;) {
        text[length] = '\0';
        assert_int_equal(ssh_keys_parse(text, length, keys, NULL), RC_BAD_INPUT);
    }
}

static void user_data_is_refused_only_if_cloud_init_would_ignore_it(void **state)
{
    static const struct {
        const char *text, *error;
    } cases[] = {
        {"#cloud-config", ""},
        {"\n#cloud-config\r\n---\r\nruncmd:\r\n- [wget, http://a/b]\r\n", ""},
        {"#!/bin/sh\n\t: [", ""},
        {"## template: jinja\n#cloud-config\n{% if a %}", ""},
        {"#cloud-config-archive\n- a", ""},
        {"#cloud_config\na: b", "first line"},
        {"#cloud-config\nusers:\n\t- name: a", "line 3 "},
        {"#cloud-config\nhostname:a", "a key is expected"},
        {"#cloud-config\na: b\n---\nc: d", "second document"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct err err = ERR_INIT;
        int rc = user_data_check(cases[i].text, &err);

        if ((rc == 0) != (*cases[i].error == '\0') || strstr(err.msg, cases[i].error) == NULL) {
            fail_msg("%s: got '%s'", cases[i].text, err.msg);
        }
    }
}

static void an_import_url_is_shown_without_its_credentials_and_query(void **state)
{
    (void)state;
    assert_string_equal(import_reader_display_name("/a@b/c?.ova").text, "/a@b/c?.ova");
    assert_string_equal(import_reader_display_name("https://u:p@/w@host/a.ova?t=1").text,
                        "https://host/a.ova");
    assert_string_equal(import_reader_display_name("https://u:p?w@host/a.ova").text, "https://...");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ssh_public_keys_are_parsed_in_openssh_and_rfc_4716_format),
        cmocka_unit_test(an_ssh_public_key_truncated_at_any_length_is_refused),
        cmocka_unit_test(user_data_is_refused_only_if_cloud_init_would_ignore_it),
        cmocka_unit_test(an_import_url_is_shown_without_its_credentials_and_query),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
