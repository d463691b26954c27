#include "kvm.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/kvm.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>

#include "base/bounded.h"
#include "common/buf.h"

#define TRY_MS 9000 /* a busy host takes seconds for it, mostly to begin */

static int fail(const char *what)
{
    printf("%s: %s", what, strerror(errno));
    return 1;
}

#ifdef __x86_64__

#define CODE_AT 0x1000
#define TSS_AT  0xfffbd000

/* A page with `hlt`, which a processor in its first state, real mode, runs. */
static int give_code(int vm, int cpu)
{
    void *page = mmap(NULL, CODE_AT, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct kvm_userspace_memory_region memory = {.guest_phys_addr = CODE_AT, .memory_size = CODE_AT};
    struct kvm_sregs s;
    struct kvm_regs r = {.rip = CODE_AT, .rflags = 2};

    if (page == MAP_FAILED) {
        return -1;
    }
    *(unsigned char *)page = 0xf4;
    memory.userspace_addr = (__u64)(size_t)page;
    /* old Intel processors need a place of their own for real mode; others do not mind */
    (void)ioctl(vm, KVM_SET_TSS_ADDR, TSS_AT);
    if (ioctl(vm, KVM_SET_USER_MEMORY_REGION, &memory) < 0 || ioctl(cpu, KVM_GET_SREGS, &s) < 0) {
        return -1;
    }
    s.cs.base = 0;
    s.cs.selector = 0;
    return ioctl(cpu, KVM_SET_SREGS, &s) < 0 ? -1 : ioctl(cpu, KVM_SET_REGS, &r);
}

static int run(int kvm, int vm, int cpu)
{
    int size = ioctl(kvm, KVM_GET_VCPU_MMAP_SIZE, 0);
    const struct kvm_run *state =
        size > 0 ? mmap(NULL, (size_t)size, PROT_READ | PROT_WRITE, MAP_SHARED, cpu, 0) : MAP_FAILED;

    if (state == MAP_FAILED || give_code(vm, cpu) < 0 || ioctl(cpu, KVM_RUN, 0) < 0) {
        return fail("cannot run a guest");
    }
    if (state->exit_reason != KVM_EXIT_HLT) {
        printf("a guest ends with reason %u, not with its own halt", state->exit_reason);
        return 1;
    }
    return 0;
}

#else

static int run(int kvm, int vm, int cpu)
{
    (void)kvm;
    (void)vm;
    (void)cpu;
    return 0;
}

#endif

static int try(void)
{
    int kvm = open("/dev/kvm", O_RDWR | O_CLOEXEC), vm, cpu;

    if (kvm < 0) {
        return errno == ENOENT ? 2 : fail("cannot open /dev/kvm");
    }
    vm = ioctl(kvm, KVM_CREATE_VM, 0);
    cpu = vm < 0 ? -1 : ioctl(vm, KVM_CREATE_VCPU, 0);
    return cpu < 0 ? fail("cannot create a guest") : run(kvm, vm, cpu);
}

void kvm_try(char *out, size_t size)
{
    struct buf said = BUF_INIT;
    int status = bounded_ask(try, TRY_MS, &said);

    buf_u8(&said, '\0');
    (void)snprintf(out, size, "%s",
                   status == 0   ? "works"
                   : status == 2 ? "absent"
                   : status < 0  ? "hangs"
                                 : (const char *)said.data);
    buf_fini(&said);
}
