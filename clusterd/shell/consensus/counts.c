#include "shell/consensus/counts.h"

void counts_track_coordinator_role(struct counts *c)
{
    const struct local_state *r = c->local;
    bool leads = journal_is_coordinator(r->j) && r->st->term == r->term;

    if (leads && !c->leads) {
        c->begin = r->st->tally;
    } else if (!leads && c->leads) {
        tally_add_difference(&c->sum, &r->st->tally, &c->begin);
    }
    c->leads = leads;
}

void counts_on_state_replaced(struct counts *c)
{
    c->leads = false;
}

void counts_get_event_totals(const struct counts *c, struct tally *out)
{
    *out = c->sum;
    if (c->leads) {
        tally_add_difference(out, &c->local->st->tally, &c->begin);
    }
}
