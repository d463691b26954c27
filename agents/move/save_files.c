#include "move/save_files.h"

#include <stdio.h>

#include "base/files.h"
#include "base/ocf.h"

static bool build_save_file_paths(struct save_files *f, const char *state_file)
{
    return *state_file == '/' && snprintf(f->file, sizeof f->file, "%s", state_file) < PATH_MAX &&
           snprintf(f->tmp, sizeof f->tmp, "%s.tmp", state_file) < PATH_MAX &&
           snprintf(f->meta, sizeof f->meta, "%s.meta", state_file) < PATH_MAX &&
           snprintf(f->told, sizeof f->told, "%s.told", state_file) < PATH_MAX;
}

int save_files_init(struct save_files *f)
{
    f->tag = ocf_get("tag");
    if (!state_tag_ok(f->tag)) {
        return ocf_fail(
            OCF_ERR_CONFIGURED,
            "invalid parameter 'tag' ('%.100s'): expected 1 to %d printable characters without spaces",
            f->tag, STATE_TAG_MAX - 1);
    }
    if (!build_save_file_paths(f, ocf_get("state_file"))) {
        return ocf_fail(OCF_ERR_CONFIGURED,
                        "invalid parameter 'state_file' ('%.100s'): expected an absolute path",
                        ocf_get("state_file"));
    }
    files_look_anew(f->file); /* drop NFS's cached "no such file" before libvirt opens the file */
    return OCF_SUCCESS;
}
