#include "core/vm/processor.h"

#include <stdlib.h>
#include <string.h>

#include "common/agent_protocol.h"
#include "core/op/op.h"
#include "core/vm/xml_facts.h"

#define NAMED_MAX 8 /* missing features that one message names; the others are counted */

/* ---- parsing lists of CPU features, each a word "NAME" or "NAME=NUMBER" ---- */

#define SEPARATORS " ,"

/* Returns the next word and advances *at past it; NULL at the end. */
static const char *next_word(const char **at, size_t *len)
{
    const char *word = *at + strspn(*at, SEPARATORS);

    *len = strcspn(word, SEPARATORS);
    *at = word + *len;
    return *len > 0 ? word : NULL;
}

/* The length of the word's name, which ends before any "=NUMBER". */
static size_t feature_name_length(const char *word)
{
    return strcspn(word, SEPARATORS "=");
}

/* The number in a word "NAME=NUMBER"; 0 if it has none. */
static unsigned feature_numeric_value(const char *word)
{
    const char *digit = word + feature_name_length(word);
    unsigned number = 0;

    for (digit += *digit == '='; *digit >= '0' && *digit <= '9' && number < 100000; digit++) {
        number = number * 10 + (unsigned)(*digit - '0');
    }
    return number;
}

/* The word of the list that has the same name as `word`; NULL if there is none. */
static const char *find_word_with_same_name(const char *list, const char *word)
{
    size_t name_len = feature_name_length(word), len;

    for (const char *listed; (listed = next_word(&list, &len)) != NULL;) {
        if (feature_name_length(listed) == name_len && memcmp(listed, word, name_len) == 0) {
            return listed;
        }
    }
    return NULL;
}

static int compare_feature_names(const char *a, const char *b)
{
    size_t a_len = feature_name_length(a), b_len = feature_name_length(b);
    int order = memcmp(a, b, a_len < b_len ? a_len : b_len);

    return order != 0 ? order : (a_len > b_len) - (a_len < b_len);
}

/* Whether the host fails to provide the feature `required`. `offered` is the host's feature of the same name,
 * or NULL. A numeric feature (NAME=N) that the host does not report counts as unknown, not as missing. */
static bool feature_is_unsatisfied(const char *required, const char *offered)
{
    if (offered == NULL) {
        return feature_numeric_value(required) == 0;
    }
    return feature_numeric_value(offered) < feature_numeric_value(required);
}

/* Counts the words of `required` that `offered` does not satisfy. Both lists are sorted. The first NAMED_MAX
 * are written to `out`, which may be NULL. */
static unsigned count_missing_features(const char *required, const char *offered, char *out, size_t size)
{
    size_t len = 0, offer_len = 0, at = 0;
    const char *offer = next_word(&offered, &offer_len);
    unsigned missing = 0;

    for (const char *word; (word = next_word(&required, &len)) != NULL;) {
        while (offer != NULL && compare_feature_names(offer, word) < 0) {
            offer = next_word(&offered, &offer_len);
        }
        if (!feature_is_unsatisfied(word, offer != NULL && compare_feature_names(offer, word) == 0 ? offer
                                                                                                   : NULL)) {
            continue;
        }
        if (out != NULL && missing < NAMED_MAX && at + len + 3 < size) {
            text_format(out + at, size - at, "%s%.*s", missing > 0 ? ", " : "", (int)len, word);
            at += strlen(out + at);
        }
        missing++;
    }
    return missing;
}

/* ---- the feature lists stored in the state ---- */

uint64_t processor_hash_features_and_models(const char *features, const char *models)
{
    const struct hash zero = {0, 0};
    struct hash h = hash_bytes(zero, features, strlen(features) + 1);

    return hash_bytes(h, models, strlen(models)).lo | 1; /* never 0, which means "no list" */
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

static void free_feature_and_model_lists(struct processor *p)
{
    free(p->features);
    free(p->models);
}

void processors_free(struct state *s)
{
    for (unsigned i = 0; i < s->processors; i++) {
        free_feature_and_model_lists(&s->processor[i]);
    }
    free(s->processor);
    s->processor = NULL;
    s->processors = 0;
}

static bool processor_entry_is_in_use(const struct state *s, uint64_t id)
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

static void drop_unused_processor_entries(struct state *s)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->processors; i++) {
        if (processor_entry_is_in_use(s, s->processor[i].id)) {
            s->processor[n++] = s->processor[i];
        } else {
            free_feature_and_model_lists(&s->processor[i]);
        }
    }
    s->processors = n;
}

