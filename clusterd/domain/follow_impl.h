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

/* Appends a description of one change to c->said, separated by "; ". */
void follow_report_change(struct follow_context *c, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Copies an element of the running VM without libvirt's runtime data, such as aliases. The caller frees
 * the copy with xmlFreeNode(). Returns NULL if out of memory. */
xmlNode *follow_copy_without_runtime_data(const xmlNode *live_element);
/* Returns the attribute's value, which the caller frees with xmlFree(), or NULL. */
xmlChar *follow_get_attribute(const xmlNode *n, const char *attribute);
/* In the definition, replaces the child element `child_name` of `parent` with the child of that name in
 * `live_parent`, the running VM's element. Removes the child if `live_parent` is NULL or has no such child.
 */
void follow_replace_child_with_live(struct follow_context *c, const xmlNode *parent,
                                    const xmlNode *live_parent, const char *child_name);
/* Appends a device to the definition's <devices>. A NULL device means that copying it ran out of memory,
 * and marks the edit as failed. */
void follow_append_device(struct follow_context *c, const xmlNode *device);

/* Records a host-local device of the running VM, which is not added to the definition. */
void follow_report_host_local_device(struct follow_context *c, const char *device_kind,
                                     const char *device_id);
/* Returns the size of a memory module, a <memory> element under <devices>. */
uint64_t follow_memory_module_size_mib(const xmlNode *module);

/* Each of these functions copies the running VM's changes in one part of the domain XML to the definition. */
void follow_live_disk_changes(struct follow_context *c);
void follow_live_interface_changes(struct follow_context *c);
void follow_live_other_device_changes(struct follow_context *c);
void follow_live_firmware_path_changes(struct follow_context *c);
void follow_live_memory_and_vcpu_changes(struct follow_context *c);
/* Appends a line "image: PATH" for each disk and firmware file of the definition d, and "below: PATH" for
 * each backing file in `live`, the running VM's XML. With `read_only_as_backing`, read-only disks get "below:
 * PATH" too. */
void follow_list_files_needed_to_start(const struct domain *d, const struct domain *live,
                                       bool read_only_as_backing, struct buf *images);

#endif
