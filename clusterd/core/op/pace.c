#include "core/op/pace.h"

#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/state.h"

#define LANES_UNKNOWN 2           /* migrations to run in parallel while the bandwidth is unknown */
#define MEASURE_EVERY 10          /* measure the link's bandwidth at least once in this many migrations */
#define SMALL_KIB     (16 * 1024) /* a smaller transfer is too short to measure the bandwidth */

static void update_average(uint32_t *average, uint64_t sample)
{
    uint64_t now = sample > UINT32_MAX ? UINT32_MAX : sample;

    *average = (uint32_t)(*average == 0 ? now : (2 * (uint64_t)*average + now) / 3);
}

/* Updates an average bandwidth. A value below half or above twice the average replaces it, because the
 * link has probably changed. */
static void update_bandwidth_average(uint32_t *average, uint64_t sample)
{
    if (sample < *average / 2 || sample / 2 > *average) {
        *average = 0;
    }
    update_average(average, sample);
}

/* Returns a pointer to the digits after "KEY=", or NULL if the key is missing. */
static const char *find_number_after_key(const char *statistics, const char *key)
{
    size_t len = strlen(key);

    for (const char *at = statistics; at != NULL; at = strchr(at, ' '), at = at != NULL ? at + 1 : NULL) {
        if (strncmp(at, key, len) == 0 && at[len] == '=' && at[len + 1] >= '0' && at[len + 1] <= '9') {
            return at + len + 1;
        }
    }
    return NULL;
}

/* Parses a decimal number such as "12.5" into thousandths. NULL gives 0. */
static uint64_t parse_thousandths(const char *text)
{
    uint64_t n = 0, part = 1000;

    for (; text != NULL && *text >= '0' && *text <= '9' && n < UINT64_MAX / 100000; text++) {
        n = n * 10 + (uint64_t)(*text - '0') * 1000;
    }
    if (text != NULL && *text == '.') {
        while (*++text >= '0' && *text <= '9' && part >= 10) {
            part /= 10;
            n += (uint64_t)(*text - '0') * part;
        }
    }
    return n;
}

uint64_t pace_parse_number(const char *statistics, const char *key)
{
    return parse_thousandths(find_number_after_key(statistics, key)) / 1000;
}

/* Returns the agent's "bytes" figure in KiB. */
static uint64_t parse_sent_kib(const struct state *s, const char *statistics)
{
    const char *at = find_number_after_key(statistics, "bytes");
    uint64_t bytes = 0;

    if (LEGACY_BELOW(s, 7)) {
        return pace_parse_number(statistics, "bytes") / 1024; /* truncates values above 1.67 TiB */
    }
    for (; at != NULL && *at >= '0' && *at <= '9' && bytes < UINT64_MAX / 100; at++) {
        bytes = bytes * 10 + (uint64_t)(*at - '0');
    }
    return bytes / 1024;
}

/* Reads a figure in MiB/s, such as "12.5", and returns it in KiB/s. */
static uint64_t parse_rate_kib_s(const char *statistics, const char *key)
{
    uint64_t thousandths = parse_thousandths(find_number_after_key(statistics, key));

    return thousandths < UINT32_MAX ? thousandths * 1024 / 1000 : UINT32_MAX;
}

/* Updates the node's bandwidth statistics. `peak_kib_s` is 0 if the link was not measured because all memory
 * was compressed. */
static void update_bandwidth(struct pace *node_pace, uint64_t kib, uint64_t peak_kib_s, uint64_t rate_kib_s,
                             unsigned other_migrations)
{
    node_pace->unseen = peak_kib_s != 0 ? 0 : node_pace->unseen + 1;
    if (kib < SMALL_KIB) {
        return;
    }
    if (peak_kib_s != 0) {
        update_average(&node_pace->peak_kib_s, peak_kib_s * (other_migrations + 1));
    }
    if (rate_kib_s != 0) {
        update_bandwidth_average(&node_pace->line_kib_s, rate_kib_s * (other_migrations + 1));
    }
    if (rate_kib_s != 0 && other_migrations == 0) {
        update_bandwidth_average(&node_pace->one_kib_s, rate_kib_s);
    }
}

static uint32_t parse_ms(const char *statistics, const char *key)
{
    uint64_t ms = pace_parse_number(statistics, key);

    return ms < FORECAST_NEVER / 8 ? (uint32_t)ms : FORECAST_NEVER / 8;
}

/* Records the times that depend on the size of the VM and not on the link. Subtracts them from *took_ms, and
 * what was sent for empty memory from *kib, so that they do not distort the node's figures. */
static void record_memory_overhead(struct vm_pace *vm, uint64_t memory_mib, const char *statistics,
                                   uint64_t *kib, uint32_t *took_ms)
{
    uint64_t scan_kib = pace_parse_number(statistics, "scan_bytes") / 1024;
    uint64_t rate = parse_rate_kib_s(statistics, "rate_mib_s");

    vm->scan_ms = parse_ms(statistics, "scan_ms");
    vm->exit_ms = memory_mib >= LARGE_VM_MIB ? parse_ms(statistics, "exit_ms") : 0;
    *took_ms = (uint32_t)excess(*took_ms, vm->scan_ms + vm->exit_ms);
    *kib = excess(*kib, scan_kib);
    if (vm->scan_ms != 0 && *kib < MAX(SMALL_KIB, scan_kib / 2)) {
        /* So little data does not measure the link: QEMU's own work has taken the rest of the time too. */
        vm->scan_ms += (uint32_t)MIN(rate != 0 ? *kib * 1000 / rate : 0, *took_ms);
        vm->kib = (uint32_t)*kib + 1; /* 0 would mean that it is not known */
        *kib = 0;
    }
}

