/* Fuzzes the parser of `drbdsetup show`. A resource that it finds has a well-formed ID, and no other counts
 * as fenced. */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "agents/volume/drbd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *show = malloc(size + 1), id[DISK_ID_SIZE];
    bool fenced;

    assert(show != NULL);
    memcpy(show, data, size);
    show[size] = '\0';
    if (drbd_find_resource_by_minor(show, 0, id, &fenced)) {
        assert(strlen(id) < sizeof id && strncmp(id, "DRBD ", 5) == 0);
    } else {
        assert(!fenced);
    }
    free(show);
    return 0;
}
