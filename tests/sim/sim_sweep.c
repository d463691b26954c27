/*
 * Runs a path once without faults. At each step of that run, a forked copy of the simulator continues with
 * one fault. The steps are taken from the run itself, so a path that changes needs no change here.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "journal/internal.h"
#include "sim_path.h"

#define SETTLE_US  (300 * SECOND)
#define FAILED_MAX 12 /* then the other steps of that path and seed are skipped */
#define FAULTS_MAX 64

/* The exit status of a run with a fault. Sanitizers exit with 1. */
enum outcome { COMPLETED = 100, ABANDONED, GUEST_REBOOTED, FAILED };

struct sweep {
    const struct sweep_options *opt;
    const struct path *path;
    unsigned steps, runs, next_fault;
    unsigned by_fault[FAULTS_MAX], by_outcome[FAILED + 1];
    char actions[512]; /* of the agents, in the order in which they were launched */
    uint64_t newest_agent;
};

/* ---- steps ---- */

/* Periodic checks are no steps of a path. */
static bool is_part(const struct agent *a)
{
    return a->job != 0 || acts[a->act].changes || a->act == ACT_RESTART_LIBVIRTD;
}

/* Changes when an entry is appended or committed, and when an agent begins, advances, takes effect or ends.
 */
static struct hash position(void)
{
    const uint64_t journal[] = {jlog_last(&path_coordinator()->sh->replica.j->log), sim.newest_index};
    struct hash hash = hash_bytes((struct hash){0, 0}, journal, sizeof journal);

    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        const uint64_t agent[] = {a->uid, a->phase, a->stage, a->prepared};

        hash = is_part(a) && a->phase >= AP_BEGUN ? hash_bytes(hash, agent, sizeof agent) : hash;
    }
    return hash;
}

static void note_actions(struct sweep *s)
{
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        size_t len = strlen(s->actions);

        if (is_part(a) && a->uid > s->newest_agent) {
            s->newest_agent = a->uid;
            snprintf(s->actions + len, sizeof s->actions - len, " %s%s", a->act >= ACT_MOUNT ? "volume-" : "",
                     acts[a->act].action);
        }
    }
}

/* ---- one run with a fault ---- */

/* A coordinator that is the source or the target gets their faults. */
static bool has_role(const struct path *p, const struct step_fault *f)
{
    bool third_leads = path_coordinator() != path_host(ROLE_SOURCE) &&
                       (path_coordinator() != path_host(ROLE_TARGET) || (p->flags & PATH_NO_TARGET) != 0);

    return f->role == ROLE_THIRD ? third_leads : f->role == ROLE_SOURCE || (p->flags & PATH_NO_TARGET) == 0;
}

static void settle(void)
{
    uint64_t until = sim.now + SETTLE_US;
    char why[512] = "";

    while (!sim.failed && !(path_advance() && path_is_well(why, sizeof why))) {
        if (sim.now > until) {
            fail("not settled %llu s after the fault: %s", (unsigned long long)(SETTLE_US / SECOND), why);
        }
    }
    sim.phase = PHASE_DONE;
    for (int i = 0; i < sim.n && !sim.failed; i++) {
        check_digest(&sim.hosts[i]);
    }
}

static enum outcome run_with_fault(const struct path *p, const struct step_fault *f)
{
    uint64_t until = sim.now + f->us, crashes = sim.stats.crashes;
    bool boots = (p->flags & (PATH_DEVICE | PATH_FAILOVER)) != 0;
    bool excused = f->may_reboot != NULL && f->may_reboot();

    trace("fault: %s", f->name);
    f->inject(f->role == ROLE_THIRD ? path_coordinator() : path_host(f->role), f->us);
    do {
        (void)path_advance();
    } while (!sim.failed && sim.now < until);
    if (f->us > 0) {
        trace("the fault ends");
        path_repair();
    }
    settle();
    if (!boots && !excused && sim.stats.crashes == crashes && path_cold_starts() > 0) {
        fail("S6: a guest has lost its memory although no host went down");
    }
    return sim.failed                         ? FAILED
           : !boots && path_cold_starts() > 0 ? GUEST_REBOOTED
           : path_is_complete(p)              ? COMPLETED
                                              : ABANDONED;
}

static void print_failure(const struct sweep *s, const struct step_fault *f, const char *why)
{
    printf("seed %llu FAILED: %s%s%s: %s\n    replay: sim --paths %s --seed %llu --trace",
           (unsigned long long)sim.seed, s->path->name, f != NULL ? ", " : "", f != NULL ? f->name : "", why,
           s->path->name, (unsigned long long)sim.seed);
    if (f != NULL) {
        printf(" --step %u --fault %s", s->steps, f->name);
    }
    printf("\n");
}

