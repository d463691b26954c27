/* change.c - the action `change_disks`: runs one change to the disks of a running or stopped VM (D15). */
#include "change/change.h"

#include <errno.h>
#include <string.h>

#include "common/json_access.h"
#include "common/units.h"
#include "domain/snapshot.h"
#include "domain/xml_read.h"
#include "vm/image_marks.h"
#include "vm/images.h"
#include "volume/imagelock.h"
#include "volume/volume.h"

int change_check_space(const char *path, struct err *e)
{
    unsigned long long available = 0;
    int rc = volume_check_space(path, 0, &available);

    if (rc == RC_REFUSED) {
        (void)err_set(e, rc, "the volume of '%s' has only %s free", path, size_text(available).text);
        err_hint(e, "free some space on the volume");
    } else if (rc != RC_OK) {
        (void)err_set(e, rc, "cannot access '%s': %s", path, strerror(errno));
    }
    return rc;
}

struct json_object *change_query_image(const struct qmp *q, const struct domain_disk *disk, struct err *e)
{
    AUTO_XML_TEXT xmlChar *alias = xml_value_at_path(disk->node, "alias@name");
    AUTO_JSON struct json_object *blocks = NULL;
    struct json_object *image;

    if (qmp_call(q, "query-block", NULL, &blocks, e) != RC_OK) {
        return NULL;
    }
    image = alias != NULL ? qmp_find_inserted_image(blocks, (const char *)alias) : NULL;
    if (image == NULL) {
        (void)err_set(e, RC_NOT_FOUND, "the VM's QEMU process does not report a disk named %s", disk->target);
    }
    return json_object_get(image);
}

int change_begin(struct change *c)
{
    for (size_t i = 0; c->dom == NULL && i < c->d->n_disks; i++) {
        if (!disk_is_writable_image(&c->d->disks[i])) {
            continue;
        }
        image_mark_wait_until_closed(c->d->disks[i].source);
        if (imagelock_wait_until_unused(c->d->disks[i].source, c->e) != RC_OK) {
            return c->e->rc;
        }
    }
    if (c->dom == NULL && images_check_before_vm_start() != OCF_SUCCESS) {
        return OCF_ERR_GENERIC; /* the reason is printed */
    }
    if (bounded_cancelled()) {
        return err_set(c->e, RC_FAILED, "the change was cancelled");
    }
    c->has_begun = true;
    return RC_OK;
}

static int check_vm_has_no_qemu(const struct change *c)
{
    int pid = qemu_find(vm.uuid);

    if (pid < 0) {
        return err_set(c->e, RC_BUSY, "cannot check that the VM is stopped: " QEMU_BLIND " (S1)");
    }
    if (pid > 0) {
        return err_set(c->e, RC_BUSY, "the VM has a QEMU process (%d) that libvirt does not manage (S1)",
                       pid);
    }
    return RC_OK;
}

static int check_vm_is_idle(const struct change *c)
{
    virDomainJobInfo job;

    if (c->dom == NULL) {
        return check_vm_has_no_qemu(c);
    }
    if (virt_state(c->dom) != VIRT_RUNNING && virt_state(c->dom) != VIRT_PAUSED) {
        return err_set(c->e, RC_BUSY, "the VM is %s", virt_state_word(virt_state(c->dom)));
    }
    if (virDomainGetJobInfo(c->dom, &job) == 0 && job.type != VIR_DOMAIN_JOB_NONE) {
        return err_set(c->e, RC_BUSY, "another program's libvirt job, such as a backup, is using the VM");
    }
    return RC_OK;
}

static int run_change(struct change *c)
{
    static const struct {
        const char *key;
        int (*run)(struct change *c);
    } changes[] = {{"snapshot-add", change_add_snapshot},
                   {"snapshot-revert", change_revert_to_snapshot},
                   {"snapshot-remove", change_remove_snapshot},
                   {"resize", change_resize_disk}};

    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        if (strcmp(changes[i].key, ocf_get("change")) == 0) {
            return changes[i].run(c);
        }
    }
    return err_set(c->e, RC_USAGE, "'%s' is not a known change", ocf_get("change"));
}

static int change_disks(struct action *a)
{
    struct change c = {.conn = a->conn,
                       .dom = a->dom,
                       .d = a->dom != NULL ? &a->live : &vm.domain,
                       .name = ocf_get("change_name"),
                       .e = &a->error};
    int rc = check_vm_is_idle(&c);

    action_pass_lock_to_programs();
    rc = rc == RC_OK ? run_change(&c) : rc;
    if (rc != RC_OK && !c.has_begun) {
        ocf_say("begun: no");
    } else if (rc == RC_OK && c.dom != NULL) {
        ocf_say("state: %s", virt_state_word(virt_state(c.dom)));
    } else if (rc == RC_OK) {
        vm_say_gone(c.conn);
    }
    return rc;
}

static int report_nothing_changed(struct action *a, enum action_unmet what)
{
    ocf_say("begun: no");
    return action_report_unmet_precondition(a, what);
}

const struct action_row action_change_disks = {
    .name = "change_disks",
    .timeout_s = 600,
    .description =
        "adds, reverts to or removes an internal snapshot of the VM's disks and firmware state, or "
        "enlarges a disk. A revert powers a running VM off.",
    .needs = NEEDS_DEFINITION | NEEDS_LOCK | NEEDS_LIVE_XML | NEEDS_NO_CAPTURE,
    .params = {"change", "change_name"},
    .unmet = report_nothing_changed,
    .run = change_disks,
};
