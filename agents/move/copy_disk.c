#include "move/copy_disk.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/bounded.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "volume/lvm.h"
#include "base/ocf.h"
#include "base/program.h"
#include "disk/image.h"
#include "volume/volume.h"

static struct {
    struct copy_pace *pace;
    uint64_t bytes; /* of the one that is being copied */
} now;

bool copy_disk_is_bare(const char *from, const char *to)
{
    return disk_is_bare(from) || disk_is_bare(to);
}

/* *woken: it was active nowhere here, and is to be so again. */
static int wake(const char *path, bool *woken, struct err *e)
{
    *woken = lvm_volume_is(path) && access(path, F_OK) != 0;
    return *woken ? lvm_volume_activate(path, true, e) : RC_OK;
}

static void rest(const char *path, bool woken)
{
    struct err e = ERR_INIT;

    if (woken && lvm_volume_activate(path, false, &e) != RC_OK) {
        ocf_say("note: '%s' stays active on this host: %s", path, e.msg);
    }
}

/* ---- its size ---- */

/* What a raw copy has no place for. */
static int check_image(const char *path, const char *format, struct err *e)
{
    struct qcow2 q = {0};
    int rc = strcmp(format, "qcow2") == 0 && path[0] == '/' ? qcow2_read(path, &q, e) : RC_OK;

    if (rc == RC_OK && strcmp(format, "qcow2") == 0 && path[0] == '/' && (q.snapshots > 0 || q.encrypted)) {
        (void)err_set(e, RC_REFUSED, "'%s' has %s, which a raw copy would lose", path,
                      q.snapshots > 0 ? "internal snapshots" : "encrypted contents");
        err_hint(e, q.snapshots > 0 ? "delete them first: virsh snapshot-delete" : "decrypt it first");
        return RC_REFUSED;
    }
    return rc;
}

static int ask_size(const char *path, const char *format, uint64_t *bytes, struct err *e)
{
    static const char key[] = "\"virtual-size\": ";
    char url[NET_DISK_SIZE + 8];
    const char *const args[] = {"qemu-img",
                                "info",
                                "--force-share",
                                "--output=json",
                                "-f",
                                format,
                                net_disk_url(path, url) ? url : path,
                                NULL};
    struct buf said = BUF_INIT;
    int rc = program_read(args, &said, e);
    const char *at;

    buf_u8(&said, 0);
    at = rc == RC_OK && !said.failed ? strstr((const char *)said.data, key) : NULL;
    if (rc == RC_OK && (at == NULL || sscanf(at + sizeof key - 1, "%" SCNu64, bytes) != 1)) {
        rc = err_set(e, RC_FAILED, "qemu-img does not say how large '%s' is", path);
    }
    buf_fini(&said);
    return rc;
}

int copy_disk_size(const char *path, const char *format, uint64_t *bytes, struct err *e)
{
    bool woken;
    int rc = wake(path, &woken, e);

    rc = rc == RC_OK ? check_image(path, format, e) : rc;
    rc = rc == RC_OK ? ask_size(path, format, bytes, e) : rc;
    rest(path, woken);
    return rc;
}

/* ---- copying ---- */

/* "    (24.00/100%)" */
static bool heard(const char *said)
{
    struct copy_pace *p = now.pace;
    const char *at = strrchr(said, '(');
    double percent;

    if (at != NULL && sscanf(at, "(%lf/100%%)", &percent) == 1 && p->total > 0) {
        uint64_t done = p->done + (uint64_t)(percent / 100 * (double)now.bytes);

        done = done < p->total ? done : p->total;
        ocf_say("progress: %.2f remaining=%" PRIu64 " total=%" PRIu64, (double)done / (double)p->total,
                p->total - done, p->total);
    }
    return !bounded_cancelled();
}

/* All of it may be data, and a full volume pauses the VMs that write there. */
static int check_room(const char *to, uint64_t bytes, struct err *e)
{
    struct statvfs fs;
    uint64_t room;

    if (disk_is_bare(to) || statvfs(to, &fs) < 0) {
        return RC_OK;
    }
    room = (uint64_t)fs.f_bavail * fs.f_frsize;
    return room >= bytes + VOLUME_RESERVE
               ? RC_OK
               : err_set(e, RC_REFUSED,
                         "the volume of '%s' has %" PRIu64 " MiB free, of which %llu stay for the VMs there, "
                         "and the disk has %" PRIu64 " MiB; make room first",
                         to, room >> 20, VOLUME_RESERVE >> 20, bytes >> 20);
}

static int convert(const char *from, const char *format, const char *to, struct err *e)
{
    char url[NET_DISK_SIZE + 8], rate[32];
    const char *args[24] = {"qemu-img", "convert", "-f", format, "-O", "raw", "-T", "none", "-t", "none"};
    size_t n = 10;
    int rc;

    if (disk_is_bare(to)) {
        args[n++] = "-n"; /* it is there, and what was in it before is written over */
    }
    if (now.pace->limit > 0) {
        (void)snprintf(rate, sizeof rate, "%" PRIu64, now.pace->limit);
        args[n++] = "-r";
        args[n++] = rate;
    }
    args[n++] = net_disk_url(from, url) ? url : from;
    args[n] = to;
    rc = program_ask(args, heard, e);
    return bounded_cancelled() ? err_set(e, RC_FAILED, "it was cancelled") : rc;
}

int copy_disk(struct copy_pace *p, const char *from, const char *format, const char *to, struct err *e)
{
    bool from_woken = false, to_woken = false;
    int rc = wake(from, &from_woken, e);

    now.pace = p;
    rc = rc == RC_OK ? wake(to, &to_woken, e) : rc;
    rc = rc == RC_OK ? copy_disk_size(from, format, &now.bytes, e) : rc;
    rc = rc == RC_OK ? check_room(to, now.bytes, e) : rc;
    rc = rc == RC_OK ? convert(from, format, to, e) : rc;
    if (rc == RC_OK) {
        p->done += now.bytes;
        p->copied += now.bytes;
    }
    rest(from, from_woken);
    rest(to, to_woken);
    return rc;
}
