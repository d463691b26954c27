#include "core/vm/processor.h"

#include <stdlib.h>
#include <string.h>

#include "common/agent_protocol.h"
#include "core/op/op.h"

#define NAMED_MAX 8 /* missing features in one message; the others are counted */

/* ---- lists of words ---- */

#define BETWEEN " ,"

/* The next word, from *at on, which moves behind it. */
static const char *next_word(const char **at, size_t *len)
{
    const char *word = *at + strspn(*at, BETWEEN);

    *len = strcspn(word, BETWEEN);
    *at = word + *len;
    return *len > 0 ? word : NULL;
}

static int compare(const char *a, size_t an, const char *b, size_t bn)
{
    int c = memcmp(a, b, an < bn ? an : bn);

    return c != 0 ? c : (an > bn) - (an < bn);
}

/* How many of the words of `used` are not in `has`, both sorted; the first of them are written to out, which
 * may be NULL. */
static unsigned count_missing(const char *used, const char *has, char *out, size_t size)
{
    size_t n = 0, m = 0, at = 0;
    unsigned missing = 0;

    for (const char *h = next_word(&has, &m), *u; (u = next_word(&used, &n)) != NULL;) {
        while (h != NULL && compare(h, m, u, n) < 0) {
            h = next_word(&has, &m);
        }
        if (h != NULL && compare(h, m, u, n) == 0) {
            continue;
        }
        if (out != NULL && missing < NAMED_MAX && at + n + 3 < size) {
            text_format(out + at, size - at, "%s%.*s", missing > 0 ? ", " : "", (int)n, u);
            at += strlen(out + at);
        }
        missing++;
    }
    return missing;
}

/* ---- the lists that are kept ---- */

uint64_t processor_id(const char *features, const char *models)
{
    const struct hash zero = {0, 0};
    struct hash h = hash_bytes(zero, features, strlen(features) + 1);

    return hash_bytes(h, models, strlen(models)).lo | 1; /* 0 is none */
}

const struct processor *processor_find(const struct state *s, uint64_t id)
{
    for (unsigned i = 0; i < s->processors; i++) {
        if (s->processor[i].id == id) {
            return &s->processor[i];
        }
    }
    return NULL;
}

static void release(struct processor *p)
{
    free(p->features);
    free(p->models);
}

void processors_free(struct state *s)
{
    for (unsigned i = 0; i < s->processors; i++) {
        release(&s->processor[i]);
    }
    free(s->processor);
    s->processor = NULL;
    s->processors = 0;
}

static bool is_used(const struct state *s, uint64_t id)
{
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        if (s->node[node].id != 0 && (s->node[node].processor == id || s->node[node].offers == id)) {
            return true;
        }
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->processor == id) {
            return true;
        }
    }
    return false;
}

static void drop_unused(struct state *s)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->processors; i++) {
        if (is_used(s, s->processor[i].id)) {
            s->processor[n++] = s->processor[i];
        } else {
            release(&s->processor[i]);
        }
    }
    s->processors = n;
}

static void derive(const struct state *s, struct processor *p)
{
    p->on = ~(node_set)0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct processor *has = processor_find(s, s->node[id].processor);

        if (s->node[id].id != 0 && has != NULL && count_missing(p->features, has->features, NULL, 0) > 0) {
            p->on &= ~NODE_BIT(id);
        }
    }
}

const struct processor *processor_add(struct state *s, const char *features, const char *models)
{
    uint64_t id = processor_id(features, models);
    struct processor *all, *p;

    all = s->processors < PROCESSORS_MAX ? realloc(s->processor, (s->processors + 1) * sizeof *all) : NULL;
    if (all == NULL) {
        return NULL;
    }
    s->processor = all;
    p = &all[s->processors];
    *p = (struct processor){.id = id, .features = strdup(features), .models = strdup(models)};
    if (p->features == NULL || p->models == NULL) {
        release(p);
        return NULL;
    }
    s->processors++;
    derive(s, p);
    return p;
}

const struct processor *processor_keep(struct state *s, const char *features, const char *models)
{
    const struct processor *known = processor_find(s, processor_id(features, models));

    if (known != NULL) {
        return known;
    }
    drop_unused(s);
    return processor_add(s, features, models);
}

/* ---- the model that all nodes have ---- */

