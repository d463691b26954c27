/* table.c - each command, described once. commands.h says what a row means, and how to add one. */
#include "commands/commands.h"

#include "core/objects/field.h"

/* An argument's members stand in one line, and its help in the next where it is long. */
/* clang-format off */

const struct command command_globals = {.arg = {
    {.option = "json", .help = "print JSON, for programs"},
    {.option = "xml", .help = "print XML (status.rng describes it)"},
    {.option = "no-wait", .help = "do not wait for the end of what was begun"},
    {.option = "timeout", .value = "S", .type = ARG_NUMBER,
     .help = "wait at most S seconds, then end with 8; what was begun goes on"},
    {.option = "yes", .help = "do not ask before something is destroyed"},
    {.option = "help", .help = "explain the command"},
    {.option = "version", .help = "print the version"},
}};

static const struct command status[] = {
    {.name = "status", .look = true,
     .summary = "show the whole cluster: problems first, then nodes, VMs, volumes, operations",
     .details = "It works on any node and answers alike. On a node without quorum it shows what this node "
                "last knew, and says so. Of VMs with a problem it names the first 50 and counts the others: "
                "vm list shows the state of all, and explain vm says why one waits.",
     .arg = {{.option = "watch", .help = "show it again each second, until Ctrl-C"},
             {.option = "changes",
              .help = "with --json: print it once, then what changes, one object a line, until it is ended"}}},
    {.name = NULL},
};

static const struct command validate[] = {
    {.name = "validate",
     .summary = "test whether hosts can be a cluster, or still are a good one",
     .details = "It looks at each host, at what they reach of each other, and at the cluster that they are, and "
                "names for each problem what to do. Nothing that runs is disturbed. Without a HOST: all nodes "
                "of this cluster, or where there is none this host alone. Hosts that are no nodes of this "
                "cluster are asked over SSH, as root. It ends with 1 when a test has failed, and with 0 when "
                "there are only warnings.",
     .local = true,
     .arg = {{.word = "[HOST…]", .type = ARG_TEXT, .many = true},
             {.option = "html", .value = "FILE", .type = ARG_PATH,
              .help = "write a report to read, print and keep, too: one page that needs nothing else"},
             {.option = "timing",
              .help = "look only at the times by which a node is lost and its VMs go on, and print all of them with "
                      "what each has to be more or less than"},
             {.option = "all", .help = "print what has passed as well, and what was seen"}}},
    {.name = NULL},
};

static const struct command cluster[] = {
    {.name = "cluster setup",
     .summary = "make hosts a cluster",
     .details = "This host and each HOST, on which clusterd is installed, become the cluster NAME. They are tested "
                "first, as by validate. Then each gets corosync's configuration and key, a certificate of the "
                "cluster's own authority, by which VMs migrate, what AppArmor and a firewall need for it, and its "
                "services run. The end is a cluster with a quorum, and what comes next.\n\n"
                "The others are reached as root over SSH, by an agent, a key, or a password that is typed once. "
                "Afterwards nothing needs SSH between the hosts. Repeated, it goes on where it was interrupted, "
                "and a cluster from before gets its certificates. A host that belongs to another cluster is never "
                "touched.",
     .local = true,
     .arg = {{.word = "NAME", .type = ARG_TEXT, .needed = ON_LINE},
             {.word = "[HOST…]", .type = ARG_TEXT, .many = true},
             {.option = "networks", .value = "ADDRESS/BITS,…", .type = ARG_TEXT,
              .help = "the networks of corosync's links, the main one first (default: up to two that all hosts have)"},
             {.option = "new-authority",
              .help = "all hosts of the cluster get certificates by another authority, while VMs run and move"},
             {.option = "force", .help = "although tests have failed"}}},
    {.name = "cluster join",
     .summary = "add a host to this cluster",
     .details = "On a node of the cluster: HOST, on which clusterd is installed, is tested, becomes a node (as by "
                "node add), and is configured like the others, as cluster setup does it. It is reached as root over "
                "SSH. All nodes must be there. Repeated, it goes on where it was interrupted.",
     .local = true,
     .arg = {{.word = "HOST", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT,
              .help = "its IP address for corosync; one for each link, separated by commas (default: that in the "
                      "networks of the others)"},
             {.option = "force", .help = "although tests have failed"}}},
    {.name = "cluster create",
     .summary = "create the cluster although configured nodes are absent",
     .details = "When all nodes of corosync's node list are there and none has ever belonged to a cluster, "
                "an empty one is created by itself. This does so with those that are there; corosync must "
                "have its quorum. The others have no vote until they come, empty, and have been taken in. "
                "It is also the way to begin anew where all journals were set aside: what they held does "
                "not come back by itself then. Asks first."},
    {.name = NULL},
};

