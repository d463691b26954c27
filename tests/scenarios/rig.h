/* rig.h - what the files of the scenario player share. */
#ifndef TESTS_SCENARIOS_RIG_H
#define TESTS_SCENARIOS_RIG_H

#include <stdio.h>

#include "core/core.h"
#include "core/load/load.h"

#define WORDS_MAX 32

struct rig {
    FILE *corpus; /* with --corpus PREFIX: the events, as tests/fuzz/fuzz_events.c reads them */
    struct state *s;
    struct world w;
    struct loads loads;
    uint64_t term, index, sessions;
    struct {
        uint64_t session, seq;
        unsigned boots;
        bool booted; /* by `power`, and not announced yet */
    } node[NODES_MAX + 1];
    uint64_t begun[JOB_KINDS]; /* the last job of each kind */
    int64_t now_ms;
    unsigned vms;
    bool hold;  /* the next fact's decisions wait for the fact after it */
    bool quiet; /* what goes well is not printed */
    bool repeats;
    struct decisions held;
    char **pair; /* what the agent of the job at hand says besides */
    unsigned pairs;
};

/* ---- rig.c ---- */
[[noreturn]] void die(const char *what, const char *word);
/* Applies one event, which it takes over; prints what it was and what came of it. */
void put(struct rig *r, struct event *e);
/* The same, as what that node says. */
void fact(struct rig *r, struct event *e, uint32_t node);
/* The core decides until it has nothing more to do. */
void settle(struct rig *r);
uint64_t number(const char *word);
uint32_t node_id(const char *word);
enum job_kind job_named(const char *word);
/* The words behind KIND: fields of the event, flags, its subject, or pairs of its own. */
void event_words(const struct rig *r, struct event *e, char **words, unsigned n);

/* ---- nodes.c: a verb each, with the words behind it ---- */
void play_inventory(struct rig *r, uint32_t id, char **words, unsigned n);
void play_back(struct rig *r, char **w, unsigned n);
void play_open(struct rig *r, char **w, unsigned n);
void play_power(struct rig *r, char **w, unsigned n);
void play_gone(struct rig *r, char **w, unsigned n);
void play_split(struct rig *r, char **w, unsigned n);
void play_there(struct rig *r, char **w, unsigned n);
void play_ails(struct rig *r, char **w, unsigned n);
void verb_coming(struct rig *r, char **w, unsigned n);
void verb_beating(struct rig *r, char **w, unsigned n);
void verb_fading(struct rig *r, char **w, unsigned n);
void verb_lapsed(struct rig *r, char **w, unsigned n);
void verb_impaired(struct rig *r, char **w, unsigned n);
void verb_witnessed(struct rig *r, char **w, unsigned n);
void verb_connected(struct rig *r, char **w, unsigned n);
void verb_straggling(struct rig *r, char **w, unsigned n);
void verb_members(struct rig *r, char **w, unsigned n);
void verb_up(struct rig *r, char **w, unsigned n);
void verb_restart(struct rig *r, char **w, unsigned n);
void verb_inventory(struct rig *r, char **w, unsigned n);
void verb_lose(struct rig *r, char **w, unsigned n);

/* ---- jobs.c: the same ---- */
void play_end(struct rig *r, char **w, unsigned n);
void play_well(struct rig *r, char **w, unsigned n);
void play_deadline(struct rig *r, char **w, unsigned n);
/* The job succeeds, and the core decides. */
void end_job_well(struct rig *r, const struct job *j);

/* ---- load.c: the same ---- */
void play_load(struct rig *r, char **w, unsigned n);
void play_advice(struct rig *r, char **w, unsigned n);
void play_power_of(struct rig *r, char **w, unsigned n);
void play_where(struct rig *r, char **w, unsigned n);
void play_readiness(struct rig *r, char **w, unsigned n);
void play_make_room(struct rig *r, char **w, unsigned n);
void play_if_lost(struct rig *r, char **w, unsigned n);

#endif
