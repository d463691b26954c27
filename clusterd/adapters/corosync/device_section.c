#include "adapters/corosync/device_section.h"

#include "common/conf_section.h"
#include "common/rc.h"

#include <string.h>

/* timeout: how long the vote stays valid after clusterd exits, for example during a restart. sync_timeout:
 * how long corosync waits for the device's vote after a membership change; clusterd votes immediately. */
#define OUR_DEVICE_SECTION                                                                                   \
    "  device {\n    model: " QUORUM_DEVICE "\n    votes: 1\n    timeout: 5000\n    sync_timeout: 1000\n  "  \
    "}\n"

/* The parser's state between lines. */
struct edit {
    struct buf *out;
    struct buf block;   /* the current device section, held until its `model` is known */
    bool wanted, found; /* clusterd's device is to be present; `quorum {` was seen */
    bool in_quorum, in_device;
    bool ours, there, other; /* clusterd's device: is being read, was seen; another was seen */
};

static void finish_device_section(struct edit *e)
{
    if (!e->ours || e->wanted) {
        buf_raw(e->out, e->block.data, e->block.len);
    }
    e->there = e->there || e->ours;
    e->other = e->other || !e->ours;
    e->out->failed = e->out->failed || e->block.failed;
    buf_reset(&e->block);
    e->in_device = false;
}

static void edit_line_for_quorum_device(void *edit, const char *line, const char *end, unsigned depth)
{
    struct edit *e = edit;
    bool closes = section_is_closed_by_line(line, end);
    char model[64];

    if (section_is_opened_by_line(line, end, "quorum") && depth == 0) {
        e->in_quorum = e->found = true;
    } else if (section_is_opened_by_line(line, end, "device") && e->in_quorum && depth == 1) {
        e->in_device = true;
        e->ours = false;
    }
    if (closes && e->in_quorum && depth == 1) {
        if (e->wanted && !e->there && !e->other) {
            buf_raw(e->out, OUR_DEVICE_SECTION, sizeof OUR_DEVICE_SECTION - 1);
            e->there = true;
        }
        e->in_quorum = false;
    }
    if (e->in_device && depth == 2 && section_parse_key_value(line, end, "model", model, sizeof model)) {
        e->ours = strcmp(model, QUORUM_DEVICE) == 0;
    }
    buf_raw(e->in_device ? &e->block : e->out, line, (size_t)(end - line));
    if (closes && e->in_device && depth == 2) {
        finish_device_section(e);
    }
}

int device_section_set_disk_witness(const char *conf_text, bool add, struct buf *out, struct err *err)
{
    struct edit e = {.out = out, .wanted = add};
    int rc;

    buf_init(&e.block);
    rc = section_edit_each_line(conf_text, edit_line_for_quorum_device, &e, out, err);
    buf_fini(&e.block);
    if (rc != 0) {
        return rc;
    }
    if (add && e.other) {
        return err_set(err, RC_REFUSED, "the file already has a quorum device other than the disk witness");
    }
    return !add || e.found ? 0 : err_set(err, RC_BAD_INPUT, "the file has no 'quorum' section");
}
