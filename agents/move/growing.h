/*
 * growing.h - lets one host read a VM's save file while another host is still writing it.
 *
 * In a separate progress file, the writer keeps a block with the number of bytes that have reached the
 * storage, and their checksum. The reader never reads further, because NFS writes pages in any order and a
 * hole would read as zeros. Both hosts bypass their page caches, which might be stale. In a second block,
 * the reader replies how much it has loaded, and finally whether its QEMU has accepted the state. A third
 * block has the reason for a refusal.
 */
#ifndef CLUSTERD_AGENTS_GROWING_H
#define CLUSTERD_AGENTS_GROWING_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/hash.h"
#include "disk/state.h"

#define GROWING_BLOCK 4096
#define GROWING_CHUNK (1u << 20)
/*
 * The reader is allowed to read the last GROWING_HELD bytes of the file only after the whole save has
 * succeeded. They contain QEMU's end-of-stream marker, so the reader's QEMU cannot open the VM's disks
 * earlier.
 */
#define GROWING_HELD (4u << 20)

enum growing_status { GROWING_ON, GROWING_WHOLE, GROWING_GIVEN_UP };

struct growing {
    char tag[STATE_TAG_MAX]; /* identifies the save */
    enum growing_status is;
    uint64_t beat; /* heartbeat: changes while the writer is alive */
    /* The number of bytes that the reader is allowed to read. It is block-aligned until the file is
     * complete. */
    uint64_t bytes;
    struct hash sum;
};

/* Encode and decode a progress block. growing_parse_progress() returns RC_CORRUPT for an invalid or partly
 * written block. */
void growing_format_progress(const struct growing *g, uint8_t block[GROWING_BLOCK]);
int growing_parse_progress(const uint8_t block[GROWING_BLOCK], struct growing *g);

/* Creates the progress file, replacing any old one. Returns its descriptor, or RC_IO. */
int growing_create_progress_file(const char *path, struct err *e);
/* Writes the progress block synchronously, bypassing the page cache. */
int growing_write_progress(int fd, const struct growing *g, struct err *e);
/* Reads the progress block. Returns RC_OK, RC_NOT_FOUND, RC_IO, or RC_CORRUPT, which may occur briefly
 * during a write. */
int growing_read_progress(const char *path, struct growing *g, struct err *e);
/* Writes the reader's reply: its QEMU has got reply->bytes of the file (GROWING_ON), has accepted all of it
 * (GROWING_WHOLE), or never will, because of `refusal` (GROWING_GIVEN_UP). Errors are ignored. */
void growing_write_reader_reply(const char *progress_file_path, const struct growing *reply,
                                const char *refusal);
/* Reads the reply through the descriptor from growing_create_progress_file(). Returns false if this save has
 * no reply yet. */
bool growing_read_reply(int progress_fd, const char *save_id, struct growing *reply);
/* Reads the reason that belongs to the reply GROWING_GIVEN_UP. */
void growing_read_refusal(int progress_fd, char *out, size_t size);

/* An incremental checksum. Over a whole file it equals the result of state_checksum(). */
struct growing_sum;
struct growing_sum *growing_checksum_new(void); /* NULL if out of memory */
void growing_checksum_free(struct growing_sum *s);
void growing_checksum_add_data(struct growing_sum *s, const void *data, size_t len);
struct hash growing_checksum_value(const struct growing_sum *s);

/* Replaces libvirt's magic string for an incomplete save file with the one for a complete file. Returns
 * false if data starts with neither. */
bool growing_mark_header_complete(uint8_t *data, size_t len);
/* Whether the data starts with libvirt's header for a format that is written and read in one pass. */
bool growing_save_file_is_stream(const uint8_t *data, size_t len);
/* Appends the header of a complete save file of a running VM. cpu is the VM's <cpu> element, or "". */
void growing_build_save_file_header(const char *domain_xml, const char *cpu_xml, struct buf *out);
/* Returns the size of libvirt's header and domain XML, which precede QEMU's data, or 0 if the header is
 * invalid. */
size_t growing_save_file_header_size(const uint8_t *data, size_t len);

#endif
