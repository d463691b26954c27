/* Any bytes as the arguments of a process: no QEMU, or one with a UUID. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "agents/base/qemu.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct qemu q;

    if (qemu_parse((const char *)data, size, &q)) {
        assert(strlen(q.uuid) == QEMU_UUID_SIZE - 1 && strlen(q.name) < sizeof q.name);
    }
    return 0;
}
