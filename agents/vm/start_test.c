/*
 * start_test.c - tests whether this host can start a VM, by starting a canary with the same profile
 * (common/start_profile.h).
 *
 * libvirt destroys the canary when this agent's connection closes. If libvirtd crashes too, or the agent is
 * killed before it has deleted the canary's files, the next of these two actions cleans up.
 */
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/files.h"
#include "common/start_profile.h"
#include "domain/canary.h"
#include "domain/firmware.h"
#include "vm/action.h"
#include "vm/offers.h"
#include "vm/tpm.h"

#define LOCK_NAME     "canary"
#define LOCK_WAIT_MS  10000
#define EXIT_MS       2000
#define CANARY_DIR    TPM_DIR "/canary"
#define TPM_STATE_DIR CANARY_DIR FIRMWARE_TPM

/* The directory is created first and deleted last, so it shows whether anything else can exist. */
static void remove_canary(void)
{
    char socket[TPM_SOCKET_SIZE];

    if (access(CANARY_DIR, F_OK) < 0) {
        return;
    }
    qemu_signal(START_TEST_UUID, SIGKILL);
    if (qemu_wait_end(START_TEST_UUID, EXIT_MS) != 0) {
        return;
    }
    tpm_socket_path(START_TEST_UUID, socket);
    (void)unlink(socket);
    files_remove_directory(TPM_STATE_DIR);
    files_remove_directory(CANARY_DIR);
}

static void remove_logs(void)
{
    (void)unlink("/var/log/libvirt/qemu/" START_TEST_NAME ".log");
    (void)unlink(TPM_LOG_DIR "/" START_TEST_NAME "-swtpm.log");
}

static int start_tpm(struct domain *d, struct err *e)
{
    char socket[TPM_SOCKET_SIZE];

    if (firmware_find_emulated_tpm(d) == NULL) {
        return RC_OK;
    }
    if (!tpm_is_installed()) {
        return err_set(e, RC_NOT_FOUND, TPM_NOT_INSTALLED);
    }
    if (files_mkdirs(TPM_STATE_DIR, 0700, e) != RC_OK || tpm_start(d, TPM_STATE_DIR, false, e) != RC_OK) {
        return RC_FAILED;
    }
    tpm_socket_path(d->uuid, socket);
    return firmware_use_external_tpm(d, socket) == RC_OK ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

static int start_and_stop_canary(struct action *a)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;

    if (files_mkdirs(CANARY_DIR, 0711, &a->error) != RC_OK || start_tpm(&vm.domain, &a->error) != RC_OK) {
        return RC_FAILED;
    }
    dom = virDomainCreateXML(a->conn, vm.domain.xml, VIR_DOMAIN_START_AUTODESTROY);
    if (dom == NULL) {
        return ocf_fail(OCF_ERR_GENERIC, "%s", vm_why_start_failed());
    }
    (void)virDomainDestroy(dom);
    return OCF_SUCCESS;
}

static int test_start(struct action *a)
{
    AUTO_CLOSE int lock = lock_take(ocf_get("lock_dir"), LOCK_NAME, LOCK_WAIT_MS, &a->error);
    int rc;

    if (lock < 0) {
        return RC_FAILED;
    }
    if (canary_from_domain(&vm.domain, START_TEST_NAME, START_TEST_UUID, CANARY_DIR FIRMWARE_VARIABLES) !=
        RC_OK) {
        return err_set(&a->error, RC_NO_MEMORY, "out of memory");
    }
    (void)snprintf(vm.name, sizeof vm.name, START_TEST_NAME);
    remove_canary();
    rc = start_and_stop_canary(a);
    remove_canary();
    if (rc == OCF_SUCCESS) {
        remove_logs();
    }
    return rc;
}

const struct action_row action_test_start = {
    .name = "test-start",
    .timeout_s = 120,
    .description = "starts and stops a small VM without disks or network, which has the same machine type, "
                   "firmware, display and TPM as the VM in parameter 'config'.",
    .needs = NEEDS_DEFINITION | NEEDS_LAUNCHER | NEEDS_LIBVIRT,
    .hangs = "libvirtd",
    .run = test_start,
};

static int report_software(struct action *a)
{
    (void)a;
    if (access(CANARY_DIR, F_OK) == 0) {
        AUTO_CLOSE int lock = lock_take(ocf_get("lock_dir"), LOCK_NAME, 0, NULL);

        if (lock >= 0) {
            remove_canary();
        }
    }
    ocf_say("fingerprint: %s", offers_software_fingerprint());
    return OCF_SUCCESS;
}

const struct action_row action_software = {
    .name = "software",
    .timeout_s = 20,
    .description = "prints a fingerprint that changes with this host's QEMU, libvirt and firmware. Also "
                   "cleans up after an interrupted 'test-start'.",
    .run = report_software,
};
