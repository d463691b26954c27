/* A delta file carries a VM's changed disk blocks to the replica site. Reading the file returns exactly the
 * blocks that were written. A corrupt or truncated file is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "replica/delta/delta.h"

#define GIB (UINT64_C(1) << 30)

static struct delta_head head;
static char block[DELTA_BLOCK];

static int setup(void **state)
{
    (void)state;
    memset(&head, 0, sizeof head);
    head = (struct delta_head){.point = 8, .base = 7, .time_ms = 1234567, .part = 2, .quiesced = true};
    head.disks = 2;
    strcpy(head.disk[0].name, "vda");
    head.disk[0].size = 4 * GIB;
    strcpy(head.disk[1].name, "vdb");
    head.disk[1].size = 100000; /* no multiple of a block */
    strcpy(head.xml, "<domain/>");
    return 0;
}

/* Noise that does not pack, and is always the same. */
static const char *noise(unsigned seed)
{
    uint32_t x = seed * 2654435761u + 1;

    for (size_t i = 0; i < sizeof block; i++) {
        x ^= x << 13;
        x ^= x >> 17;
        x ^= x << 5;
        block[i] = (char)x;
    }
    return block;
}

static int new_file(void)
{
    int fd = memfd_create("delta", MFD_CLOEXEC);

    assert_true(fd >= 0);
    return fd;
}

static struct delta_writer *begin(int fd)
{
    struct delta_writer *w;
    struct err e = ERR_INIT;

    if (delta_open_writer(&w, fd, &head, &e) != RC_OK) {
        fail_msg("%s", e.msg);
    }
    return w;
}

/* Noise, a text that packs, zeros beyond 4 GiB's half, and the short end of the second disk. */
static int sample(void)
{
    static char text[DELTA_BLOCK];
    int fd = new_file();
    struct delta_writer *w = begin(fd);

    for (size_t i = 0; i < sizeof text; i++) {
        text[i] = "the same again and again. "[i % 26];
    }
    assert_int_equal(delta_write_block(w, 0, 0, noise(1), DELTA_BLOCK, NULL), RC_OK);
    assert_int_equal(delta_write_block(w, 0, 5 * DELTA_BLOCK, text, DELTA_BLOCK, NULL), RC_OK);
    assert_int_equal(delta_write_zero_range(w, 0, GIB, 3 * GIB, NULL), RC_OK);
    assert_int_equal(delta_write_block(w, 1, DELTA_BLOCK, noise(2), 100000 - DELTA_BLOCK, NULL), RC_OK);
    assert_int_equal(delta_finish_writer(w, true, NULL), RC_OK);
    return fd;
}

static void test_a_delta_file_reads_back_the_blocks_that_were_written_to_it(void **state)
{
    static struct delta_head got;
    struct err e = ERR_INIT;
    struct delta_reader *r;
    struct delta_extent x;
    int fd = sample();
    uint64_t zeros = 0;

    (void)state;
    assert_int_equal(delta_open_reader(&r, fd, &got, &e), RC_OK);
    head.last = true;
    assert_memory_equal(&got, &head, sizeof head);
    assert_int_equal(delta_read_next_extent(r, &x, &e), 1);
    assert_true(x.disk == 0 && x.offset == 0 && x.len == DELTA_BLOCK && !x.zero);
    assert_memory_equal(x.data, noise(1), DELTA_BLOCK);
    assert_int_equal(delta_read_next_extent(r, &x, &e), 1);
    assert_true(x.disk == 0 && x.offset == 5 * DELTA_BLOCK && x.len == DELTA_BLOCK);
    assert_memory_equal(x.data, "the same again and again. the same", 34);
    while (delta_read_next_extent(r, &x, &e) == 1 && x.zero) {
        assert_int_equal(x.offset, GIB + zeros);
        zeros += x.len;
    }
    assert_int_equal(zeros, 3 * GIB);
    assert_true(x.disk == 1 && x.offset == DELTA_BLOCK && x.len == 100000 - DELTA_BLOCK);
    assert_memory_equal(x.data, noise(2), x.len);
    assert_int_equal(delta_read_next_extent(r, &x, &e), 0);
    delta_close_reader(r);
    (void)close(fd);
}

static void test_a_delta_file_is_barely_larger_than_the_changed_data(void **state)
{
    uint64_t stored, changed;
    int fd = new_file();
    struct delta_writer *w = begin(fd);
    struct stat st;

    (void)state;
    for (unsigned i = 0; i < 1000; i++) {
        assert_int_equal(delta_write_block(w, 0, (uint64_t)i * DELTA_BLOCK, noise(i), DELTA_BLOCK, NULL),
                         RC_OK);
    }
    memset(block, 0, sizeof block);
    for (unsigned i = 1000; i < 2000; i++) {
        assert_int_equal(delta_write_block(w, 0, (uint64_t)i * DELTA_BLOCK, block, DELTA_BLOCK, NULL), RC_OK);
    }
    delta_get_written_sizes(w, &stored, &changed);
    assert_int_equal(changed, 1000 * DELTA_BLOCK);
    assert_true(stored < changed + changed / 500); /* the goal is 1.05 */
    assert_int_equal(delta_finish_writer(w, false, NULL), RC_OK);
    assert_int_equal(fstat(fd, &st), 0);
    assert_true((uint64_t)st.st_size < changed + changed / 500);
    (void)close(fd);
}

