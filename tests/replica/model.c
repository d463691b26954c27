#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/replica/delta/disk.h"
#include "common/rc.h"
#include "model.h"
#include "../unit/shell_command.h"

#define UUID "0b1c2d3e-0001-4a5b-8c6d-7e8f90a1b2c3"
#define XML                                                                                                  \
    "<domain type='kvm'><name>web1</name><uuid>" UUID "</uuid><devices><disk type='file' device='disk'>"     \
    "<source file='/vol/a'/><target dev='vda'/></disk></devices></domain>"

static unsigned chance(struct model *m, unsigned below)
{
    return (unsigned)rand_r(&m->random) % below;
}

void model_begin(struct model *m, unsigned random, uint64_t size)
{
    char top[] = "/dev/shm/store.XXXXXX";

    memset(m, 0, sizeof *m);
    assert_non_null(mkdtemp(top));
    m->random = random;
    (void)snprintf(m->folder, sizeof m->folder, "%s/paris/web1-" UUID, top);
    model_add_disk(m, "vda", size);
}

static void clear_source(struct model_state *s)
{
    for (unsigned i = 0; i < s->disks; i++) {
        free(s->disk[i].data);
    }
}

void model_end(struct model *m)
{
    char command[300];

    clear_source(&m->now);
    for (unsigned i = 0; i < MODEL_POINTS; i++) {
        clear_source(&m->at[i]);
    }
    (void)snprintf(command, sizeof command, "rm -r %.*s", (int)(strstr(m->folder, "/paris/") - m->folder),
                   m->folder);
    assert_int_equal(run_shell_command(command), 0);
}

static struct model_disk *find(const struct model_state *s, const char *name)
{
    for (unsigned i = 0; i < s->disks; i++) {
        if (strcmp(s->disk[i].name, name) == 0) {
            return (struct model_disk *)(uintptr_t)&s->disk[i];
        }
    }
    return NULL;
}

void model_add_disk(struct model *m, const char *name, uint64_t size)
{
    struct model_disk *d = &m->now.disk[m->now.disks++];

    assert_true(m->now.disks <= MODEL_DISKS);
    (void)snprintf(d->name, sizeof d->name, "%s", name);
    d->size = size;
    d->data = calloc(1, size);
}

void model_remove_disk(struct model *m, const char *name)
{
    struct model_disk *d = find(&m->now, name);

    free(d->data);
    *d = m->now.disk[--m->now.disks];
}

void model_resize_disk(struct model *m, const char *name, uint64_t size)
{
    struct model_disk *d = find(&m->now, name);

    d->data = realloc(d->data, size);
    if (size > d->size) {
        memset(d->data + d->size, 0, size - d->size);
    }
    d->size = size;
}

void model_step(struct model *m, unsigned blocks, unsigned minutes)
{
    struct model_state *to = &m->at[++m->point];

    assert_true(m->point < MODEL_POINTS);
    for (; blocks > 0; blocks--) {
        struct model_disk *d = &m->now.disk[chance(m, m->now.disks)];
        uint64_t at = chance(m, (unsigned)(d->size / 512)) * 512ull, len = 512ull * (1 + chance(m, 300));

        len = len < d->size - at ? len : d->size - at;
        memset(d->data + at, chance(m, 4) == 0 ? 0 : (int)chance(m, 256), len);
        d->data[at] = (uint8_t)chance(m, 256);
    }
    m->now.time_ms += minutes * MODEL_MINUTE;
    *to = m->now;
    for (unsigned i = 0; i < to->disks; i++) {
        to->disk[i].data = malloc(to->disk[i].size);
        memcpy(to->disk[i].data, m->now.disk[i].data, to->disk[i].size);
    }
}

/* ---- as a source does ---- */

static bool differs(const struct model_disk *before, const struct model_disk *d, uint64_t at, uint32_t len)
{
    static const uint8_t zeros[DELTA_BLOCK];
    uint32_t had = before == NULL || at >= before->size ? 0
                   : before->size - at < len            ? (uint32_t)(before->size - at)
                                                        : len;

    return memcmp(d->data + at, had > 0 ? before->data + at : zeros, had) != 0 ||
           memcmp(d->data + at + had, zeros, len - had) != 0;
}

static bool sum_differs(const struct block_sum *sums, const struct model_disk *d, uint64_t at, uint32_t len)
{
    struct block_sum sum = compute_block_checksum(d->data + at, len);

    return memcmp(&sum, &sums[at / DELTA_BLOCK], sizeof sum) != 0;
}

