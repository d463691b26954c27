/* restore.c - the second half of a quick migration (C6, S7): what save.c has left comes up paused. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "disk/image_set.h"
#include "common/rc.h"
#include "disk/disk_keeper.h"
#include "domain/rename.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "vm/firmware.h"
#include "volume/imagelock.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "move/receive.h"
#include "move/save_files.h"
#include "disk/state.h"
#include "vm/tpm.h"
#include "vm/vm.h"

static struct save_files f;

static int refuse(const char *what)
{
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s': its saved state '%s' is not restored (S7): %s; nothing was started; start the "
                    "VM cold instead",
                    vm.name, f.file, what);
}

/* It is this VM's, and of the save that is meant. */
static int check_owner(const struct state *st, struct err *e)
{
    if (strcmp(st->uuid, vm.uuid) != 0) {
        return err_set(e, RC_REFUSED, "it is of another VM, %s", st->uuid);
    }
    if (strcmp(st->tag, f.tag) != 0) {
        return err_set(e, RC_REFUSED, "its tag is '%s', wanted is '%s'", st->tag, f.tag);
    }
    return RC_OK;
}

/* It is whole, and fits the disks as they are: the cheaper first. */
static int check(const struct state *st, struct err *e)
{
    struct hash sum;
    uint64_t bytes;
    int rc = state_check_disks(st, e);

    if (rc == RC_OK) {
        rc = state_checksum(f.file, &bytes, &sum, e);
    }
    if (rc == RC_OK && (bytes != st->bytes || !hash_eq(sum, st->checksum))) {
        rc = err_set(e, RC_CORRUPT, "the file is damaged: its %s differs from the save's",
                     bytes != st->bytes ? "size" : "checksum");
    }
    return rc == RC_OK && bounded_cancelled()
               ? err_set(e, RC_FAILED, "it was cancelled or not done in its time")
               : rc;
}

/*
 * C6: `warm`: its memory was read here while it was saved. What stands here is that state, or what never got
 * all of it and never ran: then it is ended, and the file is there.
 */
static bool has_received(virDomainPtr dom, const struct state *st, int *found)
{
    enum virt_state state = virt_state(dom);

    if (!ocf_bool("warm") || state == VIRT_RUNNING) {
        return false;
    }
    if (st != NULL && state == VIRT_PAUSED && receive_took(st)) {
        return true;
    }
    if (virDomainDestroy(dom) == 0 && qemu_wait_end(vm.uuid, ocf_left_ms() / 2) == 0) {
        *found = 0;
    }
    return false;
}

static int absent(virConnectPtr conn, const struct state *st, bool *received)
{
    virDomainPtr dom;
    int found = vm_find_before_launch(conn, &dom);

    if (found > 0) {
        *received = has_received(dom, st, &found);
        (void)virDomainFree(dom);
    } else if (found == 0 && ocf_bool("warm") && st != NULL) {
        (void)receive_took(st); /* says why not */
    }
    if (found < 0) {
        return vm_fail("ask libvirt about it");
    }
    if (*received) {
        return OCF_SUCCESS;
    }
    tpm_end(vm.uuid); /* that of a launch that was given up */
    if (found > 0 || qemu_find(vm.uuid) != 0) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': cannot restore it: it exists on this host already; stop it first", vm.name);
    }
    return OCF_SUCCESS;
}

/* S8: QEMU itself would not refuse a second one of a VM that was restored and is paused elsewhere. */
static int nobody_writes(const struct state *st)
{
    for (size_t i = 0; i < st->n_disks; i++) {
        if (imagelock_is_written(st->disks[i].path) == 1) {
            return vm_fail_locked(st->disks[i].path);
        }
    }
    return OCF_SUCCESS;
}

/* H1: what the state names is another site's, so the VM begins with its definition here. But libvirt insists
 * on the very words that the CPU had. */
