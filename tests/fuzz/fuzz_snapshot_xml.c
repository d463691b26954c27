/* Fuzzes the parser of libvirt's snapshot XML. A snapshot keeps its name when it gets another parent. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/snapshot.h"

static void check_new_parent(struct snapshot *s)
{
    char *xml = snapshot_change_parent(s, "first");
    struct snapshot again;
    struct err e;

    assert(xml != NULL);
    if (snapshot_parse(xml, &again, &e) == RC_OK) {
        assert(strcmp(again.name, s->name) == 0 && strcmp(again.parent, "first") == 0);
    }
    snapshot_fini(&again);
    free(xml);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *xml = strndup(size > 0 ? (const char *)data : "", size);
    struct snapshot s;
    struct err e;

    assert(xml != NULL);
    if (snapshot_parse(xml, &s, &e) == RC_OK) {
        (void)snapshot_has_disk(&s, "vda");
        (void)snapshot_count_disks(&s);
        (void)snapshot_has_same_serial(&s, &(struct domain_disk){.target = "vda"});
        check_new_parent(&s);
    }
    snapshot_fini(&s);
    free(xml);
    return 0;
}
