/* Tests how often the check of an updated host is repeated. The host and its validation are simulated. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/rc.h"
#include "host/read.h"
#include "host/update.h"

#define CLEAN_REPORT "{\"topics\": []}"
#define SLOW_REPORT                                                                                          \
    "{\"topics\": [{\"topic\": \"processors\", \"tests\": [{\"host\": \"node3\", \"test\": \"KVM\", "        \
    "\"result\": \"failed\", \"seen\": \"a minimal test guest hangs\"}]}]}"

static unsigned slow_validations; /* that are still to come */

unsigned sleep(unsigned seconds)
{
    (void)seconds;
    return 0;
}

int program_capture_output(const char *const *argv, struct buf *out, struct err *err)
{
    const char *report = slow_validations > 0 ? SLOW_REPORT : CLEAN_REPORT;

    (void)argv;
    (void)err;
    slow_validations -= slow_validations > 0;
    buf_raw(out, report, strlen(report));
    return 0;
}

int inspect_requested_topics(struct json_object *request, struct json_object *facts, struct err *err)
{
    (void)request;
    (void)err;
    put_json(facts, "processors", json_tokener_parse("{\"guests\": {}}"));
    put_json(facts, "network", json_tokener_parse("{\"bridges\": []}"));
    return 0;
}

struct json_object *update_load_state_file(const char *name)
{
    (void)name;
    return json_tokener_parse("{\"findings\": {}}");
}

int update_save_state_file(const char *name, struct json_object *content, struct err *err)
{
    (void)name;
    (void)content;
    return err_set(err, RC_FAILED, "the check must not write");
}

/* A limit of 0 ms is one that the first validation has used up. */
static void a_slow_validation_is_repeated_after_the_time_limit(void **state)
{
    struct err err = ERR_INIT;

    (void)state;
    slow_validations = 2;
    assert_int_equal(verify_host_has_not_regressed(0, &err), 0);
}

static void a_lasting_finding_fails_the_check(void **state)
{
    struct err err = ERR_INIT;

    (void)state;
    slow_validations = 3;
    assert_int_equal(verify_host_has_not_regressed(0, &err), RC_FAILED);
    assert_non_null(strstr(err.msg, "node3: KVM"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_validation_is_repeated_after_the_time_limit),
        cmocka_unit_test(a_lasting_finding_fails_the_check),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
