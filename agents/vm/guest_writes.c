#include "vm/guest_writes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "common/clock.h"
#include "domain/domain.h"
#include "vm/action.h"

#define IDLE_MS     60000 /* an update may compute for a while between its writes */
#define PROC_IO_MAX 4096

struct counter {
    long long bytes; /* negative: not read yet */
    bool answers;    /* the last attempt to read it has succeeded */
};

/* libvirt counts the writes to all kinds of disks. The kernel's count for QEMU omits network disks, but
 * needs no libvirt, and includes disks that libvirt does not know. */
static struct counter by_libvirt = {-1, false}, by_kernel = {-1, false};
static long busy_until_ms;

static long long read_libvirt_count(virDomainPtr dom)
{
    virDomainBlockStatsStruct all;

    return dom != NULL && virDomainBlockStats(dom, "", &all, sizeof all) == 0 ? all.wr_bytes : -1;
}

static long long read_kernel_count(void)
{
    static const char key[] = "\nwrite_bytes: ";
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    const char *line;
    char path[64];
    struct qemu q;

    if (qemu_get(vm.uuid, &q) <= 0) {
        return -1;
    }
    (void)snprintf(path, sizeof path, "/proc/%d/io", (int)q.pid);
    if (files_read(path, PROC_IO_MAX, &text, NULL) != RC_OK) {
        return -1;
    }
    buf_u8(&text, 0);
    line = text.failed ? NULL : strstr((const char *)text.data, key);
    return line != NULL ? strtoll(line + strlen(key), NULL, 10) : -1;
}

static void update_counter(struct counter *c, long long bytes)
{
    c->answers = bytes >= 0;
    if (!c->answers) {
        return;
    }
    if (c->bytes >= 0 && bytes != c->bytes) {
        busy_until_ms = monotonic_ms() + IDLE_MS;
    }
    c->bytes = bytes;
}

void guest_writes_sample(virDomainPtr dom)
{
    update_counter(&by_libvirt, read_libvirt_count(dom));
    update_counter(&by_kernel, read_kernel_count());
}

static bool may_have_network_disk(void)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};

    if (vm_definition(&d, &(struct err)ERR_INIT) != RC_OK) {
        return true;
    }
    for (size_t i = 0; i < d.n_disks; i++) {
        if (d.disks[i].writable && strcmp(d.disks[i].type, "network") == 0) {
            return true;
        }
    }
    return false;
}

bool guest_may_be_writing(virDomainPtr dom)
{
    guest_writes_sample(dom);
    if (monotonic_ms() < busy_until_ms) {
        return true;
    }
    return !by_libvirt.answers && (!by_kernel.answers || may_have_network_disk());
}
