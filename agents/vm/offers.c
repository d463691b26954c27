#include "vm/offers.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "domain/features.h"
#include "vm/cpu.h"

#define GUEST "/capabilities/guest[os_type='hvm']/arch"

struct key {
    struct buf *out;
    const char *name, *suffix;
};

static void put(const char *value, void *ctx)
{
    const struct key *k = ctx;
    char word[OFFER_SIZE];
    int len = snprintf(word, sizeof word, "%s=%s%s ", k->name, value, k->suffix != NULL ? k->suffix : "");

    if (len < OFFER_SIZE && value[0] != '\0' && strpbrk(value, " \n") == NULL) {
        buf_raw(k->out, word, (size_t)len);
    }
}

/* The file's first line; "" if it cannot be read or does not fit. */
static const char *read_line(const char *directory, const char *file, char line[OFFER_SIZE])
{
    char path[PATH_MAX];
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/%s", directory, file);
    f = fopen(path, "re");
    if (f == NULL || fgets(line, OFFER_SIZE, f) == NULL || strchr(line, '\n') == NULL) {
        line[0] = '\0';
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    line[strcspn(line, "\n")] = '\0';
    return line;
}

/* Pages that the kernel may allocate on demand count too. */
static void put_hugepages(const char *root, struct buf *out)
{
    char pattern[PATH_MAX], line[OFFER_SIZE], value[64];
    glob_t pools;

    (void)snprintf(pattern, sizeof pattern, "%s/sys/kernel/mm/hugepages/hugepages-*kB", root);
    if (glob(pattern, 0, NULL, &pools) != 0) {
        return;
    }
    for (size_t i = 0; i < pools.gl_pathc; i++) {
        const char *pool = pools.gl_pathv[i];
        unsigned long pages = strtoul(read_line(pool, "nr_hugepages", line), NULL, 10);

        pages -= strtoul(read_line(pool, "surplus_hugepages", line), NULL, 10); /* part of both others */
        pages += strtoul(read_line(pool, "nr_overcommit_hugepages", line), NULL, 10);
        (void)snprintf(value, sizeof value, "%lu/%lu", strtoul(strrchr(pool, '-') + 1, NULL, 10), pages);
        put(value, &(struct key){out, "hugepages", NULL});
    }
    globfree(&pools);
}

void offers_collect(const char *capabilities, const char *root, struct buf *out)
{
    static const char *const links[] = {EMULATOR_LINKS};
    char line[OFFER_SIZE], path[PATH_MAX];

    cpu_find(capabilities, "/capabilities/host/cpu/arch", put, &(struct key){out, "arch", NULL});
    cpu_find(capabilities, GUEST "[domain/@type='kvm']/@name", put, &(struct key){out, "guest", "/kvm"});
    cpu_find(capabilities, GUEST "[domain/@type='qemu']/@name", put, &(struct key){out, "guest", "/qemu"});
    cpu_find(capabilities, GUEST "[@name=/capabilities/host/cpu/arch]/machine", put,
             &(struct key){out, "machine", NULL});
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        (void)snprintf(path, sizeof path, "%s%s", root, links[i]);
        if (access(path, X_OK) == 0) {
            put(links[i], &(struct key){out, "emulator", NULL});
        }
    }
    put(read_line(root, "sys/devices/system/cpu/online", line), &(struct key){out, "cpus", NULL});
    if (strstr(read_line(root, "sys/fs/cgroup/cgroup.controllers", line), "cpuset") != NULL) {
        put(read_line(root, "sys/devices/system/cpu/possible", line), &(struct key){out, "cpuset", NULL});
    }
    put(read_line(root, "sys/devices/system/node/online", line), &(struct key){out, "numa", NULL});
    put_hugepages(root, out);
}
