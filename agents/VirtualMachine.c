/* VirtualMachine: one libvirt domain as an OCF resource. */
#include "vm/action.h"

static const struct ocf_param params[] = {
    {"config", OCF_STRING, NULL, true, true, "path of the VM's libvirt domain XML",
     "Path of the domain XML, the same on every node. It needs a name and a uuid; its writable disks need "
     "cache='none' or "
     "'directsync'. The domain is made transient: libvirt stores nothing of it."},
    {"next", OCF_STRING, NULL, false, false, "path of the domain XML that a running VM is to become",
     "Path of the VM's next definition: update makes the running VM like it, as far as that is possible "
     "while it runs."},
    {"uuid", OCF_STRING, NULL, false, true, "UUID of the VM",
     "UUID of the VM: lets actions that only need to know which VM is meant (monitor, stop, …) work without "
     "the config."},
    {"hypervisor", OCF_STRING, "qemu:///system", false, false, "libvirt URI of this host",
     "libvirt URI of this host."},
    {"lock_dir", OCF_STRING, "/run/clusterd/vms", false, false, "folder of the locks",
     "Folder, local to the host, of the locks that each action on a VM holds while it is at work."},
    {"volume_dir", OCF_STRING, "/var/lib/clusterd/volumes", false, false, "folder of the volumes",
     "Folder in which each shared volume has its own; a VM's own folder lies on the volume of its first "
     "disk. What a VM has elsewhere is its host's."},
    {"cluster_id", OCF_STRING, "", false, false, "UUID of the cluster",
     "Selects the nonce files of the volumes."},
    {"nonces", OCF_STRING, "", false, false, "current nonces of the VM's volumes",
     "VOLUME=NONCE VOLUME=NONCE …: the action does nothing if a volume has a lower nonce on this host."},
    {"launcher", OCF_INTEGER, "0", false, false, "pid of the process that launched the agent",
     "When set, an action that changes a VM does nothing if that process is no more its parent."},
    {"state_file", OCF_STRING, NULL, false, true, "path of the saved memory state",
     "Path, on shared storage, of the file that save writes and restore reads; FILE.meta beside it says what "
     "it belongs to."},
    {"tag", OCF_STRING, NULL, false, false, "tag of the saved state",
     "An opaque word stored with a saved state; restore refuses a state with another."},
    {"last_cycle", OCF_STRING, "", false, false, "folder of the VM's replication",
     "When set, save waits until all that the VM has written is at the site that it goes to."},
    {"migration_uri", OCF_STRING, "qemu+ssh://%s/system", false, false, "libvirt URI of a migration's target",
     "How this host's libvirtd reaches the target's; %s stands for the target's name."},
    {"node_addresses", OCF_STRING, "", false, false, "IP addresses of another node, with commas",
     "Let migrate_to and reach try TLS to these first, where this host has a certificate of its cluster; "
     "migration_uri, or hypervisor, is the way to a node that has none."},
    {"migration_data_uri", OCF_STRING, NULL, false, false, "URI of a migration's data",
     "Where the memory is sent, such as tcp://%s or tcp://%s.migration.example; %s stands for the target's "
     "name. Unset: what the "
     "target's libvirt says."},
    {"migration_networks", OCF_STRING, "", false, false, "networks that a migration's data may take",
     "NAME=ADDRESS/MIB NAME=ADDRESS/MIB …, the best first: the target's address in each, and how many MiB a "
     "second may go there (0: any). When one does not carry it the next is tried, and at last the way by "
     "which "
     "libvirt is reached. Unused with migration_data_uri."},
    {"told", OCF_STRING, "", false, false, "path of a file with what has changed since",
     "migration_networks once more, whenever what it may send there is another rate: others share the "
     "networks."},
    {"migrate_paused", OCF_BOOLEAN, "0", false, false, "leave the VM paused on the target",
     "The VM arrives paused and is resumed by its own action."},
    {"migrate_unsafe", OCF_BOOLEAN, "0", false, false, "trust that the disks are shared",
     "Set it only where the disks are known to be shared and coherent although libvirt does not recognise "
     "their file system."},
    {"migrate_auto_converge", OCF_BOOLEAN, "1", false, false,
     "slow the guest when it dirties memory too fast",
     "Throttle the guest's CPUs when a live migration does not converge, as far as that needs."},
    {"migrate_bandwidth", OCF_INTEGER, "0", false, false, "bandwidth limit of a migration, MiB/s",
     "Bandwidth limit of a live migration in MiB/s; 0: libvirt's default."},
    {"migrate_max_downtime_ms", OCF_INTEGER, "0", false, false, "longest stop in a migration, ms",
     "The stop that a live migration aims at, in ms; 0: QEMU's default, 300."},
    {"migrate_method", OCF_STRING, "auto", false, false, "how the memory crosses the line",
     "auto, single (one stream), parallel (several), compressed or rdma."},
    {"migrate_line_kib_s", OCF_INTEGER, "0", false, false, "what the line carries, KiB/s",
     "As earlier migrations have shown: on a slow line the memory is compressed from the beginning. 0: not "
     "known."},
    {"migrate_transport", OCF_STRING, "auto", false, false, "who could read the memory on its way",
     "auto: encrypted where both hosts have a certificate of their cluster; tls: so, or not at all; plain: "
     "never; ssh: all through SSH."},
    {"migrate_stop_max_ms", OCF_INTEGER, "2000", false, false, "longest stop of a busy VM, ms",
     "How far that stop may be raised when the guest changes its memory as fast as the line carries it."},
    {"migrate_post_copy", OCF_BOOLEAN, "0", false, false, "let a busy VM go on before all of it has moved",
     "The last way for a VM whose live migration does not converge: it goes on at the target, and fetches "
     "the rest from here. When either host fails meanwhile, the VM has crashed."},
    {"libvirt_run_dir", OCF_STRING, "/run/libvirt/qemu", false, false, "where libvirt keeps what runs",
     "libvirt's folder of running domains: a file that it has written anew there may mean that disks have "
     "moved."},
    {"whole", OCF_BOOLEAN, "0", false, false, "the whole definition follows the running VM",
     "Let disks, stop and save tell of all that was changed in the running VM, such as memory and network "
     "cards, and not only of disks that have moved."},
    {"files", OCF_STRING, "", false, false, "checksum of what the VM takes from this host",
     "As `needs` has said it: a start is refused when it is another one now. Unset: that is not looked at."},
    {"images", OCF_STRING, "", false, false, "path of the record of the VM's image files",
     "The files that the VM last ran on, as an earlier action has printed them, and disks of other VMs."},
    {"image_check", OCF_STRING, "", false, false, "how to check the VM's image files",
     "For start and restore: start, first (ignore overlays that no VM uses) or confirmed (only record the "
     "files). For stop and save: guard (refuse if only the running VM still has an image). For images: "
     "running, "
     "stopped, watch or add. Unset: nothing is checked."},
    {"images_sealed", OCF_BOOLEAN, "0", false, false, "the record has the final times of the files",
     "The VM has not run since the record was made, so a file with another time was modified."},
    {"paths", OCF_STRING, NULL, false, false, "path of a list of files",
     "Path of a file that has one path a line. For mirror, settle and copy: a file of the VM that moves, and "
     "the one that "
     "it becomes, in turns; for delete: what is to go."},
    {"gone", OCF_BOOLEAN, "0", false, false, "the VM is another host's for good",
     "Let delete take the VM's own disks, too, as far as `paths` names them: it has copies there."},
    {"limit", OCF_INTEGER, "0", false, false, "bandwidth limit of a copy, bytes/s",
     "How fast disks are copied, in bytes a second; 0: without a limit."},
    {"stall_ms", OCF_INTEGER, "60000", false, false, "how long a copy may get no further, ms",
     "A copy of disks has no deadline: it ends when it has got no further for so long."},
    {"quick", OCF_BOOLEAN, "0", false, false, "suspend the VM for the rest of the copy",
     "Mirror a running VM's disks once while it runs; then it stands still until they are whole."},
    {"remote_uri", OCF_STRING, NULL, false, false, "libvirt URI of a host outside of the cluster",
     "Where hand_over brings the VM, and which host ask and release are about: qemu+ssh://HOST/system."},
    {"remote_host", OCF_STRING, "", false, false, "UUID of that host",
     "As an earlier action has said it: nothing is done when the URI leads to another host by now."},
    {"remote_pool", OCF_STRING, "", false, false, "storage pool, or folder, for its disks there",
     "Where its disks are to lie there; unset: in the pool 'default', or the one with most room."},
    {"networks", OCF_STRING, "", false, false, "networks that take the place of others there",
     "OLD=NEW OLD=NEW …: by the names of networks or bridges; others keep their name."},
    {"sources", OCF_STRING, "", false, false, "where the volumes come from",
     "VOLUME=SOURCE VOLUME=SOURCE …: where the other host may have the same folder."},
    {"check", OCF_BOOLEAN, "0", false, false, "only look whether it could be done",
     "Let hand_over only say what speaks against it, and how many bytes it would copy."},
    {"marks", OCF_BOOLEAN, "0", false, false, "tell which VMs clusterd has started",
     "Let the inventory tell which VMs bear the mark that clusterd's start gives them."},
    {"definitions", OCF_BOOLEAN, "0", false, false, "tell which VMs libvirt could start",
     "Let the inventory tell which VMs that are off libvirt has a definition of, which anybody could start."},
    {"ended", OCF_STRING, "", false, false, "VMs of which the inventory tells how they ended",
     "UUID NAME UUID NAME …: the inventory names those that are gone because their guest has shut itself "
     "down."},
    {"guests", OCF_STRING, "", false, false, "VMs whose guest agents are asked", "UUID UUID …"},
    {"vms", OCF_STRING, "", false, false, "VMs whose processors are looked at", "UUID UUID …"},
    {"again", OCF_BOOLEAN, "0", false, false, "see to a save whose agent was killed",
     "Only what that has begun is ended, or gets its name."},
    {"cpu_model", OCF_STRING, "", false, false, "CPU model that the VM starts with",
     "One that all hosts have, in the place of the domain's."},
    {"detail", OCF_BOOLEAN, "0", false, false, "tell more of each VM",
     "Let the inventory tell why each VM has ended that `ended` names, and which paused ones were suspended "
     "by "
     "hand."},
    {"stay_paused", OCF_BOOLEAN, "0", false, false, "leave a suspended VM suspended",
     "Let resume only delete the state_file: the VM was suspended by hand before it was moved."},
    {"warm", OCF_BOOLEAN, "0", false, false, "the target reads the memory meanwhile",
     "Let save write the memory while the guest runs, and restore take what receive has read of it here."},
    {"force", OCF_BOOLEAN, "0", false, false, "stop at once",
     "Stop without asking the guest: as if the power was cut."},
    {"grace_ms", OCF_INTEGER, "0", false, false, "time for the guest to shut down, ms",
     "How long a stop waits for the guest before it ends it by force; 0, or more than fits: as long as the "
     "time-out allows."},
    {"host_cache", OCF_BOOLEAN, "0", false, false, "accept the host's page cache",
     "The VM's disks may have a cache mode that writes through the host's page cache, but for 'unsafe'. Such "
     "a "
     "VM cannot move live, and after its end on a host that lives on its images have to be synced there."},
    {"remote_uri", OCF_STRING, NULL, false, false, "libvirt URI of a host outside of the cluster",
     "From which host take_over brings the VM."},
    {"off", OCF_BOOLEAN, "0", false, false, "the VM is off", "A VM that is off at that host stays off here."},
    {"stays", OCF_BOOLEAN, "0", false, false, "the VM is not brought any more",
     "take_over only looks where it is: a VM that its host still has stays there."},
    {"old_disks", OCF_STRING, "", false, false, "files that the VM has left at that host",
     "One a line: what discard deletes there. None: it only says which host that is."},
    {"nodes_off", OCF_STRING, "", false, false, "names of nodes that are off",
     "With blanks. A file server may keep their locks on the VM's block devices for a while: they do not "
     "count."},
    {"arrives", OCF_BOOLEAN, "0", false, false, "the VM comes by live migration",
     "Let lock-disks take the disks although another host has them, too."},
    {"domain", OCF_STRING, NULL, false, false, "name or UUID of a domain that libvirt has",
     "Of which domain dump prints the XML: its name or its UUID."},
    {NULL, OCF_STRING, NULL, false, false, NULL, NULL},
};

