/* Fuzzes the parser of untrusted .ovf files. An accepted VM passes the checks of fuzz_foreign_vm.h. */
#include "tests/fuzz/fuzz.h"

#include "domain/xml_read.h"
#include "import/ovf.h"
#include "tests/fuzz/fuzz_foreign_vm.h"

static int parse_first_vm(const char *text, size_t len, struct foreign_vm *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf environment = BUF_INIT;
    int rc = ovf_parse(text, len, &(struct ovf_choices){.vm = "#1"}, out, &environment, e);

    if (rc == RC_OK && environment.len > 0) {
        AUTO_XML_DOC xmlDoc *doc =
            xml_read((const char *)environment.data, environment.len - 1, "environment", e);

        assert(doc != NULL);
    }
    return rc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_foreign_vm(parse_first_vm, data, size);
    return 0;
}
