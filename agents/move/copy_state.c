#include "move/copy_state.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "vm/vm.h"

/* The file beside `path` says that it is a saved state of our VM. */
static int read_beside(struct copy_state *s, const char *path, bool *is, struct err *e)
{
    struct buf b = BUF_INIT;
    char beside[PATH_MAX];
    int rc;

    *is = snprintf(beside, sizeof beside, "%s.meta", path) < PATH_MAX && access(beside, F_OK) == 0;
    if (!*is) {
        return RC_OK;
    }
    rc = files_read(beside, STATE_META_MAX, &b, e);
    if (rc == RC_OK && state_parse((const char *)b.data, b.len, &s->state, e) != RC_OK) {
        err_wrap(e, "'%s' is damaged", beside);
        rc = RC_CORRUPT;
    }
    buf_fini(&b);
    return rc;
}

int copy_state_read(struct copy_state *s, const char *const *names, size_t n, struct err *e)
{
    bool is = false;
    int rc = RC_OK;

    memset(s, 0, sizeof *s);
    state_init(&s->state);
    for (size_t i = 0; i + 1 < n && rc == RC_OK && !is; i += 2) {
        rc = read_beside(s, names[i], &is, e);
        if (is) {
            (void)snprintf(s->to, sizeof s->to, "%s.meta", names[i + 1]);
        }
    }
    if (rc == RC_OK && is) {
        rc = strcmp(s->state.uuid, vm.uuid) == 0 ? state_check_disks(&s->state, e)
                                                 : err_set(e, RC_REFUSED, "it is of VM %s", s->state.uuid);
    }
    if (rc != RC_OK) {
        err_wrap(e, "its saved state cannot be restored any more");
        err_hint(e, "start the VM, which begins it cold, and move it then");
    }
    return rc;
}

int copy_state_write(struct copy_state *s, const char *const *names, size_t n, struct err *e)
{
    struct buf b = BUF_INIT;
    int rc;

    if (s->to[0] == '\0') {
        return RC_OK;
    }
    rc = state_rename(&s->state, names, n, e);
    if (rc == RC_OK) {
        state_format(&s->state, &b);
        rc = b.failed ? err_set(e, RC_NO_MEMORY, "out of memory")
                      : files_replace(s->to, b.data, b.len, 0600, e);
    }
    buf_fini(&b);
    return rc;
}

void copy_state_drop(const struct copy_state *s)
{
    if (s->to[0] != '\0') {
        (void)unlink(s->to);
    }
}

void copy_state_fini(struct copy_state *s)
{
    state_fini(&s->state);
}
