/*
 * restore.c - the target's side of a quick migration (C6, S7). The action `restore` reads the state that
 * save.c has saved, and creates a paused VM from it.
 */
#include <errno.h>
#include <fcntl.h>
#include <libvirt/libvirt-qemu.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "domain/rename.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "volume/imagelock.h"
#include "disk/disk_keeper.h"
#include "disk/image_set.h"
#include "disk/state.h"
#include "vm/action.h"
#include "vm/cpu.h"
#include "vm/firmware.h"
#include "vm/left_images.h"
#include "vm/missing_media.h"
#include "vm/tpm.h"
#include "vm/vm.h"
#include "move/growing.h"
#include "move/receive.h"
#include "move/restore_pipe.h"
#include "move/save_files.h"

static struct save_files f;

static int init_save_file_paths(struct action *a)
{
    (void)a;
    return save_files_init(&f);
}

static int refuse_restore(const char *reason)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot restore VM '%s' from saved state '%s': %s; nothing was started; cold boot the VM "
                    "instead (S7)",
                    vm.name, f.file, reason);
}

/* Tells the cluster if the files themselves are wrong, because every other node would refuse them too. */
static int refuse_saved_state(const struct err *e)
{
    if (e->rc == RC_REFUSED || e->rc == RC_CORRUPT || e->rc == RC_NOT_FOUND) {
        ocf_say("refused: %.340s", e->msg);
    }
    return refuse_restore(e->msg);
}

/* Checks that the state belongs to this VM and to the expected save. */
static int check_state_belongs_to_vm(const struct state *st, struct err *e)
{
    if (strcmp(st->uuid, vm.uuid) != 0) {
        return err_set(e, RC_REFUSED, "the saved state belongs to another VM (UUID %s)", st->uuid);
    }
    if (strcmp(st->tag, f.tag) != 0) {
        return err_set(e, RC_REFUSED,
                       "the saved state is from a different save of this VM (save ID '%s', expected '%s')",
                       st->tag, f.tag);
    }
    return RC_OK;
}

/* ---- the saved memory (S7) ---- */

static struct {
    const struct state *state;
    int file;
    bool is_stream; /* it is verified while QEMU reads it, and not beforehand */
    long checksum_ms;
} m = {.file = -1};

static int report_damage(const char *what, struct err *e)
{
    return err_set(e, RC_CORRUPT,
                   "the saved state is damaged: the file's %s has changed since the VM was saved", what);
}

static int verify_whole_file(struct err *e)
{
    long began = monotonic_ms();
    struct hash sum;
    uint64_t bytes;
    int rc = state_checksum(f.file, &bytes, &sum, e);

    m.checksum_ms = monotonic_ms() - began;
    return rc == RC_OK && !hash_eq(sum, m.state->checksum) ? report_damage("checksum", e) : rc;
}

/* Checks that the disks are unchanged and that the file has the right size. Verifies the checksum too, if
 * libvirt cannot read the file's format from a pipe. */
static int check_saved_state_and_disks(const struct state *st, struct err *e)
{
    uint8_t head[GROWING_BLOCK];
    struct stat file;
    ssize_t n;
    int rc = state_check_disks(st, e);

    if (rc != RC_OK) {
        return rc;
    }
    m.state = st;
    m.file = open(f.file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (m.file < 0 || fstat(m.file, &file) < 0 || (n = pread(m.file, head, sizeof head, 0)) < 0) {
        return err_set(e, errno == ENOENT ? RC_NOT_FOUND : RC_IO, "cannot read '%s': %s", f.file,
                       strerror(errno));
    }
    if ((uint64_t)file.st_size != st->bytes) {
        return report_damage("size", e);
    }
    m.is_stream = growing_save_file_is_stream(head, (size_t)n);
    rc = m.is_stream ? RC_OK : verify_whole_file(e);
    return rc == RC_OK && bounded_cancelled()
               ? err_set(e, RC_FAILED, "the operation was cancelled or timed out")
               : rc;
}

static int read_and_checksum(uint8_t *data, size_t len, struct growing_sum *sum, struct err *e)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = read(m.file, data + done, len - done);

        if (n == 0) {
            return report_damage("size", e);
        }
        if (n < 0 && errno != EINTR) {
            return err_set(e, RC_IO, "cannot read '%s': %s", f.file, strerror(errno));
        }
        done += n > 0 ? (size_t)n : 0;
    }
    growing_checksum_add_data(sum, data, len);
    return RC_OK;
}

