/*
 * The command line; many seeds, and what they covered.
 *
 *   jsim --seed N [--trace]      one run; the same N is the same run
 *   jsim --seeds A..B [--first]  a range; prints what failed, what was covered, and seeds/s; --first ends it
 *                                with the first that failed
 *   jsim --pair --seeds A..B     only the second part of a seed with a witness: faults at I/O boundaries
 *   jsim --stand-in --seeds A..B every seed has a witness and three to six nodes (A17)
 *   jsim --sequences N           all sequences of N failures of two nodes with a witness
 *   jsim --storage NAME|all      lasting faults of the witness's storage
 */
#include "tests/sim/jsim.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static void add_stats(struct stats *total)
{
#define X(name) total->name += sim.stats.name;
    STATS(X)
#undef X
}

static bool run_both_parts(uint64_t seed, struct stats *total)
{
    if (!run_seed(seed) || !sim.witness || sim.with_stand_in) {
        return !sim.failed;
    }
    add_stats(total);
    run_end();
    return pair_run_seed(seed);
}

static const char *mode_option(bool pair_only)
{
    if (pair_only) {
        return " --pair";
    }
    if (sim.with_stand_in) {
        return " --stand-in";
    }
    return sim.with_witness ? " --witness" : "";
}

static int run_range(uint64_t first, uint64_t last, bool first_only, bool pair_only)
{
    struct stats total = {0};
    struct timespec a, b;
    uint64_t failed = 0;
    double seconds;

    (void)clock_gettime(CLOCK_MONOTONIC, &a);
    for (uint64_t seed = first; seed <= last && !(first_only && failed > 0); seed++) {
        bool good = pair_only ? pair_run_seed(seed) : run_both_parts(seed, &total);

        if (!good) {
            failed++;
            printf("seed %llu: %s\n  replay: jsim --seed %llu%s --trace\n", (unsigned long long)seed,
                   sim.failure, (unsigned long long)seed, mode_option(pair_only));
            (void)fflush(stdout);
        }
        add_stats(&total);
        run_end();
    }
    (void)clock_gettime(CLOCK_MONOTONIC, &b);
    seconds = (double)(b.tv_sec - a.tv_sec) + (double)(b.tv_nsec - a.tv_nsec) / 1e9;
#define X(name) printf(" " #name " %llu", (unsigned long long)total.name);
    STATS(X)
#undef X
    printf("\n%llu seeds, %llu failed, %.1f seeds/s, %.2f us an event\n",
           (unsigned long long)(last - first + 1), (unsigned long long)failed,
           (double)(last - first + 1) / seconds, total.events ? seconds * 1e6 / (double)total.events : 0.0);
    return failed > 0;
}

static bool number(const char *text, uint64_t *value, char **rest)
{
    errno = 0;
    *value = strtoull(text, rest, 10);
    return errno == 0 && *rest != text;
}

int main(int argc, char **argv)
{
    uint64_t first = 0, last = 0, length = 0;
    bool have = false, first_only = false, pair_only = false;
    const char *storage = NULL;
    char *rest;

    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--trace") == 0) {
            sim.trace = true;
        } else if (strcmp(argv[i], "--witness") == 0) {
            sim.with_witness = true;
        } else if (strcmp(argv[i], "--stand-in") == 0) {
            sim.with_stand_in = true;
        } else if (strcmp(argv[i], "--first") == 0) {
            first_only = true;
        } else if (strcmp(argv[i], "--pair") == 0) {
            pair_only = true;
        } else if (strcmp(argv[i], "--storage") == 0 && i + 1 < argc) {
            storage = argv[++i];
            have = true;
        } else if (strcmp(argv[i], "--sequences") == 0 && i + 1 < argc &&
                   number(argv[i + 1], &length, &rest)) {
            have = *rest == '\0' && length >= 1 && length <= 10;
            i++;
        } else if (strcmp(argv[i], "--seed") == 0 && i + 1 < argc && number(argv[i + 1], &first, &rest)) {
            last = first;
            have = *rest == '\0';
            i++;
        } else if (strcmp(argv[i], "--seeds") == 0 && i + 1 < argc && number(argv[i + 1], &first, &rest) &&
                   strncmp(rest, "..", 2) == 0 && number(rest + 2, &last, &rest)) {
            have = *rest == '\0' && first <= last;
            i++;
        } else {
            have = false;
            break;
        }
    }
    if (!have) {
        (void)fprintf(stderr, "usage: jsim [--witness | --stand-in | --pair] --seed N [--trace]\n"
                              "       jsim [--witness | --stand-in | --pair] --seeds A..B [--first]\n"
                              "       jsim --sequences N | --storage NAME|all\n");
        return 2;
    }
    if (storage != NULL) {
        return !pair_run_storage_faults(storage);
    }
    return length != 0 ? !pair_run_sequences((unsigned)length)
                       : run_range(first, last, first_only, pair_only);
}
