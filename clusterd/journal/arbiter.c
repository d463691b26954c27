/*
 * arbiter.c - supports corosync's quorum device, a tie-breaker that keeps no state (A11).
 *
 * The arbiter, corosync-qnetd on a third host, votes for one half of a split cluster. It takes no part in
 * the journal's elections or commits. Instead, the chosen half powers the other half off, and then
 * continues as after a forced quorum (A16), without an operator.
 *
 * No committed entry is lost as long as every commit needs a node of the chosen half. With an even number
 * of votes, a majority always includes a node of each half. But if a vote were removed from this half or
 * added to the other, the other half could commit alone before this half learned of the change. The
 * arbiter is therefore a member without a vote, whose presence means that a half may continue. Votes
 * change only after a set of members without the arbiter is committed. A majority has stored that set, and
 * so has a node of each half.
 */
#include "journal/internal.h"

#include <string.h>

static bool has_arbiter(const struct journal_members *m)
{
    return jvoters_find(m, JOURNAL_ARBITER_ID) != NULL;
}

bool jarbiter_bars(const struct journal *j, const struct journal_members *m, struct journal_members *first)
{
    size_t at;

    if (!has_arbiter(&j->members) || !has_arbiter(m)) {
        return false; /* the change that removes the arbiter leaves the votes unchanged */
    }
    *first = j->members;
    at = (size_t)(jvoters_find(first, JOURNAL_ARBITER_ID) - first->v);
    memmove(&first->v[at], &first->v[at + 1], (first->n - at - 1) * sizeof first->v[0]);
    first->n--;
    return true;
}

bool journal_halves_count(const struct journal *j)
{
    return has_arbiter(&j->members) && jvoters_self(j) && !jforce_superseded(j);
}
