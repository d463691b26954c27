/*
 * growing.h - the memory of a VM that one host reads while another one still writes it.
 *
 * Beside the file lies a block that says how far it is on the storage, and the checksum up to there. Nobody
 * reads further: NFS writes pages in any order, and a hole would be read as zeros. Both hosts go past their
 * page caches, where there may be older ones. A second block has the reader's reply, which affects only
 * speed.
 */
#ifndef CLUSTERD_AGENTS_GROWING_H
#define CLUSTERD_AGENTS_GROWING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/hash.h"
#include "disk/state.h"

#define GROWING_BLOCK 4096
#define GROWING_CHUNK (1u << 20)
/*
 * So much of its end is told only once all of it is good: what tells QEMU that this is all lies there, so it
 * cannot open the VM's disks before.
 */
#define GROWING_HELD (4u << 20)

enum growing_is { GROWING_ON, GROWING_WHOLE, GROWING_GIVEN_UP };

struct growing {
    char tag[STATE_TAG_MAX]; /* of the save */
    enum growing_is is;
    uint64_t beat;  /* changes as long as its writer lives */
    uint64_t bytes; /* so many can be read; a multiple of the block's size unless it is whole */
    struct hash sum;
};

/* The block's bytes. RC_CORRUPT: it is none, or half of one. */
void growing_format(const struct growing *g, uint8_t block[GROWING_BLOCK]);
int growing_parse(const uint8_t block[GROWING_BLOCK], struct growing *g);

/* Makes the file of such a block, anew; its descriptor, or RC_IO. */
int growing_create(const char *path, struct err *e);
/* Writes it there, past the page cache and to the storage. */
int growing_tell(int fd, const struct growing *g, struct err *e);
/* Reads it; RC_NOT_FOUND, RC_CORRUPT (for a moment, while it is written), RC_IO. */
int growing_ask(const char *path, struct growing *g, struct err *e);
/* The reader reports that its QEMU is loading the memory (GROWING_ON), or never will. Errors are ignored. */
void growing_reply(const char *path, const char *tag, enum growing_is is);
/* Reads the reply through the descriptor of growing_create(). False: there is none for this save yet. */
bool growing_read_reply(int fd, const char *tag, enum growing_is *is);

/* The file's checksum as far as it was added, as state_checksum() gives it for the whole one. */
struct growing_sum;
struct growing_sum *growing_sum_new(void); /* NULL: no memory */
void growing_sum_free(struct growing_sum *s);
void growing_sum_add(struct growing_sum *s, const void *data, size_t len);
struct hash growing_sum_now(const struct growing_sum *s);

/* libvirt marks a file that is not whole yet. Gives its first bytes the mark that they will have: false, they
 * are none of libvirt's. */
bool growing_finish_head(uint8_t *data, size_t len);
/* Appends the head of a complete save file of a running VM. cpu: its <cpu> element, or "". */
void growing_make_head(const char *xml, const char *cpu, struct buf *out);
/* The size of libvirt's header and domain XML, which precede QEMU's data. 0: it is invalid. */
size_t growing_head_size(const uint8_t *data, size_t len);

#endif
