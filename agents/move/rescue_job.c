/* rescue_job.c - the block copy that moves a disk from its deleted image to a new file. */
#include "common/clock.h"
#include "move/rescue.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "disk/image_set.h"
#include "domain/xml_read.h"
#include "move/pin_image.h"
#include "vm/ownership.h"
#include "volume/volume.h"

#define POLL_MS     50
#define PROGRESS_MS 5000
#define X(text)     ((const xmlChar *)(text))

enum job_state { JOB_UNKNOWN, JOB_GONE, JOB_COPIES, JOB_READY, JOB_SWITCHED };

static enum job_state query_job(const struct rescue *r)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    const struct domain_disk *disk;

    if (vm_parse_live(r->dom, &live, NULL) != RC_OK) {
        return JOB_UNKNOWN;
    }
    disk = domain_disk(&live, r->lost->target);
    if (disk != NULL && strcmp(disk->source, r->to) == 0) {
        return JOB_SWITCHED;
    }
    if (disk == NULL || !xml_value_is(disk->node, "mirror/source/@file", r->to)) {
        return JOB_GONE;
    }
    return xml_value_is(disk->node, "mirror/@ready", "yes") ? JOB_READY : JOB_COPIES;
}

/*
 * QEMU reopens a raw copy by its path when it stops writing to it, and fails if it cannot. The copy has been
 * renamed, so an empty file stands in for it.
 */
