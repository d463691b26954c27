/* Fuzzes console requests and replies. An accepted one is safe to log, and a request can be relayed
 * unchanged. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "common/console.h"
#include "common/rc.h"

static bool is_one_printable_line(const char *text)
{
    return strpbrk(text, "\n\r\x1b") == NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char line[CONSOLE_LINE_SIZE] = "";
    struct console_request r, again;
    struct err e = ERR_INIT;

    if (size > 0) {
        memcpy(line, data, size < sizeof line ? size : sizeof line - 1);
    }
    assert(console_parse_reply(line, &e) == e.rc);
    assert(is_one_printable_line(e.msg) && is_one_printable_line(e.hint));
    if (console_parse_request(line, &r, &e) != RC_OK) {
        assert(e.rc == RC_BAD_INPUT);
        return 0;
    }
    assert(name_valid(r.vm) && is_one_printable_line(r.by));
    console_format_request(&r, line);
    assert(console_parse_request(line, &again, &e) == RC_OK);
    assert(again.kind == r.kind && again.display == r.display && again.force == r.force);
    assert(strcmp(again.uuid, r.uuid) == 0 && strcmp(again.by, r.by) == 0);
    return 0;
}
