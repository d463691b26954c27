/*
 * agent_protocol.h - the parameters that clusterd passes to its agents, and the results that they print.
 *
 * The code of both clusterd and the agents is generated from these lists. In clusterd/shell, using an
 * unlisted name is a compile error; tests/protocol finds unlisted names in the other sources.
 * docs/dev/extending.md shows how to add a name.
 */
#ifndef CLUSTERD_COMMON_AGENT_PROTOCOL_H
#define CLUSTERD_COMMON_AGENT_PROTOCOL_H

#include <string.h>

/* ---- parameters ---- */

/*
 * X(name, type, default, required, unique, short description, long description), as in struct ocf_param and
 * in the order of the agent's meta-data. REPEATED is for a name that the released meta-data lists twice.
 */
#define VM_AGENT_PARAMS(X, REPEATED)                                                                          \
    X(config, OCF_STRING, NULL, true, true, "path of the VM's libvirt domain XML",                            \
      "Path of the domain XML, the same on every node. It must contain a name and a UUID. Writable disks "    \
      "need cache='none' or 'directsync'. The domain is transient: libvirt does not store its definition.")   \
    X(next, OCF_STRING, NULL, false, false, "path of the VM's new domain XML",                                \
      "Path of the VM's new definition. The update action applies as much of it as possible to the running "  \
      "VM.")                                                                                                  \
    X(uuid, OCF_STRING, NULL, false, true, "UUID of the VM",                                                  \
      "UUID of the VM. If it is set, actions that only need to identify the VM (monitor, stop, …) do not "  \
      "need the config parameter.")                                                                           \
    X(hypervisor, OCF_STRING, "qemu:///system", false, false, "libvirt URI of this host",                     \
      "libvirt URI of this host.")                                                                            \
    X(lock_dir, OCF_STRING, "/run/clusterd/vms", false, false, "lock directory",                              \
      "Local directory for lock files. An action of this agent locks its VM's file while it runs.")           \
    X(volume_dir, OCF_STRING, "/var/lib/clusterd/volumes", false, false, "directory of the volumes",          \
      "Directory with one subdirectory for each shared volume. The cluster keeps its files for a VM on the "  \
      "volume that holds the VM's first disk. Files outside this directory are treated as not shared.")       \
    X(cluster_id, OCF_STRING, "", false, false, "UUID of the cluster",                                        \
      "UUID of the cluster. The agent uses it to find a counter file that this cluster keeps on each "        \
      "volume. The counter shows whether the storage is an outdated copy.")                                   \
    X(nonces, OCF_STRING, "", false, false,                                                                   \
      "counter values used to detect an outdated copy of the VM's volumes",                                   \
      "VOLUME=NONCE VOLUME=NONCE …: NONCE is the last value of a counter that the cluster writes to the "   \
      "volume. If this host reads a lower value, it sees an outdated copy of the volume, and the action "     \
      "does nothing.")                                                                                        \
    X(launcher, OCF_INTEGER, "0", false, false, "PID of the process that launched the agent",                 \
      "If set, the agent refuses to change a VM once the process with this PID has exited.")                  \
    X(state_file, OCF_STRING, NULL, false, true, "path of the saved state",                                   \
      "Path of the file on shared storage that the 'save' action writes and the 'restore' action reads. "     \
      "FILE.meta in the same directory identifies the saved state.")                                          \
    X(tag, OCF_STRING, NULL, false, false, "identifier of the saved state",                                   \
      "An arbitrary string that the save action stores with the saved state. The restore action refuses a "   \
      "saved state with a different identifier.")                                                             \
    X(last_cycle, OCF_STRING, "", false, false, "replication directory of the VM",                            \
      "If set, the save action waits until all of the VM's disk writes have been replicated to the replica "  \
      "site.")                                                                                                \
    X(migration_uri, OCF_STRING, "qemu+ssh://%s/system", false, false,                                        \
      "libvirt URI of the migration target",                                                                  \
      "URI by which this host's libvirtd connects to the target's libvirtd; %s is replaced by the target's "  \
      "name.")                                                                                                \
    X(node_addresses, OCF_STRING, "", false, false, "comma-separated IP addresses of another node",           \
      "If this host has a cluster certificate, the 'migrate_to' and 'reach' actions first try to connect "    \
      "to the other node at these addresses with TLS. If this host has no certificate or the connection "     \
      "fails, they use the URI in the 'migration_uri' or 'hypervisor' parameter.")                            \
    X(migration_data_uri, OCF_STRING, NULL, false, false, "URI for the migration data",                       \
      "URI to which a live migration sends the VM's memory, such as tcp://%s or "                             \
      "tcp://%s.migration.example; %s is replaced by the target's name. If unset, the target's libvirt "      \
      "chooses the address. A tunnel does not use this URI.")                                                 \
    X(migration_networks, OCF_STRING, "", false, false, "networks for the migration data",                    \
      "Space-separated list of NAME=ADDRESS/MIB, preferred network first. ADDRESS is the target's address "   \
      "in network NAME. MIB is the bandwidth limit in MiB/s (0: no limit). If a network fails, the next is "  \
      "tried, and finally the address of the libvirt connection. Ignored if migration_data_uri is set.")      \
    X(told, OCF_STRING, "", false, false,                                                                     \
      "path of a file with the running migration's current bandwidth limits",                                 \
      "Path of a file with updated bandwidth limits, in the format of migration_networks. It is rewritten "   \
      "whenever the bandwidth allotted to this migration changes.")                                           \
    X(migrate_paused, OCF_BOOLEAN, "0", false, false, "leave the VM paused on the target",                    \
      "The VM arrives paused and is resumed by a separate action.")                                           \
    X(migrate_unsafe, OCF_BOOLEAN, "0", false, false, "assume that the disks are shared",                     \
      "Skips libvirt's check that live migration is safe. Set this only if the disks are shared and "         \
      "cache-coherent, but libvirt does not recognize their file system.")                                    \
    X(exclusive_volumes, OCF_STRING, "", false, false, "exclusive volumes that move with the VM",             \
      "Three lines for each volume: its path, its device, and the names of its OCF agents. The VM arrives "   \
      "on placeholders, and the resume action reopens its images. Requires migrate_paused.")                  \
    X(migrate_auto_converge, OCF_BOOLEAN, "1", false, false,                                                  \
      "throttle a guest that dirties memory too fast",                                                        \
      "If a live migration does not converge, throttle the guest's CPUs as much as necessary.")               \
    X(migrate_bandwidth, OCF_INTEGER, "0", false, false, "bandwidth limit of a migration, MiB/s",             \
      "Bandwidth limit of a live migration in MiB/s; 0: libvirt's default.")                                  \
    X(migrate_max_downtime_ms, OCF_INTEGER, "0", false, false,                                                \
      "downtime that a live migration aims for, in ms",                                                       \
      "The downtime that a live migration aims for, in ms; 0: QEMU's default of 300.")                        \
    X(migrate_method, OCF_STRING, "auto", false, false, "how the memory is transferred",                      \
      "auto, single (one stream), parallel (several streams), compressed or rdma.")                           \
    X(migrate_line_kib_s, OCF_INTEGER, "0", false, false, "bandwidth of the network link, KiB/s",             \
      "Bandwidth measured in earlier migrations, in KiB/s, or 0 if unknown. If this value shows that the "    \
      "link is slow, the VM's memory is compressed from the start of the migration.")                         \
    X(migrate_transport, OCF_STRING, "auto", false, false, "encryption of the migration data",                \
      "auto: TLS, or else a tunnel through SSH; unencrypted only if migration_uri uses qemu+tcp. tls: only "  \
      "TLS. plain: never encrypted. ssh: only the tunnel.")                                                   \
    X(migrate_stop_max_ms, OCF_INTEGER, "2000", false, false,                                                 \
      "maximum downtime when migrating a busy VM, in ms",                                                     \
      "If the guest dirties memory as fast as it is transferred, the allowed downtime is raised step by "     \
      "step up to this limit.")                                                                               \
    X(migrate_post_copy, OCF_BOOLEAN, "0", false, false, "allow post-copy migration",                         \
      "Last resort if a live migration does not converge: the VM continues on the target and fetches its "    \
      "remaining memory from the source. If either host fails during that time, the VM crashes.")             \
    X(libvirt_run_dir, OCF_STRING, "/run/libvirt/qemu", false, false, "libvirt's runtime directory",          \
      "Directory with libvirt's status files of running domains. A changed file tells the agent that the "    \
      "VM may now use other disk paths, as after a block copy.")                                              \
    X(whole, OCF_BOOLEAN, "0", false, false,                                                                  \
      "report every change made to the running VM, not only moved disks",                                     \
      "If set, the 'disks', 'stop' and 'save' actions report every change made to the running VM, such as "   \
      "to its memory size or network interfaces. Otherwise they report only disks that were moved.")          \
    X(files, OCF_STRING, "", false, false, "checksum of the host-local files that the VM uses",               \
      "Checksum of the host-local files that the VM uses, as printed by the 'needs' action. The VM is not "   \
      "started if the files have changed. If unset, they are not checked.")                                   \
    X(images, OCF_STRING, "", false, false, "path of a file that lists the VM's known disk images",           \
      "This file lists the disk images that the VM last used, and the disks of other VMs. The agent reads "   \
      "it to avoid starting the VM from an outdated image. For 'needs', it lists the VMs that run "           \
      "elsewhere, whose images must not be opened.")                                                          \
    X(image_check, OCF_STRING, "", false, false, "how to check the VM's image files",                         \
      "Before a start or restore: 'start' refuses to run the VM from outdated disk images; 'first' does "     \
      "the same, but ignores overlays that no VM uses; 'confirmed' accepts outdated images. Before an "       \
      "update: 'start' checks the new disks in the same way. Before a stop "                                  \
      "or save: 'guard' refuses the action if only the running VM still has the data of a deleted image. "    \
      "For the 'images' action, use 'running', 'stopped', 'watch', 'add' or 'screen'. If unset, nothing is "  \
      "checked.")                                                                                             \
    X(images_sealed, OCF_BOOLEAN, "0", false, false,                                                          \
      "whether the disk images should be unchanged, because the VM has not run since the file in parameter "  \
      "'images' was written",                                                                                 \
      "If set, a disk image counts as modified when its modification time differs from the time recorded "    \
      "in the 'images' file. If not set, the agent checks only whether the image is older.")                  \
    X(images_time, OCF_STRING, "", false, false, "when the disks of other VMs need to be read again",         \
      "SESSION NOW SINCE: clusterd's session, and two positions in its journal. The agent does not read a "   \
      "disk of another VM again if it has done so since SINCE. If unset, it reads them all.")                 \
    X(images_survey, OCF_BOOLEAN, "0", false, false, "whether to report other VMs' overlays",                 \
      "If set, the agent prints which disks of other VMs in the 'images' file have a backing file.")          \
    X(paths, OCF_STRING, NULL, false, false, "path of a list of files",                                       \
      "Path of a file with one path on each line. For the 'mirror', 'settle' and 'copy' actions, each "       \
      "source file is followed by its destination. For the 'delete' action, the lines are the files to "      \
      "delete.")                                                                                              \
    X(secrets, OCF_STRING, "", false, false, "libvirt secrets of the network volumes in a disk copy",         \
      "SOURCE=UUID SOURCE=UUID ...: the libvirt secret for each Ceph pool that the action uses.")             \
    X(lvm_lock_volume, OCF_STRING, "", false, false, "volume with the lock for LVM volume groups",            \
      "Path of a directory volume. Set if replication also creates logical volumes in a volume group that "   \
      "the action changes.")                                                                                  \
    X(checked, OCF_STRING, "", false, false, "existing target disks that were found empty for this VM",       \
      "Space-separated numbers, as printed by the 'make_disks' action. That action accepts such a disk "      \
      "even if it holds a partial copy. If set, 'mirror' and 'copy' write to no other existing disk.")        \
    X(disk_users, OCF_STRING, "", false, false, "path of a list of the disks that are in use",                \
      "Each line has a disk or file, a tab, and its user. No such disk or file is overwritten.")              \
    X(gone, OCF_BOOLEAN, "0", false, false, "the VM has permanently moved to a host outside the cluster",     \
      "Set if the VM and its disks moved to a host outside the cluster. The 'delete' action may then also "   \
      "delete the VM's own disks. The disks must be listed in the file given by the 'paths' parameter.")      \
    X(limit, OCF_INTEGER, "0", false, false, "bandwidth limit of a copy, bytes/s",                            \
      "Bandwidth limit for copying disks, in bytes per second; 0: no limit.")                                 \
    X(stall_ms, OCF_INTEGER, "60000", false, false, "how long a disk copy may make no progress, ms",          \
      "A disk copy has no overall timeout. It fails after this long without progress.")                       \
    X(quick, OCF_BOOLEAN, "0", false, false, "pause the VM to finish copying its disks",                      \
      "Copy the disks in one pass while the VM runs. Then pause the VM and copy the blocks that changed "     \
      "meanwhile.")                                                                                           \
    X(store_addresses, OCF_BOOLEAN, "0", false, false, "report the device addresses that libvirt assigned",   \
      "With 'whole', the reported domain XML includes the device addresses and the generation ID.")           \
    X(keep_memory, OCF_BOOLEAN, "0", false, false, "do not change the running VM's memory size",              \
      "The 'update' action then leaves a new memory size pending.")                                           \
    X(image_marks, OCF_BOOLEAN, "0", false, false, "write marker files beside the images",                    \
      "A snapshot revert or disk switch that is interrupted then prevents a start from outdated images.")     \
    X(unmarked, OCF_BOOLEAN, "0", false, false, "list the left disks that have no marker",                    \
      "The 'inventory' action then lists the disks that a VM has left and that no shared storage records.")   \
    X(disks_moved, OCF_BOOLEAN, "0", false, false, "the VM has just switched to new disk files",              \
      "The 'resume' action then also updates the paths in libvirt's snapshot metadata.")                      \
    X(remote_uri, OCF_STRING, NULL, false, false, "libvirt URI of a host outside the cluster",                \
      "libvirt URI of the host outside the cluster, in the form qemu+ssh://HOST/system. The 'hand_over', "    \
      "'ask' and 'release' actions connect to this host.")                                                    \
    X(remote_host, OCF_STRING, "", false, false, "UUID of the host outside the cluster",                      \
      "UUID of the host outside the cluster, as printed by an earlier action. The action does nothing if "    \
      "remote_uri now leads to a different host.")                                                            \
    X(remote_pool, OCF_STRING, "", false, false,                                                              \
      "storage pool or directory on the host outside the cluster",                                            \
      "Storage pool or directory for the VM's disks on the host outside the cluster. If unset: the pool "     \
      "'default', or the pool with the most free space.")                                                     \
    X(networks, OCF_STRING, "", false, false, "network mapping",                                              \
      "OLD=NEW OLD=NEW …: maps names of networks or bridges to those on the target. Other names are kept.")   \
    X(sources, OCF_STRING, "", false, false, "source paths of the volumes",                                   \
      "VOLUME=SOURCE VOLUME=SOURCE …: the source directory of each volume. When a VM moves to a host "      \
      "outside the cluster, the agent checks whether that host has the same storage mounted at these "        \
      "paths.")                                                                                               \
    X(check, OCF_BOOLEAN, "0", false, false, "dry run",                                                       \
      "If set, the 'hand_over' action does not move the VM out of the cluster. It only reports what would "   \
      "prevent the migration, and how many bytes it would copy.")                                             \
    X(keep, OCF_BOOLEAN, "0", false, false, "keep the old disks",                                             \
      "If set, the 'transfer' and 'hand_over' actions do not delete the old disks. The 'mirror' and "         \
      "'copy' actions record the old files, so that a move back can reuse them.")                             \
    X(reuse, OCF_BOOLEAN, "0", false, false, "overwrite the files that were kept",                            \
      "If set, the 'mirror' and 'copy' actions update the old files that 'keep' has left on the target "      \
      "volume.")                                                                                              \
    X(unencrypted, OCF_BOOLEAN, "0", false, false, "allow an unencrypted migration with an external host",    \
      "If set, the 'hand_over', 'take_over' and 'transfer' actions send memory and disks unencrypted.")       \
    X(cluster_vm, OCF_STRING, "", false, false, "UUID of a VM that a cluster manages",                        \
      "The 'transfer' action refuses to move the VM with this UUID.")                                         \
    X(marks, OCF_BOOLEAN, "0", false, false, "report which VMs clusterd has started",                         \
      "If set, the inventory action, which lists this host's VMs, also reports which of them were started "   \
      "by clusterd.")                                                                                         \
    X(definitions, OCF_BOOLEAN, "0", false, false, "report stopped VMs that are defined in libvirt",          \
      "If set, the 'inventory' action, which lists this host's VMs, includes stopped VMs that have a "        \
      "persistent libvirt definition. Such VMs could be started outside the cluster.")                        \
    X(ended, OCF_STRING, "", false, false, "VMs to check for a shutdown from inside the guest",               \
      "A list of VMs in the form UUID NAME UUID NAME …. The 'inventory' action reports which of them were " \
      "shut down from inside the guest.")                                                                     \
    X(guests, OCF_STRING, "", false, false, "VMs whose guest agents are queried", "UUID UUID …")              \
    X(vms, OCF_STRING, "", false, false, "VMs whose CPU features are checked", "UUID UUID …")                 \
    X(again, OCF_BOOLEAN, "0", false, false, "finish a VM save that was interrupted",                         \
      "If set, the save action only completes or cleans up an earlier save that was interrupted. It does "    \
      "not begin a new one. The canary action returns and stops its VM instead of starting one.")             \
    X(cpu_model, OCF_STRING, "", false, false, "CPU model that the VM starts with",                           \
      "A CPU model that all hosts support. It replaces the CPU model in the domain XML.")                     \
    X(cpu_flags, OCF_STRING, "", false, false, "CPU flags that are added to cpu_model",                       \
      "The mitigation flags that all hosts support, and their physical address bits as phys-bits=N.")         \
    X(cpu_features, OCF_STRING, "", false, false, "CPU features that the guest may have seen",                \
      "A migration or restore is refused if the new host lacks one of these features.")                       \
    X(offers, OCF_STRING, "", false, false, "features that this host has reported",                           \
      "The 'needs' action compares the VM with these words, which the 'processors' action has printed.")      \
    X(detail, OCF_BOOLEAN, "0", false, false, "report why VMs are stopped or paused",                         \
      "If set, the 'inventory' action (which lists this host's VMs) reports why each VM in the 'ended' "      \
      "parameter has stopped, and which paused VMs were suspended manually.")                                 \
    X(conditions, OCF_BOOLEAN, "0", false, false, "report sleeping guests and stalled QEMU processes",        \
      "If set, the 'inventory' action reports guests in ACPI S3, and stopped or blocked QEMU processes.")     \
    X(stay_paused, OCF_BOOLEAN, "0", false, false, "leave a suspended VM suspended",                          \
      "If set, the resume action deletes the saved state file but leaves the VM paused. Used for a VM that "  \
      "was suspended manually before it was moved.")                                                          \
    X(set_clock, OCF_BOOLEAN, "0", false, false, "set the guest's clock after the resume",                    \
      "If set, or if state_file is set, the resume action sets the clock through the guest agent.")           \
    X(warm, OCF_BOOLEAN, "0", false, false, "save the memory while the guest runs",                           \
      "If set, the 'save' action saves the VM's memory while the guest keeps running. On the target node, "   \
      "'receive' loads that memory in advance, and 'restore' then uses it.")                                  \
    X(pause_first, OCF_BOOLEAN, "0", false, false, "with warm, pause the guest for the whole save",           \
      "The target node still loads the memory while it is being saved.")                                      \
    X(needs_target, OCF_BOOLEAN, "0", false, false, "with warm, stop the VM only if the target accepts it",   \
      "If 'receive' fails on the target node, 'save' fails too, and the VM stays on this node.")              \
    X(force, OCF_BOOLEAN, "0", false, false, "power off immediately",                                         \
      "Power the VM off without a guest shutdown.")                                                           \
    X(grace_ms, OCF_INTEGER, "0", false, false, "time for the guest to shut down, ms",                        \
      "How long the 'stop' action waits for the guest to shut down before it powers the VM off. If the "      \
      "value is 0 or exceeds the action's timeout, the action waits as long as the timeout allows.")          \
    X(spare_writing, OCF_BOOLEAN, "0", false, false, "do not power off a guest that still writes",            \
      "If the guest has written to its disks within a minute of the end of its time to shut down, the "       \
      "'stop' action fails and leaves it running.")                                                           \
    X(host_cache, OCF_BOOLEAN, "0", false, false, "allow the host's page cache",                              \
      "If set, the VM's disks may use any cache mode except 'unsafe', including those that use the host's "   \
      "page cache. Such a VM cannot be live-migrated. After it stops, its host must flush the cached "        \
      "writes before the VM starts elsewhere.")                                                               \
    REPEATED(remote_uri, OCF_STRING, NULL, false, false, "libvirt URI of a host outside the cluster",         \
             "The host outside the cluster from which the 'take_over' action migrates the VM.")               \
    X(off, OCF_BOOLEAN, "0", false, false, "whether the VM to import is stopped",                             \
      "Set if the VM is stopped on the host outside the cluster. The VM then stays stopped after the "        \
      "import.")                                                                                              \
    X(stays, OCF_BOOLEAN, "0", false, false,                                                                  \
      "do not migrate; only report which host has the VM after an interrupted import",                        \
      "If set, the 'take_over' action only reports whether the VM is on this host or still on the host "      \
      "outside the cluster. It does not migrate the VM.")                                                     \
    X(old_disks, OCF_STRING, "", false, false, "files to delete on the host from which the VM was imported",  \
      "The files that the 'discard' action deletes on the host outside the cluster, one per line. If the "    \
      "list is empty, the action deletes nothing and only prints the UUID of that host.")                     \
    X(nodes_off, OCF_STRING, "", false, false, "names of nodes that are powered off",                         \
      "Names of powered-off nodes, separated by spaces. Their locks on the VM's block devices are ignored, "  \
      "because a file server may keep the locks of a dead host for a while.")                                 \
    X(arrives, OCF_BOOLEAN, "0", false, false, "whether the VM is being live-migrated to this node",          \
      "If set, the lock-disks action locks the VM's disks even though the migration's source node still "     \
      "has them locked.")                                                                                     \
    X(shared_disks, OCF_BOOLEAN, "0", false, false, "allow shareable disks",                                  \
      "If set, raw disks may be marked shareable. QEMU does not lock them, so the caller must ensure that "   \
      "only "                                                                                                 \
      "cooperating guests run on them.")                                                                      \
    X(heartbeat_ms, OCF_INTEGER, "0", false, false, "heartbeat timeout of the VM's guest cluster, in ms",     \
      "If set, a live migration allows at most a third of this time as downtime, and neither throttles the "  \
      "guest nor compresses all its memory.")                                                                 \
    X(checks, OCF_STRING, "", false, false, "application checks to run",                                      \
      "One line for each VM: its UUID, a space, and its check, such as tcp:5432.")                            \
    X(booting, OCF_BOOLEAN, "0", false, false, "the checked VMs are booting",                                 \
      "If set, the checks action waits only briefly for a connection, because it is repeated soon.")          \
    X(hook, OCF_STRING, "", false, false, "program to run in the guest",                                      \
      "The program that the hook action runs, and its arguments, separated by spaces.")                       \
    X(hook_ms, OCF_INTEGER, "60000", false, false, "timeout of that program",                                 \
      "Time for which the hook action waits for the program to exit, in milliseconds.")                       \
    X(domain, OCF_STRING, NULL, false, false, "name or UUID of a libvirt domain",                             \
      "Name or UUID of the domain whose XML the dump action prints.")                                         \
    X(change, OCF_STRING, "", false, false, "the change to make to the VM's disks",                           \
      "For the 'change_disks' action: snapshot-add, snapshot-revert, snapshot-remove or resize. For the "     \
      "'delete' action, 'delete' means that the VM is being removed together with its disks.")                \
    X(change_name, OCF_STRING, "", false, false, "name of the snapshot or disk to change",                    \
      "The name of the snapshot or, for a resize, the disk's target, such as vda.")                           \
    X(freeze, OCF_BOOLEAN, "1", false, false, "freeze the guest's file systems for a snapshot",               \
      "If not set, the snapshot of a running VM is crash-consistent even if the guest runs an agent.")        \
    X(freeze_windows, OCF_BOOLEAN, "0", false, false, "also freeze a Windows guest",                          \
      "By default, Windows takes a freeze for a full backup, which breaks the guest's differential "          \
      "backups.")                                                                                             \
    X(description, OCF_STRING, "", false, false, "description of a new snapshot",                             \
      "A text that is stored with the snapshot.")                                                             \
    X(size, OCF_STRING, "", false, false, "new size of a disk, in bytes",                                     \
      "The new size of the disk in bytes or, after a plus sign, the number of bytes to add.")

