#include "vm/firmware.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/clock.h"
#include "domain/firmware.h"
#include "vm/action.h"
#include "vm/definition.h"
#include "vm/missing_media.h"
#include "vm/tpm.h"
#include "volume/mounts.h"
#include "volume/volume.h"
#include "volume/volume_id.h"

#define SWTPM_DIR "/var/lib/libvirt/swtpm"
#define LOCK_MS   5000
#define LOCK_POLL 20
#define NEW_TEXT                                                                                             \
    "This VM has not started from this directory yet. Missing firmware files will be created at its next "   \
    "start.\n"

static int fail_with_vm_error(const struct err *e)
{
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s': %s%s%s", vm.name, e->msg, e->hint[0] ? "; " : "", e->hint);
}

/* ---- copying ---- */

/* Finds the TPM state file in dir. Returns false if there is none, or it is empty. */
static bool find_tpm_state(const char *dir, char out[PATH_MAX])
{
    static const char *const names[] = {"tpm2-00.permall", "tpm-00.permall"};
    struct stat st;

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)snprintf(out, PATH_MAX, "%s/%s", dir, names[i]);
        if (stat(out, &st) == 0 && st.st_size > 0) {
            return true;
        }
    }
    return false;
}

/* Finds the VM's TPM state in libvirt's own directory on this host. */
static bool find_libvirt_tpm_state(const struct domain *d, char state_dir[PATH_MAX],
                                   char state_file[PATH_MAX])
{
    static const char *const versions[] = {"tpm2", "tpm1.2"};

    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        (void)snprintf(state_dir, PATH_MAX, SWTPM_DIR "/%s/%s", d->uuid, versions[i]);
        if (find_tpm_state(state_dir, state_file)) {
            return true;
        }
    }
    return false;
}

static bool is_file_newer(const char *path, const char *other_path)
{
    struct stat x, y;

    if (stat(path, &x) < 0 || stat(other_path, &y) < 0) {
        return true; /* b does not exist */
    }
    return x.st_mtim.tv_sec != y.st_mtim.tv_sec ? x.st_mtim.tv_sec > y.st_mtim.tv_sec
                                                : x.st_mtim.tv_nsec > y.st_mtim.tv_nsec;
}

static int copy_uefi_variables(const char *from, const char *to, struct err *e)
{
    int rc = files_copy(from, to, FIRMWARE_FILE_MAX, e);

    if (rc == RC_OK) {
        ocf_say("note: copied the UEFI variables from '%s' to the VM's volume", from);
    }
    return rc;
}

/* Copies the permanent TPM state file `state_file`, which is in the directory `source_dir`, into the
 * directory `target_dir`. Volatile state is skipped, because it is useless after a restart. */
static int copy_tpm_state(const char *source_dir, const char *state_file, const char *target_dir,
                          struct err *e)
{
    char path[PATH_MAX];
    int rc = files_mkdirs(target_dir, 0700, e);

    if (rc == RC_OK &&
        snprintf(path, sizeof path, "%s%s", target_dir, strrchr(state_file, '/')) >= (int)sizeof path) {
        rc = err_set(e, RC_BAD_INPUT, "path '%s' is too long", target_dir);
    }
    rc = rc == RC_OK ? files_copy(state_file, path, FIRMWARE_FILE_MAX, e) : rc;
    if (rc == RC_OK) {
        ocf_say("note: copied the TPM state from '%s' to the VM's volume", source_dir);
    }
    return rc;
}

/* ---- collecting the files of a newly added VM ---- */

/* Gets the VM's firmware directory. Returns false if it has none. */
bool firmware_dir_of(const struct domain *d, char out[FIRMWARE_PATH_SIZE])
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    return firmware_dir_from_path(firmware_variables_path(d), out) ||
           (tpm != NULL && firmware_dir_from_path(tpm->source, out));
}

static void make_directory_searchable(const char *dir)
{
    struct stat st;

    if (stat(dir, &st) == 0 && (st.st_mode & 0777) == 0700) {
        (void)chmod(dir, (st.st_mode & 07777) | 0011);
    }
}

