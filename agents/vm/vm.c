#include "vm/vm.h"

#include <libvirt/virterror.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "base/qemu.h"
#include "common/clock.h"
#include "common/err.h"
#include "common/rc.h"
#include "common/units.h"
#include "vm/action.h"
#include "vm/cause.h"
#include "vm/ownership.h"
#include "volume/imagelock.h"
#include "volume/mounts.h"

#define ASK_MS     2000
#define RESTART_MS 40000 /* libvirtd ends within 30 s */
#define LOOK_MS    100
#define HALTED_MS  5000 /* for the end of a QEMU that stands paused */

struct vm vm;

int vm_definition(struct domain *d, struct err *e)
{
    const char *path = ocf_get("config");
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = files_read(path, DOMAIN_XML_MAX, &b, e);
    char what[512];

    (void)snprintf(what, sizeof what, "'%s'", path);
    return rc == RC_OK ? domain_parse((const char *)b.data, b.len, what, d, e) : rc;
}

int vm_configure(void)
{
    struct err e = ERR_INIT;
    int rc = ocf_need("config");

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    rc = vm_definition(&vm.domain, &e);
    if (rc == RC_NOT_FOUND || rc == RC_DENIED) {
        err_hint(&e, "check that the volume with the VM's definition is mounted on this host");
        return ocf_fail_err(OCF_ERR_INSTALLED, &e);
    }
    if (rc != RC_OK) {
        return ocf_fail_err(rc == RC_BAD_INPUT ? OCF_ERR_CONFIGURED : OCF_ERR_GENERIC, &e);
    }
    if (*ocf_get("uuid") && strcasecmp(ocf_get("uuid"), vm.domain.uuid) != 0) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "parameter 'uuid' is %.40s, but the domain XML '%s' has UUID %s; correct one of them",
                        ocf_get("uuid"), ocf_get("config"), vm.domain.uuid);
    }
    vm.domain.host_cache = ocf_bool("host_cache");
    vm.domain.may_share = ocf_bool("shared_disks");
    memcpy(vm.uuid, vm.domain.uuid, sizeof vm.uuid);
    (void)snprintf(vm.name, sizeof vm.name, "%s", vm.domain.name);
    qemu_set_likely_name(vm.name);
    return OCF_SUCCESS;
}

int vm_identify(void)
{
    const char *uuid = ocf_get("uuid");
    int rc;

    if (!*uuid) {
        rc = vm_configure();
        return rc == OCF_ERR_INSTALLED ? OCF_ERR_GENERIC : rc;
    }
    if (!qemu_uuid(uuid, vm.uuid)) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "invalid parameter 'uuid' ('%.40s'): expected 8-4-4-4-12 hexadecimal digits", uuid);
    }
    (void)snprintf(vm.name, sizeof vm.name, "%s", vm.uuid);
    return OCF_SUCCESS;
}

int vm_open(virConnectPtr *conn)
{
    struct err e = ERR_INIT;

    return virt_open(ocf_get("hypervisor"), false, conn, &e) == RC_OK ? OCF_SUCCESS
                                                                      : ocf_fail_err(OCF_ERR_GENERIC, &e);
}

static const char *ask_uri;

static int ask(void)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    AUTO_DOMAIN virDomainPtr dom = NULL;
    int found = virt_open(ask_uri, true, &conn, NULL) == RC_OK ? virt_find(conn, vm.uuid, &dom) : RC_FAILED;

    printf("%s", found < 0 ? virt_why() : virt_state_word(found ? virt_state(dom) : VIRT_ABSENT));
    return found < 0 ? OCF_ERR_GENERIC : OCF_SUCCESS;
}

int vm_ask(const char *uri, long ms, enum virt_state *state, struct err *err)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int code;

    ask_uri = uri;
    *state = VIRT_UNKNOWN;
    code = bounded_ask(ask, ms, &b);
    buf_u8(&b, 0);
    if (code == OCF_SUCCESS && !b.failed) {
        *state = virt_state_from((const char *)b.data);
    } else if (code < 0 || b.failed) {
        (void)err_set(err, RC_UNREACHABLE, "no response within %s", duration_text(ms).text);
    } else {
        (void)err_set(err, RC_UNREACHABLE, "%s", (const char *)b.data);
    }
    return code == OCF_SUCCESS ? RC_OK : RC_UNREACHABLE;
}

