/* Templates and linked clones (D10). A clone is linked until its node reports its images, which have no
 * backing file in this world. */
#include <stdio.h>

#include "common/image_list.h"
#include "core/vm/template.h"
#include "sim.h"

void template_toggle(struct event *e, const struct vm *vm)
{
    e->kind = EV_CMD_VM_SET;
    event_put(e, "template", vm_is_template(vm) ? "no" : "yes");
}

void template_link_new_vm(struct event *e, const struct state *st)
{
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *base = st->vm[i];

        if (vm_is_template(base) && base->disks > 0) {
            event_put(e, "linked_to", base->name);
            event_putf(e, "images", "backing,,0,0,%s;", base->disk[0]);
            return;
        }
    }
}

static bool is_disk_of_template(const struct state *st, const char *path)
{
    for (unsigned i = 0; i < st->vms; i++) {
        if (vm_is_template(st->vm[i]) && disks_have(st->vm[i]->disk, st->vm[i]->disks, path)) {
            return true;
        }
    }
    return false;
}

void template_check_state(const struct state *st)
{
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];
        const struct job *j = vm_is_template(vm) ? state_job(st, vm->job) : NULL;
        const char *at = vm->images.record;
        struct image_entry entry;

        if (vm_is_template(vm) &&
            (vm->wanted == WANT_RUNNING || (j != NULL && job_row(j->kind)->brings_up))) {
            fail("D10: template %s is to run", vm->name);
        }
        while (!vm->images.learned && image_list_parse_next_entry(&at, &entry)) {
            if (entry.kind == IMAGE_BACKING && !is_disk_of_template(st, entry.path)) {
                fail("D10: the backing file of linked clone %s is no longer a template's disk", vm->name);
            }
        }
    }
}
