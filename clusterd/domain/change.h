/* change.h - lists the differences between two definitions of one VM. */
#ifndef CLUSTERD_DOMAIN_CHANGE_H
#define CLUSTERD_DOMAIN_CHANGE_H

#include "domain/domain.h"

#define CHANGE_TEXT_SIZE 200
#define CHANGES_MAX      128
/* Size of a change list's text. The cluster state stores one such list for each VM. */
#define CHANGE_LIST_SIZE 380

enum change_part {
    CHANGE_MEMORY,     /* the current memory size */
    CHANGE_MEMORY_MAX, /* the maximum memory size */
    CHANGE_CPUS,
    CHANGE_CPUS_MAX,
    CHANGE_DISK,
    CHANGE_DISK_LIMITS,     /* <iotune> */
    CHANGE_MEDIUM,          /* the medium in a drive that both definitions have */
    CHANGE_CARD,            /* a network interface */
    CHANGE_SCSI_CONTROLLER, /* an added one */
    CHANGE_REST             /* any other device or setting */
};

struct domain_change {
    enum change_part part;
    /* The old and the new element (borrowed). `was` is NULL for an added element, and `is` for a removed
     * one. */
    struct _xmlNode *was, *is;
    char text[CHANGE_TEXT_SIZE]; /* for messages, such as "disk vdb added" */
};

struct domain_changes {
    struct domain_change v[CHANGES_MAX];
    unsigned n;
    unsigned more; /* number of changes that did not fit in v */
};

/* Changes as one text, such as "memory 1024 -> 4096 MiB; disk vdb removed (REASON); 3 more". */
struct change_list {
    char text[CHANGE_LIST_SIZE];
    unsigned more;
};

/* Fills `changes` with the changes that lead from `old_domain` to `new_domain`. Differences in formatting are
 * ignored. */
void domain_list_changes(const struct domain *old_domain, const struct domain *new_domain,
                         struct domain_changes *changes);
/* Returns true if d has the device, an element from another definition of the VM. Disks are matched by
 * target, and interfaces by MAC address. With `source_must_match`, the device's source must match too. */
bool domain_has_device(const struct domain *d, const struct _xmlNode *device, bool source_must_match);

/* Appends a change, with the remark `remark`, which may be empty. A zeroed struct is an empty list. */
void change_list_add(struct change_list *list, const char *text, const char *remark);
/* Finishes the list with "N more", where N is the number of changes that did not fit plus `also_omitted`.
 * Appends nothing if N is 0. */
void change_list_append_omitted_count(struct change_list *list, unsigned also_omitted);
/* Returns true if `list`, the text of a change list or NULL, contains the change `text`. Copies that
 * change's remark to `remark`. */
bool change_is_listed(const char *list, const char *text, char remark[CHANGE_LIST_SIZE]);

#endif
