/* view_guest.c - shows application checks, hooks, lost uplinks and small MTUs in the status and in `explain`.
 */
#include "common/carrier.h"
#include "common/units.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/guest/mtu.h"
#include "service/view_impl.h"

#include <string.h>

struct json_object *view_app_check(const struct view *v, const struct vm *vm)
{
    struct json_object *o = json_object_new_object();
    bool failed = vm->check.state == CHECK_FAILED;

    view_put_text(o, "probe", vm->set.check);
    view_put_text(o, "state", app_check_state_name(vm));
    view_put_time(o, "since", vm->check.since_ms);
    view_put_text(o, "answer", vm->check.answer);
    view_put_text(o, "no_action", failed ? app_check_why_no_action(v->s, vm) : NULL);
    return o;
}

void view_app_check_problem(const struct view *v, const struct vm *vm, struct problems *list)
{
    const char *excuse = app_check_why_no_action(v->s, vm);
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "check the application in the guest; to reset the VM: clusterctl vm reset %s", vm->name);
    view_put_problem(list, PROBLEM_CHECK_FAILED, vm->name, hint,
                     "the application check '%.100s' of VM '%s' has failed: %s; %s%s", vm->set.check,
                     vm->name, vm->check.answer,
                     excuse != NULL ? "the VM is left running: " : "on_check_failed applies shortly",
                     excuse != NULL ? excuse : "");
}

struct json_object *view_hook(const struct vm *vm)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "program", vm->set.hook[0] != '\0' ? vm->set.hook : vm->hook.program);
    view_put_text(o, "pending_after", hook_owes_after(vm) ? hook_work_key(vm->hook.work) : NULL);
    view_put_text(o, "failure", vm->hook.failure);
    return o;
}

void view_overdue_hook_problem(const struct vm *vm, struct problems *list)
{
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "check the guest agent and the program; the call is repeated until you remove the hook: "
                "clusterctl vm set %s hook=none",
                vm->name);
    view_put_problem(list, PROBLEM_HOOK_OVERDUE, vm->name, hint,
                     "VM '%s' may still be prepared for work that has ended, because %s", vm->name,
                     vm->hook.failure);
}

static void put_stp_problem(const struct node *n, struct problems *list)
{
    char names[TEXT_SIZE];

    if (n == NULL || n->state != NODE_ONLINE || n->uplinks.delay_ms == 0) {
        return;
    }
    uplinks_format_list(n->uplinks.delayed, names);
    view_put_problem(
        list, PROBLEM_STP_DELAY, n->name, CARRIER_STP_HINT,
        "node '%s' runs STP on %.200s, so a VM that migrates or restarts there is unreachable for %s",
        n->name, names, duration_text(n->uplinks.delay_ms).text);
}

static void put_mtu_problem(const struct view *v, const struct vm *vm, node_set small, struct problems *list)
{
    const node_set own = small & vm_claim_set(vm), nodes = own != 0 ? own : small;
    char names[TEXT_SIZE], shortfall[TEXT_SIZE];

    (void)mtu_describe_shortfall(v->s, vm, node_set_first(nodes), shortfall);
    view_put_problem(
        list, PROBLEM_VM_DEGRADED, vm->name,
        "raise the MTU of that device and its ports in the host's network configuration, or give "
        "the VM's interface the <mtu> that the guest uses",
        "VM '%s' %s degraded on %s: %s", vm->name, own != 0 ? "is" : "would be",
        view_names_text(v, nodes, names, sizeof names), shortfall);
}

static void put_mtu_problems(const struct view *v, struct problems *list)
{
    const size_t most = problems_count(list) + VM_PROBLEMS_MAX;
    const node_set online = view_nodes_online(v->s);

    for (unsigned i = 0; i < v->s->vms && problems_count(list) < most; i++) {
        const struct vm *vm = v->s->vm[i];
        node_set small =
            vm->wanted == WANT_RUNNING ? mtu_too_small_on(v->s, vm, online & place_possible(vm)) : 0;

        if (small != 0) {
            put_mtu_problem(v, vm, small, list);
        }
    }
}

void view_uplink_problems(const struct view *v, struct problems *list)
{
    put_mtu_problems(v, list);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);
        char names[TEXT_SIZE];
        unsigned count, cut = 0, stay = 0;
        struct vm *const *on;

        put_stp_problem(n, list);
        if (n == NULL || n->state != NODE_ONLINE || n->uplinks.lost[0] == '\0') {
            continue;
        }
        on = state_on(v->s, id, &count);
        for (unsigned i = 0; i < count; i++) {
            bool lost =
                vm_claim(on[i], id) != NULL && vm_find_network_without_uplink(v->s, on[i], id) != NULL;

            cut += lost;
            stay += lost && !vm_moves_on_network_loss(v->s, on[i]);
        }
        uplinks_format_list(n->uplinks.lost, names);
        view_put_problem(list, PROBLEM_UPLINK_LOST, n->name,
                         stay > 0
                             ? "check the cable and the bridge's ports (bridge link); to migrate such VMs "
                               "automatically: clusterctl option set network_loss=move"
                             : "check the cable and the bridge's ports (bridge link)",
                         "node '%s' has no uplink for %.200s, which %u VM%s there use%s", n->name, names, cut,
                         cut == 1 ? "" : "s", cut == 1 ? "s" : "");
    }
}
