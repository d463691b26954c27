/* Tests the checks of user input for a new VM. Malformed SSH public keys are refused, and so is user data
 * that cloud-init would ignore. An image URL is displayed without its credentials and query string. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "common/guest_address.h"
#include "output/output.h"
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

static void text_before_an_ssh_key_is_refused_unless_sshd_knows_it_as_options(void **state)
{
    static const char *const wrong[] = {"key=" KEY,  "- " KEY,        "\"" KEY,
                                        "key: " KEY, "from=\"a " KEY, "no-pty," KEY};
    static const char right[] = "restrict,command=\"echo \\\" AAAA\",X11-forwarding ssh-ed25519  " HEAD TAIL;
    AUTO_JSON struct json_object *keys = json_object_new_array();

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(ssh_keys_parse(wrong[i], strlen(wrong[i]), keys, NULL), RC_BAD_INPUT);
    }
    assert_int_equal(ssh_keys_parse(right, strlen(right), keys, NULL), 0);
}

static void a_guest_address_that_cannot_work_is_refused(void **state)
{
    static const char *const cases[][2] = {
        {"10.0.0.15/24,gateway=10.0.0.1,fd00::5/64,gateway=fd00::1,dns=9.9.9.9", ""},
        {"10.0.0.0/31,gateway=10.0.0.1,gateway=fe80::1", ""},
        {"203.0.113.15/32,gateway=198.51.100.1", ""},
        {"10.0.0.15/24,gateway=10.0.1.1", "outside"},
        {"10.0.0.15/24,gateway=10.0.0.15", "own address"},
        {"10.0.0.15/24,gateway=fd00::1", "IP version"},
        {"10.0.0.0/24", "broadcast"},
        {"10.0.0.127/25", "broadcast"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct err err = ERR_INIT;
        int rc = guest_address_check_list(cases[i][0], &err);

        if ((rc == 0) != (*cases[i][1] == '\0') || strstr(err.msg, cases[i][1]) == NULL) {
            fail_msg("%s: got '%s'", cases[i][0], err.msg);
        }
    }
}

static void only_a_gateway_outside_the_subnet_gets_a_direct_route(void **state)
{
    char config[GUEST_NETWORK_CONFIG_SIZE];

    (void)state;
    guest_address_format_network_config("203.0.113.15/32,gateway=198.51.100.1,fd00::5/64,gateway=fd00::1",
                                        "m", config);
    assert_string_equal(strstr(config, "    gateway"),
                        "    gateway4: '198.51.100.1'\n"
                        "    routes:\n"
                        "    - {to: '198.51.100.1/32', via: '0.0.0.0', scope: link}\n"
                        "    - {to: '::/0', via: 'fd00::1'}\n");
    guest_address_format_network_config("fd00::5/128,gateway=fd01::1,gateway=fd02::1", "m", config);
    assert_string_equal(strstr(config, "    gateway"), "    gateway6: 'fd01::1'\n"
                                                       "    routes:\n"
                                                       "    - {to: 'fd01::1/128', via: '::', scope: link}\n"
                                                       "    - {to: 'fd02::1/128', via: '::', scope: link}\n"
                                                       "    - {to: '::/0', via: 'fd02::1'}\n");
}

static void a_file_name_that_is_not_utf8_is_made_valid_for_json_and_xml(void **state)
{
    (void)state;
    assert_string_equal(out_utf8("B\xfcro \xc0\x80 \xed\xa0\x80 \xe2\x82"), "B?ro ?? ??? ??");
    assert_string_equal(out_utf8("Büro € \xf0\x9f\x98\x80"), "Büro € \xf0\x9f\x98\x80");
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
        {"#cloud-config\npassword: !Winter2027", "YAML tag"},
        {"#cloud-config\npassword: *Winter2027", "no such YAML anchor"},
        {"#cloud-config\npassword: &Winter2027", "read as empty"},
        {"#cloud-config\npassword: =", "reserved"},
        {"#cloud-config\nhostname: {{ v1.local_hostname }}", "line 2 "},
        {"#cloud-config\na: &x 1\nb: &x 2", "defined twice"},
        {"#cloud-config\na: &x {b: [c, {d: e}], f: !!binary AA==}\ng: {<<: *x, h: '!i'}\nj:\nk: [l]", ""},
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
    assert_string_equal(import_reader_display_name("u:p@host/a.ova?t=1").text, "host/a.ova");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ssh_public_keys_are_parsed_in_openssh_and_rfc_4716_format),
        cmocka_unit_test(an_ssh_public_key_truncated_at_any_length_is_refused),
        cmocka_unit_test(text_before_an_ssh_key_is_refused_unless_sshd_knows_it_as_options),
        cmocka_unit_test(a_guest_address_that_cannot_work_is_refused),
        cmocka_unit_test(only_a_gateway_outside_the_subnet_gets_a_direct_route),
        cmocka_unit_test(a_file_name_that_is_not_utf8_is_made_valid_for_json_and_xml),
        cmocka_unit_test(user_data_is_refused_only_if_cloud_init_would_ignore_it),
        cmocka_unit_test(an_import_url_is_shown_without_its_credentials_and_query),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
