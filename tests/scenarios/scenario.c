/*
 * scenario.c - plays a scenario against the core and prints what it decides and why.
 *
 * A scenario is a text of one fact a line (see tests/scenarios/README.md); its golden trace stands beside it.
 * After each fact the core decides until it has nothing more to do, as the coordinator would.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/defaults.h"
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/rolling/drill.h"
#include "rig.h"
#include "rows.h"

static void play_vm(struct rig *r, char **words, unsigned n, bool seen)
{
    char same[] = "same";
    bool diskless = false;
    struct event e;

    event_init(&e, EV_CMD_VM_ADD);
    snprintf(e.subject, sizeof e.subject, "%s", words[0]);
    event_set_text(&e, "<domain/>");
    event_putf(&e, "uuid", "00000000-0000-0000-0000-%012u", ++r->vms);
    for (unsigned i = 1; i < n; i++) {
        char *eq = strchr(words[i], '=');

        if (strcmp(words[i], "diskless") == 0) {
            diskless = true;
            continue;
        }
        if (eq == NULL) {
            die("no KEY=VALUE", words[i]);
        }
        if (strncmp(words[i], "id=", strlen("id=")) == 0) {
            event_words(r, &e, &words[i], 1);
            continue;
        }
        *eq = '\0';
        if (strcmp(words[i], "xml") == 0) {
            event_set_text(&e, eq + 1);
        } else {
            event_put(&e, words[i], eq + 1);
        }
    }
    if (event_get(&e, "memory_mib") == NULL) {
        event_put(&e, "memory_mib", "512");
    }
    if (event_get(&e, "disk") == NULL && !diskless) {
        event_putf(&e, "disk", "/var/lib/clusterd/volumes/vol1/%s.img", words[0]);
    }
    fact(r, &e, r->w.self);
    for (uint32_t id = 1; seen && id <= NODES_MAX; id++) {
        if (r->s->node[id].state == NODE_ONLINE && (r->w.present & NODE_BIT(id)) != 0) {
            play_inventory(r, id, (char *[]){same}, 1);
        }
    }
}

static enum event_kind kind_named(const char *word, char who)
{
    for (int k = EV_NONE + 1; k < EV_COUNT; k++) {
        if (event_who((enum event_kind)k) == who && strcmp(event_key((enum event_kind)k), word) == 0) {
            return (enum event_kind)k;
        }
    }
    die(who == 'C' ? "no command" : who == 'F' ? "no fact" : "no decision", word);
    return EV_NONE;
}

/* do COMMAND …: an operator's */
static void play_command(struct rig *r, char **words, unsigned n)
{
    bool unverified = strcmp(words[n - 1], "unverified") == 0;
    struct fence_device *f;
    struct event e;

    event_init(&e, kind_named(words[0], 'C'));
    event_words(r, &e, words + 1, n - 1 - unverified);
    snprintf(e.by, sizeof e.by, "root@node%u", r->w.self);
    fact(r, &e, r->w.self);
    /* N5: the daemons query a new device at once. Unless the story is about that, it reports ON. */
    f = strcmp(words[0], "fence-add") == 0 && !unverified ? state_fence(r->s, words[1]) : NULL;
    if (f != NULL && f->added == r->index && !fence_has_keys(r->s, f)) {
        f->verified |= f->nodes & fence_nodes_known_running(r->s);
    }
}

/* say N FACT …: of a node about itself */
static void play_say(struct rig *r, char **words, unsigned n)
{
    uint32_t id = node_id(words[0]);
    struct event e;

    event_init(&e, kind_named(words[1], 'F'));
    e.node = id;
    event_words(r, &e, words + 2, n - 2);
    fact(r, &e, id);
}

/* propose DECISION …: what core_decide would not, or what it decided before it knew better */
static void play_propose(struct rig *r, char **words, unsigned n)
{
    struct event e;

    event_init(&e, kind_named(words[0], 'D'));
    e.origin = r->w.self;
    event_words(r, &e, words + 1, n - 1);
    put(r, &e);
}

