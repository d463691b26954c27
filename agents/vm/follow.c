/* disks: whether a running VM is as its definition says; if not, the definition that it is. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "domain/change.h"
#include "domain/follow.h"
#include "domain/rename.h"
#include "domain/restart.h"
#include "domain/size.h"
#include "base/files.h"
#include "vm/firmware.h"
#include "disk/image.h"
#include "vm/snapshots.h"
#include "vm/action.h"

#define LEFT_SIZE 380 /* of what the cluster keeps of it */
#define CHUNK     900 /* clusterd cuts lines at 1 KiB */

static void say_lines(const struct buf *b)
{
    const char *at = (const char *)b->data, *end = at + b->len;

    while (at < end) {
        const char *nl = memchr(at, '\n', (size_t)(end - at));
        size_t n = (size_t)((nl ? nl : end) - at);

        ocf_say("%.*s", (int)n, at);
        at += n + 1;
    }
}

/* Bytes outside of printable ASCII, and '%', stand as %XX: clusterd passes on no others. */
static void say_xml(const char *xml)
{
    char line[CHUNK + 4];
    size_t len = 0;

    for (; *xml; xml++) {
        unsigned char c = (unsigned char)*xml;

        len += (size_t)snprintf(line + len, sizeof line - len,
                                c < ' ' || c > '~' || c == '%' ? "%%%02X" : "%c", c);
        if (len >= CHUNK || !xml[1]) {
            ocf_say("xml: %s", line);
            len = 0;
        }
    }
}

/* ---- the guest's balloon ---- */

/* The domain that is compared. */
static virDomainPtr compared;

#define FULL_S   300 /* so long after QEMU's start a guest may still have to load its balloon's driver */
#define PAUSE_MS 150

static uint64_t balloon_now(void)
{
    virDomainMemoryStatStruct stats[VIR_DOMAIN_MEMORY_STAT_NR];
    int n = virDomainMemoryStats(compared, stats, VIR_DOMAIN_MEMORY_STAT_NR, 0);

    for (int i = 0; i < n; i++) {
        if (stats[i].tag == VIR_DOMAIN_MEMORY_STAT_ACTUAL_BALLOON) {
            return stats[i].val;
        }
    }
    return 0;
}

/* With all its memory, a guest that has just been started may have to load the balloon's driver first. */
static bool is_too_early(uint64_t kib)
{
    char path[PATH_MAX];
    struct stat st;

    return kib >= virDomainGetMaxMemory(compared) &&
           snprintf(path, sizeof path, "%s/%s.pid", ocf_get("libvirt_run_dir"), vm.name) < PATH_MAX &&
           stat(path, &st) == 0 && time(NULL) < st.st_mtime + FULL_S;
}

/* A balloon that is on its way says nothing yet: libvirt writes the VM's file again when it has arrived. */
static uint64_t balloon_kib(void)
{
    uint64_t now = compared != NULL ? balloon_now() : 0; /* it may have ended */

    if (now == 0 || is_too_early(now)) {
        return 0;
    }
    ocf_sleep_ms(PAUSE_MS);
    return balloon_now() == now ? now : 0;
}

/* ---- what is said ---- */

/* What a place for the VM has to have. */
static void say_needs(const struct domain *d)
{
    struct domain_size size = domain_size(d);

    ocf_say("memory_mib: %" PRIu64, size.memory_mib);
    ocf_say("cpus: %u", size.cpus);
    for (size_t i = 0; i < d->n_devices; i++) {
        const struct domain_device *dev = &d->devices[i];

        if (strcmp(dev->kind, "interface") == 0 &&
            (strcmp(dev->type, "network") == 0 || strcmp(dev->type, "bridge") == 0)) {
            ocf_say("network: %s:%s", dev->type, dev->source);
        }
    }
}

/* What is different in the next definition, for people. */
static void say_left(const struct domain_changes *changes)
{
    char text[LEFT_SIZE];
    size_t len = 0;

    for (unsigned i = 0; i < changes->n && len < sizeof text; i++) {
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "; " : "", changes->v[i].text);
    }
    ocf_say("left: %s", text);
}