static const struct command node[] = {
    {.name = "node list", .look = true, .summary = "list the nodes"},
    {.name = "node show", .look = true,
     .summary = "show one node",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node drain",
     .summary = "empty nodes for maintenance",
     .details = "Running VMs leave: live by default, quick (saved, handed over, restored) where their "
                "priority is at or below the option quick_priority or where live cannot; VMs that are off "
                "change their owner. The node takes none until it is resumed. A VM that cannot leave stays "
                "and is named, and the drain ends with 1; asked again, it tries again.",
     .arg = {{.word = "NODE…", .type = ARG_NODE, .many = true, .key = "node", .needed = ALWAYS},
             {.option = "live", .help = "all move live"},
             {.option = "quick", .help = "all move by quick migration"},
             {.option = "by", .value = "DURATION", .type = ARG_DURATION, .key = "by_ms",
              .help = "the node is to be empty after this: VMs for which live migration would take too long are saved to "
                      "go on elsewhere, as few as possible"},
             {.option = "blocked", .value = "HOW", .type = ARG_WORD, .choices = "wait|quick|shutdown",
              .key = "blocked",
              .help = "what becomes of a VM that cannot go its normal way: it stays and is named (wait, the "
                      "default), goes quick, or is shut down to start elsewhere"},
             {.option = "until-boot",
              .help = "its host goes down: the node takes VMs again by itself once it has booted, unless it "
                      "was drained before, and with --blocked shutdown all that has not left in time is "
                      "shut down"},
             {.option = "dry-run", .help = "only show what would go where"},
             /* from --live, --quick and --until-boot: */
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"},
             {.key = "until", .type = ARG_WORD, .choices = "boot"}}},
    {.name = "node resume",
     .summary = "let drained nodes take VMs again",
     .arg = {{.word = "NODE…", .type = ARG_NODE, .many = true, .key = "node", .needed = ALWAYS},
             {.option = "failback", .value = "WHEN", .type = ARG_WORD, .choices = "now|later|no", .key = "failback",
              .help = "whether the VMs that the drain took away come home, each as it may move: now, later (in the "
                      "option quiet_hours), or no (the default)"}}},
    {.name = "node set",
     .summary = "change a setting of a node",
     .details = "migration=off: no VM moves live from or to it; those that can be saved move that way. migration=auto "
                "is the default.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_PAIRS, .many = true, .key = "set", .needed = ALWAYS}}},
    {.name = "node add",
     .summary = "make room for one more node",
     .details = "Every node writes it into its corosync.conf; when all have, it is a member without a vote. "
                "Then copy that file and the authkey to it, restart corosync there and start clusterd: it "
                "is brought up to date, and votes. One node is added or removed at a time, and while all "
                "members are there: one that is away would come back with its old corosync.conf, with which "
                "no ring lasts. A dead node is removed before another takes its place.\n\n"
                "A node gets another address by being removed and added again.",
     .arg = {{.word = "NODE", .type = ARG_NAME, .key = "node", .needed = ALWAYS},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, .key = "address", .needed = ALWAYS,
              .help = "its IP address for corosync; one for each link, separated by commas"},
             {.option = "id", .value = "N", .type = ARG_NUMBER, .key = "id",
              .help = "its nodeid, 1 to 64; otherwise the lowest that no node had"}}},
    {.name = "node remove",
     .summary = "take a node out of the cluster for good",
     .details = "Refused while a VM may run on it, and while it is online and not drained, or lost and not "
                "fenced. Its vote is taken away by one committed change; its journal is set aside, and its "
                "corosync stops. Every node's corosync.conf forgets it as soon as all members are here: "
                "that of one that is away still names it, and no ring lasts where some do not know each "
                "other. Fence devices that reach no other node go with it. Asks first.",
     .arg = {{.word = "NODE", .type = ARG_ANY_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node fence",
     .summary = "switch a node off through its fence device",
     .details = "Its VMs crash and start on other nodes once the device has confirmed that the node is off. "
                "Asks first.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = "node confirm-down",
     .summary = "your own word that a lost node is powered off",
     .details = "For a node that is unclean and cannot be fenced. Look at the machine first: if it still "
                "runs, its VMs run twice. It is refused while the node is in the cluster's view or its "
                "fence device says that it is on. Asks first.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS},
             {.option = "force", .key = "force",
              .help = "even if the fence device says that the node is on"}}},
    {.name = NULL},
};

static const struct command vm[] = {
    {.name = "vm list", .look = true, .summary = "list the VMs"},
    {.name = "vm show", .look = true,
     .summary = "show one VM, with its settings and why it is where it is",
     .details = "Its domain XML follows what is changed while it runs: disks that a snapshot or `virsh "
                "blockcommit --pivot` moves, devices that are attached, media, memory and processors. That "
                "takes some tenths of a second; a crash before that, or while its node has no quorum, would "
                "start it as it was.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "domain", .key = "xml", .secret = true,
              .help = "print its domain XML instead (with --json and --xml: as well)"}}},
    {.name = "vm add",
     .summary = "make a VM highly available, by its libvirt domain XML or from the libvirt that has it",
     .details = "`virsh dumpxml --inactive VM` and `virt-install --print-xml` print such a file; '-' reads it "
                "from standard input. With --from it is a VM that the libvirt of a node has, running or not. "
                "Its disks must lie on shared volumes, with cache='none' or 'directsync'.\n\n"
                "A VM that runs goes on, and is taken over as it is. From then on the cluster alone starts it: "
                "on every host that is up libvirt's own definition of it goes, and with it the autostart. A "
                "host that is off must not boot with such a definition, since its libvirt would start the VM "
                "a second time: remove it there first (virsh undefine --keep-nvram --keep-tpm VM).\n\n"
                "What has only one right answer is changed, and each change is printed: a disk that names no "
                "cache mode gets 'none', the path of a volume's source becomes the volume's path, a missing "
                "MAC address is drawn and kept, on_reboot='destroy' becomes 'restart', and what libvirt had "
                "noted of a running VM goes. Nothing else changes, but for its name and UUID. Of "
                "virt-install's two documents the first one installs the VM, if its disk is empty and the "
                "medium is there; then the second one counts.\n\n"
                "With --from URI (qemu+ssh://HOST/system) VM comes from a libvirt host outside of the cluster, "
                "with its disks and, if it runs, without an interruption that its clients would notice. That "
                "host forgets it then. Its old disks there are deleted once it runs here, unless another VM or an "
                "image there may use them; what stays is named at the end. What fails leaves it where it was.",
     .arg = {{.word = "FILE|VM", .type = ARG_FILE, .key = "xml", .needed = ALWAYS},
             {.option = "from", .value = "NODE|URI", .type = ARG_NODE,
              .help = "take VM, a name or UUID, from the libvirt of this node, where it may run, or from that "
                      "of a host outside of the cluster"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, .key = "storage",
              .help = "with --from URI: its disks come to this volume"},
             {.option = "to", .value = "NODE", .type = ARG_NODE, .key = "to",
              .help = "with --from URI: it comes to this node (default: the best one)"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true, .key = "networks",
              .help = "with --from URI: which network or bridge here takes the place of one there"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "with --from URI: copy at most so fast: 100M (MiB/s), 1G, 800Mbit/s"},
             {.option = "keep", .help = "with --from URI: leave its old disks at that host"},
             {.option = "name", .value = "NAME", .type = ARG_NAME, .key = "name",
              .help = "another name than the file's"},
             {.option = "priority", .value = "P", .type = ARG_WORD, .choices = "high|medium|low|none",
              .help = "the order of restarts and moves (medium); none: never restarted by itself"},
             {.option = "host-cache",
              .help = "keep a cache mode that writes through the host's page cache: the VM never moves live, "
                      "and a crash of its host takes what the guest has not flushed"},
             {.option = "start", .key = "start", .help = "start it at once"},
             {.key = "from_uri", .type = ARG_TEXT}, /* from --from */
             {.key = "saved", .type = ARG_NUMBER}, /* its memory has come along from another site */
             {.key = "images", .type = ARG_TEXT}, /* overlays that the operator has confirmed */
             {.key = "install", .type = ARG_FLAG}, /* from a file of virt-install's that has both documents */
             /* from --priority and --host-cache: */
             {.key = "set", .type = ARG_SETTINGS}}},
    {.name = "vm remove",
     .summary = "take a VM that is off out of the cluster",
     .details = "Its domain XML and settings are forgotten (keep them: clusterctl vm show --domain VM); its "
                "disks are never touched. Asks first.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "vm set",
     .summary = "change settings of a VM, its memory or its processors",
     .details = "All or none of them are changed; `clusterctl vm show VM` shows their values. memory=4G "
                "(4096M, or a number of MiB) and cpus=4 change its definition, as vm edit does.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_SETTINGS, .many = true, .key = "set", .needed = ON_LINE}}},
    {.name = "vm edit",
     .summary = "change a VM's domain XML, also while it runs",
     .details = "Opens it in $VISUAL, $EDITOR, or the system's editor. It is checked and adapted as by vm add. "
                "What libvirt can change in a running VM changes at once: disks, media, network cards, and "
                "memory and processors up to the VM's maximum. The rest waits until the VM was off; each change "
                "is printed with when it comes, and vm show has what is left.\n\n"
                "Another image for a disk that the VM has is asked about first.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "file", .value = "FILE", .type = ARG_FILE, .key = "xml", .needed = IN_REQUEST,
              .help = "take this domain XML instead of opening an editor; '-': standard input"},
             /* hash of the definition that it was made from: another one meanwhile is not lost */
             {.key = "was", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "vm console",
     .summary = "open a VM's serial console, wherever it runs",
     .details = "Ctrl+] leaves it. Needs virsh (package libvirt-clients) on this host.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.option = "force", .help = "take it away from whoever has it open"}}},
    {.name = "vm start",
     .summary = "start VMs; a saved one goes on from where it was",
     .details = "Asks first if a disk is not the VM's newest state: its file was replaced or modified while the VM "
                "was off, or it is the backing file of a newer image or of another VM's disk.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST},
             {.option = "all", .help = "all that are off"},
             {.key = "confirm_images", .type = ARG_FLAG}, /* the answer to that question */
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node",
              .help = "on this node (default: the best one)"},
             {.option = "use-spare", .key = "use_spare",
              .help = "also in the room that is kept for lost nodes (option spare_nodes)"},
             {.option = "force", .key = "force",
              .help = "although the site that it is replicated to may have taken it over: by your word it does not "
                      "run there"}}},
    {.name = "vm stop",
     .summary = "shut VMs down",
     .details = "The guest is asked to shut down, and switched off when it has not within the setting "
                "stop_timeout_ms.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST},
             {.option = "all", .help = "all that run or are to run; those that are busy once they are not"},
             {.option = "force", .key = "force",
              .help = "switch off at once; also discards a saved state, and the last copy of a deleted image. Asks first"},
             {.option = "save", .key = "save",
              .help = "save the memory to the shared volume; the next start goes on from there"}}},
    {.name = "vm reset",
     .summary = "press a VM's reset button",
     .details = "The guest loses what it has not written. Asks first.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "vm migrate",
     .summary = "move VMs to another node, or their disks to another volume",
     .details = "A running VM moves live, without an interruption that its clients would notice; where its "
                "setting says quick, it is saved, handed over and restored. A VM that is off only changes "
                "its owner. VMs that a rule keeps together move as one, whichever of them is named.\n\n"
                "With --storage or --disk the disks move, and the VM stays on its node unless --to names "
                "another one, to which it moves then. It runs on meanwhile, and all its disks change at one "
                "moment, for which it stands still for some tenths of a second. The old files are deleted. "
                "VOLUME may be an LVM group: each disk gets a logical volume there. Devices that the cluster has not made "
                "itself are left as they are. "
                "With --quick it stands still for longer: for a VM that writes faster than its new disk. At a site that "
                "has a replica of the VM, --storage moves the replica.\n\n"
                "With --to-host a running VM leaves the cluster for a plain libvirt host, with its disks, its "
                "memory and its definition, and runs on there. Where both see the same files only its memory "
                "moves. A dry run asks that host what speaks against it.\n\n"
                "With --to-site a running VM goes to another cluster (see site), and runs on there with its memory. Its "
                "replica there is brought up to date first, or made. It stands still while its memory crosses the line. "
                "One that is off stays off.",
     .arg = {{.word = "VM…", .type = ARG_VM, .many = true, .key = "vm", .needed = ALWAYS},
             {.option = "to", .value = "NODE", .type = ARG_NODE, .key = "to",
              .help = "to this node (default: the best one; with --storage or --disk: none)"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, .key = "storage",
              .help = "move all that the VM has on volumes to this one"},
             {.option = "disk", .value = "DISK=VOLUME,…", .type = ARG_PAIRS, .many = true, .key = "disks",
              .help = "move only these disks: vda=fast"},
             {.option = "to-host", .value = "URI", .type = ARG_TEXT, .key = "to_host",
              .help = "out of the cluster, to the libvirt host qemu+ssh://HOST/system"},
             {.option = "to-site", .value = "SITE", .type = ARG_SITE,
              .help = "to another cluster, with its memory"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true, .key = "networks",
              .help = "with --to-host, --to-site: the network or bridge there that takes the place of one here"},
             {.option = "pool", .value = "POOL", .type = ARG_TEXT, .key = "pool",
              .help = "with --to-host: the storage pool, or folder, for its disks there"},
             {.option = "live", .help = "live or not at all"},
             {.option = "method", .value = "METHOD", .type = ARG_WORD, .key = "method",
              .choices = "auto|single|parallel|compressed|rdma",
              .help = "how its memory crosses the line (default: as migration_method says)"},
             {.option = "quick", .help = "save, hand over, restore; of disks: copy the end while it stands still"},
             {.option = "keep", .key = "keep", .help = "leave the old files of disks that move"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "copy its memory, or its disks, at most so fast: 100M (MiB/s), 1G, 800Mbit/s"},
             {.option = "dry-run",
              .help = "only show what would go where; of disks also the room, and how long it would take"},
             /* from --live and --quick: */
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"},
             /* how much each volume needs for the disks that go there, so that it is refused in time */
             {.key = "bytes", .type = ARG_PAIRS},
             {.key = "check", .type = ARG_FLAG}}}, /* --dry-run with --to-host */
    {.name = "vm backup",
     .summary = "write a VM to a folder of this host, while it runs or is off",
     .details = "On the node where the VM runs; the folder, or what is mounted there, is any that you like. The first "
                "backup has all that is on its disks, later ones into the same folder what was written since. Each is "
                "a point to which vm restore can go back: all disks as they were at one moment, the definition, UEFI's "
                "variables and the TPM. The folder DIR/NAME-UUID has qcow2 images, which any program can read.\n\n"
                "Others who are at work on the VM are waited for, 10 minutes or --timeout. A backup that is interrupted "
                "leaves the earlier points as they are, and the next one goes on with it.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.option = "to", .value = "DIR", .type = ARG_PATH, .needed = ON_LINE,
              .help = "a folder of this host, which is there already"},
             {.option = "keep", .value = "N", .type = ARG_NUMBER,
              .help = "keep so many points, up to 255 (default: as many as before; 7 in a new folder)"}}},
    {.name = "vm restore",
     .summary = "bring a VM back from a backup",
     .details = "Its disks come to a volume as new files, and the VM is added to the cluster, off. Nothing that is there "
                "is overwritten, and a VM that the cluster has does not come back over itself: --name brings the backup "
                "back beside it, as another VM, whose network cards have no link at first.",
     .local = true,
     .arg = {{.word = "DIR", .type = ARG_PATH, .needed = ON_LINE},
             {.option = "name", .value = "NAME", .type = ARG_NAME, .help = "another name than it had"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "go back to the last point before that: 2h, '2026-01-31 14:00' (default: the newest)"},
             {.option = "volume", .value = "VOLUME", .type = ARG_VOLUME,
              .help = "for its disks (default: where its first disk was)"},
             {.option = "list", .help = "only show the points, and their images"}}},
    {.name = "vm reclaim",
     .summary = "say that a VM does not run at the host to which it was moved",
     .details = "A VM that was on its way to a host outside of the cluster starts nowhere before that host has "
                "said that it does not have it. If that host never answers again, this is your own word for it: "
                "the VM starts here, from its old disks. If it runs there all the same, it runs twice, and what "
                "it has written there is lost. (vm remove says the opposite: it is that host's.) Asks first.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command explain[] = {
    {.name = "explain vm", .look = true,
     .summary = "why a VM is where it is, why it is not elsewhere, what it waits for",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "explain node", .look = true,
     .summary = "what a node does, waits for, and holds up",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command rule[] = {
    {.name = "rule list", .look = true, .summary = "list the rules of placement"},
    {.name = "rule add",
     .summary = "add a rule of placement",
     .details = "apart: no two of these VMs on one node. together: all of them on one. owners: the nodes "
                "that may have the VM (--possible), and those that are taken first (--preferred). Apart, "
                "together and possible owners bind the cluster and operators alike, preferred owners are a "
                "wish. A VM that runs against a new rule is left where it is; explain vm says so. After a "
                "crash, or the loss of its host, one that is to be together with others comes back without "
                "them if it cannot beside them. A rule that contradicts another is refused.",
     .arg = {{.fields = &rule_type}}},
    {.name = "rule remove",
     .summary = "forget a rule",
     .arg = {{.word = "RULE", .type = ARG_RULE, .key = "rule", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command volume[] = {
    {.name = "volume list", .look = true, .summary = "list the shared volumes"},
    {.name = "volume show", .look = true,
     .summary = "show one volume: where it is online, what lies on it",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS}}},
    {.name = "volume add",
     .summary = "add a shared volume",
     .details = "Each node mounts PATH, where it sees the shared file system, at "
                "/var/lib/clusterd/volumes/NAME, and writes a stamp to it; then whether its image locks "
                "hold between the nodes is tried out. Those of a FUSE file system, such as GlusterFS, are "
                "not relied upon: its server can lose them unnoticed. Each node looks about once a minute "
                "whether the volume still works there, and mounts it anew where it has died. "
                "Network storage that /etc/fstab has at PATH, and that was not there at the boot, is mounted as "
                "soon as it comes.\n\n"
                "With --type device, PATH has block devices that all nodes reach, and VMs use them by their paths there: "
                "an LVM group (/dev/vg_san), /dev/mapper, /dev/disk/by-id. A VM runs only where its path leads to the "
                "same disk. What belongs to it beside its disks, such as its saved memory, needs a volume of type "
                "directory as well.\n\n"
                "With --type network, PATH says where a server has disks that QEMU opens itself: rbd:POOL, "
                "nbd:HOST[:PORT], iscsi:HOST[:PORT]/TARGET or gluster:HOST[:PORT]/VOLUME. VMs name them by "
                "<disk type='network'>. If the server wants a secret, each host's libvirt has to have it; --secret lets "
                "that be looked at beforehand.\n\n"
                "With --type exclusive, PATH is a disk that all nodes reach, with a file system that only one may mount "
                "at a time. OCF agents mount it, started in the order given and stopped in reverse. Its VMs run on that "
                "node; when it is lost and fenced, or drained, the volume goes to another one with all of them.\n\n"
                "clusterctl volume add lun7 --type exclusive --source /dev/mapper/lun7 --agent "
                "ocf:heartbeat:LVM-activate vgname=v7 vg_access_mode=system_id --agent ocf:heartbeat:Filesystem "
                "device=/dev/v7/fs fstype=xfs",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "volume", .needed = ALWAYS},
             {.fields = &volume_type},
             {.option = "force", .key = "force", .help = "even if the storage belongs to another cluster"}}},
    {.name = "volume accept",
     .summary = "use the storage of a volume that was restored on purpose",
     .details = "The nodes continuously verify that they all see the storage that the cluster last used. A snapshot "
                "or a restored backup of a whole volume is different storage, so no VM starts from it. This command "
                "makes it the volume. Its VMs then start from the disks as they are there, and everything that "
                "they wrote after the copy was made is lost. Asks first.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node",
              .help = "the node that sees the right storage, if the nodes disagree"}}},
    {.name = "volume set",
     .summary = "change settings of a volume",
     .details = "limit=100M: disks that move to it are copied at most so fast, each of them; limit=none: as "
                "the cluster's option storage_limit has it.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.word = "KEY=VALUE…", .type = ARG_PAIRS, .many = true, .key = "set", .needed = ALWAYS}}},
    {.name = "volume drain",
     .summary = "move all disks away from a volume, VM by VM",
     .details = "The VMs run on. The options storage_migrations and storage_limit say how many move at once, "
                "and how fast. The volume takes no new disks meanwhile. What cannot leave is named with the "
                "reason, and the drain ends with 1; asked again, it tries again. Afterwards the volume can be "
                "removed.\n\n"
                "What a running VM's firmware keeps (UEFI variables, a TPM's state) follows its disks only "
                "when the VM moves live or is off. So such a VM is moved live to another node, if one can take "
                "it.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
             {.option = "to", .value = "VOLUME", .type = ARG_VOLUME, .key = "to", .needed = ALWAYS,
              .help = "the volume that the disks move to"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "copy each VM's disks at most so fast: 100M (MiB/s), 1G, 800Mbit/s"}}},
    {.name = "volume remove",
     .summary = "unmount a volume everywhere and forget it; its files stay",
     .details = "Refused while a VM has a disk on it: volume drain moves them away. Asks first.",
     .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command fence[] = {
    {.name = "fence list", .look = true,
     .summary = "list the fence devices",
     .details = "Only parameter values that are known to be harmless are shown; the others appear as stars. "
                "`clusterctl config export` has all values.",
     .arg = {{.key = "secrets", .secret = true}}},
    {.name = "fence agents",
     .summary = "list the kinds of fence devices that this host knows",
     .details = "fence_ipmilan is for most BMCs (with IPMI: iLO, iDRAC, XCC, …), fence_redfish for those with "
                "Redfish, fence_apc_snmp for APC's switched outlets, fence_virsh and fence_vmware_rest for "
                "hosts that are VMs themselves.",
     .local = true},
    {.name = "fence describe",
     .summary = "show what a fence agent has to be told",
     .local = true,
     .arg = {{.word = "AGENT", .type = ARG_TEXT, .needed = ON_LINE}}},
    {.name = "fence add",
     .summary = "add a device that can switch nodes off",
     .details = "clusterctl fence agents lists the agents, and fence describe AGENT the parameters of one "
                "(KEY=VALUE), which are checked. Then the device is asked for its nodes' power state, as by "
                "fence test; with --no-wait, --json or --xml it is not.\n\n"
                "clusterctl fence add ipmi1 --agent fence_ipmilan --nodes node1 ip=10.0.0.1 username=admin "
                "lanplus=1 cipher=3 power_wait=0 --from-file password=-\n\n"
                "For fence_ipmilan power_wait=0 saves two seconds; the agent asks for the power state "
                "anyway. Without cipher=3 some BMCs take 15 seconds for each answer.\n\n"
                "A device of several nodes (a PDU, a chassis, a hypervisor) is told which one is meant: "
                "KEY.NODE=VALUE is KEY for that node alone, as pcmk_host_map says it in Pacemaker.\n\n"
                "clusterctl fence add pdu1 --agent fence_apc_snmp --nodes node1,node2 --level 2 ip=10.0.0.9 "
                "plug.node1=1 plug.node2=2\n\n"
                "Devices of one level are needed together, as in Pacemaker's topology: a host with two "
                "power supplies on two PDUs is off when both say so. Give its BMC a level of its own: "
                "without power it can say nothing.\n\n"
                "fence_scsi and fence_mpath only take a host's right to write to their devices= away: then VMs "
                "start elsewhere that have all their files there, after no_quorum_timeout_ms. Each node registers "
                "its key by itself after it has booted.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "fence", .needed = ALWAYS},
             {.fields = &fence_type},
             {.option = "from-file", .value = "KEY=FILE", .type = ARG_TEXT, .many = true,
              .help = "read the value of KEY from FILE (-: standard input), because all users can see a command line"},
             {.option = "replace", .key = "replace",
              .help = "in place of the device of that name, in one step"},
             {.option = "force", .help = "whatever the agent says of its parameters"}}},
    {.name = "fence test",
     .summary = "ask a fence device for its nodes' power state; switches nothing",
     .details = "It fails as well when a node that is online is said to be off: then the device would "
                "switch another one. Of disks it is asked whether they know the nodes' keys. status names the "
                "devices that failed, or are not verified: a device is used for a node only after it has "
                "reported ON while that node was up.",
     .arg = {{.word = "NAME", .type = ARG_FENCE, .key = "fence", .needed = ALWAYS}}},
    {.name = "fence remove",
     .summary = "forget a fence device",
     .details = "Asks first.",
     .arg = {{.word = "NAME", .type = ARG_FENCE, .key = "fence", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command alert[] = {
    {.name = "alert list", .look = true,
     .summary = "list the alerts: who is told of what, and whether that gets through",
     .details = "Only parameter values that are known to be harmless are shown; the others appear as stars. "
                "`clusterctl config export` has all values.",
     .arg = {{.key = "secrets", .secret = true}}},
    {.name = "alert add",
     .summary = "have people told when something happens",
     .details = "By a mail, or by a program, which every node needs at that path. One node tells each event "
                "once; where that fails it is tried again, on the other nodes as well, for two hours.\n\n"
                "clusterctl alert add oncall --mail admin@example.org\n\n"
                "The program gets the event as a JSON object on its standard input, and in its environment; "
                "KEY=VALUE is added to that. Pacemaker's alert agents work as they are:\n\n"
                "clusterctl alert add traps --program /usr/local/sbin/alert_snmp.sh --recipient 10.0.0.5 "
                "--kind node,fencing,vm trap_community=ops\n\n"
                "A kind is problem (what somebody should be woken for), node, fencing, vm, volume, quorum, or "
                "one that clusterctl events prints, such as vm-migrate.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "alert", .needed = ALWAYS},
             {.fields = &alert_type},
             {.option = "from-file", .value = "KEY=FILE", .type = ARG_TEXT, .many = true,
              .help = "read the value of KEY from FILE (-: standard input), because all users can see a command line"},
             {.option = "replace", .key = "replace",
              .help = "in place of the alert of that name; what it has still to tell stays"}}},
    {.name = "alert test",
     .summary = "have an alert tell something that means nothing, and say whether it gets through",
     .arg = {{.word = "NAME", .type = ARG_ALERT, .key = "alert", .needed = ALWAYS}}},
    {.name = "alert remove",
     .summary = "forget an alert, and what it has not told yet",
     .arg = {{.word = "NAME", .type = ARG_ALERT, .key = "alert", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command network[] = {
    {.name = "network list", .look = true,
     .summary = "list the networks, which nodes have them, and which lack them"},
    {.name = "network add",
     .summary = "say what a subnet of the hosts is for",
     .details = "Each node finds its own address there. Live migrations take the first network for them, by its "
                "order, that is up on both nodes; several of one order are used side by side. Without any they go "
                "by corosync's addresses. Of networks with another role the cluster watches the links. Repeated "
                "for a network that is known, it says all of it anew.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "network", .needed = ALWAYS},
             {.fields = &network_type}}},
    {.name = "network remove",
     .summary = "forget what a subnet is for",
     .details = "Migrations that are under way there go on.",
     .arg = {{.word = "NAME", .type = ARG_NETWORK, .key = "network", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command site[] = {
    {.name = "site list", .look = true,
     .summary = "list the other clusters to which VMs are replicated, or which send their replicas here"},
    {.name = "site accept",
     .summary = "let another cluster send its replicas here",
     .details = "NAME is what it is called here. It prints, once, a key for that cluster, the command to type "
                "there, and what opens this one's firewall. The key lets one cluster in, and is worthless after "
                "that. Repeated for one that is known already, it changes the volume, the share, --prove and --moves.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "site", .needed = ALWAYS},
             {.fields = &site_type},
             /* from what this host makes of its own; or from a configuration: */
             {.key = "hash", .type = ARG_TEXT},
             {.key = "peer", .type = ARG_TEXT}}},
    {.name = "site add",
     .summary = "make another cluster known, to replicate VMs there",
     .details = "`clusterctl site accept` has printed this command there. A cluster that sends its own replicas "
                "here is known already, and needs no key once it accepts this one.",
     .arg = {{.word = "NAME", .type = ARG_NAME, .key = "site", .needed = ALWAYS},
             {.fields = &site_type},
             {.option = "key", .value = "KEY", .type = ARG_TEXT, .help = "what it has printed"},
             /* from --key: */
             {.key = "peer", .type = ARG_TEXT},
             {.key = "secret", .type = ARG_TEXT}}},
    {.name = "site remove",
     .summary = "forget another cluster",
     .details = "It cannot send replicas here any more. Those that are here stay, as files.",
     .arg = {{.word = "NAME", .type = ARG_SITE, .key = "site", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command replica[] = {
    {.name = "replica list", .look = true,
     .summary = "list the VMs that are replicated, and how old their replicas are"},
    {.name = "replica show", .look = true,
     .summary = "show one replica: its points in time, what its cycles send and how long they take",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica add",
     .summary = "replicate a VM to another site",
     .details = "All of its disks are copied there while it runs, then again and again what has changed on them, "
                "all at one moment. What the guest writes never waits for it.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "to", .value = "SITE", .type = ARG_SITE, .key = "site", .needed = ALWAYS,
              .help = "the site"},
             {.option = "every", .value = "TIME", .type = ARG_DURATION, .key = "every_ms",
              .help = "bring it up to date so often: 30s, 5m (default), 15m"},
             {.option = "points", .value = "N", .type = ARG_NUMBER, .key = "points",
              .help = "keep N recovery points, an hour apart, besides the newest state (default: none)"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "send at most so much, such as 10M, or by hours 10M,22:00-06:00=100M (default: any)"},
             {.option = "at", .value = "TIME", .type = ARG_TIME,
              .help = "begin the first copy then: 22:00, '2026-01-31 20:00' (default: now)"},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, .key = "address",
              .help = "the guest's address at the other site, as with replica set (default: its own)"},
             {.key = "hours", .type = ARG_TEXT},      /* from --limit */
             {.key = "begin_ms", .type = ARG_NUMBER}, /* from --at */
             {.option = "disks", .value = "TARGET,…", .type = ARG_TEXT, .many = true, .key = "disks",
              .help = "only these, such as vda,vdb (default: all that it writes to)"}}},
    {.name = "replica set",
     .summary = "change how a VM is replicated",
     .details = "Its address there is given to it at the failover, by a small disk that cloud-init reads in the guest "
                "(its source NoCloud). A guest without cloud-init keeps its own.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "every", .value = "TIME", .type = ARG_DURATION, .key = "every_ms",
              .help = "bring it up to date so often"},
             {.option = "points", .value = "N", .type = ARG_NUMBER, .key = "points",
              .help = "keep N recovery points, an hour apart"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "send at most so much, by hours as with replica add; none: any"},
             {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, .key = "address",
              .help = "the guest's address at the other site, 10.2.0.15/24,gateway=10.2.0.1,dns=10.2.0.53; none: "
                      "its own"},
             {.key = "hours", .type = ARG_TEXT}}}, /* from --limit */
    {.name = "replica sync",
     .summary = "bring a replica up to date at once",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica pause",
     .summary = "send nothing of a VM for a while",
     .details = "What changes meanwhile is remembered, and sent after `replica resume`.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica resume",
     .summary = "go on with a replica that was paused",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = "replica failover",
     .summary = "take a VM of another site over, or all of them",
     .details = "On a node of the site that has the replica. The VM's own site is asked to hand it over: it shuts the VM "
                "down, sends what that has written last, and starts it no more. Then it starts here, and nothing is "
                "lost. Where both sites take replicas of each other it is replicated back at once.\n\n"
                "Where the other site is silent, the VM goes on as it was at the newest point. What is lost is said "
                "and asked first, for nobody but you can know that it does not run there any more: make sure that it "
                "is off, and stays off. When that site comes back, it does not start the VM by itself.\n\n"
                "Its memory is as there; its networks are those of the same names here, or as --network says. Ctrl-C "
                "calls it off, and the VM goes on at its own site. Repeated, it goes on where it was interrupted.",
     .local = true,
     .arg = {{.word = "VM|--all", .type = ARG_TEXT},
             {.option = "all", .help = "all of that site, one after the other, the most important first"},
             {.option = "unplanned",
              .help = "ask neither its own site nor you: by your word it is off there"},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the site that it comes from, where two have sent some"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "go back to the last recovery point before that: 2h, '2026-01-31 14:00'; its own site is not "
                      "asked"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true,
              .help = "which network or bridge here takes the place of one there"},
             {.option = "live",
              .help = "a VM that runs comes with its memory, and is not shut down: it stands still for as long as that "
                      "takes on the line"},
             {.option = "dry-run", .help = "with --live: only tell whether this host could go on with its memory"},
             {.option = "no-start", .help = "only add it to this cluster"}}},
    {.name = "replica failback",
     .summary = "bring a VM home that another site had taken over, or all of them",
     .details = "On a node of its own site, once it is replicated back: as by replica failover. What this site had of "
                "it before makes room; its old disks stay as files, and are named.",
     .local = true,
     .arg = {{.word = "VM|--all", .type = ARG_VM},
             {.option = "all", .help = "all that the other site has sent, the most important first"},
             {.option = "unplanned",
              .help = "ask neither the other site nor you: by your word it is off there"},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the site that it comes from, where two have sent some"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "go back to the last recovery point before that; the other site is not asked"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true,
              .help = "which network or bridge here takes the place of one there"},
             {.option = "live",
              .help = "a VM that runs comes with its memory, and is not shut down: it stands still for as long as that "
                      "takes on the line"},
             {.option = "dry-run", .help = "with --live: only tell whether this host could go on with its memory"},
             {.option = "no-start", .help = "only add it to this cluster"}}},
    {.name = "replica test",
     .summary = "start a copy of a replica, cut off from all networks, to see that it works",
     .details = "On a node of the site that has the replica, which goes on being received. The copy is the VM "
                "NAME-test; its network cards have no link, or are in the network that --network names. What it "
                "writes is thrown away with --end.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the site that it comes from, where two have sent one of that name"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "the last recovery point before that (default: the newest)"},
             {.option = "network", .value = "NAME", .type = ARG_TEXT,
              .help = "a libvirt network that is isolated from all others"},
             {.option = "end", .help = "stop the copy, and delete it"}}},
    {.name = "replica seed",
     .summary = "spare the line the first copy: take disks that were carried here",
     .details = "On a node of the site that is to have the replica. The copies may have been made while the VM ran: "
                "they are compared with its disks, and only what differs is sent. Add the replica and pause it "
                "first, so that this site knows it; when the copies are in, resume it.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "disk", .value = "DISK=PATH,…", .type = ARG_PAIRS, .many = true, .needed = ON_LINE,
              .help = "a raw or qcow2 image, or a device, with the contents of that disk, such as vda"},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the site that it comes from, where two have sent one of that name"}}},
    {.name = "replica receive",
     .summary = "receive a VM again that was taken over here and has gone home",
     .details = "On a node of the site that had taken it over, once the VM runs at its own site again and was "
                "removed from this cluster. What it has written here is compared with it, and only what differs is "
                "sent.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "from", .value = "SITE", .type = ARG_SITE,
              .help = "the site that it comes from, where two have sent one of that name"}}},
    {.name = "replica remove",
     .summary = "end the replication of a VM",
     .details = "What the other site has of it stays there, until somebody deletes the folder that `replica show` "
                "names there.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "force", .key = "force",
              .help = "although the other site may have taken the VM over: by your word it does not run there"}}},
    {.name = NULL},
};

static const struct command quorum_group[] = {
    {.name = "quorum force",
     .summary = "go on without a majority that is gone for good",
     .details = "On a survivor: the members that are not there are given up, and the voters among the "
                "others go on as the only voters, in a term far above all that was heard. Each one that is "
                "given up must be powered off: you confirm it by its name (or all with --yes). A fence "
                "device that reaches one switches it off as well. What they did last is not known: no VM is "
                "started before each of them is proven off, or counts as off by your word where no device "
                "reaches it, and the survivors have said what they run. They must stay off, or lose their "
                "journals, until they have joined again: together they could be a majority by their own "
                "word. What they committed and no survivor has is lost; a node that comes back sets its "
                "journal aside, takes the survivors' state and has no vote until it is up to date. Copy "
                "/etc/corosync/corosync.conf from a survivor to it before it starts: with an older list of "
                "nodes, which lacks one of them, it would keep them from forming a ring. One that is there "
                "with a new journal, after its disk was replaced, has lost its vote: switch it off, give it "
                "up with the others, and start it again afterwards. It is written into the audit trail.\n\n"
                "The command first watches the shared volumes for 6 s. It is refused if an absent node shows signs "
                "of life: its stamp file changes, or a VM image is locked. An evicted node has no vote until it "
                "has rebooted.",
     .arg = {{.key = "nodes", .type = ARG_MEMBERS, .needed = IN_REQUEST},
             {.key = "alive", .type = ARG_MEMBERS},
             {.option = "force",
              .help = "also evict nodes that show signs of life; no VM starts until they are fenced or confirmed down"}}},
    {.name = "quorum witness",
     .summary = "show the disk witness, add it, or remove it",
     .details = "A witness is a small disk with a vote: a file on a volume (1 GiB at most, sparse), or a LUN that all "
                "nodes reach by the same path below /dev, all of which it takes. Of two nodes either one goes on with "
                "it when the other has crashed, and may begin alone after a blackout, since it keeps a copy of the "
                "journal. While an odd number of nodes votes it has none, and is ready. It must lie outside of the "
                "nodes: what can be seen to be a disk of one of them is refused.\n\n"
                "`add` waits until the witness has its vote, or says why it has none. `remove` is refused while that "
                "vote is needed. One that fails costs its vote and nothing else.",
     .local = true,
     .arg = {{.word = "[add|remove]", .type = ARG_WORD, .choices = "add|remove"},
             {.word = "[VOLUME|DEVICE]", .type = ARG_VOLUME}}},
    {.name = NULL},
};

static const struct command quorum[] = {
    {.name = "quorum", .look = true,
     .summary = "show the votes, and what may be lost next"},
    {.name = NULL},
};

static const struct command arm[] = {
    {.name = "disarm",
     .summary = "pause high availability: nothing is fenced, recovered or started again by itself",
     .details = "For work on the network, the power or the cluster's own software. What operators ask for "
                "goes on. It is refused while a node is unclean; given again it only makes the pause last "
                "longer. A node that is lost meanwhile is fenced when the cluster is armed again, unless it "
                "has come back or its power was confirmed off. A node that loses the quorum still ends its "
                "VMs in time (no_quorum_timeout_ms). DURATION is a number with s, m, h or d, at most 30d.",
     .arg = {{.option = "for", .value = "DURATION", .type = ARG_DURATION, .key = "for_ms",
              .help = "go on by itself after this"}}},
    {.name = "arm",
     .summary = "resume high availability",
     .details = "What was lost while it was paused is fenced and recovered now."},
    {.name = NULL},
};

static const struct command ops[] = {
    {.name = "ops list", .look = true,
     .summary = "list the operations in flight",
     .arg = {{.option = "all", .key = "all", .help = "the last ended ones too"}}},
    {.name = "ops wait",
     .summary = "watch operations to their end",
     .details = "Its exit status is the operation's, as if it had been waited for from its beginning.",
     .local = true,
     .arg = {{.word = "ID…|--all", .type = ARG_OP, .many = true},
             {.option = "all", .help = "all that are in flight"}}},
    {.name = "ops cancel",
     .summary = "end an operation as soon as that is safe",
     .details = "A drain stops where it is. A start, shutdown, save, restore, migration or copy is "
                "interrupted. Where that is not safe, the answer says why, and when the step ends at the "
                "latest.",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS}}},
    {.name = NULL},
};

