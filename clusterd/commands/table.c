/* table.c - the definition of every command. commands.h explains the rows, and how to add a command. */
#include "commands/commands.h"

#include "core/objects/field.h"

/* Formatted by hand: an argument's members go on one line, and a long help text on the next. */
/* clang-format off */

const struct command command_globals = {.arg = {
    {.option = "json", .help = "print JSON"},
    {.option = "xml", .help = "print XML (schema: status.rng)"},
    {.option = "no-wait", .help = "do not wait for the operation to finish"},
    {.option = "timeout", .value = "S", .type = ARG_NUMBER,
     .help = "wait at most S seconds, then exit with status 8; the operation continues"},
    {.option = "yes", .help = "do not ask for confirmation"},
    {.option = "help", .help = "show help for the command"},
    {.option = "version", .help = "print the version"},
}};

static const struct command status[] = {
    {.name = "status", .look = true,
     .summary = "show the cluster: problems first, then nodes, VMs, volumes and operations",
     .details = "The output is the same on every node. A node without quorum shows the last state that it "
                "knew, and marks it as such.\n\n"
                "Only the first 50 VMs with a problem are listed; the rest are counted. `clusterctl vm list` "
                "shows all VMs, and `clusterctl explain vm VM` shows why a VM is waiting. "
                "docs/troubleshooting.md explains each problem.",
     .arg = {{.option = "watch", .help = "refresh every second until Ctrl-C"},
             {.option = "changes",
              .help = "with --json: print the status once, then each change as one JSON object per line, "
                      "until interrupted"}}},
    {.name = NULL},
};

static const struct command validate[] = {
    {.name = "validate",
     .summary = "check hosts before setup, or check a running cluster",
     .details = "Tests each host, the connections between the hosts, and the cluster. Each problem is "
                "reported with its fix. Running VMs are not affected. The network test takes at most 6 s. "
                "Each host sends 45 pings to every address of the other hosts, five of them at full MTU. It "
                "also probes UDP port 5405 (unless corosync is running) and TCP ports 16514 and 49215.\n\n"
                "Without HOST, all nodes of this cluster are tested, or only this host if it is not in a "
                "cluster. Hosts outside the cluster are accessed as root over SSH.\n\n"
                "The exit status is 1 if a test fails. Warnings do not change it. docs/validate.md describes "
                "the tests.",
     .local = true,
     .arg = {{.word = "[HOST…]", .type = ARG_TEXT, .many = true},
             {.option = "html", .value = "FILE", .type = ARG_PATH,
              .help = "also write the report to FILE, as a self-contained HTML page"},
             {.option = "timing",
              .help = "check only the timeouts for failure detection and failover, and print each with its "
                      "allowed range"},
             {.option = "all", .help = "also print the tests that passed, and their findings"}}},
    {.name = NULL},
};

static const struct command cluster[] = {
    {.name = "cluster setup",
     .summary = "configure hosts as a new cluster",
     .details = "Creates the cluster NAME from this host and each HOST. clusterd must be installed on all of "
                "them. The hosts are validated first. Each host then gets the corosync configuration and "
                "key, a migration certificate from the cluster's certificate authority (CA), and AppArmor "
                "and firewall rules. The command starts the services, waits for quorum and prints the "
                "expected failover time and the next steps. corosync's timeouts are derived from the number "
                "of hosts and the measured network.\n\n"
                "The other hosts are accessed as root over SSH, with an SSH agent, a key, or a password that "
                "you type once. After setup the cluster does not need SSH.\n\n"
                "If the command is interrupted, run it again to continue. On an existing cluster it adds "
                "missing certificates. It never changes a host that belongs to another cluster. See "
                "docs/install.md.",
     .local = true,
     .arg = {{.word = "NAME", .type = ARG_TEXT, .needed = ON_LINE},
             {.word = "[HOST…]", .type = ARG_TEXT, .many = true},
             {.option = "networks", .value = "ADDRESS/BITS,…", .type = ARG_TEXT,
              .help = "subnets for the corosync links, primary link first (default: up to two subnets that "
                      "all hosts share)"},
             {.option = "roles", .value = "SUBNET=ROLE+ROLE,…", .type = ARG_TEXT,
              .help = "add networks with the roles heartbeat, storage, clients, management or migration; "
                      "corosync's links prefer heartbeat networks and avoid storage and migration networks"},
             {.option = "html", .value = "FILE", .type = ARG_PATH,
              .help = "write the validation report to FILE, as a self-contained HTML page"},
             {.option = "address", .value = "IP", .type = ARG_TEXT,
              .help = "floating address for Cockpit, metrics and SSH: an unused address in a subnet that all "
                      "hosts share"},
             {.option = "new-authority",
              .help = "replace the cluster's CA and the certificates of all hosts; VMs keep running and can "
                      "migrate"},
             {.option = "force", .help = "continue even if validation fails"}}},
    {.name = "cluster join",
     .summary = "add a host to this cluster",
     .details = "Run this on a node of the cluster. It validates HOST, adds it as a node and configures it "
                "like the other nodes. HOST needs clusterd installed and is accessed as root over SSH. All "
                "existing nodes must be online. If the command is interrupted, run it again to continue.",
     .local = true,
     .arg = {{.word = "HOST", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "html", .value = "FILE", .type = ARG_PATH,
              .help = "write the validation report to FILE, as a self-contained HTML page"},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT,
              .help = "the host's IP addresses for corosync, one per link, separated by commas (default: its "
                      "addresses in the subnets of the other nodes)"},
             {.option = "force", .help = "continue even if validation fails"}}},
    {.name = "cluster create",
     .summary = "create the cluster even though some nodes in corosync.conf are offline",
     .details = "Normally an empty cluster is created automatically, once all nodes in corosync's node list "
                "are online and none has belonged to a cluster before. This command creates it with only the "
                "nodes that are online; corosync must have quorum. The other nodes get their votes when they "
                "join with an empty journal (a node's copy of the cluster database).\n\n"
                "Also use this command to start over after all nodes have moved their journals to "
                "/var/lib/clusterd/aside (see clusterd(8)). The old configuration is not restored. Asks for "
                "confirmation."},
    {.name = NULL},
};

