/*
 * image_list.h - a text format that lists a VM's image files. The cluster stores such lists and passes
 * them to the agent (D10).
 *
 * Each entry is "KIND,TARGET,INODE,MTIME_NS,PATH" and ends with ';' or a newline. In TARGET and PATH, %XX
 * stands for a separator, a '%', or a byte that is not printable ASCII.
 *
 * A file is identified by its path and inode number. Both are the same on every node that mounts the
 * volume, and neither changes when the guest writes. Device numbers differ between nodes and are never
 * recorded.
 */
#ifndef CLUSTERD_COMMON_IMAGE_LIST_H
#define CLUSTERD_COMMON_IMAGE_LIST_H

#include "common/buf.h"

/* The size limit for a path. It ensures that an escaped entry fits in one line of agent output. */
#define IMAGE_PATH_SIZE  300
#define IMAGE_RECORD_MAX (32 * 1024) /* bytes recorded for one VM */
#define IMAGE_SURVEY_MAX                                                                                     \
    (128 * 1024)            /* bytes of other VMs' disks that the agent reports as having backing files */
#define IMAGE_RULE " (D10)" /* ends the error of a start that was refused for outdated images */
#define IMAGE_LOST_REASON                                                                                    \
    "a disk image was deleted or replaced, and only the running VM still has its data (D11)"
/* Suffix of the marker file that exists while a backup or replication has the image open. */
#define IMAGE_OPEN_MARK ".clusterd-open"

enum image_kind {
    IMAGE_DISK,    /* the file that the guest writes to */
    IMAGE_BACKING, /* a backing file or data file of a disk */
    IMAGE_LOST,    /* a disk or backing file that was deleted or replaced while in use (D11) */
    /* An overlay whose backing file is a disk that the VM still writes to. It is reported, but never
     * blocks a start. */
    IMAGE_OVERLAY,
    /* A file that might be an overlay of one of the VM's disks. It is not reported, and never blocks a
     * start. */
    IMAGE_KNOWN,
    /* A disk that the VM has left, and that has no marker (D19). From feature level 11. */
    IMAGE_LEFT,
    IMAGE_SUCCESSOR, /* follows IMAGE_LEFT: the image that the VM has switched to; TARGET is its format */
    /* The remaining kinds appear only in input for the agent, never in a VM's stored list: */
    IMAGE_OTHER, /* a disk of another VM, which might be an overlay */
    IMAGE_SKIP,  /* a disk of another VM that is known not to be an overlay */
    IMAGE_VM,    /* the next entries belong to the VM whose UUID is PATH */
    IMAGE_KINDS
};

struct image_entry {
    enum image_kind kind;
    char target[24];   /* "vda" */
    uint64_t inode;    /* 0: unknown */
    uint64_t mtime_ns; /* 0: unknown */
    char path[IMAGE_PATH_SIZE];
};

/* Reads the entry at *at and advances *at. Returns false at the end of the list, if *at is NULL, or if the
 * entry is malformed. *at then still points to the malformed entry. */
bool image_list_parse_next_entry(const char **at, struct image_entry *out);
/* Returns the kind of the first entry with this path, or IMAGE_KINDS. `list` may be NULL. */
enum image_kind image_list_kind_of(const char *list, const char *path);
/* Whether the whole text consists of entries. */
bool image_list_is_valid(const char *text);
/* Appends an entry with its ';'. The buffer stays NUL-terminated; len does not count the NUL. */
void image_list_add(struct buf *b, const struct image_entry *entry);
/* Appends an entry that has only a kind and a path. */
void image_list_add_path(struct buf *b, enum image_kind kind, const char *path);
/* The text of a buffer that was filled by these functions; "" when it is empty. */
const char *image_list_text(const struct buf *b);
/* Whether the entry is one of the VM's own disks or backing files, including one that was deleted or
 * replaced. */
static inline bool image_was_used_by_vm(const struct image_entry *entry)
{
    return entry->kind <= IMAGE_LOST;
}
static inline bool image_is_of_switch(const struct image_entry *entry)
{
    return entry->kind == IMAGE_LEFT || entry->kind == IMAGE_SUCCESSOR;
}
/* Whether a start failed because of images that might be outdated, which the operator can override. Such a
 * reason ends with IMAGE_RULE. */
bool image_error_needs_confirmation(const char *reason);

#endif
