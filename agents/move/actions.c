/* Rows of the actions that still do their own setup. A converted action takes its row along. */
#include "move/route.h"
#include "vm/action.h"

#define ADAPT(function)                                                                                      \
    static int call_##function(struct action *a)                                                             \
    {                                                                                                        \
        (void)a;                                                                                             \
        return function();                                                                                   \
    }

ADAPT(migrate_to)
const struct action_row action_migrate_to = {
    .name = "migrate_to",
    .timeout_s = 600,
    .run = call_migrate_to,
};

ADAPT(migrate_from)
const struct action_row action_migrate_from = {
    .name = "migrate_from",
    .timeout_s = 60,
    .run = call_migrate_from,
};

ADAPT(save_save)
const struct action_row action_save = {
    .name = "save",
    .timeout_s = 600,
    .description = "writes the memory to state_file and ends the VM; a failure leaves it running. Refused "
                   "where the memory would fill the volume, which would pause all VMs there.",
    .needs = NEEDS_IMAGE_GUARD,
    .run = call_save_save,
};

ADAPT(save_restore)
const struct action_row action_restore = {
    .name = "restore",
    .timeout_s = 600,
    .description =
        "reads it back, paused; refused when the tag, the file or a disk is not as it was at the save.",
    .run = call_save_restore,
};

ADAPT(run_receive)
const struct action_row action_receive = {
    .name = "receive",
    .timeout_s = 600,
    .description = "reads a VM's memory here while another host saves it with warm=1, into a domain that "
                   "stands paused; restore with warm=1 takes it.",
    .run = call_run_receive,
};

ADAPT(mirror_mirror)
const struct action_row action_mirror = {
    .name = "mirror",
    .timeout_s = 604800,
    .description = "copies a running VM's disks to new files, which it has from then on; leaves it paused, "
                   "and says its new definition. A failure before that moment leaves all as it was.",
    .run = call_mirror_mirror,
};

ADAPT(mirror_settle)
const struct action_row action_settle = {
    .name = "settle",
    .timeout_s = 60,
    .description = "ends what is left of a mirror whose agent has died, and says which files the VM has.",
    .run = call_mirror_settle,
};

ADAPT(run_reach)
const struct action_row action_reach = {
    .name = "reach",
    .timeout_s = 30,
    .description =
        "prints the URI by which this host reaches the libvirt at node_addresses or else at hypervisor.",
    .run = call_run_reach,
};

ADAPT(run_copy)
const struct action_row action_copy = {
    .name = "copy",
    .timeout_s = 600,
    .description =
        "copies files of a VM that is off, as `paths` says, and tells the definition that names the copies.",
    .run = call_run_copy,
};

ADAPT(run_make_disks)
const struct action_row action_make_disks = {
    .name = "make_disks",
    .timeout_s = 120,
    .description = "makes a logical volume for each disk that moves to an LVM group, as `paths` says; they "
                   "are active nowhere.",
    .run = call_run_make_disks,
};

ADAPT(run_delete)
const struct action_row action_delete = {
    .name = "delete",
    .timeout_s = 600,
    .description =
        "deletes the files of `paths` if nothing needs them any more; says of each that stays why.",
    .run = call_run_delete,
};
