/* Any text as DRBD's state, and any JSON as Ceph's answers: the report stays valid, and storage that would
 * stop without the host never lets it go. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "tests/agents/ceph_replay.h"

static void check_report(const struct host_storage *report)
{
    bool may_not_survive = report->tolerance == 0 || report->tolerance == TOLERANCE_UNKNOWN;

    assert(report->tolerance <= TOLERANCE_UNKNOWN && report->noout < NOOUT_FLAGS);
    assert(!may_not_survive || report->finding[STORAGE_NEEDS_HOST][0] != '\0');
    for (unsigned i = 0; i < STORAGE_FINDINGS; i++) {
        assert(strchr(report->finding[i], '\n') == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    AUTO_JSON struct json_object *recording = text != NULL ? json_tokener_parse(text) : NULL;
    struct host_storage ceph = {.serves = SERVES_CEPH, .tolerance = TOLERANCE_UNLIMITED};
    struct host_storage drbd = {.serves = SERVES_DRBD, .tolerance = TOLERANCE_UNLIMITED};

    storage_check_ceph(&(struct ceph_query){ceph_replay, recording, "node2", true, NOOUT_DO_SET}, &ceph);
    check_report(&ceph);
    storage_check_drbd(text != NULL ? text : "", &drbd);
    check_report(&drbd);
    free(text);
    return 0;
}
