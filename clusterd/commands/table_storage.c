/* table_storage.c - the commands for storage and networks. */
#include "commands/table.h"

#include "core/network/vlan.h"
#include "core/objects/field.h"

/* clang-format off */

const struct command volume_commands[] = {
    {.name = "volume list", .level = ACCESS_VIEW, .summary = "list the shared volumes",
     .arg = {{.option = "available", .key = "available", .level = ACCESS_VIEW,
              .help = "instead list unused network mounts, shared block devices and volume groups, each with "
                      "the command that adds it, and the cluster's volumes and LUNs that no VM uses (needs root)"}}},
    {.name = "volume show", .level = ACCESS_VIEW,
     .summary = "show a volume, the nodes where it is online, and its contents",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS,
              .level = ACCESS_VIEW}}},
    {.name = "volume add",
     .summary = "add a shared volume",
     .details = "By default, PATH is a directory on a shared file system. Each node mounts it at "
                "/var/lib/clusterd/volumes/NAME and writes a heartbeat file to it. The cluster then tests "
                "whether image locks work between the nodes. It never relies on the locks of a FUSE file "
                "system such as GlusterFS, because the server can lose them silently.\n\n"
                "Each node checks the volume about once a minute and remounts it if it has failed. If "
                "/etc/fstab lists network storage at PATH that was unreachable at boot, it is mounted as "
                "soon as it is reachable.\n\n"
                "With --type device, PATH contains block devices that all nodes can access: an LVM group "
                "(/dev/vg_san), /dev/mapper or /dev/disk/by-id. VMs refer to the devices by these paths. A "
                "VM runs only on nodes where its path leads to the same disk. Its other files, such as a "
                "saved state, need an additional volume of type directory.\n\n"
                "With --type network, PATH is a storage server that QEMU accesses directly: rbd:POOL, "
                "nbd:HOST[:PORT], iscsi:HOST[:PORT]/TARGET or gluster:HOST[:PORT]/VOLUME. VMs refer to its "
                "disks with <disk type='network'>. If the server needs a secret, define it in libvirt on "
                "every host; with --secret, each node checks that it exists.\n\n"
                "With --type exclusive, PATH is a shared disk with a file system that only one node may "
                "mount at a time. OCF agents mount it; they start in the given order and stop in reverse "
                "order. All VMs on the volume run on that node. When the node is fenced or drained, the "
                "volume moves to another node with its VMs. For example:\n\n"
                "clusterctl volume add lun7 --type exclusive --source /dev/mapper/lun7 --agent "
                "ocf:heartbeat:LVM-activate vgname=v7 vg_access_mode=system_id --agent "
                "ocf:heartbeat:Filesystem device=/dev/v7/fs fstype=xfs\n\n"
                "See docs/storage.md and docs/ceph.md.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "volume", .needed = ALWAYS},
             {.fields = &volume_type},
             {.option = "force", .key = "force",
              .help = "add the volume even if its storage belongs to another cluster"}}},
    {.name = "volume accept",
     .summary = "accept storage that was deliberately restored from a snapshot or backup",
     .details = "The nodes continuously verify that they all see the storage that the cluster last used. A "
                "snapshot or restored backup of a whole volume counts as different storage, so no VM starts "
                "from it. This command tells the cluster to use the restored copy as the volume. The "
                "volume's VMs then start from the restored disks, and everything that they wrote after the "
                "copy was made is lost. A saved VM cannot resume from disks that were copied as files. Asks "
                "for confirmation.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node",
              .help = "accept the storage that NODE sees, if the nodes see different storage"}}},
    {.name = "volume set",
     .summary = "change a volume's settings",
     .details = "limit=100M limits the bandwidth of each storage migration to this volume. With limit=none, "
                "the cluster option storage_limit applies.\n\n"
                "source=DIR makes all nodes mount a directory volume from DIR, for example after you have "
                "copied it to a new NAS. First stop the volume's VMs, and remove a witness from it. The "
                "volume is then offline until you run `clusterctl volume accept VOLUME`. See docs/replace.md.\n\n"
                "zone=NAME tells the forecasts that the storage fails with this zone; zone=none removes that.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_PAIRS, .many = true, .key = "set", .needed = ALWAYS}}},
    {.name = "volume upload",
     .summary = "store an ISO or disk image on a volume",
     .details = "FILE is copied to images/NAME on a directory volume, where `clusterctl vm create` can use it "
                "on every node. '-' reads standard input. An existing file is never replaced. The upload must "
                "leave 1 GiB free, or a tenth of a volume below 10 GiB. An interrupted upload leaves nothing; "
                "after a crash, the cluster deletes the unfinished file.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_PATH, .needed = ON_LINE},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME,
              .help = "the volume (default: default_volume, else the only volume)"},
             {.option = "name", .value = "NAME", .type = ARG_TEXT,
              .help = "the file name on the volume (default: that of FILE)"},
             {.option = "size", .value = "BYTES", .type = ARG_BYTES, .unit = 1, .min = 1, .max = INT64_C(1) << 53,
              .help = "the exact size; required for a pipe, so that a truncated upload is detected"},
             {.option = "acknowledge",
              .help = "with '-': before the result, print the number of bytes read after each MiB, so that "
                      "a sender can pace itself"}}},
    {.name = "volume drain",
     .summary = "move the disks of all VMs to another volume",
     .details = "The VMs keep running. The cluster options storage_migrations and storage_limit set the "
                "number of simultaneous storage migrations and their bandwidth. The volume accepts no new "
                "disks during the drain, and can be removed afterwards. Anything that cannot be moved is "
                "listed with the reason, and the exit status is 1. Run the command again to retry.\n\n"
                "UEFI variables and TPM state can move only during a live migration or while the VM is "
                "stopped. A running VM that has them is therefore also live-migrated, if another node can "
                "run it. See docs/move-disks.md.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.option = "to", .value = "VOLUME", .type = ARG_VOLUME, .key = "to", .needed = ALWAYS,
              .help = "the target volume"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "bandwidth limit for each VM, such as 100M (100 MiB/s), 1G or 800Mbit/s"}}},
    {.name = "volume remove",
     .summary = "unmount a volume on all nodes and remove it; its files are kept",
     .details = "The command is refused while a VM has a disk on the volume. Move the disks first "
                "(`clusterctl volume drain VOLUME --to OTHER`). Asks for confirmation.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS}}},
    {.name = NULL},
};