static void find_compatible_nodes(const struct state *s, struct processor *p)
{
    p->on = ~(node_set)0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct processor *has = processor_find(s, s->node[id].processor);

        if (s->node[id].id != 0 && has != NULL &&
            count_missing_features(p->features, has->features, NULL, 0) > 0) {
            p->on &= ~NODE_BIT(id);
        }
    }
}

const struct processor *processor_add(struct state *s, const char *features, const char *models)
{
    uint64_t id = processor_hash_features_and_models(features, models);
    struct processor *all, *p;

    all = s->processors < PROCESSORS_MAX ? realloc(s->processor, (s->processors + 1) * sizeof *all) : NULL;
    if (all == NULL) {
        return NULL;
    }
    s->processor = all;
    p = &all[s->processors];
    *p = (struct processor){.id = id, .features = strdup(features), .models = strdup(models)};
    if (p->features == NULL || p->models == NULL) {
        free_feature_and_model_lists(p);
        return NULL;
    }
    s->processors++;
    find_compatible_nodes(s, p);
    return p;
}

const struct processor *processor_find_or_add(struct state *s, const char *features, const char *models)
{
    const struct processor *known = processor_find(s, processor_hash_features_and_models(features, models));

    if (known != NULL) {
        return known;
    }
    drop_unused_processor_entries(s);
    return processor_add(s, features, models);
}

/* ---- the CPU of cpu=cluster ---- */

/* The distinct CPUs of the nodes from which the CPU model for cpu=cluster is derived, by ascending node
 * ID. */
struct counted_cpus {
    const struct processor *cpu[NODES_MAX];
    unsigned count;
};

/* Ranks how likely a node is to run VMs. The CPU model for cpu=cluster is derived only from the nodes with
 * the highest rank. */
static unsigned node_vm_hosting_rank(const struct state *s, const struct node *n)
{
    const char *offers = node_reported_host_features(s, n->id);
    bool lacks_kvm = strstr(offers, "guest=") != NULL && strstr(offers, "/kvm") == NULL;
    /* A drained node that has run VMs before keeps its rank, so that VMs can return to it after
     * maintenance. */
    bool only_votes = n->mode == MODE_DRAINED && !n->has_run_vms;

    if (LEGACY_BELOW(s, 8)) {
        return 0;
    }
    return (only_votes ? 0 : 2) + (lacks_kvm ? 0 : 1);
}

static void add_distinct_cpu(struct counted_cpus *counted, const struct processor *cpu)
{
    for (unsigned i = 0; i < counted->count; i++) {
        if (counted->cpu[i] == cpu) {
            return;
        }
    }
    counted->cpu[counted->count++] = cpu;
}

static void collect_cpus_of_vm_hosts(const struct state *s, struct counted_cpus *counted)
{
    unsigned best = 0;

    counted->count = 0;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct processor *cpu = s->node[id].id != 0 ? processor_find(s, s->node[id].processor) : NULL;
        unsigned rank = cpu != NULL ? node_vm_hosting_rank(s, &s->node[id]) : 0;

        if (rank > best) {
            best = rank;
            counted->count = 0;
        }
        if (cpu != NULL && rank == best) {
            add_distinct_cpu(counted, cpu);
        }
    }
}

static bool all_cpus_support_model(const struct counted_cpus *counted, const char *model)
{
    for (unsigned i = 0; i < counted->count; i++) {
        const char *listed = find_word_with_same_name(counted->cpu[i]->models, model);

        if (listed == NULL || feature_numeric_value(listed) == 0) {
            return false;
        }
    }
    return true;
}

/* Chooses the CPU model with the most features among those that all nodes likely to run VMs support.
 * Writes "" if there is none. */
