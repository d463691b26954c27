#include "shell/vm/other_disks.h"

#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "core/vm/images.h"
#include "shell/run/agent_output.h"

void other_disks_fini(struct other_disks *o)
{
    buf_fini(&o->layered);
}

static struct hash current_basis(const struct local_state *local)
{
    struct hash h = {local->renewals, 0};

    for (unsigned i = 0; i < local->st->volumes; i++) {
        const struct volume *v = local->st->volume[i];

        if ((v->online & NODE_BIT(local->base->cfg.self)) != 0) {
            h = hash_bytes(h, v->name, strlen(v->name) + 1);
        }
    }
    return h;
}

void other_disks_on_event_applied(struct other_disks *o, const struct event *e)
{
    const char *text = e->kind == EV_CMD_VM_START ? event_get(e, "requested_at") : NULL;
    uint64_t requested_at = text != NULL ? strtoull(text, NULL, 10) : 0, index = o->local->st->index;

    if (event_who(e->kind) != 'C') {
        return;
    }
    o->first_op = requested_at == o->requested_at ? o->first_op : index;
    o->last_op = index;
    o->requested_at = requested_at < index ? requested_at : 0;
}

void other_disks_list(const struct other_disks *o, const struct vm *vm, bool by_operator, uint64_t requested,
                      struct run *r, struct buf *list, struct params *param)
{
    const struct local_state *local = o->local;
    struct hash basis = current_basis(local);
    struct images_survey survey = {.index = 0};

    if (o->requested_at != 0) {
        survey = (struct images_survey){.first_op = o->first_op, .last_op = o->last_op};
    }
    if (by_operator && requested >= survey.first_op && requested <= survey.last_op) {
        requested = o->requested_at + 1;
    }
    survey.index = o->surveyed >= requested && hash_eq(o->basis, basis) ? o->surveyed : 0;
    images_list_disks_of_other_vms(local->st, vm, local->base->cfg.self, by_operator, survey, list);
    params_put(param, VM_PARAM(images_time), "%llu %llu %llu",
               (unsigned long long)local->base->cfg.session + local->renewals,
               (unsigned long long)local->applied, (unsigned long long)requested);
    if (survey.index != 0 && requested != 0) {
        const char *at = image_list_text(&o->layered);
        struct image_entry entry;

        while (image_list_parse_next_entry(&at, &entry)) {
            image_list_add(list, &entry);
        }
    } else if (by_operator) {
        params_put(param, VM_PARAM(images_survey), "1");
        r->survey_basis = basis;
    }
}

void other_disks_on_agent_done(struct other_disks *o, const struct run *r, const char *output)
{
    CLEANUP(buf_fini) struct buf layered = BUF_INIT;
    const char *line, *value;
    char text[24];
    uint64_t index;
    size_t len;

    if (!hash_eq(r->survey_basis, current_basis(o->local)) ||
        !output_find_value(output, RESULT_surveyed, text, sizeof text)) {
        return;
    }
    index = strtoull(text, NULL, 10);
    while ((line = output_next_line(&output, &len)) != NULL) {
        if ((value = line_value_for_key(line, &len, RESULT_layered)) != NULL) {
            buf_raw(&layered, value, len);
        }
    }
    buf_u8(&layered, 0);
    if (layered.failed || !image_list_is_valid(image_list_text(&layered)) || index > o->local->applied ||
        (index < o->surveyed && hash_eq(o->basis, r->survey_basis))) {
        return;
    }
    buf_fini(&o->layered);
    o->surveyed = index;
    o->basis = r->survey_basis;
    o->layered = layered;
    layered = (struct buf)BUF_INIT;
}