void firmware_repair_dir_permissions(const char *folder)
{
    char parent[PATH_MAX];

    (void)snprintf(parent, sizeof parent, "%s/..", folder);
    make_directory_searchable(parent);
    make_directory_searchable(folder);
}

/* Creates the VM's firmware directory with the marker file `new` in it, which means that the VM has not
 * started from it yet. Renames a temporary directory, so that another host never sees the directory
 * without the marker. */
static int create_firmware_dir(const char *folder, struct err *e)
{
    char own[PATH_MAX], word[PATH_MAX], host[65] = "";
    int rc;

    if (access(folder, F_OK) == 0) {
        return RC_OK;
    }
    (void)gethostname(host, sizeof host - 1);
    (void)snprintf(own, sizeof own, "%s.%s", folder, host);
    (void)snprintf(word, sizeof word, "%.4000s/new", own);
    rc = files_mkdirs(own, 0711, e);
    rc = rc == RC_OK ? files_replace(word, NEW_TEXT, sizeof NEW_TEXT - 1, 0644, e) : rc;
    if (rc == RC_OK && rename(own, folder) < 0 && errno != EEXIST && errno != ENOTEMPTY) {
        rc = err_set(e, RC_IO, "cannot create directory '%s': %s", folder, strerror(errno));
    }
    (void)unlink(word); /* clean up, in case another host created the directory first */
    (void)rmdir(own);
    return rc == RC_OK ? files_sync_folder(folder, e) : rc;
}

/* Locks the marker file `new`, which exists until the VM first starts from this firmware directory. *fd
 * holds the lock, or is -1 if there is no marker. */