void pace_record_migration(const struct state *s, struct pace *node_pace, struct vm_pace *vm,
                           uint64_t memory_mib, const char *statistics, uint32_t took_ms,
                           unsigned other_migrations)
{
    uint64_t kib = parse_sent_kib(s, statistics), rate = parse_rate_kib_s(statistics, "rate_mib_s");
    uint64_t dirty = parse_rate_kib_s(statistics, "dirty_mib_s"),
             still = pace_parse_number(statistics, "downtime_ms");
    uint64_t peak = parse_rate_kib_s(statistics, "line_mib_s"), bandwidth, sent_ms, again;
    bool packed = pace_parse_number(statistics, "packed") != 0;

    if (still != 0) {
        update_average(&vm->still_ms, still);
    }
    if (!LEGACY_BELOW(s, 10) && kib != 0) {
        record_memory_overhead(vm, memory_mib, statistics, &kib, &took_ms);
    }
    if (kib == 0 || rate == 0) {
        return;
    }
    sent_ms = kib * 1000 / rate;
    again = dirty * sent_ms / 1000;
    if (packed) { /* compressed: use the amount that the link could have sent in that time */
        bandwidth = node_pace->line_kib_s != 0 ? node_pace->line_kib_s : peak * (other_migrations + 1);
        kib = bandwidth != 0 ? sent_ms * bandwidth / (other_migrations + 1) / 1000 : kib;
        rate = bandwidth / (other_migrations + 1);
    }
    kib -= again < kib / 2 ? again : kib / 2; /* subtract resent pages, to get the memory size */
    update_average(&vm->kib, kib);
    /* The latest value, not an average. */
    vm->dirty_kib_s = (uint32_t)(dirty < UINT32_MAX ? dirty : UINT32_MAX);
    update_average(&node_pace->kib, kib);
    update_average(&node_pace->dirty_kib_s, dirty);
    update_average(&node_pace->begin_ms, took_ms > sent_ms ? took_ms - sent_ms : 1);
    update_bandwidth(node_pace, kib, peak, rate, other_migrations);
}

void pace_record_aborted_migration(const struct state *s, struct pace *node_pace, const char *statistics,
                                   unsigned other_migrations)
{
    uint64_t kib = parse_sent_kib(s, statistics);

    if (kib != 0 && pace_parse_number(statistics, "packed") == 0) {
        update_bandwidth(node_pace, kib, parse_rate_kib_s(statistics, "line_mib_s"),
                         parse_rate_kib_s(statistics, "rate_mib_s"), other_migrations);
    }
}

/* Saving or restoring such a VM does not measure the storage. */
static bool is_large_and_mostly_empty(const struct state *s, uint64_t data_kib, uint64_t memory_mib)
{
    return !LEGACY_BELOW(s, 10) && memory_mib >= LARGE_VM_MIB && data_kib < memory_mib * 1024 / 4;
}

void pace_record_save(const struct state *s, struct pace *node_pace, struct vm_pace *vm, uint64_t memory_mib,
                      const char *statistics)
{
    uint64_t kib = parse_sent_kib(s, statistics);
    uint64_t ms = pace_parse_number(statistics, "save_ms") + pace_parse_number(statistics, "fsync_ms") +
                  pace_parse_number(statistics, "checksum_ms");
    uint32_t kib_s = node_pace->save_kib_s != 0 ? node_pace->save_kib_s : GUESS_DISK_KIB_S;

    if (kib == 0 || ms == 0) {
        return;
    }
    update_average(&vm->kib, kib);
    if (!is_large_and_mostly_empty(s, kib, memory_mib)) {
        update_average(&node_pace->save_kib_s, kib * 1000 / ms);
    } else if (vm->scan_ms == 0) {
        vm->scan_ms = (uint32_t)excess(parse_ms(statistics, "save_ms"), kib * 1000 / kib_s);
    }
}

void pace_record_restore(const struct state *s, struct pace *node_pace, const struct vm_pace *vm,
                         uint64_t memory_mib, const char *statistics)
{
    uint64_t ms = pace_parse_number(statistics, "checksum_ms") + pace_parse_number(statistics, "restore_ms");

    if (vm->kib != 0 && ms != 0 && !is_large_and_mostly_empty(s, vm->kib, memory_mib)) {
        update_average(&node_pace->restore_kib_s, (uint64_t)vm->kib * 1000 / ms);
    }
}

void pace_get_bandwidth(const struct pace *node_pace, struct exit_capacity *capacity)
{
    capacity->kib_s = node_pace->line_kib_s != 0  ? node_pace->line_kib_s
                      : node_pace->one_kib_s != 0 ? node_pace->one_kib_s
                                                  : GUESS_KIB_S;
    capacity->one_kib_s = node_pace->one_kib_s;
}

uint32_t pace_recent_peak_bandwidth_kib_s(const struct pace *node_pace)
{
    return node_pace->unseen % MEASURE_EVERY == MEASURE_EVERY - 1 ? 0 : node_pace->peak_kib_s;
}

uint32_t pace_best_parallelism(const struct pace *node_pace)
{
    struct leaving_vm typical = {
        .kib = node_pace->kib, .dirty_kib_s = node_pace->dirty_kib_s, .way = WAY_LIVE};
    struct exit_capacity l = {.lanes = 1};

    if (node_pace->line_kib_s == 0) {
        return LANES_UNKNOWN;
    }
    pace_get_bandwidth(node_pace, &l);
    typical.takes_ms[WAY_LIVE] = node_pace->begin_ms;
    return forecast_best_parallelism(&typical, &l);
}
