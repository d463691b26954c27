/*
 * qmp.h - sends QEMU Machine Protocol (QMP) commands to a VM's QEMU process.
 *
 * Tracking a disk's changed blocks needs QMP: libvirt's API does so only for qcow2 images, whereas QEMU
 * can do it for any disk.
 */
#ifndef CLUSTERD_AGENTS_QMP_H
#define CLUSTERD_AGENTS_QMP_H

#include <json-c/json.h>
#include <libvirt/libvirt.h>

#include "common/err.h"

struct qmp {
    /* Sends one command as JSON; the caller owns *answer. Returns RC_NOT_FOUND if QEMU has exited. */
    int (*send)(void *ctx, const char *command, char **answer, struct err *e);
    void *ctx;
};

/* Initialises q to send commands through libvirt, which serialises them. */
void qmp_init_for_domain(struct qmp *q, virDomainPtr dom);
/*
 * Executes a command. Takes ownership of args, which may be NULL. On RC_OK the caller owns *result; pass
 * NULL to discard the result. Returns RC_USAGE if this QEMU lacks the command, or RC_FAILED with QEMU's
 * error message in e.
 */
int qmp_call(const struct qmp *q, const char *command, struct json_object *args, struct json_object **result,
             struct err *e);
/* The same through libvirt. */
int qmp_call_domain(virDomainPtr dom, const char *command, struct json_object *args,
                    struct json_object **result, struct err *e);

/*
 * Builds a JSON object from a list of "name:type" pairs. For example, "node:s count:i sound:b data:o"
 * takes a string, an int64_t, a bool and a JSON object. Takes ownership of object arguments.
 */
struct json_object *qmp_build_object(const char *name_type_pairs, ...);
/* Returns {"type": type, "data": data}, one action of a QMP transaction. Takes ownership of data. */
struct json_object *qmp_build_transaction_action(const char *type, struct json_object *data);
/* Returns a member's value as a string, or "" if the member is missing. */
const char *qmp_get_member_text(struct json_object *o, const char *member);
/* Returns the member at a dotted path such as "inserted.image", or NULL if it is missing. */
struct json_object *qmp_get_member(struct json_object *o, const char *dotted_path);
/* Returns the member "inserted" (borrowed) of the disk with this libvirt alias, or NULL. */
struct json_object *qmp_find_inserted_image(struct json_object *query_block_result, const char *device_alias);

#endif
