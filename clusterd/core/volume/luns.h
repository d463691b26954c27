/*
 * luns.h - what the nodes report about each block device that a VM uses on a `device` volume (D7, D8).
 *
 * The code calls such a disk a LUN, although a logical volume can span several. An array loses single LUNs,
 * so the state of the volume says little about them.
 *
 * EV_NODE_LUNS has these pairs for each disk, in this order:
 *
 *     vm=NAME lun=PATH reachable=WWNS    the WWNs of the disks below it, or "-" if one has none
 *     vm=NAME lun=PATH unreachable=WHY
 *     vm=NAME lun=PATH absent=WHY        the host has no such device
 *
 * `host luns` prints the same pairs as results.
 */
#ifndef CLUSTERD_CORE_LUNS_H
#define CLUSTERD_CORE_LUNS_H

#include "core/apply/apply.h"

#define LUNS_LEVEL 11

enum lun_health { LUN_REACHABLE, LUN_UNREACHABLE, LUN_ABSENT, LUN_HEALTHS };

/* What a node has found for one disk. The strings are borrowed. */
struct lun_report {
    const char *vm, *disk;
    enum lun_health health;
    const char *detail;
};

/* ---- queries ---- */

/* Whether nodes report the VM disks on this volume, or the one at this path. */
bool volume_has_luns(const struct state *s, const struct volume *v);
bool disk_is_lun(const struct state *s, const char *disk);
/* Returns NULL if no node has reported the disk. */
const struct vm_lun *vm_lun(const struct vm *vm, const char *disk);
/* Whether the node has reported the disk since it booted. `lun` may be NULL. */
bool lun_is_reported_by(const struct vm_lun *lun, uint32_t node);
/* Returns the nodes that cannot reach some LUN of the VM. */
node_set vm_nodes_with_failed_lun(const struct vm *vm);
/* Returns the first of the VM's LUNs that the node cannot reach, or NULL. */
const struct vm_lun *vm_failed_lun(const struct vm *vm, uint32_t node);
/* Returns true, with the reason, if a failed LUN keeps the VM off the node. */
bool lun_excludes_node(const struct vm *vm, uint32_t node, char why[TEXT_SIZE]);

/* ---- reports ---- */

/* Reads the report at the pair *position, which begins at 0. Returns false after the last one. */
bool lun_report_next(const struct event *e, unsigned *position, struct lun_report *out);
/* Appends a report to an EV_NODE_LUNS. Returns 0 or the error of event_put(). */
int lun_report_put(struct event *e, const struct lun_report *report);
/* Whether the report would change the state. `e` gives its node and index. */
bool lun_report_is_news(const struct state *s, const struct event *e, const struct lun_report *report);
int apply_node_luns(struct apply *a);

enum lun_news { LUN_NEWS_NONE, LUN_NEWS_REGAINED, LUN_NEWS_LOST };
/* Describes an EV_NODE_LUNS that has not been applied yet. */
enum lun_news luns_describe_event(const struct state *s, const struct event *e, char *out, size_t size);

/* ---- upkeep ---- */

/* Call after each entry that may have changed the VM's disks, claims or LUNs. */
void luns_settle(struct apply *a, struct vm *vm);
/* Discards the reports of a node that is down, has rebooted or is removed. */
void luns_forget_node(struct vm *vm, uint32_t node);
void luns_fini(struct vm_luns *luns);

#endif