/* The order is that of the meta-data. Each row is defined next to its function (vm/action.h). */
#define ACTIONS(X)                                                                                           \
    X(start)                                                                                                 \
    X(stop)                                                                                                  \
    X(monitor)                                                                                               \
    X(migrate_to)                                                                                            \
    X(migrate_from)                                                                                          \
    X(validate_all)                                                                                          \
    X(save)                                                                                                  \
    X(restore)                                                                                               \
    X(receive)                                                                                               \
    X(inventory)                                                                                             \
    X(guests)                                                                                                \
    X(processors)                                                                                            \
    X(resume)                                                                                                \
    X(adopt)                                                                                                 \
    X(disks)                                                                                                 \
    X(update)                                                                                                \
    X(mirror)                                                                                                \
    X(settle)                                                                                                \
    X(needs)                                                                                                 \
    X(images)                                                                                                \
    X(sync)                                                                                                  \
    X(dump)                                                                                                  \
    X(reach)                                                                                                 \
    X(take_over)                                                                                             \
    X(discard)                                                                                               \
    X(firmware)                                                                                              \
    X(expect)                                                                                                \
    X(lock_disks)                                                                                            \
    X(copy)                                                                                                  \
    X(make_disks)                                                                                            \
    X(delete)                                                                                                \
    X(hand_over)                                                                                             \
    X(ask)                                                                                                   \
    X(release)                                                                                               \
    X(reset)                                                                                                 \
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
    "Starts, stops, watches and moves a virtual machine. libvirt is asked, and /proc is looked at: a VM "
    "counts as not running "
    "only when libvirt says so and no QEMU process of it exists, so neither a restart nor a hang of libvirtd "
    "is taken for "
    "its death.",
    params,
    NULL,
};

int main(int argc, char **argv)
{
    return action_main(&agent, actions, sizeof actions / sizeof actions[0], argc, argv);
}
