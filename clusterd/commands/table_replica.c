/* table_replica.c - the commands for replication to other sites. */
#include "commands/table.h"

#include "core/objects/field.h"

/* clang-format off */

const struct command site_commands[] = {
    {.name = "site list", .level = ACCESS_VIEW,
     .summary = "list the other clusters that send or receive replicas"},
    {.name = "site accept", .root = true,
     .summary = "allow another cluster to send replicas to this cluster",
     .details = "NAME is the local name for the other cluster. The command prints a key, the command to run "
                "on the other cluster, and the firewall rule that this cluster needs. The key is shown only "
                "once, and only one cluster can use it.\n\n"
                "With --directory, a host that is in no cluster first becomes a one-node cluster named after "
                "the host, as with `clusterctl cluster setup`. If that is interrupted, run the command again.\n\n"
                "Run the command again for an existing site to change --volume, --share, --prove and "
                "--moves; omitted values stay. See docs/replicas.md.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "site", .needed = ALWAYS},
             {.fields = &site_type},
             {.option = "no-prove", .help = "stop the boot tests"},
             {.option = "no-moves", .help = "no longer allow the site to migrate VMs to this cluster"},
             {.option = "directory", .value = "DIRECTORY", .type = ARG_PATH,
              .help = "instead of --volume: store the replicas in DIRECTORY, and add it as a volume"},
             {.option = "force", .help = "with --directory: set up the host even if its validation fails"},
             /* Request members that clusterctl fills in. "hash" is the hash of the key that it generated
              * for the other site. "peer" is the fingerprint of that site's CA, from a configuration file. */
             {.key = "hash", .type = ARG_TEXT},
             {.key = "peer", .type = ARG_TEXT}}},
    {.name = "site add",
     .summary = "add another cluster as a replica site",
     .details = "First run `clusterctl site accept` on the other cluster; it prints the command to run here, "
                "with a pairing key. No key is needed if the clusters are already paired in the opposite "
                "direction.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "site", .needed = ALWAYS},
             {.fields = &site_type},
             {.option = "key", .value = "KEY", .type = ARG_TEXT,
              .help = "the key printed by 'site accept' on the other cluster"},
             /* set by --key: */
             {.key = "peer", .type = ARG_TEXT},
             {.key = "secret", .type = ARG_TEXT}}},
    {.name = "site remove",
     .summary = "remove a site",
     .details = "The site can no longer send replicas to this cluster. The files of its existing replicas "
                "are kept. Replicas on LVM or Ceph must be deleted first.",
     .arg = {{.word = "NAME", .type = ARG_SITE, .key = "site", .needed = ALWAYS}}},
    {.name = NULL},
};