/* How many features a model has in that list; 0: it is not there. */
static unsigned model_in(const char *models, const char *name, size_t len)
{
    unsigned has = 0;
    size_t n;

    for (const char *word; has == 0 && (word = next_word(&models, &n)) != NULL;) {
        if (n > len && word[len] == '=' && memcmp(word, name, len) == 0) {
            for (const char *d = word + len + 1; d < word + n && *d >= '0' && *d <= '9' && has < 100000;
                 d++) {
                has = has * 10 + (unsigned)(*d - '0');
            }
        }
    }
    return has;
}

static bool all_have(const struct state *s, const char *name, size_t len)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct processor *p = s->node[id].id != 0 ? processor_find(s, s->node[id].processor) : NULL;

        if (p != NULL && model_in(p->models, name, len) == 0) {
            return false;
        }
    }
    return true;
}

/* The newest is the one with most features. */
static void choose_model(struct state *s)
{
    const struct processor *first = NULL;
    unsigned most = 0;
    size_t n;

    s->cpu_model[0] = '\0';
    for (uint32_t id = 1; id <= NODES_MAX && first == NULL; id++) {
        first = s->node[id].id != 0 ? processor_find(s, s->node[id].processor) : NULL;
    }
    for (const char *at = first != NULL ? first->models : "", *word; (word = next_word(&at, &n)) != NULL;) {
        const char *is = memchr(word, '=', n);
        size_t len = is != NULL ? (size_t)(is - word) : 0;
        unsigned has = len > 0 && len < sizeof s->cpu_model ? model_in(first->models, word, len) : 0;

        if (has > most && all_have(s, word, len)) {
            text_format(s->cpu_model, sizeof s->cpu_model, "%.*s", (int)len, word);
            most = has;
        }
    }
}

void processors_account(struct state *s)
{
    for (unsigned i = 0; i < s->processors; i++) {
        derive(s, &s->processor[i]);
    }
    choose_model(s);
}

/* ---- what is said of them ---- */

int apply_node_processor(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    const char *models = event_get(e, "models");
    const struct processor *p;

    if (n == NULL || e->node != e->origin) {
        return reject(a, RC_REFUSED,
                      "a report about the CPU of node %u is ignored, because it did not come from that node",
                      e->node);
    }
    p = processor_keep(a->s, e->text != NULL ? e->text : "", models != NULL ? models : "");
    if (p == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    n->processor = p->id;
    processors_account(a->s);
    return 0;
}

int apply_node_offers(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    const struct processor *p;

    if (n == NULL || e->node != e->origin) {
        return reject(a, RC_REFUSED,
                      "a report about the host features of node %u is ignored, because it did not come from "
                      "that node",
                      e->node);
    }
    /* If the list cannot be kept, no report is better than the outdated one. */
    p = e->text != NULL ? processor_keep(a->s, e->text, "") : NULL;
    if (p == NULL && e->text != NULL && a->s->processors < PROCESSORS_MAX) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    n->offers = p != NULL ? p->id : 0;
    return 0;
}

/* The VM has not moved or restarted since the node began its check. */
static bool is_current(const struct event *e, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, e->node);

    return e->node == e->origin && c != NULL && vm->claims == 1 && e->index >= c->index;
}

int apply_vm_machine(struct apply *a)
{
    struct vm *vm = the_vm(a);

    if (vm == NULL) {
        return a->out->rc;
    }
    if (!is_current(a->e, vm)) {
        return reject(a, RC_REFUSED,
                      "the machine type report is out of date: VM '%s' is no longer running on node %u",
                      vm->name, a->e->node);
    }
    text_copy(vm->machine, sizeof vm->machine, a->e->text);
    return 0;
}

int apply_vm_processor(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = the_vm(a);
    const struct processor *p;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (!is_current(e, vm)) {
        return reject(a, RC_REFUSED, "the CPU report is out of date: VM '%s' is no longer running on node %u",
                      vm->name, e->node);
    }
    p = e->text != NULL ? processor_keep(a->s, e->text, "") : processor_find(a->s, e->id);
    if (p == NULL) {
        return reject(a, RC_REFUSED, "the CPU features of VM '%s' are unknown", vm->name);
    }
    vm->processor = p->id;
    return 0;
}

void processor_starts(const struct state *s, struct vm *vm)
{
    vm->processor = 0;
    memset(vm->machine, 0, sizeof vm->machine);
    text_copy(vm->cpu_model, sizeof vm->cpu_model, vm->set.cpu == CPU_CLUSTER ? s->cpu_model : "");
}

/* ---- what follows ---- */

const char *node_offers(const struct state *s, uint32_t node)
{
    const struct processor *p = s->node[node].id != 0 ? processor_find(s, s->node[node].offers) : NULL;

    return p != NULL ? p->features : "";
}