/* Passes the file to QEMU, reading it only once. QEMU gets the end only if the checksum is right. */
static int feed_verified_memory(struct err *e)
{
    static uint8_t data[GROWING_HELD + GROWING_CHUNK];
    struct growing_sum *sum = growing_checksum_new();
    uint64_t left = m.state->bytes;
    int rc = sum != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");

    (void)posix_fadvise(m.file, 0, 0, POSIX_FADV_SEQUENTIAL);
    for (; rc == RC_OK && left > GROWING_HELD + GROWING_CHUNK; left -= GROWING_CHUNK) {
        rc = read_and_checksum(data, GROWING_CHUNK, sum, e);
        rc = rc == RC_OK ? restore_pipe_write(data, GROWING_CHUNK, e) : rc;
    }
    rc = rc == RC_OK ? read_and_checksum(data, left, sum, e) : rc;
    if (rc == RC_OK && !hash_eq(growing_checksum_value(sum), m.state->checksum)) {
        rc = report_damage("checksum", e);
    }
    growing_checksum_free(sum);
    return rc == RC_OK ? restore_pipe_write(data, left, e) : rc;
}

/* Restores the VM paused. It is resumed only after the journal records the saved state as consumed (C6). */
static int load_saved_memory(virConnectPtr conn, const char *xml)
{
    struct err e = ERR_INIT;
    bool refused = false;

    if (!m.is_stream) {
        return virDomainRestoreFlags(conn, f.file, xml, VIR_DOMAIN_SAVE_PAUSED) == 0
                   ? OCF_SUCCESS
                   : vm_fail_start("restore");
    }
    if (restore_pipe_run(conn, xml, feed_verified_memory, &refused, &e) == RC_OK) {
        return OCF_SUCCESS;
    }
    if (refused && verify_whole_file(&e) == RC_OK) { /* else QEMU noticed the damage first */
        return vm_fail_start("restore");
    }
    return e.rc == RC_CORRUPT || e.rc == RC_IO
               ? refuse_saved_state(&e)
               : ocf_fail(OCF_ERR_GENERIC, "cannot restore VM '%s': %s; the saved state is unchanged",
                          vm.name, e.msg);
}

/* ---- the domain ---- */

/*
 * Deals with a domain that already exists when `restore` runs. Returns true if it is paused and the action
 * `receive` has loaded state `st` into it (C6). A running domain is left alone. Any other was loaded
 * incompletely and never ran, so it is destroyed and *domain_exists is set to 0; the VM is then restored from
 * the file. Does nothing unless the parameter `warm` is set.
 */
static bool keep_preloaded_vm_or_destroy(virDomainPtr dom, const struct state *st, int *domain_exists)
{
    enum virt_state state = virt_state(dom);

    if (!ocf_bool("warm") || state == VIRT_RUNNING) {
        return false;
    }
    if (st != NULL && state == VIRT_PAUSED && receive_has_loaded_state(st)) {
        return true;
    }
    if (action_roll_back_launch(dom) && qemu_wait_end(vm.uuid, ocf_left_ms() / 2) == 0) {
        *domain_exists = 0;
    }
    return false;
}

static int check_vm_absent_or_preloaded(virConnectPtr conn, const struct state *st, bool *preloaded)
{
    virDomainPtr dom;
    int found = vm_find_before_launch(conn, &dom);

    if (found > 0) {
        *preloaded = keep_preloaded_vm_or_destroy(dom, st, &found);
        (void)virDomainFree(dom);
    } else if (found == 0 && ocf_bool("warm") && st != NULL) {
        (void)receive_has_loaded_state(st); /* prints why `receive` failed */
    }
    if (found < 0) {
        return vm_fail("query libvirt for");
    }
    if (*preloaded) {
        return OCF_SUCCESS;
    }
    tpm_stop_if_unused(vm.uuid); /* an aborted start might have left the TPM emulator running */
    if (found > 0 || qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "cannot restore VM '%s': it already exists on this host; stop it first", vm.name);
    }
    return OCF_SUCCESS;
}

/* Fails if another QEMU has one of the disks open for writing. QEMU itself would allow a second restore of
 * a VM that is restored and paused elsewhere (S8). */
static int check_no_other_disk_writer(const struct state *st)
{
    for (size_t i = 0; i < st->n_disks; i++) {
        if (imagelock_is_written(st->disks[i].path) == 1) {
            return vm_fail_locked(st->disks[i].path);
        }
    }
    return OCF_SUCCESS;
}

/*
 * Makes QEMU lock the images now (S8). QEMU 10 locks the images of a restored VM only when the VM resumes,
 * which for a suspended VM may be days later. If this fails, resuming tries again and reports the error.
 */
