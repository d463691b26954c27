/* hook.c - runs a VM's hook in its guest, and prints the outcome. It takes no lock, so it delays nothing
 * (G5). */
#include <sys/param.h>

#include "base/qmp.h"
#include "common/app_check.h"
#include "common/clock.h"
#include "common/json_access.h"
#include "common/units.h"
#include "vm/action.h"
#include "vm/app_answer.h"
#include "vm/guest_exec.h"

#define START_MS                                                                                             \
    5000 /* a guest agent is briefly unavailable after a restore, or while a backup freezes it               \
          */
#define POLL_MS 200

static int report(enum hook_outcome outcome, const char *failure)
{
    ocf_say("hook_outcome: %s", hook_outcome_key(outcome));
    if (failure != NULL) {
        ocf_say("hook_failure: %s", failure);
    }
    return OCF_SUCCESS;
}

/* The error may quote the guest. */
static int report_libvirt_error(enum hook_outcome outcome)
{
    char text[APP_LINE_SIZE];

    (void)snprintf(text, sizeof text, "the guest agent did not run the program: %.110s", virt_why());
    app_make_printable(text);
    return report(outcome, text);
}

static bool request_was_refused(void)
{
    return guest_agent_failure(virGetLastError()) == GUEST_AGENT_REFUSED;
}

/* Takes `capture`. */
static struct json_object *request_program(virDomainPtr dom, struct json_object *capture)
{
    struct json_object *arguments = guest_exec_arguments(ocf_get("hook"));

    put_json(arguments, "capture-output", capture);
    return guest_agent_request(dom, "guest-exec", arguments);
}

/* Only one stream shows which line was the last. Guest agents before QEMU 8.1, and on Windows, have two. */
static struct json_object *start_program(virDomainPtr dom)
{
    struct json_object *reply = request_program(dom, json_object_new_string("merged"));

    return reply == NULL && request_was_refused() ? request_program(dom, json_object_new_boolean(true))
                                                  : reply;
}

/* The guest agent cannot end a program, so one that takes too long keeps running. */
static int await_program(virDomainPtr dom, int64_t pid, long until)
{
    char text[APP_LINE_SIZE];

    while (monotonic_ms() < until && !bounded_cancelled()) {
        AUTO_JSON struct json_object *reply = NULL;
        enum app_program_state state;

        ocf_sleep_ms(POLL_MS);
        reply = guest_agent_request(dom, "guest-exec-status", qmp_build_object("pid:i", pid));
        state = app_parse_program_status(get_json(reply, "return"), text);
        if (state != APP_PROGRAM_RUNS) {
            return state == APP_PROGRAM_SUCCEEDED ? report(HOOK_PASSED, NULL) : report(HOOK_FAILED, text);
        }
        if (reply == NULL && virDomainIsActive(dom) != 1) {
            return report(HOOK_UNKNOWN, "the VM has stopped or left its node");
        }
    }
    (void)snprintf(text, sizeof text, "the program did not exit within %s (hook_timeout_ms)",
                   duration_text(ocf_int("hook_ms")).text);
    return report(HOOK_FAILED, text);
}

static int call_hook(struct action *a)
{
    const long now = monotonic_ms(), until = now + ocf_int("hook_ms");
    const long start_until = MIN(until, now + START_MS);

    for (;; ocf_sleep_ms(POLL_MS)) {
        const bool is_connected = guest_agent_is_connected(a->dom);
        AUTO_JSON struct json_object *reply = is_connected ? start_program(a->dom) : NULL;
        const int64_t pid = json_object_get_int64(get_json(get_json(reply, "return"), "pid"));

        if (reply != NULL) {
            return pid > 0 ? await_program(a->dom, pid, until)
                           : report(HOOK_UNKNOWN, "the guest agent did not report the program's PID");
        }
        if (is_connected && !request_was_refused()) { /* it may still start the program */
            return report_libvirt_error(HOOK_UNKNOWN);
        }
        if (monotonic_ms() >= start_until) {
            return is_connected ? report_libvirt_error(HOOK_NOT_STARTED)
                                : report(HOOK_NOT_STARTED, "no guest agent is running in the guest");
        }
    }
}

static int report_unreachable_vm(struct action *a, enum action_unmet what)
{
    (void)report(HOOK_NOT_STARTED, NULL);
    return action_report_unmet_precondition(a, what);
}

const struct action_row action_hook = {
    .name = "hook",
    .timeout_s = 70,
    .description = "runs the program `hook` in the guest through its guest agent, and prints the outcome.",
    .needs = NEEDS_UUID | NEEDS_RUNNING,
    .params = {"hook"},
    .avoids_storage = true,
    .hangs = "libvirtd",
    .unmet = report_unreachable_vm,
    .run = call_hook,
};
