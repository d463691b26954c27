/* alert.c - matches notices to alerts, and finds the next notice that an alert must send. */
#include "core/alert/alert.h"

#include <string.h>

#include "common/secret.h"

static const struct {
    uint32_t bit;
    const char *word;
} classes[] = {
#define X(class, bit, word) {bit, word},
    ALERT_CLASSES(X)
#undef X
};
#define CLASSES (sizeof classes / sizeof classes[0])

static_assert(EV_COUNT <= 192, "size"); /* struct alert has one bit for each event kind */

static bool subscribes_to_event_kind(const struct alert *al, uint32_t kind)
{
    return kind < EV_COUNT && (al->events[kind / 64] & (UINT64_C(1) << kind % 64)) != 0;
}

const char *alert_next_subscribed_kind(const struct alert *al, const char *previous_name)
{
    bool behind = previous_name[0] == '\0';

    for (size_t i = 0; i < CLASSES; i++) {
        if (behind && (al->classes & classes[i].bit) != 0) {
            return classes[i].word;
        }
        behind = behind || strcmp(classes[i].word, previous_name) == 0;
    }
    for (uint32_t kind = EV_NONE + 1; kind < EV_COUNT; kind++) {
        const char *word = event_key((enum event_kind)kind);

        if (behind && subscribes_to_event_kind(al, kind)) {
            return word;
        }
        behind = behind || strcmp(word, previous_name) == 0;
    }
    return NULL;
}

const char *notice_class_name(const struct notice *n)
{
    for (size_t i = 1; i < CLASSES; i++) { /* skip "problem", which is a severity rather than a topic */
        if ((n->classes & classes[i].bit) != 0) {
            return classes[i].word;
        }
    }
    return "other";
}

bool alert_subscribes_to(const struct alert *al, const struct notice *n)
{
    return (n->classes & ALERT_TEST) != 0
               ? strcmp(al->name, n->subject) == 0
               : (al->classes & n->classes) != 0 || subscribes_to_event_kind(al, n->event);
}

const struct notice *alert_next_notice(const struct state *s, const struct alert *al)
{
    for (unsigned i = 0; i < s->notices; i++) {
        if (s->notice[i]->index > al->told && alert_subscribes_to(al, s->notice[i])) {
            return s->notice[i];
        }
    }
    return NULL;
}

const char *alert_webhook_url(const struct alert *al)
{
    for (unsigned i = 0; i < al->params; i++) {
        if (strcmp(al->param[i].key, WEBHOOK_URL_PARAM) == 0) {
            return al->param[i].value;
        }
    }
    return NULL;
}

bool alert_sends_mail(const struct alert *al)
{
    return al->program[0] == '\0' && alert_webhook_url(al) == NULL;
}

bool alert_combines_notices(const struct state *s, const struct alert *al)
{
    return !LEGACY_BELOW(s, 10) && s->opt.mail_interval_ms != 0 && alert_sends_mail(al);
}

const struct notice *alert_last_notice_of_job(const struct state *s, const struct alert *al)
{
    for (unsigned i = s->notices; i-- > 0 && alert_combines_notices(s, al);) {
        if (s->notice[i]->index > al->told && alert_subscribes_to(al, s->notice[i])) {
            return s->notice[i];
        }
    }
    return alert_next_notice(s, al);
}

const struct job *alert_find_running_job(const struct state *s, const struct alert *al)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].kind == JOB_ALERT && strcmp(s->job[i].subject, al->name) == 0) {
            return &s->job[i];
        }
    }
    return NULL;
}

uint32_t alert_kind(const char *word, uint32_t *class)
{
    uint32_t kind = EV_NONE + 1;

    for (size_t i = 0; i < CLASSES; i++) {
        if (strcmp(word, classes[i].word) == 0 && classes[i].bit != ALERT_TEST) {
            *class = classes[i].bit;
            return 0;
        }
    }
    while (kind < EV_COUNT && strcmp(word, event_key((enum event_kind)kind)) != 0) {
        kind++;
    }
    return kind < EV_COUNT ? kind : 0;
}

bool alert_node_is_eligible(const struct state *s, uint32_t node)
{
    const struct node *n = state_node(s, node);

    return n != NULL && (n->state == NODE_ONLINE || n->state == NODE_JOINING) && !node_is_leaving(s, n);
}
