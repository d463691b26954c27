/*
 * shortcomings.h - the ways in which a backup or replica that was made is worse than the operator can expect.
 *
 * A list of shortcomings is a text such as "omitted-disk:vdb,same-volume,not-frozen:REASON". The VM setting
 * accept_shortcomings is such a list too. There, a kind without a disk accepts that kind for all disks. A
 * shortcoming that is not accepted is *open*, and is a problem.
 */
#ifndef CLUSTERD_COMMON_SHORTCOMINGS_H
#define CLUSTERD_COMMON_SHORTCOMINGS_H

#include <stddef.h>

#define SHORTCOMINGS_LEVEL 11
#define SHORTCOMINGS_SIZE  512 /* a list, or a text about it, with its NUL */
#define SHORTCOMING_FORMS  "omitted-disk[:DISK], unencrypted[:DISK], same-volume, not-frozen, hook-failed"

enum shortcoming_kind {
    SHORTCOMING_OMITTED_DISK, /* the detail is the disk's target */
    SHORTCOMING_UNENCRYPTED,  /* a plain copy of an encrypted disk; the detail is its target */
    SHORTCOMING_SAME_VOLUME,  /* the backup is on the file system of one of the VM's disks */
    SHORTCOMING_NOT_FROZEN,   /* the detail is why the freeze failed */
    SHORTCOMING_HOOK_FAILED,  /* the detail is why the guest did not prepare for the backup */
    SHORTCOMING_KINDS
};

struct shortcoming {
    enum shortcoming_kind kind;
    char detail[200];
};

/* `detail` may be NULL, and may come from a guest. If the list is nearly full, it gets only the kind. */
void shortcomings_add(char list[SHORTCOMINGS_SIZE], enum shortcoming_kind kind, const char *detail);
bool shortcomings_is_valid_setting(const char *accepted);
bool shortcomings_accept(const char *accepted, enum shortcoming_kind kind, const char *disk);
/* Reads the next open shortcoming of the list at *at, and moves *at behind it. */
bool shortcomings_next_open(const char **at, const char *accepted, struct shortcoming *out);
bool shortcomings_any_open(const char *list, const char *accepted);

const char *shortcoming_key(enum shortcoming_kind kind);
void shortcoming_describe(const struct shortcoming *s, char text[SHORTCOMINGS_SIZE]);

/* These cover the open shortcomings, and give "" if there is none. */
/* The items that would accept them. Unlike the list, they do not change with a failure's reason. */
void shortcomings_name(const char *list, const char *accepted, char names[SHORTCOMINGS_SIZE]);
void shortcomings_describe(const char *list, const char *accepted, char text[SHORTCOMINGS_SIZE]);
/* How to remove the first, and the command that accepts all. */
void shortcomings_advise(const char *list, const char *accepted, const char *vm,
                         char hint[SHORTCOMINGS_SIZE]);

#endif