static const struct command events[] = {
    {.name = "events", .look = true,
     .summary = "show the audit trail: who asked what, what was decided and why, what came of it",
     .details = "The newest 500 that match, or at least the newest 10 recoveries; all of them with --since. With "
                "--json one object a line.",
     .arg = {{.option = "recoveries", .key = "recoveries",
              .help = "instead, what came of each loss of a node: when it was known to be off, and how its VMs "
                      "came up again"},
             {.option = "follow", .help = "and go on with new ones, until Ctrl-C"},
             {.option = "since", .value = "T", .type = ARG_TIME, .key = "since_ms",
              .help = "those after T: 10m, 2h, 3d (ago), or 2026-01-31, '2026-01-31 14:00'"},
             {.option = "vm", .value = "VM", .type = ARG_VM, .key = "vm", .help = "those about this VM"},
             {.option = "node", .value = "NODE", .type = ARG_ANY_NODE, .key = "node",
              .help = "those about this node"},
             {.option = "search", .value = "TEXT", .type = ARG_TEXT, .key = "search",
              .help = "those that have TEXT in what they say or in a name, in upper or lower case"},
             {.key = "after_index", .type = ARG_NUMBER},
             {.key = "before_index", .type = ARG_NUMBER},
             {.key = "limit", .type = ARG_NUMBER}}},
    {.name = NULL},
};