static void make_qemu_lock_disk_images(virConnectPtr conn, const struct state *st)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    AUTO_FREE char *answer = NULL;
    bool unlocked = false;

    for (size_t i = 0; i < st->n_disks && !unlocked; i++) {
        unlocked = imagelock_is_written(st->disks[i].path) == 0;
    }
    if (unlocked && virt_find(conn, vm.uuid, &dom) > 0) {
        vm_take_images(dom);
        (void)virDomainQemuMonitorCommand(
            dom, "{\"execute\":\"blockdev-set-active\",\"arguments\":{\"active\":true}}", &answer, 0);
    }
}

/* Copies the saved state's <cpu> element into the VM's local definition. A state from another site is
 * restored with the local definition, because its own XML names that site's files (H1). But libvirt
 * requires the <cpu> to be exactly as saved. */
static int copy_saved_cpu_into_definition(const char *saved_domain_xml)
{
    xmlNode *root = xmlDocGetRootElement(vm.domain.tree), *old = xml_child(root, "cpu", true), *cpu;
    CLEANUP(domain_fini) struct domain was = {.tree = NULL};
    struct err e = ERR_INIT;
    int rc = domain_load(saved_domain_xml, strlen(saved_domain_xml), "the domain XML in the saved state",
                         &was, &e);

    cpu = rc == RC_OK ? xml_child(xmlDocGetRootElement(was.tree), "cpu", true) : NULL;
    if (rc == RC_OK && old != NULL) {
        xml_remove_element(old);
    }
    if (cpu != NULL && xmlAddChild(root, xmlDocCopyNode(cpu, vm.domain.tree, 1)) == NULL) {
        rc = err_set(&e, RC_NO_MEMORY, "out of memory");
    }
    rc = rc == RC_OK ? domain_renew(&vm.domain) : rc;
    return rc == RC_OK ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* Builds the domain XML for the restore if the disks have moved since the save. The caller frees *xml,
 * which is NULL if the saved XML needs no change. */
static int build_restore_xml(virConnectPtr conn, const struct state *st, char **xml)
{
    struct err e = ERR_INIT;
    AUTO_FREE char *saved = NULL;

    *xml = NULL;
    if (st->n_names == 0 && st->moved_ms == 0) {
        return OCF_SUCCESS;
    }
    saved = virDomainSaveImageGetXMLDesc(conn, f.file, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    if (saved == NULL) {
        return vm_fail("read the domain XML in the saved state of");
    }
    if (st->moved_ms != 0) {
        int rc = copy_saved_cpu_into_definition(saved);

        *xml = rc == OCF_SUCCESS ? strdup(vm.domain.xml) : NULL;
        return rc;
    }
    *xml = rename_paths_in_xml(saved, (const char *const *)st->names, st->n_names, &e);
    return *xml != NULL ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* Empties the drives whose images were deleted. *xml is as in build_restore_xml(). */
static int eject_missing_media(virConnectPtr conn, char **xml)
{
    CLEANUP(domain_fini) struct domain saved = {.tree = NULL};
    char ejected[MISSING_MEDIA_SIZE];
    bool any = false;

    for (size_t i = 0; i < vm.domain.n_disks; i++) {
        any = any || missing_media_includes(&vm.domain.disks[i], ocf_get("volume_dir"));
    }
    if (!any) {
        return OCF_SUCCESS;
    }
    if (*xml == NULL) {
        *xml = virDomainSaveImageGetXMLDesc(conn, f.file, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    }
    if (*xml == NULL || domain_load(*xml, strlen(*xml), "the saved state", &saved, NULL) != RC_OK ||
        missing_media_eject(&saved, ocf_get("volume_dir"), ejected) != RC_OK) {
        return vm_fail("read the domain XML in the saved state of");
    }
    if (ejected[0] != '\0') {
        ocf_say("note: the VM is restored with an empty drive, because %s", ejected);
    }
    free(*xml);
    *xml = strdup(saved.xml);
    return *xml != NULL ? OCF_SUCCESS : ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
}

static int restore_vm_from_save_file(virConnectPtr conn, const struct state *st)
{
    char *xml;
    int rc = build_restore_xml(conn, st, &xml);

    if (rc == OCF_SUCCESS) {
        rc = eject_missing_media(conn, &xml);
    }
    rc = rc == OCF_SUCCESS ? firmware_build_restore_xml(conn, f.file, &xml) : rc;
    rc = rc == OCF_SUCCESS ? load_saved_memory(conn, xml) : rc;
    free(xml);
    return rc;
}

static int lock_disks_and_restore_vm(virConnectPtr conn, const struct state *st)
{
    long began = monotonic_ms();
    enum virt_state state = VIRT_UNKNOWN;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    int rc = vm_lock_disks();

    action_record_action_in_lock_file();
    rc = rc == OCF_SUCCESS ? restore_vm_from_save_file(conn, st) : rc;
    if (rc != OCF_SUCCESS) {
        tpm_stop_if_unused(vm.uuid);
        disk_keeper_stop(vm.uuid);
        return rc;
    }
    if (virt_find(conn, vm.uuid, &dom) > 0) {
        if (st->moved_ms != 0) {
            virt_mark(dom);
        }
        state = virt_state(dom);
        if (bounded_cancelled() || state != VIRT_PAUSED) {
            action_roll_back_launch(dom);
        }
    }
    ocf_say("state: %s", virt_state_word(state));
    if (bounded_cancelled() || state != VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': the restore %s and was rolled back; the saved state is unchanged", vm.name,
                        state != VIRT_PAUSED ? "did not leave the VM paused" : "was cancelled");
    }
    ocf_say("restored: checksum_ms=%ld restore_ms=%ld", m.checksum_ms, monotonic_ms() - began);
    return OCF_SUCCESS;
}

/* Prepares the local definition as for a normal start, for a saved state that came from another site (H1). */
static int prepare_local_definition(void)
{
    int rc = vm_check_needs();

    if (rc == OCF_SUCCESS && domain_add_backing_chains(&vm.domain) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
    }
    return rc == OCF_SUCCESS ? firmware_prepare_start(&vm.domain) : rc;
}

/* D19. A restore opens the images that the saved state names. They differ from the definition's if a switch
 * could not be stored before the save. */
static int check_saved_disks_were_not_left(virConnectPtr conn, const struct state *st, struct err *e)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    AUTO_FREE char *saved = NULL;

    if (*ocf_get("config") == '\0' || st->moved_ms != 0) { /* the latter gets the checks of a start */
        return RC_OK;
    }
    if (vm_definition(&d, NULL) != RC_OK || left_images_check(&d, e) == RC_OK) {
        return RC_OK;
    }
    domain_fini(&d);
    saved = virDomainSaveImageGetXMLDesc(conn, f.file, 0);
    if (saved == NULL || domain_load(saved, strlen(saved), "the saved state", &d, NULL) != RC_OK) {
        return e->rc;
    }
    return left_images_check(&d, e);
}

static int prepare_definition_and_firmware(const struct state *st)
{
    struct err e = ERR_INIT;

    if (!*ocf_get("config")) {
        return st->moved_ms != 0
                   ? refuse_restore("the saved state comes from another site, so parameter 'config' "
                                    "(the domain XML) is required")
                   : OCF_SUCCESS;
    }
    if (vm_definition(&vm.domain, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return st->moved_ms != 0 ? prepare_local_definition() : firmware_prepare_restore(&vm.domain);
}

static int run_restore(struct action *a)
{
    struct err e = ERR_INIT;
    bool received = false;
    CLEANUP(state_fini) struct state st = {.n_disks = 0};
    int known = state_read(f.meta, &st, &e), rc;

    if (known == RC_OK) {
        known = check_state_belongs_to_vm(&st, &e);
    }
    rc = check_vm_absent_or_preloaded(a->conn, known == RC_OK ? &st : NULL, &received);
    if (received) {
        make_qemu_lock_disk_images(a->conn, &st);
        ocf_say("state: %s", virt_state_word(VIRT_PAUSED));
        ocf_say("restored: while it was written");
        return rc;
    }
    if (rc == OCF_SUCCESS) {
        rc = vm_refuse_other_starters(a->conn);
    }
    if (rc == OCF_SUCCESS && (known != RC_OK || check_saved_state_and_disks(&st, &e) != RC_OK ||
                              check_saved_disks_were_not_left(a->conn, &st, &e) != RC_OK)) {
        rc = refuse_saved_state(&e);
    }
    if (rc == OCF_SUCCESS && cpu_check_host_has_features(a->conn, ocf_get("cpu_features"), &e) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "cannot restore VM '%s': %s; the saved state is unchanged", vm.name,
                      e.msg);
    }
    if (rc == OCF_SUCCESS) {
        rc = check_no_other_disk_writer(&st);
    }
    if (rc == OCF_SUCCESS) {
        rc = prepare_definition_and_firmware(&st);
    }
    if (rc == OCF_SUCCESS) {
        rc = lock_disks_and_restore_vm(a->conn, &st);
    }
    if (rc == OCF_SUCCESS) {
        make_qemu_lock_disk_images(a->conn, &st);
    }
    return rc;
}

const struct action_row action_restore = {
    .name = "restore",
    .timeout_s = 600,
    .description = "restores the VM from state_file and leaves it paused. Fails if the file's tag does not "
                   "match parameter 'tag', or if the file or a disk has changed since the VM was saved.",
    .needs = NEEDS_UUID | NEEDS_LOCK | NEEDS_LIBVIRT,
    .params = {"state_file", "tag"},
    .prepare = init_save_file_paths,
    .unmet = action_report_launch_not_possible,
    .run = run_restore,
};