static int lock_never_started_marker(const char *folder, int *fd, struct err *e)
{
    long until = monotonic_ms() + LOCK_MS;
    struct flock l = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/new", folder);
    *fd = open(path, O_RDWR | O_CLOEXEC);
    if (*fd < 0) {
        return errno == ENOENT ? RC_OK : err_set(e, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    while (fcntl(*fd, F_OFD_SETLK, &l) < 0) {
        if (monotonic_ms() >= until) {
            (void)close(*fd);
            return err_set(e, RC_BUSY, "'%s' is locked by another host", path);
        }
        ocf_sleep_ms(LOCK_POLL);
    }
    return RC_OK;
}

static int copy_newer_firmware_files(const struct domain *d, const char *uefi_variables_file,
                                     const char *tpm_dir, const char *tpm_state_file, struct err *e)
{
    const struct domain_device *device = firmware_find_emulated_tpm(d);
    char there[PATH_MAX];
    int rc = RC_OK;

    if (uefi_variables_file != NULL && is_file_newer(uefi_variables_file, firmware_variables_path(d))) {
        rc = copy_uefi_variables(uefi_variables_file, firmware_variables_path(d), e);
    }
    if (rc == RC_OK && tpm_dir != NULL &&
        (!find_tpm_state(device->source, there) || is_file_newer(tpm_state_file, there))) {
        rc = copy_tpm_state(tpm_dir, tpm_state_file, device->source, e);
    }
    return rc;
}

/* Returns true if the volume of this firmware directory is mounted here. Otherwise the path would lead to
 * the host's own disk. */
static bool is_firmware_volume_mounted(const char *folder)
{
    char volume[FIRMWARE_PATH_SIZE];

    (void)snprintf(volume, sizeof volume, "%.*s", (int)(strstr(folder, FIRMWARE_FOLDER) - folder), folder);
    return mounts_at(volume) == 1;
}

/* The VM's process and firmware files on this host. */
struct host_firmware {
    int pid; /* QEMU's process ID; 0: none; negative: unknown */
    bool variables, tpm;
    char from[FIRMWARE_PATH_SIZE], dir[PATH_MAX], state[PATH_MAX];
};

static void find_host_firmware(const struct domain *d, struct host_firmware *f)
{
    f->pid = qemu_find(d->uuid);
    firmware_original_nvram_path(d, f->from);
    f->variables = firmware_variables_path(d)[0] != '\0' && access(f->from, R_OK) == 0;
    f->tpm = firmware_find_emulated_tpm(d) != NULL && find_libvirt_tpm_state(d, f->dir, f->state);
}

/* Copies this host's firmware files into the VM's firmware directory, where they are newer. The caller
 * must hold the lock from lock_never_started_marker(). */
static int import_host_firmware(const char *folder, const struct host_firmware *f, struct err *e)
{
    char word[PATH_MAX];

    if (f->pid == 0) {
        return copy_newer_firmware_files(&vm.domain, f->variables ? f->from : NULL, f->tpm ? f->dir : NULL,
                                         f->state, e);
    }
    /* A running VM's files are copied only after it stops. Remove the marker file that allows missing
     * files to be created, so that no other host creates a new TPM meanwhile (D4). */
    (void)snprintf(word, sizeof word, "%s/new", folder);
    return unlink(word) == 0 ? RC_OK : err_set(e, RC_IO, "cannot remove '%s': %s", word, strerror(errno));
}

static int run_import_host_firmware_action(struct action *a)
{
    char folder[FIRMWARE_PATH_SIZE];
    int rc = RC_OK, fd = -1;
    struct host_firmware f;

    if (!firmware_dir_of(&vm.domain, folder)) {
        return OCF_SUCCESS;
    }
    find_host_firmware(&vm.domain, &f);
    if (is_firmware_volume_mounted(folder)) {
        rc = create_firmware_dir(folder, &a->error);
        rc = rc == RC_OK ? lock_never_started_marker(folder, &fd, &a->error) : rc;
    } else if (f.pid != 0 || f.variables || f.tpm) {
        rc = err_set(
            &a->error, RC_NOT_FOUND,
            "cannot copy the VM's %s from this host to '%s', because that volume is not mounted on this host",
            f.tpm ? "TPM state" : "UEFI variables", folder);
    }
    if (rc == RC_OK && fd >= 0) {
        rc = import_host_firmware(folder, &f, &a->error);
        (void)close(fd);
    }
    return rc == RC_OK ? OCF_SUCCESS : fail_with_vm_error(&a->error);
}

/* This action is for a VM that the cluster has never started. If several hosts have its UEFI variables or
 * TPM state, the newest files win. */
const struct action_row action_firmware = {
    .name = "firmware",
    .timeout_s = 60,
    .description = "copies the UEFI variables and TPM state of a new VM from this host to the VM's volume.",
    .needs = NEEDS_DEFINITION | NEEDS_LOCK,
    .run = run_import_host_firmware_action,
};

/* ---- before a start ---- */

static bool has_never_started_marker(const char *folder)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/new", folder);
    return access(path, F_OK) == 0;
}

static int refuse_missing_files(const char *description, const char *path, const char *firmware_dir,
                                struct err *e)
{
    (void)err_set(e, RC_REFUSED, "cannot start the VM because %s are missing from '%s'", description, path);
    err_hint(e,
             "restore them from a backup; or, to accept their loss and create new ones, run: mkdir -p '%s' "
             "&& touch '%s/new'",
             firmware_dir, firmware_dir);
    return RC_REFUSED;
}

/* Refuses a start if the UEFI variables are missing unexpectedly, because libvirt would silently create
 * new ones. */
static int check_uefi_variables_exist(const struct domain *d, struct err *e)
{
    const char *path = firmware_variables_path(d);
    char folder[FIRMWARE_PATH_SIZE];

    if (!firmware_dir_from_path(path, folder) || access(path, F_OK) == 0 ||
        has_never_started_marker(folder)) {
        return RC_OK;
    }
    return refuse_missing_files("its UEFI variables", path, folder, e);
}

static int require_or_create_tpm_state(const struct domain *d, const char *dir, struct err *e)
{
    char folder[FIRMWARE_PATH_SIZE], state[PATH_MAX];

    if (find_tpm_state(dir, state)) {
        return RC_OK;
    }
    if (!firmware_dir_from_path(dir, folder) || !has_never_started_marker(folder)) {
        return refuse_missing_files("its TPM keys", dir, folder, e);
    }
    if (files_mkdirs(dir, 0700, e) != RC_OK || files_sync_folder(dir, e) != RC_OK) {
        return RC_IO;
    }
    return tpm_create_state(d, dir, e);
}

/*
 * Checks that this host has the state of a TPM that libvirt manages, for a VM added before the cluster
 * supported TPMs. libvirt's directory may be host-local, and on another host libvirt would silently create
 * a new TPM.
 */
static int check_libvirt_tpm_state(const struct domain *d, struct err *e)
{
    char dir[PATH_MAX], state[PATH_MAX];

    if (find_libvirt_tpm_state(d, dir, state) || mounts_at(SWTPM_DIR) == 1) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "cannot start the VM because its TPM keys are not on this host (in '%s')",
                  SWTPM_DIR);
    err_hint(e, "start the VM on the host that has its TPM keys. To move the keys to a volume: stop the VM, "
                "remove the VM from the cluster, then add it again");
    return RC_REFUSED;
}