static int begin_with_cpu(const char *saved)
{
    xmlNode *root = xmlDocGetRootElement(vm.domain.tree), *old = xml_child(root, "cpu", true), *cpu;
    struct domain was = {.tree = NULL};
    struct err e = ERR_INIT;
    int rc = domain_load(saved, strlen(saved), "the domain in the saved state", &was, &e);

    cpu = rc == RC_OK ? xml_child(xmlDocGetRootElement(was.tree), "cpu", true) : NULL;
    if (rc == RC_OK && old != NULL) {
        xml_drop(old);
    }
    if (cpu != NULL && xmlAddChild(root, xmlDocCopyNode(cpu, vm.domain.tree, 1)) == NULL) {
        rc = err_set(&e, RC_NO_MEMORY, "out of memory");
    }
    domain_fini(&was);
    rc = rc == RC_OK ? domain_renew(&vm.domain) : rc;
    return rc == RC_OK ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* Its disks have moved since the save: the domain in the state gets their names. *xml is the caller's; NULL:
 * it has them. */
static int renamed(virConnectPtr conn, const struct state *st, char **xml)
{
    struct err e = ERR_INIT;
    char *saved;

    *xml = NULL;
    if (st->n_names == 0 && st->moved_ms == 0) {
        return OCF_SUCCESS;
    }
    saved = virDomainSaveImageGetXMLDesc(conn, f.file, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
    if (saved == NULL) {
        return vm_fail("read the domain in its saved state");
    }
    if (st->moved_ms != 0) {
        int rc = begin_with_cpu(saved);

        free(saved);
        *xml = rc == OCF_SUCCESS ? strdup(vm.domain.xml) : NULL;
        return rc;
    }
    *xml = rename_in_xml(saved, (const char *const *)st->names, st->n_names, &e);
    free(saved);
    return *xml != NULL ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

/* Paused: it is resumed only once "consumed" is committed (C6). */
static int restore_file(virConnectPtr conn, const struct state *st)
{
    char *xml;
    int rc = renamed(conn, st, &xml);

    if (rc == OCF_SUCCESS && virDomainRestoreFlags(conn, f.file, xml, VIR_DOMAIN_SAVE_PAUSED) < 0) {
        rc = vm_fail_start("restore it");
    }
    free(xml);
    return rc;
}

static int restore_in(virConnectPtr conn, const struct state *st, long checksum_ms)
{
    long began = ocf_now_ms();
    enum virt_state state = VIRT_UNKNOWN;
    virDomainPtr dom;
    int rc = vm_lock_disks();

    rc = rc == OCF_SUCCESS ? restore_file(conn, st) : rc;
    if (rc != OCF_SUCCESS) {
        tpm_end(vm.uuid);
        disk_keeper_end(vm.uuid);
        return rc;
    }
    if (virt_find(conn, vm.uuid, &dom) > 0) {
        if (st->moved_ms != 0) {
            virt_mark(dom);
        }
        state = virt_state(dom);
        if (bounded_cancelled() || state != VIRT_PAUSED) {
            (void)virDomainDestroy(dom);
        }
        (void)virDomainFree(dom);
    }
    ocf_say("state: %s", virt_state_word(state));
    if (bounded_cancelled() || state != VIRT_PAUSED) {
        return ocf_fail(OCF_ERR_GENERIC,
                        "VM '%s': the restore %s and was undone; its state file is as it was", vm.name,
                        state != VIRT_PAUSED ? "did not leave it paused" : "was cancelled");
    }
    ocf_say("restored: checksum_ms=%ld restore_ms=%ld", checksum_ms, ocf_now_ms() - began);
    return OCF_SUCCESS;
}

/* H1: it begins with its definition, as at a start, and with the memory that has come. */
static int begin_here(void)
{
    int rc = vm_check_needs();

    if (rc == OCF_SUCCESS && chain_name(&vm.domain) != RC_OK) {
        rc = ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
    }
    return rc == OCF_SUCCESS ? firmware_begin(&vm.domain) : rc;
}

static int bring_firmware(const struct state *st)
{
    struct err e = ERR_INIT;

    if (!*ocf_get("config")) {
        return st->moved_ms != 0 ? refuse("it is from another site, and the VM's definition is not given")
                                 : OCF_SUCCESS;
    }
    if (vm_definition(&vm.domain, &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    return st->moved_ms != 0 ? begin_here() : firmware_restore(&vm.domain);
}

static int do_restore(void)
{
    struct err e = ERR_INIT;
    long began = ocf_now_ms();
    bool received = false;
    virConnectPtr conn;
    struct state st;
    int rc = vm_open_first(&conn), known;

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    state_init(&st);
    known = save_files_read_meta(&f, &st, &e);
    if (known == RC_OK) {
        known = check_owner(&st, &e);
    }
    rc = absent(conn, known == RC_OK ? &st : NULL, &received);
    if (received) {
        ocf_say("state: %s", virt_state_word(VIRT_PAUSED));
        ocf_say("restored: while it was written");
        goto out;
    }
    if (rc == OCF_SUCCESS) {
        rc = vm_refuse_other_starters(conn);
    }
    if (rc == OCF_SUCCESS && (known != RC_OK || check(&st, &e) != RC_OK)) {
        rc = refuse(e.msg);
    }
    if (rc == OCF_SUCCESS) {
        rc = nobody_writes(&st);
    }
    if (rc == OCF_SUCCESS) {
        rc = bring_firmware(&st);
    }
    if (rc == OCF_SUCCESS) {
        rc = restore_in(conn, &st, ocf_now_ms() - began);
    }
out:
    state_fini(&st);
    (void)virConnectClose(conn);
    return rc;
}

int save_restore(void)
{
    int rc = save_files_find(&f);

    return rc == OCF_SUCCESS ? vm_change(do_restore, NULL) : rc;
}
