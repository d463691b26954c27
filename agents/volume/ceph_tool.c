#include "volume/ceph_tool.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "common/rc.h"

#define WORDS_MAX 16

bool ceph_has_keyring(const char *user)
{
    char path[256];

    (void)snprintf(path, sizeof path, "/etc/ceph/ceph.client.%s.keyring", user);
    return access(path, R_OK) == 0;
}

const char *ceph_choose_user(const char *user)
{
    return ceph_has_keyring(user) ? user : "admin";
}

/* The option goes after the subcommand, which errors quote, and before any "--". */
static void insert_user(const char *const *args, const char *user, const char *out[WORDS_MAX + 3])
{
    size_t from = 0, to = 0;

    while (from < WORDS_MAX && args[from] != NULL && strcmp(args[from], "--") != 0) {
        out[to++] = args[from++];
    }
    out[to++] = "--id";
    out[to++] = user;
    while (from < WORDS_MAX && args[from] != NULL) {
        out[to++] = args[from++];
    }
    out[to] = NULL;
}

/* Monitors refuse with EACCES, and OSDs with EPERM. The latter is also the status of unspecific errors. */
static bool is_denied(int status, const char *message)
{
    return status == EACCES || strstr(message, "[errno 13]") != NULL ||
           (status == EPERM && strstr(message, "Operation not permitted") != NULL);
}

int ceph_tool_run(const char *const *args, struct ceph_call *call, struct err *e)
{
    const char *words[WORDS_MAX + 3];
    struct err why = ERR_INIT;
    int rc;

    insert_user(args, ceph_choose_user(call->user), words);
    rc = program_capture_with_timeout(words, call->timeout_s, call->out, &call->status, &why);
    if (rc == RC_OK && call->out != NULL) {
        buf_u8(call->out, 0);
        return call->out->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
    }
    if (rc == RC_OK) {
        return RC_OK;
    }
    if (call->status == PROGRAM_TIMED_OUT || call->status == ETIMEDOUT) {
        (void)err_set(e, RC_TIMED_OUT, "Ceph did not answer '%s %s' within %d s", args[0], args[1],
                      call->timeout_s);
        err_hint(e, "check the health of Ceph: ceph status");
        return RC_TIMED_OUT;
    }
    if (is_denied(call->status, why.msg)) {
        (void)err_set(e, RC_DENIED, "%s", why.msg);
        err_hint(e, "this host needs /etc/ceph/ceph.client.%s.keyring, with \"profile rbd\" for mon and osd",
                 call->user);
        return RC_DENIED;
    }
    (void)err_set(e, rc, "%s", why.msg);
    if (rc == RC_NOT_FOUND) {
        err_hint(e, "apt install ceph-common");
    }
    return rc;
}
