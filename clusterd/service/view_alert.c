/* view_alert.c - builds the JSON documents for alerts, and reports alerts that cannot deliver. */
#include "service/view_impl.h"

#include <stdio.h>

#include "common/secret.h"
#include "core/alert/alert.h"

static unsigned count_undelivered_notices(const struct state *s, const struct alert *al)
{
    struct alert at = *al;
    const struct notice *n;
    unsigned waiting = 0;

    while ((n = alert_next_notice(s, &at)) != NULL) {
        at.told = n->index;
        waiting++;
    }
    return waiting;
}

struct json_object *view_alert(const struct view *v, const struct alert *al, bool secrets)
{
    struct json_object *o = json_object_new_object(), *kinds = json_object_new_array();
    struct json_object *params = json_object_new_object();
    const char *url = alert_webhook_url(al);
    bool mail = alert_sends_mail(al);
    unsigned waiting = count_undelivered_notices(v->s, al);

    for (const char *k = alert_next_subscribed_kind(al, ""); k != NULL;
         k = alert_next_subscribed_kind(al, k)) {
        append_text(kinds, k);
    }
    for (unsigned i = 0; i < al->params; i++) {
        const char *key = al->param[i].key, *value = al->param[i].value;

        if (value != url) {
            view_put(
                params, key,
                json_object_new_string(secrets ? value : secret_value_or_mask(SECRET_ALERT, key, value)));
        }
    }
    view_put_fields(v, o, &alert_type, al);
    view_put_text(o, "mail", mail ? al->recipient : NULL);
    view_put_text(o, "webhook", url == NULL || secrets ? url : SECRET_MASK);
    /* If the alert runs a program, its recipient can be a secret, such as the URL of a webhook, so mask it
     * for read-only clients. */
    view_put_text(o, "recipient",
                  mail                                       ? NULL
                  : v->read_only && al->recipient[0] != '\0' ? SECRET_MASK
                                                             : al->recipient);
    view_put(o, "kinds", kinds);
    view_put(o, "parameters", params);
    view_put_text(o, "state", al->error[0] != '\0' ? "failing" : waiting > 0 ? "waiting" : "ready");
    view_put_int(o, "waiting", waiting);
    view_put_int(o, "missed", al->missed);
    view_put_text(o, "error", al->error);
    return o;
}

void view_alert_problems(const struct view *v, struct problems *list)
{
    char hint[NAME_SIZE + 80], missed[80] = "";

    for (unsigned i = 0; i < v->s->alerts; i++) {
        const struct alert *al = v->s->alert[i];

        if (al->error[0] == '\0') {
            continue;
        }
        if (al->missed > 0) {
            (void)snprintf(missed, sizeof missed, " (%u dropped so far)", al->missed);
        }
        (void)snprintf(hint, sizeof hint, "fix the cause, then run: clusterctl alert test %s", al->name);
        view_put_problem(list, PROBLEM_ALERT_FAILED, al->name, hint,
                         "alert '%s' cannot deliver its notifications%s: %s", al->name,
                         al->missed > 0 ? missed : "", al->error);
    }
}
