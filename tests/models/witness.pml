/*
 * witness.pml - the disk witness (A12): two nodes, and a third voter that is only a disk which both write and read.
 *
 * Invariants: one coordinator a term (A3); what is committed is in the log of every later coordinator (A5, A6).
 *
 * Two of three votes elect and commit: a node's own, and the other node's or the witness's. The witness's vote is what
 * the nodes read and write there, one I/O at a time: on the disk each has the highest term that it has asked for, and a
 * copy of its log. To ask for a vote: write the term, then read the other's, then the other's copy. To commit: write the
 * copy, then read the other's term. A write takes as long as it likes to reach the disk, while its host is paused as
 * well; one that is under way when its host dies reaches it or not. Nodes crash, boot, take over a better copy, and hear
 * each other or not, without bound; T terms, in each of which its coordinator appends one entry. A log is the set of its
 * terms.
 *
 * Seeded errors: BUG_READ_FIRST the other's term is read before one's own is on the disk; BUG_EQUAL a term that the
 * other has asked for, too, is taken; BUG_BLIND an entry is committed without reading the other's term again;
 * BUG_COPY the witness votes whatever the copies hold; BUG_HALF a new copy takes the old one's place before it is whole;
 * BUG_LATE a copy is loaded although the log has changed since the read began; BUG_UNKNOWN a damaged slot counts as empty.
 *
 * The model has no clock: a node may wait or give up at any step, so it covers all timeouts.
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