static void say_definition(const struct domain *d, const struct buf *images, const char *end)
{
    say_lines(images);
    if (ocf_bool("whole")) {
        say_needs(d);
    }
    say_xml(d->xml);
    ocf_say("%s: %zu bytes", end, strlen(d->xml)); /* that is all: who reads this has the whole */
}

/* An edit waits for the next start, and has followed as well. Where the running VM has all of it, there is
 * nothing to wait for, and the definition becomes as its owner wrote it. */
static void say_both(const struct domain *d, const struct domain *next, const struct follow *f)
{
    static struct domain_changes changes;

    if (next->tree != NULL) {
        domain_compare(d, next, &changes);
    }
    if (next->tree != NULL && changes.n == 0) {
        ocf_say("next_is: done");
        say_definition(next, &f->next_images, "disks");
        return;
    }
    say_definition(d, &f->images, "disks");
    if (next->tree != NULL) {
        say_left(&changes);
        say_definition(next, &f->next_images, "next");
    }
}

static int load_both(struct domain *d, struct domain *next, struct err *e)
{
    const char *path = ocf_get("next");
    struct buf b = BUF_INIT;
    int rc = vm_definition(d, e);

    if (rc == RC_OK && *path && ocf_bool("whole")) {
        rc = files_read(path, DOMAIN_XML_MAX, &b, e);
        rc = rc == RC_OK ? domain_load((const char *)b.data, b.len, "the VM's next definition", next, e) : rc;
        buf_fini(&b);
    }
    return rc;
}

/* Why it needs a restart before it is as its definition d says, and whether it must not move live before. */
static int say_restart(const struct domain *d, const char *live, const struct buf *apart, struct err *e)
{
    static const char given[] = "it was given what only this host has, and its definition has not: ";
    static const char firmware[] =
        "what its firmware keeps (UEFI variables, TPM) is in a folder of this host; a "
        "stop brings it to the VM's volume";
    bool stuck = apart->len > 0;
    struct domain now = {.n_disks = 0};
    struct buf why = BUF_INIT;
    int rc = domain_load(live, strlen(live), "the running domain's XML", &now, e);

    if (apart->len > 0) {
        buf_raw(&why, given, sizeof given - 1);
        buf_raw(&why, apart->data, apart->len);
    }
    if (rc == RC_OK) {
        stuck = domain_needs_restart(d, &now, &why) || stuck;
    }
    if (rc == RC_OK && firmware_is_here(d)) {
        buf_raw(&why, "; ", why.len > 0 ? 2 : 0);
        buf_raw(&why, firmware, sizeof firmware - 1);
    }
    if (rc == RC_OK && why.len > 0) {
        ocf_say("restart: %.*s", (int)why.len, (const char *)why.data);
    }
    if (rc == RC_OK && stuck) {
        ocf_say("stuck_live: 1");
    }
    domain_fini(&now);
    buf_fini(&why);
    return rc;
}

/* live: its XML; taken over. */
static int tell(char *live, struct err *e)
{
    struct follow f = {.whole = ocf_bool("whole"), .balloon_kib = balloon_kib, .same = files_same};
    struct domain d = {.n_disks = 0}, next = {.n_disks = 0};
    int rc;

    if (live == NULL) {
        return err_set(e, RC_FAILED, "cannot read its XML: %s", virt_why());
    }
    rc = load_both(&d, &next, e);
    d.host_cache = ocf_bool("host_cache");
    if (rc == RC_OK) {
        rc = domain_follow(&d, next.tree != NULL ? &next : NULL, live, &f, e);
    }
    if (rc == RC_OK && live != NULL && f.whole) {
        rc = say_restart(&d, live, &f.apart, e);
    }
    if (rc == RC_OK && !f.changed.len) {
        ocf_say("disks: as defined");
    } else if (rc == RC_OK) {
        ocf_say("moved: %.*s", (int)f.changed.len, (const char *)f.changed.data);
        say_both(&d, &next, &f);
    }
    domain_fini(&d);
    domain_fini(&next);
    follow_fini(&f);
    free(live);
    return rc;
}

