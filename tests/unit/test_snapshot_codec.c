/*
 * Tests the encoding of snapshots of the cluster state (not VM snapshots). A large snapshot is compressed
 * only if every node runs a version that can decompress it. A snapshot that is truncated or has a newer
 * format is refused.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/rc.h"
#include "core/event.h"
#include "core/state_edit.h"
#include "shell/consensus/snapshot_codec.h"

#define XML_SIZE 30000
#define MANY_VMS 50

static struct state *make_state(unsigned level, unsigned vms)
{
    struct state *s = state_new();

    assert_non_null(s);
    s->level = level;
    for (unsigned i = 0; i < vms; i++) {
        struct vm *vm = calloc(1, sizeof *vm);

        assert_non_null(vm);
        vm_settings_init(&vm->set);
        (void)snprintf(vm->name, sizeof vm->name, "vm%u", i);
        (void)snprintf(vm->uuid, sizeof vm->uuid, "00000000-0000-4000-8000-%012u", i);
        vm->xml = malloc(XML_SIZE);
        assert_non_null(vm->xml);
        (void)snprintf(vm->xml, XML_SIZE, "<domain>%*s</domain>", XML_SIZE - 100, "");
        assert_int_equal(state_add_vm(s, vm), 0);
    }
    return s;
}

/* Checks that the state comes back unchanged, and returns whether its snapshot is compressed. */
static bool round_trip(unsigned level, unsigned vms)
{
    CLEANUP(buf_fini) struct buf snapshot = BUF_INIT;
    CLEANUP(buf_fini) struct buf plain = BUF_INIT;
    struct state *s = make_state(level, vms), *back;

    snapshot_encode(s, &snapshot);
    state_encode(s, &plain);
    back = snapshot_decode(snapshot.data, snapshot.len, NULL);
    assert_non_null(back);
    assert_true(hash_eq(state_digest(back), state_digest(s)));
    assert_memory_equal(snapshot.data, plain.data, sizeof(uint32_t)); /* the feature level */
    state_free(back);
    state_free(s);
    return snapshot.len < plain.len;
}

static void cluster_state_is_compressed_only_if_large_and_at_feature_level_9_or_later(void **unused)
{
    (void)unused;
    assert_true(round_trip(9, MANY_VMS));
    assert_false(round_trip(8, MANY_VMS));
    assert_false(round_trip(9, 1));
}

static void a_cluster_state_snapshot_that_is_truncated_or_in_a_newer_format_is_refused(void **unused)
{
    CLEANUP(buf_fini) struct buf snapshot = BUF_INIT;
    struct state *s = make_state(9, MANY_VMS);
    struct err err = ERR_INIT;

    (void)unused;
    snapshot_encode(s, &snapshot);
    state_free(s);
    for (size_t len = 0; len < snapshot.len; len++) {
        assert_null(snapshot_decode(snapshot.data, len, &err));
        assert_int_equal(err.rc, RC_CORRUPT);
    }
    snapshot.data[0] = FEATURE_LEVEL + 1;
    assert_null(snapshot_decode(snapshot.data, snapshot.len, &err));
    assert_int_equal(err.rc, RC_REFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cluster_state_is_compressed_only_if_large_and_at_feature_level_9_or_later),
        cmocka_unit_test(a_cluster_state_snapshot_that_is_truncated_or_in_a_newer_format_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
