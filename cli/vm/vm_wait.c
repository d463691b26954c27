#include "vm_wait.h"

#include <string.h>

#include "common/clock.h"
#include "output/output.h"
#include "request/client.h"

#define DEFAULT_MS 300000
#define POLL_MS    500

/* Returns RC_TIMED_OUT while more waiting could help, with the error for the case that time has run out. */
typedef int vm_condition(struct json_object *vm, struct err *err);

static bool has_value(struct json_object *vm, const char *member, const char *value)
{
    return strcmp(out_text(vm, member), value) == 0;
}

static int check_start_has_ended(struct json_object *vm, struct err *err)
{
    if (has_value(vm, "state", "running") ||
        (!has_value(vm, "wanted", "running") && out_is_null(vm, "error"))) {
        return 0;
    }
    if (has_value(vm, "state", "failed") || !has_value(vm, "wanted", "running")) {
        (void)err_set(err, RC_FAILED, "%s",
                      out_is_null(vm, "error") ? "it has failed" : out_text(vm, "error"));
    } else {
        (void)err_set(err, RC_TIMED_OUT, "timed out while it was %s", out_text(vm, "state"));
    }
    err_hint(err, "for details: clusterctl vm show %s", out_text(vm, "name"));
    return err->rc;
}

static int check_has_address(struct json_object *vm, struct err *err)
{
    if (!has_value(vm, "wanted", "running")) {
        (void)err_set(err, RC_REFUSED, "the VM is not running");
        err_hint(err, "start it: clusterctl vm start %s", out_text(vm, "name"));
        return RC_REFUSED;
    }
    if (!has_value(vm, "state", "running")) {
        return check_start_has_ended(vm, err);
    }
    if (out_length(out_get(vm, "addresses")) > 0) {
        return 0;
    }
    (void)err_set(err, RC_TIMED_OUT, "timed out before the guest reported one");
    err_hint(err, "check that the guest has a network, and runs qemu-guest-agent");
    return RC_TIMED_OUT;
}

static int wait_for(struct cli *c, const char *name, vm_condition *check, int64_t began_ms, struct err *err)
{
    const int64_t until = began_ms + (c->timeout_ms >= 0 ? c->timeout_ms : DEFAULT_MS);

    for (;; client_pause(c, POLL_MS)) {
        AUTO_JSON struct json_object *vm = NULL;
        struct json_object *args = client_args("vm", name, NULL);
        int rc;

        *err = (struct err)ERR_INIT;
        put_bool(args, "brief", true);
        rc = client_call(c, "vm show", args, &vm, err);
        rc = rc != 0 ? rc : check(vm, err);
        if (rc != RC_TIMED_OUT || monotonic_ms() >= until) {
            return rc;
        }
    }
}

int vm_wait_for_start(struct cli *c, const char *name, int64_t began_ms, struct err *err)
{
    return wait_for(c, name, check_start_has_ended, began_ms, err);
}

int vm_wait_for_address(struct cli *c, const char *name, struct err *err)
{
    return wait_for(c, name, check_has_address, monotonic_ms(), err);
}
