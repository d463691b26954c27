#include "vm/offers.h"

#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/hash.h"
#include "common/hugepages.h"
#include "domain/features.h"
#include "vm/cpu.h"

#define GUEST "/capabilities/guest[os_type='hvm']/arch"
/* XPath filter that excludes a locally built QEMU. libvirt describes the first QEMU in its PATH, and a
 * local build says nothing about the packaged one. */
#define PACKAGED "[not(starts-with(emulator, '/usr/local/'))]"

struct key {
    struct buf *out;
    const char *name, *suffix;
};

static void append_feature(const char *value, void *ctx)
{
    const struct key *k = ctx;
    char word[OFFER_SIZE];
    int len = snprintf(word, sizeof word, "%s=%s%s ", k->name, value, k->suffix != NULL ? k->suffix : "");

    if (len < OFFER_SIZE && value[0] != '\0' && strpbrk(value, " \n") == NULL) {
        buf_raw(k->out, word, (size_t)len);
    }
}

/* Returns the file's first line, or "" if it cannot be read or does not fit. */
static const char *read_first_line(const char *directory, const char *file, char line[OFFER_SIZE])
{
    size_t len = read_start_of_file(directory, file, line, OFFER_SIZE), end = strcspn(line, "\n");

    line[end < len ? end : 0] = '\0';
    return line;
}

/* Whether libvirt runs a hook script other than clusterd's before it starts a VM. */
static bool has_third_party_libvirt_hook(const char *path_prefix)
{
    char pattern[PATH_MAX];
    glob_t hooks;
    bool found = false;

    (void)snprintf(pattern, sizeof pattern, "%s/etc/libvirt/hooks/qemu{,.d/*}", path_prefix);
    if (glob(pattern, GLOB_BRACE, NULL, &hooks) != 0) {
        return false;
    }
    for (size_t i = 0; i < hooks.gl_pathc; i++) {
        const char *hook = hooks.gl_pathv[i];

        found = found || (strcmp(strrchr(hook, '/'), "/clusterd") != 0 && access(hook, X_OK) == 0);
    }
    globfree(&hooks);
    return found;
}

/* Lists the size of each huge page pool, including pages that the kernel is allowed to allocate on demand. */
static void append_hugepage_pool_sizes(const char *path_prefix, struct buf *out)
{
    struct hugepage_pool pools[HUGEPAGE_POOLS_MAX];
    char directory[PATH_MAX], value[64];
    size_t count;

    (void)snprintf(directory, sizeof directory, "%s" HUGEPAGES_DIRECTORY, path_prefix);
    count = hugepages_read_pools(directory, pools);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(value, sizeof value, "%" PRIu64 "/%" PRIu64, pools[i].page_kib,
                       pools[i].reserved + pools[i].on_demand);
        append_feature(value, &(struct key){out, "hugepages", NULL});
    }
}

void offers_collect_host_features(const char *capabilities, const char *path_prefix, struct buf *out)
{
    static const char *const links[] = {EMULATOR_LINKS};
    char line[OFFER_SIZE], path[PATH_MAX];

    cpu_for_each_xpath_match(capabilities, "/capabilities/host/cpu/arch", append_feature,
                             &(struct key){out, "arch", NULL});
    cpu_for_each_xpath_match(capabilities, GUEST "[domain/@type='kvm']/@name", append_feature,
                             &(struct key){out, "guest", "/kvm"});
    cpu_for_each_xpath_match(capabilities, GUEST "[domain/@type='qemu']/@name", append_feature,
                             &(struct key){out, "guest", "/qemu"});
    cpu_for_each_xpath_match(capabilities, GUEST PACKAGED "[@name=/capabilities/host/cpu/arch]/machine",
                             append_feature, &(struct key){out, "machine", NULL});
    cpu_for_each_xpath_match(capabilities, "/capabilities/host/cpu/maxphysaddr/@bits", append_feature,
                             &(struct key){out, "phys-bits", NULL});
    cpu_for_each_xpath_match(capabilities,
                             "/capabilities/host/cpu/counter[@name='tsc'][@scaling='no']/@frequency",
                             append_feature, &(struct key){out, "fixed-tsc", NULL});
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        (void)snprintf(path, sizeof path, "%s%s", path_prefix, links[i]);
        if (access(path, X_OK) == 0) {
            append_feature(links[i], &(struct key){out, "emulator", NULL});
        }
    }
    append_feature(read_first_line(path_prefix, "sys/devices/system/cpu/online", line),
                   &(struct key){out, "cpus", NULL});
    if (strstr(read_first_line(path_prefix, "sys/fs/cgroup/cgroup.controllers", line), "cpuset") != NULL) {
        append_feature(read_first_line(path_prefix, "sys/devices/system/cpu/possible", line),
                       &(struct key){out, "cpuset", NULL});
    }
    append_feature(read_first_line(path_prefix, "sys/devices/system/node/online", line),
                   &(struct key){out, "numa", NULL});
    if (!has_third_party_libvirt_hook(path_prefix)) { /* a hook might allocate huge pages only at the start */
        append_hugepage_pool_sizes(path_prefix, out);
    }
}

#define QEMU_FILES                                                                                           \
    "/usr/bin/qemu-system-*,/usr/libexec/qemu-kvm,/dev/kvm,/usr/share/qemu/firmware/*,/etc/qemu/firmware/*," \
    "/usr/share/libvirt/cpu_map"

static void append_file_versions(const char *pattern, struct buf *facts)
{
    glob_t found;
    struct stat st;

    if (glob(pattern, GLOB_BRACE, NULL, &found) != 0) {
        return;
    }
    for (size_t i = 0; i < found.gl_pathc; i++) {
        if (stat(found.gl_pathv[i], &st) == 0) {
            buf_u64(facts, st.st_ino);
            buf_u64(facts, (uint64_t)st.st_ctime);
        }
    }
    globfree(&found);
}

const char *offers_host_fingerprint(void)
{
    static char fingerprint[33];
    CLEANUP(buf_fini) struct buf facts = BUF_INIT;

    if (fingerprint[0] != '\0') {
        return fingerprint;
    }
    offers_collect_host_features("<capabilities/>", "", &facts);
    append_file_versions("{" QEMU_FILES "}", &facts);
    hash_hex(hash_bytes((struct hash){0, 0}, facts.data, facts.len), fingerprint);
    return fingerprint;
}

const char *offers_software_fingerprint(void)
{
    static char fingerprint[33];
    CLEANUP(buf_fini) struct buf facts = BUF_INIT;

    /* A directory changes when a package replaces a file in it, and a PID file when its daemon restarts. */
    append_file_versions(
        "{" QEMU_FILES ",/usr/lib/*/qemu,/usr/share/{qemu,seabios,OVMF,AAVMF},/usr/bin/swtpm,"
        "/usr/sbin/{libvirtd,virtqemud},/run/{libvirtd,virtqemud}.pid,/etc/libvirt/qemu.conf,"
        "/etc/libvirt/hooks/qemu{,.d/*},/etc/pki/{qemu,libvirt-vnc,libvirt-spice}/*.pem}",
        &facts);
    hash_hex(hash_bytes((struct hash){0, 0}, facts.data, facts.len), fingerprint);
    return fingerprint;
}
