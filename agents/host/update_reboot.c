/* update_reboot.c - finds out whether installed updates need a reboot of this host. */
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "host/update.h"

#define RELEASE_BYTES 128

/* Copies a kernel release without its flavor, such as "-cloud-amd64". The flavor would make 6.12.74+deb13+1
 * sort below 6.12.74+deb13. */
static const char *kernel_version(const char *release, char out[RELEASE_BYTES])
{
    const char *end = strchrnul(release, '-');

    while (*end == '-' && end[1] >= '0' && end[1] <= '9') {
        end = strchrnul(end + 1, '-');
    }
    (void)snprintf(out, RELEASE_BYTES, "%.*s", (int)(end - release), release);
    return out;
}

bool is_newer_kernel(const char *release, const char *than)
{
    char a[RELEASE_BYTES], b[RELEASE_BYTES];

    return strverscmp(kernel_version(release, a), kernel_version(than, b)) > 0;
}

/* /vmlinuz links to the newest installed kernel. */
bool is_reboot_due(const char *running_release)
{
    char to[512];
    ssize_t n = readlink("/vmlinuz", to, sizeof to - 1);
    const char *newest;

    if (access("/run/reboot-required", F_OK) == 0) {
        return true;
    }
    to[n > 0 ? n : 0] = '\0';
    newest = strstr(to, "vmlinuz-");
    return newest != NULL && is_newer_kernel(newest + strlen("vmlinuz-"), running_release);
}

enum reboot_need host_reboot_need(void)
{
    static const char *const ask[] = {"needrestart", "-b", "-r", "l", NULL};
    /* A rebuilt kernel, a newer kernel, newer microcode, and a service that uses replaced files. */
    static const char *const signs[] = {"NEEDRESTART-KSTA: 2", "NEEDRESTART-KSTA: 3", "NEEDRESTART-UCSTA: 2",
                                        "NEEDRESTART-SVC: "};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    struct err ignored = ERR_INIT;
    struct utsname u = {.release = ""};
    const char *report;

    (void)uname(&u);
    if (is_reboot_due(u.release)) {
        return REBOOT_NEEDED;
    }
    (void)program_capture_output(ask, &out, &ignored);
    buf_u8(&out, '\0');
    report = out.failed ? "" : (const char *)out.data;
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        if (strstr(report, signs[i]) != NULL) {
            return REBOOT_NEEDED;
        }
    }
    if (strstr(report, "NEEDRESTART-VER: ") == NULL || strstr(report, "NEEDRESTART-KSTA: 0") != NULL) {
        return REBOOT_UNKNOWN;
    }
    return REBOOT_NOT_NEEDED;
}