static void write_delta(const struct model *m, const char *path, uint64_t base, uint32_t part, uint32_t parts,
                        const struct block_sum *sums)
{
    static struct delta_head h;
    const struct model_state *to = &m->at[m->point], *from = &m->at[base];
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    struct delta_writer *w = NULL;
    uint64_t n = 0;

    h = (struct delta_head){
        .point = m->point, .base = base, .time_ms = to->time_ms, .part = part, .disks = to->disks};
    (void)snprintf(h.xml, sizeof h.xml, "%s", base == 0 ? XML : "");
    for (unsigned i = 0; i < to->disks; i++) {
        (void)snprintf(h.disk[i].name, sizeof h.disk[i].name, "%s", to->disk[i].name);
        h.disk[i].size = to->disk[i].size;
    }
    assert_true(fd >= 0);
    assert_int_equal(delta_open_writer(&w, fd, &h, NULL), RC_OK);
    for (unsigned i = 0; i < to->disks; i++) {
        const struct model_disk *d = &to->disk[i];

        for (uint64_t at = 0; at < d->size; at += DELTA_BLOCK) {
            uint32_t len = d->size - at < DELTA_BLOCK ? (uint32_t)(d->size - at) : DELTA_BLOCK;

            if ((sums != NULL ? sum_differs(sums, d, at, len) : differs(find(from, d->name), d, at, len)) &&
                n++ % parts == part) {
                assert_int_equal(delta_write_block(w, i, at, d->data + at, len, NULL), RC_OK);
            }
        }
    }
    assert_int_equal(delta_finish_writer(w, part + 1 == parts, NULL), RC_OK);
    assert_int_equal(close(fd), 0);
}

void model_write(const struct model *m, const char *path, uint64_t base, uint32_t part, uint32_t parts)
{
    write_delta(m, path, base, part, parts, NULL);
}

static uint64_t size_of(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    off_t size = lseek(fd, 0, SEEK_END);

    assert_true(fd >= 0 && close(fd) == 0);
    return (uint64_t)size;
}

static void copy(const char *from, const char *to, uint64_t at, uint64_t bytes)
{
    int in = open(from, O_RDONLY | O_CLOEXEC),
        out = open(to, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    char data[4096];
    ssize_t n = 1;

    assert_true(in >= 0 && out >= 0);
    for (; bytes > 0 && n > 0; bytes -= (uint64_t)n, at += (uint64_t)n) {
        n = pread(in, data, bytes < sizeof data ? bytes : sizeof data, (off_t)at);
        assert_int_equal(write(out, data, (size_t)n), n);
    }
    assert_int_equal(close(in) | close(out), 0);
}

static int send_file(const struct model *m, struct store *s, const char *spool, uint64_t base, uint32_t part,
                     bool cut, struct err *e)
{
    char path[STORE_PATH];
    uint64_t at, bytes;
    int rc;

    bytes = size_of(spool);
    rc = store_prepare_delta_upload(s, m->point, base, part, bytes, path, &at, e);
    if (rc != RC_OK) {
        return rc;
    }
    copy(spool, path, at, cut ? (bytes - at) / 2 : bytes - at);
    return cut ? RC_OK : store_commit_delta(s, m->point, part, e);
}

int model_send_part(const struct model *m, struct store *s, uint64_t base, uint32_t part, uint32_t parts,
                    bool cut, struct err *e)
{
    char spool[300];

    (void)snprintf(spool, sizeof spool, "%s.spool", m->folder);
    model_write(m, spool, base, part, parts);
    return send_file(m, s, spool, base, part, cut, e);
}

int model_send_compared(const struct model *m, struct store *s, const struct block_sum *sums, struct err *e)
{
    uint64_t base = s->coming != 0 ? s->coming : s->newest;
    char spool[300];

    (void)snprintf(spool, sizeof spool, "%s.spool", m->folder);
    write_delta(m, spool, base, 0, 1, sums);
    return send_file(m, s, spool, base, 0, false, e);
}

int model_send(const struct model *m, struct store *s, uint64_t base, struct err *e)
{
    return model_send_part(m, s, base, 0, 1, false, e);
}

/* ---- comparing ---- */

void model_compare(const struct model *m, uint64_t point, const char *disk, const char *path)
{
    const struct model_disk *d = find(&m->at[point], disk);
    struct err e = ERR_INIT;
    struct disk *image;
    uint8_t *data;

    assert_non_null(d);
    data = malloc(d->size);
    if (disk_open(&image, path, false, &e) != RC_OK) {
        fail_msg("%s", e.msg);
    }
    assert_int_equal(disk_size(image), d->size);
    assert_int_equal(disk_read(image, 0, data, (uint32_t)d->size, &e), RC_OK);
    if (memcmp(data, d->data, d->size) != 0) {
        uint64_t i = 0;

        while (data[i] == d->data[i]) {
            i++;
        }
        fail_msg("point %" PRIu64 ", %s (%s): byte %" PRIu64 " is %u instead of %u", point, disk, path, i,
                 data[i], d->data[i]);
    }
    free(data);
    (void)disk_close(image, NULL);
}

void model_check(const struct model *m, struct store *s, uint64_t newest)
{
    struct err e = ERR_INIT;
    char path[STORE_PATH];

    assert_int_equal(s->newest, newest);
    if (store_flush(s, &e) != RC_OK) {
        fail_msg("%s", e.msg);
    }
    assert_int_equal(s->newest, newest);
    for (unsigned i = 0; i < s->points; i++) {
        const struct layer *l = store_find_layer_for_point(s, s->point[i].point);

        assert_non_null(l);
        assert_int_equal(l->at.time_ms, m->at[l->at.point].time_ms);
        assert_int_equal(l->disks, m->at[l->at.point].disks);
        for (unsigned k = 0; k < l->disks; k++) {
            store_image_path(s, &l->disk[k], path);
            model_compare(m, l->at.point, l->disk[k].name, path);
        }
    }
}