static void choose_best_common_cpu_model(const struct state *s, char model[NAME_SIZE])
{
    struct counted_cpus counted;
    unsigned most = 0;
    size_t len;

    model[0] = '\0';
    collect_cpus_of_vm_hosts(s, &counted);
    for (const char *at = counted.count > 0 ? counted.cpu[0]->models : "", *word;
         (word = next_word(&at, &len)) != NULL;) {
        size_t name_len = feature_name_length(word);

        if (name_len > 0 && name_len < NAME_SIZE && feature_numeric_value(word) > most &&
            all_cpus_support_model(&counted, word)) {
            text_format(model, NAME_SIZE, "%.*s", (int)name_len, word);
            most = feature_numeric_value(word);
        }
    }
}

/*
 * QEMU's named models omit most flags with which a guest protects itself against speculative execution
 * attacks (QEMU, docs/system/cpu-models-x86.rst.inc). A flag that ends with "-no" tells the guest that the
 * CPU is immune to an attack, and spares it the cost of the mitigation.
 */
static bool is_security_mitigation_flag(const char *word, size_t len)
{
    /* clang-format off */
    static const char *const flags[] = {
        "amd-no-ssb", "amd-psfd", "amd-ssbd", "amd-stibp", "arch-capabilities", "auto-ibrs",
        "bhi-ctrl", "fb-clear", "flush-l1d", "ibpb", "ibpb-brtype", "ibrs", "ibrs-all",
        "intel-psfd", "ipred-ctrl", "lfence-always-serializing", "md-clear", "null-sel-clr-base",
        "pcid", "rfds-clear", "rrsba-ctrl", "rsba", "sbpb", "skip-l1dfl-vmentry", "spec-ctrl",
        "ssbd", "stibp", "stibp-always-on", "tsx-ctrl", "verw-clear", "virt-ssbd",
    };
    /* clang-format on */

    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (find_word_with_same_name(flags[i], word) != NULL) {
            return true;
        }
    }
    return len > 3 && memcmp(word + len - 3, "-no", 3) == 0;
}

/* Finds the feature with the same name as `word` in each of these CPUs, and returns the word with the
 * lowest number. Returns NULL if any of the CPUs lacks the feature. */
static const char *lowest_common_feature_value(const struct counted_cpus *counted, const char *word)
{
    for (unsigned i = 0; i < counted->count; i++) {
        const char *listed = find_word_with_same_name(counted->cpu[i]->features, word);

        if (listed == NULL) {
            return NULL;
        }
        word = feature_numeric_value(listed) < feature_numeric_value(word) ? listed : word;
    }
    return word;
}

void cluster_cpu_flags(const struct state *s, char flags[CPU_FLAGS_SIZE])
{
    struct counted_cpus counted;
    size_t len, used = 0;

    flags[0] = '\0';
    collect_cpus_of_vm_hosts(s, &counted);
    for (const char *at = counted.count > 0 ? counted.cpu[0]->features : "", *word;
         (word = next_word(&at, &len)) != NULL;) {
        const char *common = is_security_mitigation_flag(word, len) || feature_numeric_value(word) > 0
                                 ? lowest_common_feature_value(&counted, word)
                                 : NULL;
        size_t common_len = common != NULL ? strcspn(common, SEPARATORS) : 0;

        if (common != NULL && used + common_len + 2 <= CPU_FLAGS_SIZE) {
            text_format(flags + used, CPU_FLAGS_SIZE - used, "%s%.*s", used > 0 ? " " : "", (int)common_len,
                        common);
            used += strlen(flags + used);
        }
    }
}

void processors_update_compatibility(struct state *s)
{
    for (unsigned i = 0; i < s->processors; i++) {
        find_compatible_nodes(s, &s->processor[i]);
    }
    choose_best_common_cpu_model(s, s->cpu_model);
}

/* ---- reports ---- */

node_set state_nodes_with_same_host_uuid(const struct state *s, uint32_t node)
{
    const char *uuid = s->node[node].host_uuid;
    node_set same = 0;

    for (uint32_t id = 1; id <= NODES_MAX && uuid[0] != '\0'; id++) {
        if (id != node && s->node[id].state == NODE_ONLINE && strcmp(s->node[id].host_uuid, uuid) == 0) {
            same |= NODE_BIT(id);
        }
    }
    return same;
}