const struct command replica_commands[] = {
    {.name = "replica list", .level = ACCESS_VIEW,
     .summary = "list the replicated VMs and the age of their replicas"},
    {.name = "replica show", .level = ACCESS_VIEW,
     .summary = "show a replica's recovery points, and the size and duration of its updates",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_VIEW}}},
    {.name = "replica add",
     .summary = "replicate a VM to another site",
     .details = "The VM's disks are copied to the site while the VM runs. After that, changed blocks are "
                "sent at regular intervals, with all disks at the same point in time. Replication is "
                "asynchronous and does not delay the guest's writes. See docs/replicas.md.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "to", .value = "SITE", .type = ARG_SITE, .key = "site", .needed = ALWAYS,
              .help = "the replica site"},
             {.option = "every", .value = "TIME", .type = ARG_DURATION, .key = "every_ms",
              .help = "replication interval, such as 30s or 15m (default: 5m)"},
             {.option = "points", .value = "N", .type = ARG_NUMBER, .key = "points",
              .help = "keep N hourly recovery points, up to 255, besides the latest state (default: none)"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE_HOURS, .key = "limit",
              .help = "bandwidth limit, such as 10M, or by time of day: 10M,22:00-06:00=100M (default: no "
                      "limit)"},
             {.option = "at", .value = "TIME", .type = ARG_FUTURE, .key = "begin_ms",
              .help = "start the initial copy at TIME, such as 22:00 or '2026-01-31 20:00' (default: now)"},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, .key = "address",
              .help = "the guest's IP address at the replica site (default: unchanged); see `clusterctl "
                      "replica set --help`"},
             {.key = "hours", .type = ARG_TEXT},      /* set by --limit */
             {.option = "disks", .value = "TARGET,…", .type = ARG_TEXT, .many = true, .key = "disks",
              .help = "replicate only these disks, such as vda,vdb (default: all disks)"}}},
    {.name = "replica set",
     .summary = "change a VM's replication settings",
     .details = "At failover, the IP address set with --address is passed to the guest on a small disk that "
                "cloud-init reads (data source NoCloud). A guest without cloud-init keeps its address.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "every", .value = "TIME", .type = ARG_DURATION, .key = "every_ms",
              .help = "replication interval, such as 30s or 15m"},
             {.option = "points", .value = "N", .type = ARG_NUMBER, .key = "points",
              .help = "keep N hourly recovery points, up to 255"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE_HOURS, .key = "limit",
              .help = "bandwidth limit, such as 10M, or 10M,22:00-06:00=100M to vary it by time of day; "
                      "'none' removes the limit"},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, .key = "address",
              .help = "the guest's IP address at the replica site, such as "
                      "10.2.0.15/24,gateway=10.2.0.1,dns=10.2.0.53; use 'none' to let the guest keep its "
                      "usual address"},
             {.key = "hours", .type = ARG_TEXT}}}, /* set by --limit */
    {.name = "replica sync",
     .summary = "update a replica now",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica pause",
     .summary = "pause the replication of a VM",
     .details = "A running transfer, such as the initial copy, is interrupted. Changes to the VM's disks are "
                "tracked, and are sent after `clusterctl replica resume VM`.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica resume",
     .summary = "resume the replication of a VM",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica failover", .root = true,
     .summary = "take over VMs from their primary site",
     .details = "Run this on a node of the replica site. If the primary site answers, it shuts the VM down "
                "and sends the last changes. The VM then starts here, and no data is lost.\n\n"
                "If the primary site does not answer, the command shows the data loss and asks for "
                "confirmation. The VM then starts from the latest recovery point. Make sure first that the "
                "VM is off at the primary site and stays off.\n\n"
                "Ctrl-C cancels the failover, and the VM continues at the primary site. After any other "
                "interruption, run the command again to continue. See docs/replicas.md.",
     .local = true,
     .arg = {{.word = "VM|--all", .type = ARG_TEXT},
             {.option = "all",
              .help = "fail over all VMs of the site, one at a time, highest priority first"},
             {.option = "unplanned",
              .help = "do not contact the primary site or ask for confirmation; with this option, you "
                      "declare that the VM is off at that site"},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the primary site, if several sites send replicas here"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "use the last recovery point before TIME, such as 2h (two hours ago) or '2026-01-31 "
                      "14:00'; the primary site is not contacted"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true,
              .help = "map the other site's networks or bridges (OLD) to this site's (NEW) (default: same "
                      "names)"},
             {.option = "live",
              .help = "keep the VM's running state instead of shutting it down; the VM is paused while its "
                      "memory is sent to this site"},
             {.option = "pre-copy",
              .help = "with --live: send the memory while the VM runs, for a shorter pause"},
             {.option = "dry-run",
              .help = "with --live: only check whether the running VM could be resumed on this host; do not "
                      "move it"},
             {.option = "no-start", .help = "add the VM to this cluster, but do not start it"}}},
    {.name = "replica failback", .root = true,
     .summary = "move VMs back to their original site after a failover",
     .details = "Run this at the site that the VM returns to. The other site must already be replicating the "
                "VM to this site. The command works like `clusterctl replica failover`. It replaces this "
                "site's old definition of the VM. The old disk files are kept, and their paths are printed.",
     .local = true,
     .arg = {{.word = "VM|--all", .type = ARG_VM},
             {.option = "all",
              .help = "fail back all VMs that the other site replicates here, highest priority first"},
             {.option = "unplanned",
              .help = "do not contact the other site or ask for confirmation; with this option, you declare "
                      "that the VM is off at that site"},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the VM's current primary site; use this if several sites send replicas to this "
                      "cluster"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "use the last recovery point before TIME; the other site is not contacted"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true,
              .help = "map the other site's networks or bridges (OLD) to this site's (NEW) (default: same "
                      "names)"},
             {.option = "live",
              .help = "keep the VM's running state instead of shutting it down; the VM is paused while its "
                      "memory is sent to this site"},
             {.option = "pre-copy",
              .help = "with --live: send the memory while the VM runs, for a shorter pause"},
             {.option = "dry-run",
              .help = "with --live: only check whether the running VM could be resumed on this host; do not "
                      "move it"},
             {.option = "no-start", .help = "add the VM to this cluster, but do not start it"}}},
    {.name = "replica test", .root = true,
     .summary = "start an isolated copy of a replica to test it",
     .details = "Run this on a node of the replica site. Replication continues during the test. The copy is "
                "a VM named NAME-test. Its network interfaces are disconnected unless you use --network. "
                "--end deletes the copy and everything that it has written.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the VM's primary site; needed only if several sites replicate a VM with this name"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "use the last recovery point before TIME (default: the latest)"},
             {.option = "network", .value = "NAME", .type = ARG_TEXT,
              .help = "connect the test VM to this isolated libvirt network"},
             {.option = "end", .help = "stop and delete the copy"}}},
    {.name = "replica seed", .root = true,
     .summary = "load a replica's initial copy from local disk images instead of sending it over the network",
     .details = "At the primary site, add the replica. Pause it when `clusterctl replica list` at the replica "
                "site shows the VM. Then run this command on a node of the replica site. Finally, resume the replica. The "
                "images given with --disk may be copies made while the VM was running. They are compared "
                "with the VM's disks, and only the differences are sent.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "disk", .value = "DISK=PATH,…", .type = ARG_PAIRS, .many = true, .needed = ON_LINE,
              .help = "load the VM's disk DISK (such as vda) from PATH, which is a raw image, a qcow2 image "
                      "or a block device"},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the VM's primary site; needed only if several sites replicate a VM with this name"}}},
    {.name = "replica receive", .root = true,
     .summary = "make this site receive a VM's replica again after the VM has returned to its original site",
     .details = "After a failback, run this at the site that the VM has just left. The VM must be running at "
                "its original site again, and must have been removed from this cluster. The disks at both "
                "sites are compared, and only the differences are sent.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the VM's primary site; needed only if several sites replicate a VM with this name"}}},
    {.name = "replica delete", .root = true,
     .summary = "delete a replica that this site has received",
     .details = "Run this on a node of the replica site, after `clusterctl replica remove VM` at the primary "
                "site. It deletes the replica's files, logical volumes and Ceph images. If the command is "
                "interrupted, run it again.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the VM's primary site; needed only if several sites replicate a VM with this name"}}},
    {.name = "replica remove",
     .summary = "stop replicating a VM",
     .details = "The replica's files are kept at the replica site. To free the space, run `clusterctl "
                "replica delete VM` at that site.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "force", .key = "force",
              .help = "stop replicating even though the replica site may have taken over the VM; you confirm "
                      "that the VM is not running at that site"}}},
    {.name = NULL},
};
