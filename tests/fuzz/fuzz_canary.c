/* Fuzzes the parser of a canary VM's serial log. An accepted counter is the end of the last complete line. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "host/drill.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char digits[sizeof "01234567"];
    uint32_t counter;
    const char *end;

    if (!canary_parse_acknowledgement((const char *)data, size, &counter)) {
        return 0;
    }
    (void)snprintf(digits, sizeof digits, "%08" PRIx32, counter);
    end = memrchr(data, '\n', size);
    assert(end != NULL && memcmp(end - strlen(digits), digits, strlen(digits)) == 0);
    return 0;
}