static int abort_job(const struct rescue *r, const char *copy)
{
    AUTO_CLOSE int stand_in = open(copy, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct stat st;
    int rc;

    ownership_repair_file(copy, ownership_get_user(r->qemu));
    rc = virDomainBlockJobAbort(r->dom, r->lost->target, 0);
    if (stand_in >= 0 && stat(copy, &st) == 0 && st.st_size == 0) {
        (void)unlink(copy);
    }
    return rc;
}

int rescue_abort_earlier_copy(const struct rescue *r, const struct domain_disk *disk, struct err *e)
{
    AUTO_XML_TEXT xmlChar *text = xml_value_at_path(disk->node, "mirror/source/@file");
    const char *path = (const char *)text;
    char partial[PATH_MAX];

    if (path == NULL || strncmp(path, r->stem, strlen(r->stem)) != 0) {
        return RC_OK;
    }
    if (abort_job(r, path) < 0) {
        return err_set(e, RC_FAILED, "cannot abort the earlier copy to '%s': %s", path, virt_why());
    }
    (void)snprintf(partial, sizeof partial, "%s" RESCUE_PARTIAL, path);
    (void)unlink(partial);
    (void)unlink(path);
    return RC_OK;
}

xmlNode *rescue_find_encryption(const struct domain *live, const struct domain_disk *disk)
{
    const struct domain_disk *layer = disk;
    xmlNode *found = xml_child(disk->node, "encryption", false);

    do {
        found = found != NULL ? found : xml_child(layer->source_node, "encryption", false);
    } while (++layer < live->disks + live->n_disks && layer->below > 0);
    return found;
}

/* libvirt creates the image, and encrypts it with the same secret. The caller frees the result. */
static char *describe_new_image(const struct rescue *r, xmlNode *encryption)
{
    AUTO_XML_DOC xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlNode *disk = xmlNewNode(NULL, X("disk")), *source = xmlNewChild(disk, NULL, X("source"), NULL);
    xmlChar *text = NULL;
    int len;

    (void)xmlDocSetRootElement(doc, disk);
    if (xmlSetProp(disk, X("type"), X("file")) != NULL && xmlSetProp(source, X("file"), X(r->to)) != NULL &&
        xmlSetProp(xmlNewChild(disk, NULL, X("driver"), NULL), X("type"), X(r->format)) != NULL &&
        (encryption == NULL || xmlAddChild(source, xmlDocCopyNode(encryption, doc, 1)) != NULL)) {
        xmlDocDumpMemory(doc, &text, &len);
    }
    return (char *)text;
}

/* With synchronous writes, the copy finishes however fast the guest writes, and then stays complete. */
static int start_job(const struct rescue *r, xmlNode *encryption, struct err *e)
{
    AUTO_FREE char *xml = describe_new_image(r, encryption);
    int fd = xml != NULL ? open(r->to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;

    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", r->to, strerror(errno));
    }
    (void)close(fd);
    if (virDomainBlockCopy(r->dom, r->lost->target, xml, NULL, 0,
                           VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB | VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES) <
        0) {
        (void)err_set(e, RC_FAILED, "cannot start the copy: %s", virt_why());
        (void)unlink(r->to);
        return RC_FAILED;
    }
    return RC_OK;
}

static int rename_durably(const char *from, const char *to, struct err *e)
{
    if (rename(from, to) < 0) {
        return err_set(e, RC_IO, "cannot rename '%s': %s", from, strerror(errno));
    }
    return files_sync_folder(to, e);
}

/* Any output restarts the action's timeout, so a stalled copy prints nothing. */
static void print_progress(const struct rescue *r)
{
    static unsigned long long done;
    static long said_ms;
    virDomainBlockJobInfo info;

    if (monotonic_ms() - said_ms >= PROGRESS_MS &&
        virDomainGetBlockJobInfo(r->dom, r->lost->target, &info, 0) == 1 && info.cur != done) {
        done = info.cur;
        said_ms = monotonic_ms();
        ocf_say("progress: %.2f", (double)info.cur / (double)(info.end + 1));
    }
}

static int wait_until_complete(const struct rescue *r, struct err *e)
{
    unsigned long long available;
    enum job_state state;

    while ((state = query_job(r)) == JOB_COPIES) {
        if (volume_check_space(r->directory, r->margin, &available) == RC_REFUSED) {
            return err_set(e, RC_REFUSED, "the copy was aborted because '%s' is almost full", r->directory);
        }
        if (bounded_cancelled()) {
            return err_set(e, RC_FAILED, "the copy was cancelled");
        }
        print_progress(r);
        ocf_sleep_ms(POLL_MS);
    }
    if (state == JOB_UNKNOWN) {
        return err_set(e, RC_UNREACHABLE, "cannot query the copy: %s", virt_why());
    }
    return state != JOB_GONE ? RC_OK
                             : err_set(e, RC_IO, "a read or write failed, or the block job was aborted");
}

static int switch_to_copy(struct rescue *r, struct err *e)
{
    enum job_state state;

    if (rename_durably(r->partial, r->to, e) != RC_OK) {
        return e->rc;
    }
    (void)virDomainBlockJobAbort(r->dom, r->lost->target, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT);
    (void)err_set(e, RC_FAILED, "cannot switch to '%s': %s", r->to, virt_why());
    state = query_job(r);
    r->may_have_switched = state != JOB_GONE && state != JOB_READY;
    return state == JOB_SWITCHED ? RC_OK : RC_FAILED;
}

/* Deleting the file of a job that cannot be aborted is harmless, because nothing switches to it. */
static void discard_copy(const struct rescue *r)
{
    enum job_state state = query_job(r);

    if (state == JOB_COPIES || state == JOB_READY) {
        (void)abort_job(r, r->to);
    }
    (void)unlink(r->to);
    (void)unlink(r->partial);
}

int rescue_copy_and_switch(struct rescue *r, const struct domain *live, const struct domain_disk *disk,
                           struct err *e)
{
    if (pin_image(r->dom, disk, e) != RC_OK || start_job(r, rescue_find_encryption(live, disk), e) != RC_OK) {
        return e->rc;
    }
    if (rename_durably(r->to, r->partial, e) == RC_OK && wait_until_complete(r, e) == RC_OK &&
        switch_to_copy(r, e) == RC_OK) {
        return RC_OK;
    }
    if (!r->may_have_switched) { /* D3 */
        discard_copy(r);
    }
    return e->rc;
}
