/*
 * notes.h - small JSON files about a replica (docs/formats.md). The receiving site records whether a copy of
 * it came up, and what the VM's own site said last. The sending site records its figures.
 */
#ifndef CLUSTERD_REPLICA_NOTES_H
#define CLUSTERD_REPLICA_NOTES_H

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/guest_address.h"

#define NOTES_SETTINGS "settings.json" /* the VM's settings in the cluster, as `vm show` has them */

/* The JSON in a small file, owned by the caller. NULL if the file is missing or damaged. */
struct json_object *notes_read(const char *folder, const char *name);
/* Replaces NOTES_SETTINGS durably. */
int notes_save_settings(const char *folder, struct json_object *settings, struct err *e);

struct proof { /* times are ms since 1970; 0: never */
    int64_t proven_ms, tried_ms;
    int64_t took_ms; /* from the copy's start until its guest was up */
    char by[32];     /* what has said so */
    char error[512]; /* why it did not come up the last time; "": it did */
    char waits[512]; /* why it could not be tried the last time; "": it could */
};

struct last_word {
    int64_t heard_ms;
    int64_t since_ms;      /* the moment of the newest point that was here then … */
    int64_t pending_bytes; /* … and what was written since, by the other site's count; -1: not known */
    char address[GUEST_ADDRESS_SIZE]; /* that the guest is to have here; "": its own */
};

/* What is missing or damaged is as if never said. */
void proof_read(struct proof *p, const char *folder);
void last_word_read(struct last_word *w, const char *folder);
/* A failure costs nothing but the note. */
void proof_write(const struct proof *p, const char *folder);
void last_word_write(const struct last_word *w, const char *folder);
/* It is this site's own VM now. */
void proof_forget(const char *folder);

/* The same as `clusterctl replica` shows them; owned by the caller. */
struct json_object *proof_json(const struct proof *p);
struct json_object *last_word_json(const struct last_word *w);

/* ---- figures ---- */

/*
 * How a VM's replication has gone so far: `state.json` in its spool (docs/formats.md), which
 * `clusterctl replica list` reads on any node.
 */

struct figures {
    int64_t point_ms; /* the newest point that is whole at the other site */
    int64_t cycles_done, cycles_missed;
    int64_t last_bytes, last_ms, mean_bytes, mean_ms; /* of cycles: what crossed the line, and how long */
    int64_t pending_bytes;
    int64_t tried_ms;   /* up to then missed cycles are counted */
    int64_t disk_bytes; /* the size of all disks at the newest point; 0: not known */
    int64_t line_rate;  /* bytes a second that the last large cycle has sent; 0: there was none yet */
    int64_t copied_bytes, copy_bytes; /* while everything is read: so much of so much */
    int64_t still; /* H1: the save for which the VM stood still at that point; 0: it ran on */
};

/* Of a replica, or of the VM's backups: `backup.json`. What is missing or damaged is 0. */
void figures_read(struct figures *f, const char *folder, bool backup);
/* A failure costs nothing but the figures. */
void figures_write(const struct figures *f, const char *folder, bool backup);
/* A cycle that began at `begin` has ended now. */
void figures_done(struct figures *f, int64_t begin, int64_t now, uint64_t bytes);
/* … has failed. One is missed when its whole time has passed, however often it was tried. */
void figures_failed(struct figures *f, int64_t now, uint32_t every_ms);

#endif
