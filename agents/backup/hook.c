#include "backup/hook.h"

#include <glib.h>
#include <string.h>

#include "base/ocf.h"
#include "common/call.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/rc.h"

#define POLL_MS  200
#define SPARE_MS 60000 /* beyond the hook's timeout; normally the cluster ends the call sooner */

static int ask_clusterd(const struct backup_hook *h, const char *command, bool captured,
                        struct json_object **answer, struct err *e)
{
    struct json_object *args = json_object_new_object();
    struct client *client = NULL;
    int rc;

    put_text(args, "vm", h->vm);
    put_int(args, "id", h->id);
    if (captured) {
        put_bool(args, "captured", true);
    }
    rc = call_clusterd(&client, command, args, answer, e);
    call_free_client(client);
    return rc;
}

static int tell_clusterd(const struct backup_hook *h, bool captured, struct err *e)
{
    AUTO_JSON struct json_object *answer = NULL;

    return ask_clusterd(h, "backup hook", captured, &answer, e);
}

static int handle_failure(const struct backup_hook *h, const char *failure, struct err *e)
{
    if (!h->refuses || h->is_overridden) {
        shortcomings_add(h->shortcomings, SHORTCOMING_HOOK_FAILED, failure);
        return RC_OK;
    }
    (void)err_set(e, RC_FAILED, "%s (on_hook_failed=refuse)", failure);
    err_hint(e, "repair the guest, or back it up anyway: clusterctl vm backup %s --force", h->vm);
    return RC_FAILED;
}

/* Returns RC_OK if `before` has passed. */
static int await_outcome(const struct backup_hook *h, int64_t timeout_ms, struct err *e)
{
    for (int64_t until = monotonic_ms() + timeout_ms + SPARE_MS; monotonic_ms() < until; h->alive()) {
        AUTO_JSON struct json_object *state = NULL;

        ocf_sleep_ms(POLL_MS);
        if (ask_clusterd(h, "backup hook state", false, &state, e) == RC_OK && !get_bool(state, "running")) {
            return get_text(state, "failure") != NULL
                       ? err_set(e, RC_FAILED, "%s", get_text(state, "failure"))
                       : RC_OK;
        }
    }
    return err_set(e, RC_FAILED, "the cluster has not reported the result of the hook");
}

int backup_hook_before(struct backup_hook *h, struct err *e)
{
    AUTO_JSON struct json_object *state = NULL;
    struct err failure = ERR_INIT;
    int rc;

    h->id = 0;
    if (ask_clusterd(h, "backup hook state", false, &state, &failure) != RC_OK) {
        return handle_failure(h, failure.msg, e);
    }
    if (!get_bool(state, "applies")) {
        return RC_OK;
    }
    if (get_bool(state, "busy")) {
        return err_set(e, RC_BUSY, "the guest cannot prepare for the backup during other work");
    }
    h->refuses = get_bool(state, "refuses");
    h->id = g_random_int_range(1, INT32_MAX);
    rc = tell_clusterd(h, false, &failure);
    if (rc != RC_OK) {
        h->id = 0;
        return rc == RC_BUSY ? err_set(e, rc, "%s", failure.msg) : handle_failure(h, failure.msg, e);
    }
    if (await_outcome(h, json_object_get_int64(get_json(state, "timeout_ms")), &failure) == RC_OK) {
        return RC_OK;
    }
    rc = handle_failure(h, failure.msg, e);
    if (rc != RC_OK) {
        (void)tell_clusterd(h, true, &failure);
    }
    return rc;
}

int backup_hook_after(struct backup_hook *h, struct err *e)
{
    struct err failure = ERR_INIT;

    /* Only a refusal shows that the guest had `after` too early. After any other error, it gets that later.
     */
    if (h->id == 0 || tell_clusterd(h, true, &failure) != RC_REFUSED || e == NULL) {
        return RC_OK;
    }
    return handle_failure(h, failure.msg, e);
}