#define VOLUME_AGENT_PARAMS(X)                                                                               \
    X(name, OCF_STRING, NULL, true, true, "name of the volume",                                              \
      "Name of the volume, the same on each node.")                                                          \
    X(source, OCF_STRING, NULL, true, false, "source directory on this host",                                \
      "Absolute path of a directory on storage that all nodes share. The agent bind-mounts this directory "  \
      "at the volume's mount point (parameter 'path').")                                                     \
    X(type, OCF_STRING, "directory", false, true, "directory, device, network or exclusive",                 \
      "directory: disks are files in the source directory. device: disks are block devices in the source "   \
      "directory or LVM volume group. network: disks are on a server, such as rbd:vms or nbd:storage. "      \
      "exclusive: the source is a block device whose file system is mounted on one node at a time. For "     \
      "device and network volumes, the agent only checks the storage, and the volume's path is its source.") \
    X(secret, OCF_STRING, "", false, false,                                                                  \
      "UUID of the libvirt secret for the storage server of a network volume",                               \
      "The secret must be defined in this host's libvirt. Leave this empty if the server needs no secret.")  \
    X(agents, OCF_STRING, "", false, false, "OCF agents that mount the volume",                              \
      "For a volume of type 'exclusive': the OCF agents that mount it, in start order. Each has a line "     \
      "with its name (ocf:PROVIDER:TYPE), followed by one line for each parameter (KEY=VALUE).")             \
    X(path, OCF_STRING, NULL, false, true, "path of the volume",                                             \
      "Mount point of the volume, the same on each node; default: /var/lib/clusterd/volumes/NAME.")          \
    X(node, OCF_STRING, NULL, false, false, "name of this node",                                             \
      "Name of this node. It names the test file that the monitor action writes to the volume. Default: "    \
      "the hostname.")                                                                                       \
    X(lock_dir, OCF_STRING, "/run/clusterd/volumes", false, false, "lock directory",                         \
      "Local directory for the locks that serialize the actions on each volume.")                            \
    X(launcher, OCF_INTEGER, "0", false, false, "PID of the process that launched the agent",                \
      "If the process with this PID has exited by the time the action begins, the agent does not mount or "  \
      "unmount a volume of type exclusive. 0 disables this check.")                                          \
    X(known, OCF_BOOLEAN, "0", false, false, "whether any node has started the volume before",               \
      "If set, the agent refuses a source directory that has no '.clusterd' subdirectory. The volume's "     \
      "first start creates that subdirectory, so its absence means that the storage is not mounted.")        \
    X(cluster_id, OCF_STRING, "", false, false, "UUID of the cluster",                                       \
      "UUID of the cluster, as 32 hexadecimal digits. If empty, the agent does not verify that all nodes "   \
      "see the same storage.")                                                                               \
    X(cluster, OCF_STRING, "", false, false, "name of the cluster",                                          \
      "Name of the cluster. It is written to the volume to show which cluster owns the storage.")            \
    X(owner, OCF_STRING, "", false, false,                                                                   \
      "whether to check, take or release this cluster's ownership of the storage",                           \
      "check: the 'start' action refuses storage that belongs to another cluster; take: 'start' accepts "    \
      "such storage; release: the 'stop' action removes this cluster as the owner.")                         \
    X(nonce, OCF_STRING, "0", false, false,                                                                  \
      "last counter value written to the volume to detect outdated copies",                                  \
      "The cluster regularly writes an increasing counter to the volume. Storage whose counter is below "    \
      "this value is an outdated copy: the start action refuses it, and the verify action does not write "   \
      "to it.")                                                                                              \
    X(write_nonce, OCF_STRING, "0", false, false,                                                            \
      "new counter value (nonce) to write to the volume, used to detect outdated copies",                    \
      "The value that the 'verify' action writes to the volume to test that the nodes share the same "       \
      "storage. With 0, the action only reads the stored value.")                                            \
    X(await_nonce, OCF_STRING, "0", false, false,                                                            \
      "counter value (nonce) that the 'verify' action waits to see on the volume",                           \
      "If the counter on the volume is lower than this parameter, the 'verify' action rereads it for up to " \
      "3 seconds.")                                                                                          \
    X(hold_arrivals, OCF_BOOLEAN, "0", false, false,                                                         \
      "refuse incoming live migrations until a test shows that this node sees the shared storage",           \
      "If set, VMs on a volume that just came online here cannot migrate here yet. This node must first "    \
      "read a newly written test value (nonce) to show that it sees the shared storage, not a copy.")        \
    X(down_notice, OCF_STRING, "", false, false, "hosts that the cluster has declared down",                 \
      "NODE INDEX BOOT BOOT …: this node's ID, its journal index, and the boot IDs of those hosts. The "   \
      "monitor action adds the text to this node's heartbeat file.")                                         \
    X(down_query, OCF_STRING, "", false, false, "look for a notice that this host was declared down",        \
      "NODES INDEX BOOT: the monitor action reports whether a node in the bit set NODES has written a "      \
      "notice for this boot ID, with a higher journal index.")                                               \
    X(node_id, OCF_INTEGER, "0", false, false, "ID of this node",                                            \
      "ID of this node. To check that they all see the same storage, the nodes write to a shared test "      \
      "file. The ID selects this node's blocks in that file.")                                               \
    X(storage_id, OCF_STRING, "", false, false, "ID of the LVM volume group or Ceph cluster",                \
      "ID of the LVM volume group or Ceph cluster, as printed by an earlier start action. Storage with a "   \
      "different ID is refused.")                                                                            \
    X(proof, OCF_STRING, "proof", false, false, "name of the file used to test file locking",                \
      "The lock-hold and lock-try actions test file locking between nodes. They use the file "               \
      ".clusterd/NAME.lock on the volume, where NAME is this value.")                                        \
    X(hold_ms, OCF_INTEGER, "0", false, false, "how long the file locking test holds its lock, in ms",       \
      "Maximum time that the lock-hold action holds the lock on the test file; 0: as long as the action's "  \
      "timeout allows.")                                                                                     \
    X(want, OCF_STRING, "", false, false, "result that the lock-try action waits for: refused or granted",   \
      "The expected result: 'refused' or 'granted'. The lock-try action tries to lock the test file until "  \
      "it gets that result, for at most hold_ms milliseconds. If empty, it tries once.")                     \
    X(clients, OCF_STRING, "", false, false, "clients whose locks the release-locks action releases",        \
      "One on each line, as the start and monitor actions printed it on the fenced host (storage_client).")  \
    X(watch_node, OCF_STRING, "", false, false, "name of the fenced node",                                   \
      "If set, the release-locks action fails if this node still writes its heartbeat file on the volume.")  \
    X(watch_ms, OCF_INTEGER, "0", false, false, "minimum time to watch that heartbeat file, in ms",          \
      "A file that was written within the last three seconds is watched until it is that old.")

