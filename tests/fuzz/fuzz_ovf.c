/* Any bytes as a stranger's .ovf file. */
#include "tests/fuzz/fuzz.h"

#include "import/ovf.h"
#include "tests/fuzz/fuzz_foreign_vm.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_foreign_vm(ovf_parse, data, size);
    return 0;
}