static void show(struct rig *r, char **w, unsigned n)
{
    const struct state *s = r->s;

    (void)w, (void)n;
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0) {
            printf("    node %-8s %s, %s%s%s\n", s->node[id].name, node_state_key(s, &s->node[id]),
                   node_mode_key(s->node[id].mode), s->node[id].address[0] ? ", at " : "",
                   s->node[id].address);
        }
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        printf("    vm %-10s %s on %u, wanted %s, owner %u%s%s\n", vm->name, vm_state_key(s, vm),
               vm_where(s, vm), vm_wanted_key(vm->wanted), vm->owner, vm->error[0] ? ", error: " : "",
               vm->error);
        if (vm->targets > 0) {
            printf("      may overwrite %u named target(s) without a check for data\n", vm->targets);
        }
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        const struct volume *v = s->volume[i];

        if (v->removing || v->error[0] != '\0') {
            printf("    volume %-6s %s%s%s\n", v->name, v->removing ? "goes" : "",
                   v->error[0] ? "error: " : "", v->error);
        }
    }
    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        if (o->state < OPS_DONE) {
            printf("    op %llu %s %s %s\n", (unsigned long long)o->id, op_row(o->kind)->word, o->subject,
                   op_state_key(o->state));
        }
    }
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];

        printf("    job %llu %s %s on %u, %u s%s%s\n", (unsigned long long)j->id, job_row(j->kind)->word,
               j->subject, j->node, j->timeout_ms / 1000, j->network[0] != '\0' ? ", network " : "",
               j->network);
    }
}

/* The options whose default has changed (K1). */
static void show_options(struct rig *r, char **w, unsigned n)
{
    static const char *const keys[] = {
        "no_quorum", "on_split", "release_locks", "starts_per_volume_max", "storage_loss", "network_loss"};
    char text[TEXT_SIZE];

    (void)w, (void)n;
    printf("   ");
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        option_text(option_find(keys[i]), &r->s->opt, text, sizeof text);
        printf(" %s=%s", keys[i], text);
    }
    defaults_list_new_values(r->s, text);
    printf("\n    announced: %s\n", text[0] != '\0' ? text : "nothing");
}

/* What a status says of many VMs at once is what is said of each alone. */
static void check_waits(const struct rig *r)
{
    struct waits *waits = core_waits_new(r->s, &r->w);
    char(*among_all)[TEXT_SIZE] = calloc(r->s->vms + 1, sizeof *among_all);

    for (unsigned i = 0; i < r->s->vms; i++) {
        (void)snprintf(among_all[i], TEXT_SIZE, "%s", core_waits_of(waits, r->s->vm[i]));
    }
    core_waits_free(waits);
    for (unsigned i = 0; i < r->s->vms; i++) {
        bool any = among_all[i][0] != '\0';
        char line[TEXT_SIZE + 16];
        struct buf b = BUF_INIT;

        (void)core_explain_vm(r->s, &r->w, r->s->vm[i]->name, &b);
        buf_u8(&b, 0);
        (void)snprintf(line, sizeof line, "\nwaits: %s%s", among_all[i], any ? "\n" : "");
        if ((strstr((const char *)b.data, line) != NULL) != any) {
            printf("      BROKEN: among all it is said otherwise what VM '%s' waits for: %s\n",
                   r->s->vm[i]->name, among_all[i]);
        }
        buf_fini(&b);
    }
    free(among_all);
}

static void explain(struct rig *r, char **words, unsigned words_n)
{
    struct buf b = BUF_INIT;
    int rc = strcmp(words[0], "vm") == 0 ? core_explain_vm(r->s, &r->w, words[1], &b)
                                         : core_explain_node(r->s, &r->w, words[1], &b);

    (void)words_n;
    if (rc != 0) {
        die("nothing to explain:", words[1]);
    }
    printf("%.*s", (int)b.len, (const char *)b.data);
    buf_fini(&b);
    check_waits(r);
}

/* A snapshot taken and read back must be the same state (S5). Every other time the story goes on with it,
 * every other time with what the core remembers of its last look. */
static void reload(struct rig *r)
{
    struct buf b = BUF_INIT;
    struct err err;
    struct state *s;

    state_encode(r->s, &b);
    s = state_decode(b.data, b.len, &err);
    if (s == NULL || !hash_eq(state_digest(s), state_digest(r->s))) {
        printf("      BROKEN: the state changes when it is written and read\n");
    }
    if (s != NULL && r->index % 2 == 0) {
        state_free(r->s);
        r->s = s;
    } else {
        state_free(s);
    }
    buf_fini(&b);
}