int apply_node_cpu_report(struct apply *a)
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
    p = processor_find_or_add(a->s, e->text != NULL ? e->text : "", models != NULL ? models : "");
    if (p == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    n->processor = p->id;
    if (!LEGACY_BELOW(a->s, 10)) {
        text_copy(n->host_uuid, sizeof n->host_uuid, event_get(e, "host_uuid"));
    }
    processors_update_compatibility(a->s);
    return 0;
}

int apply_node_host_features_report(struct apply *a)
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
    /* If too many lists are stored to add the new one, the node's host features become unknown rather than
     * stay outdated. */
    p = e->text != NULL ? processor_find_or_add(a->s, e->text, "") : NULL;
    if (p == NULL && e->text != NULL && a->s->processors < PROCESSORS_MAX) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    n->offers = p != NULL ? p->id : 0;
    choose_best_common_cpu_model(a->s, a->s->cpu_model);
    return 0;
}

bool report_is_about_current_vm_run(const struct event *e, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, e->node);

    return e->node == e->origin && c != NULL && vm->claims == 1 && e->index >= c->index;
}

int apply_vm_machine_type_report(struct apply *a)
{
    struct vm *vm = require_vm(a);

    if (vm == NULL) {
        return a->out->rc;
    }
    if (!report_is_about_current_vm_run(a->e, vm)) {
        return reject(a, RC_REFUSED,
                      "the machine type report is out of date: VM '%s' is no longer running on node %u",
                      vm->name, a->e->node);
    }
    text_copy(vm->machine, sizeof vm->machine, a->e->text);
    return 0;
}

int apply_vm_cpu_report(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    const struct processor *p;
    bool uses_none;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (!report_is_about_current_vm_run(e, vm)) {
        return reject(a, RC_REFUSED, "the CPU report is out of date: VM '%s' is no longer running on node %u",
                      vm->name, e->node);
    }
    p = e->text != NULL ? processor_find_or_add(a->s, e->text, "") : processor_find(a->s, e->id);
    uses_none = !LEGACY_BELOW(a->s, 8) && e->text == NULL && e->id == 0;
    if (p == NULL && !uses_none) {
        return reject(a, RC_REFUSED, "the CPU features of VM '%s' are unknown", vm->name);
    }
    vm->processor = p != NULL ? p->id : 0;
    if (!LEGACY_BELOW(a->s, 8)) {
        vm->cpu_claim = vm->claim[0].index;
        vm->has_host_cpu = e->num != 0;
    }
    return 0;
}

void processor_reset_for_vm_start(const struct state *s, struct vm *vm)
{
    vm->processor = vm->cpu_claim = 0;
    vm->has_host_cpu = false;
    memset(vm->machine, 0, sizeof vm->machine);
    memset(vm->cpu_model, 0, sizeof vm->cpu_model);
    if (vm->set.cpu == CPU_CLUSTER) {
        choose_best_common_cpu_model(s, vm->cpu_model);
    }
}

/* Whether the VM might use the host's CPU unchanged. Until its node has reported, the definition decides. */
static bool vm_might_use_host_cpu(const struct vm *vm)
{
    if (vm->has_host_cpu || vm->cpu_claim != 0 || vm->cpu_model[0] != '\0') {
        return vm->has_host_cpu;
    }
    return xml_uses_host_cpu(vm->xml, vm->parse_xml);
}

/* Whether the guest might have run on the claim's node. A paused VM counts too, because it might have run
 * before it was observed. The exceptions are a restored VM whose saved state is still valid, and a copy
 * from an unfinished or failed migration. */
static bool vm_might_have_run_on_claim(const struct vm *vm, const struct claim *c)
{
    if (c->obs == OBS_PAUSED) {
        return vm->claims == 1 && !c->half && !vm_is_saved(vm);
    }
    return c->obs == OBS_RUNNING;
}

void processor_record_vm_host_cpu(struct state *s, struct vm *vm, const struct claim *c)
{
    struct node *n = state_node(s, c->node);

    if (LEGACY_BELOW(s, 8) || n == NULL || !vm_might_have_run_on_claim(vm, c)) {
        return;
    }
    n->has_run_vms = true;
    if (vm->cpu_claim == c->index || !vm_might_use_host_cpu(vm)) {
        return;
    }
    vm->cpu_claim = 0;
    if (n->processor != 0) {
        vm->processor = n->processor;
    }
}

