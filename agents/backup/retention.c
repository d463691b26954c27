#include "backup/retention.h"

#include <time.h>

#include "common/json_access.h"

#define DAY_S 86400

struct period_rule {
    uint32_t left;
    int64_t period; /* of the next newer point; 0 if there is none */
};

static bool keeps_point(struct period_rule *rule, int64_t period)
{
    bool keeps = rule->period != 0 && period != rule->period && rule->left > 0;

    rule->period = period;
    rule->left -= keeps;
    return keeps;
}

/* Must see each point, newest first. */
static bool is_kept_for_its_period(struct period_rule *weekly, struct period_rule *monthly, int64_t time_ms)
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm tm = {.tm_year = 0};
    bool ends_week;

    (void)localtime_r(&seconds, &tm);
    ends_week = keeps_point(weekly, (seconds + tm.tm_gmtoff) / DAY_S - (tm.tm_wday + 6) % 7); /* its Monday */
    return keeps_point(monthly, tm.tm_year * 12 + tm.tm_mon) || ends_week;
}

void retention_expire_points(struct store *s, bool of_operators, struct json_object *expired_ms)
{
    struct period_rule weekly = {s->has->keep_weekly, 0}, monthly = {s->has->keep_monthly, 0};
    unsigned keep = of_operators ? RETENTION_OPERATOR_POINTS : s->keep, kept = 0;

    for (unsigned i = s->has->layers; i-- > 0;) {
        struct layer *l = s->has->layer[i];
        bool ends_period;

        if (!l->at.kept || l->by_operator != of_operators) {
            continue;
        }
        ends_period = !of_operators && is_kept_for_its_period(&weekly, &monthly, l->at.time_ms);
        if ((kept < keep || ends_period) && kept < STORE_KEEP_MAX) {
            kept++;
            continue;
        }
        l->at.kept = false;
        append_json(expired_ms, json_object_new_int64(l->at.time_ms));
    }
}
