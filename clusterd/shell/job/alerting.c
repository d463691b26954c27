#include "shell/job/alerting.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/secret.h"
#include "common/why.h"
#include "core/alert/alert.h"

/* ---- the program's environment ---- */

static void put_timestamp_vars(struct params *param, int64_t ms)
{
    time_t seconds = (time_t)(ms / 1000);
    char day[24] = "";
    struct tm tm;

    if (gmtime_r(&seconds, &tm) == NULL || strftime(day, sizeof day, "%Y-%m-%dT%H:%M:%S", &tm) == 0) {
        day[0] = '\0';
    }
    params_put(param, "CLUSTERD_TIME", "%s.%03dZ", day, (int)(ms % 1000));
    params_put(param, "CRM_alert_timestamp", "%s.%03dZ", day, (int)(ms % 1000));
    params_put(param, "CRM_alert_timestamp_epoch", "%lld", (long long)seconds);
    params_put(param, "CRM_alert_timestamp_usec", "%06d", (int)(ms % 1000) * 1000);
}

/* Adds the variables of a Pacemaker "resource" alert, which is how notifications about VMs and volumes are
 * presented. */
static void put_pacemaker_resource_vars(struct params *param, const struct notice *n)
{
    params_put(param, "CRM_alert_rsc", "%s", n->subject);
    params_put(param, "CRM_alert_task", "%s", n->good ? "start" : "monitor");
    params_put(param, "CRM_alert_interval", "0");
    params_put(param, "CRM_alert_target_rc", "0");
    params_put(param, "CRM_alert_rc", "%d", n->good ? 0 : 1);
    params_put(param, "CRM_alert_status", "%d", n->good ? 0 : 4);
}

static void put_pacemaker_vars(const struct state *s, struct params *param, const struct notice *n)
{
    const struct node *node = state_node_by_name(s, n->node);
    const char *kind = "attribute", *desc = n->text;

    if ((n->classes & ALERT_NODE) != 0) {
        kind = "node";
        desc = n->good ? "member" : "lost";
        params_put(param, "CRM_alert_nodeid", "%u", node != NULL ? node->id : 0);
    } else if ((n->classes & ALERT_FENCING) != 0) {
        kind = "fencing";
        params_put(param, "CRM_alert_task", "off");
        params_put(param, "CRM_alert_rc", "%d", n->good ? 0 : 1);
    } else if ((n->classes & (ALERT_VM | ALERT_VOLUME)) != 0) {
        kind = "resource";
        put_pacemaker_resource_vars(param, n);
    } else {
        params_put(param, "CRM_alert_attribute_name", "%s", event_key((enum event_kind)n->event));
        params_put(param, "CRM_alert_attribute_value", "%s", n->text);
    }
    params_put(param, "CRM_alert_version", "%s", "2.1"); /* the Pacemaker version that is emulated */
    params_put(param, "CRM_alert_kind", "%s", kind);
    params_put(param, "CRM_alert_node", "%s", n->node);
    params_put(param, "CRM_alert_desc", "%s", desc);
    params_put(param, "CRM_alert_node_sequence", "%llu", (unsigned long long)n->index);
}

static void put_notification_vars(const struct runs *rs, struct params *param, const struct alert *al,
                                  const struct notice *n)
{
    bool volume = (n->classes & ALERT_VOLUME) != 0, vm = state_vm(rs->local->st, n->subject) != NULL;

    params_put(param, "CLUSTERD_CLUSTER", "%s", rs->base->cfg.cluster);
    params_put(param, "CLUSTERD_ALERT", "%s", al->name);
    params_put(param, "CLUSTERD_INDEX", "%.0llu", (unsigned long long)n->index); /* empty for 0 */
    params_put(param, "CLUSTERD_CLASS", "%s", notice_class_name(n));
    params_put(param, "CLUSTERD_SEVERITY", "%s",
               n->good                             ? "ok"
               : (n->classes & ALERT_PROBLEM) != 0 ? "problem"
                                                   : "notice");
    params_put(param, "CLUSTERD_KIND", "%s", event_key((enum event_kind)n->event));
    params_put(param, "CLUSTERD_NODE", "%s", n->node);
    params_put(param, "CLUSTERD_VM", "%s", vm && !volume ? n->subject : "");
    params_put(param, "CLUSTERD_VOLUME", "%s", volume ? n->subject : "");
    params_put(param, "CLUSTERD_TEXT", "%s", n->text);
    params_put(param, "CLUSTERD_WHY", "%s", why_strip_rule_prefix(n->why));
    params_put(param, "CLUSTERD_MISSED", "%u", al->missed);
    put_timestamp_vars(param, n->time_ms);
    put_pacemaker_vars(rs->local->st, param, n);
    if (al->recipient[0] != '\0') {
        params_put(param, "CRM_alert_recipient", "%s", al->recipient);
        params_put(param, "CLUSTERD_RECIPIENT", "%s", al->recipient);
    }
}

/* ---- several notices in one mail ---- */

