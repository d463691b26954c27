#include "draft.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/file_io.h"
#include "common/process.h"

/* Like git, treats $VISUAL and $EDITOR as shell commands, which may have arguments and quotes. */
static const char command[] =
    "e=${VISUAL:-$EDITOR}; [ \"$e\" ] || { e=editor; command -v editor >/dev/null || e=vi; }; "
    "eval \"$e \\\"\\$1\\\"\"";

int draft_init(struct draft *d, struct cli *c, const char *file_name_prefix, const char *text)
{
    const char *dir = getenv("TMPDIR");
    int fd = -1, n = snprintf(d->path, sizeof d->path, "%s/%.64s-XXXXXX.xml", dir && *dir ? dir : "/tmp",
                              file_name_prefix);

    if (n > 0 && (size_t)n < sizeof d->path) {
        fd = mkstemps(d->path, (int)strlen(".xml")); /* mode 0600, because it may contain passwords */
    }
    if (fd < 0 || !file_write_all(fd, text, strlen(text)) || close(fd) != 0) {
        return cli_refuse(c, RC_IO, "set TMPDIR to a writable directory", "cannot write '%s': %s", d->path,
                          strerror(errno));
    }
    return 0;
}

int draft_open_in_editor(const struct draft *d, struct cli *c)
{
    const char *argv[] = {"/bin/sh", "-c", command, "sh", d->path, NULL};
    int status;

    if (process_run_on_terminal(argv, &status) != 0 || status != 0) {
        return cli_refuse(c, RC_FAILED, "set EDITOR to a working editor, or pass the XML with --file",
                          "the editor failed, so the VM was not changed; your draft is saved in '%s'",
                          d->path);
    }
    return 0;
}

void draft_remove(const struct draft *d)
{
    (void)unlink(d->path);
}
