/* The replication service strictly parses the messages that it receives from another site. It refuses
 * malformed, empty and oversized messages, and VM or disk names that would be unsafe in a file path. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "replica/protocol/message.h"

#define VM "\"vm\":\"0f2a6a52-0c5c-4a0b-9d63-5a2b6a1c7e11\",\"name\":\"web1\""

static int understand(const char *text, struct request *r, struct err *e)
{
    struct json_object *m = NULL;
    size_t data = 0;
    int rc = message_parse(text, strlen(text), &m, &data, e);

    rc = rc == RC_OK ? request_parse_from_message(m, r, e) : rc;
    json_object_put(m);
    return rc;
}

static void valid_requests_are_parsed(void **state)
{
    struct err e = ERR_INIT;
    struct request r = {0};

    (void)state;
    assert_int_equal(understand("{\"type\":\"offer\"," VM
                                ",\"point\":8,\"base\":7,\"part\":2,\"size\":5000000000}",
                                &r, &e),
                     RC_OK);
    assert_int_equal(r.kind, REQUEST_OFFER);
    assert_string_equal(r.vm, "0f2a6a52-0c5c-4a0b-9d63-5a2b6a1c7e11");
    assert_string_equal(r.name, "web1");
    assert_int_equal(r.point, 8);
    assert_int_equal(r.base, 7);
    assert_int_equal(r.part, 2);
    assert_int_equal(r.size, 5000000000);
    assert_int_equal(
        understand("{\"type\":\"sums\"," VM ",\"disk\":\"vda\",\"first\":3,\"count\":9,\"new\":[1]}", &r, &e),
        RC_OK);
    assert_string_equal(r.disk, "vda");
    assert_int_equal(
        understand("{\"type\":\"give\"," VM ",\"wish\":9,\"whole\":true,\"text\":\"all is here\"}", &r, &e),
        RC_OK);
    assert_int_equal(r.kind, REQUEST_GIVE);
    assert_int_equal(r.wish, 9);
    assert_true(r.whole && !r.refused);
    assert_string_equal(r.text, "all is here");
}

/* The names would become parts of file paths. */
static void malformed_requests_and_unsafe_names_are_refused(void **state)
{
    static const char *const bad[] = {
        "{\"type\":\"state\"}",
        "{\"type\":\"give\",\"wish\":9}",
        "{\"type\":\"state\",\"vm\":\"../../../../../../../../etc/clusterd/\",\"name\":\"web1\"}",
        "{\"type\":\"state\",\"vm\":\"0F2A6A52-0c5c-4a0b-9d63-5a2b6a1c7e11\",\"name\":\"web1\"}",
        "{\"type\":\"state\",\"vm\":\"0f2a6a52-0c5c-4a0b-9d63-5a2b6a1c7e11\",\"name\":\"../x\"}",
        "{\"type\":\"state\",\"vm\":7,\"name\":\"web1\"}",
        ("{\"type\":\"sums\"," VM "}"),
        ("{\"type\":\"sums\"," VM ",\"disk\":\"../a\"}"),
        "{\"type\":\"data\",\"bytes\":1048577}",
        "{\"type\":\"hello\"} {}",
        "{\"type\":\"hello\"",
        "{\"no\":\"type\"}",
        "[]",
        "7",
        "",
    };

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct err e = ERR_INIT;
        struct request r;

        assert_int_equal(understand(bad[i], &r, &e), RC_BAD_INPUT);
        assert_string_not_equal(e.msg, "");
    }
}

static void an_unknown_request_type_is_refused_with_an_error_that_names_the_type(void **state)
{
    struct err e = ERR_INIT;
    struct request r = {0};

    (void)state;
    assert_int_equal(understand("{\"type\":\"teleport\"}", &r, &e), RC_USAGE);
    assert_non_null(strstr(e.msg, "teleport"));
}

static void an_error_round_trips_with_its_message_and_hint(void **state)
{
    struct err e = ERR_INIT, back = ERR_INIT;
    struct json_object *m;

    (void)state;
    (void)err_set(&e, RC_REFUSED, "the replica is \"taken over\"");
    err_hint(&e, "replicate the other way");
    m = message_from_error(&e);
    assert_int_equal(message_extract_error(m, &back), RC_REFUSED);
    assert_string_equal(back.msg, e.msg);
    assert_string_equal(back.hint, e.hint);
    json_object_put(m);

    /* A code of a newer version, and no error at all. */
    m = message_new("error");
    put_text(m, "code", "tired");
    assert_int_equal(message_extract_error(m, &back), RC_FAILED);
    json_object_put(m);
    m = message_new("done");
    assert_int_equal(message_extract_error(m, &back), RC_OK);
    json_object_put(m);
}

static void empty_and_oversized_messages_are_refused(void **state)
{
    static const uint8_t zero[MESSAGE_HEAD], most[MESSAGE_HEAD] = {0, 1, 0, 0},
                                             more[MESSAGE_HEAD] = {0, 1, 0, 1},
                                             http[MESSAGE_HEAD] = {'G', 'E', 'T', ' '};
    size_t len;

    (void)state;
    assert_int_equal(message_decode_length_prefix(zero, &len, NULL), RC_BAD_INPUT);
    assert_int_equal(message_decode_length_prefix(most, &len, NULL), RC_OK);
    assert_int_equal(len, MESSAGE_MAX);
    assert_int_equal(message_decode_length_prefix(more, &len, NULL), RC_BAD_INPUT);
    assert_int_equal(message_decode_length_prefix(http, &len, NULL), RC_BAD_INPUT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(valid_requests_are_parsed),
        cmocka_unit_test(malformed_requests_and_unsafe_names_are_refused),
        cmocka_unit_test(an_unknown_request_type_is_refused_with_an_error_that_names_the_type),
        cmocka_unit_test(an_error_round_trips_with_its_message_and_hint),
        cmocka_unit_test(empty_and_oversized_messages_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
