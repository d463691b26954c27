/*
 * Tests the masking of secrets in the parameters of fence devices, alerts and volumes. A value is shown only
 * if it is known to be harmless, such as an IP address. All other values are replaced with asterisks in
 * logged commands, agent output and the event history.
 */
#include "common/secret.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "service/view_secret.h"

static void parameter_values_are_masked_unless_known_to_be_harmless(void **state)
{
    static const struct {
        enum secret_owner owner;
        bool shown;
        const char *key, *value;
    } rows[] = {
        {SECRET_FENCE, true, "ip", "fd00::1"},
        {SECRET_FENCE, true, "plug.node1", "3"},
        {SECRET_FENCE, true, "username", "admin@vsphere.local"},
        {SECRET_FENCE, true, "auth", "md5"},
        {SECRET_FENCE, false, "hexadecimal_kg", "abc123"},
        {SECRET_FENCE, false, "password.node1", "abc"},
        {SECRET_FENCE, false, "password.ip", "abc"},
        {SECRET_FENCE, false, "ip", "admin:abc@bmc1"},
        {SECRET_FENCE, false, "api_path", "/api?token=abc"},
        {SECRET_FENCE, false, "i", "abc"},
        {SECRET_FENCE, false, "", "abc"},
        {SECRET_ALERT, true, "sendmail", "/usr/bin/msmtp"},
        {SECRET_ALERT, false, "API_TOKEN", "one"},
        {SECRET_ALERT, false, "auth", "abc"},
        {SECRET_ALERT, false, "trap_options", "-A abc"},
        {SECRET_VOLUME, true, "fstype", "xfs"},
        {SECRET_VOLUME, false, "options", "pass=abc"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_string_equal(secret_value_or_mask(rows[i].owner, rows[i].key, rows[i].value),
                            rows[i].shown ? rows[i].value : SECRET_MASK);
    }
}

static void only_the_secrets_in_a_command_are_masked(void **state)
{
    static const char *const rows[][2] = {
        {"alert-add a program=/p recipient=https://h/x?a=b c d=e kind=vm kind=node",
         "alert-add a program=/p recipient=******** kind=vm kind=node"},
        {"alert-add a program=/p recipient=abc - rejected: it exists",
         "alert-add a program=/p recipient=******** - rejected: it exists"},
        {"alert-add a mail=ops@example.org", "alert-add a mail=ops@example.org"},
        {"volume-add v source=/dev/a agents=ocf:a:B\noptions=u=x,pass=a b\nfstype=xfs\nocf:a:C\nPIN=1\n "
         "path=/v",
         "volume-add v source=/dev/a agents=ocf:a:B\noptions=********\nfstype=xfs\nocf:a:C\nPIN=******** "
         "path=/v"},
        {"vm-set a recipient=b", "vm-set a recipient=b"},
    };
    char text[200];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        (void)snprintf(text, sizeof text, "%s", rows[i][0]);
        for (int again = 0; again < 2; again++) { /* when it is stored, and when it is read */
            secret_mask_command(text, sizeof text);
            assert_string_equal(text, rows[i][1]);
        }
    }
}

static void secret_parameter_values_are_masked_in_agent_output(void **state)
{
    static const char *const rows[][2] = {
        {"ipmitool -H bmc1 -Pabc -y abcdefgh", "ipmitool -H bmc1 -P******** -y ********"},
        {"cut short: -y abcdef", "cut short: -y ********"},
        {"-P 'left'\"'\"'right' failed", "-P '********'\"'\"'********' failed"},
        {"mount -o pass=xyz /dev/a: exit status 2", "mount -o ******** /dev/a: exit status 2"},
    };
    struct buf list = BUF_INIT;
    char text[200], small[12] = "abc \xc3\xa4\xc3\xa4";

    (void)state;
    secret_collect_from_param(&list, SECRET_FENCE, "ip", "bmc1");
    secret_collect_from_param(&list, SECRET_FENCE, "password", "abc");
    secret_collect_from_param(&list, SECRET_FENCE, "hexadecimal_kg", "abcdefgh");
    secret_collect_from_param(&list, SECRET_FENCE, "passwd", "left'right");
    secret_collect_from_param(&list, SECRET_ALERT, "tries", "2");
    secret_collect_from_agents(&list, "ocf:a:B\ndevice=/dev/a\noptions=pass=xyz\n");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        (void)snprintf(text, sizeof text, "%s", rows[i][0]);
        secret_mask_listed_values(&list, text, sizeof text);
        assert_string_equal(text, rows[i][1]);
    }
    secret_mask_listed_values(&list, small, sizeof small);
    assert_string_equal(small, "******** \xc3\xa4");
    (void)snprintf(small, sizeof small, "abc x\xc3\xa4\xc3\xa4");
    secret_mask_listed_values(&list, small, sizeof small);
    assert_string_equal(small, "******** x"); /* not half of a character */
    list.failed = true;
    secret_mask_listed_values(&list, text, sizeof text);
    assert_string_equal(text, SECRET_MASK);
    buf_fini(&list);
}

