/* `clusterctl report` collects logs and domain XML for troubleshooting. It masks the passwords and other
 * secrets in them, and leaves harmless text unchanged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <time.h>

#include "host/report/definition.h"
#include "host/report/log.h"

#define M      "********"
#define SECRET "p'a\"s\\s,w&<ö> 😀/"
#define NOON   INT64_C(1798632000000000) /* 2026-12-30T12:00:00Z */

static void assert_masked(const struct mask *mask, const char *text, const char *expected)
{
    g_autofree char *masked = mask_text(mask, text);

    assert_string_equal(masked, expected);
}

static void a_known_secret_is_masked_however_it_is_escaped_or_encoded(void **state)
{
    static const char *const forms[] = {
        SECRET,
        "p%27a%22s%5Cs%2Cw%26%3C%C3%B6%3E%20%f0%9F%98%80%2F",
        "p%27a%22s%5cs%2cw%26%3c%c3%b6%3e+%f0%9f%98%80/",
        "p&apos;a&quot;s\\s,w&amp;&lt;&#246;&gt; &#x1F600;/",
        "p'a\\\"s\\\\s,w&<\\u00f6> \\ud83d\\ude00\\/",
        "p\\'a\"s\\\\s,w&<\\xc3\\xb6> \\360\\237\\230\\200/",
        "p'\\''a\"s\\s,,w&<ö> 😀/",        /* a QEMU option, quoted for the shell */
        "p'\"'\"'a\\\"s\\\\s,w&<ö> 😀/",   /* JSON, quoted by Python's shlex */
        "p'a\\\\\\\"s\\\\\\\\s,w&<ö> 😀/", /* JSON in JSON */
        "cCdhInNccyx3JjzDtj4g8J+YgC8",
    };
    AUTO_MASK struct mask *mask = mask_new();

    (void)state;
    mask_add_secret(mask, SECRET, strlen(SECRET));
    for (size_t i = 0; i < G_N_ELEMENTS(forms); i++) {
        g_autofree char *text = g_strdup_printf("got [%s], sorry", forms[i]);

        assert_masked(mask, text, "got [" M "], sorry");
    }
    assert_masked(mask, "cut off: p'a\"s\\s,\nnext", "cut off: " M "\nnext");
}

static void unknown_secrets_in_password_options_and_urls_are_masked_by_pattern(void **state)
{
    static const char *const cases[][2] = {
        {"<graphics passwd='a b' port='1'/>", "<graphics passwd='" M "' port='1'/>"},
        {"{\"password\": \"a\\\"b\", \"x\": 1}", "{\"password\": \"" M "\", \"x\": 1}"},
        {"q=password%3Dabc rest", "q=password%3D" M " rest"},
        {"fence_x --password abc --ip h", "fence_x --password " M " --ip h"},
        {"ipmitool -U admin -P abc power", "ipmitool -U admin -P " M " power"},
        {"snmpget -c abc pdu", "snmpget -c " M " pdu"},
        {"rd.iscsi.password=abc netroot=iscsi:u:abc@h", "rd.iscsi.password=" M " netroot=iscsi:u:" M "@h"},
        {"iscsi://user%abc@h/iqn ssh://u:abc@h", "iscsi://user%" M "@h/iqn ssh://u:" M "@h"},
        {"POST https://hooks.example/T0/abc failed", "POST https://hooks.example/" M " failed"},
        {"Authorization: Basic abc", "Authorization: " M},
        {"check=agent:/usr/bin/mysql -pabc", "check=agent:/usr/bin/mysql " M},
        {"rbd AQBSdFhjK0mPLRAAx8lW0c3vM7z9Qe1yTn4uHg== x", "rbd " M " x"},
        {"{\"qom-type\":\"secret\",\"data\":\"abc\"}", "{\"qom-type\":\"secret\",\"data\":\"" M "\"}"},
        {"totem {\n  key: abc\n}", "totem {\n  key: " M "\n}"},
        {"-----BEGIN EC PRIVATE KEY-----\nabc\n-----END", "-----BEGIN EC PRIVATE KEY-----" M "-----END"},
        {"a\x1b[2J\xff", "a?[2J\xef\xbf\xbd"},
    };
    AUTO_MASK struct mask *mask = mask_new();

    (void)state;
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        assert_masked(mask, cases[i][0], cases[i][1]);
    }
}

static void ordinary_text_is_not_masked(void **state)
{
    static const char text[] = "token: 1000\nToken has not been received in 750 ms; guest agent: no answer; "
                               "qemu+ssh://root@node2/system <secret type='ceph' uuid='1'/> 50% of a, b & c";
    AUTO_MASK struct mask *mask = mask_new();

    (void)state;
    mask_add_secret(mask, "in", 2);
    assert_masked(mask, text, text);
}