int vm_is_gone(virConnectPtr conn)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    int found = virt_find(conn, vm.uuid, &dom);

    return found < 0 ? found : found == 0 && qemu_find(vm.uuid) == 0;
}

void vm_say_gone(virConnectPtr conn)
{
    if (vm_is_gone(conn) == 1) {
        ocf_say("state: %s", virt_state_word(VIRT_ABSENT));
    }
}

enum virt_state vm_state_at(const char *uri)
{
    enum virt_state state;

    (void)vm_ask(uri, ASK_MS, &state, NULL);
    return state;
}

enum virt_state vm_await_state_at(const char *uri)
{
    long left = ocf_left_ms() / 2 - ASK_MS, until = monotonic_ms() + (left < RESTART_MS ? left : RESTART_MS);
    enum virt_state state;

    for (;;) {
        state = vm_state_at(uri);
        if ((state != VIRT_UNKNOWN && state != VIRT_SAVING) || monotonic_ms() >= until ||
            bounded_cancelled()) {
            return state;
        }
        ocf_sleep_ms(LOOK_MS);
    }
}

enum virt_state vm_state_afterwards(void)
{
    return vm_await_state_at(ocf_get("hypervisor"));
}

int vm_load_live(virDomainPtr dom, struct domain *d, struct err *e)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(dom, 0);

    return xml != NULL ? domain_load(xml, strlen(xml), "the running domain's XML", d, e)
                       : err_set(e, RC_FAILED, "cannot get the domain XML from libvirt: %s", virt_why());
}

int vm_parse_live(virDomainPtr dom, struct domain *d, struct err *e)
{
    AUTO_FREE char *xml = virDomainGetXMLDesc(dom, 0);

    return xml != NULL ? domain_parse(xml, strlen(xml), "the running domain's XML", d, e)
                       : err_set(e, RC_FAILED, "cannot read the domain XML: %s", virt_why());
}

int vm_fail(const char *what)
{
    return ocf_fail(OCF_ERR_GENERIC, "cannot %s VM '%s': %s", what, vm.name, virt_why());
}

int vm_refuse_other_starters(virConnectPtr conn)
{
    AUTO_DOMAIN virDomainPtr dom = virDomainLookupByUUIDString(conn, vm.uuid);
    int autostart = 0;

    if (!dom) {
        return virGetLastErrorCode() == VIR_ERR_NO_DOMAIN ? OCF_SUCCESS : vm_fail("query libvirt for");
    }
    if (virDomainGetAutostart(dom, &autostart) < 0) {
        return vm_fail("read the autostart flag of");
    }
    if (autostart) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "VM '%s' has libvirt autostart enabled on this host, so a reboot could start it "
                        "outside the cluster's control; run: virsh autostart --disable %s",
                        vm.name, vm.uuid);
    }
    if (virDomainHasManagedSaveImage(dom, 0) != 0) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "VM '%s' has a libvirt managed save image on this host; a start would restore outdated memory "
            "onto disks that have changed since; run: virsh managedsave-remove %s",
            vm.name, vm.uuid);
    }
    return OCF_SUCCESS;
}