/* X(name): OCF's own meta attributes, passed as CRM_meta_NAME. */
#define META_PARAMS(X) X(timeout) X(migrate_source) X(migrate_target)

/* X(job kind, cluster option, parameter): cluster options that are passed to the VirtualMachine agent as a
 * text parameter, for jobs of that kind. */
#define OPTION_PARAMS(X) X(JOB_MIGRATE, migration_transport, migrate_transport)

/* These constants exist only so that VM_PARAM() and its siblings can check names at compile time. */
#define REPEATED(key, ...)
#define X(key, ...) VM_PARAM_##key,
enum { VM_AGENT_PARAMS(X, REPEATED) };
#undef X
#undef REPEATED
#define X(key, ...) VOLUME_PARAM_##key,
enum { VOLUME_AGENT_PARAMS(X) };
#undef X
#define X(key) META_PARAM_##key,
enum { META_PARAMS(X) };
#undef X

/* The name of a parameter as a string constant. It is a compile error if the list does not have it. */
#define VM_PARAM(key)     _Generic(VM_PARAM_##key, default : #key)
#define VOLUME_PARAM(key) _Generic(VOLUME_PARAM_##key, default : #key)
#define META_PARAM(key)   _Generic(META_PARAM_##key, default : "CRM_meta_" #key)