static const struct command metrics[] = {
    {.name = "metrics", .look = true,
     .summary = "show what Prometheus collects of this node, in its text format",
     .details = "Each node tells of itself, and the coordinator of the nodes, VMs and volumes. Where clusterd does "
                "not answer, the text says so (clusterd_up 0), and the exit status is 6. clusterd-metrics.timer "
                "gives it to Prometheus' node exporter.",
     .arg = {{.option = "output", .value = "FILE", .type = ARG_PATH,
              .help = "write it there instead, in one piece"}}},
    {.name = NULL},
};

static const struct command option[] = {
    {.name = "option list", .look = true,
     .summary = "list the options of the cluster, their values and meaning"},
    {.name = "option set",
     .summary = "change options of the cluster",
     .details = "All or none of them are changed. What would bring times out of order, as `clusterctl "
                "validate --timing` has them, is refused, each with what to do.\n\n"
                "no_quorum=pause keeps the VMs of a node that is cut off in memory until the quorum is back; "
                "no_quorum=reset needs a watchdog on each node, and names those that have none.",
     .arg = {{.word = "KEY=VALUE…", .type = ARG_OPTIONS, .many = true, .key = "set", .needed = ON_LINE},
             {.option = "force", .key = "force", .help = "although times come out of order"}}},
    {.name = NULL},
};

