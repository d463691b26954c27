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

/* ---- witness_disk.c: the on-disk format ---- */
uint64_t wit_round_up_to_block_size(uint64_t bytes);
/* These encode and decode one block. */
void wit_encode_label(struct buf *b, const struct wit_label *l);
bool wit_decode_label(const uint8_t *block, struct wit_label *l);
/* Whether the first block holds foreign data or a newer version's label, so that it must not be
 * overwritten. */
bool wit_block_has_foreign_data(const uint8_t *block);
void wit_encode_header(struct buf *b, const struct wit_head *h);
/* Decodes the newer of the node's two header blocks that is intact and has this incarnation. Returns false
 * if neither is. */
bool wit_decode_newest_header(const uint8_t *blocks, uint64_t incarnation, uint32_t node, struct wit_head *h);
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
    WIT_FORMAT,  /* writes a label */
    WIT_HEAD,    /* writes this node's header */
    WIT_COPY,    /* writes the snapshot of a new copy */
    WIT_ENTRIES, /* writes a batch of entries */
    WIT_SCAN,    /* reads a node's copy */
};

#define WIT_SAMPLES 16
struct wit_latency {
    uint64_t sample_ms[WIT_SAMPLES]; /* durations of the last I/Os, as a ring buffer */
    unsigned samples;
    uint64_t peak_ms;      /* the slowest sample */
    uint64_t sustained_ms; /* the slowest sample apart from single stalls */
};

struct wit_peer {
    struct wit_head head;
    uint64_t header_end;      /* head.copy.end as the header states it, before any scan */
    uint64_t beat_ms;         /* when the node's heartbeat was last seen to change */
    uint64_t gap_ms;          /* the time between its last two changes, or 0 */
    bool writing;             /* no poll since then has found the heartbeat overdue */
    uint64_t stands_until_ms; /* the node's last election might take until then */
    /* True if head.copy is known to include the last entry of the node's journal copy, as of the last read
     * of the headers. A header can lag behind its copy, whose end must then be found by reading it. */
    bool scanned;
    bool bad; /* the node's copy is unusable */
};

struct jwitness {
    uint64_t size; /* the disk's size; 0: no usable disk is open */
    bool busy;     /* an I/O is in progress; the fields from `doing` to `asked_ms` describe it */
    enum wit_io_kind doing;
    uint64_t seq, len, asked_ms;
    struct wit_latency latency;
    uint64_t pause_ms; /* After an I/O has failed, no new I/O starts before this time. */
    uint64_t answered_ms;
    bool here;
    char why[JOURNAL_TEXT_MAX];

    struct wit_label label;
    bool strange; /* the disk holds foreign data */
    /* The disk's incarnation when it was found to have lost written data, or 0. The disk is not used while
     * its label has this incarnation. */
    uint64_t forgetful;
    /* The incarnation that this node gave the disk when it last initialized it, or 0 if it has not done so
     * since opening the disk. */
    uint64_t formatted;
    /* This node's header as it is stored on the disk. own.node is 0 until the header has been read. */
    struct wit_head own;
    struct journal_witness_note note; /* for this node's next header */
    uint64_t beats;                   /* this node's highest heartbeat number known to be on the disk */
    struct wit_head written;          /* the header that is being written */
    /* The journal copy that this run of the daemon writes. copy.gen is 0 if there is none. */
    struct wit_copy copy;
    struct wit_copy grown; /* The value that `copy` gets once the current batch has been written. */
    uint64_t gens;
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
    struct {
        uint32_t node; /* the node whose copy is being read, or 0 */
        /* If true, the whole copy is loaded. If false, the scan only finds the copy's last entry. */
        bool take;
        bool blob; /* true while the snapshot is being read, before the batches */
        /* `at` is the offset of the next read, and `start` is the offset from which `data` was read. Both
         * are relative to the half that holds the copy. */
        uint64_t at;
        uint64_t start;
        size_t parsed; /* bytes of `data` that have been parsed */
        struct buf data, snapshot;
    } scan;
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
/* Returns the highest node ID among the members. */
uint32_t wit_highest_node_id(const struct journal *j);
/* Returns the disk offset of position `offset_in_half` in one half of a node's area. */
uint64_t wit_area_offset(const struct jwitness *w, uint32_t node, uint8_t half, uint64_t offset_in_half);
/* These start an I/O on the witness disk. wit_begin_writing_out_buffer() writes the contents of j->wit.out.
 */
struct journal_action *wit_begin_io(struct journal *j, enum wit_io_kind purpose, enum journal_witness_op op,
                                    uint64_t offset, uint64_t len);
void wit_begin_writing_out_buffer(struct journal *j, enum wit_io_kind purpose, uint64_t offset);
void wit_mark_absent(struct journal *j);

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
void wit_grant_vote_if_allowed(struct journal *j);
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

/* ---- witness_take.c: reading the copies and loading missing entries ---- */
/* Begins to read a node's copy. If `load_into_log` is set, reads the whole copy in order to load it.
 * Otherwise only finds its last entry. */
void wit_begin_reading_journal_copy(struct journal *j, uint32_t node, bool load_into_log);
void wit_continue_reading_journal_copy(struct journal *j);
void wit_handle_journal_copy_data(struct journal *j, const uint8_t *data, uint64_t len);
/* Returns the node with the newest usable copy if that copy is newer than this node's log, otherwise 0. */
uint32_t wit_node_with_newest_copy(const struct journal *j);
/* Whether loading the copy needs its snapshot, because this node's log does not contain the snapshot's
 * last entry. */
bool wit_loading_copy_needs_its_snapshot(const struct journal *j, const struct wit_copy *c);
/* Loads the journal copy c into this node's log, once it has been read completely into j->wit.scan.
 * Returns false if the data is inconsistent, or contradicts committed entries. */
bool wit_load_journal_copy_into_log(struct journal *j, const struct wit_copy *c);

#endif
