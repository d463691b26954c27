#include "tests/cli/shell_double.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"

struct event double_event;
struct applied double_applied;
char double_asked[EVENT_TEXT_MAX];
bool double_quorate = true;
uint32_t double_slow_ring_ms;
int64_t double_progress_ms;

static struct state *state;
static struct buf snapshot;

void shell_ask(struct shell *sh, uint64_t request, uint32_t node, const char *action, const char *text,
               uint32_t timeout_ms)
{
    (void)sh, (void)request, (void)node, (void)action, (void)timeout_ms;
    (void)snprintf(double_asked, sizeof double_asked, "%s", text);
}

static void put(struct event *e, uint32_t node)
{
    const struct node *n = state_node(state, node);
    struct applied out;

    e->origin = node;
    e->session = node ? 100 + node : 0;
    e->seq = n != NULL ? n->seq + 1 : 1;
    core_apply(state, e, 1, state->index + 1, &out);
    if (out.rc != 0) {
        (void)fprintf(stderr, "%s: %s\n", event_key(e->kind), out.err.msg);
        abort();
    }
    event_fini(e);
}

static void node_speaks(uint32_t id)
{
    struct event e;

    event_init(&e, EV_INVENTORY);
    e.node = id;
    e.num = 1;
    e.index = state->index;
    e.flags = EVF_COMPLETE;
    put(&e, id);
}

static void node_comes(uint32_t id)
{
    struct event e;

    event_init(&e, EV_NODE_UP);
    e.node = id;
    (void)event_putf(&e, "name", "node%u", id);
    (void)event_put(&e, "boot", "b");
    (void)event_putf(&e, "feature_level", "%d", FEATURE_LEVEL);
    (void)event_put(&e, "memory_mib", "4096");
    put(&e, id);
    node_speaks(id);
}

static void vm_runs(void)
{
    struct event e;

    event_init(&e, EV_CMD_VM_ADD);
    (void)snprintf(e.subject, sizeof e.subject, "web1");
    (void)event_set_text(&e, "<domain/>");
    (void)event_put(&e, "uuid", "00000000-0000-0000-0000-000000000001");
    (void)event_put(&e, "memory_mib", "512");
    (void)event_put(&e, "disk", "/var/lib/clusterd/volumes/vol1/web1.img");
    (void)event_put(&e, "start", "1");
    put(&e, 1);
    for (uint32_t id = 1; id <= 3; id++) {
        node_speaks(id); /* C1: it runs nowhere yet */
    }
    event_init(&e, EV_JOB);
    e.num = JOB_START;
    e.node = 1;
    e.id = state->vm[0]->op;
    (void)snprintf(e.subject, sizeof e.subject, "web1");
    put(&e, 0);
    event_init(&e, EV_JOB_RESULT);
    e.id = state->index;
    e.node = 1;
    e.obs = OBS_RUNNING;
    put(&e, 1);
    event_init(&e, EV_OP_END);
    e.id = state->vm[0]->op;
    e.num = OPS_DONE;
    put(&e, 0);
}

static void build(void)
{
    struct event e;

    state = state_new();
    state->term = 1;
    state->level = FEATURE_LEVEL;
    for (uint32_t id = 1; id <= 3; id++) {
        node_comes(id);
    }
    event_init(&e, EV_CMD_VOLUME_ADD);
    (void)snprintf(e.subject, sizeof e.subject, "vol1");
    (void)event_put(&e, "type", "directory");
    (void)event_put(&e, "source", "/srv/vol1");
    put(&e, 1);
    event_init(&e, EV_CMD_FENCE_ADD);
    (void)snprintf(e.subject, sizeof e.subject, "ipmi2");
    (void)event_put(&e, "agent", "fence_ipmilan");
    (void)event_put(&e, "nodes", "2");
    (void)event_put(&e, "param.password", "secret");
    put(&e, 1);
    state->volume[0]->online = 7; /* as the agents' results would have made it */
    state->fence[0]->verified = NODE_BIT(2);
    vm_runs();
    state_encode(state, &snapshot);
}

void double_reset(void)
{
    if (snapshot.len == 0) {
        build();
    }
    state_free(state);
    state = state_decode(snapshot.data, snapshot.len, NULL);
    assert(state != NULL);
    event_fini(&double_event);
}

void double_fini(void)
{
    state_free(state);
    state = NULL;
    buf_fini(&snapshot);
    event_fini(&double_event);
}

struct state *double_state(void)
{
    return state;
}

static int history_read(void *ctx, const struct history_filter *f,
                        void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx)
{
    const struct history_row row = {.time_ms = 1, .term = 1, .index = 9, .kind = "vm-add", .vm = "web1"};

    (void)ctx;
    if (f->from_position < 9) {
        cb(cb_ctx, &row);
    }
    return 0;
}

struct request_ctx double_ctx(void)
{
    static const struct store_port store = {.history_read = history_read};
    static char shell; /* only its address counts */
    struct request_ctx ctx = {.shell = (struct shell *)(void *)&shell,
                              .store = &store,
                              .volume_dir = "/var/lib/clusterd/volumes",
                              .by = "root@node1",
                              .runs_workers = true,
                              .vm_agent = "/nonexistent",
                              .hypervisor = "test:///",
                              .migration_uri = "test://%s/"};

    return ctx;
}

/* ---- the shell's side ---- */

const struct state *shell_state(const struct shell *sh)
{
    (void)sh;
    return state;
}

const char *shell_cluster(const struct shell *sh)
{
    (void)sh;
    return "double";
}

const struct journal *shell_journal(const struct shell *sh)
{
    (void)sh;
    return NULL;
}

