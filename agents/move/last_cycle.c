#include "move/last_cycle.h"

#include <inttypes.h>
#include <json-c/json.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bounded.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/virt.h"

#define FIGURES     "state.json"
#define FIGURES_MAX 65536
#define LOOK_MS     50
#define SHORT_MS    2000  /* a cycle of so long is worth the VM's standing still */
#define CYCLES_MAX  8     /* … or the last of so many: it will not get shorter */
#define STILL_MS    60000 /* no VM stands still for longer than that for its last changes */

struct figures {
    uint64_t done, last_ms, still;
};

static uint64_t number(struct json_object *o, const char *key)
{
    struct json_object *n = NULL;

    return json_object_is_type(o, json_type_object) && json_object_object_get_ex(o, key, &n)
               ? json_object_get_uint64(n)
               : 0;
}

/* What the replicator says of its cycles (docs/formats.md). */
static void look(const char *folder, struct figures *f)
{
    struct json_object *o = NULL;
    struct buf b = BUF_INIT;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.4000s/" FIGURES, folder);
    if (files_read(path, FIGURES_MAX, &b, NULL) == RC_OK) {
        o = json_tokener_parse((const char *)b.data);
    }
    *f = (struct figures){number(o, "cycles_done"), number(o, "last_ms"), number(o, LAST_CYCLE_STILL)};
    json_object_put(o);
    buf_fini(&b);
}

static bool may_wait(long until)
{
    return !bounded_cancelled() && ocf_now_ms() < until;
}

/* The VM runs. */
static int bring_up_to_date(const char *folder, long until, struct err *e)
{
    struct figures first, f;

    look(folder, &first);
    f = first;
    while (may_wait(until) && (f.done == first.done || f.last_ms > SHORT_MS) &&
           f.done < first.done + CYCLES_MAX) {
        ocf_sleep_ms(LOOK_MS);
        look(folder, &f);
    }
    return f.done > first.done ? RC_OK
                               : err_set(e, RC_TIMED_OUT, "its replica was not brought up to date in time");
}

static int await_last(const char *folder, uint64_t tag, long until, struct err *e)
{
    struct figures f;

    for (look(folder, &f); f.still != tag && may_wait(until); look(folder, &f)) {
        ocf_sleep_ms(LOOK_MS);
    }
    return f.still == tag ? RC_OK
                          : err_set(e, RC_TIMED_OUT,
                                    "what it had written last was not at the other site in %d s: it writes "
                                    "faster than the line bears",
                                    STILL_MS / 1000);
}

static int stand_still(virDomainPtr dom, struct err *e)
{
    /* Whoever finds it so, should this process die, lets it go on (W5). */
    if (virt_state(dom) == VIRT_RUNNING && (!virt_note_halt(dom, true) || virDomainSuspend(dom) < 0)) {
        return err_set(e, RC_FAILED, "it cannot be suspended: %s", virt_why());
    }
    return RC_OK;
}

void last_cycle_undo(virDomainPtr dom)
{
    if (virt_is_halted(dom) && !bounded_cancelled()) {
        (void)virDomainResume(dom);
        (void)virt_note_halt(dom, false);
    }
}

int last_cycle(virDomainPtr dom, const char *folder, const char *tag, struct err *e)
{
    char path[PATH_MAX];
    long now = ocf_now_ms(), third = ocf_left_ms() / 3;
    int rc = bring_up_to_date(folder, now + third, e);

    if (rc != RC_OK) {
        return rc;
    }
    (void)snprintf(path, sizeof path, "%.4000s/" LAST_CYCLE_STILL, folder);
    rc = files_replace(path, tag, strlen(tag), 0600, e);
    rc = rc == RC_OK ? stand_still(dom, e) : rc; /* a cycle that finds both has all */
    now = ocf_now_ms();
    rc = rc == RC_OK
             ? await_last(folder, strtoull(tag, NULL, 10), now + (third < STILL_MS ? third : STILL_MS), e)
             : rc;
    if (rc != RC_OK) {
        last_cycle_undo(dom);
    }
    return rc;
}
