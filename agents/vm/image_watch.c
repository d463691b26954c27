#include "vm/image_watch.h"

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/ocf.h"
#include "common/cleanup.h"
#include "disk/image_set.h"
#include "vm/images.h"

enum {
    POLL_MS = 100,
    FULL_CHECK_MS = 5000, /* a check that could not read the storage lists too few files */
};

static const char lost_image_cause[] = IMAGE_LOST_REASON "; ";

static struct bounded_child watcher;
/* Null without a watcher, and empty until an image is lost. The agent, the watcher and the action's process
 * share this memory. */
static char *cause;

static bool any_path_has_other_file(const struct image_set *files)
{
    for (size_t i = 0; i < files->n; i++) {
        struct image_file now = files->v[i];

        (void)image_read_inode_and_mtime(&now); /* a missing file has inode 0 */
        if (now.entry.inode != files->v[i].entry.inode) {
            return true;
        }
    }
    return false;
}

static void wait_for_next_check(const struct image_set *checked)
{
    for (int waited_ms = 0; waited_ms < FULL_CHECK_MS; waited_ms += POLL_MS) {
        ocf_sleep_ms(POLL_MS);
        if (any_path_has_other_file(checked)) {
            return;
        }
    }
}

static int watch_in_child(void)
{
    const pid_t agent = getppid();
    struct image_set checked = {};

    ocf_sleep_ms(POLL_MS); /* meanwhile, the agent usually takes the VM's lock and begins to handle SIGTERM */
    while (!images_report_if_lost(&checked)) {
        wait_for_next_check(&checked);
        image_set_fini(&checked);
    }
    image_set_fini(&checked);
    memcpy(cause, lost_image_cause, sizeof lost_image_cause);
    (void)kill(agent, SIGTERM);
    return OCF_SUCCESS;
}

void image_watch_begin(void)
{
    if (!images_are_guarded()) {
        return;
    }
    cause = mmap(nullptr, sizeof lost_image_cause, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (cause == MAP_FAILED || !bounded_begin(&watcher, watch_in_child, 0)) {
        cause = nullptr;
        return;
    }
    ocf_set_reason_prefix(cause);
}

void image_watch_end(int rc)
{
    CLEANUP(buf_fini) struct buf record = BUF_INIT;

    if (cause == nullptr) {
        return;
    }
    (void)bounded_end(&watcher, &record);
    if (*cause == '\0') {
        return;
    }
    if (rc == OCF_SUCCESS) {
        ocf_say(
            "note: a disk image was deleted or replaced too late to cancel the action, so the VM may have "
            "lost data (D11)");
        return;
    }
    ocf_pass_on(&record);
}