static void verb_vm(struct rig *r, char **w, unsigned n)
{
    play_vm(r, w, n, true);
}

static void verb_add(struct rig *r, char **w, unsigned n)
{
    play_vm(r, w, n, false);
}

/* edit NAME [KEY=VALUE…]: what is not named is as it was. */
static void verb_edit(struct rig *r, char **words, unsigned n)
{
    const struct vm *vm = state_vm(r->s, words[0]);
    struct event e;
    char was[33];

    if (vm == NULL) {
        die("no VM", words[0]);
    }
    hash_hex(vm->next != NULL && hash_eq(vm->next->based_on, vm->xml_hash) ? vm->next->xml_hash
                                                                           : vm->xml_hash,
             was);
    event_init(&e, EV_CMD_VM_EDIT);
    event_set_text(&e, "<domain>edited</domain>");
    event_words(r, &e, words, n);
    if (event_get(&e, "uuid") == NULL) {
        event_put(&e, "uuid", vm->uuid);
    }
    if (event_get(&e, "was") == NULL) {
        event_put(&e, "was", was);
    }
    if (event_get(&e, "memory_mib") == NULL) {
        event_putf(&e, "memory_mib", "%llu", (unsigned long long)vm->memory_mib);
    }
    for (unsigned i = 0; i < vm->disks && event_get(&e, "disk") == NULL; i++) {
        event_put(&e, "disk", vm->disk[i]);
    }
    fact(r, &e, r->w.self);
}

static void play_line(struct rig *r, char *text);

/* runs NAME N [KEY=VALUE…]: it was added, and started on node N; not printed. */
static void verb_runs(struct rig *r, char **w, unsigned n)
{
    char start[160], well[] = "quietly well", *add[WORDS_MAX] = {w[0]};
    unsigned words = 1;

    for (unsigned i = 2; i < n; i++) {
        add[words++] = w[i];
    }
    r->quiet = true;
    play_vm(r, add, words, true);
    settle(r);
    snprintf(start, sizeof start, "quietly do vm-start %s to=%s", w[0], w[1]);
    play_line(r, start);
    play_line(r, well);
}

/* repeat N LINE: quietly. */
static void verb_repeat(struct rig *r, char **w, unsigned n)
{
    r->repeats = true;
    for (uint64_t left = number(w[0]); left > 0; left--) {
        for (unsigned i = 1; i < n; i++) {
            char line[256] = "quietly";

            for (; i < n && strcmp(w[i], "then") != 0; i++) {
                size_t len = strlen(line);

                (void)snprintf(line + len, sizeof line - len, " %s", w[i]);
            }
            play_line(r, line);
        }
    }
    r->repeats = false;
}

static void __attribute__((format(printf, 2, 3))) play_quietly(struct rig *r, const char *format, ...)
{
    char line[160] = "quietly ";
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(line + strlen(line), sizeof line - strlen(line), format, ap);
    va_end(ap);
    play_line(r, line);
}

/* Ends the first job well, and does to the host what that job does. */
static void play_host_job(struct rig *r)
{
    const struct job j = r->s->job[r->s->jobs > 1 && r->s->job[0].kind == JOB_LOCK_HOLD];
    uint32_t host = r->s->rolling.node;

    if (j.kind == JOB_FENCE_STATUS) {
        play_quietly(r, "end fence-status %d absent", (r->w.present & NODE_BIT(j.to)) != 0 ? 0 : 2);
        return;
    }
    r->quiet = true;
    end_job_well(r, &j);
    if (j.kind == JOB_DRILL_SHUTDOWN || j.kind == JOB_HOST_REBOOT) {
        play_quietly(r, "say %u node-left", host);
    }
    if (j.kind == JOB_DRILL_SHUTDOWN || j.kind == JOB_HOST_REBOOT || j.kind == JOB_DRILL_CRASH) {
        play_quietly(r, "gone %u", host);
    }
    if (j.kind == JOB_POWER_ON || j.kind == JOB_HOST_REBOOT) {
        play_quietly(r, "up %u", j.kind == JOB_POWER_ON ? j.to : host);
        play_quietly(r, "inventory %u", j.kind == JOB_POWER_ON ? j.to : host);
    }
}

