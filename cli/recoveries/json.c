/* json.c - converts recoveries to JSON. */
#include "recoveries/impl.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static const char *down_confirmation_method_json_name(enum recovery_how how)
{
    static const char *const keys[] = {
        [HOW_OPEN] = NULL,           [HOW_FENCED] = "fenced",     [HOW_OFF] = "off",
        [HOW_OPERATOR] = "operator", [HOW_RETURNED] = "returned", [HOW_ENDED] = "ended"};

    return keys[how];
}

static const char *recovered_state_json_name(enum recovered_state state)
{
    static const char *const keys[] = {[RECOVERED_WAITING] = "waiting",
                                       [RECOVERED_STARTING] = "starting",
                                       [RECOVERED_UP] = "up",
                                       [RECOVERED_FAILED] = "failed"};

    return keys[state];
}

static void put_text_or_null(struct json_object *o, const char *key, const char *text)
{
    put_json(o, key, text != NULL && text[0] != '\0' ? json_object_new_string(text) : NULL);
}

static void put_time(struct json_object *o, const char *key, int64_t ms)
{
    time_t s = (time_t)(ms / 1000);
    char text[40] = "";
    struct tm tm;

    if (ms != 0 && gmtime_r(&s, &tm) != NULL) {
        size_t len = strftime(text, 24, "%Y-%m-%dT%H:%M:%S", &tm);

        (void)snprintf(text + len, sizeof text - len, ".%03dZ", (int)(ms % 1000));
    }
    put_text_or_null(o, key, text);
}

static struct json_object *recovered_vm_json(const struct recovery *v, const struct recovered *p)
{
    static const char *const closed[] = {[CLOSED_NOT] = NULL,
                                         [CLOSED_STOPPED] = "stopped",
                                         [CLOSED_REMOVED] = "removed",
                                         [CLOSED_UNKNOWN] = "unknown"};
    const bool displaced = p->displaced_by[0] != '\0';
    struct json_object *o = json_object_new_object();

    put_text_or_null(o, "vm", p->vm);
    put_text_or_null(o, "from", p->from);
    put_text_or_null(o, "to", p->to);
    put_time(o, "heard", displaced ? 0 : v->heard_ms);
    put_time(o, "lost", displaced ? p->displaced_ms : v->lost_ms);
    put_time(o, "confirmed", displaced ? p->displaced_ms : v->confirmed_ms);
    put_time(o, "decided", p->decided_ms);
    put_time(o, "released", p->released_ms);
    put_time(o, "started", p->started_ms);
    put_time(o, "up", p->up_ms);
    put_time(o, "guest", p->guest_ms);
    put_time(o, "ready", steps_ready_ms(p));
    put_text_or_null(o, "waited_for", p->waited_for);
    put_bool(o, "wait_timed_out", p->wait_timed_out);
    put_text_or_null(o, "state", recovered_state_json_name(p->state));
    put_text_or_null(o, "why", p->state == RECOVERED_UP || p->error[0] == '\0' ? p->place : p->error);
    put_int(o, "starts", p->starts);
    put_text_or_null(o, "error", p->error);
    put_text_or_null(o, "closed", closed[p->closed]);
    put_text_or_null(o, "displaced_by", p->displaced_by);
    put_text_or_null(o, "former_name", p->former_name);
    return o;
}

static int64_t recovery_end_time_ms(const struct recovery *v)
{
    const GPtrArray *vms = v->room_for[0] != '\0' ? v->displaced : v->vms;
    int64_t ms = v->confirmed_ms;

    for (guint i = 0; i < vms->len; i++) {
        const struct recovered *p = vms->pdata[i];

        if (p->closed == CLOSED_UNKNOWN || (p->up_ms == 0 && p->closed == CLOSED_NOT && !p->never_restarts)) {
            return 0;
        }
        ms = MAX(ms, p->up_ms);
    }
    return ms;
}

static int64_t recovery_ready_time_ms(const struct recovery *v)
{
    const GPtrArray *vms = v->room_for[0] != '\0' ? v->displaced : v->vms;
    int64_t ms = recovery_end_time_ms(v);

    for (guint i = 0; i < vms->len && ms != 0; i++) {
        const struct recovered *p = vms->pdata[i];

        ms = p->up_ms != 0 && steps_ready_ms(p) == 0 ? 0 : MAX(ms, steps_ready_ms(p));
    }
    return ms;
}

/* Orders VMs as their starts were decided. The others come last, because their index wraps around. */
static int compare_by_decision(const void *a, const void *b)
{
    const struct recovered *x = *(struct recovered *const *)a, *y = *(struct recovered *const *)b;

    if (x->decided_index == y->decided_index) {
        return strcmp(x->vm, y->vm);
    }
    return x->decided_index - 1 < y->decided_index - 1 ? -1 : 1;
}

static void put_vms(struct json_object *o, const char *key, const struct recovery *v, GPtrArray *vms)
{
    struct json_object *list = put_list(o, key);

    g_ptr_array_sort(vms, compare_by_decision);
    for (guint i = 0; i < vms->len; i++) {
        append_json(list, recovered_vm_json(v, vms->pdata[i]));
    }
}

static struct json_object *recovery_json(const struct recovery *v)
{
    struct json_object *o = json_object_new_object();

    put_text_or_null(o, "node", v->node);
    put_text_or_null(o, "vm", v->vm);
    put_text_or_null(o, "why", v->why);
    put_time(o, "heard", v->heard_ms);
    put_time(o, "lost", v->lost_ms);
    put_bool(o, "seen", !v->unseen);
    put_time(o, "confirmed", v->confirmed_ms);
    put_text_or_null(o, "how", down_confirmation_method_json_name(v->how));
    put_text_or_null(o, "off_by", v->off_by);
    put_int(o, "fences", v->fences);
    put_text_or_null(o, "error", v->error);
    put_time(o, "back", v->back_ms);
    put_time(o, "ended", recovery_end_time_ms(v));
    put_time(o, "ready", recovery_ready_time_ms(v));
    steps_put_chain_and_slowest(o, v);
    put_vms(o, "vms", v, v->vms);
    put_vms(o, "displaced", v, v->displaced);
    put_text_or_null(o, "room_for", v->room_for);
    put_bool(o, "incomplete", v->incomplete);
    return o;
}

static gboolean is_vm(const void *entry, const void *name)
{
    const struct recovered *p = entry;

    return strcmp(p->vm, name) == 0 || strcmp(p->former_name, name) == 0;
}

static gboolean was_on_node(const void *entry, const void *name)
{
    const struct recovered *p = entry;

    return strcmp(p->from, name) == 0 || strcmp(p->to, name) == 0;
}

static bool any_vm(const struct recovery *v, GEqualFunc matches, const char *name)
{
    return g_ptr_array_find_with_equal_func(v->vms, name, matches, NULL) ||
           g_ptr_array_find_with_equal_func(v->displaced, name, matches, NULL);
}

struct json_object *recoveries_to_json(const struct recoveries *r, const char *node, const char *vm)
{
    struct json_object *document = json_object_new_object(), *list = put_list(document, "recoveries");

    for (guint i = r->all->len; i-- > 0;) {
        const struct recovery *v = r->all->pdata[i];

        if ((node == NULL || strcmp(v->node, node) == 0 || any_vm(v, was_on_node, node)) &&
            (vm == NULL || any_vm(v, is_vm, vm))) {
            append_json(list, recovery_json(v));
        }
    }
    put_json(document, "gaps", json_object_get(r->gaps));
    return document;
}