/* ---- results: lines "key: value" on standard output ---- */

/* Terminates each domain XML in the input file (`config`) of the action `needs-many`. XML cannot contain
 * this character. */
#define DEFINITION_END  '\f'
#define DEFINITIONS_MAX 128 /* the maximum number of domain XMLs in the input file of `needs-many` */

#define LUN_NAMES_SIZE 1000 /* a list of 30 WWNs, which fits one line of output */
#define LUNS_PER_CHECK 128  /* the maximum number of disks in a request to `host luns` */

/* The value of the result `machine` if the host has reported no features for the VM's emulator. */
#define MACHINE_UNCHECKED "unchecked"

/* What clusterd does with an agent's result. All but TO_LOG and TO_SHELL copy it into a journal
 * entry. */
enum result_route {
    TO_LOG = 0,   /* logged, but not interpreted */
    TO_SHELL = 1, /* read by code in shell/, which refers to it as RESULT_<key> */
    TO_JOB = 2,   /* Copied into EV_JOB_RESULT and EV_VOLUME_SEEN, in the order of AGENT_RESULTS. */
    TO_HOST = 4,  /* Copied into EV_VM_HOST, in the order of AGENT_RESULTS. */
    /* Every line with this key is copied, in the agent's order, into the entry that records a VM's changed
     * definition. */
    TO_DEFINITION = 8,
    TO_STORAGE = 16, /* Copied into EV_NODE_STORAGE. */
    TO_LUNS = 32,    /* Copied into EV_NODE_LUNS, in the agent's order. */
};

