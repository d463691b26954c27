/*
 * witness.h - the journal's internal interface to the disk witness (A12).
 *
 * The witness is a voter that consists only of a disk. Each node performs the voter's work itself, by the
 * rule of Disk Paxos (Gafni and Lamport, 2003): write your own block, then read all blocks, and yield to a
 * higher term. Each node reads after it writes, so if two nodes request the same term, at least one sees
 * the other.
 *
 * The disk is laid out in blocks of 4 KiB:
 *
 * - Block 0 is the label. It names the cluster, and the witness's incarnation, which changes whenever the
 *   disk is initialized.
 * - Then each node has two blocks for its header ("head"). They are written alternately, so a torn write
 *   never destroys a header that was relied on. A header holds a heartbeat, the highest term for which the
 *   node has requested the witness's vote, the location of the node's journal copy, and a note.
 * - From 1 MiB on, each node has an area for a copy of its journal: a snapshot, followed by batches of
 *   entries. The area has two halves, so a new copy is complete before a header refers to it.
 *
 * A node writes only its own blocks, one write at a time.
 *
 * The witness's promised term is the highest term in any header, and its log is the most up-to-date copy.
 * Every entry that was committed with the witness's vote is in some copy. A node that was offline, or
 * starts alone after a power failure, therefore first loads its missing entries from the witness.
 */
#ifndef CLUSTERD_JOURNAL_WITNESS_H
#define CLUSTERD_JOURNAL_WITNESS_H

#include "common/buf.h"
#include "journal/journal.h"

#define WIT_NODES 64
#define WIT_BLOCK 4096u
#define WIT_AREAS (UINT64_C(1) << 20) /* offset of the first node's area */
#define WIT_PIECE (256u * 1024)       /* unit size for writing entries and for reading a copy */

struct jlog;

struct wit_label {
    struct journal_uuid cluster;
    uint64_t incarnation; /* changes at each initialization; 0 if the disk has no usable label */
    /* The number of per-node areas for journal copies. A node with a higher ID has no area. */
    uint32_t slots;
    /* The size in bytes of each half of a node's area. The label stores it, because nodes might see
     * different disk sizes. */
    uint64_t half;
};

struct wit_copy {
    /* The generation number that identifies this journal copy, or 0 if there is no copy. Each batch of
     * entries on the disk repeats this number. */
    uint64_t gen;
    uint8_t half;
    struct journal_snapshot snapshot; /* the snapshot that the copy begins with */
    uint64_t end;                     /* bytes that the copy uses in its half of the node's area */
    /* Index and term of the last entry in the first `end` bytes. The disk might hold more batches after
     * those bytes. */
    uint64_t last, last_term;
    struct hash last_chain;
};

struct wit_head {
    uint64_t incarnation; /* the witness's incarnation */
    uint32_t node;        /* the node that wrote the header, or 0 if there is no valid header */
    uint64_t session;     /* session of the node's clusterd */
    uint64_t beat;        /* heartbeat, incremented with each write */
    uint64_t promise;     /* the highest term in which the node requested the witness's vote */
    bool leads;           /* the node is the coordinator in term `promise` */
    struct wit_copy copy;
    struct journal_witness_note note;
};

struct wit_batch {
    /* Index of the entry that precedes this batch. The batch replaces all entries of the copy after that
     * index. */
    uint64_t prev;
    struct hash prev_chain;
    unsigned n;
    struct rd entries;
    size_t size; /* bytes on the disk, including padding */
};

/* A slot is a node's headers and journal copy. An unknown slot may hold any term and any entries. */
enum wit_slot_state { WIT_SLOT_EMPTY, WIT_SLOT_KNOWN, WIT_SLOT_UNKNOWN };

/* ---- witness_disk.c: the on-disk format ---- */
/* Returns the disk offset of a node's header with this number. Number 0 gives the first of its two blocks. */
uint64_t wit_header_offset(uint32_t node, uint64_t beat);
uint64_t wit_round_up_to_block_size(uint64_t bytes);
/* These encode and decode one block. */
void wit_encode_label(struct buf *b, const struct wit_label *l);
bool wit_decode_label(const uint8_t *block, struct wit_label *l);
/* Whether the first block holds foreign data or a newer version's label, so that it must not be
 * overwritten. */
bool wit_block_has_foreign_data(const uint8_t *block);
void wit_encode_header(struct buf *b, const struct wit_head *h);
/* Decodes the newer of the node's two header blocks that is intact and has the label's incarnation. Unless
 * the slot is known, h is zeroed. *previous_beat gets the other block's number; a torn block counts as h's
 * predecessor. */
