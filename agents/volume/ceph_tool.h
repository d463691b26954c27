/* ceph_tool.h - runs Ceph's programs `ceph` and `rbd`, and classifies their failures. */
#ifndef CLUSTERD_AGENTS_CEPH_TOOL_H
#define CLUSTERD_AGENTS_CEPH_TOOL_H

#include "common/buf.h"
#include "common/err.h"

#define CEPH_USER_SIZE 128

struct ceph_call {
    const char *user; /* without "client." */
    int timeout_s;
    struct buf *out; /* optional: gets the standard output and a NUL */
    int status;      /* gets the exit status, which is usually an errno */
};

/* Returns true if this host has the user's keyring. Ceph's tools cannot use libvirt's secret. */
bool ceph_has_keyring(const char *user);
/* Returns `user` if this host has that user's keyring, and otherwise "admin". */
const char *ceph_choose_user(const char *user);
/*
 * Runs `args` as ceph_choose_user(). Returns RC_OK, RC_NOT_FOUND if the program is not installed, RC_DENIED
 * if Ceph refuses the user, RC_TIMED_OUT, or another error. The first three errors have a hint.
 */
int ceph_tool_run(const char *const *args, struct ceph_call *call, struct err *e);

#endif