static void passwords_free_text_and_command_lines_in_domain_xml_are_masked(void **state)
{
    AUTO_MASK struct mask *mask = mask_new();
    g_autofree char *shown = definition_remove_secrets(
        "<domain xmlns:q='urn:q'><!-- a --><name>web1</name><description>b</description>"
        "<os><cmdline>c</cmdline></os><devices><graphics passwd='v&amp;nc' port='1'/></devices>"
        "<q:commandline><q:arg value='-device'/><q:arg value='a-long-api-value'/></q:commandline></domain>",
        mask);

    (void)state;
    assert_string_equal(shown, "<domain xmlns:q=\"urn:q\"><!--" M "--><name>web1</name><description>" M
                               "</description><os><cmdline>" M "</cmdline></os><devices><graphics passwd=\"" M
                               "\" port=\"1\"/></devices><q:commandline><q:arg value=\"" M
                               "\"/><q:arg value=\"" M "\"/></q:commandline></domain>\n");
    assert_masked(mask, "v&nc -device a-long-api-value", M " -device " M);
    assert_null(definition_remove_secrets("<domain passwd='x'", mask));
}

static void log_timestamps_in_various_formats_are_converted_to_utc(void **state)
{
    static const struct {
        const char *line;
        int64_t us;
    } cases[] = {
        {"2026-12-30 12:00:00.250+0000: text", NOON + 250000},
        {"2026-12-30T12:00:00.000001Z text", NOON + 1},
        {"2026-12-30T07:00:00,5-05:00 text", NOON + 500000},
        {"2026-12-30 14:00:00 text", NOON},
        {"Dec 30 14:00:00.001 text", NOON + 1000},
        {"1798632000.000002 text", NOON + 2},
    };
    int64_t us, january = NOON + INT64_C(5) * 86400 * 1000000;

    (void)state;
    assert_int_equal(setenv("TZ", "EET-2", 1), 0);
    tzset();
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        assert_string_equal(log_parse_time(cases[i].line, january, &us), "text");
        assert_int_equal(us, cases[i].us);
    }
    assert_null(log_parse_time("Decided at 14:00:00", january, &us));
}

/* Returns the entries, each followed by "|". */
static char *parse(const char *text, enum log_format format, size_t bytes_max)
{
    CLEANUP(log_fini) struct log log;
    GString *out = g_string_new("");

    log_init(&log, NOON, bytes_max);
    log_add_text(&log, &(struct log_text){.text = text, .format = format, .written_us = NOON});
    for (unsigned i = 0; i < log.entries->len; i++) {
        g_string_append_printf(out, "%s|", g_array_index(log.entries, struct log_entry, i).text);
    }
    return g_string_free(out, FALSE);
}

static void a_log_over_the_size_limit_is_reduced_to_its_newest_entries(void **state)
{
    static const char text[] =
        "1798632003.0 c\n more\n1798632002.0 b\n1798632001.0 a\n1798631999.0 too old\n";
    g_autofree char *all = parse(text, LOG_FORMAT_PLAIN, 1000), *some = parse(text, LOG_FORMAT_PLAIN, 70);
    g_autofree char *untimed = parse("one\ntwo\n", LOG_FORMAT_PLAIN, 1000);

    (void)state;
    assert_string_equal(all, "a|b|c\n more|");
    assert_string_equal(some, "b|c\n more|");
    assert_string_equal(untimed, "one|two|");
}

static void libvirt_debug_lines_are_dropped_and_sensitive_qemu_arguments_are_masked(void **state)
{
    g_autofree char *libvirt =
        parse("rest of a\n1798632001.0 1: debug : f:1 : xml=\n<b/>\n1798632002.0 1: error : kept\n",
              LOG_FORMAT_LIBVIRT, 999);
    g_autofree char *qemu =
        parse("1798632001.0 starting up libvirt\nLC_ALL=C \\\nAPI=a \\\n/usr/bin/qemu \\\n-m 64 \\\n"
              "-fw_cfg 'string=it'\\''s\n-m b\n/usr/c' \\\n-msg timestamp=on\nassertion failed\n",
              LOG_FORMAT_QEMU, 999);

    (void)state;
    assert_string_equal(libvirt, "1: error : kept|");
    assert_string_equal(qemu,
                        "starting up libvirt\nLC_ALL=C \\\n" M "\n/usr/bin/qemu \\\n-m 64 \\\n-fw_cfg " M
                        "\n" M "\n" M "\n-msg timestamp=on\nassertion failed|");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_known_secret_is_masked_however_it_is_escaped_or_encoded),
        cmocka_unit_test(unknown_secrets_in_password_options_and_urls_are_masked_by_pattern),
        cmocka_unit_test(ordinary_text_is_not_masked),
        cmocka_unit_test(passwords_free_text_and_command_lines_in_domain_xml_are_masked),
        cmocka_unit_test(log_timestamps_in_various_formats_are_converted_to_utc),
        cmocka_unit_test(a_log_over_the_size_limit_is_reduced_to_its_newest_entries),
        cmocka_unit_test(libvirt_debug_lines_are_dropped_and_sensitive_qemu_arguments_are_masked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