enum wit_slot_state wit_decode_slot(const uint8_t *blocks, const struct wit_label *label, uint32_t node,
                                    struct wit_head *h, uint64_t *previous_beat);
/* Encodes, as one batch, the entries of `log` that the journal copy c does not have yet. Stops once the
 * batch reaches WIT_PIECE bytes. Returns the index of the batch's last entry. */
uint64_t wit_encode_entry_batch(struct buf *b, const struct wit_copy *c, const struct jlog *log);
/* The result of wit_decode_entry_batch(): the data is not a batch of this journal copy, more data is
 * needed, or a complete batch was decoded. */
enum wit_batch_status { WIT_NOTHING, WIT_MORE, WIT_BATCH };
enum wit_batch_status wit_decode_entry_batch(const uint8_t *data, size_t len, uint64_t copy_generation,
                                             struct wit_batch *out);

/* ---- this node's state ---- */

enum wit_io_kind {
    WIT_LOOK,    /* reads the label and all headers (a "poll") */
    WIT_FORMAT,  /* writes a label, or erases a damaged header after that */
    WIT_HEAD,    /* writes this node's header */
    WIT_COPY,    /* writes the snapshot of a new copy */
    WIT_ENTRIES, /* writes a batch of entries */
    WIT_SCAN,    /* reads a node's copy for an attempt */
    WIT_VERIFY,  /* reads this node's copy back */
};

struct wit_position { /* of a log's last entry */
    uint64_t term, index;
};

enum wit_extent {
    WIT_READ_TAIL,    /* the batches beyond the end that the header states */
    WIT_READ_ENTRIES, /* all batches */
    WIT_READ_ALL,     /* the snapshot and all batches */
    WIT_READ_STATED,  /* the snapshot and the batches that the header states, only to check them */
};

/* A read of one journal copy. Offsets are relative to the half that holds the copy. */
struct wit_reader {
    uint32_t node; /* the copy's author; 0 if the reader is idle */
    enum wit_extent extent;
    struct wit_copy stated; /* the header's description of the copy */
    uint64_t at, limit;     /* the range that remains to be read */
    bool done;
    uint64_t end;             /* the end of the last intact batch */
    struct wit_position last; /* that batch's last entry */
    struct buf snapshot, batches;
    size_t parsed; /* bytes of `batches` */
};

/* All that the witness's vote depends on. */
struct wit_facts {
    uint32_t self;
    uint64_t term; /* in which this node has requested the vote, or 0 to ask only whether its log would do */
    struct wit_position log;
    struct wit_slot {
        enum wit_slot_state state;
        uint64_t promise;
        struct wit_position last;
    } slot[WIT_NODES + 1];
};

struct wit_decision {
    enum { WIT_GRANT, WIT_LOAD, WIT_REFUSE } verdict;
    uint32_t node; /* whose copy must be loaded, or whose slot prevents the vote */
};

struct wit_attempt {
    /* The attempt is valid only while this node has this role and promise, and the log in `facts`. */
    enum journal_role role;
    struct journal_promise promise;
    struct wit_facts facts;
    uint64_t polled_ms;       /* when the read of the headers began */
    uint64_t unread_tails;    /* bit i - 1 for node i */
    struct wit_reader reader; /* idle if no attempt is in progress */
};

#define WIT_SAMPLES 16
struct wit_latency {
    uint64_t sample_ms[WIT_SAMPLES]; /* durations of the last I/Os, as a ring buffer */
    unsigned samples;
    uint64_t peak_ms;      /* the slowest sample */
    uint64_t sustained_ms; /* the slowest sample apart from single stalls */
};

struct wit_peer {
    /* These three are exactly what the last poll has read. */
    enum wit_slot_state state;
    struct wit_head head;
    uint64_t previous_beat;
    uint64_t beat_ms;         /* when the node's heartbeat was last seen to change */
    uint64_t polled_ms;       /* when its header was last read */
    uint64_t gap_ms;          /* the time between its last two changes, or 0 */
    bool writing;             /* no poll since then has found the heartbeat overdue */
    uint64_t stands_until_ms; /* the node's last election might take until then */
    /* The last entry of a copy that could not be loaded. It is reset when the node writes a new header. */
    struct wit_position unreadable;
    struct journal_witness_report report; /* the node's last one */
    uint64_t expected_beat;               /* the number that the node had reported when the last poll began */
};

struct jwitness {
    uint64_t size; /* the disk's size; 0: no usable disk is open */
    bool busy;     /* an I/O is in progress; the fields from `doing` to `asked_ms` describe it */
    enum wit_io_kind doing;
    uint64_t seq, len, asked_ms;
    struct wit_latency latency;
    uint64_t answered_ms;
    bool here;
    char why[JOURNAL_TEXT_MAX];

