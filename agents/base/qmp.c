#include "base/qmp.h"

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/rc.h"

static int send_command_via_libvirt(void *ctx, const char *command, char **answer, struct err *e)
{
    const virError *why;

    if (virDomainQemuMonitorCommand(ctx, command, answer, 0) == 0) {
        return RC_OK;
    }
    why = virGetLastError();
    return err_set(e,
                   why != NULL && (why->code == VIR_ERR_NO_DOMAIN || why->code == VIR_ERR_OPERATION_INVALID)
                       ? RC_NOT_FOUND
                       : RC_FAILED,
                   "%s", why != NULL ? why->message : "libvirt gave no reason");
}

void qmp_init_for_domain(struct qmp *q, virDomainPtr dom)
{
    *q = (struct qmp){send_command_via_libvirt, dom};
}

/* An answer is {"return": …} or {"error": {"class": …, "desc": …}}. */
static int parse_qmp_reply(const char *command, const char *text, struct json_object **result, struct err *e)
{
    AUTO_JSON struct json_object *answer = json_tokener_parse(text);
    struct json_object *value;
    int rc = RC_OK;

    if (json_object_object_get_ex(answer, "return", &value)) {
        if (result != NULL) {
            *result = json_object_get(value);
        }
    } else {
        bool unknown = strcmp(qmp_get_member_text(answer, "error.class"), "CommandNotFound") == 0;

        value = qmp_get_member(answer, "error.desc");
        rc = err_set(e, unknown ? RC_USAGE : RC_FAILED, "QEMU rejected command '%s': %s", command,
                     value != NULL ? json_object_get_string(value) : "no reason given");
    }
    return rc;
}

int qmp_call(const struct qmp *q, const char *command, struct json_object *args, struct json_object **result,
             struct err *e)
{
    AUTO_JSON struct json_object *o = qmp_build_object("execute:s", command);
    AUTO_FREE char *answer = NULL;
    int rc;

    if (result != NULL) {
        *result = NULL;
    }
    if (args != NULL) {
        put_json(o, "arguments", args);
    }
    rc = q->send(q->ctx, json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN), &answer, e);
    return rc == RC_OK ? parse_qmp_reply(command, answer, result, e) : rc;
}

int qmp_call_domain(virDomainPtr dom, const char *command, struct json_object *args,
                    struct json_object **result, struct err *e)
{
    struct qmp q;

    qmp_init_for_domain(&q, dom);
    return qmp_call(&q, command, args, result, e);
}

struct json_object *qmp_build_object(const char *name_type_pairs, ...)
{
    struct json_object *o = json_object_new_object(), *value;
    char name[64], kind;
    va_list args;
    int n;

    va_start(args, name_type_pairs);
    for (; sscanf(name_type_pairs, " %63[^:]:%c%n", name, &kind, &n) == 2; name_type_pairs += n) {
        switch (kind) {
        case 's':
            value = json_object_new_string(va_arg(args, const char *));
            break;
        case 'i':
            value = json_object_new_int64(va_arg(args, int64_t));
            break;
        case 'b':
            value = json_object_new_boolean(va_arg(args, int));
            break;
        default:
            value = va_arg(args, struct json_object *);
        }
        put_json(o, name, value);
    }
    va_end(args);
    return o;
}

struct json_object *qmp_build_transaction_action(const char *type, struct json_object *data)
{
    return qmp_build_object("type:s data:o", type, data);
}

struct json_object *qmp_get_member(struct json_object *o, const char *dotted_path)
{
    char name[64];

    while (o != NULL && *dotted_path != '\0') {
        size_t n = strcspn(dotted_path, ".");

        (void)snprintf(name, sizeof name, "%.*s", (int)n, dotted_path);
        if (!json_object_is_type(o, json_type_object) || !json_object_object_get_ex(o, name, &o)) {
            return NULL;
        }
        dotted_path += n + (dotted_path[n] == '.');
    }
    return o;
}

const char *qmp_get_member_text(struct json_object *o, const char *member)
{
    struct json_object *value = qmp_get_member(o, member);

    return value != NULL ? json_object_get_string(value) : "";
}

/* `qdev` is a path such as "/machine/peripheral/virtio-disk0/virtio-backend", or just the device's name. */
static bool qdev_path_names_device(const char *qdev, const char *device_alias)
{
    size_t n = strlen(device_alias);

    for (const char *at = strstr(qdev, device_alias); n > 0 && at != NULL;
         at = strstr(at + 1, device_alias)) {
        if ((at == qdev || at[-1] == '/') && (at[n] == '\0' || at[n] == '/')) {
            return true;
        }
    }
    return false;
}

struct json_object *qmp_find_inserted_image(struct json_object *query_block_result, const char *device_alias)
{
    for (size_t i = 0; i < json_object_array_length(query_block_result); i++) {
        struct json_object *b = json_object_array_get_idx(query_block_result, i);
        struct json_object *inserted = qmp_get_member(b, "inserted");

        if (inserted != NULL && qdev_path_names_device(qmp_get_member_text(b, "qdev"), device_alias)) {
            return inserted;
        }
    }
    return NULL;
}