static const struct command node[] = {
    {.name = "node list", .look = true, .summary = "list the nodes"},
    {.name = "node show", .look = true,
     .summary = "show details of a node",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node drain",
     .summary = "move all VMs off nodes, for maintenance",
     .details = "Running VMs are live-migrated. Quick migration (save and restore) is used if live migration "
                "is not possible, or if the VM's priority is at or below the cluster option quick_priority. "
                "Stopped VMs are assigned to another node. The node accepts no VMs until you resume it "
                "(`clusterctl node resume NODE`).\n\n"
                "VMs that cannot be moved stay on the node and are listed, and the exit status is 1. Run the "
                "command again to retry. See docs/maintenance.md.",
     .arg = {{.word = "NODE…", .type = ARG_NODE, .many = true, .key = "node", .needed = ALWAYS},
             {.option = "live", .help = "use live migration for all VMs"},
             {.option = "quick", .help = "use quick migration for all VMs"},
             {.option = "by", .value = "DURATION", .type = ARG_DURATION, .key = "by_ms",
              .help = "finish within this time, such as 10m. If live migration would take too long, some VMs "
                      "(as few as possible) are quick-migrated instead; with --blocked shutdown, they are "
                      "shut down"},
             {.option = "blocked", .value = "HOW", .type = ARG_WORD, .choices = "wait|quick|shutdown",
              .key = "blocked",
              .help = "what to do with a VM that cannot be migrated normally: leave it on the node (wait, "
                      "the default), use quick migration (quick), or shut it down and start it on another "
                      "node (shutdown)"},
             {.option = "until-boot",
              .help = "use before a host reboot: the node resumes automatically after it boots, unless it "
                      "was already drained. If you add --blocked shutdown, VMs that have not moved in time "
                      "are shut down"},
             {.option = "at", .value = "TIME", .type = ARG_FUTURE, .key = "at_ms",
              .help = "start at this time, such as 22:00 or 'Sat 22:00', and return immediately"},
             {.option = "dry-run", .help = "only show where each VM would go"},
             /* set by --live, --quick and --until-boot: */
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"},
             {.key = "until", .type = ARG_WORD, .choices = "boot"}}},
    {.name = "node resume",
     .summary = "allow drained nodes to run VMs again",
     .arg = {{.word = "NODE…", .type = ARG_NODE, .many = true, .key = "node", .needed = ALWAYS},
             {.option = "failback", .value = "WHEN", .type = ARG_WORD, .choices = "now|later|no",
              .key = "failback",
              .help = "when to move back the VMs that the drain moved away: now, later (in the hours set by "
                      "the cluster option quiet_hours), or no (the default)"}}},
    {.name = "node sleep",
     .summary = "empty a node and power it off until it is needed",
     .details = "The cluster option power_saving must be ask or auto. The command is refused if the other "
                "nodes could not survive a further failure. It returns when the node is empty. See "
                "docs/load.md.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node wake",
     .summary = "power a sleeping node on",
     .details = "Waits up to 15 minutes for the node to join. The cluster puts a node to sleep automatically "
                "only after it has been woken once.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node set",
     .summary = "change a node's settings",
     .details = "migration=off disables live migration to and from the node. VMs that can be saved use quick "
                "migration (save, then restore on the target node) instead. migration=auto is the default.\n\n"
                "wake=MAC wakes the sleeping node by Wake-on-LAN. wake=fence, the default, uses its fence "
                "devices.\n\n"
                "default_volume=VOLUME overrides that cluster option for VMs that are imported to the node or "
                "restored on it. default_volume=none removes the override.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_PAIRS, .many = true, .key = "set", .needed = ALWAYS}}},
    {.name = "node add",
     .summary = "add a node to the cluster; you then set up its host manually",
     .details = "Every node adds NODE to its corosync.conf, and NODE becomes a member without a vote. Then "
                "copy corosync.conf and authkey to the new host, restart corosync on it and start clusterd. "
                "The node gets its vote when it is up to date. `clusterctl cluster join HOST` does all of "
                "this over SSH.\n\n"
                "Only one node can be added or removed at a time. All members must be online, because a node "
                "with an outdated corosync.conf prevents a stable membership. Remove a dead node before you "
                "add its replacement.\n\n"
                "To change a node's address, remove the node and add it again.",
     .arg = {{.word = "NODE", .type = ARG_NAME, .key = "node", .needed = ALWAYS},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, .key = "address", .needed = ALWAYS,
              .help = "the node's IP addresses for corosync, one per link, separated by commas"},
             {.option = "id", .value = "N", .type = ARG_NUMBER, .key = "id",
              .help = "corosync nodeid, 1 to 64 (default: the lowest that was never used)"}}},
    {.name = "node remove",
     .summary = "remove a node from the cluster permanently",
     .details = "An online node must be drained first, and a lost node must be fenced. The command is "
                "refused while a VM may still be running on the node.\n\n"
                "The node loses its vote, moves its copy of the cluster database (journal) to "
                "/var/lib/clusterd/aside and stops corosync. Fence devices that serve no other node are "
                "removed too. The node is deleted from every corosync.conf once all members are online, "
                "because differing node lists prevent a stable membership. Asks for confirmation.",
     .arg = {{.word = "NODE", .type = ARG_ANY_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node fence",
     .summary = "power off a node through its fence device",
     .details = "The node's VMs stop without a shutdown. They restart on other nodes once the fence device "
                "confirms that the node is off. Asks for confirmation.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node confirm-down",
     .summary = "confirm manually that a lost node is powered off",
     .details = "Use this for a lost node that cannot be fenced. Check the machine first: if it is still "
                "running, its VMs will run twice and can corrupt their disks. The command is always refused "
                "while the node is in the corosync membership. Without --force, it is also refused while the "
                "node writes to the witness, or a fence device reports that it is on. Asks for confirmation.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS},
             {.option = "force", .key = "force",
              .help = "skip the checks that the node is off: do not query its fence devices, and ignore its "
                      "heartbeat on the witness"}}},
    {.name = NULL},
};

static const struct command vm[] = {
    {.name = "vm list", .look = true, .summary = "list the VMs"},
    {.name = "vm show", .look = true,
     .summary = "show a VM's details, settings and the reason for its placement",
     .details = "The stored domain XML tracks changes to the running VM: attached devices, media, memory, "
                "vCPUs, and disk images changed by a snapshot or `virsh blockcommit --pivot`. A change is "
                "stored within a second, provided that the node has quorum. If the VM crashes before that, "
                "it restarts with its previous definition.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "domain", .key = "xml", .secret = true,
              .help = "print only the domain XML; with --json or --xml, add the domain XML to the normal "
                      "output"},
             {.key = "brief", .type = ARG_FLAG}}}, /* omit "why", which is expensive to compute */
    {.name = "vm add",
     .summary = "put a VM under cluster control, from a domain XML file or from libvirt",
     .details = "FILE is a libvirt domain XML, as printed by `virsh dumpxml --inactive VM` or `virt-install "
                "--print-xml`; '-' reads standard input. With --from NODE, the VM is taken from that node's "
                "libvirt, running or stopped. Its disks must be on shared volumes and use cache='none' or "
                "'directsync'. With --storage, disks on NODE's local storage are first copied to that volume, "
                "and the originals are kept. In that case, run the command on NODE.\n\n"
                "A running VM keeps running. From then on only the cluster starts the VM, so its libvirt "
                "definition and autostart flag are removed on every online host. An offline host that boots "
                "with such a definition could start the VM a second time. Remove the definition on that host "
                "first (`virsh undefine --keep-nvram --keep-tpm VM`).\n\n"
                "The domain XML is adapted where the cluster requires it, and each change is printed. "
                "virt-install may print two XML documents. If the disk is empty and the installation medium "
                "exists, the first is used to install the guest. The second is used for normal starts. "
                "docs/vms.md lists the adaptations.\n\n"
                "With --from URI (qemu+ssh://HOST/system), the VM and its disks are migrated from a libvirt "
                "host outside the cluster, live if the VM is running. The VM is then undefined on that host. "
                "Disks that are already on a cluster volume are used in place. "
                "Once it runs in the cluster, its old disks are deleted, unless another VM or image on that "
                "host may use them. Disks that are kept are listed. If the migration fails, the VM stays on "
                "that host.",
     .arg = {{.word = "FILE|VM", .type = ARG_FILE, .key = "xml", .needed = ALWAYS},
             {.option = "from", .value = "NODE|URI", .type = ARG_NODE,
              .help = "add an existing libvirt VM (given by name or UUID) from NODE, or from a host outside "
                      "the cluster at URI"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, .key = "storage",
              .help = "with --from: the volume for the VM's disks (default with a URI: default_volume of the "
                      "node given with --to, or of the cluster)"},
             {.option = "to", .value = "NODE", .type = ARG_NODE, .key = "to",
              .help = "with --from URI: the target node (default: chosen by the cluster)"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true, .key = "networks",
              .help = "with --from URI: map networks or bridges of the source host (OLD) to those of the "
                      "cluster (NEW)"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "with --from: bandwidth limit, such as 100M (MiB/s), 1G or 800Mbit/s"},
             {.option = "keep", .help = "with --from URI: keep the old disks on the source host"},
             {.option = "name", .value = "NAME", .type = ARG_NAME, .key = "name",
              .help = "use this name instead of the name in the domain XML"},
             {.option = "priority", .value = "P", .type = ARG_WORD, .choices = "high|medium|low|none",
              .help = "VMs with a higher priority are restarted and migrated first (default: medium); with "
                      "'none', the VM is never restarted automatically"},
             {.option = "host-cache",
              .help = "allow cache modes that use the host's page cache; the VM cannot be live-migrated, and "
                      "a host crash loses writes that the guest has not flushed"},
             {.option = "start", .key = "start", .help = "start the VM after adding it"},
             {.key = "from_uri", .type = ARG_TEXT}, /* set by --from */
             {.key = "shared", .type = ARG_PAIRS}, /* source images that are already on a volume */
             {.key = "saved", .type = ARG_NUMBER}, /* saved memory received from another site */
             {.key = "images", .type = ARG_TEXT}, /* overlays that the operator confirmed */
             {.key = "install", .type = ARG_FLAG}, /* the XML has both of virt-install's documents */
             /* set by --priority and --host-cache: */
             {.key = "set", .type = ARG_SETTINGS}}},
    {.name = "vm remove",
     .summary = "remove a stopped VM from the cluster",
     .details = "The VM's domain XML and settings are deleted. Its disks are kept. To keep the domain XML, "
                "save it first (`clusterctl vm show --domain VM`). Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "vm set",
     .summary = "change a VM's settings, memory size or number of vCPUs",
     .details = "If one change is refused, none is applied. `clusterctl vm show VM` shows the current "
                "values.\n\n"
                "Besides the keys below, memory=4G (or 4096M, or a number of MiB) and cpus=4 are accepted. "
                "So is machine=cluster, which selects the newest version of the VM's machine type that all "
                "nodes have. They change the domain XML, like `clusterctl vm edit`.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_SETTINGS, .many = true, .key = "set", .needed = ON_LINE}}},
    {.name = "vm edit",
     .summary = "edit a VM's domain XML, even while the VM is running",
     .details = "Opens the domain XML in $VISUAL, $EDITOR or the system's default editor. The result is "
                "checked and adapted as in `clusterctl vm add`.\n\n"
                "Disks, media and network interfaces change immediately in a running VM, as do memory and "
                "vCPUs up to the VM's maximum. Other changes are pending until the next cold start. The "
                "command prints when each change takes effect, and `clusterctl vm show VM` lists the pending "
                "changes.\n\n"
                "Asks for confirmation if an existing disk gets a different image.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "file", .value = "FILE", .type = ARG_FILE, .key = "xml", .needed = IN_REQUEST,
              .help = "read the new domain XML from FILE instead of opening an editor ('-': standard input)"},
             /* hash of the definition that was edited, to detect a concurrent change */
             {.key = "was", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "vm console",
     .summary = "open a VM's serial console from any node",
     .details = "Press Ctrl+] to exit. Requires virsh (package libvirt-clients) on this host.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.option = "force", .help = "disconnect an existing console session"}}},
    {.name = "vm start",
     .summary = "start VMs, or resume them from their saved state",
     .details = "Asks for confirmation if a disk may not hold the VM's latest data. This happens if the "
                "disk's file was replaced or modified while the VM was stopped. It also happens if the disk "
                "is the backing file of a newer image or of another VM's disk.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST},
             {.option = "all", .help = "start all stopped VMs"},
             {.key = "confirm_images", .type = ARG_FLAG}, /* the operator confirmed the disks */
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node",
              .help = "start on this node (default: chosen by the cluster)"},
             {.option = "use-spare", .key = "use_spare",
              .help = "start the VM even if it needs memory that is reserved for failover (cluster option "
                      "spare_nodes)"},
             {.option = "force", .key = "force",
              .help = "start even though the replica site may have taken over the VM; you confirm that the "
                      "VM is not running at that site"}}},
    {.name = "vm stop",
     .summary = "shut down VMs",
     .details = "The guest is asked to shut down. If it does not do so within the VM setting "
                "stop_timeout_ms, the VM is powered off.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST},
             {.option = "all",
              .help = "stop all VMs that are running or should be running; a VM with an operation in "
                      "progress is stopped after that operation"},
             {.option = "force", .key = "force",
              .help = "power off immediately and discard any saved state; asks for confirmation. If the VM "
                      "is still using a deleted disk image, the data in that image is lost"},
             {.option = "save", .key = "save",
              .help = "save the VM's memory to its shared volume; the next start resumes from this saved "
                      "state"}}},
    {.name = "vm reset",
     .summary = "reset a VM, like pressing its reset button",
     .details = "Data that the guest has not written to disk is lost. Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "vm migrate",
     .summary = "move VMs to another node, or their disks to another volume",
     .details = "A running VM is live-migrated. If it has the setting migration=quick, it is saved and then "
                "restored on the target node (quick migration). A stopped VM is only assigned to the target "
                "node. A VM that can be neither live-migrated nor saved is shut down and started on the "
                "target node, after confirmation or with --restart. VMs in a 'together' rule always move as "
                "a group. See docs/migration.md.\n\n"
                "--storage and --disk move the disks while the VM keeps running (storage migration). The VM "
                "then moves to another node only if you add --to. All disks switch over together, with less "
                "than a second of downtime, and the old files are deleted. Block devices that the cluster "
                "did not create are left unchanged. If VOLUME is an LVM group or a Ceph pool, the cluster "
                "creates the new disks. A LUN or an export must exist and be empty; name it with --disk "
                "DISK=VOLUME:DEVICE. Use --quick for a VM that writes faster than the new storage; the downtime is "
                "longer. At a replica site, --storage moves the VM's replica. See docs/move-disks.md.\n\n"
                "--to-host moves a running VM out of the cluster to a standalone libvirt host, with its "
                "disks, memory and definition. If both hosts share the disk files, only the memory is "
                "copied. With --dry-run, that host is checked for anything that prevents the migration.\n\n"
                "--from-host moves a VM that no cluster manages, running or stopped, and needs no clusterd. "
                "With --to-host, the VM moves between two libvirt hosts; disks that both hosts share are not "
                "copied. With only --pool, its disks move to another storage pool of the same host. Ctrl-C "
                "cancels the migration. See docs/external-hosts.md.\n\n"
                "--to-site moves a running VM to another cluster without a reboot. Its replica at that site "
                "is created or updated first. The VM is paused while its memory is transferred; with --live, "
                "the memory is sent while the VM runs. A stopped VM stays stopped. See docs/replicas.md.",
     .arg = {{.word = "VM…", .type = ARG_VM, .many = true, .key = "vm", .needed = ALWAYS},
             {.option = "to", .value = "NODE", .type = ARG_NODE, .key = "to",
              .help = "the target node; by default the cluster chooses one, but with --storage or --disk the "
                      "VM stays on its current node"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, .key = "storage",
              .help = "move all of the VM's files from their current shared volumes to this volume"},
             {.option = "disk", .value = "DISK=VOLUME,…", .type = ARG_PAIRS, .many = true, .key = "disks",
              .help = "move only these disks; for example, vda=fast moves disk vda to volume 'fast', and "
                      "vda=san:lun7 moves it to the existing disk 'lun7' of volume 'san'"},
             {.option = "from-host", .value = "URI", .type = ARG_TEXT,
              .help = "move a VM that no cluster manages from this libvirt host; needs --to-host or --pool"},
             {.option = "to-host", .value = "URI", .type = ARG_TEXT, .key = "to_host",
              .help = "move the VM to a libvirt host outside the cluster: qemu+ssh://HOST/system"},
             {.option = "to-site", .value = "SITE", .type = ARG_SITE,
              .help = "move the VM to another cluster without rebooting it"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true, .key = "networks",
              .help = "with --to-host or --to-site: map this cluster's networks or bridges (OLD) to the "
                      "target's (NEW)"},
             {.option = "pool", .value = "POOL", .type = ARG_TEXT, .key = "pool",
              .help = "with --to-host or --from-host: the storage pool or directory for the copied disks"},
             {.option = "live", .help = "use only live migration; fail if it is not possible"},
             {.option = "method", .value = "METHOD", .type = ARG_WORD, .key = "method",
              .choices = "auto|single|parallel|compressed|rdma",
              .help = "how a live migration transfers the VM's memory (default: cluster option "
                      "migration_method)"},
             {.option = "quick",
              .help = "save the VM and restore it on the target node (quick migration). When moving disks "
                      "(--storage or --disk): pause the VM for the last part of the disk copy"},
             {.option = "restart", .key = "restart",
              .help = "allow shutting down a VM that can be neither live-migrated nor saved, to start it on "
                      "the target node; --yes does not allow this"},
             {.option = "keep", .key = "keep", .help = "keep the old files of moved disks"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "bandwidth limit for copying memory or disks, such as 100M (100 MiB/s), 1G or "
                      "800Mbit/s"},
             {.option = "dry-run",
              .help = "only show the plan; when moving disks, also show the required space and the estimated "
                      "time"},
             /* set by --live and --quick: */
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"},
             /* the space needed on each target volume, so that the move can be refused early */
             {.key = "bytes", .type = ARG_PAIRS},
             {.key = "check", .type = ARG_FLAG}}}, /* --dry-run with --to-host */
    {.name = "vm backup",
     .summary = "back up a running or stopped VM to a directory on this host",
     .details = "Run this on the node where the VM is running. DIR can be on any mounted file system. The "
                "first backup is full; later backups to the same directory are incremental. Each backup is a "
                "recovery point for `clusterctl vm restore`. It contains all disks at one point in time, the "
                "domain XML, the UEFI variables and the TPM state. The disks are stored as standard qcow2 "
                "images in DIR/NAME-UUID.\n\n"
                "If the VM is busy, the command waits for up to 10 minutes, or for --timeout. An interrupted "
                "backup does not affect earlier recovery points, and the next backup continues it. See "
                "docs/backups.md.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.option = "to", .value = "DIR", .type = ARG_PATH, .needed = ON_LINE,
              .help = "an existing directory on this host"},
             {.option = "keep", .value = "N", .type = ARG_NUMBER,
              .help = "number of recovery points to keep, up to 255 (default: same as the previous backup, "
                      "or 7 in a new directory)"}}},
    {.name = "vm restore",
     .summary = "restore a VM from a backup",
     .details = "The disks are restored to a volume as new files, and the VM is added to the cluster but not "
                "started. Existing files and VMs are never overwritten. If the VM still exists, use --name "
                "to restore the backup as a separate VM. The network interfaces of this copy are initially "
                "disconnected.",
     .local = true,
     .arg = {{.word = "DIR", .type = ARG_PATH, .needed = ON_LINE},
             {.option = "name", .value = "NAME", .type = ARG_NAME, .help = "restore the VM under this name"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "use the last recovery point before TIME, such as 2h (ago) or '2026-01-31 14:00' "
                      "(default: the latest)"},
             {.option = "volume", .value = "VOLUME", .type = ARG_VOLUME,
              .help = "the volume to restore the disks to (default: the volume that held the VM's first "
                      "disk, or else default_volume)"},
             {.option = "list", .help = "only list the recovery points and their images"}}},
    {.name = "vm reclaim",
     .summary = "run a VM in the cluster again when it is unknown whether its migration to an outside host "
                "succeeded",
     .details = "If a host outside the cluster stops answering during a migration to it, the cluster keeps "
                "the VM stopped until that host reports that it does not have the VM. If the host will never "
                "answer, use this command to confirm that the VM is not running on it. The VM then starts in "
                "the cluster from its old disks.\n\n"
                "If the VM is in fact running on that host, two copies will run at the same time, and the "
                "data written on that host is lost. To leave the VM on that host instead, use `clusterctl vm "
                "remove VM`. Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command explain[] = {
    {.name = "explain vm", .look = true,
     .summary = "explain a VM's placement, which nodes can run it, and what it is waiting for",
     .details = "Also lists the nodes where a start or an incoming migration of the VM failed in the last "
                "ten minutes, with the reason. The cluster may still try these nodes.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "where",
              .help = "instead, rank all nodes for the VM, with the figures that decide (see docs/load.md)"}}},
    {.name = "explain node", .look = true,
     .summary = "explain what a node is doing, what it is waiting for, and what is waiting for the node",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS},
             {.option = "if-lost",
              .help = "instead, show where each VM would restart if the node failed, and how long it would "
                      "be down"}}},
    {.name = NULL},
};