/* Whether the VM's memory depends on a machine type that is known. */
static bool needs_machine(const struct vm *vm)
{
    return vm->machine[0] != '\0' && strcmp(vm->machine, MACHINE_UNCHECKED) != 0 &&
           (vm->claims != 0 || vm_is_saved(vm));
}

/* False also if the node has listed no machine types. */
static bool omits_machine(const char *offers, const char *type)
{
    static const char key[] = "machine=";
    const size_t key_len = sizeof key - 1, len = strlen(type);

    for (const char *at = offers; (at = strstr(at, type)) != NULL; at++) {
        if ((size_t)(at - offers) >= key_len && memcmp(at - key_len, key, key_len) == 0 &&
            (at[len] == ' ' || at[len] == '\0')) {
            return false;
        }
    }
    return strstr(offers, key) != NULL;
}

node_set vm_machine_nodes(const struct state *s, const struct vm *vm)
{
    node_set nodes = ~(node_set)0;

    /* Most nodes share one of a few lists, so each list is searched once. */
    for (node_set left = needs_machine(vm) ? nodes : 0; left != 0;) {
        uint32_t first = (uint32_t)__builtin_ctzll(left) + 1;
        node_set same = NODE_BIT(first);

        if (s->node[first].id != 0) {
            for (uint32_t id = first + 1; id <= NODES_MAX; id++) {
                same |= s->node[id].id != 0 && s->node[id].offers == s->node[first].offers ? NODE_BIT(id) : 0;
            }
            nodes &= omits_machine(node_offers(s, first), vm->machine) ? ~same : ~(node_set)0;
        }
        left &= ~same;
    }
    return nodes | vm_claim_set(vm);
}

bool vm_machine_lacks(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    if (!needs_machine(vm) || vm_claim(vm, node) != NULL ||
        !omits_machine(node_offers(s, node), vm->machine)) {
        return false;
    }
    if (why != NULL) {
        text_format(
            why, TEXT_SIZE,
            "the VM %s with machine type '%s', which the node's QEMU lacks; choose the newest type that "
            "all nodes have, which takes effect at the next cold start: clusterctl vm set %s machine=cluster",
            vm->claims > 0 ? "runs" : "was saved", vm->machine, vm->name);
    }
    return true;
}

static const struct processor *in_use(const struct state *s, const struct vm *vm)
{
    return vm->processor != 0 && (vm->claims > 0 || vm_is_saved(vm)) ? processor_find(s, vm->processor)
                                                                     : NULL;
}

node_set vm_processor_nodes(const struct state *s, const struct vm *vm)
{
    const struct processor *p = in_use(s, vm);

    return vm_machine_nodes(s, vm) & (p != NULL ? p->on : ~(node_set)0);
}

bool vm_processor_binds(const struct state *s, const struct vm *vm, node_set nodes)
{
    nodes &= ~vm_claim_set(vm) & ~vm->lacks_feature; /* a restart there would not help */
    return nodes != 0 && (nodes & vm_processor_nodes(s, vm)) == 0;
}

bool vm_processor_lacks(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    const struct processor *p = in_use(s, vm), *has = NULL;
    char names[TEXT_SIZE / 2] = "";
    unsigned missing;

    if (vm_machine_lacks(s, vm, node, why)) {
        return true;
    }
    if (p == NULL || (p->on & NODE_BIT(node)) != 0) {
        return false;
    }
    has = processor_find(s, s->node[node].processor);
    missing = count_missing(p->features, has != NULL ? has->features : "", names, sizeof names);
    if (why != NULL && missing > NAMED_MAX) {
        text_format(why, TEXT_SIZE, "the node's CPU lacks %s and %u more features that the VM uses", names,
                    missing - NAMED_MAX);
    } else if (why != NULL) {
        text_format(why, TEXT_SIZE, "the node's CPU lacks features that the VM uses: %s", names);
    }
    return true;
}

bool vm_processor_differs(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    if (vm->set.cpu != CPU_CLUSTER || vm->claims == 0 || s->cpu_model[0] == '\0' ||
        strcmp(vm->cpu_model, s->cpu_model) == 0) {
        return false;
    }
    text_format(why, TEXT_SIZE,
                "after a restart the VM will use CPU model %s, the newest that all nodes support%s%s",
                s->cpu_model, vm->cpu_model[0] != '\0' ? ", instead of " : "", vm->cpu_model);
    return true;
}
