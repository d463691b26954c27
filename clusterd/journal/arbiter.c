/*
 * arbiter.c - supports corosync's quorum device, a tie-breaker that keeps no state (A11).
 *
 * The arbiter, corosync-qnetd on a third host, votes for one half of a split cluster. It takes no part in
 * the journal's elections or commits. Instead, the chosen half powers the other half off, and then
 * continues as after a forced quorum (A16), without an operator.
 *
 * No committed entry is lost as long as every commit needs a node of the chosen half. With an even number
 * of votes, a majority always includes a node of each half. But if a vote were removed from this half or
 * added to the other, the other half could commit alone before this half learned of the change.
 *
 * To prevent that, the journal's member list includes the arbiter as a member without a vote, and a half
 * is allowed to continue only while its list includes the arbiter. Before any vote changes, a list without
 * the arbiter is committed. A majority, and thus a node of each half, has then stored that list.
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
        return false; /* the change is safe unless both member lists include the arbiter */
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
