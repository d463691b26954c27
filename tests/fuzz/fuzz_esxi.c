/* Fuzzes the parsers of vim-cmd's output. The IDs, which go into further commands, are always numbers. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <string.h>

#include "common/cleanup.h"
#include "import/esxi_answers.h"

static bool is_number(const char *text)
{
    return *text != '\0' && text[strspn(text, "0123456789")] == '\0';
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    AUTO_FREE char *text = strndup((const char *)data, size);
    struct esxi_vm vm;

    for (const char *at = text; esxi_next_vm(&at, &vm);) {
        assert(is_number(vm.id) && strncmp(vm.vmx, "/vmfs/volumes/", strlen("/vmfs/volumes/")) == 0);
    }
    for (const char *at = text; esxi_next_snapshot(&at, "ours", vm.id);) {
        assert(is_number(vm.id));
    }
    return 0;
}