    struct wit_label label;
    bool strange;      /* the disk holds foreign data */
    bool needs_repair; /* the last poll found headers missing or damaged */
    /* The incarnation that this node has given the disk, until the member list has it. Otherwise 0. */
    uint64_t formatted;
    uint64_t format_ms; /* the earliest time to initialize it again */
    /* This node's header as it is stored on the disk. While own.node is 0, this node must not write. */
    struct wit_head own;
    struct journal_witness_note note; /* for this node's next header */
    struct journal_witness_mark mark; /* the last header that this node has written, on any disk */
    uint64_t abandoned_beat;          /* the last header whose write failed, and might still land */
    uint64_t abandoned_data_ms;       /* when a write to the journal copy last failed, or 0 */
    struct wit_head written;          /* the header that is being written */
    /* The journal copy that this run of the daemon writes. copy.gen is 0 if there is none. */
    struct wit_copy copy;
    struct wit_copy grown; /* The value that `copy` gets once the current batch has been written. */
    uint64_t gens;
    uint64_t oldest_wanted; /* a copy that begins with an earlier snapshot is replaced */
    /* The index of the last entry in this node's journal copy when the last read of the headers began. It
     * is 0 if this node's header did not refer to that copy yet. */
    uint64_t wrote;
    bool look_due; /* the headers must be read again, because something was written */
    /* When this node began to postpone loading a newer journal copy, to await the election of a node that
     * it has voted for. 0 if it is not waiting. */
    uint64_t kept_ms;
    uint32_t looked_at; /* the highest node ID whose header the last read covered */
    /* When the next header write, the next poll, and a follower's next batch of entries are due. */
    uint64_t beat_ms, look_ms, follow_ms;
    struct wit_peer *peer; /* owned array, indexed by node ID */
    struct wit_attempt attempt;
    struct {
        struct wit_reader reader;
        uint64_t due_ms;
        bool failed; /* the last copy that was read back was damaged */
    } verify;
    struct buf out;
};

/* ---- witness.c: scheduling the I/O ---- */
struct journal;
void jwitness_fini(struct journal *j);
void jwitness_handle_disk_opened(struct journal *j, const struct journal_event *event);
int jwitness_handle_io_completion(struct journal *j, const struct journal_event *event);
/* Marks the witness absent if it has not answered in time. */
void jwitness_check_timeout(struct journal *j);
/* Starts the next I/O, if one is due. */
void jwitness_start_due_io(struct journal *j);
uint64_t jwitness_next_deadline_ms(const struct journal *j);
/* Whether the disk is the current witness: its label has the incarnation that the journal's member list
 * records for the witness. */
bool wit_disk_is_current_member(const struct journal *j);
/* Whether this coordinator has initialized the disk, and the member list does not have it yet. */
bool wit_disk_is_joining(const struct journal *j);
/* Returns the highest node ID among the members. */
uint32_t wit_highest_node_id(const struct journal *j);
/* Returns the disk offset of position `offset_in_half` in one half of a node's area. */
uint64_t wit_area_offset(const struct jwitness *w, uint32_t node, uint8_t half, uint64_t offset_in_half);
/* These start an I/O on the witness disk. wit_begin_writing_out_buffer() writes the contents of j->wit.out.
 */
struct journal_action *wit_begin_io(struct journal *j, enum wit_io_kind purpose, enum journal_witness_op op,
                                    uint64_t offset, uint64_t len);
