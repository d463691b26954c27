#include "move/save_limit.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/ocf.h"
#include "base/virt.h"
#include "common/clock.h"
#include "common/memory_time.h"
#include "common/units.h"
#include "move/memory_data.h"
#include "vm/vm.h"

#define SYNC_MS 60000

static char why_aborted[200] = "the save timed out and was aborted";

long save_limit_deadline(virDomainPtr dom)
{
    long left = ocf_left_ms();
    long reserve = SYNC_MS + (long)memory_slowest_ms(virDomainGetMaxMemory(dom) / 1024);

    return monotonic_ms() + left - MIN(reserve, left / 4);
}

static bool can_finish_in_time(void *until, const struct pace *p)
{
    uint64_t need_ms;

    if (p->pass != 1 || p->meter.link_ms < METER_JUDGE_MS) {
        return true;
    }
    need_ms = meter_data_left_ms(&p->meter, memory_data_of_vm(vm.uuid));
    if (monotonic_ms() + (long)need_ms <= *(long *)until) {
        return true;
    }
    (void)snprintf(
        why_aborted, sizeof why_aborted,
        "writing the remaining %s of memory would take %s at %s/s, which exceeds migrate_timeout_ms",
        size_text(meter_data_left(&p->meter, memory_data_of_vm(vm.uuid))).text,
        duration_text((int64_t)need_ms).text, size_text(meter_data_rate(&p->meter)).text);
    return false;
}

enum job_end save_limit_run(virDomainPtr dom, const struct job_driver *driver, int (*save)(void *), void *arg,
                            long until)
{
    const struct job_watch watch = {
        .driver = driver, .until = until, .gets_on = can_finish_in_time, .arg = &until};
    long long remaining;

    return job_run_watched(virt_beside(dom), save, arg, &watch, &remaining);
}

const char *save_limit_why_aborted(void)
{
    return why_aborted;
}
