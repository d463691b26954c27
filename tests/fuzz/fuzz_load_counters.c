/* Fuzzes the output of the agent action `load`. Accepted readings never give a negative average CPU load. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "shell/host/load_counters.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct node_sample sample;
    static struct loads loads;
    char *text = strndup((const char *)data, size);
    struct load_counters before = {0}, now = {0};
    struct state *s = state_new();

    /* Two readings, separated by an empty line. */
    if (text != NULL && s != NULL && load_counters_parse(text, &before) && strstr(text, "\n\n") != NULL &&
        load_counters_parse(strstr(text, "\n\n"), &now) &&
        load_counters_compute_rates(&before, &now, s, 1, &sample)) {
        assert(now.vms <= LOAD_VMS_MAX && sample.vms == 0); /* the state knows none of the VMs */
        loads.now_ms = 1;
        loads_add_node_sample(&loads, s, 1, &sample);
        assert(load_of_node(&loads, &s->opt, 1)->series.window.of[LOAD_CPU] >= 0);
        loads_fini(&loads);
    }
    load_counters_fini(&before);
    load_counters_fini(&now);
    state_free(s);
    free(text);
    return 0;
}
