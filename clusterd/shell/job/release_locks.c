#include "shell/job/release_locks.h"

#include <string.h>

#include "core/fence/lock_release.h"

#define STALLED_MS   2000  /* a heartbeat this old counts only because the witness is slow or stalled */
#define DETECTION_MS 10000 /* corosync usually reports a crash within this time of the last heartbeat */

/* K4: the locks are the last defense against a fence device that has powered off another host. */
static const char *find_sign_of_life(const struct jobs *js, uint32_t node)
{
    if ((js->presence->ring & NODE_BIT(node)) != 0) {
        return "the node is in the corosync membership (K4)";
    }
    if (presence_recent_witness_heartbeat_ms(js->presence, node) != 0) {
        return "the node still writes its heartbeat to the witness (K4)";
    }
    return NULL;
}

static bool witness_is_stalled(const struct jobs *js, uint32_t node)
{
    uint64_t beat_ms = presence_recent_witness_heartbeat_ms(js->presence, node);

    return beat_ms != 0 && js->base->now >= beat_ms + STALLED_MS;
}

/* Lists each client once. `why` gets the reason if one is left out. */
static void list_clients(const struct state *s, const struct node *n, char out[EVENT_VALUE_MAX],
                         char why[TEXT_SIZE])
{
    out[0] = '\0';
    for (unsigned i = 0; i < s->volumes; i++) {
        char line[STORAGE_CLIENT_SIZE + 1], reason[TEXT_SIZE];
        size_t len = strlen(out);

        text_format(line, sizeof line, "%s\n", s->volume[i]->client[n->id]);
        if (volume_client_is_releasable(s, s->volume[i], n, reason) && strstr(out, line) == NULL &&
            len + strlen(line) < EVENT_VALUE_MAX) {
            text_copy(out + len, EVENT_VALUE_MAX - len, line);
        } else if (reason[0] != '\0') {
            text_copy(why, TEXT_SIZE, reason);
        }
    }
}

/* A node that was just isolated may not have begun to write its heartbeat file. It writes to a witness all
 * the time, so there is no need to wait if its heartbeat was seen there until its loss. */
static uint64_t min_watch_ms(const struct jobs *js, uint32_t node)
{
    uint64_t gone_ms = js->presence->peer[node].gone_ms;
    uint64_t until = (gone_ms != 0 ? gone_ms : js->base->now) + LOCK_RELEASE_WATCH_MS;
    struct journal_witness_status witness;

    journal_witness_status(js->local->j, &witness);
    if (witness.here && witness.beat_ms[node] != 0 && witness.beat_ms[node] + DETECTION_MS > gone_ms) {
        return 0;
    }
    return until > js->base->now ? until - js->base->now : 0;
}

/* K4: a node that keeps its VMs without quorum writes a heartbeat file on the first directory volume. */
static void put_heartbeat_params(const struct jobs *js, const struct node *n, struct params *param)
{
    const struct state *s = js->local->st;

    for (unsigned i = 0; i < s->volumes && n->declared_down; i++) {
        if (strcmp(s->volume[i]->type, "directory") == 0) {
            params_put(param, VOLUME_PARAM(name), "%s", s->volume[i]->name);
            params_put(param, VOLUME_PARAM(path), "%s", s->volume[i]->path);
            params_put(param, VOLUME_PARAM(node), "%s", js->base->cfg.name);
            params_put(param, VOLUME_PARAM(watch_node), "%s", n->name);
            params_put(param, VOLUME_PARAM(watch_ms), "%llu", (unsigned long long)min_watch_ms(js, n->id));
            return;
        }
    }
}

int release_locks_start(struct jobs *js, struct run *r)
{
    const struct node *n = &js->local->st->node[r->job.to];
    const char *alive = find_sign_of_life(js, r->job.to);
    char clients[EVENT_VALUE_MAX] = "", why[TEXT_SIZE] = "the release is no longer needed";
    struct run_spec spec = {.agent = "SharedVolume",
                            .action = job_row(r->job.kind)->action,
                            .urgent = true,
                            .bars_node = true,
                            .timeout_ms = r->job.timeout_ms};
    struct params param = {0};

    if (lock_release_job_is_current(js->local->st, &r->job)) {
        list_clients(js->local->st, n, clients, why);
    }
    if (clients[0] == '\0') {
        job_finish(js, r, RELEASE_EXIT_REFUSED, OBS_UNKNOWN, why);
        return 0;
    }
    if (witness_is_stalled(js, n->id)) {
        job_finish(js, r, CODE_NOT_STARTED, OBS_UNKNOWN,
                   "the witness is not responding, so the node's heartbeat cannot be checked (K4)");
        return 0;
    }
    if (alive != NULL) {
        job_finish(js, r, RELEASE_EXIT_ALIVE, OBS_UNKNOWN, alive);
        return 0;
    }
    params_put(&param, VOLUME_PARAM(clients), "%s", clients);
    put_heartbeat_params(js, n, &param);
    return run_program(js->runs, r, &spec, &param);
}

void release_locks_cancel_if_obsolete(struct jobs *js, struct run *r)
{
    if (!r->cancelled &&
        (!lock_release_job_is_current(js->local->st, &r->job) || js->base->leaving ||
         presence_has_lost_quorum(js->presence) || find_sign_of_life(js, r->job.to) != NULL)) {
        base_log(js->base, LOG_L_NOTICE, "cancelling the release of the storage locks of node '%s'",
                 r->job.subject);
        run_cancel(js->runs, r);
    }
}