void processor_record_host_cpu_for_all_vms(struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        for (unsigned k = 0; k < s->vm[i]->claims; k++) {
            processor_record_vm_host_cpu(s, s->vm[i], &s->vm[i]->claim[k]);
        }
    }
}

/* ---- where a VM can run ---- */

const char *node_reported_host_features(const struct state *s, uint32_t node)
{
    const struct processor *p = s->node[node].id != 0 ? processor_find(s, s->node[node].offers) : NULL;

    return p != NULL ? p->features : "";
}

/* Whether the VM is running or saved with a known machine type, which any node that takes its memory must
 * support. */
static bool vm_is_tied_to_machine_type(const struct vm *vm)
{
    return vm->machine[0] != '\0' && strcmp(vm->machine, MACHINE_UNCHECKED) != 0 &&
           (vm->claims != 0 || vm_is_saved(vm));
}

/* Whether the host's features list machine types, but not this one. A host that lists none is assumed to
 * have it. */
static bool offers_lack_machine_type(const char *offers, const char *type)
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

node_set vm_nodes_with_machine_type(const struct state *s, const struct vm *vm)
{
    node_set nodes = ~(node_set)0;

    /* Most nodes share one of a few lists of host features, so search each list only once. */
    for (node_set left = vm_is_tied_to_machine_type(vm) ? nodes : 0; left != 0;) {
        uint32_t first = (uint32_t)__builtin_ctzll(left) + 1;
        node_set same = NODE_BIT(first);

        if (s->node[first].id != 0) {
            for (uint32_t id = first + 1; id <= NODES_MAX; id++) {
                same |= s->node[id].id != 0 && s->node[id].offers == s->node[first].offers ? NODE_BIT(id) : 0;
            }
            nodes &= offers_lack_machine_type(node_reported_host_features(s, first), vm->machine)
                         ? ~same
                         : ~(node_set)0;
        }
        left &= ~same;
    }
    return nodes | vm_claim_set(vm);
}

bool vm_machine_type_missing_on_node(const struct state *s, const struct vm *vm, uint32_t node,
                                     char why[TEXT_SIZE])
{
    if (!vm_is_tied_to_machine_type(vm) || vm_claim(vm, node) != NULL ||
        !offers_lack_machine_type(node_reported_host_features(s, node), vm->machine)) {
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

static const struct processor *cpu_features_used_by_vm(const struct state *s, const struct vm *vm)
{
    return vm->processor != 0 && (vm->claims > 0 || vm_is_saved(vm)) ? processor_find(s, vm->processor)
                                                                     : NULL;
}

node_set vm_cpu_compatible_nodes(const struct state *s, const struct vm *vm)
{
    const struct processor *p = cpu_features_used_by_vm(s, vm);

    return vm_nodes_with_machine_type(s, vm) & (p != NULL ? p->on : ~(node_set)0);
}

bool vm_cpu_rules_out_all_targets(const struct state *s, const struct vm *vm, node_set nodes)
{
    /* Skip the VM's own nodes, and nodes on which it could not even restart. */
    nodes &= ~vm_claim_set(vm) & ~vm->lacks_feature;
    return nodes != 0 && (nodes & vm_cpu_compatible_nodes(s, vm)) == 0;
}

bool vm_cpu_is_incompatible_with_node(const struct state *s, const struct vm *vm, uint32_t node,
                                      char why[TEXT_SIZE])
{
    const struct processor *p = cpu_features_used_by_vm(s, vm), *has = NULL;
    char names[TEXT_SIZE / 2] = "";
    unsigned missing;

    if (vm_machine_type_missing_on_node(s, vm, node, why)) {
        return true;
    }
    if (p == NULL || (p->on & NODE_BIT(node)) != 0) {
        return false;
    }
    has = processor_find(s, s->node[node].processor);
    missing = count_missing_features(p->features, has != NULL ? has->features : "", names, sizeof names);
    if (why != NULL && missing > NAMED_MAX) {
        text_format(why, TEXT_SIZE, "the node's CPU lacks %s and %u more features that the VM uses", names,
                    missing - NAMED_MAX);
    } else if (why != NULL) {
        text_format(why, TEXT_SIZE, "the node's CPU lacks features that the VM uses: %s", names);
    }
    return true;
}

bool vm_cpu_model_changes_on_restart(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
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