void shell_world(const struct shell *sh, struct world *w)
{
    (void)sh;
    *w = (struct world){.self = 1, .present = 7, .ring = 7, .members = 7, .level = FEATURE_LEVEL};
}

bool shell_quorate(const struct shell *sh, char *why, size_t size)
{
    (void)sh;
    (void)snprintf(why, size, double_quorate ? "" : "1 of 3 votes, 2 are needed");
    return double_quorate;
}

const struct err *shell_refusal(const struct shell *sh, uint32_t node)
{
    (void)sh;
    (void)node;
    return NULL;
}

uint32_t shell_slow_ring_ms(const struct shell *sh)
{
    (void)sh;
    return double_slow_ring_ms;
}

int shell_check_address(const struct shell *sh, const char *address, struct err *err)
{
    (void)sh, (void)address, (void)err;
    return 0;
}

uint32_t shell_ring_ms(const struct shell *sh)
{
    (void)sh;
    return double_slow_ring_ms;
}

bool shell_keeps_vms_running(const struct shell *sh)
{
    (void)sh;
    return false;
}

enum obs_state shell_own_vm_state(const struct shell *sh, const struct vm *vm)
{
    (void)sh, (void)vm;
    return OBS_UNKNOWN;
}

node_set shell_nodes_present_since_quorum(const struct shell *sh)
{
    (void)sh;
    return 7;
}

const char *shell_vm_details(const struct shell *sh, const struct vm *vm, bool *is_recent)
{
    (void)sh, (void)vm;
    *is_recent = false;
    return NULL;
}

const char *shell_vms_end(const struct shell *sh)
{
    (void)sh;
    return NULL;
}

const struct power_off *shell_power_off(const struct shell *sh)
{
    (void)sh;
    return NULL;
}

const struct err *shell_odd_quorum(const struct shell *sh)
{
    (void)sh;
    return NULL;
}

const struct packet_problems *shell_packet_problems(const struct shell *sh)
{
    static const struct packet_problems none;

    (void)sh;
    return &none;
}

bool shell_is_removed(const struct shell *sh)
{
    (void)sh;
    return false;
}

bool shell_is_up_to_date(const struct shell *sh)
{
    (void)sh;
    return true;
}

bool shell_knows_creator_has_ended(const struct shell *sh, const struct disk_creator *creator)
{
    (void)creator;
    (void)sh;
    return false;
}

uint32_t shell_self_stop_ms(const struct shell *sh)
{
    return shell_state(sh)->opt.no_quorum_timeout_ms / 2;
}

bool shell_find_bridge(const struct shell *sh, const char *network, char bridge[BRIDGE_NAME_SIZE])
{
    (void)sh;
    return sscanf(network, "network:on-%15s", bridge) == 1;
}

struct wiring shell_wiring(const struct shell *sh)
{
    (void)sh;
    return (struct wiring){.links = ROUTE_SHARED};
}

bool shell_has_arbiter(const struct shell *sh)
{
    (void)sh;
    return false;
}

bool shell_witness(const struct shell *sh, struct journal_witness_status *status, struct err *err)
{
    (void)sh, (void)status, (void)err;
    return false;
}

int64_t shell_gone_ms(const struct shell *sh, uint32_t node)
{
    (void)sh;
    (void)node;
    return 0;
}

node_set shell_witness_writers(const struct shell *sh)
{
    (void)sh;
    return 0;
}

const char *shell_trail_error(const struct shell *sh)
{
    (void)sh;
    return NULL;
}

const char *shell_alarm(const struct shell *sh)
{
    (void)sh;
    return "";
}

const struct progress_live *shell_progress_live(const struct shell *sh, uint64_t op)
{
    (void)sh;
    (void)op;
    return NULL;
}

int64_t shell_progress_time(const struct shell *sh, uint64_t op)
{
    (void)sh;
    (void)op;
    return double_progress_ms;
}

double shell_progress(const struct shell *sh, uint64_t op)
{
    (void)sh;
    (void)op;
    return 0.421;
}

bool shell_progress_bytes(const struct shell *sh, uint64_t op, uint64_t *remaining, uint64_t *total,
                          uint64_t *rate)
{
    (void)sh;
    (void)op;
    *remaining = *total = *rate = 0;
    return false;
}

void shell_command(struct shell *sh, uint64_t request, struct event *e)
{
    struct buf b = BUF_INIT;
    struct event copy;
    const char *broken;

    (void)sh;
    (void)request;
    e->origin = 1;
    e->session = 101;
    e->seq = state_node(state, 1)->seq + 1;
    event_encode(e, &b);
    assert(!b.failed && b.len <= JOURNAL_PAYLOAD_MAX);
    assert(event_decode(&copy, b.data, b.len, NULL) == 0);
    buf_fini(&b);
    event_fini(&copy);
    core_apply(state, e, 1, state->index + 1, &double_applied);
    broken = core_check(state);
    if (broken != NULL) {
        (void)fprintf(stderr, "%s\n", broken);
        abort();
    }
    event_fini(&double_event);
    double_event = *e;
}

int shell_create(struct shell *sh, struct err *err)
{
    (void)sh;
    return err_set(err, RC_REFUSED, "this node belongs to a cluster already");
}

int shell_force(struct shell *sh, node_set down, node_set alive, const char *by, struct err *err)
{
    (void)sh;
    (void)down;
    (void)alive;
    (void)by;
    return err_set(err, RC_REFUSED, "there is a coordinator: nothing has to be forced");
}

void shell_tally(const struct shell *sh, struct tally *out)
{
    (void)sh;
    memset(out, 0, sizeof *out);
}
