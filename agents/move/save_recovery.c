/* save_recovery.c - finishes or abandons a save whose agent and child processes were killed (S7). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "base/bounded.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "disk/image_set.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/memory_stream.h"
#include "move/save.h"

#define CLOCK_SKEW_S 5 /* between the file servers of a disk and of the save file */

bool save_was_started(void)
{
    struct growing g;

    return growing_read_progress(saving.files.told, &g, NULL) == RC_OK &&
           strcmp(g.tag, saving.files.tag) == 0;
}

/* Returns true if an earlier run of this job already wrote the .meta file. */
static bool was_save_metadata_written(void)
{
    return state_read(saving.files.meta, &saving.state, NULL) == RC_OK &&
           strcmp(saving.state.tag, saving.files.tag) == 0 && strcmp(saving.state.uuid, vm.uuid) == 0;
}

static bool target_has_accepted(void)
{
    AUTO_CLOSE int fd = open(saving.files.told, O_RDONLY | O_DIRECT | O_CLOEXEC);
    struct growing reply;

    return fd >= 0 && growing_read_reply(fd, saving.files.tag, &reply) && reply.is == GROWING_WHOLE;
}

static bool was_save_completed(void)
{
    struct growing g;

    return save_is_precopy()
               ? growing_read_progress(saving.files.told, &g, NULL) == RC_OK && g.is == GROWING_WHOLE
               : ending_was(saving.live.name, "saved", 0);
}

/*
 * S7: the disks' fingerprints are recorded only now, possibly long after the save. So this refuses an image
 * that was modified after the save file, for example because somebody ran the VM without the cluster.
 */
static int check_images_older_than_save_file(struct err *e)
{
    struct stat saved, image;

    if (stat(saving.files.tmp, &saved) < 0) {
        return err_set(e, RC_IO, "cannot access '%s': %s", saving.files.tmp, strerror(errno));
    }
    for (size_t i = 0; i < saving.live.n_disks; i++) {
        const struct domain_disk *disk = &saving.live.disks[i];

        if (disk->writable && stat(disk->source, &image) == 0 && S_ISREG(image.st_mode) &&
            image.st_mtime > saved.st_mtime + CLOCK_SKEW_S) {
            return err_set(e, RC_REFUSED, "disk '%s' was modified after the save", disk->source);
        }
    }
    return RC_OK;
}

/* Reads the domain XML from the save file into saving.live, and checks that the save completed. Two things
 * show that: libvirt refuses to read an incomplete file, and the QEMU log says why QEMU exited. */
static int read_saved_xml_and_check_complete(struct err *e)
{
    AUTO_FREE char *xml = NULL;
    int rc;

    if (access(saving.files.tmp, F_OK) < 0) {
        (void)rename(saving.files.file,
                     saving.files.tmp); /* undo the rename by a run that wrote no .meta file */
    }
    xml = virDomainSaveImageGetXMLDesc(saving.conn, saving.files.tmp, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    if (xml == NULL) {
        return err_set(e, RC_FAILED, "%s", virt_why());
    }
    rc = domain_parse(xml, strlen(xml), "the domain XML in the saved state", &saving.live, e);
    if (rc == RC_OK && !was_save_completed()) {
        rc = err_set(e, RC_REFUSED, "the QEMU log does not show that the save completed");
    }
    rc = rc == RC_OK ? check_images_older_than_save_file(e) : rc;
    return rc == RC_OK ? domain_add_backing_chains(&saving.live) : rc;
}

static int recover_save_after_qemu_exit(void)
{
    struct err e = ERR_INIT;

    if (was_save_metadata_written()) { /* too late to abort: the target might have loaded it all */
        save_tell_target(true);
        ocf_say("saved: an earlier attempt had already saved the VM before the agent was killed");
        return OCF_SUCCESS;
    }
    if (read_saved_xml_and_check_complete(&e) != RC_OK) {
        save_tell_target(false);
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot save VM '%s': the agent was killed and left an incomplete saved state: %s",
                        vm.name, e.msg);
    }
    /* Only a save with the parameter `warm` is known to have begun with a running VM. After any other
     * save, clusterd decides whether to resume the VM. */
    saving.state.was_running = ocf_bool("warm");
    return save_commit_and_report();
}

bool save_abort_own(virDomainPtr dom)
{
    if (virt_abort_job(dom, VIR_DOMAIN_JOB_OPERATION_SAVE)) {
        return true;
    }
    if (ocf_bool("warm") && virt_job_operation(dom) == VIRT_NO_JOB) {
        memory_stream_cancel(dom);
    }
    return false;
}

static void abort_own_save_and_wait(virDomainPtr dom)
{
    long until = monotonic_ms() + ocf_left_ms() / 2;

    do {
        (void)save_abort_own(dom);
        ocf_sleep_ms(SAVE_POLL_MS);
    } while (virt_job_operation(dom) == VIR_DOMAIN_JOB_OPERATION_SAVE && monotonic_ms() < until);
}

/* Recovers from an interrupted save when the VM still exists, and deletes the save's files. Resumes the VM
 * only after a pre-copy. Otherwise the target's QEMU may have the disks open, so the cluster decides (S8). */
static int abandon_interrupted_save(enum virt_state state)
{
    bool runs = save_invalidate_state() &&
                (state == VIRT_RUNNING || (save_is_precopy() && !bounded_cancelled() && save_resume_vm()));

    (void)unlink(saving.files.tmp);
    (void)unlink(saving.files.file);
    save_tell_target(false);
    if (runs && save_is_precopy()) {
        save_clear_pause_mark();
    }
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot save VM '%s': the agent was killed; the VM's state on this host is now %s",
                    vm.name, runs ? "running, as before" : virt_state_word(state));
}

int save_recover_interrupted(void)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(saving.conn, vm.uuid);
    enum virt_state state = VIRT_ABSENT;

    saving.followed = ocf_bool("warm");
    if (dom != NULL) {
        abort_own_save_and_wait(dom);
        state = vm_state_afterwards();
    }
    if (state == VIRT_ABSENT) {
        return recover_save_after_qemu_exit();
    }
    /* C6: the killed agent may already have told libvirt to stop this QEMU. */
    if (state == VIRT_PAUSED && saving.dom != NULL && was_save_metadata_written() && target_has_accepted()) {
        return save_stop_vm_and_report();
    }
    return state == VIRT_RUNNING || state == VIRT_PAUSED
               ? abandon_interrupted_save(state)
               : ocf_fail(OCF_ERR_GENERIC,
                          "cannot save VM '%s': the agent was killed; the VM's state on this host is now %s",
                          vm.name, virt_state_word(state));
}
