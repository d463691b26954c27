/* nodes.c - nodes boot, come, go, ail, and say what they run. */
#include "rig.h"

#include <string.h>

static void play_up(struct rig *r, uint32_t id, bool new_boot, char **words, unsigned n)
{
    struct event e;

    r->w.members |= NODE_BIT(id); /* unless `members` has said so already */
    event_init(&e, EV_NODE_UP);
    e.node = id;
    r->node[id].session = ++r->sessions;
    r->node[id].seq = 0;
    r->node[id].boots += new_boot && !r->node[id].booted;
    r->node[id].booted = false;
    r->w.present |= NODE_BIT(id);
    r->w.observing &= ~NODE_BIT(id);
    r->w.ring |= NODE_BIT(id);
    event_putf(&e, "name", "node%u", id);
    event_putf(&e, "boot", "boot-%u-%u", id, r->node[id].boots);
    event_words(r, &e, words, n);
    if (event_get(&e, "memory_mib") == NULL) {
        event_put(&e, "memory_mib", "4096");
    }
    if (event_get(&e, "feature_level") == NULL) {
        event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    }
    event_put(&e, "cpus", "4");
    fact(r, &e, id);
}

/* The same session announces itself again, as after a partition. */
void play_back(struct rig *r, char **w, unsigned n)
{
    uint32_t id = node_id(w[0]);
    struct event e;

    (void)n;
    event_init(&e, EV_NODE_UP);
    e.node = id;
    r->w.present |= NODE_BIT(id);
    r->w.observing &= ~NODE_BIT(id);
    r->w.ring |= NODE_BIT(id);
    event_putf(&e, "name", "node%u", id);
    event_putf(&e, "boot", "boot-%u-%u", id, r->node[id].boots);
    event_put(&e, "memory_mib", "4096");
    event_putf(&e, "feature_level", "%u", r->s->node[id].feature_level);
    fact(r, &e, id);
}

/* The node has what the cluster knows of. */
static void inventory_same(const struct rig *r, uint32_t id, struct event *e)
{
    for (unsigned i = 0; i < r->s->vms; i++) {
        const struct claim *c = vm_claim(r->s->vm[i], id);

        if (c != NULL) {
            event_put(e, r->s->vm[i]->uuid, obs_key(c->obs));
        }
    }
}

void play_inventory(struct rig *r, uint32_t id, char **words, unsigned n)
{
    struct event e;

    event_init(&e, EV_INVENTORY);
    e.node = id;
    e.index = r->index;
    e.num = r->term;
    e.flags = EVF_COMPLETE;
    if (n > 0 && strcmp(words[0], "same") == 0) {
        inventory_same(r, id, &e);
        n = 0;
    }
    for (unsigned i = 0; i < n; i++) {
        char *eq = strchr(words[i], '=');
        const struct vm *vm;

        if (eq == NULL) {
            die("no VM=state", words[i]);
        }
        *eq = '\0';
        vm = state_vm(r->s, words[i]);
        event_put(&e, vm ? vm->uuid : words[i], eq + 1);
    }
    fact(r, &e, id);
}

void play_open(struct rig *r, char **w, unsigned n)
{
    uint32_t id = node_id(w[0]);
    struct event e;

    if (n > 1 && strcmp(w[1], "booted") == 0) {
        r->node[id].boots++;
        r->node[id].booted = true;
    }
    event_init(&e, EV_OPEN);
    e.origin = id;
    e.num = ++r->term;
    e.session = n > 1 ? 0 : r->s->node[id].session; /* a booted node has a new daemon */
    event_putf(&e, "boot", "boot-%u-%u", id, r->node[id].boots);
    r->w.self = id;
    put(r, &e);
}

/* All lose their power at once; these have booted and see each other. Nobody decides before one opens a term.
 */
void play_power(struct rig *r, char **w, unsigned n)
{
    r->w.present = r->w.ring = 0;
    for (unsigned i = 0; i < n; i++) {
        r->w.present |= NODE_BIT(node_id(w[i]));
    }
    r->w.ring = r->w.present;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        r->node[id].boots++;
        r->node[id].booted = true;
    }
}

