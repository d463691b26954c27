/* Fuzzes the setting `check`, a guest's answers, and the route to the guest. A target contains no line break,
 * a hook's reason is one printable line, and a loopback or link-local address is never taken for the guest's.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/app_check.h"
#include "vm/app_answer.h"

static void check_program_status(const char *text)
{
    struct json_object *status = json_tokener_parse(text);
    char reason[APP_LINE_SIZE];

    if (app_parse_program_status(status, reason) == APP_PROGRAM_FAILED) {
        assert(reason[0] != '\0');
        for (const char *c = reason; *c != '\0'; c++) {
            assert(*c >= ' ' && *c <= '~');
        }
    }
    json_object_put(status);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    char address[APP_ADDRESSES_MAX][SUBNET_ADDRESS];
    struct app_check check;
    unsigned n;

    if (text == NULL) {
        return 0;
    }
    if (app_check_parse_setting(text, &check)) {
        assert(check.kind == APP_CHECK_AGENT ? check.target[0] != '\0' : check.port != 0);
        assert(strpbrk(check.target, check.kind == APP_CHECK_HTTP ? " \r\n" : "\r\n") == NULL);
    }
    assert(app_parse_http_status(text) >= 0 && app_parse_http_status(text) <= 999);
    n = app_parse_guest_addresses(text, "<mac address='52:54:00:12:34:56'/>", address);
    assert(n <= APP_ADDRESSES_MAX);
    for (unsigned i = 0; i < n; i++) {
        assert(strncmp(address[i], "127.", 4) != 0 && strncmp(address[i], "169.254.", 8) != 0 &&
               strcmp(address[i], "::1") != 0);
    }
    assert(!app_route_has_gateway(data, size) || size >= 32);
    check_program_status(text);
    free(text);
    return 0;
}
