/* Any bytes as corosync.conf: refused with a reason, or its nodelist and its quorum device are in step and
 * stay so (A9, A12). */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "adapters/corosync/device_section.h"
#include "adapters/corosync/nodelist.h"
#include "adapters/corosync/packet_limit.h"
#include "host/link_edit.h"

static const struct member_node members[] = {
    {1, "node1", "10.0.0.1"}, {2, "", ""}, {3, "node3", "10.0.0.3,fd00::3"}, {64, "node64", "10.0.0.64"}};

/* The text as it is with the first n members, or with a witness or without (n = 0 or 1); NULL: refused. */
static char *edit(const char *text, unsigned n, bool device)
{
    struct err err = ERR_INIT;
    struct buf b = BUF_INIT;
    char *edited = NULL;

    if ((device ? device_section_set_disk_witness(text, n != 0, &b, &err)
                : nodelist_edit(text, members, n, &b, &err)) == 0) {
        buf_u8(&b, 0);
        edited = strdup((const char *)b.data);
        assert(edited != NULL && strlen(edited) + 1 == b.len);
    } else {
        assert(err.rc != 0 && err.msg[0] != '\0');
    }
    buf_fini(&b);
    return edited;
}

/* An interrupted change of a link is repeated, so a second edit must change nothing. */
static void edit_link_twice(const char *text, bool remove)
{
    const struct link_edit change = {.link = 1,
                                     .remove = remove,
                                     .address = {NULL, "10.0.2.1", "10.0.2.2"},
                                     .timed_links = remove ? 1 : 3};
    struct buf once = BUF_INIT, twice = BUF_INIT;
    struct err err = ERR_INIT;

    if (link_edit_apply(&change, text, &once, &err) == 0) {
        buf_u8(&once, 0);
        (void)link_edit_apply(&change, (const char *)once.data, &twice, &err);
        buf_u8(&twice, 0);
        assert(err.rc == 0 && strcmp((const char *)once.data, (const char *)twice.data) == 0);
    }
    buf_fini(&once);
    buf_fini(&twice);
}

/* The daemon repeats this edit every 20 s. */
static void limit_packets_twice(const char *text)
{
    const struct packet_setting size = {PACKET_SAFE, PACKET_ETHERNET};
    struct buf once = BUF_INIT, twice = BUF_INIT;
    struct err err = ERR_INIT;

    if (packet_limit_edit_conf(text, &size, &once, &err) == 0) {
        buf_u8(&once, 0);
        (void)packet_limit_edit_conf((const char *)once.data, &size, &twice, &err);
        buf_u8(&twice, 0);
        assert(err.rc == 0 && strcmp((const char *)once.data, (const char *)twice.data) == 0);
    }
    buf_fini(&once);
    buf_fini(&twice);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);

    assert(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    text[size] = '\0';
    for (unsigned i = 0; i < 2 + sizeof members / sizeof members[0]; i++) {
        bool device = i < 2;
        unsigned n = device ? i : i - 1;
        char *once = edit(text, n, device), *twice = once != NULL ? edit(once, n, device) : NULL;

        /* Else the file would be written, and read by corosync, for ever. */
        assert(once == NULL || (twice != NULL && strcmp(once, twice) == 0));
        free(once);
        free(twice);
    }
    edit_link_twice(text, false);
    edit_link_twice(text, true);
    limit_packets_twice(text);
    free(text);
    return 0;
}