/* advance [STEP]: the update or drill goes well until it reaches that step, or ends; not printed. */
static void verb_advance(struct rig *r, char **w, unsigned n)
{
    const char *step = n > 0 ? w[0] : "";

    r->repeats = true;
    while (rolling_running_op(r->s) != NULL && strcmp(rolling_table[r->s->rolling.step].word, step) != 0) {
        const struct vm *canary = drill_canary(r->s);

        if (r->s->jobs > 0) {
            play_host_job(r);
        } else if (canary != NULL && (canary->unseen & r->w.present) != 0) {
            play_quietly(r, "inventory %u same", node_set_first(canary->unseen & r->w.present));
        } else {
            play_quietly(r, "deadline update");
        }
    }
    r->repeats = false;
    if (rolling_running_op(r->s) == NULL) {
        printf("      the %s has %s%s\n", rolling_noun(r->s),
               r->s->rolling.error[0] != '\0' ? "failed: " : "succeeded", r->s->rolling.error);
    }
}

static void verb_hold(struct rig *r, char **w, unsigned n)
{
    (void)w, (void)n;
    r->hold = true;
}

static void verb_wait(struct rig *r, char **w, unsigned n)
{
    (void)n;
    r->now_ms += w[0][0] == '-' ? -(int64_t)number(w[0] + 1) : (int64_t)number(w[0]);
}

/* It is one of the quiet_hours, or none. */
static void verb_night(struct rig *r, char **w, unsigned n)
{
    (void)w, (void)n;
    r->w.quiet = true;
}

static void verb_day(struct rig *r, char **w, unsigned n)
{
    (void)w, (void)n;
    r->w.quiet = false;
}

static const struct verb {
    const char *name;
    unsigned words; /* at least so many behind it */
    void (*play)(struct rig *r, char **w, unsigned n);
    bool waits; /* nobody decides after it */
} verbs[] = {
    {"hold", 0, verb_hold, true},
    {"wait", 1, verb_wait, true},
    {"lose", 1, verb_lose, true},
    {"power", 1, play_power, true},
    {"members", 1, verb_members, true},
    {"coming", 0, verb_coming, false},
    {"ails", 1, play_ails, false},
    {"up", 1, verb_up, false},
    {"restart", 1, verb_restart, false},
    {"back", 1, play_back, false},
    {"there", 1, play_there, false},
    {"inventory", 1, verb_inventory, false},
    {"open", 1, play_open, false},
    {"gone", 1, play_gone, false},
    {"split", 1, play_split, false},
    {"vm", 1, verb_vm, false},
    {"add", 1, verb_add, false},
    {"runs", 2, verb_runs, false},
    {"edit", 1, verb_edit, false},
    {"do", 1, play_command, false},
    {"say", 2, play_say, false},
    {"propose", 1, play_propose, false},
    {"end", 3, play_end, false},
    {"well", 0, play_well, false},
    {"deadline", 0, play_deadline, false},
    {"show", 0, show, false},
    {"options", 0, show_options, false},
    {"beating", 0, verb_beating, false},
    {"explain", 2, explain, false},
    {"fading", 0, verb_fading, false},
    {"lapsed", 0, verb_lapsed, false},
    {"impaired", 0, verb_impaired, false},
    {"witnessed", 0, verb_witnessed, false},
    {"connected", 0, verb_connected, false},
    {"straggling", 0, verb_straggling, false},
    {"night", 0, verb_night, false},
    {"day", 0, verb_day, false},
    {"repeat", 2, verb_repeat, false},
    {"advance", 0, verb_advance, false},
    {"load", 1, play_load, false},
    {"advice", 0, play_advice, false},
    {"power-of", 1, play_power_of, false},
    {"where", 1, play_where, false},
    {"readiness", 0, play_readiness, false},
    {"if-lost", 1, play_if_lost, false},
    {"make-room", 0, play_make_room, false},
};

