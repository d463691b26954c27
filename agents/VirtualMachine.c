/* VirtualMachine: one libvirt domain as an OCF resource. */
#include "base/resident.h"
#include "vm/action.h"

static const struct ocf_param params[] = {VM_AGENT_PARAMS(OCF_PARAM, OCF_PARAM) OCF_PARAMS_END};

/* The order is that of the meta-data. Each row is defined next to its function (vm/action.h). */
#define ACTIONS(X)                                                                                           \
    X(start)                                                                                                 \
    X(stop)                                                                                                  \
    X(monitor)                                                                                               \
    X(migrate_to)                                                                                            \
    X(canary)                                                                                                \
    X(migrate_from)                                                                                          \
    X(validate_all)                                                                                          \
    X(save)                                                                                                  \
    X(restore)                                                                                               \
    X(receive)                                                                                               \
    X(inventory)                                                                                             \
    X(hook)                                                                                                  \
    X(checks)                                                                                                \
    X(guests)                                                                                                \
    X(load)                                                                                                  \
    X(details)                                                                                               \
    X(processors)                                                                                            \
    X(test_start)                                                                                            \
    X(software)                                                                                              \
    X(resume)                                                                                                \
    X(adopt)                                                                                                 \
    X(disks)                                                                                                 \
    X(update)                                                                                                \
    X(mirror)                                                                                                \
    X(rescue)                                                                                                \
    X(relocate)                                                                                              \
    X(settle)                                                                                                \
    X(needs)                                                                                                 \
    X(needs_many)                                                                                            \
    X(images)                                                                                                \
    X(switches)                                                                                              \
    X(sync)                                                                                                  \
    X(dump)                                                                                                  \
    X(test_route)                                                                                            \
    X(reach)                                                                                                 \
    X(take_over)                                                                                             \
    X(discard)                                                                                               \
    X(firmware)                                                                                              \
    X(expect)                                                                                                \
    X(make_placeholders)                                                                                     \
    X(remove_placeholders)                                                                                   \
    X(lock_disks)                                                                                            \
    X(test_locks)                                                                                            \
    X(copy)                                                                                                  \
    X(make_disks)                                                                                            \
    X(delete)                                                                                                \
    X(change_disks)                                                                                          \
    X(hand_over)                                                                                             \
    X(ask)                                                                                                   \
    X(release)                                                                                               \
    X(transfer)                                                                                              \
    X(survey)                                                                                                \
    X(reset)                                                                                                 \
    X(wake)                                                                                                  \
    X(pause)

#define X(name) extern const struct action_row action_##name;
ACTIONS(X)
#undef X

static const struct action_row *const actions[] = {
#define X(name) &action_##name,
    ACTIONS(X)
#undef X
};

static const struct ocf_agent agent = {
    "VirtualMachine",
    "A virtual machine (libvirt, QEMU)",
    "Starts, stops, monitors and migrates a virtual machine. A VM counts as stopped only if libvirt reports "
    "it as stopped and /proc shows no QEMU process for it. A restart or hang of libvirtd is therefore never "
    "mistaken for a VM failure.",
    params,
    NULL,
};

static int run_action(int argc, char **argv)
{
    return action_main(&agent, actions, sizeof actions / sizeof actions[0], argc, argv);
}

int main(int argc, char **argv)
{
    return resident_main(run_action, argc, argv);
}
