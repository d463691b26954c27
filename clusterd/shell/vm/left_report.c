#include "shell/vm/left_report.h"

#include <string.h>

#include "common/cleanup.h"
#include "core/vm/images.h"

bool left_report_is_due(const struct local_state *local, const struct listing *list, const struct vm *vm)
{
    const struct listed_vm *listed = listing_find_vm(list, vm->uuid);
    const struct claim *c = vm_claim(vm, local->base->cfg.self);

    /* Without such a claim, the entries are from an earlier run on this host. */
    if (listed == NULL || listed->left.len == 0 || c == NULL || !c->ran || c->half) {
        return false;
    }
    return vm->images.record == NULL || strstr(vm->images.record, image_list_text(&listed->left)) == NULL;
}

void left_report_propose(struct proposals *proposals, const struct listing *list, const struct vm *vm)
{
    const struct buf *left = &listing_find_vm(list, vm->uuid)->left;
    const struct event e = {.kind = EV_VM_IMAGES, .index = proposals->local->applied};
    CLEANUP(buf_fini) struct buf record = BUF_INIT;
    const char *at = vm->images.record;
    struct image_entry entry;

    while (image_list_parse_next_entry(&at, &entry)) {
        if (!image_is_of_switch(&entry) && record.len + left->len + 4 * sizeof entry < IMAGE_RECORD_MAX) {
            image_list_add(&record, &entry);
        }
    }
    buf_raw(&record, image_list_text(left), left->len + 1);
    if (record.failed ||
        propose_event_about_subject(proposals, vm->name, &e, image_list_text(&record)) != 0) {
        base_fail_fatally(proposals->base, "cannot report the disk images of VM '%s' to the cluster",
                          vm->name);
    }
}