static const struct command config[] = {
    {.name = "config export",
     .summary = "print the whole configuration: options, volumes, fence devices, VMs, rules",
     .details = "Options and settings at their default are left out. It has the passwords of the fence "
                "devices: keep it with mode 0600 (--output does).",
     .local = true,
     .arg = {{.option = "output", .value = "FILE", .type = ARG_PATH, .help = "write it to FILE, mode 0600"}}},
    {.name = "config import",
     .summary = "make a configuration of what Pacemaker is told",
     .details = "FILE is what `cibadmin --query` prints, or /var/lib/pacemaker/cib/cib.xml. The document goes to "
                "standard output, and to standard error what is missing or works differently, with what to do. "
                "It needs the VMs' domain XMLs, which the resources name by their paths. Nothing is changed, here "
                "or in Pacemaker.",
     .local = true,
     .arg = {{.word = "pacemaker", .type = ARG_WORD, .choices = "pacemaker", .needed = ALWAYS},
             {.word = "FILE", .type = ARG_FILE, .needed = ALWAYS},
             {.option = "root", .value = "DIR", .type = ARG_PATH, .help = "read the domain XMLs below DIR"},
             {.option = "output", .value = "FILE", .type = ARG_PATH, .help = "write it to FILE, mode 0600"}}},
    {.name = "config check",
     .summary = "check a configuration without a cluster",
     .details = "Its schema is configuration.rng; after that, known options, disks on volumes of the "
                "document, and names used once.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS}}},
    {.name = "config diff",
     .summary = "show what `config apply FILE` would change",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS}}},
    {.name = "config apply",
     .summary = "make the cluster as FILE says",
     .details = "The difference is made by the individual commands, each in the audit trail. It is not "
                "atomic: applied again, it goes on where it was interrupted. What FILE does not name is "
                "removed; that is asked first. A VM whose domain XML differs must be off: it is removed and "
                "added anew. So export the configuration again after a disk has moved (a snapshot, virsh "
                "blockcopy): an older FILE names the old image.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS},
             {.option = "dry-run", .help = "only show the difference"}}},
    {.name = NULL},
};

