#include "vm/storage_probe.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/units.h"
#include "domain/needs.h"
#include "vm/action.h"

#define BLOCK_BYTES 4096

/* Bypasses the page cache if the file system allows it. Opening other kinds of files can have effects. */
static void read_first_block(const char *path)
{
    alignas(BLOCK_BYTES) char block[BLOCK_BYTES];
    AUTO_CLOSE int fd = -1;
    struct stat st;

    if (stat(path, &st) < 0 || !(S_ISREG(st.st_mode) || S_ISBLK(st.st_mode))) {
        return;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)fcntl(fd, F_SETFL, O_DIRECT);
        (void)!read(fd, block, sizeof block);
    }
}

/* Runs in a child, and prints each path with a NUL before it accesses the file. */
static int read_files(void)
{
    CLEANUP(domain_needs_fini) struct domain_needs needs = {.n = 0};

    action_close_lock_in_child(); /* this process may become unkillable */
    if (domain_needs(&vm.domain, &needs) != RC_OK) {
        return 0;
    }
    for (size_t i = 0; i < needs.n; i++) {
        const char *path = needs.v[i].name;

        if (path[0] == '/' && needs.v[i].kind != NEED_EMULATOR) {
            (void)!write(STDOUT_FILENO, path, strlen(path) + 1);
            read_first_block(path);
        }
    }
    return 0;
}

int storage_probe_vm_files(void)
{
    /* An NFS server's grace period of 90 s must fit into the default timeout. */
    const long wait_ms = ocf_left_ms() / 8 * 7;
    CLEANUP(buf_fini) struct buf paths = BUF_INIT;
    const char *last;

    if (bounded_ask(read_files, wait_ms, &paths) == 0 || paths.len == 0 || paths.failed) {
        return OCF_SUCCESS;
    }
    last = memrchr(paths.data, '\0', paths.len - 1);
    return ocf_fail(OCF_ERR_GENERIC,
                    "cannot start VM '%s': the storage of '%.*s' did not respond within %s; check it, or "
                    "remove the device from the VM",
                    vm.name, (int)paths.len - 1, last != NULL ? last + 1 : (const char *)paths.data,
                    duration_text(wait_ms).text);
}
