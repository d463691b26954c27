#include "vm/stall.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"

#define TEXT_MAX 16384 /* `status` has masks of all CPUs and NUMA nodes */

/* Gets the main thread's state, and the CPU time of all threads. */
static bool read_state(const char *process, char *state, uint64_t *cpu_ticks)
{
    char text[TEXT_MAX];
    const char *end;
    uint64_t user, system;

    (void)read_start_of_file(process, "stat", text, sizeof text);
    end = strrchr(text, ')');
    if (end == NULL || sscanf(end, ") %c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %" SCNu64 " %" SCNu64, state,
                              &user, &system) != 3) {
        return false;
    }
    *cpu_ticks = user + system;
    return true;
}

/* An idle main thread sleeps in poll(). This one waits for another thread, for the reader of a pipe, or in
 * a frozen cgroup. */
static bool sleeps_outside_main_loop(const char *process)
{
    char function[TEXT_MAX];

    (void)read_start_of_file(process, "wchan", function, sizeof function);
    return strstr(function, "futex") != NULL || strstr(function, "pipe") != NULL ||
           strstr(function, "freezer") != NULL;
}

/* Returns how often the main thread has gone to sleep. */
static uint64_t count_sleeps(const char *process)
{
    static const char key[] = "\nvoluntary_ctxt_switches:";
    char text[TEXT_MAX];
    const char *at;

    (void)read_start_of_file(process, "status", text, sizeof text);
    at = strstr(text, key);
    return at != NULL ? strtoull(at + sizeof key - 1, NULL, 10) : 0;
}

struct stall stall_sample(const char *process, enum stall_phase phase)
{
    uint64_t cpu_ticks;
    bool waits_for_thread;
    char state;

    if (!read_state(process, &state, &cpu_ticks)) {
        return (struct stall){.kind = STALL_NONE};
    }
    if (state == 'T') {
        return (struct stall){.kind = STALL_STOPPED};
    }
    waits_for_thread = state == 'S' && sleeps_outside_main_loop(process);
    if (!waits_for_thread && state != 'D' && state != 't') {
        return (struct stall){.kind = STALL_NONE};
    }
    /* Otherwise the CPU time proves nothing, because the vCPUs can outlive a blocked main thread. */
    if (phase == PHASE_TRANSIENT || (phase == PHASE_JOB && waits_for_thread)) {
        return (struct stall){STALL_BLOCKED, count_sleeps(process) + cpu_ticks};
    }
    return (struct stall){STALL_BLOCKED, count_sleeps(process)};
}