static void fork_with_fault(struct sweep *s, const struct step_fault *f)
{
    int status = 0, outcome;
    pid_t pid;

    (void)fflush(stdout);
    pid = fork();
    if (pid == 0) {
        outcome = (int)run_with_fault(s->path, f);
        if (sim.failed && sim.trace) {
            check_explain();
        }
        if (sim.failed) {
            print_failure(s, f, sim.failure);
        }
        (void)fflush(stdout);
        _exit(outcome);
    }
    outcome = pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : 0;
    if (outcome < COMPLETED || outcome > FAILED) {
        print_failure(s, f, "the simulator crashed");
        outcome = FAILED;
    }
    s->runs++;
    s->by_fault[f - step_faults]++;
    s->by_outcome[outcome]++;
}

/* ---- the run without faults ---- */

static unsigned count_faults(void)
{
    unsigned n = 0;

    while (step_faults[n].name != NULL) {
        n++;
    }
    return n;
}

/* A sample takes the faults in turns, so that each step gets some and each fault is used. */
static void try_faults(struct sweep *s)
{
    unsigned faults = count_faults(), left = s->opt->sample > 0 ? s->opt->sample : faults;

    for (unsigned i = 0; i < faults && left > 0 && s->by_outcome[FAILED] < FAILED_MAX; i++) {
        const struct step_fault *f = &step_faults[s->next_fault++ % faults];

        if (has_role(s->path, f) && (f->applies == NULL || f->applies()) &&
            fnmatch(s->opt->faults, f->name, 0) == 0) {
            fork_with_fault(s, f);
            left--;
        }
    }
}

static void run_without_faults(struct sweep *s, bool injects)
{
    uint64_t until = sim.now + SETTLE_US;
    struct hash before = {0, 0};
    char why[512] = "";

    for (bool done = false; !sim.failed && !done;) {
        if (injects && path_coordinator()->sh != NULL && !hash_eq(before, position()) &&
            !path_is_over(s->path)) {
            before = position();
            s->steps++;
            note_actions(s);
            trace("step %u", s->steps);
            if (s->opt->step == 0 || s->opt->step == s->steps) {
                try_faults(s);
            }
            if (s->opt->step == s->steps) {
                return;
            }
        }
        done = path_advance() && path_is_complete(s->path) && path_is_well(why, sizeof why);
        if (sim.now > until) {
            fail("the path was not completed without faults: %s", why);
        }
    }
}

static void check_coverage(const struct sweep *s)
{
    if (s->runs == 0) {
        fail("no fault was injected");
    }
    if (s->opt->step != 0 || strcmp(s->opt->faults, "*") != 0) {
        return;
    }
    if (s->actions[0] == '\0' || s->runs < s->steps) {
        fail("no agent ran, or a step got no fault");
    }
    for (const struct step_fault *f = step_faults; f->name != NULL && s->opt->sample == 0; f++) {
        if (has_role(s->path, f) && f->applies == NULL && s->by_fault[f - step_faults] != s->steps) {
            fail("%s was not injected at each step", f->name);
        }
    }
}

/* Returns the number of failures. */
static unsigned sweep_path(const struct sweep_options *opt, const struct path *p, uint64_t seed,
                           unsigned *runs)
{
    struct sweep s = {.opt = opt, .path = p, .next_fault = (unsigned)(seed * 7)};

    /* If the path itself is broken, each of its faults would take the full time to fail. */
    sim_begin(seed, opt->traced && opt->step == 0);
    path_begin(p);
    run_without_faults(&s, false);
    if (!sim.failed) {
        sim_end();
        sim_begin(seed, opt->traced);
        path_begin(p);
        run_without_faults(&s, true);
    }
    if (!sim.failed && s.by_outcome[FAILED] == 0) {
        check_coverage(&s);
    }
    if (sim.failed) {
        print_failure(&s, NULL, sim.failure);
    }
    printf("%-22s %4llu %5u %5u %9u %9u %8u %6u %s\n", p->name, (unsigned long long)seed, s.steps, s.runs,
           s.by_outcome[COMPLETED], s.by_outcome[ABANDONED], s.by_outcome[GUEST_REBOOTED],
           s.by_outcome[FAILED], s.actions);
    sim_end();
    *runs += s.runs;
    return s.by_outcome[FAILED] + sim.failed;
}

int sweep(const struct sweep_options *opt, uint64_t first, uint64_t last)
{
    unsigned failures = 0, runs = 0;

    printf("%-22s %4s %5s %5s %9s %9s %8s %6s  %s\n", "path", "seed", "steps", "runs", "completed",
           "abandoned", "rebooted", "failed", "agents without faults");
    for (uint64_t seed = first; seed <= last; seed++) {
        for (const struct path *p = paths; p->name != NULL; p++) {
            failures += fnmatch(opt->paths, p->name, 0) == 0 ? sweep_path(opt, p, seed, &runs) : 0;
        }
    }
    printf("sim: %u runs with one fault each: %u failed\n", runs, failures);
    return failures > 0 || runs == 0;
}