const struct command network_commands[] = {
    {.name = "network list", .level = ACCESS_VIEW,
     .summary = "list the networks, and which nodes are connected to each"},
    {.name = "network add",
     .summary = "declare a subnet that connects the hosts, and set its roles, such as migration or storage",
     .details = "Each node detects its own address in the subnet. A live migration uses the migration "
                "network with the lowest --order that is up on both nodes. Migrations are spread over "
                "networks with the same order. Without a migration network, corosync's addresses are used. "
                "`status` reports what is at risk when a link fails, and `validate` checks that each network "
                "is used for its roles.\n\n"
                "Run the command again for an existing network to replace all of its settings. See "
                "docs/networks.md.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "network", .needed = ALWAYS},
             {.fields = &network_type}}},
    {.name = "network remove",
     .summary = "remove a network from the cluster configuration",
     .details = "Migrations in progress on this network continue.",
     .arg = {{.word = "NAME", .type = ARG_NETWORK, .key = "network", .needed = ALWAYS}}},
    {.name = "network vlan list", .level = ACCESS_VIEW,
     .summary = "list the VLANs, and which nodes have a bridge for each"},
    {.name = "network vlan add",
     .summary = "give every node a bridge on a VLAN",
     .details = "NAME is the name of the bridge, with up to 15 characters; VMs use it with --network NAME. Each "
                "node creates the bridge again after a reboot, before it starts VMs. The host gets no address "
                "on the VLAN, and clusterd changes only the interfaces that it has created.\n\n"
                "The command is refused if an online node has an interface with that name, uses the VLAN "
                "itself, or lacks the parent. The parent must not be a port of a bridge or bond; name that "
                "bridge or bond instead. A parent bridge with guests is refused, because they could enter "
                "the VLAN by tagging their frames. See docs/networks.md.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "vlan", .needed = ALWAYS},
             {.fields = &vlan_type},
             {.option = "force", .key = "force", .help = "accept a parent bridge that has guests"},
             {.key = "check", .type = ARG_NODE}}}, /* only asks this node */
    {.name = "network vlan remove",
     .summary = "delete the bridges of a VLAN that no VM uses",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "vlan", .needed = ALWAYS}}},
    {.name = NULL},
};
