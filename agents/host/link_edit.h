/* link_edit.h - adds or removes the last link in the text of corosync.conf. Other lines stay as they are. */
#ifndef CLUSTERD_AGENTS_HOST_LINK_EDIT_H
#define CLUSTERD_AGENTS_HOST_LINK_EDIT_H

#include "common/buf.h"
#include "common/err.h"
#include "host/corosync_conf.h"

struct link_edit {
    unsigned link; /* less than COROSYNC_LINKS */
    bool remove;
    const char *address[COROSYNC_NODES + 1]; /* on the new link, by node ID */
    unsigned timed_links;                    /* bit N: link N gets the following knet settings */
    unsigned ping_interval, ping_timeout, pong_count;
};

/* Appends the new text to `out`, without a NUL. Repeating an edit changes nothing. */
int link_edit_apply(const struct link_edit *edit, const char *text, struct buf *out, struct err *err);

#endif