struct result_row {
    const char *key;
    unsigned to;           /* bits of enum result_route */
    const char *stored_as; /* the key in the journal; NULL: same as `key` */
    /* The remaining members apply only to results with TO_JOB or TO_HOST. */
    unsigned level; /* the result is dropped below this feature level (A13) */
    /* Maximum size of the value in bytes, including the NUL. Longer values are dropped. If this is 0, the
     * limit is TEXT_SIZE. */
    unsigned size;
    /* If true, every line with this key is copied, and `size` does not apply. If false, only the last line
     * with this key is copied. */
    bool repeats;
};

/* All results: X(key, initializers for struct result_row). The actions `inventory`, `guests`, `checks` and
 * `load` are not covered, because they print tables that have their own parsers. */
#define AGENT_RESULTS(X)                                                                                     \
    /* Results of jobs. */                                                                                   \
    /* A disk that is unused after its VM moved to an external host. */                                      \
    X(behind, .to = TO_JOB, .repeats = true)                                                                 \
    X(size_bytes, .to = TO_JOB)           /* total size of a volume */                                       \
    X(free_bytes, .to = TO_JOB)           /* free space of a volume */                                       \
    X(lock, .to = TO_JOB)                 /* C5: test of a volume's file locks: held, granted or refused */  \
    X(conflict, .to = TO_JOB)             /* C7: disk access failed: image-lock, disk-lock or io-error */    \
    X(begun, .to = TO_JOB | TO_SHELL)     /* C1: "no" if the action has changed nothing */                   \
    X(ran, .to = TO_JOB)                  /* D16: "no" if a start failed before the guest ran */             \
    X(switched, .to = TO_JOB)             /* C5: "no" if the VM never ran on the target */                   \
    X(left, .to = TO_JOB | TO_DEFINITION) /* definition changes that wait for the VM's next start */         \
    X(copied, .to = TO_JOB)               /* statistics of a disk copy */                                    \
    X(stays, .to = TO_JOB)                /* a file that was not moved or deleted, and why */                \
    X(there, .to = TO_JOB)                /* H1: state of the VM on the external host */                     \
    /* In a job: the external host's UUID. From `processors`: this host's UUID, after its CPU lists. */      \
    X(host, .to = TO_JOB | TO_SHELL)                                                                         \
    X(abroad, .to = TO_JOB)                  /* H1: import outcome: "no" (VM left the host) or "there" */    \
    X(settled, .to = TO_JOB)                 /* D2: "yes" if the VM's files are known after a disk move */   \
    X(luns, .to = TO_JOB, .repeats = true)   /* world wide names of a volume's disks */                      \
    X(dead, .to = TO_JOB)                    /* D8: writes here can no longer reach the storage */           \
    X(network, .to = TO_JOB | TO_DEFINITION) /* the network that a migration used, or a network of the VM */ \
    X(passed, .to = TO_JOB)                  /* why a migration skipped other networks */                    \
    X(migrated, .to = TO_JOB)                /* statistics of a live migration */                            \
    X(tried, .to = TO_JOB)                   /* statistics of a failed live migration */                     \
    X(saved, .to = TO_JOB)                   /* statistics of a save */                                      \
    X(restored, .to = TO_JOB)                /* statistics of a restore */                                   \
    X(different, .to = TO_JOB)               /* D9: this node sees other storage than the cluster */         \
    X(owner, .to = TO_JOB)                   /* D9: the other cluster that owns the storage */               \
    X(has_nonce, .to = TO_JOB)               /* D9: the volume can store a nonce */                          \
    X(storage_id, .to = TO_JOB)              /* D9: LVM UUID or Ceph fsid */                                 \
    X(busy, .to = TO_JOB, .size = 8)         /* a live migration did not converge */                         \
    X(method_only, .to = TO_JOB)             /* the cause spares the other migration method */               \
    X(stayed, .to = TO_JOB)                  /* the migration failed; the VM runs on the source */           \
    X(checked, .to = TO_JOB, .repeats = true) /* D12: ID:PATH of a target disk found empty */                \
    X(unfinished, .to = TO_JOB)               /* the volume check did not finish */                          \
    X(latency_ms, .to = TO_JOB)               /* latency of a synced write to a volume */                    \
    X(update, .to = TO_JOB)                   /* N8: "none" (no updates), or "reboot" (required) */          \
    X(domain_type, .to = TO_JOB)              /* N9: "kvm" or "qemu", for the canary of a drill */           \
    X(refused, .to = TO_JOB)                  /* why an update or a restore can succeed on no node */        \
    X(killed, .to = TO_JOB)                   /* why a stop had to force the VM off */                       \
    X(writing, .to = TO_JOB, .level = 11)     /* a stop has left the guest running: it still writes */       \
    X(no_route, .to = TO_JOB | TO_SHELL, .level = 11) /* why no route leads to the migration's target */     \
    X(encryption, .to = TO_JOB, .level = 11) /* of a migration with an external host: tls, ssh or plain */   \
    X(state, .to = TO_SHELL)                 /* the VM's state after the action */                           \
    X(cold, .to = TO_SHELL)                  /* why memory was not saved with the guest running */           \
    X(progress, .to = TO_SHELL)              /* progress; clusterd reads it while the action runs */         \
    X(note, .to = TO_SHELL)                  /* logged as a warning */                                       \
    /* Results of `needs`: the host resources that a VM depends on (D1). */                                  \
    X(files, .to = TO_HOST) /* checksum of the VM's dependencies outside the volumes */                      \
    X(own, .to = TO_HOST)   /* describes the VM's first dependency outside the volumes */                    \
    X(fixed, .to = TO_HOST) /* why the VM can neither migrate live nor be saved */                           \
    /* The device or setting that prevents a running VM's migration, from the action `disks`.           */   \
    X(blocker, .to = TO_HOST | TO_SHELL, .stored_as = "fixed")                                               \
    X(disk_job, .to = TO_SHELL) /* a block job or backup (disk_job.h) */                                     \
    X(unnamed, .to = TO_HOST)   /* a file that the VM has open was deleted or replaced */                    \
    X(lacks, .to = TO_SHELL)    /* the resource that the host lacks */                                       \
    X(feature, .to = TO_HOST)   /* the host lacks a hardware or QEMU feature that the VM needs */            \
    X(unopened, .to = TO_HOST)  /* the VM runs elsewhere, so its images were not read */                     \
    X(backing, .to = TO_HOST, .repeats = true) /* a backing file outside the volumes */                      \
    X(unfit, .to = TO_HOST)                    /* this and the next three: enum start_finding */             \
    X(missing, .to = TO_HOST)                                                                                \
    X(empty_drive, .to = TO_HOST)                                                                            \
    X(degraded_by, .to = TO_HOST, .level = 11)                                                               \
    X(base_image, .to = TO_SHELL)  /* a backing file of a VM that is off */                                  \
    X(unfit_cpu, .to = TO_SHELL)   /* like `unfit`, unless the cluster chooses the CPU model */              \
    X(fingerprint, .to = TO_SHELL) /* changes if the result of `processors` might have changed */            \
    X(needs, .to = TO_SHELL)       /* marks the output as complete */                                        \
    /* Results of the action `disks`, and of each action that may change the VM's definition. */             \
    X(image, .to = TO_DEFINITION, .stored_as = "disk")                                                       \
    X(below, .to = TO_DEFINITION)    /* a backing file */                                                    \
    X(shared, .to = TO_DEFINITION)   /* a <shareable/> disk */                                               \
    X(reserved, .to = TO_DEFINITION) /* a <shareable/> disk with SCSI reservations */                        \
    X(memory_mib, .to = TO_DEFINITION)                                                                       \
    X(cpus, .to = TO_DEFINITION)                                                                             \
    X(restart, .to = TO_DEFINITION)    /* why the VM needs a restart */                                      \
    X(stuck_live, .to = TO_DEFINITION) /* the VM cannot migrate live until it restarts */                    \
    X(next_is, .to = TO_DEFINITION)    /* "done": the pending definition is in effect */                     \
    X(xml, .to = TO_SHELL)             /* a piece of the domain XML */                                       \
    X(assigned, .to = TO_SHELL)        /* only device addresses or the generation ID have changed */         \
    X(unstored, .to = TO_SHELL)        /* changes to the running VM that the definition lacks */             \
    X(moved, .to = TO_SHELL)           /* describes how the definition has changed */                        \
    X(disks, .to = TO_SHELL)           /* ends the definition */                                             \
    X(next, .to = TO_SHELL)            /* marks the end of the pending definition's XML */                   \
    X(event, .to = TO_SHELL)           /* a snapshot or checkpoint that was lost, and why */                 \
    X(again, .to = TO_SHELL)           /* the action must be repeated */                                     \
    /* Results of `images` (D10, D11). */                                                                    \
    X(record, .to = TO_SHELL)       /* a piece of the VM's image list (common/image_list.h) */               \
    X(recorded, .to = TO_SHELL)     /* ends the record */                                                    \
    X(changed, .to = TO_SHELL)      /* a VM whose image files may differ from its recorded list */           \
    X(next_refusal, .to = TO_SHELL) /* why the next start of the running VM would be refused */              \
    X(layered, .to = TO_SHELL)      /* another VM's disk that has a backing file */                          \
    X(surveyed, .to = TO_SHELL)     /* ends those: the journal index after which all disks were read */      \
    /* Results of `processors`. */                                                                           \
    X(features, .to = TO_SHELL)                                                                              \
    X(host_cpu, .to = TO_SHELL) /* the VM's CPU model is copied from whichever host it moves to */           \
    X(models, .to = TO_SHELL)                                                                                \
    X(offers, .to = TO_SHELL)       /* host features, as in domain/features.h */                             \
    X(machine, .to = TO_SHELL)      /* a running VM's UUID and QEMU machine type */                          \
    X(vm, .to = TO_SHELL | TO_LUNS) /* the VM that CPU features or a LUN belong to */                        \
    X(end, .to = TO_SHELL)          /* ends the CPU or feature lists of the host, or of one VM */            \
    /* Results of SharedVolume's `verify` (D9). */                                                           \
    X(nonce, .to = TO_SHELL)                                                                                 \
    X(full, .to = TO_SHELL)      /* there is no space for the next nonce */                                  \
    X(remounted, .to = TO_SHELL) /* another file system is mounted at the path */                            \
    /* Result of SharedVolume's `monitor`: another node's heartbeat file says so about this host (K4). */    \
    X(declared_down, .to = TO_SHELL)                                                                         \
    /* C8: this host's identity at a volume's file server (common/storage_client.h). */                      \
    X(storage_client, .to = TO_JOB)                                                                          \
    /* Result of `test-locks`: a disk that has no conflicting lock (C7). */                                  \
    X(unlocked, .to = TO_SHELL)                                                                              \
    /* Results of `host check-paths` and `host repair-paths` (agents/host/paths.h). */                       \
    X(unregistered, .to = TO_JOB | TO_SHELL, .level = 11)                                                    \
    X(unwritable, .to = TO_SHELL)                                                                            \
    X(multipath, .to = TO_SHELL)                                                                             \
    /* Results of `host storage`: the members of struct host_storage (N10). */                               \
    X(serves, .to = TO_STORAGE)                                                                              \
    X(servers, .to = TO_STORAGE)                                                                             \
    X(tolerance, .to = TO_STORAGE)                                                                           \
    X(noout, .to = TO_STORAGE)                                                                               \
    X(io_stopped, .to = TO_STORAGE)                                                                          \
    X(degraded, .to = TO_STORAGE)                                                                            \
    X(nearly_full, .to = TO_STORAGE)                                                                         \
    X(unknown_health, .to = TO_STORAGE)                                                                      \
    X(needed, .to = TO_STORAGE)                                                                              \
    X(outdated, .to = TO_STORAGE)                                                                            \
    X(has_witness, .to = TO_STORAGE)                                                                         \
    X(guest_lun, .to = TO_STORAGE, .level = 11)                                                              \
    X(guest_lun_remedy, .to = TO_STORAGE, .level = 11)                                                       \
    /* Results of `host luns`, which also prints `vm` (core/volume/luns.h). */                               \
    X(lun, .to = TO_LUNS)                                                                                    \
    X(reachable, .to = TO_LUNS)                                                                              \
    X(unreachable, .to = TO_LUNS)                                                                            \
    X(absent, .to = TO_LUNS)                                                                                 \
    /* Results of `hook`: a hook_outcome_key(), and what has gone wrong. */                                  \
    X(hook_outcome, .to = TO_SHELL)                                                                          \
    X(hook_failure, .to = TO_SHELL)                                                                          \
    /* Results of `host size`. */                                                                            \
    X(disk_bytes, .to = TO_SHELL)                                                                            \
    X(snapshots, .to = TO_SHELL)                                                                             \
    /* Results of `host certificates`. */                                                                    \
    X(serials, .to = TO_SHELL)                                                                               \
    X(trouble, .to = TO_SHELL)                                                                               \
    /* Results of `host check-libvirtd` and `host restart-libvirtd`, which also print `trouble`. */          \
    X(libvirtd, .to = TO_SHELL)                                                                              \
    /* Results that clusterd only logs. They are meant for clusterctl, and for people who run an agent. */   \
    X(copies, .to = TO_LOG)                                                                                  \
    X(deleted, .to = TO_LOG)                                                                                 \
    X(kept, .to = TO_LOG)                                                                                    \
    X(made, .to = TO_LOG)                                                                                    \
    X(now, .to = TO_LOG)                                                                                     \
    X(report, .to = TO_LOG) /* JSON */                                                                       \
    X(stale, .to = TO_LOG)                                                                                   \
    X(step, .to = TO_LOG)                                                                                    \
    X(waits, .to = TO_LOG)