void play_gone(struct rig *r, char **w, unsigned n)
{
    node_set bit = NODE_BIT(node_id(w[0]));

    r->w.present &= ~bit;
    r->w.ring &= n > 1 && strcmp(w[1], "corosync") != 0 ? r->w.ring : ~bit;
    r->w.stopped &= n > 1 ? r->w.stopped : ~bit;
    r->w.observing &= ~bit;
    r->w.observing |= n > 1 && strcmp(w[1], "observing") == 0 ? bit : 0;
}

/* split N…: these leave the ring at once */
void play_split(struct rig *r, char **w, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        play_gone(r, &w[i], 1);
    }
}

/* Its clusterd is in the group again; what it says of itself is on its way. */
void play_there(struct rig *r, char **w, unsigned n)
{
    node_set bit = NODE_BIT(node_id(w[0]));

    (void)n;
    r->w.present |= bit;
    r->w.ring |= bit;
}

/* ails N WHAT: that of it, and nothing else; ails N: nothing any more */
void play_ails(struct rig *r, char **w, unsigned n)
{
    static const char *const whats[] = {"unstored", "blind",     "late",    "barred",
                                        "slow",     "slow-disk", "starved", "full"};
    node_set *sets[] = {&r->w.unstored, &r->w.blind,     &r->w.late,    &r->w.barred,
                        &r->w.slow,     &r->w.slow_disk, &r->w.starved, &r->w.full},
             bit = NODE_BIT(node_id(w[0]));
    bool known = n < 2;

    for (unsigned i = 0; i < sizeof whats / sizeof whats[0]; i++) {
        bool is = n > 1 && strcmp(w[1], whats[i]) == 0;

        *sets[i] = is ? *sets[i] | bit : *sets[i] & ~bit;
        known = known || is;
    }
    r->w.blind |= r->w.slow;
    if (!known) {
        die("no ailment", w[1]);
    }
}

static node_set parse_nodes(char **w, unsigned n)
{
    node_set nodes = 0;

    for (unsigned i = 0; i < n; i++) {
        nodes |= NODE_BIT(node_id(w[i]));
    }
    return nodes;
}

/* coming N…: all had lost the quorum, and these are not back yet; coming: that was a while ago */
void verb_coming(struct rig *r, char **w, unsigned n)
{
    r->w.coming = parse_nodes(w, n);
}

/* beating N…: out of the ring, and their heartbeat on the witness moves; beating: nobody's does */
void verb_beating(struct rig *r, char **w, unsigned n)
{
    r->w.beating = parse_nodes(w, n);
    r->w.lapsed &= ~r->w.beating;
}

void verb_fading(struct rig *r, char **w, unsigned n)
{
    r->w.fading = parse_nodes(w, n);
}

void verb_lapsed(struct rig *r, char **w, unsigned n)
{
    r->w.lapsed = parse_nodes(w, n);
    r->w.beating &= ~r->w.lapsed;
    r->w.lapse_index = r->s->index;
}

void verb_impaired(struct rig *r, char **w, unsigned n)
{
    r->w.impaired = parse_nodes(w, n);
}

void verb_witnessed(struct rig *r, char **w, unsigned n)
{
    r->w.witnessed = parse_nodes(w, n);
}

void verb_connected(struct rig *r, char **w, unsigned n)
{
    r->w.connected = parse_nodes(w, n);
}

void verb_straggling(struct rig *r, char **w, unsigned n)
{
    r->w.straggling = parse_nodes(w, n);
}

void verb_members(struct rig *r, char **w, unsigned n)
{
    r->w.members = 0;
    r->w.witness = n > 0 && strcmp(w[n - 1], "witness") == 0;
    for (unsigned i = 0; i + r->w.witness < n; i++) {
        r->w.members |= NODE_BIT(node_id(w[i]));
    }
}

void verb_up(struct rig *r, char **w, unsigned n)
{
    play_up(r, node_id(w[0]), true, w + 1, n - 1);
}

void verb_restart(struct rig *r, char **w, unsigned n)
{
    play_up(r, node_id(w[0]), false, w + 1, n - 1);
}

void verb_inventory(struct rig *r, char **w, unsigned n)
{
    play_inventory(r, node_id(w[0]), w + 1, n - 1);
}

/* A request of that node does not come through. */
void verb_lose(struct rig *r, char **w, unsigned n)
{
    (void)n;
    r->node[node_id(w[0])].seq++;
}