static void writing_an_out_of_order_or_out_of_range_block_to_a_delta_file_fails(void **state)
{
    int fd = new_file();
    struct delta_writer *w = begin(fd);

    (void)state;
    assert_int_equal(delta_write_block(w, 0, DELTA_BLOCK, noise(1), DELTA_BLOCK, NULL), RC_OK);
    assert_int_equal(delta_write_block(w, 0, DELTA_BLOCK, noise(1), DELTA_BLOCK, NULL), RC_BAD_INPUT);
    assert_int_equal(delta_write_block(w, 1, DELTA_BLOCK, noise(1), DELTA_BLOCK, NULL), RC_BAD_INPUT);
    assert_int_equal(delta_write_block(w, 2, 0, noise(1), DELTA_BLOCK, NULL), RC_BAD_INPUT);
    assert_int_equal(delta_write_zero_range(w, 0, 4 * GIB - 1, 2, NULL), RC_BAD_INPUT);
    delta_discard_writer(w);
    (void)close(fd);
}

/* The header is written last, so an unfinished file never looks complete. */
static void test_a_partly_written_delta_file_is_refused(void **state)
{
    int fd = new_file();
    struct delta_writer *w = begin(fd);
    struct err e = ERR_INIT;

    (void)state;
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(delta_write_block(w, 0, (uint64_t)i * DELTA_BLOCK, noise(i), DELTA_BLOCK, NULL),
                         RC_OK);
    }
    delta_discard_writer(w);
    assert_int_equal(delta_verify_file(fd, &head, &e), RC_BAD_INPUT);
    assert_non_null(strstr(e.msg, "is incomplete or has an unknown format"));
    (void)close(fd);
}

static void test_flipped_bits_and_truncation_are_detected(void **state)
{
    struct delta_head got;
    int fd = sample();
    struct stat st;
    uint8_t byte;

    (void)state;
    assert_int_equal(delta_verify_file(fd, &got, NULL), RC_OK);
    assert_int_equal(fstat(fd, &st), 0);
    for (off_t at = 0; at < st.st_size; at += at < 400 || at > st.st_size - 100 ? 1 : 997) {
        assert_int_equal(pread(fd, &byte, 1, at), 1);
        byte ^= 0x10;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        assert_int_not_equal(delta_verify_file(fd, &got, NULL), RC_OK);
        byte ^= 0x10;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    }
    assert_int_equal(delta_verify_file(fd, &got, NULL), RC_OK);
    assert_int_equal(pwrite(fd, "x", 1, st.st_size), 1);
    assert_int_equal(delta_verify_file(fd, &got, NULL), RC_BAD_INPUT);
    for (off_t len = st.st_size - 1; len > 0; len -= len > st.st_size - 100 || len < 400 ? 1 : 997) {
        assert_int_equal(ftruncate(fd, len), 0);
        assert_int_equal(delta_verify_file(fd, &got, NULL), RC_BAD_INPUT);
    }
    (void)close(fd);
}

static void test_invalid_and_duplicate_disk_names_are_refused(void **state)
{
    static const char *const names[] = {"", ".", "../x", "a/b", "a b", "vda"};
    struct delta_head got;

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        int fd = new_file();
        struct delta_writer *w;

        (void)snprintf(head.disk[1].name, sizeof head.disk[1].name, "%s",
                       names[i]); /* the last one is the first disk's */
        w = begin(fd);
        assert_int_equal(delta_finish_writer(w, true, NULL), RC_OK);
        assert_int_equal(delta_verify_file(fd, &got, NULL), RC_BAD_INPUT);
        (void)close(fd);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_a_delta_file_reads_back_the_blocks_that_were_written_to_it, setup),
        cmocka_unit_test_setup(test_a_delta_file_is_barely_larger_than_the_changed_data, setup),
        cmocka_unit_test_setup(writing_an_out_of_order_or_out_of_range_block_to_a_delta_file_fails, setup),
        cmocka_unit_test_setup(test_a_partly_written_delta_file_is_refused, setup),
        cmocka_unit_test_setup(test_flipped_bits_and_truncation_are_detected, setup),
        cmocka_unit_test_setup(test_invalid_and_duplicate_disk_names_are_refused, setup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
