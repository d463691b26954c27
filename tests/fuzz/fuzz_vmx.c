/* Fuzzes the parser of untrusted .vmx files. An accepted VM passes the checks of fuzz_foreign_vm.h. */
#include "tests/fuzz/fuzz.h"

#include "import/vmx.h"
#include "tests/fuzz/fuzz_foreign_vm.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_foreign_vm(vmx_parse, data, size);
    return 0;
}