int vm_tell_changes(virDomainPtr dom, struct err *e)
{
    compared = dom;
    return tell(virDomainGetXMLDesc(dom, 0), e);
}

int vm_tell_moved(const char *live, struct err *e)
{
    compared = NULL;
    return tell(strdup(live), e);
}

void vm_tell_last_changes(virDomainPtr dom)
{
    static bool told;
    struct err e = ERR_INIT;

    if (!told && vm_tell_changes(dom, &e) != RC_OK) {
        ocf_say("note: it is not known whether it was changed while it ran: %s", e.msg);
    }
    told = true;
}

/* ---- of a VM that is off ---- */

/* What lies below a disk's own image stands in its header, unless the definition says it. */
static int add_below(const struct domain *d, struct buf *images)
{
    char path[PATH_MAX], format[32], line[PATH_MAX + 16];
    struct image_below b;
    int rc = RC_OK;

    for (size_t i = 0; i < d->n_disks && rc == RC_OK; i++) {
        bool said = i + 1 < d->n_disks && d->disks[i + 1].below > 0;

        (void)snprintf(path, sizeof path, "%s", said || d->disks[i].below > 0 ? "" : d->disks[i].source);
        (void)snprintf(format, sizeof format, "%s", *d->disks[i].format ? d->disks[i].format : "raw");
        for (int depth = 0; *path == '/' && depth < DOMAIN_DISKS_MAX && rc == RC_OK; depth++) {
            rc = image_read(path, format, &b);
            (void)snprintf(path, sizeof path, "%s", b.backing);
            (void)snprintf(format, sizeof format, "%s", b.format);
            if (rc == RC_OK && *path) {
                buf_raw(images, line, (size_t)snprintf(line, sizeof line, "below: %s\n", path));
            }
        }
    }
    return rc;
}

/* d becomes what it is with the new names. */
static int rename_files(struct domain *d, const char *const *names, size_t n, struct buf *images,
                        struct err *e)
{
    char *xml = rename_disks(d->xml, names, n, e);
    int rc = xml != NULL ? RC_OK : RC_NO_MEMORY;

    domain_fini(d);
    *d = (struct domain){.n_disks = 0};
    rc = rc == RC_OK ? domain_load(xml, strlen(xml), "the VM's definition", d, e) : rc;
    free(xml);
    if (rc == RC_OK) {
        domain_images(d, ocf_bool("whole"), images);
        rc = add_below(d, images) == RC_OK ? RC_OK : err_set(e, RC_IO, "its images cannot be read");
    }
    return rc;
}

int vm_tell_renamed(const char *const *names, size_t n, struct err *e)
{
    struct domain d = {.n_disks = 0}, next = {.n_disks = 0};
    struct follow f = {.whole = ocf_bool("whole")};
    int rc = load_both(&d, &next, e);

    rc = rc == RC_OK ? rename_files(&d, names, n, &f.images, e) : rc;
    rc = rc == RC_OK && next.tree != NULL ? rename_files(&next, names, n, &f.next_images, e) : rc;
    rc = rc == RC_OK ? snapshots_copy(&d, names, n, e) : rc;
    if (rc == RC_OK) {
        ocf_say("moved: %s -> %s%s", names[0], names[1], n > 2 ? ", …" : "");
        say_both(&d, &next, &f);
    }
    domain_fini(&d);
    domain_fini(&next);
    follow_fini(&f);
    return rc;
}

/* ---- the action ---- */

static int disks(struct action *a)
{
    int rc;

    if (a->dom == NULL) {
        return OCF_NOT_RUNNING;
    }
    rc = vm_tell_changes(a->dom, &a->error) == RC_OK ? OCF_SUCCESS : ocf_fail_err(OCF_ERR_GENERIC, &a->error);
    snapshots_tell(a->dom);
    return rc;
}

const struct action_row action_disks = {
    .name = "disks",
    .timeout_s = 10,
    .description = "tells whether a running VM is as config says; if it was changed, as by a snapshot or an "
                   "attached device, the domain XML that it has from now on.",
    .needs = NEEDS_DEFINITION | NEEDS_DOMAIN,
    .hangs = "libvirtd",
    .run = disks,
};
