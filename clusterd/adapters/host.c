#include "adapters/host.h"

#include "common/clock.h"
#include "common/rc.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <limits.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Where it is right already nothing is changed: the file system may have turned read-only. */
static int set_mode(const char *path, unsigned mode)
{
    struct stat st;

    return stat(path, &st) == 0 && (st.st_mode & 07777) == mode ? 0 : chmod(path, mode);
}

/* On a frozen file system, mkdir() waits even if the directory exists. */
static bool make_dir_unless_present(const char *path, unsigned mode)
{
    return access(path, F_OK) == 0 || mkdir(path, mode) == 0 || errno == EEXIST;
}

int host_make_dir(const char *path, unsigned mode, struct err *err)
{
    char part[PATH_MAX];

    (void)snprintf(part, sizeof part, "%s", path);
    for (char *slash = strchr(part + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (!make_dir_unless_present(part, 0755)) {
            return err_set(err, RC_IO, "cannot create directory '%s': %s", part, strerror(errno));
        }
        *slash = '/';
    }
    if (!make_dir_unless_present(path, mode) || set_mode(path, mode) < 0) {
        return err_set(err, RC_IO, "cannot create directory '%s': %s", path, strerror(errno));
    }
    return 0;
}

int host_lock(const char *path, struct err *err)
{
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    char text[32] = "";

    if (fd < 0) {
        return err_set(err, RC_IO, "cannot open '%s': %s", path, strerror(errno));
    }
    if (flock(fd, LOCK_EX | LOCK_NB) < 0) {
        ssize_t n = read(fd, text, sizeof text - 1);

        (void)close(fd);
        text[n > 0 ? n : 0] = '\0';
        text[strcspn(text, "\n")] = '\0';
        return err_set(err, RC_REFUSED,
                       "clusterd is already running on this host (process %s holds the lock '%s')",
                       text[0] ? text : "?", path);
    }
    (void)snprintf(text, sizeof text, "%d\n", (int)getpid());
    if (ftruncate(fd, 0) < 0 || write(fd, text, strlen(text)) < 0) {
        return err_set(err, RC_IO, "cannot write '%s': %s", path, strerror(errno));
    }
    return 0; /* fd stays open: the lock is ours until the end */
}

/* The size is the same on all hosts, because a guest reads it only when it boots. */
int host_write_name(const char *dir, const char *name, struct err *err)
{
    g_autofree char *path = g_build_filename(dir, "host-name", NULL);
    g_autofree char *text = g_strdup_printf("%-63.63s\n", name);
    g_autofree char *old = NULL;

    if (g_file_get_contents(path, &old, NULL, NULL) && strcmp(old, text) == 0) {
        return 0;
    }
    if (!g_file_set_contents(path, text, -1, NULL) || set_mode(path, 0644) != 0) {
        return err_set(err, RC_IO, "cannot write '%s': %s", path, strerror(errno));
    }
    return 0;
}

int host_boot_id(char out[40], struct err *err)
{
    static const char path[] = "/proc/sys/kernel/random/boot_id";
    g_autofree char *text = NULL;
    g_autoptr(GError) error = NULL;

    if (!g_file_get_contents(path, &text, NULL, &error)) {
        return err_set(err, RC_IO, "cannot read the boot ID: %s", error->message);
    }
    (void)g_strlcpy(out, g_strchomp(text), 40);
    return 0;
}

/* Larger segments are tables that clusterd does not use, such as those of ICU, which libxml2 links. */
#define LOCKED_DATA_MAX (4u << 20)

static int lock_segments(struct dl_phdr_info *object, size_t size G_GNUC_UNUSED, void *ctx G_GNUC_UNUSED)
{
    for (unsigned i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];

        if (segment->p_type == PT_LOAD &&
            ((segment->p_flags & PF_X) || segment->p_filesz <= LOCKED_DATA_MAX)) {
            /* NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers */
            (void)mlock((const void *)(object->dlpi_addr + segment->p_vaddr), segment->p_filesz);
        }
    }
    return 0;
}

void host_keep_code_in_memory(void)
{
    (void)dl_iterate_phdr(lock_segments, NULL);
}

uint64_t host_random(void)
{
    uint64_t r = 0;

    while (r == 0) {
        if (getrandom(&r, sizeof r, 0) != (ssize_t)sizeof r) {
            abort(); /* without chance there is no identity; the kernel never fails here */
        }
    }
    return r;
}

static uint64_t now_ms(void *ctx)
{
    (void)ctx;
    return (uint64_t)clock_ms(CLOCK_BOOTTIME);
}

static int64_t wall_ms(void *ctx)
{
    (void)ctx;
    return realtime_ms();
}

static unsigned minute(void *ctx)
{
    time_t now = time(NULL);
    struct tm tm;

    (void)ctx;
    return localtime_r(&now, &tm) != NULL ? (unsigned)(tm.tm_hour * 60 + tm.tm_min) : 0;
}

static uint64_t random_number(void *ctx)
{
    (void)ctx;
    return host_random();
}

void host_clock_port(struct clock_port *out)
{
    *out =
        (struct clock_port){.now_ms = now_ms, .wall_ms = wall_ms, .random = random_number, .minute = minute};
}
