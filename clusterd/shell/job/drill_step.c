#include "shell/job/drill_step.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "core/rolling/drill.h"

/* Only the journal knows which votes are present, such as that of the witness. */
static bool can_lose_a_vote(const struct jobs *js)
{
    struct journal_status *status = calloc(1, sizeof *status);
    bool can = false;

    if (status != NULL) {
        journal_status(js->local->j, status);
        can = status->quorate && status->present_votes > status->quorum;
    }
    free(status);
    return can;
}

/* This node may have applied later entries together with the job, such as the loss of another node. */
bool drill_step_is_refused(const struct jobs *js, const struct job *j, char why[TEXT_SIZE])
{
    const struct state *s = js->local->st;

    if (j->kind != JOB_DRILL_SHUTDOWN && j->kind != JOB_DRILL_CRASH) {
        return false;
    }
    if (drill_job_is_unsafe(s, &s->node[j->node], j->kind, why) ||
        drill_lacks_witness(s, &js->presence->world, why)) {
        return true;
    }
    text_format(why, TEXT_SIZE, "the cluster would lose quorum without this node (N9)");
    return !can_lose_a_vote(js);
}

static void append_text(struct buf *b, const char *text, char separator)
{
    buf_raw(b, text, strlen(text));
    buf_u8(b, (uint8_t)separator);
}

/* The request is described in agents/host/drill.h. */
int drill_step_run(struct jobs *js, struct run *r)
{
    const struct state *s = js->local->st;
    struct run_spec spec = {
        .agent = "host", .action = job_row(r->job.kind)->action, .timeout_ms = r->job.timeout_ms};
    CLEANUP(buf_fini) struct buf request = BUF_INIT;
    struct params none = {0};
    char disk[PATH_SIZE], servers[16];

    drill_canary_disk_path(s, disk);
    append_text(&request, disk, '\n');
    append_text(&request, s->rolling.step == DRILL_WRITES ? "2" : "1", '\n');
    for (unsigned i = 0; i < s->vms && r->job.kind == JOB_DRILL_INSPECT; i++) { /* the drain follows */
        if (vm_claim(s->vm[i], r->job.node) != NULL) {
            append_text(&request, s->vm[i]->uuid, ' ');
        }
    }
    append_text(&request, DRILL_CANARY_UUID, '\n');
    text_format(servers, sizeof servers, "%u\n",
                s->rolling.ignores_storage ? SERVES_ANY : s->node[r->job.node].storage.report.serves);
    append_text(&request, servers, '\0');
    spec.request = (const char *)request.data;
    return request.failed ? RC_NO_MEMORY : run_program(js->runs, r, &spec, &none);
}