static bool state_file_is_lost(const char *path, const char *file)
{
    char folder[FIRMWARE_PATH_SIZE], whole[PATH_MAX];

    (void)snprintf(whole, sizeof whole, "%s%s", path, file);
    return firmware_dir_from_path(path, folder) && !has_never_started_marker(folder) &&
           volume_lacks_file(ocf_get("volume_dir"), whole);
}

const char *firmware_find_missing_state(const struct domain *d)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    if (state_file_is_lost(firmware_variables_path(d), "")) {
        return firmware_variables_path(d);
    }
    if (tpm != NULL && state_file_is_lost(tpm->source, "/tpm2-00.permall") &&
        state_file_is_lost(tpm->source, "/tpm-00.permall")) {
        return tpm->source;
    }
    return NULL;
}

const char *firmware_why_host_cannot_run_tpm(const struct domain *d)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    if (tpm == NULL) {
        return NULL;
    }
    if (!tpm_is_installed()) {
        return TPM_NOT_INSTALLED;
    }
    if (tpm->source[0] == '\0' && check_libvirt_tpm_state(d, &(struct err)ERR_INIT) != RC_OK) {
        return "the VM's TPM keys are not on the host (in '" SWTPM_DIR "')";
    }
    return NULL;
}

static char started_from[FIRMWARE_PATH_SIZE]; /* the firmware directory of the VM being started, or "" */

/* Keeps an outdated firmware file or directory on the volume as NAME.old, before this host's newer one
 * replaces it. */
static void rename_to_old(const char *path)
{
    char old[PATH_MAX];

    (void)snprintf(old, sizeof old, "%s.old", path);
    (void)rename(path, old);
}

/* Copies host-local firmware files to the VM's volume, and updates d to name the copies (D4). Such files
 * remain if the VM ran here outside the cluster. */
static int copy_host_firmware_to_volume(struct domain *d, struct err *e)
{
    char variables[FIRMWARE_PATH_SIZE], tpm[FIRMWARE_PATH_SIZE], state[PATH_MAX], folder[FIRMWARE_PATH_SIZE];
    const struct domain_device *device = firmware_find_emulated_tpm(d);
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    int rc = RC_OK;

    (void)snprintf(variables, sizeof variables, "%s", firmware_variables_path(d));
    (void)snprintf(tpm, sizeof tpm, "%s", device != NULL ? device->source : "");
    firmware_assign_paths(d, d->name, d->uuid, ocf_get("volume_dir"), false, &said);
    if (said.len > 0) {
        rc = domain_renew(d) != RC_OK ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
        device = firmware_find_emulated_tpm(d);
        rc = rc == RC_OK && firmware_dir_of(d, folder) ? files_mkdirs(folder, 0711, e) : rc;
    }
    if (rc == RC_OK && strcmp(firmware_variables_path(d), variables) != 0) {
        rename_to_old(firmware_variables_path(d));
        rc = copy_uefi_variables(variables, firmware_variables_path(d), e);
    }
    if (rc == RC_OK && device != NULL && strcmp(device->source, tpm) != 0) {
        rename_to_old(device->source);
        rc = find_tpm_state(tpm, state)
                 ? copy_tpm_state(tpm, state, device->source, e)
                 : err_set(e, RC_NOT_FOUND, "the VM's TPM keys are missing from '%s'", tpm);
    }
    return rc;
}