static const char *text_of(struct json_object *events, size_t i, const char *key)
{
    return json_object_get_string(json_object_object_get(json_object_array_get_idx(events, i), key));
}

static void secrets_that_older_releases_wrote_to_the_audit_trail_are_masked_when_read(void **state)
{
    static const char rows[] =
        "[{'kind': 'job-result', 'text': 'status failed (1): Unable to run ipmitool -P abc123'},"
        " {'kind': 'job', 'text': 'alert', 'why': 'alert-add a program=/p recipient=abc456'}]";
    static char key[] = "password", value[] = "abc123";
    static struct state s;
    struct kv param = {key, value};
    struct fence_device device = {.param = &param, .params = 1}, *devices[] = {&device};
    struct view v = {.s = &s};
    struct json_object *events = json_tokener_parse(rows);

    (void)state;
    s.fence = devices;
    s.fences = 1;
    view_mask_secrets(&v, events, "JOB");
    assert_string_equal(text_of(events, 0, "text"), "status failed (1): Unable to run ipmitool -P ********");
    assert_string_equal(text_of(events, 1, "why"), "alert-add a program=/p recipient=********");
    json_object_put(events);

    events = json_tokener_parse("{'operations': [{'error': 'ipmitool -P abc123', 'why': null}]}");
    view_mask_secrets(&v, events, NULL);
    assert_string_equal(text_of(json_object_object_get(events, "operations"), 0, "error"),
                        "ipmitool -P ********");
    json_object_put(events);

    events = json_tokener_parse(rows);
    view_mask_secrets(&v, events, "abc");
    assert_int_equal(json_object_array_length(events), 0);
    json_object_put(events);
}

static void a_password_at_the_end_of_a_long_multiline_message_is_masked(void **state)
{
    static char key[] = "password", value[] = "abc123";
    static struct state s;
    struct kv param = {key, value};
    struct fence_device device = {.param = &param, .params = 1}, *devices[] = {&device};
    struct view v = {.s = &s};
    struct json_object *answer = json_tokener_parse("{'blockers': []}");
    char text[2048];

    (void)state;
    s.fence = devices;
    s.fences = 1;
    (void)snprintf(text, sizeof text, "%800s\n%800s\nlast error: ipmitool -P abc123\n", "a", "b");
    json_object_object_add(answer, "text", json_object_new_string(text));
    view_mask_secrets(&v, answer, NULL);
    (void)snprintf(text, sizeof text, "%800s\n%800s\nlast error: ipmitool -P ********\n", "a", "b");
    assert_string_equal(json_object_get_string(json_object_object_get(answer, "text")), text);
    json_object_put(answer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parameter_values_are_masked_unless_known_to_be_harmless),
        cmocka_unit_test(only_the_secrets_in_a_command_are_masked),
        cmocka_unit_test(secret_parameter_values_are_masked_in_agent_output),
        cmocka_unit_test(secrets_that_older_releases_wrote_to_the_audit_trail_are_masked_when_read),
        cmocka_unit_test(a_password_at_the_end_of_a_long_multiline_message_is_masked),
    };

    return cmocka_run_group_tests_name("secret", tests, NULL, NULL);
}
