#include "move/save_files.h"

#include <stdio.h>

#include "common/buf.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/ocf.h"
#include "vm/vm.h"

static bool name_all(struct save_files *f, const char *file)
{
    return *file == '/' && snprintf(f->file, sizeof f->file, "%s", file) < PATH_MAX &&
           snprintf(f->tmp, sizeof f->tmp, "%s.tmp", file) < PATH_MAX &&
           snprintf(f->meta, sizeof f->meta, "%s.meta", file) < PATH_MAX &&
           snprintf(f->told, sizeof f->told, "%s.told", file) < PATH_MAX;
}

int save_files_find(struct save_files *f)
{
    int rc = vm_identify();

    rc = rc == OCF_SUCCESS ? ocf_need("state_file") : rc;
    rc = rc == OCF_SUCCESS ? ocf_need("tag") : rc;
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    f->tag = ocf_get("tag");
    if (!state_tag_ok(f->tag)) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "parameter 'tag' is '%.100s'; give 1 to %d printable characters without spaces",
                        f->tag, STATE_TAG_MAX - 1);
    }
    if (!name_all(f, ocf_get("state_file"))) {
        return ocf_fail(OCF_ERR_CONFIGURED, "parameter 'state_file' is '%.100s'; give an absolute path",
                        ocf_get("state_file"));
    }
    files_look_anew(f->file); /* libvirt opens it by its name */
    return OCF_SUCCESS;
}

int save_files_read_meta(const struct save_files *f, struct state *st, struct err *e)
{
    struct buf b = BUF_INIT;
    int rc = files_read(f->meta, STATE_META_MAX, &b, e);

    if (rc == RC_OK) {
        rc = state_parse((const char *)b.data, b.len, st, e);
        if (rc != RC_OK) {
            err_wrap(e, "'%s' is damaged", f->meta);
        }
    }
    buf_fini(&b);
    return rc;
}
