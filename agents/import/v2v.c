#include "import/v2v.h"

#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "domain/spec.h"
#include "import/report.h"
#include "import/scratch.h"

#define WINDOWS_DRIVERS "/usr/share/virtio-win"
#define DEADLINE_MS     7200000
#define CHANGES_BYTES   (UINT64_C(1) << 30) /* a new initramfs or drivers, and a generous margin */

struct overlay {
    int fd;
    char path[PATH_MAX];
};

static int64_t started_ms;
static char first_error[256]; /* general advice follows it in virt-v2v's output */

bool v2v_is_needed(const struct package *p)
{
    /* Their default initramfs or kernel has all storage drivers. */
    static const char *const generic[] = {"debian", "ubuntu", "freebsd"};

    if (p->vm.guest == FOREIGN_WINDOWS) {
        return true;
    }
    for (size_t i = 0; i < sizeof generic / sizeof *generic; i++) {
        if (strcasestr(p->vm.os.text, generic[i]) != NULL) {
            return false;
        }
    }
    return p->vm.disk[0].bus != FOREIGN_VIRTIO;
}

static const char *find_program(void)
{
    static const char *const paths[] = {"/usr/bin/virt-v2v-in-place", "/usr/libexec/virt-v2v-in-place"};

    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        if (access(paths[i], X_OK) == 0) {
            return paths[i];
        }
    }
    return NULL;
}

int v2v_check_installed(const struct package *p, struct err *e)
{
    if (find_program() == NULL) {
        (void)err_set(e, RC_NOT_FOUND,
                      "the guest may lack virtio drivers, and virt-v2v is not installed to add them");
        err_hint(e, "apt install virt-v2v nbdkit; or omit --virtio; or use --bus virtio if the guest has the "
                    "drivers");
        return RC_NOT_FOUND;
    }
    /* Without them, virt-v2v only warns, and Windows would not boot. */
    if (p->vm.guest == FOREIGN_WINDOWS && getenv("VIRTIO_WIN") == NULL &&
        access(WINDOWS_DRIVERS, F_OK) != 0) {
        (void)err_set(e, RC_NOT_FOUND, "the virtio drivers for Windows are not in " WINDOWS_DRIVERS);
        err_hint(e, "set VIRTIO_WIN to the path of virtio-win.iso, or omit --virtio");
        return RC_NOT_FOUND;
    }
    return RC_OK;
}

static int create_overlay(const struct untrusted_image *image, struct overlay *out, struct err *e)
{
    int rc;

    out->fd = scratch_create(out->path, e);
    rc = out->fd < 0 ? out->fd : scratch_check_space(out->fd, CHANGES_BYTES, e);
    return rc != RC_OK ? rc
                       : program_run_with_timeout((const char *[]){"qemu-img", "create", "-q", "-f", "qcow2",
                                                                   "-F", image->format, "-b", image->source,
                                                                   out->path, NULL},
                                                  60, e);
}

/* Only paths of our own are written, so nothing needs to be escaped. */
static int write_domain(const struct package *p, const struct overlay *overlays, char path[PATH_MAX],
                        struct err *e)
{
    int fd = scratch_create(path, e);

    if (fd < 0) {
        return fd;
    }
    (void)dprintf(fd,
                  "<domain type='kvm'><name>import</name><memory>1048576</memory><vcpu>1</vcpu>"
                  "<os%s><type arch='x86_64'>hvm</type></os><devices>",
                  p->vm.firmware == FOREIGN_BIOS ? "" : " firmware='efi'");
    for (unsigned i = 0; i < p->vm.disks; i++) {
        char target[SPEC_TARGET_SIZE];

        spec_format_target("scsi", i, target);
        if (p->image[i].source != NULL) {
            (void)dprintf(fd,
                          "<disk type='file' device='disk'><driver name='qemu' type='qcow2'/>"
                          "<source file='%s'/><target dev='%s' bus='scsi'/></disk>",
                          overlays[i].path, target);
        }
    }
    return dprintf(fd, "</devices></domain>\n") > 0
               ? RC_OK
               : err_set(e, RC_IO, "cannot write a temporary file: %s", strerror(errno));
}

static bool on_v2v_output(const char *output)
{
    const char *error = strstr(output, "error: ");

    if (error != NULL && first_error[0] == '\0') {
        error += strlen("error: ");
        (void)snprintf(first_error, sizeof first_error, "%.*s", (int)strcspn(error, "\n"), error);
    }
    report_progress("converting the guest with virt-v2v: running for %s",
                    duration_text(monotonic_ms() - started_ms).text);
    return monotonic_ms() - started_ms < DEADLINE_MS;
}

static int run_v2v(const char *domain_path, struct err *e)
{
    const char *const args[] = {find_program(), "-i", "libvirtxml", "--root", "first", domain_path, NULL};
    int rc;

    /* Otherwise libguestfs would start a domain in this host's libvirt. */
    (void)setenv("LIBGUESTFS_BACKEND", "direct", 0);
    started_ms = monotonic_ms();
    rc = program_run_with_progress(args, on_v2v_output, e);
    if (rc == RC_OK) {
        return RC_OK;
    }
    if (monotonic_ms() - started_ms >= DEADLINE_MS) {
        rc = err_set(e, RC_TIMED_OUT, "virt-v2v has not finished after %s", duration_text(DEADLINE_MS).text);
    } else if (first_error[0] != '\0') {
        (void)err_set(e, rc, "virt-v2v failed: %s", printable(first_error).text);
    }
    err_hint(e, "import the VM without --virtio, and install the drivers in the guest");
    return rc;
}

/* The overlay's header is ours, and names the checked source. */
static int replace_source(struct untrusted_image *image, const struct overlay *overlay, struct err *e)
{
    untrusted_image_fini(image);
    image->format = "qcow2";
    image->source = strdup(overlay->path);
    return image->source != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

int v2v_convert(struct package *p, struct err *e)
{
    static struct overlay overlays[FOREIGN_DISKS_MAX];
    char domain_path[PATH_MAX];
    int rc = RC_OK;

    for (unsigned i = 0; i < p->vm.disks && rc == RC_OK; i++) {
        if (p->image[i].source != NULL) {
            rc = create_overlay(&p->image[i], &overlays[i], e);
            rc = rc != RC_OK ? rc : replace_source(&p->image[i], &overlays[i], e);
        }
    }
    rc = rc != RC_OK ? rc : write_domain(p, overlays, domain_path, e);
    return rc != RC_OK ? rc : run_v2v(domain_path, e);
}
