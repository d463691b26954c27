#include "shell/host/load_counters.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shell/run/agent_output.h"

#define LINE_SIZE 256

void load_counters_fini(struct load_counters *c)
{
    free(c->vm);
    memset(c, 0, sizeof *c);
}

static int compare_counters_by_uuid(const void *a, const void *b)
{
    return strcmp(((const struct vm_counters *)a)->uuid, ((const struct vm_counters *)b)->uuid);
}

static bool parse_vm_line(const char *line, struct vm_counters *v)
{
    return sscanf(line,
                  "vm %39s %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64,
                  v->uuid, &v->pid, &v->cpu_us, &v->ready_us, &v->swap_kib, &v->disk_bytes, &v->network_bytes,
                  &v->throttled_us) == 8;
}

bool load_counters_parse(const char *output, struct load_counters *c)
{
    char text[LINE_SIZE];
    const char *line;
    size_t len;

    *c = (struct load_counters){.vm = malloc(LOAD_VMS_MAX * sizeof *c->vm)};
    while (c->vm != NULL && (line = output_next_line(&output, &len)) != NULL) {
        (void)snprintf(text, sizeof text, "%.*s", (int)(len < LINE_SIZE ? len : LINE_SIZE), line);
        if (c->vms < LOAD_VMS_MAX && parse_vm_line(text, &c->vm[c->vms])) {
            c->vms++;
        } else if (strncmp(text, "full ", 5) == 0) {
            c->is_full = true;
        } else if (sscanf(text, "host %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64, &c->time_us, &c->cpu_us,
                          &c->stall_us, &c->available_kib) == 4) { /* the "host" line comes last */
            qsort(c->vm, c->vms, sizeof *c->vm, compare_counters_by_uuid);
            return true;
        }
    }
    c->time_us = 0;
    return false;
}

static uint32_t clamp_to_u32(double value)
{
    return value < UINT32_MAX ? (uint32_t)value : UINT32_MAX;
}

/* Returns the counter's increase multiplied by `factor`. Returns 0 if the counter has decreased, as it
 * does when a vCPU or network interface is unplugged. */
static uint32_t counter_rate(uint64_t old_count, uint64_t new_count, double factor)
{
    return new_count > old_count ? clamp_to_u32((double)(new_count - old_count) * factor) : 0;
}

/* Returns the rate at which the VM has waited because the host lacked CPUs. */
static uint32_t ready_rate(const struct vm_counters *old, const struct vm_counters *now, double factor)
{
    uint32_t waited = counter_rate(old->ready_us, now->ready_us, factor);
    uint32_t throttled = counter_rate(old->throttled_us, now->throttled_us, factor);

    return waited > throttled ? waited - throttled : 0;
}

bool load_counters_compute_rates(const struct load_counters *before, const struct load_counters *after,
                                 const struct state *s, uint32_t node, struct node_sample *out)
{
    double us, share, kib_s;

    if (before->time_us == 0 || after->time_us <= before->time_us) {
        return false;
    }
    us = (double)(after->time_us - before->time_us);
    share = ONE_CPU / us;
    kib_s = 1e6 / 1024 / us;
    out->cpu = counter_rate(before->cpu_us, after->cpu_us, share);
    out->stall = counter_rate(before->stall_us, after->stall_us, share);
    out->available_mib = clamp_to_u32((double)after->available_kib / 1024);
    out->vms = 0;
    for (unsigned i = 0; i < after->vms; i++) {
        const struct vm_counters *v = &after->vm[i], *old = bsearch(v, before->vm, before->vms, sizeof *v,
                                                                    compare_counters_by_uuid);
        const struct vm *vm = state_vm_by_uuid(s, v->uuid);

        if (old != NULL && old->pid == v->pid && vm != NULL && vm_claim(vm, node) != NULL) {
            out->vm[out->vms++] = (struct vm_sample){
                load_table_key_for_vm(vm),
                {[LOAD_CPU] = counter_rate(old->cpu_us, v->cpu_us, share),
                 [LOAD_READY] = ready_rate(old, v, share),
                 [LOAD_SWAP] = clamp_to_u32((double)v->swap_kib / 1024),
                 [LOAD_DISK] = counter_rate(old->disk_bytes, v->disk_bytes, kib_s),
                 [LOAD_NETWORK] = counter_rate(old->network_bytes, v->network_bytes, kib_s)}};
        }
    }
    return true;
}
