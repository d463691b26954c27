/*
 * witness.pml - the disk witness (A12): two nodes, and a third voter that is only a disk which both read and write.
 *
 * Invariants: (A3) each term has at most one coordinator. (A5, A6) Every later coordinator has all committed entries.
 *
 * An election or a commit needs two of three votes: the node's own, and the other node's or the witness's. Each node
 * keeps on the disk the highest term that it has requested, and a copy of its log. To get the witness's vote, it writes
 * its term, then reads the other node's term, then the other node's copy. To commit, it writes its copy, then reads the
 * other node's term. It has one I/O in flight at a time.
 *
 * A write can take any time to reach the disk, even while its host is paused. If the host dies, the write may or may
 * not arrive. Nodes crash, boot, adopt a newer copy, and lose contact without limit. Bounds: T terms, in each of which
 * the coordinator appends one entry. So a log is the set of its terms.
 *
 * The model has no clock: a node may wait or give up at any step, so it covers all timeouts.
 *
 * Seeded errors:
 *   BUG_READ_FIRST  a node reads the other's term before its own is on the disk
 *   BUG_EQUAL       a node takes a term that the other has requested too
 *   BUG_BLIND       an entry is committed without reading the other's term again
 *   BUG_COPY        the witness votes whatever the copies contain
 *   BUG_HALF        a new copy replaces the old one before it is complete
 *   BUG_LATE        a copy is loaded although the log has changed since the read began
 *   BUG_UNKNOWN     a damaged slot counts as empty
 *
 * @holds
 * @breaks -DBUG_READ_FIRST
 * @breaks -DBUG_EQUAL
 * @breaks -DBUG_BLIND
 * @breaks -DBUG_COPY
 * @breaks -DBUG_HALF
 * @breaks -DBUG_LATE
 * @breaks -DBUG_UNKNOWN
 * @long -DT=5
 */
#ifndef T
#define T 4
#endif
#define me    _pid
#define other (1 - _pid)
#define BIT(t) (1 << (t))
/* Of two logs the one with the later last term is better; of one term there is one log. */
#define BETTER(a, b) ((a) > (b))

mtype = { SEARCHES, ASKS, READS, LEADS, COPIES };

mtype is[2] = SEARCHES;
byte term[2];  /* the highest that it has promised, on its own disk */
byte log[2];   /* on its own disk */
byte asked[2]; /* on the witness: by each node */
byte copy[2];
byte ask[2];   /* a write that is under way: the term; 0: none */
byte put[2];   /* … or the copy */
byte got[2];   /* the newer copy that an attempt has read, and will load; 0: none */
bool damaged;  /* node 0's slot cannot be read */
bool led[T + 1];
byte committed;

#ifdef BUG_UNKNOWN
#define KNOWN       true
#define SEEN(a, n)  (damaged && (n) == 0 -> 0 : a[n])
#else
#define KNOWN       (!damaged)
#define SEEN(a, n)  a[n]
#endif
#ifdef BUG_LATE
#define DISCARD(n) skip
#else
#define DISCARD(n) got[n] = 0
#endif

inline elected()
{
    assert(!led[term[me]]);
    assert((committed & ~log[me]) == 0);
    led[term[me]] = true;
    log[me] = log[me] | BIT(term[me]);
    is[me] = LEADS
}

active [2] proctype node()
{
    do
    /* It stands, in a new term, and asks the witness. */
    :: d_step { is[me] == SEARCHES && term[me] < T && ask[me] == 0 && put[me] == 0 ->
        term[me] = term[me] + 1; ask[me] = term[me]; is[me] = ASKS; DISCARD(me) }
    :: d_step { ask[me] != 0 -> /* it reaches the disk, whatever its host does */
        if :: ask[me] > asked[me] -> asked[me] = ask[me] :: else fi; ask[me] = 0 }
#ifdef BUG_READ_FIRST
    :: d_step { is[me] == ASKS ->
#else
    :: d_step { is[me] == ASKS && ask[me] == 0 && KNOWN ->
#endif
        if
#ifdef BUG_EQUAL
        :: asked[other] > term[me] -> is[me] = SEARCHES
#else
        :: SEEN(asked, other) >= term[me] -> is[me] = SEARCHES
#endif
        :: else -> is[me] = READS
        fi }
    :: d_step { is[me] == READS && ask[me] == 0 && KNOWN ->
#ifdef BUG_COPY
        elected()
#else
        if :: BETTER(SEEN(copy, other), log[me]) || BETTER(copy[me], log[me]) -> is[me] = SEARCHES
           :: else -> elected() fi
#endif
        }
    /* The other node gives its vote; it may be in any role. */
    :: d_step { (is[me] == ASKS || is[me] == READS) && term[other] < term[me] && !BETTER(log[other], log[me]) ->
        term[other] = term[me]; is[other] = SEARCHES; DISCARD(other);
        elected() }
    /* It leads: the other stores the log. */
    :: d_step { (is[me] == LEADS || is[me] == COPIES) && term[other] <= term[me] ->
        term[other] = term[me]; log[other] = log[me]; is[other] = SEARCHES; DISCARD(other);
        committed = committed | log[me] }
    /* … or the witness does. */
    :: d_step { is[me] == LEADS && put[me] == 0 && ask[me] == 0 ->
#ifdef BUG_HALF
        copy[me] = 0;
#endif
        put[me] = log[me]; is[me] = COPIES }
    :: d_step { put[me] != 0 -> copy[me] = put[me]; put[me] = 0 }
    :: d_step { is[me] == COPIES && put[me] == 0 && KNOWN ->
        if
#ifndef BUG_BLIND
        :: asked[other] > term[me] -> is[me] = SEARCHES
#endif
        :: else -> is[me] = LEADS; committed = committed | log[me]
        fi }
    /* It searches, and takes over what it lacks. */
    :: d_step { is[me] == SEARCHES && put[me] == 0 && BETTER(copy[other], log[me]) -> got[me] = copy[other] }
    :: d_step { is[me] == SEARCHES && put[me] == 0 && BETTER(copy[me], log[me]) -> got[me] = copy[me] }
    :: d_step { is[me] == SEARCHES && got[me] != 0 -> log[me] = got[me]; got[me] = 0 }
    :: d_step { !damaged -> damaged = true }
    /* It dies, or gives up, and comes again. */
    :: d_step { is[me] != SEARCHES ->
        if :: ask[me] = 0 :: asked[me] = (ask[me] > asked[me] -> ask[me] : asked[me]); ask[me] = 0 fi;
        if :: put[me] = 0 :: copy[me] = (put[me] != 0 -> put[me] : copy[me]); put[me] = 0 fi;
        is[me] = SEARCHES }
    od
}