static void play_line(struct rig *r, char *text)
{
    char *w[WORDS_MAX] = {text}, *save = NULL;
    const struct verb *v = NULL;
    unsigned n = 0, at;

    for (char *t = strtok_r(text, " ", &save); t != NULL && n < WORDS_MAX; t = strtok_r(NULL, " ", &save)) {
        w[n++] = t;
    }
    at = strcmp(w[0], "quietly") == 0 && n > 1;
    for (unsigned i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        v = strcmp(verbs[i].name, w[at]) == 0 ? &verbs[i] : v;
    }
    if (v == NULL || n < at + 1 + v->words) {
        die("no such fact, or too few words:", w[at]);
    }
    r->quiet = at != 0;
    v->play(r, w + at + 1, n - at - 1);
    if (!v->waits) {
        settle(r);
        reload(r);
    }
    for (unsigned i = 0; i < r->s->jobs; i++) {
        r->begun[r->s->job[i].kind] = r->s->job[i].id;
    }
    r->quiet = false;
}

/* "three", "five", "seventeen": so many nodes, a volume, a fence device each, all online. */
static void prelude(struct rig *r, unsigned nodes, const char *count)
{
    static const char *const lines[] = {"up @",
                                        "inventory @",
                                        "do volume-add vol1 type=directory source=/srv/vol1",
                                        "well",
                                        "do fence-add ipmi@ agent=fence_ipmilan nodes=@",
                                        "do option-set quick_method=cold",
                                        "do option-set quick_method=sequential"}; /* if the level allows it */
    char text[128] = "quietly open 1";

    r->w.members = (NODE_BIT(nodes) << 1) - 1;
    play_line(r, text);
    for (unsigned i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        for (unsigned id = 1; id <= (strchr(lines[i], '@') != NULL ? nodes : 1); id++) {
            size_t used = (size_t)snprintf(text, sizeof text, "quietly ");

            for (const char *at = lines[i]; *at != '\0'; at++) {
                used += (size_t)(*at == '@' ? snprintf(text + used, sizeof text - used, "%u", id)
                                            : snprintf(text + used, sizeof text - used, "%c", *at));
            }
            play_line(r, text);
        }
    }
    r->index = 99; /* a story's numbers do not depend on what was before it */
    printf("--- %s nodes, one volume, a fence device each\n", count);
}

int main(int argc, char **argv)
{
    struct rig r = {.s = state_new(), .w.level = FEATURE_LEVEL};
    FILE *f = argc == 2 || argc == 3 ? fopen(argv[1], "r") : NULL;
    char text[1024];

    if (f == NULL || r.s == NULL) {
        fprintf(stderr,
                "usage: scenario FILE [CORPUS]   CORPUS.events, .state, .rows and .notes are written\n");
        return 2;
    }
    if (argc == 3) {
        snprintf(text, sizeof text, "%s.events", argv[2]);
        r.corpus = fopen(text, "w");
        if (r.corpus == NULL) {
            die("cannot write", text);
        }
        if (!rows_open(argv[2])) {
            die("cannot write the rows of", argv[2]);
        }
    }
    while (fgets(text, sizeof text, f) != NULL) {
        text[strcspn(text, "\n")] = '\0';
        if (text[0] == '#' || text[0] == '\0') {
            puts(text);
            continue;
        }
        printf("> %s\n", text);
        if (strcmp(text, "three") == 0 || strcmp(text, "five") == 0) {
            prelude(&r, strcmp(text, "three") == 0 ? 3 : 5, text);
        } else if (strcmp(text, "seventeen") == 0) {
            prelude(&r, 17, text);
        } else {
            play_line(&r, text);
        }
    }
    fclose(f);
    if (r.corpus != NULL) {
        struct buf b = BUF_INIT;

        fclose(r.corpus);
        snprintf(text, sizeof text, "%s.state", argv[2]);
        r.corpus = fopen(text, "w");
        if (r.corpus == NULL) {
            die("cannot write", text);
        }
        state_encode(r.s, &b);
        fwrite(b.data, 1, b.len, r.corpus);
        fclose(r.corpus);
        buf_fini(&b);
    }
    rows_close();
    loads_fini(&r.loads);
    state_free(r.s);
    return 0;
}
