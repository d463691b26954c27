/* judge_memory.c - checks each host's memory, and other resources that VMs and clusterd need. */
#include "judge.h"

#include <stdlib.h>

#include "common/units.h"
#include "output/output.h"

#define MIB           ((int64_t)1 << 20)
#define GIB           ((int64_t)1 << 30)
#define STATE_LEAST   (GIB / 2) /* minimum free bytes for the journal, snapshots and audit trail */
#define SYNC_MOST_US  100000
#define SWAPPED_MOST  (GIB / 4)
#define AIO_OF_GUEST  1024 /* AIO slots that QEMU reserves per disk thread with io=native */
#define AIO_FEW_TIMES 8

/* Adds a warning if the host has swapped out much memory. Returns true if there is no problem, as do the
 * other per-host checks in this file. */
static bool check_swap_usage(const char *host, struct json_object *facts, struct findings *f)
{
    int64_t used = out_int(facts, "swap") - out_int(facts, "swap_free");

    if (used <= SWAPPED_MOST) {
        return true;
    }
    findings_add(
        f, WARNING, host, "swap",
        "find out which processes use the memory; once enough is free, empty the swap space: swapoff -a",
        "%s of memory is swapped out, which slows down VMs", size_text((uint64_t)used).text);
    return false;
}

static bool check_memory_overcommit(const char *host, struct json_object *facts, struct findings *f)
{
    if (out_int(facts, "overcommit") != 2) {
        return true;
    }
    findings_add(f, WARNING, host, "overcommit",
                 "run sysctl vm.overcommit_memory=0 and make it permanent in /etc/sysctl.d/; the cluster "
                 "does its own memory accounting",
                 "vm.overcommit_memory is 2: the kernel may refuse to start a VM even though memory is free");
    return false;
}

static bool check_free_aio_slots(const char *host, struct json_object *facts, struct findings *f)
{
    int64_t used = out_int(facts, "aio_used"), most = out_int(facts, "aio_max");

    if (most <= 0 || most - used >= (int64_t)AIO_FEW_TIMES * AIO_OF_GUEST) {
        return true;
    }
    findings_add(f, WARNING, host, "disk requests",
                 "run sysctl fs.aio-max-nr=1048576 and make it permanent in /etc/sysctl.d/",
                 "%lld of fs.aio-max-nr=%lld asynchronous I/O slots are in use: more VMs with io='native' "
                 "may fail to start",
                 (long long)used, (long long)most);
    return false;
}

static bool check_journal_free_space(const char *host, struct json_object *facts, struct findings *f)
{
    int64_t space = out_int(facts, "state_free");

    if (out_is_null(facts, "state_free") || space >= STATE_LEAST) {
        return true;
    }
    findings_add(f, FAILED, host, "space", "free up space on the file system that holds /var/lib/clusterd",
                 "only %s is free for the cluster database (journal); if the disk fills up, this host cannot "
                 "take part in cluster decisions",
                 size_text((uint64_t)space).text);
    return false;
}

static bool check_journal_sync_latency(const char *host, struct json_object *facts, struct findings *f)
{
    int64_t us = out_int(facts, "state_sync_us");

    if (us <= SYNC_MOST_US) {
        return true;
    }
    findings_add(f, WARNING, host, "journal's disk",
                 "move /var/lib/clusterd to a faster disk, or reduce the other load on this disk",
                 "a synchronous write to the disk that holds the cluster state takes %lld ms, which delays "
                 "every cluster decision",
                 (long long)us / 1000);
    return false;
}

static bool check_ecc_errors(const char *host, struct json_object *facts, struct findings *f)
{
    int64_t lost = out_int(facts, "uncorrected"), corrected = out_int(facts, "corrected");

    if (lost == 0 && corrected == 0) {
        return true;
    }
    findings_add(f, lost > 0 ? FAILED : WARNING, host, "memory errors",
                 "replace the memory module named in the kernel log (dmesg) or in the BMC's log",
                 "%lld corrected and %lld uncorrected memory errors since boot", (long long)corrected,
                 (long long)lost);
    return false;
}

/* Warns if systemd limits the total memory of all VMs, because the cluster does not know about that limit. */
static bool check_machine_slice_memory_limit(const char *host, struct json_object *facts, struct findings *f)
{
    const char *most = judge_get_text_or_dash(facts, "MemoryMax");

    if (out_is_null(facts, "MemoryMax") || strtoll(most, NULL, 10) <= 0) { /* "infinity" */
        return true;
    }
    findings_add(f, WARNING, host, "limit",
                 "remove the limit (systemctl revert machine.slice); to reserve memory for the host, set "
                 "memory_mib in /etc/clusterd/clusterd.conf instead",
                 "VMs are killed if together they use more than %s (MemoryMax of machine.slice)",
                 size_text((uint64_t)strtoll(most, NULL, 10)).text);
    return false;
}

static bool check_vm_memory_setting_fits_host(const char *host, struct json_object *facts, struct findings *f)
{
    int64_t share = strtoll(judge_get_text_or_dash(facts, "memory_mib"), NULL, 10) * MIB;

    if (share <= out_int(facts, "total")) {
        return true;
    }
    findings_add(
        f, FAILED, host, "memory_mib",
        "lower or remove memory_mib in /etc/clusterd/clusterd.conf, then run: systemctl restart clusterd",
        "/etc/clusterd/clusterd.conf assigns %s to VMs, but the host has only %s",
        size_text((uint64_t)share).text, size_text((uint64_t)out_int(facts, "total")).text);
    return false;
}

static void check_hugepages_across_hosts(const struct inspection *in, struct findings *f)
{
    unsigned with = 0, known = 0;
    const char *without = NULL;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "memory");
        bool has = out_length(out_get(facts, "hugepages")) > 0;

        known += facts != NULL;
        with += has;
        without = facts != NULL && !has ? in->host[i].host : without;
    }
    if (with > 0 && with < known) {
        findings_add(f, WARNING, without, "huge pages",
                     "reserve the same number of huge pages on all hosts: a VM that uses huge pages cannot "
                     "start on a host that has none",
                     "no huge pages are reserved on this host, unlike on other hosts");
    }
}

void judge_memory(const struct inspection *in, struct findings *f)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *host = in->host[i].host;
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "memory");
        bool fine;

        if (facts == NULL) {
            continue;
        }
        fine = check_swap_usage(host, facts, f);
        fine = check_memory_overcommit(host, facts, f) && fine;
        fine = check_free_aio_slots(host, facts, f) && fine;
        fine = check_journal_free_space(host, facts, f) && fine;
        fine = check_journal_sync_latency(host, facts, f) && fine;
        fine = check_ecc_errors(host, facts, f) && fine;
        fine = check_machine_slice_memory_limit(host, facts, f) && fine;
        fine = check_vm_memory_setting_fits_host(host, facts, f) && fine;
        if (fine) {
            findings_add(f, PASSED, host, "memory", NULL, "%s total, %s available",
                         size_text((uint64_t)out_int(facts, "total")).text,
                         size_text((uint64_t)out_int(facts, "available")).text);
        }
    }
    check_hugepages_across_hosts(in, f);
}