/* Checks that the TPM state exists, and starts swtpm unless libvirt does that. */
static int check_and_start_tpm(const struct domain *d, const struct domain_device *tpm, struct err *e)
{
    int rc;

    if (tpm->source[0] == '\0') {
        return check_libvirt_tpm_state(d, e);
    }
    rc = require_or_create_tpm_state(d, tpm->source, e);
    return rc == RC_OK ? tpm_start(d, tpm->source, false, e) : rc;
}

int firmware_prepare_start(struct domain *d)
{
    const struct domain_device *tpm;
    struct err e = ERR_INIT;
    char socket[TPM_SOCKET_SIZE];
    int rc = copy_host_firmware_to_volume(d, &e);

    rc = rc == RC_OK ? check_uefi_variables_exist(d, &e) : rc;
    tpm = firmware_find_emulated_tpm(d);
    if (firmware_dir_of(d, started_from)) {
        firmware_repair_dir_permissions(started_from);
    }
    rc = rc == RC_OK && tpm != NULL ? check_and_start_tpm(d, tpm, &e) : rc;
    if (rc == RC_OK && tpm != NULL && tpm->source[0] != '\0') {
        tpm_socket_path(d->uuid, socket);
        rc = firmware_use_external_tpm(d, socket) == RC_OK ? RC_OK
                                                           : err_set(&e, RC_NO_MEMORY, "out of memory");
    }
    return rc == RC_OK ? OCF_SUCCESS : fail_with_vm_error(&e);
}

int firmware_prepare_restore(const struct domain *d)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);
    const char *volumes = ocf_get("volume_dir");
    char folder[FIRMWARE_PATH_SIZE];
    struct err e = ERR_INIT;

    if (firmware_dir_of(d, folder)) {
        firmware_repair_dir_permissions(folder);
    }
    if (tpm == NULL || strncmp(tpm->source, volumes, strlen(volumes)) != 0) {
        return OCF_SUCCESS; /* libvirt runs swtpm itself */
    }
    return check_and_start_tpm(d, tpm, &e) == RC_OK ? OCF_SUCCESS : fail_with_vm_error(&e);
}

/* Gets the firmware directory that a running domain's XML names. */
static bool live_firmware_dir(const struct domain *d, char out[FIRMWARE_PATH_SIZE])
{
    char state[FIRMWARE_PATH_SIZE];

    return firmware_dir_from_path(firmware_variables_path(d), out) ||
           (firmware_tpm_state_path(d, state) && firmware_dir_from_path(state, out));
}

int firmware_build_restore_xml(virConnectPtr conn, const char *saved_state_path, char **xml)
{
    char from[FIRMWARE_PATH_SIZE], to[FIRMWARE_PATH_SIZE];
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    AUTO_FREE char *saved = NULL;
    const char *text = *xml;
    struct err e = ERR_INIT;

    if (vm.domain.tree == NULL || !firmware_dir_of(&vm.domain, to)) {
        return OCF_SUCCESS;
    }
    if (text == NULL) {
        saved = virDomainSaveImageGetXMLDesc(conn, saved_state_path, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
        text = saved;
    }
    if (text == NULL) {
        return vm_fail("read the domain XML in the saved state of");
    }
    if (domain_load(text, strlen(text), "the domain XML in the saved state", &d, &e) != RC_OK) {
        return fail_with_vm_error(&e);
    }
    if (!live_firmware_dir(&d, from) || strcmp(from, to) == 0 || !firmware_replace_dir_in_xml(&d, from, to)) {
        return OCF_SUCCESS;
    }
    firmware_enable_synchronous_writes(firmware_variables_path(&vm.domain));
    free(*xml);
    *xml = domain_renew(&d) == RC_OK ? strdup(d.xml) : NULL;
    return *xml != NULL ? OCF_SUCCESS : ocf_fail(OCF_ERR_GENERIC, "VM '%s': out of memory", vm.name);
}

static bool is_host_local_path(const char *path)
{
    const char *volumes = ocf_get("volume_dir");

    return *path != '\0' && strncmp(path, volumes, strlen(volumes)) != 0;
}

bool firmware_is_host_local(const struct domain *d)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(d);

    return is_host_local_path(firmware_variables_path(d)) || (tpm != NULL && is_host_local_path(tpm->source));
}

