#include "backup/retention.h"

#include <time.h>

#include "common/json_access.h"

#define DAY_S        86400
#define JUMP_MIN_MS  (INT64_C(2000) * DAY_S) /* a shorter jump prunes a point at most this much too early */
#define JUMP_HOLD_MS (INT64_C(7000) * DAY_S)

/* The points of one kind, newest first. */
struct points {
    struct layer *layer[STORE_LAYERS_MAX];
    bool ends_period[STORE_LAYERS_MAX]; /* of those that are kept */
    unsigned n;
};

static struct tm local_time(int64_t time_ms)
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm tm = {.tm_year = 0};

    (void)localtime_r(&seconds, &tm);
    return tm;
}

static int64_t week_of(int64_t time_ms)
{
    struct tm tm = local_time(time_ms);

    return (time_ms / 1000 + tm.tm_gmtoff) / DAY_S - (tm.tm_wday + 6) % 7; /* its Monday */
}

static int64_t month_of(int64_t time_ms)
{
    struct tm tm = local_time(time_ms);

    return tm.tm_year * INT64_C(12) + tm.tm_mon;
}

/* Returns the latest of the periods that is before `period`, or else `period` itself. */
static int64_t previous_period(const int64_t *periods, unsigned n, int64_t period)
{
    int64_t found = period;

    for (unsigned i = 0; i < n; i++) {
        if (periods[i] < period && (found == period || periods[i] > found)) {
            found = periods[i];
        }
    }
    return found;
}

static void mark_period_ends(struct points *p, int64_t (*period_of)(int64_t time_ms), uint32_t count,
                             int64_t now_ms)
{
    int64_t periods[STORE_LAYERS_MAX], oldest = period_of(now_ms);

    if (count == 0) {
        return;
    }
    for (unsigned i = 0; i < p->n; i++) {
        periods[i] = period_of(p->layer[i]->at.time_ms);
    }
    for (uint32_t i = 0; i < count && i < p->n; i++) {
        oldest = previous_period(periods, p->n, oldest);
    }
    for (unsigned i = 1; i < p->n; i++) {
        p->ends_period[i] |= periods[i] >= oldest && periods[i] != periods[i - 1];
    }
}

/* Whether the newest point came much later than the two before it suggest. */
static bool follows_jump(const struct points *p)
{
    int64_t gap_ms;

    if (p->n < 2) {
        return false;
    }
    gap_ms = p->layer[0]->at.time_ms - p->layer[1]->at.time_ms;
    return gap_ms > JUMP_MIN_MS &&
           (p->n == 2 || gap_ms / 2 > p->layer[1]->at.time_ms - p->layer[2]->at.time_ms);
}

/* Returns the time from which periods are counted. */
static int64_t update_trusted_time(struct store_index *h, const struct points *p)
{
    int64_t newest_ms = p->layer[0]->at.time_ms;

    if (newest_ms < h->after_jump_ms || newest_ms - h->after_jump_ms >= JUMP_HOLD_MS) {
        h->before_jump_ms = h->after_jump_ms = 0;
    }
    if (h->after_jump_ms == 0 && follows_jump(p)) {
        h->before_jump_ms = p->layer[1]->at.time_ms;
        h->after_jump_ms = newest_ms;
    }
    return h->after_jump_ms != 0 ? h->before_jump_ms : newest_ms;
}

void retention_expire_points(struct store *s, bool of_operators, struct json_object *expired_ms)
{
    unsigned keep = of_operators ? RETENTION_OPERATOR_POINTS : s->keep, kept = 0;
    struct points p = {.n = 0};

    for (unsigned i = s->has->layers; i-- > 0;) {
        if (s->has->layer[i]->at.kept && s->has->layer[i]->by_operator == of_operators) {
            p.layer[p.n++] = s->has->layer[i];
        }
    }
    if (!of_operators && p.n > 0) {
        int64_t now_ms = update_trusted_time(s->has, &p);

        mark_period_ends(&p, week_of, s->has->keep_weekly, now_ms);
        mark_period_ends(&p, month_of, s->has->keep_monthly, now_ms);
    }
    for (unsigned i = 0; i < p.n; i++) {
        if ((kept < keep || p.ends_period[i]) && kept < STORE_KEEP_MAX) {
            kept++;
            continue;
        }
        p.layer[i]->at.kept = false;
        append_json(expired_ms, json_object_new_int64(p.layer[i]->at.time_ms));
    }
}
