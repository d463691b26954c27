/*
 * ceph_replay.h - answers the commands of `host storage` from a recording.
 *
 * A recording maps each command to {"errno": its exit status, "reply": its output with `--format json`}.
 */
#ifndef TESTS_AGENTS_CEPH_REPLAY_H
#define TESTS_AGENTS_CEPH_REPLAY_H

#include <errno.h>

#include "common/rc.h"
#include "host/storage.h"

/* Stores each command in the recording, as the member "sent" of its answer. */
static inline int ceph_replay(void *recording, bool to_manager, struct json_object *command,
                              struct json_object **reply, struct err *err)
{
    struct json_object *answer = get_typed(recording, get_text(command, "prefix"), json_type_object);
    int error = answer != NULL ? json_object_get_int(get_json(answer, "errno")) : ETIMEDOUT;

    (void)to_manager;
    if (answer != NULL) {
        put_json(answer, "sent", json_object_get(command));
    }
    *reply = json_object_get(get_json(answer, "reply"));
    return error == 0 ? 0
                      : err_set(err, error == EBUSY ? RC_BUSY : RC_FAILED, "'%s' has failed",
                                get_text(command, "prefix"));
}

#endif
