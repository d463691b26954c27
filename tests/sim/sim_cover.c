/*
 * What a run of seeds has exercised: the moves that core/transition.h allows, and what was decided and
 * refused, by what the audit trail says.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/apply/apply.h"
#include "core/transition.h"
#include "sim.h"

static const struct cover_rule {
    const char *key; /* a * stands for anything; | separates alternatives */
    bool rare;       /* 1,000 seeds need not reach it */
} rules[] = {
/* Rare: a blackout soon after its clusterd was stopped in order, and it stays off (startup-stopped-before).
 */
#define X(from, to, why) {#from " to " #to, (from) == NODE_GRACE && (to) == NODE_OFFLINE},
    NODE_TRANSITIONS(X)
#undef X
#define X(from, to, why) {#from " to " #to, false},
        OP_TRANSITIONS(X)
#undef X
#include "sim_rules.inc"
};
#define OTHER_SEEDS 10
#define RULES       (sizeof rules / sizeof rules[0])
static_assert(RULES <= COVER_RULES, "more rules than a record holds");

/* ---- moves ---- */

#define X(from, to, why) {from, to},
static const struct {
    enum node_state from, to;
} node_moves[] = {NODE_TRANSITIONS(X)};
static const struct {
    enum op_state from, to;
} op_moves[] = {OP_TRANSITIONS(X)};
#undef X
#define NODE_MOVES (sizeof node_moves / sizeof node_moves[0])
#define OP_MOVES   (sizeof op_moves / sizeof op_moves[0])

/* The linker hands the core's calls of both over. */
void __real_node_become(struct apply *a, struct node *n, enum node_state st);
void __wrap_node_become(struct apply *a, struct node *n, enum node_state st);
void __real_op_become(struct apply *a, struct op *o, enum op_state st);
void __wrap_op_become(struct apply *a, struct op *o, enum op_state st);

void __wrap_node_become(struct apply *a, struct node *n, enum node_state st)
{
    for (size_t i = 0; i < NODE_MOVES; i++) {
        sim.cover.reached[i] += node_moves[i].from == n->state && node_moves[i].to == st;
    }
    __real_node_become(a, n, st);
}

void __wrap_op_become(struct apply *a, struct op *o, enum op_state st)
{
    for (size_t i = 0; i < OP_MOVES; i++) {
        sim.cover.reached[NODE_MOVES + i] += op_moves[i].from == o->state && op_moves[i].to == st;
    }
    __real_op_become(a, o, st);
}

/* ---- the audit trail ---- */

/* The length of the number at p, with its decimals and its unit: both depend on the value. */
static size_t quantity_length(const char *p)
{
    static const char *const units[] = {" B",  " KiB", " MiB", " GiB", " TiB",
                                        " ms", " s",   " min", " h",   " d"};
    size_t n = 0;

    while (isdigit((unsigned char)p[n]) || (p[n] == '.' && isdigit((unsigned char)p[n + 1]))) {
        n++;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t len = strlen(units[i]);

        if (strncmp(p + n, units[i], len) == 0 && !isalpha((unsigned char)p[n + len])) {
            return n + len;
        }
    }
    return n;
}

/* Appends text without what differs from case to case: names in quotes become _, quantities #. */
static void plain(char *out, size_t size, const char *text, const char *end)
{
    size_t n = strlen(out);

    for (const char *p = text; *p != '\0' && p != end && n + 1 < size; p++) {
        bool in_word = p != text && isalpha((unsigned char)p[-1]); /* "the VM's" opens no quote */

        if (*p == '\'' && !in_word && strchr(p + 1, '\'') != NULL) {
            p = strchr(p + 1, '\'');
            out[n++] = '_';
        } else if (!isdigit((unsigned char)*p)) {
            out[n++] = *p;
        } else {
            p += quantity_length(p) - 1;
            out[n++] = '#';
        }
    }
    out[n] = '\0';
}

static void note_other(struct cover *c, const char *key)
{
    unsigned i = 0;

    while (i < c->others && strcmp(c->other[i], key) != 0) {
        i++;
    }
    if (i == COVER_OTHERS) {
        return;
    }
    if (i == c->others) {
        snprintf(c->other[c->others++], COVER_KEY, "%s", key);
    }
    c->seeds[i]++;
}

/* Whether the key fits the pattern up to its first |. */
static bool fits_alternative(const char *pattern, const char *key)
{
    for (; *pattern != '\0' && *pattern != '|' && *pattern != '*'; pattern++, key++) {
        if (*pattern != *key) {
            return false;
        }
    }
    if (*pattern != '*') {
        return *key == '\0';
    }
    while (!fits_alternative(pattern + 1, key)) {
        if (*key++ == '\0') {
            return false;
        }
    }
    return true;
}

static bool fits(const char *pattern, const char *key)
{
    const char *bar = strchr(pattern, '|');

    return fits_alternative(pattern, key) || (bar != NULL && fits(bar + 1, key));
}

static void note(const char *key)
{
    struct cover *c = &sim.cover;

    for (size_t i = 0; i < RULES; i++) {
        if (fits(rules[i].key, key)) {
            c->reached[i]++;
            return;
        }
    }
    note_other(c, key);
}

void cover_row(const struct history_row *row)
{
    static const char marker[] = " - rejected: ";
    const char *rejected = strstr(row->text, marker);
    char key[COVER_KEY];

    for (int k = EV_OPEN; k < EV_COUNT; k++) {
        if (strcmp(event_key((enum event_kind)k), row->kind) == 0) {
            *(rejected == NULL ? &sim.applied[k] : &sim.rejected[k]) += 1;
        }
    }
    snprintf(key, sizeof key, "%s", row->kind);
    if (rejected != NULL) {
        effect_rejected(row->index);
        snprintf(key, sizeof key, "%s rejected: ", row->kind);
        plain(key, sizeof key, rejected + strlen(marker), NULL);
    } else if (strcmp(row->kind, "job-result") == 0 || strcmp(row->kind, "deadline") == 0 ||
               strcmp(row->kind, "volume-seen") == 0) {
        snprintf(key, sizeof key, "%s: ", row->kind);
        plain(key, sizeof key, row->text, strchr(row->text, ':'));
    } else if (row->why[0] != '\0' && strstr(row->why, "requested by root@") != row->why) {
        size_t word = strcspn(row->text, " ");

        snprintf(key, sizeof key, "%s %.*s: ", row->kind, (int)word, row->text);
        plain(key, sizeof key, row->why, NULL);
    } else {
        return;
    }
    note(key);
}

void cover_add(struct cover *sum, const struct cover *c)
{
    for (size_t i = 0; i < RULES; i++) {
        sum->reached[i] += c->reached[i];
    }
    for (unsigned i = 0; i < c->others; i++) {
        note_other(sum, c->other[i]);
    }
}

/* Prints what was reached how often. Returns how many that have to be reached were not; what the table does
 * not know counts too, unless it is a rarity. */
unsigned cover_print(const struct cover *c)
{
    unsigned missing = 0;

    for (size_t i = 0; i < RULES; i++) {
        printf("%10llu  %s\n", (unsigned long long)c->reached[i], rules[i].key);
        missing += c->reached[i] == 0 && !rules[i].rare;
    }
    for (size_t i = 0; i < RULES; i++) {
        if (c->reached[i] == 0 && !rules[i].rare) {
            printf("never reached: %s\n", rules[i].key);
        }
    }
    for (unsigned i = 0; i < c->others; i++) {
        printf("not in sim_rules.inc, in %u seeds: %s\n", c->seeds[i], c->other[i]);
        missing += c->seeds[i] >= OTHER_SEEDS;
    }
    return missing;
}