struct event_list {
    char text[EVENT_VALUE_MAX];
    unsigned omitted;
};

static void list_notice(struct event_list *list, const struct notice *n)
{
    time_t seconds = (time_t)(n->time_ms / 1000);
    char when[16] = "", text[TEXT_SIZE];
    struct tm tm;

    if (list->omitted > 0 || strlen(list->text) + 2 * sizeof text > sizeof list->text) {
        list->omitted++;
        return;
    }
    if (gmtime_r(&seconds, &tm) != NULL) {
        (void)strftime(when, sizeof when, "%H:%M:%SZ", &tm);
    }
    text_copy(text, sizeof text, n->text);
    secret_mask_command(text, sizeof text);
    text_append(list->text, sizeof list->text, "%s %s\n", when, text);
}

static void put_event_list(struct params *param, const char *name, struct event_list *list)
{
    if (list->omitted > 0) {
        text_append(list->text, sizeof list->text, "and %u more; to list them: clusterctl events\n",
                    list->omitted);
    }
    params_put(param, name, "%s", list->text);
}

/* The subject gives the end of the newest outage, or else the present state, or else the last event. */
static void summarize(const struct state *s, unsigned count, const struct notice *over, struct notice *last)
{
    char now[TEXT_SIZE] = "", text[TEXT_SIZE];

    if (outage_newest_index(s) > (over != NULL ? over->index : 0)) {
        outage_describe(s, now);
    }
    text_format(text, sizeof text, "%.340s (%u events)",
                now[0] != '\0' ? now
                : over != NULL ? over->text
                               : last->text,
                count);
    text_copy(last->text, sizeof last->text, text);
    last->why[0] = last->node[0] = last->subject[0] = '\0';
}

/* Sets *last to the job's last notice, and returns how many it has. If there are several, *last summarizes
 * them, and they are listed, with those of VMs apart so that they cannot crowd out their cause. */
static unsigned put_combined_notices(const struct state *s, const struct alert *al, const struct job *j,
                                     struct params *param, struct notice *last)
{
    struct event_list lists[2] = {{.omitted = 0}, {.omitted = 0}};
    const struct notice *over = NULL;
    unsigned count = 0;

    for (unsigned i = 0; i < s->notices && s->notice[i]->index <= j->loss; i++) {
        if (s->notice[i]->index > al->told && alert_subscribes_to(al, s->notice[i])) {
            *last = *s->notice[i];
            list_notice(&lists[(last->classes & ALERT_VM) != 0], last);
            over = last->event == EV_OUTAGE_OVER ? s->notice[i] : over;
            count++;
        }
    }
    if (count > 1) {
        summarize(s, count, over, last);
        put_event_list(param, "CLUSTERD_EVENTS", &lists[0]);
        put_event_list(param, "CLUSTERD_VM_EVENTS", &lists[1]);
    }
    return count;
}

/* ---- running the program ---- */

static int run_with_params(struct runs *rs, struct run *r, const struct alert *al, const struct notice *n,
                           struct params *param)
{
    struct run_spec spec = {.agent = alert_webhook_url(al) != NULL ? "webhook" : "alert",
                            .action = "alert",
                            .program = al->program,
                            .timeout_ms = r->job.timeout_ms};

    for (unsigned i = 0; i < al->params; i++) {
        params_put(param, al->param[i].key, "%s", al->param[i].value);
    }
    put_notification_vars(rs, param, al, n);
    return run_program(rs, r, &spec, param);
}

int alerting_run_program(struct runs *rs, struct run *r, const struct alert *al, const struct notice *n)
{
    struct params param = {0};

    return run_with_params(rs, r, al, n, &param);
}

int alerting_start_alert_program(struct jobs *js, struct run *r)
{
    const struct alert *al = state_alert(js->local->st, r->job.subject);
    struct params param = {0};
    struct notice masked = {.index = 0};
    unsigned count = al != NULL ? put_combined_notices(js->local->st, al, &r->job, &param, &masked) : 0;

    if (count == 0 || masked.index != r->job.loss) {
        params_fini(&param);
        return RC_NOT_FOUND;
    }
    secret_mask_command(masked.text, sizeof masked.text);
    return run_with_params(js->runs, r, al, &masked, &param);
}

void alerting_on_program_done(struct jobs *js, struct run *r, const struct run_result *res)
{
    int code = !res->started ? CODE_NOT_STARTED : res->timed_out ? CODE_TIMED_OUT : res->code;

    if (code != 0) {
        base_log(js->base, LOG_L_WARNING, "alert '%s' could not deliver the notification for event %llu: %s",
                 r->job.subject, (unsigned long long)r->job.loss, res->reason);
    }
    job_finish(js, r, (uint64_t)(int64_t)code, OBS_UNKNOWN, code != 0 ? res->reason : "");
}

void alerting_cancel_if_exiting(struct jobs *js, struct run *r)
{
    if (!r->cancelled && js->base->leaving && js->base->now + LEAVE_MS / 2 >= js->base->leave_ms) {
        run_cancel(js->runs, r);
    }
}
