#include "core/node/start_test.h"

#include <string.h>

#include "common/start_profile.h"

bool vm_start_profile_is_cached(const struct vm *vm)
{
    return vm->start_profile != 0 && vm->start_profile_xml == vm->xml_hash.lo;
}

uint32_t vm_start_profile(const struct vm *vm)
{
    if (!vm_start_profile_is_cached(vm)) {
        struct vm *cache = (struct vm *)(uintptr_t)vm;

        cache->start_profile = start_profile_of(vm->xml);
        cache->start_profile_xml = vm->xml_hash.lo;
    }
    return vm->start_profile;
}

bool start_test_has_failed(const struct state *s, const struct node *n)
{
    return n->start_test.failed[0] != '\0' && s->opt.start_test_interval_ms != 0;
}

bool start_test_profile_has_failed(const struct node *n, uint32_t profile)
{
    char item[16];

    text_format(item, sizeof item, START_PROFILE_FORMAT, profile);
    return strstr(n->start_test.failed, item) != NULL;
}

node_set start_test_failed_nodes(const struct state *s, const struct vm *vm, node_set nodes)
{
    node_set failed = 0;

    for (; nodes != 0; nodes &= nodes - 1) {
        const struct node *n = &s->node[node_set_first(nodes)];

        if (start_test_has_failed(s, n) && start_test_profile_has_failed(n, vm_start_profile(vm))) {
            failed |= NODE_BIT(n->id);
        }
    }
    return failed;
}

int apply_node_start_test(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    struct node_start_test result = {.failed = ""};

    if (n == NULL || e->node != e->origin || e->kvs > START_PROFILES_MAX) {
        return reject(a, RC_BAD_INPUT, "an invalid report about the start test of node %u is ignored",
                      e->node);
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        size_t used = strlen(result.failed);

        text_format(result.failed + used, sizeof result.failed - used, "%.8s ", e->kv[i].value);
    }
    text_copy(result.error, sizeof result.error, e->text != NULL ? e->text : "");
    n->start_test = result;
    return 0;
}

void start_test_describe_event(const struct event *e, const char *node, char *out, size_t size)
{
    if (e->kvs == 0) {
        text_format(out, size, "node '%s' no longer fails its start test", node);
    } else {
        text_format(out, size, "node '%s' cannot start a test VM: %s", node, e->text != NULL ? e->text : "");
    }
}