const struct command_group command_groups[] = {
    {NULL, "the cluster at a glance", status},
    {NULL, "tests of hosts", validate},
    {"cluster", "the first creation", cluster},
    {"node", "nodes: maintenance, fencing", node},
    {"vm", "virtual machines", vm},
    {"explain", "why a thing is as it is", explain},
    {"rule", "rules of placement", rule},
    {"volume", "shared volumes", volume},
    {"fence", "fence devices", fence},
    {"network", "subnets of the hosts, and what they are for", network},
    {"alert", "who is told of what happens", alert},
    {"site", "other clusters, for replicas", site},
    {"replica", "copies of VMs at another site, minutes behind", replica},
    {"quorum", "the witness, and the way out of a majority that is gone for good", quorum_group},
    {NULL, "votes", quorum},
    {NULL, "high availability", arm},
    {"ops", "operations in flight", ops},
    {NULL, "the audit trail", events},
    {NULL, "monitoring", metrics},
    {"option", "settings of the whole cluster", option},
    {"config", "the whole configuration as one XML document", config},
    {NULL, NULL, NULL},
};

const struct command command_requests[] = {
    {.name = "status news", .look = true, .arg = {{.key = "after", .type = ARG_TEXT}}}, /* service/view_news.c */
    {.name = "node host",
     .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST},
             {.key = "action", .type = ARG_WORD, .choices = "inspect|probe", .needed = IN_REQUEST},
             {.key = "request", .type = ARG_FILE, .needed = IN_REQUEST}}}, /* agents/host/host.h */
    {.name = "quorum life"}, /* `life` of agents/host/host.h */
    {.name = "node libvirt", .arg = {{.key = "node", .type = ARG_NODE}}},
    {.name = "vm images", .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST}}}, /* cli/images.h */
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
    /* By the program that keeps the replicas: agents/replica/work.h. */
    {.name = "replica work"},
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
             {.key = "memory", .type = ARG_FLAG}}}, /* it goes along */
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