int vm_fail_locked(const char *image)
{
    const char *disk = "a disk";
    char holder[320] = "another host, or a crashed host whose lock the file server still keeps";
    long lease = netmount_lease(image);
    struct qemu q;

    if (lease > 0) {
        (void)snprintf(holder, sizeof holder,
                       "another host, or a crashed host whose locks the NFS server keeps for %s",
                       duration_text(lease * 1000).text);
    }
    if (qemu_with_file(image, &q) == 1 && strcmp(q.uuid, vm.uuid) != 0) {
        (void)snprintf(holder, sizeof holder, "QEMU process %d of VM '%.200s' on this host", (int)q.pid,
                       q.name);
    }
    for (size_t i = 0; i < vm.domain.n_disks; i++) {
        if (strcmp(vm.domain.disks[i].source, image) == 0) {
            disk = vm.domain.disks[i].target;
        }
    }
    ocf_say("conflict: image-lock %s", image);
    return ocf_fail(OCF_ERR_GENERIC,
                    "VM '%s': cannot open %s (%s), because the image is locked by %s; if a fenced host holds "
                    "the lock, it will be released automatically (C7)",
                    vm.name, disk, image, holder);
}

const char *vm_why_start_failed(void)
{
    static char text[2048];
    const char *why = virt_why();
    char last[256];

    /* On a busy host libvirt reads the log before virtlogd has written QEMU's error to it. */
    if (!strstr(why, "closed the monitor") || !cause_read_last_qemu_message(vm.name, last, sizeof last) ||
        strstr(why, last)) {
        return why;
    }
    (void)snprintf(text, sizeof text, "%s: %s", why, last);
    return text;
}

int vm_fail_start(const char *what)
{
    const char *why = virt_why(), *path = strstr(why, "using the image [");
    char image[512] = "";

    if (!strstr(why, "Failed to get ") || !strstr(why, "lock")) {
        return ocf_fail(OCF_ERR_GENERIC, "cannot %s VM '%s': %s", what, vm.name, vm_why_start_failed());
    }
    if (path) {
        path += strlen("using the image [");
        (void)snprintf(image, sizeof image, "%.*s", (int)strcspn(path, "]"), path);
    }
    return vm_fail_locked(image);
}

/* All images that only its guest writes to; ends with the first that fails. */
static int each_image(virDomainPtr dom, int (*look)(const char *image))
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};
    int rc = OCF_SUCCESS;

    (void)vm_parse_live(dom, &live, NULL); /* it has no disks after a failure */
    for (size_t i = 0; i < live.n_disks && rc == OCF_SUCCESS; i++) {
        const struct domain_disk *d = &live.disks[i];

        if (d->writable && !d->shareable && strcmp(d->type, "file") == 0 && *d->source) {
            rc = look(d->source);
        }
    }
    return rc;
}

static int check_unwritten(const char *image)
{
    return imagelock_is_written(image) == 1 ? vm_fail_locked(image) : OCF_SUCCESS;
}

int vm_fail_resume(virDomainPtr dom)
{
    int rc;

    if (strstr(virt_why(), "Failed to get \"") == NULL || strstr(virt_why(), "using the image [") != NULL) {
        return vm_fail_start("resume");
    }
    rc = each_image(dom, check_unwritten); /* QEMU 10 does not name the image whose lock it cannot get */
    return rc != OCF_SUCCESS ? rc : vm_fail_locked("");
}

static int check_exclusive(const char *image)
{
    return imagelock_conflicts(image) ? vm_fail_locked(image) : OCF_SUCCESS;
}

int vm_check_exclusive(virDomainPtr dom)
{
    return each_image(dom, check_exclusive);
}

void vm_take_images(virDomainPtr dom)
{
    CLEANUP(domain_fini) struct domain live = {.n_disks = 0};

    if (vm_parse_live(dom, &live, NULL) == RC_OK) {
        ownership_repair(&live, ownership_get_user(qemu_find(vm.uuid)));
    }
}

int vm_find_before_launch(virConnectPtr conn, virDomainPtr *dom)
{
    int found = virt_find(conn, vm.uuid, dom);

    if (found <= 0 || !virt_is_halted(*dom)) {
        return found;
    }
    ocf_say("note: stopping the VM's old QEMU process on this host; that process was paused when quorum was "
            "lost");
    if (!action_roll_back_launch(*dom)) {
        return found;
    }
    (void)virDomainFree(STEAL(*dom));
    return qemu_wait_end(vm.uuid, HALTED_MS) < 0 ? RC_FAILED : 0;
}
