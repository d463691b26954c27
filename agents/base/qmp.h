/*
 * qmp.h - commands to the QEMU of a VM (QEMU's machine protocol).
 *
 * libvirt takes incremental backups of qcow2 images alone; QEMU itself counts the changes of any disk.
 */
#ifndef CLUSTERD_AGENTS_QMP_H
#define CLUSTERD_AGENTS_QMP_H

#include <json-c/json.h>
#include <libvirt/libvirt.h>

#include "common/err.h"

struct qmp {
    /* Sends one command as JSON; *answer is owned by the caller. RC_NOT_FOUND: that QEMU has gone. */
    int (*send)(void *ctx, const char *command, char **answer, struct err *e);
    void *ctx;
};

/* Through libvirt, which lets one command after the other pass. */
void qmp_of_domain(struct qmp *q, virDomainPtr dom);
/*
 * args is taken over, NULL for none. RC_OK and *result (owned by the caller; result may be NULL when it is
 * not wanted); RC_USAGE: this QEMU does not have the command; RC_FAILED: e has QEMU's own words.
 */
int qmp_call(const struct qmp *q, const char *command, struct json_object *args, struct json_object **result,
             struct err *e);

/*
 * An object of the members that `members` names, each with the kind of its value: "node:s count:i sound:b
 * data:o" takes a text, an int64_t, a bool, and an object, which is taken over.
 */
struct json_object *qmp_object(const char *members, ...);
/* {"type": type, "data": data}: a step of a transaction. data is taken over. */
struct json_object *qmp_action(const char *type, struct json_object *data);
/* A member's text, or "". */
const char *qmp_text(struct json_object *o, const char *member);
/* A member, which may be deeper: "inserted.image". NULL: there is none. */
struct json_object *qmp_member(struct json_object *o, const char *path);

#endif
