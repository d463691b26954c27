/* follow_impl.h - internal declarations shared by the parts of domain_update_from_live(). */
#ifndef CLUSTERD_DOMAIN_FOLLOW_IMPL_H
#define CLUSTERD_DOMAIN_FOLLOW_IMPL_H

#include "domain/follow.h"
#include "domain/xml_edit.h"

#include <libxml/tree.h>
#include <stdint.h>

/* One comparison: the changes from the definition `was` to the live XML `now` are applied to `into`, which
 * is `was` itself or derived from it. */
struct follow_context {
    const struct domain *into, *was, *now;
    struct xml_edit edit; /* pending edits of into's text */
    struct follow *f;
    struct buf *said; /* a description of the changes, for messages */
};

/* Appends a description of one change to c->said, separated by "; ". */
void follow_report_change(struct follow_context *c, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Copies an element of the running VM without libvirt's runtime data, such as aliases. The caller frees
 * the copy with xmlFreeNode(). Returns NULL if out of memory. */
xmlNode *follow_copy_without_runtime_data(const xmlNode *of);
/* Returns the attribute's value, which the caller frees with xmlFree(), or NULL. */
xmlChar *follow_get_attribute(const xmlNode *n, const char *attribute);
/* Replaces the device's child element `name` with the one in `now`. Removes the child if `now` is NULL or
 * lacks it. */
void follow_replace_child(struct follow_context *c, const xmlNode *device, const xmlNode *now,
                          const char *name);
/* Appends a device to the definition's <devices>. A NULL device marks the edit as failed. */
void follow_append_device(struct follow_context *c, const xmlNode *device);

/* Records a host-local device of the running VM, which is not added to the definition. */
void follow_report_host_local_device(struct follow_context *c, const char *what, const char *which);
/* Returns the size of a memory module, a <memory> element under <devices>. */
uint64_t follow_memory_module_size_mib(const xmlNode *module);

/* Each of these functions compares one part of the domain. */
void follow_live_disk_changes(struct follow_context *c);
void follow_live_interface_changes(struct follow_context *c);
void follow_live_device_changes(struct follow_context *c);
void follow_live_firmware_path_changes(struct follow_context *c);
void follow_live_memory_and_vcpu_changes(struct follow_context *c);
/* Appends d's images to `images`, in the format of struct follow. The backing files are taken from `now`. */
void follow_list_images(const struct domain *d, const struct domain *now, bool whole, struct buf *images);

#endif
