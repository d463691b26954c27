/* decide.c - schedules the job that sends each alert's next notice. */
#include "core/alert/alert.h"

#include "common/secret.h"
#include "core/vm/readiness.h"

/* Chooses the node that sends a notice, or returns 0. The coordinator tries first, because it is certainly
 * up. After a failure the other nodes take turns, because the cause might be local to one node: a missing
 * network route, mail server or program. */
static uint32_t choose_alert_node(const struct decide *d, uint32_t tries)
{
    uint32_t node[NODES_MAX], n = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((d->w->present & ~d->w->unstored & NODE_BIT(id)) != 0 && alert_node_is_eligible(d->s, id)) {
            node[n++] = id;
            if (id == d->w->self) {
                node[n - 1] = node[0];
                node[0] = id;
            }
        }
    }
    return n > 0 ? node[tries % n] : 0;
}

void decide_alert_jobs(struct decide *d)
{
    for (unsigned i = 0; i < d->s->alerts; i++) {
        const struct alert *al = d->s->alert[i];
        const struct notice *n = al->wait ? NULL : alert_last_notice_of_job(d->s, al);
        uint32_t node =
            n != NULL && alert_find_running_job(d->s, al) == NULL ? choose_alert_node(d, al->tries) : 0;
        struct event *e = node != 0 ? decide_emit(d, EV_JOB, "%s", n->text) : NULL;

        if (e != NULL) {
            secret_mask_command(e->why, sizeof e->why);
            e->num = JOB_ALERT;
            e->node = node;
            e->index = n->index;
            text_copy(e->subject, sizeof e->subject, al->name);
        }
    }
}

void decide_vm_down_alert(struct decide *d, const struct vm *vm, const char *why)
{
    bool expected = vm->shutdown.restarts && d->s->shutdown.phase != SHUTDOWN_NONE; /* storage boots too */
    struct event *e = !expected && !vm->told_down ? decide_emit(d, EV_VM_DOWN, "%s", why) : NULL;

    if (e != NULL) {
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
}
