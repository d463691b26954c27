/* follow_impl.h - internal declarations shared by the parts of domain_update_from_live(). */
#ifndef CLUSTERD_DOMAIN_FOLLOW_IMPL_H
#define CLUSTERD_DOMAIN_FOLLOW_IMPL_H

#include "domain/follow.h"
#include "domain/xml_edit.h"

#include <libxml/tree.h>
#include <stdint.h>

/* The state of one update of a definition. The differences between the definition `was` and the running
 * VM's XML `now` are applied to `into`, which is either `was` itself or the pending definition. */
struct follow_context {
    const struct domain *into, *was, *now;
    struct xml_edit edit; /* the collected edits to the XML text of `into` */
    struct follow *f;
    struct buf *said; /* a description of the changes, for messages */
};

/* ---- follow_rules.c ---- */

/* What the rules say about an element or attribute. */
enum follow_mark {
    MARK_RUNTIME = 1 << 0,      /* valid only for this run, so it is left out of copies */
    MARK_NOT_COMPARED = 1 << 1, /* is stored only as part of a new device */
    MARK_DEFAULT = 1 << 2,      /* omitting it means the same */
    MARK_FILLED_IN = 1 << 3,    /* libvirt or the agent adds it if the definition omits it */
    MARK_REMOVABLE = 1 << 4,    /* can disappear from a running VM */
    MARK_ATOMIC = 1 << 5,       /* is replaced as a whole */
    MARK_SIGNIFICANT = 1 << 6,  /* has a meaning even if it is empty */
    MARK_HOST_DEVICE = 1 << 7,
    MARK_TEMPORARY = 1 << 8,
    MARK_UNCHANGED = 1 << 9, /* the running VM has it, in another notation */
};

/* Marks the nodes in all these trees, and removes the runtime data from the tree of `settings`. `pending` may
 * be NULL. Returns false if out of memory. */
bool follow_apply_rules(const struct domain *settings, const struct domain *live,
                        const struct domain *defined, const struct domain *pending, struct follow *f);
/* Returns false for NULL. */
bool follow_is_marked(const void *element_or_attribute, enum follow_mark any_of);

/* ---- follow_match.c ---- */

/* The same element in two documents. One side is NULL if that document lacks it. */
struct follow_pair {
    xmlNode *defined, *other;
    bool differs;
};

struct follow_pairs {
    struct follow_pair *v;
    size_t n;
};

/* Pairs the children of a definition's element, which may be NULL, with those of another. `pairs` must be
 * zeroed. */
void follow_pair_children(struct follow_context *c, xmlNode *defined, xmlNode *other,
                          struct follow_pairs *pairs);
const struct follow_pair *follow_find_pair(const struct follow_pairs *pairs, const xmlNode *defined);
void follow_pairs_fini(struct follow_pairs *pairs);
bool follow_attribute_differs(const struct follow_context *c, const xmlNode *defined, const xmlNode *live,
                              const xmlChar *name);
bool follow_text_differs(const struct follow_context *c, const xmlNode *defined, const xmlNode *live);
/* Whether both elements describe one device or setting, even with different values. */
bool follow_is_same_setting(struct follow_context *c, xmlNode *defined, xmlNode *live);
/* Whether the elements differ at most in their formatting. */
bool follow_are_identical(xmlNode *a, xmlNode *b);

/* ---- follow_report.c ---- */

enum follow_change { CHANGE_ADDED, CHANGE_REMOVED, CHANGE_MODIFIED };

/* Appends printable text, after the separator unless b is empty. */
void follow_append_text(struct buf *b, const char *separator, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends a name such as "disk vdb", in the same way. */
void follow_describe_device(struct buf *b, const char *separator, const xmlNode *device);
/* These append a description of one change to c->said. */
void follow_report_change(struct follow_context *c, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void follow_report_element(struct follow_context *c, const xmlNode *n, enum follow_change change);

/* ---- editing a definition ---- */

/* Copies an element of the running VM without libvirt's runtime data, such as aliases. The caller frees
 * the copy with xmlFreeNode(). Returns NULL if out of memory. */
xmlNode *follow_copy_without_runtime_data(const xmlNode *live_element);
/* Returns <devices>, or NULL. */
xmlNode *follow_devices_element(const struct domain *d);
/* Returns the attribute's value, which the caller frees with xmlFree(), or NULL. */
xmlChar *follow_get_attribute(const xmlNode *n, const char *attribute);
/* In the definition, replaces the child element `child_name` of `parent` with the child of that name in
 * `live_parent`, the running VM's element. Removes the child if `live_parent` is NULL or has no such child.
 */
void follow_replace_child_with_live(struct follow_context *c, const xmlNode *parent,
                                    const xmlNode *live_parent, const char *child_name);
/* Makes `copy`, of a disk that was attached to the running VM, fit for the definition. */
void follow_adapt_attached_disk(const struct follow_context *c, xmlNode *copy, const xmlNode *live_disk);
/* Returns true if a device of the current definition is a disk with a startupPolicy, and this host lacks
 * its file. */
bool follow_disk_was_omitted_at_start(const struct follow_context *c, const xmlNode *device);

/* Each of these functions copies the running VM's changes in one part of the domain XML to the definition. */
void follow_live_disk_changes(struct follow_context *c);
void follow_live_setting_changes(struct follow_context *c);
void follow_live_firmware_path_changes(struct follow_context *c);
void follow_live_memory_and_vcpu_changes(struct follow_context *c);
/* Appends a line "image: PATH" for each disk and firmware file of the definition d, and "below: PATH" for
 * each backing file in `live`, the running VM's XML. With `read_only_as_backing`, read-only disks get "below:
 * PATH" too. */
void follow_list_files_needed_to_start(const struct domain *d, const struct domain *live,
                                       bool read_only_as_backing, struct buf *images);

#endif
