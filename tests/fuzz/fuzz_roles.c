/* Fuzzes the value of `cluster setup --roles`. Each accepted network has a valid subnet and a unique name. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/subnet.h"
#include "output/output.h"
#include "setup/roles.h"

/* Discards the refusals. A sanitizer and libFuzzer write past stdio. */
static void be_quiet(void)
{
    static FILE *nowhere;

    if (nowhere == NULL) {
        nowhere = fopen("/dev/null", "w");
        assert(nowhere != NULL);
        stderr = nowhere;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    AUTO_JSON struct json_object *networks = json_object_new_array(), *requests = json_object_new_array();
    AUTO_FREE char *text = strndup((const char *)data, size);
    struct cli c = {.command = command_find("cluster setup")};

    be_quiet();
    c.value[command_arg_index(c.command, cli_option(&c, "roles"))] = text;
    if (setup_roles_parse_option(&c, networks, requests) != 0) {
        return 0;
    }
    assert(out_length(requests) == out_length(networks));
    for (size_t i = 0; i < out_length(requests); i++) {
        struct json_object *request = json_object_array_get_idx(requests, i);
        struct subnet subnet;

        assert(subnet_parse(get_text(request, "subnet"), &subnet) && subnet.prefix > 0);
        assert(out_find(requests, "network", get_text(request, "network")) == request);
    }
    return 0;
}