static const struct command rule[] = {
    {.name = "rule list", .look = true, .summary = "list the placement rules"},
    {.name = "rule add",
     .summary = "add a placement rule",
     .details = "'apart' keeps the VMs on different nodes (anti-affinity). 'together' keeps them on the same "
                "node (affinity). 'owners' sets the nodes that may run the VM (--possible) and the nodes "
                "that are tried first (--preferred).\n\n"
                "'guests' declares the members of a guest cluster. They run on different nodes if possible, "
                "migrate one at a time, are never paused for as long as --heartbeat, and may share disks. "
                "Repeat the command to add members or to change the heartbeat.\n\n"
                "All rules except 'guests' and --preferred are mandatory, for automatic placement and for your commands. "
                "A rule that conflicts with another rule is refused. A running VM that violates a new rule "
                "is not moved; `clusterctl explain vm VM` reports the violation. After a VM or host crash, a "
                "VM in a 'together' rule restarts on another node if it cannot run with its group.",
     .arg = {{.fields = &rule_type}}},
    {.name = "rule remove",
     .summary = "remove a placement rule",
     .arg = {{.word = "RULE", .type = ARG_RULE, .key = "rule", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command volume[] = {
    {.name = "volume list", .look = true, .summary = "list the shared volumes",
     .arg = {{.option = "available",
              .help = "instead list unused network mounts, shared block devices and volume groups, each with "
                      "the command that adds it (needs root)"}}},
    {.name = "volume show", .look = true,
     .summary = "show a volume, the nodes where it is online, and its contents",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS}}},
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
                "copy was made is lost. Asks for confirmation.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node",
              .help = "accept the storage that NODE sees, if the nodes see different storage"}}},
    {.name = "volume set",
     .summary = "change a volume's settings",
     .details = "limit=100M limits the bandwidth of each storage migration to this volume. With limit=none, "
                "the cluster option storage_limit applies.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_PAIRS, .many = true, .key = "set", .needed = ALWAYS}}},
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

static const struct command fence[] = {
    {.name = "fence list", .look = true,
     .summary = "list the fence devices",
     .details = "Only parameters that are known to be non-secret are shown with their values; all other "
                "values appear as asterisks. `clusterctl config export` shows all values. In the source "
                "tree, clusterd/common/secret.c lists the non-secret parameters.",
     .arg = {{.key = "secrets", .secret = true}}},
    {.name = "fence agents",
     .summary = "list the fence agents that are installed on this host",
     .details = "Use fence_ipmilan for BMCs with IPMI (iLO, iDRAC, XCC and most others), fence_redfish for "
                "BMCs with Redfish, and fence_apc_snmp for APC switched PDUs. For hosts that are themselves "
                "VMs, use fence_virsh or fence_vmware_rest.",
     .local = true},
    {.name = "fence describe",
     .summary = "show the parameters of a fence agent",
     .local = true,
     .arg = {{.word = "AGENT", .type = ARG_TEXT, .needed = ON_LINE}}},
    {.name = "fence add",
     .summary = "add a fence device",
     .details = "KEY=VALUE sets a parameter of the agent. `clusterctl fence agents` lists the agents, and "
                "`clusterctl fence describe AGENT` lists an agent's parameters. The command checks the "
                "parameters and then tests the device, like `clusterctl fence test`. The test is skipped "
                "with --no-wait, --json or --xml.\n\n"
                "clusterctl fence add ipmi1 --agent fence_ipmilan --nodes node1 ip=10.0.0.1 username=admin "
                "lanplus=1 cipher=3 --from-file password=-\n\n"
                "For fence_ipmilan, power_wait defaults to 0 instead of the agent's 2 seconds, because the "
                "power state is verified. Without cipher=3, some BMCs take 15 seconds for each reply.\n\n"
                "For a device that serves several nodes (a PDU, chassis or hypervisor), KEY.NODE=VALUE sets "
                "KEY for one node, like pcmk_host_map in Pacemaker:\n\n"
                "clusterctl fence add pdu1 --agent fence_apc_snmp --nodes node1,node2 --level 2 ip=10.0.0.9 "
                "plug.node1=1 plug.node2=2\n\n"
                "docs/fencing.md explains how to combine devices with --level, and fencing by SCSI "
                "reservations (fence_scsi, fence_mpath).",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "fence", .needed = ALWAYS},
             {.fields = &fence_type},
             {.option = "from-file", .value = "KEY=FILE", .type = ARG_TEXT, .many = true,
              .help = "read the value of KEY from FILE ('-': standard input); use this for passwords, "
                      "because all users can see a command line"},
             {.option = "replace", .key = "replace",
              .help = "if a device of this name already exists, replace it in one step"},
             {.option = "force", .help = "skip the check of the agent's parameters"}}},
    {.name = "fence test",
     .summary = "query a fence device for the power state of its nodes, without fencing",
     .details = "The test fails if the query fails. It also fails if an online node is reported as off, "
                "because the device would then fence the wrong machine. For SCSI reservations, it checks "
                "that each node's key is registered on the disks.\n\n"
                "A device is used for a node only after it has reported ON while that node was online. It "
                "then counts as verified. `clusterctl status` lists the devices that failed or are not "
                "verified.",
     .arg = {{.word = "NAME", .type = ARG_FENCE, .key = "fence", .needed = ALWAYS}}},
    {.name = "fence remove",
     .summary = "remove a fence device",
     .details = "Asks for confirmation.",
     .arg = {{.word = "NAME", .type = ARG_FENCE, .key = "fence", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command alert[] = {
    {.name = "alert list", .look = true,
     .summary = "list the alerts, their recipients and their delivery status",
     .details = "Only parameter values that are known to be safe to display are shown; the others appear as "
                "asterisks. `clusterctl config export` shows all values.",
     .arg = {{.key = "secrets", .secret = true}}},
    {.name = "alert add",
     .summary = "add an alert that reports events by email or through a program",
     .details = "Each event is delivered by one node, not by every node. If the delivery fails, the cluster "
                "retries it from different nodes for up to two hours.\n\n"
                "clusterctl alert add oncall --mail admin@example.org\n\n"
                "A program must exist at the same path on every node. It receives the event as a JSON object "
                "on standard input, and in environment variables. KEY=VALUE adds an environment variable. "
                "Pacemaker's alert agents work unchanged:\n\n"
                "clusterctl alert add traps --program /usr/local/sbin/alert_snmp.sh --recipient 10.0.0.5 "
                "--kind node,fencing,vm trap_community=ops\n\n"
                "KIND is problem (events that need an operator's attention), node, fencing, vm, volume or "
                "quorum. It can also be an event kind from `clusterctl events`, such as vm-migrate. See "
                "docs/monitoring.md.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "alert", .needed = ALWAYS},
             {.fields = &alert_type},
             {.option = "from-file", .value = "KEY=FILE", .type = ARG_TEXT, .many = true,
              .help = "read the value of KEY from FILE ('-': standard input); use this for passwords, "
                      "because all users can see a command line"},
             {.option = "replace", .key = "replace",
              .help = "replace the existing alert with this name; its undelivered events are kept"}}},
    {.name = "alert test",
     .summary = "send a test event and report whether it was delivered",
     .arg = {{.word = "NAME", .type = ARG_ALERT, .key = "alert", .needed = ALWAYS}}},
    {.name = "alert remove",
     .summary = "remove an alert and discard its undelivered events",
     .arg = {{.word = "NAME", .type = ARG_ALERT, .key = "alert", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command network[] = {
    {.name = "network list", .look = true,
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
    {.name = NULL},
};

static const struct command site[] = {
    {.name = "site list", .look = true,
     .summary = "list the other clusters that send or receive replicas"},
    {.name = "site accept",
     .summary = "allow another cluster to send replicas to this cluster",
     .details = "NAME is the local name for the other cluster. The command prints a key, the command to run "
                "on the other cluster, and the firewall rule that this cluster needs. The key is shown only "
                "once, and only one cluster can use it.\n\n"
                "Run the command again for an existing site to change --volume, --share, --prove and "
                "--moves. See docs/replicas.md.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "site", .needed = ALWAYS},
             {.fields = &site_type},
             /* the hash of the key generated on this host, or the peer's CA from a configuration file: */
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
                "are kept.",
     .arg = {{.word = "NAME", .type = ARG_SITE, .key = "site", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command replica[] = {
    {.name = "replica list", .look = true,
     .summary = "list the replicated VMs and the age of their replicas"},
    {.name = "replica show", .look = true,
     .summary = "show a replica's recovery points, and the size and duration of its updates",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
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
              .help = "replicate only these disks, such as vda,vdb (default: all writable disks)"}}},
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
     .details = "A transfer that is already running, such as the initial copy, is completed. Later changes to "
                "the VM's disks are tracked, and are sent after `clusterctl replica resume VM`.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica resume",
     .summary = "resume the replication of a VM",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica failover",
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
    {.name = "replica failback",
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
    {.name = "replica test",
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
    {.name = "replica seed",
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
    {.name = "replica receive",
     .summary = "make this site receive a VM's replica again after the VM has returned to its original site",
     .details = "After a failback, run this at the site that the VM has just left. The VM must be running at "
                "its original site again, and must have been removed from this cluster. The disks at both "
                "sites are compared, and only the differences are sent.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the VM's primary site; needed only if several sites replicate a VM with this name"}}},
    {.name = "replica remove",
     .summary = "stop replicating a VM",
     .details = "The replica's files are kept at the replica site. To free the space, delete the directory "
                "that `clusterctl replica show VM` prints at that site.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "force", .key = "force",
              .help = "stop replicating even though the replica site may have taken over the VM; you confirm "
                      "that the VM is not running at that site"}}},
    {.name = NULL},
};

static const struct command quorum_group[] = {
    {.name = "quorum force",
     .summary = "force quorum when too few nodes remain",
     .details = "Run this on a surviving node. All absent nodes are evicted and lose their votes. "
                "Configuration changes stored only on them are lost. Follow the procedure in "
                "docs/troubleshooting.md.\n\n"
                "Power off all absent nodes first. The command watches the shared storage for 6 s, and is "
                "refused if an absent node shows signs of running. You then type each node's name to confirm "
                "that it is off; --yes confirms all of them.\n\n"
                "The cluster then queries the evicted nodes' fence devices. If a node is reported as on, no "
                "VM starts until it is fenced. If no device answers, the cluster trusts your confirmation "
                "and starts the VMs.\n\n"
                "Boot an evicted node only when it can reach the survivors, or after deleting its copy of "
                "the cluster state (journal). Otherwise the evicted nodes could form a separate quorum "
                "(split brain).",
     .arg = {{.key = "nodes", .type = ARG_MEMBERS, .needed = IN_REQUEST},
             {.key = "alive", .type = ARG_MEMBERS},
             {.option = "force",
              .help = "also evict nodes that still seem to be running; no VM starts until they are fenced or "
                      "confirmed down"}}},
    {.name = "quorum witness",
     .summary = "show, add or remove the disk witness",
     .details = "A witness is a small disk that has a vote. It is either a sparse file of at most 1 GiB on a "
                "volume, or a whole LUN. A LUN must have the same path below /dev on all nodes. The storage "
                "must be independent of the nodes; a disk that is detected as local to a node is refused.\n\n"
                "With a witness, either node of a two-node cluster keeps quorum when the other fails. The "
                "witness stores a copy of the cluster state, so one node can also start alone after a power "
                "failure. While the number of voting nodes is odd, the witness is on standby and has no "
                "vote. If the witness fails, only its vote is lost.\n\n"
                "'add' waits until the witness has its vote, or reports why it has none. 'remove' is refused "
                "while the vote is needed for quorum. See docs/quorum.md.",
     .local = true,
     .arg = {{.word = "[add|remove]", .type = ARG_WORD, .choices = "add|remove"},
             {.word = "[VOLUME|DEVICE]", .type = ARG_VOLUME}}},
    {.name = NULL},
};

static const struct command quorum[] = {
    {.name = "quorum", .look = true,
     .summary = "show the votes, and which failures the quorum can survive"},
    {.name = NULL},
};

static const struct command load[] = {
    {.name = "load", .look = true,
     .summary = "show the measured load of all nodes and running VMs",
     .details = "The figures are averages over balance_window_ms. See docs/load.md.",
     .arg = {{.option = "vm", .value = "VM", .type = ARG_VM, .key = "vm",
              .help = "show this VM's last day, in half hours"},
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node",
              .help = "show this node's last day, in half hours"}}},
    {.name = "balance",
     .summary = "live-migrate the VM that best relieves a node whose VMs wait for CPU or memory",
     .details = "Unlike the cluster option balance, this does not wait for the shortage to last for "
                "balance_window_ms. If no migration helps, the command says why and exits with 0.",
     .arg = {{.option = "dry-run", .help = "only show the migration and its expected gain"}}},
    {.name = NULL},
};

static const struct command update[] = {
    {.name = "update",
     .summary = "update the hosts one at a time, and stop if a check fails",
     .details = "Prints a plan. Then each host is drained, updated with apt, rebooted if necessary, checked and "
                "resumed. The default is all nodes. The update continues if you close the terminal.\n\n"
                "If a check fails, the exit status is 1, and no further host is touched. See docs/updates.md.",
     .arg = {{.word = "NODE…", .type = ARG_NODE, .many = true},
             {.option = "run", .value = "PROGRAM", .type = ARG_PATH, .key = "program",
              .help = "run this program as root on each drained host, instead of apt"},
             {.option = "reboot", .value = "WHEN", .type = ARG_WORD, .choices = "auto|always|never",
              .key = "reboot", .help = "auto (the default: if the update needs it), always or never"},
             {.option = "settle", .value = "DURATION", .type = ARG_DURATION, .key = "settle_ms",
              .help = "how long an updated host must stay healthy before it is resumed (default 2m)"},
             {.option = "boot-timeout", .value = "DURATION", .type = ARG_DURATION, .key = "boot_ms",
              .help = "how long to wait for a rebooting host (default 20m)"},
             {.option = "blocked", .value = "HOW", .type = ARG_WORD, .choices = "wait|quick|shutdown",
              .key = "blocked",
              .help = "wait for you to move or stop the VMs that the plan lists as blocked (wait), shut "
                      "those down (shutdown), or use quick migration if a live migration fails (quick)"},
             {.option = "at", .value = "TIME", .type = ARG_FUTURE, .key = "at_ms",
              .help = "start at this time, such as 'Sat 22:00', and return immediately"},
             {.option = "until", .value = "TIME", .type = ARG_TEXT,
              .help = "do not start a host that would not be finished by this time, such as 04:00"},
             {.option = "dry-run", .help = "only show the plan; the next update installs the listed packages"},
             {.key = "until_ms", .type = ARG_NUMBER},
             /* taken from the plan: */
             {.key = "nodes", .type = ARG_NODES},
             {.key = "vms", .type = ARG_VMS},
             {.key = "list", .type = ARG_NUMBER},
             {.key = "planned_ms", .type = ARG_NUMBER},
             {.key = "planned_moves", .type = ARG_NUMBER},
             {.key = "planned_still_ms", .type = ARG_NUMBER}}},
    {.name = NULL},
};

static const struct command arm[] = {
    {.name = "disarm",
     .summary = "pause high availability: no automatic fencing, recovery or restarts",
     .details = "Use this during work on the network, the power supply or the cluster software. Manual "
                "commands still work. The command is refused while a node is unclean (lost but not yet "
                "fenced). Running it again can only extend the pause.\n\n"
                "A node that is lost during the pause is fenced when the pause ends, unless it has rejoined "
                "or you have confirmed that it is off. A node that loses quorum still stops its VMs within "
                "no_quorum_timeout_ms.",
     .arg = {{.option = "for", .value = "DURATION", .type = ARG_DURATION, .key = "for_ms",
              .help = "resume high availability automatically after this time: a number with s, m, h or d, "
                      "at most 30d"}}},
    {.name = "arm",
     .summary = "resume high availability",
     .details = "When high availability resumes, the cluster fences nodes that were lost during the pause "
                "and recovers failed VMs."},
    {.name = NULL},
};

static const struct command ops[] = {
    {.name = "ops list", .look = true,
     .summary = "list the operations in progress",
     .arg = {{.option = "all", .key = "all", .help = "also list recently finished operations"}}},
    {.name = "ops wait",
     .summary = "wait for operations to finish, and show their progress",
     .details = "The exit status is the same as if the command that started the operation had waited for it.",
     .local = true,
     .arg = {{.word = "ID…|--all", .type = ARG_OP, .many = true},
             {.option = "all", .help = "wait for all operations in progress"}}},
    {.name = "ops cancel",
     .summary = "cancel an operation as soon as it is safe",
     .details = "A cancelled drain moves no more VMs. A cancelled start, shutdown, save, restore, migration "
                "or copy is interrupted. If the current step cannot be interrupted safely, the command "
                "prints the reason and when that step will time out.",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS}}},
    {.name = "ops pause",
     .summary = "pause a rolling update after its current step",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS}}},
    {.name = "ops resume",
     .summary = "continue a paused rolling update",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command events[] = {
    {.name = "events", .look = true,
     .summary = "show the audit trail: commands, decisions, their reasons and results",
     .details = "Shows the latest 500 matching events. With --since, all matches are shown. With --json, "
                "each event is one JSON object per line.\n\n"
                "--recoveries shows at least the latest 10 recoveries, including those after a VM crash or a "
                "loss of quorum. Each node shows only what happened while it was up. PLACEMENT is the time "
                "from fencing until a node was chosen, including any wait for capacity. QUEUED is the wait "
                "for other VMs to start (starts_per_node), and START is the time to start QEMU. TOTAL runs "
                "from the loss of the node until QEMU was running, and GUEST BOOT from then until the guest "
                "agent answered.",
     .arg = {{.option = "recoveries", .key = "recoveries",
              .help = "show recoveries instead: when each lost node was confirmed off, and how its VMs were "
                      "restarted"},
             {.option = "follow", .help = "keep printing new events until Ctrl-C"},
             {.option = "since", .value = "T", .type = ARG_TIME, .key = "since_ms",
              .help = "only events after T: 10m, 2h or 3d (ago), 08:00, yesterday, or '2026-01-31 14:00'"},
             {.option = "vm", .value = "VM", .type = ARG_VM, .key = "vm",
              .help = "only events about this VM"},
             {.option = "node", .value = "NODE", .type = ARG_ANY_NODE, .key = "node",
              .help = "only events about this node"},
             {.option = "search", .value = "TEXT", .type = ARG_TEXT, .key = "search",
              .help = "only events whose message, reason, kind, node or VM contains TEXT (case-insensitive)"},
             {.key = "after_index", .type = ARG_NUMBER},
             {.key = "before_index", .type = ARG_NUMBER},
             {.key = "limit", .type = ARG_NUMBER}}},
    {.name = NULL},
};

static const struct command metrics[] = {
    {.name = "metrics", .look = true,
     .summary = "print this node's metrics in the Prometheus text format",
     .details = "Each node reports its own metrics. The coordinator also reports those of all nodes, VMs and "
                "volumes. If clusterd does not answer, the output contains clusterd_up 0 and the exit status "
                "is 6. clusterd-metrics.timer passes the metrics to the Prometheus node exporter. See "
                "docs/monitoring.md.",
     .arg = {{.option = "output", .value = "FILE", .type = ARG_PATH,
              .help = "write the metrics to FILE instead, atomically"}}},
    {.name = NULL},
};

static const struct command option[] = {
    {.name = "option list", .look = true,
     .summary = "list the cluster options with their values and descriptions"},
    {.name = "option set",
     .summary = "change cluster options",
     .details = "If one change is refused, none is applied. A timeout that conflicts with other timeouts is "
                "refused, and the error suggests a fix. `clusterctl validate --timing` shows the allowed "
                "ranges.\n\n"
                "With no_quorum=pause, a node without quorum keeps its VMs paused in memory until quorum "
                "returns. no_quorum=reset needs a watchdog on every node; the command lists the nodes that "
                "have none.",
     .arg = {{.word = "KEY=VALUE…", .type = ARG_OPTIONS, .many = true, .key = "set", .needed = ON_LINE},
             {.option = "force", .key = "force",
              .help = "apply the change even if the new value conflicts with another timeout"}}},
    {.name = NULL},
};

static const struct command config[] = {
    {.name = "config export",
     .summary = "print the whole cluster configuration as XML",
     .details = "The document contains the cluster options, volumes, witness, networks, fence devices, "
                "alerts, sites, replicas, VMs and placement rules. Each VM has its domain XML, settings and "
                "desired state. Options and settings with default values are omitted.\n\n"
                "The document includes the passwords of fence devices and alerts. Store it with mode 0600, "
                "as --output does.",
     .local = true,
     .arg = {{.option = "output", .value = "FILE", .type = ARG_PATH,
              .help = "write to FILE, with mode 0600"}}},
    {.name = "config import",
     .summary = "convert a Pacemaker configuration",
     .details = "FILE is the output of `cibadmin --query`, or /var/lib/pacemaker/cib/cib.xml. The domain XML "
                "files that its resources refer to must be readable. The converted configuration is printed "
                "to standard output. Anything that is not converted or behaves differently is listed on "
                "standard error, with what to do. Neither this cluster nor Pacemaker is changed. See "
                "docs/from-pacemaker.md.",
     .local = true,
     .arg = {{.word = "pacemaker", .type = ARG_WORD, .choices = "pacemaker", .needed = ALWAYS},
             {.word = "FILE", .type = ARG_FILE, .needed = ALWAYS},
             {.option = "root", .value = "DIR", .type = ARG_PATH,
              .help = "look for the VMs' domain XML files under DIR, as if DIR were the root directory"},
             {.option = "output", .value = "FILE", .type = ARG_PATH,
              .help = "write to FILE, with mode 0600"}}},
    {.name = "config check",
     .summary = "check a configuration file; no cluster is needed",
     .details = "Validates FILE against the schema configuration.rng, and tries it on an empty cluster with "
                "the checks and limits of the individual commands. Node names are checked only by `clusterctl "
                "config diff` and `clusterctl config apply`. Examples are in xml/examples in the source tree.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS}}},
    {.name = "config diff",
     .summary = "show what applying a configuration file would change",
     .details = "The file's domain XML first gets the same automatic changes that `clusterctl vm add` makes. "
                "A file that was just applied therefore shows no differences.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS}}},
    {.name = "config apply",
     .summary = "change the cluster to match a configuration file",
     .details = "All changes are first tried on a copy of the cluster state. If any is refused, nothing is "
                "changed.\n\n"
                "The differences are applied as individual commands, each recorded in the audit trail. This "
                "is not atomic: after an interruption, run the command again to continue. Objects that are "
                "not in FILE are removed, after confirmation.\n\n"
                "If a VM's domain XML differs from that in FILE, stop the VM first, because it will be "
                "removed and added again. Export the configuration again after a disk image has changed (a "
                "snapshot, `virsh blockcopy`), because an older FILE refers to the old image.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS},
             {.option = "dry-run", .help = "only show the differences"}}},
    {.name = NULL},
};

const struct command_group command_groups[] = {
    {.topic = "Status and diagnosis", .commands = status},
    {.name = "explain", .summary = "reasons for the state of a VM or node", .commands = explain},
    {.commands = events},
    {.name = "ops", .summary = "operations in progress", .commands = ops},
    {.commands = validate},

    {.topic = "Virtual machines", .name = "vm", .summary = "virtual machines", .commands = vm},
    {.name = "rule", .summary = "placement rules", .commands = rule},
    {.commands = load},

    {.topic = "Nodes, fencing and quorum", .name = "node", .summary = "cluster nodes", .commands = node},
    {.commands = update},
    {.name = "fence", .summary = "fence devices", .commands = fence},
    /* This group must precede the command `quorum`, which would otherwise treat `force` as its argument. */
    {.name = "quorum", .summary = "forced quorum and the disk witness", .commands = quorum_group},
    {.commands = quorum},
    {.commands = arm},

    {.topic = "Storage and networks", .name = "volume", .summary = "shared volumes", .commands = volume},
    {.name = "network", .summary = "host subnets and their roles", .commands = network},

    {.topic = "Replication to other sites", .name = "site", .summary = "other clusters", .commands = site},
    {.name = "replica", .summary = "copies of VMs at another site", .commands = replica},

    {.topic = "Monitoring", .name = "alert", .summary = "event notifications", .commands = alert},
    {.commands = metrics},

    {.topic = "Setup and configuration", .name = "cluster", .summary = "cluster setup", .commands = cluster},
    {.name = "option", .summary = "cluster-wide options", .commands = option},
    {.name = "config", .summary = "the configuration as XML", .commands = config},
    {.commands = NULL},
};

const struct command command_requests[] = {
    {.name = "status news", .look = true,
     .arg = {{.key = "after", .type = ARG_TEXT}}}, /* see service/view_news.c */
    {.name = "node host",
     .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST},
             {.key = "action", .type = ARG_WORD, .choices = "inspect|probe|packages", .needed = IN_REQUEST},
             {.key = "request", .type = ARG_FILE, .needed = IN_REQUEST}}}, /* see agents/host/host.h */
    {.name = "quorum life"}, /* runs the action `life` (agents/host/host.h) */
    {.name = "node libvirt", .arg = {{.key = "node", .type = ARG_NODE}}},
    {.name = "vm images",
     .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST}, /* see cli/vm/disk_images.h */
             {.key = "own", .type = ARG_FLAG}}}, /* omit the other VMs' disks */
    {.name = "balance plan", .look = true},
    {.name = "update plan",
     .arg = {{.key = "nodes", .type = ARG_NODES},
             {.key = "idle", .type = ARG_NODES}, /* nodes with nothing to install */
             {.key = "settle_ms", .type = ARG_DURATION},
             {.key = "blocked", .type = ARG_WORD, .choices = "wait|quick|shutdown"}}},
    {.name = "explain where", .look = true, .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST}}},
    {.name = "explain loss", .look = true, .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST}}},
    {.name = "state copy"}, /* see service/trial.h */
    {.name = "node drain plan", .look = true,
     .arg = {{.key = "nodes", .type = ARG_NODES, .needed = IN_REQUEST},
             {.key = "by_ms", .type = ARG_DURATION},
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"},
             {.key = "blocked", .type = ARG_WORD, .choices = "wait|quick|shutdown"}}},
    {.name = "vm migrate plan", .look = true,
     .arg = {{.key = "vms", .type = ARG_VMS, .needed = IN_REQUEST},
             {.key = "to", .type = ARG_NODE},
             {.key = "storage", .type = ARG_VOLUME},
             {.key = "disks", .type = ARG_PAIRS},
             {.key = "keep"},
             {.key = "limit", .type = ARG_RATE},
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"}}},
    /* Requests of the replication service (agents/replica/protocol/work.h). */
    {.name = "replica work"},
    {.name = "replica scratch", .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST}}},
    {.name = "replica live", .arg = {{.key = "vm", .type = ARG_VM}}},
    {.name = "replica pair",
     .arg = {{.key = "site", .type = ARG_SITE, .needed = IN_REQUEST},
             {.key = "peer", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "replica report",
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST},
             {.key = "state", .type = ARG_WORD, .choices = "copying|ok|behind|failed|unproven"},
             {.key = "text", .type = ARG_TEXT},
             {.key = "taken_over"},
             {.key = "asked", .type = ARG_NUMBER},
             {.key = "proven", .type = ARG_NUMBER}}},
    {.name = "replica give",
     .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST},
             {.key = "site", .type = ARG_SITE, .needed = IN_REQUEST},
             {.key = "wish", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "memory", .type = ARG_FLAG}, /* also transfer the VM's memory */
             {.key = "precopy", .type = ARG_FLAG}}},
    {.name = "site report",
     .arg = {{.key = "site", .type = ARG_SITE, .needed = IN_REQUEST},
             {.key = "replicas", .type = ARG_NUMBER},
             {.key = "unproven", .type = ARG_NUMBER},
             {.key = "proven", .type = ARG_NUMBER},
             {.key = "text", .type = ARG_TEXT}}},
    {.name = "quorum witness add",
     .arg = {{.key = "volume", .type = ARG_VOLUME}, {.key = "path", .type = ARG_PATH}}},
    {.name = "quorum witness remove"},
    {.name = "ops show", .look = true, .arg = {{.key = "op", .type = ARG_OP, .needed = IN_REQUEST}}},
    {.name = NULL},
};