void wit_begin_writing_out_buffer(struct journal *j, enum wit_io_kind purpose, uint64_t offset);
/* The witness counts as absent until a poll succeeds. wit_fail() also records why, and returns false. */
void wit_mark_absent(struct journal *j);
bool wit_fail(struct journal *j, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* ---- witness_poll.c: the disk's identity ---- */
/* Stores the label and headers in j->wit. Returns false if the disk must not be used. */
bool wit_parse_poll(struct journal *j, const uint8_t *data);
uint32_t wit_node_with_damaged_headers(const struct jwitness *w);
/* Whether this node or another has found its disk outdated or damaged. */
bool wit_repair_is_wanted(const struct jwitness *w);

/* ---- witness_timing.c: latency and timeouts ---- */
void wit_record_latency(struct wit_latency *l, uint64_t ms, uint64_t bytes);
uint64_t wit_heartbeat_interval_ms(const struct journal *j);
/* How long the I/O of an election or a commit can take. */
uint64_t wit_election_ms(const struct journal *j);
/* How old the witness's last answer can become because of its sustained latency. */
uint64_t jwitness_answer_age_ms(const struct journal *j);
/* The witness counts as absent if it has not answered by this time. */
uint64_t wit_response_deadline_ms(const struct journal *j);
/* Whether the witness responds and has a vote, and the reachable nodes need that vote. */
bool jwitness_is_relied_on(const struct journal *j);
/* How much longer a coordinator waits for a majority, because it relies on the witness. */
uint64_t jwitness_extra_wait_ms(const struct journal *j);
/* Compares a header that a poll has just read with the previous one, p->head. */
void wit_track_heartbeat(const struct journal *j, struct wit_peer *p, const struct wit_head *h);

/* ---- witness_judge.c: evaluating a poll of the label and headers ---- */
/* Whether the nodes that this node can currently reach need the witness's vote for a majority. */
bool jwitness_is_needed_for_majority(const struct journal *j);
/* Acts on a completed read of the label and all headers, which are in `data`: updates the nodes'
 * heartbeats, the witness's vote, and the entries that it acknowledges. */
void wit_evaluate_label_and_headers(struct journal *j, const uint8_t *data);
bool wit_may_load_copy(const struct journal *j);

/* ---- witness_copy.c: this node's copy of its journal ---- */
/* jwitness_truncate_journal_copy() handles the truncation of this node's log at entry `first_removed_index`.
 * jwitness_discard_copy() abandons the copy, so that a new one is written. */
void jwitness_truncate_journal_copy(struct journal *j, uint64_t first_removed_index);
void jwitness_discard_copy(struct journal *j);
/* Whether this node's header on the disk already points to its current journal copy, so that other nodes
 * can find that copy. */
bool wit_own_header_points_to_current_copy(const struct jwitness *w);
/* Whether this node is allowed to replace its old copy on the witness with its current log. */
bool wit_may_write_journal_copy(const struct journal *j);
/* Whether the responding nodes lack a majority without the witness, so that commits wait for the copy. */
bool wit_commit_needs_witness(const struct journal *j);
bool wit_journal_copy_write_is_due(const struct journal *j);
void wit_write_next_part_of_journal_copy(struct journal *j);

/* ---- witness_health.c: the size and integrity of this node's copy ---- */
/* An upper bound for the size of a copy with the present snapshot's size, and the entries after this index.
 */
uint64_t wit_new_copy_size(const struct journal *j, uint64_t snapshot_index);
void wit_request_snapshot_if_area_fills(struct journal *j);
/* Fails the witness and returns false if it cannot hold the state. */
bool wit_check_size(struct journal *j);
void wit_verify_copy_if_due(struct journal *j);
void wit_verify_handle_data(struct journal *j, const uint8_t *data, uint64_t len);

/* ---- witness_attempt.c: the witness's vote ---- */
/* Chooses the newest copy to load if it is newer than the log. Otherwise grants the vote, unless a slot is
 * unknown or another node has requested this term or a later one (A3). */
struct wit_decision wit_decide(const struct wit_facts *f);
/* Takes the last poll's headers at their word. That suffices for all but a vote. */
void wit_facts_from_headers(const struct journal *j, struct wit_facts *f);
/* Shows the election code whether the witness's log is ahead of this node's. */
void wit_publish_decision(struct journal *j, const struct wit_facts *f, struct wit_decision d);
/* Begins an attempt from the poll that has just completed. No other poll starts until the attempt ends. */
void wit_attempt_begin(struct journal *j);
/* Discards an outdated attempt. Returns true if one is still in progress. */
bool wit_attempt_continues(struct journal *j);
void wit_attempt_handle_data(struct journal *j, const uint8_t *data, uint64_t len);
void wit_attempt_discard(struct journal *j);

/* ---- witness_read.c: reading a copy ---- */
void wit_reader_begin(struct wit_reader *r, const struct wit_label *label, const struct wit_head *head,
                      enum wit_extent extent);
void wit_reader_fini(struct wit_reader *r);
/* Until r->done, these two alternate. wit_reader_add_data() returns false if memory has run out. */
void wit_reader_start_io(struct journal *j, const struct wit_reader *r, enum wit_io_kind purpose);
bool wit_reader_add_data(struct wit_reader *r, const uint8_t *data, uint64_t len);
/* Whether these parts were read, and are intact. */
bool wit_reader_has_snapshot(const struct wit_reader *r);
bool wit_reader_has_stated_batches(const struct wit_reader *r);

/* ---- witness_take.c: loading missing entries ---- */
/* Whether loading the copy needs its snapshot, because this node's log does not contain the snapshot's
 * last entry. */
bool wit_loading_copy_needs_its_snapshot(const struct journal *j, const struct wit_copy *c);
/* Loads a finished reader's copy into this node's log. Returns false if the data is inconsistent,
 * contradicts committed entries, or was written by evicted nodes. */
bool wit_load_journal_copy_into_log(struct journal *j, struct wit_reader *r);

#endif
