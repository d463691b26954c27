#include "move/memory_data.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/meter.h"
#include "base/qemu.h"
#include "common/cleanup.h"

#define SAMPLES         4096
#define PAGEMAP_PRESENT (UINT64_C(1) << 63)
#define PAGEMAP_SWAPPED (UINT64_C(1) << 62)

struct process {
    FILE *maps;
    int pagemap, memory;
};

static int open_process_file(pid_t pid, const char *name)
{
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    return open(path, O_RDONLY | O_CLOEXEC);
}

/* Reads the address range of the next writable mapping. */
static bool next_writable_mapping(FILE *maps, uint64_t *start, uint64_t *end)
{
    AUTO_FREE char *line = NULL;
    size_t size = 0;

    while (getline(&line, &size, maps) > 0) {
        char *rest;

        *start = strtoull(line, &rest, 16);
        *end = strtoull(rest + 1, &rest, 16);
        if (strncmp(rest, " rw", 3) == 0) {
            return true;
        }
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer does not know AUTO_FREE */
    return false;
}

static bool page_has_data(const struct process *p, uint64_t address)
{
    static const char empty[METER_PAGE_BYTES];
    uint64_t entry = 0, number = address / (uint64_t)sysconf(_SC_PAGESIZE);
    char page[METER_PAGE_BYTES];

    if (pread(p->pagemap, &entry, sizeof entry, (off_t)(number * sizeof entry)) != sizeof entry) {
        return true;
    }
    if ((entry & PAGEMAP_PRESENT) == 0) {
        return (entry & PAGEMAP_SWAPPED) != 0;
    }
    return pread(p->memory, page, sizeof page, (off_t)address) != sizeof page ||
           memcmp(page, empty, sizeof page) != 0;
}

static uint64_t sample_memory(const struct process *p)
{
    uint64_t start, end, total = 0, data = 0, offset = 0, step;

    while (next_writable_mapping(p->maps, &start, &end)) {
        total += end - start;
    }
    /* An odd number of pages, so that the samples do not all hit the same place in aligned blocks. */
    step = ((total / METER_PAGE_BYTES / SAMPLES) | 1) * METER_PAGE_BYTES;
    if (fseek(p->maps, 0, SEEK_SET) != 0) {
        return UINT64_MAX;
    }
    while (next_writable_mapping(p->maps, &start, &end)) {
        for (; offset < end - start; offset += step) {
            data += page_has_data(p, start + offset) ? step : 0;
        }
        offset -= end - start;
    }
    return data;
}

uint64_t memory_data_of_process(pid_t pid)
{
    AUTO_CLOSE int pagemap = open_process_file(pid, "pagemap");
    AUTO_CLOSE int memory = open_process_file(pid, "mem");
    AUTO_FCLOSE FILE *maps = fdopen(open_process_file(pid, "maps"), "r");

    if (pagemap < 0 || memory < 0 || maps == NULL) {
        return UINT64_MAX;
    }
    return sample_memory(&(struct process){maps, pagemap, memory});
}

uint64_t memory_data_of_vm(const char *uuid)
{
    static bool sampled;
    static uint64_t bytes;

    if (!sampled) {
        bytes = memory_data_of_process(qemu_find(uuid));
        sampled = true;
    }
    return bytes;
}