/*
 * X(key, job kind, operation kinds, feature level, size): results of a VM's job that are copied into
 * EV_JOB_RESULT and then stored in the job's operation, as op->key. Clients see them for the listed
 * operation kinds. State snapshots encode them in this order, so add a row only at the end, with a feature
 * level that is not released yet.
 */
#define OPERATION_RESULTS(X)                                                                                 \
    /* how the VM's memory was sent: tls, plain or ssh */                                                    \
    X(transport, JOB_MIGRATE, OP_BIT(OP_LIVE) | OP_BIT(OP_QUICK) | OP_BIT(OP_LEAVE) | OP_BIT(OP_ARRIVE), 6,  \
      8)                                                                                                     \
    /* what was done to the VM's disks, for people */                                                        \
    X(summary, JOB_CHANGE_DISKS, OP_BIT(OP_DISK_CHANGE), 8, 320)                                             \
    /* how the started VM differs from its definition; level 10: also why a stop had to force it off */      \
    X(warning, JOB_START,                                                                                    \
      OP_BIT(OP_START) | OP_BIT(OP_STOP) | OP_BIT(OP_REBOOT) | OP_BIT(OP_RESTART) | OP_BIT(OP_SHUTDOWN), 9,  \
      320)

#define X(key, ...) RESULT_##key,
enum agent_result { AGENT_RESULTS(X) OPERATION_RESULTS(X) RESULT_COUNT };
#undef X

/* Describes a value of the results `transport` and `encryption`, for people. */
static inline const char *transport_text(const char *word)
{
    return strcmp(word, "tls") == 0   ? "encrypted with TLS"
           : strcmp(word, "ssh") == 0 ? "through an SSH tunnel"
                                      : "unencrypted";
}

#endif