/* Copies the host-local firmware files, puts their new paths into the VM's last live XML, and reports the
 * updated definition. */
static int copy_firmware_and_report_paths(struct domain *d, struct domain *live, struct err *e)
{
    struct buf said = BUF_INIT;
    int rc = copy_host_firmware_to_volume(d, e);

    if (rc == RC_OK) {
        firmware_assign_paths(live, d->name, d->uuid, ocf_get("volume_dir"), true, &said);
        buf_fini(&said);
        rc = domain_renew(live) == RC_OK ? vm_report_changes_from_xml(live->xml, e)
                                         : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    return rc;
}

void firmware_copy_after_stop(const char *last_live_xml)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    CLEANUP(domain_fini) struct domain was = {.tree = NULL};
    struct err e = ERR_INIT;
    int rc = *ocf_get("config") && last_live_xml != NULL ? vm_definition(&d, &e) : RC_NOT_FOUND;

    if (rc == RC_OK && firmware_is_host_local(&d)) {
        rc = domain_load(last_live_xml, strlen(last_live_xml), "the VM's last domain XML", &was, &e);
        rc = rc == RC_OK ? copy_firmware_and_report_paths(&d, &was, &e) : rc;
        if (rc != RC_OK) {
            ocf_say("note: the VM's firmware state (UEFI variables, TPM) was not copied to shared storage "
                    "and exists only on this host: %s",
                    e.msg);
        }
    }
}

static int prepare_incoming_vm(struct action *a)
{
    char state[FIRMWARE_PATH_SIZE];
    int rc = vm_definition(&vm.domain, &a->error);

    rc = rc == RC_OK ? vm_check_host_stays_up(&a->error) : rc;
    rc = rc == RC_OK ? arrivals_check_vm_volumes_verified(vm.domain.xml, &a->error) : rc; /* D9 */
    if (rc == RC_OK && firmware_undo_external_tpm(&vm.domain)) {
        (void)snprintf(vm.name, sizeof vm.name, "%s", vm.domain.name);
        rc = domain_renew(&vm.domain) == RC_OK ? RC_OK : err_set(&a->error, RC_NO_MEMORY, "out of memory");
        rc = rc == RC_OK && firmware_tpm_state_path(&vm.domain, state)
                 ? tpm_start(&vm.domain, state, true, &a->error)
                 : rc;
    }
    return rc == RC_OK ? OCF_SUCCESS : fail_with_vm_error(&a->error);
}

/* For this action, the parameter `config` is the VM's XML from the migration's source. */
const struct action_row action_expect = {
    .name = "expect",
    .timeout_s = 20,
    .description = "prepares for an incoming live migration and starts the VM's TPM emulator. Fails if this "
                   "node has not yet confirmed that the VM's volumes are the same storage here as on the "
                   "other nodes. Called by the libvirt hook.",
    .run = prepare_incoming_vm,
};

/* QEMU writes the UEFI variables through the page cache, and libvirt has no setting to change that. */
void firmware_enable_synchronous_writes(const char *path)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int flags = 0;

    if (fd >= 0 && ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_SYNC_FL) == 0) {
        flags |= FS_SYNC_FL;
        (void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
    }
}

void firmware_mark_started(void)
{
    char path[PATH_MAX];

    if (started_from[0] != '\0') {
        (void)snprintf(path, sizeof path, "%s/new", started_from);
        /* If a crash brought the marker back, a host's older files could replace the VM's state. */
        if (unlink(path) == 0) {
            (void)files_sync_folder(path, &(struct err)ERR_INIT);
        }
        firmware_enable_synchronous_writes(firmware_variables_path(&vm.domain));
    }
}
