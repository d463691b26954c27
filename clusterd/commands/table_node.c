/* table_node.c - the commands for nodes, fencing and quorum. */
#include "commands/table.h"

#include "core/objects/field.h"

/* clang-format off */

const struct command node_commands[] = {
    {.name = "node list", .level = ACCESS_VIEW, .summary = "list the nodes"},
    {.name = "node show", .level = ACCESS_VIEW,
     .summary = "show details of a node",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS, .level = ACCESS_VIEW}}},
    {.name = "node drain",
     .summary = "move all VMs off nodes, for maintenance",
     .details = "Running VMs are live-migrated. Quick migration (save and restore) is used if live migration "
                "is not possible, or if the VM's priority is at or below the cluster option quick_priority. "
                "If quick migration fails, live migration is tried. "
                "Stopped VMs are assigned to another node. The node accepts no VMs until you resume it "
                "(`clusterctl node resume NODE`).\n\n"
                "VMs that cannot be moved stay on the node and are listed, and the exit status is 1. Run the "
                "command again to retry. See docs/maintenance.md.",
     .arg = {{.word = "NODE…|--zone ZONE", .type = ARG_NODE, .many = true, .key = "node", .needed = IN_REQUEST},
             {.option = "zone", .value = "ZONE", .type = ARG_NAME, .help = "drain all nodes of this zone"},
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
             {.option = "until", .value = "TIME", .type = ARG_TEXT,
              .help = "resume the node at this time, such as 04:00, even if the drain has not finished"},
             {.option = "ignore-uplink", .key = "ignore_uplink",
              .help = "also move VMs to a node where their network has no uplink, or where they would be degraded"},
             OVERRIDE_HOOK_OPTION,
             {.option = "dry-run", .help = "only show where each VM would go"},
             /* request members that clusterctl derives from --live, --quick, --until and --until-boot: */
             {.key = "until_ms", .type = ARG_NUMBER},
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick"},
             {.key = "until", .type = ARG_WORD, .choices = "boot"},
             {.key = "with", .type = ARG_NODES}}}, /* the nodes that are drained together */
    {.name = "node resume",
     .summary = "allow drained nodes to run VMs again",
     .details = "A failback names each VM that did not return, and the exit status is then 1. Run the command "
                "again to retry, or with --failback no to leave those VMs where they are.",
     .arg = {{.word = "NODE…|--zone ZONE", .type = ARG_NODE, .many = true, .key = "node", .needed = IN_REQUEST},
             {.option = "zone", .value = "ZONE", .type = ARG_NAME, .help = "resume all nodes of this zone"},
             {.option = "failback", .value = "WHEN", .type = ARG_WORD, .choices = "now|later|no",
              .key = "failback",
              .help = "when to move back the VMs that the drain moved away: now, later (in the hours set by "
                      "the cluster option quiet_hours), or no (the default)"},
             {.option = "after-crash", .key = "after_crash",
              .help = "with --failback now or later: also move back the VMs that a crash of the node moved away"},
             {.option = "ignore-uplink", .key = "ignore_uplink",
              .help = "with --failback now: also move back VMs whose network has no uplink on the node"}}},
    {.name = "node sleep",
     .summary = "empty a node and power it off until it is needed",
     .details = "The cluster option power_saving must be ask or auto. The command is refused if the other "
                "nodes could not survive a further failure, or if the node serves storage. It returns when the "
                "node is empty. See docs/load.md.",
     .arg = {{.word = "NODE", .type = ARG_NODE, .key = "node", .needed = ALWAYS},
             {.option = "ignore-storage", .key = "ignore_storage",
              .help = "power the node off although it serves storage; this can stop all disk I/O"}}},
    {.name = "node wake",
     .summary = "power a sleeping, fenced or shut down node on",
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
                "restored on it. default_volume=none removes the override.\n\n"
                "zone=NAME names the room, rack or power feed that the node can fail with; see docs/zones.md. "
                "zone=none removes the label.",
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
                "To change a node's address, remove the node and add it again; see docs/replace.md.",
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
                "confirms that the node is off. An isolated node needs no device if its watchdog is armed. Asks "
                "for confirmation.",
     .arg = {{.word = "NODE|--zone ZONE", .type = ARG_NODE, .key = "node", .needed = IN_REQUEST},
             {.option = "zone", .value = "ZONE", .type = ARG_NAME, .help = "fence all nodes of this zone"}}},
    {.name = "node confirm-down",
     .summary = "confirm manually that a lost node is powered off",
     .details = "Use this for a lost node that cannot be fenced. Check the machine first: if it is still "
                "running, its VMs will run twice and can corrupt their disks. The command is always refused "
                "while the node is in the corosync membership. Without --force, it is also refused while the "
                "node writes to the witness, or a fence device reports that it is on. Asks for confirmation.\n\n"
                "With no_quorum=keep, activity on the shared volumes also needs --force, and a heartbeat on the "
                "witness cannot be overruled.",
     .arg = {{.word = "NODE|--zone ZONE", .type = ARG_NODE, .key = "node", .needed = IN_REQUEST},
             {.option = "zone", .value = "ZONE", .type = ARG_NAME, .help = "confirm all nodes of this zone, each with the same checks"},
             {.option = "force", .key = "force",
              .help = "skip the checks that the node is off: do not query its fence devices, and ignore its "
                      "heartbeat on the witness"},
             {.option = "query", .key = "query",
              .help = "change nothing; succeed only if the fence devices of an offline node report that it is off"}}},
    {.name = NULL},
};

const struct command update_commands[] = {
    {.name = "update",
     .summary = "update the hosts one at a time, and stop if a check fails",
     .details = "Prints a plan. Then each host is drained, updated with apt, rebooted if necessary, checked and "
                "resumed. The default is all nodes. The update continues if you close the terminal.\n\n"
                "apt upgrades packages non-interactively, keeps your configuration files and removes nothing. "
                "Planning downloads the packages to /var/cache/clusterd, so later changes on the mirror do not "
                "matter. After 14 days, a dry run that lacks newer updates must be repeated. The plan names the "
                "updates that apt keeps back. Hosts with nothing to do are skipped.\n\n"
                "The program of --run must exist on every host and exit with 0. It, or apt, has two hours, and "
                "logs to /var/lib/clusterd/update/install.log.\n\n"
                "A host reboots if /run/reboot-required exists, a newer kernel is installed, or needrestart "
                "reports an outdated kernel, microcode or service. If needrestart cannot tell, every "
                "installation causes a reboot. --reboot overrides that. A program that blocks shutdowns "
                "(`systemd-inhibit --list`) gets five minutes to finish.\n\n"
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
             {.option = "ignore-storage", .key = "ignore_storage",
              .help = "do not wait until the storage can spare each host; this can stop all disk I/O"},
             OVERRIDE_HOOK_OPTION,
             {.option = "dry-run", .help = "only show the plan; the next update installs the listed packages"},
             {.key = "until_ms", .type = ARG_NUMBER},
             /* request members that clusterctl copies from the update's plan: */
             {.key = "nodes", .type = ARG_NODES},
             {.key = "vms", .type = ARG_VMS},
             {.key = "list", .type = ARG_NUMBER},
             {.key = "planned_ms", .type = ARG_NUMBER},
             {.key = "planned_moves", .type = ARG_NUMBER},
             {.key = "planned_still_ms", .type = ARG_NUMBER}}},
    {.name = "drill",
     .summary = "test failover by crashing one empty host at a time",
     .details = "Prints a plan, and asks for confirmation. The default is all nodes. Each host is drained by "
                "live migration and shut down. Its power devices, and no others, must change to OFF; until "
                "then, none is told to power anything off. The host then boots and runs the canary, a VM "
                "named clusterd-drill with 32 MiB that writes to a file on a volume. The canary migrates "
                "away and back, live and quick. Then the host's kernel is made to panic. The cluster must "
                "fence the host, and restart the canary with every write that it had acknowledged. The canary "
                "is removed, and the host is powered on, checked as in an update, and resumed.\n\n"
                "A drill needs three nodes (or two and a working witness), "
                "all online, x86-64 hosts and a volume of type directory. It "
                "refuses a node that has a PDU or a disk fence device, because these do not notice a "
                "shutdown. Before it drains a host, it refuses one that runs another QEMU or corosync-qnetd; "
                "--dry-run does not check that. It waits until the storage can spare the host. It "
                "also refuses a container, unless the program /etc/clusterd/drill-host exists. That program "
                "is then run with the argument `shutdown` or `crash`, in place of systemctl and the panic.\n\n"
                "DETECTION is the time from the order to crash until the node was declared lost, FENCING "
                "until it was confirmed off, and RESTART until the canary's QEMU ran again. The migration "
                "times are those of the slower direction.\n\n"
                "`ops pause` and `ops cancel` take effect once the host is running. If a check fails, the "
                "exit status is 1, the canary is removed, and no further host is touched. A host that was "
                "shut down stays in maintenance. See docs/drill.md.",
     .arg = {{.word = "NODE…", .type = ARG_NODE, .many = true},
             {.option = "volume", .value = "VOLUME", .type = ARG_VOLUME, .key = "volume",
              .help = "put the canary's disk on this volume (default: default_volume, or the first directory)"},
             {.option = "settle", .value = "DURATION", .type = ARG_DURATION, .key = "settle_ms",
              .help = "how long a tested host must stay healthy before it is resumed (default 2m)"},
             {.option = "boot-timeout", .value = "DURATION", .type = ARG_DURATION, .key = "boot_ms",
              .help = "how long to wait for a host to shut down or boot (default 20m)"},
             {.option = "at", .value = "TIME", .type = ARG_FUTURE, .key = "at_ms",
              .help = "start at this time, such as 'Sat 22:00', and return immediately"},
             {.option = "until", .value = "TIME", .type = ARG_TEXT,
              .help = "do not start a host that would not be finished by this time, such as 04:00"},
             {.option = "html", .value = "FILE", .type = ARG_PATH,
              .help = "also write the report to FILE, as a self-contained HTML page"},
             {.option = "ignore-storage", .key = "ignore_storage",
              .help = "do not wait until the storage can spare each host; this can stop all disk I/O"},
             {.option = "report", .help = "start nothing, and show the report of the current or last drill"},
             {.option = "dry-run", .help = "only show the plan"},
             {.key = "until_ms", .type = ARG_NUMBER},
             {.key = "nodes", .type = ARG_NODES}}},
    {.name = NULL},
};

const struct command fence_commands[] = {
    {.name = "fence list", .level = ACCESS_VIEW,
     .summary = "list the fence devices",
     .details = "Only parameters that are known to be non-secret are shown with their values; all other "
                "values appear as asterisks. `clusterctl config export` shows all values. In the source "
                "tree, clusterd/common/secret.c lists the non-secret parameters.",
     .arg = {{.key = "secrets"}}},
    {.name = "fence agents", .level = ACCESS_VIEW,
     .summary = "list the fence agents that are installed on this host",
     .details = "Use fence_ipmilan for BMCs with IPMI (iLO, iDRAC, XCC and most others), fence_redfish for "
                "BMCs with Redfish, and fence_apc_snmp for APC switched PDUs. For hosts that are themselves "
                "VMs, use fence_virsh or fence_vmware_rest.",
     .local = true},
    {.name = "fence describe", .level = ACCESS_VIEW,
     .summary = "show the parameters of a fence agent",
     .local = true,
     .arg = {{.word = "AGENT", .type = ARG_TEXT, .needed = ON_LINE, .level = ACCESS_VIEW}}},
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
             {.option = "find-cipher",
              .help = "if the test of an IPMI device fails, try the ciphers 17 and 3; this can cost one more "
                      "failed login"},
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

const struct command quorum_group_commands[] = {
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
     .summary = "show, add, label or remove the disk witness",
     .details = "A witness is a small disk that has a vote. It is either a sparse file of at most 1 GiB on a "
                "volume, or a whole LUN. A LUN must have the same path below /dev on all nodes. The storage "
                "must be independent of the nodes; a disk that is detected as local to a node is refused.\n\n"
                "With a witness, either node of a two-node cluster keeps quorum when the other fails. The "
                "witness stores a copy of the cluster state, so one node can also start alone after a power "
                "failure. While the number of voting nodes is odd, the witness is on standby and has no "
                "vote. If the witness fails, only its vote is lost.\n\n"
                "'add' waits until the witness has its vote, or reports why it has none. 'remove' is refused "
                "while the vote is needed for quorum. 'set zone=NAME' names the zone that the witness fails "
                "with; the default is its volume's. See docs/quorum.md.",
     .local = true,
     .arg = {{.word = "[add|remove|set]", .type = ARG_WORD, .choices = "add|remove|set"},
             {.word = "[VOLUME|DEVICE|zone=NAME]", .type = ARG_VOLUME}}},
    {.name = NULL},
};

const struct command quorum_commands[] = {
    {.name = "quorum", .level = ACCESS_VIEW,
     .summary = "show the votes, and which failures the quorum can survive"},
    {.name = NULL},
};

const struct command arm_commands[] = {
    {.name = "disarm",
     .summary = "pause high availability: no automatic fencing or restarts",
     .details = "Use this during work on the network, the power supply or the cluster software. Manual "
                "commands still work. The command is refused while a node is unclean (lost but not yet "
                "fenced). Running it again can only extend the pause.\n\n"
                "A node that is lost during the pause is fenced when the pause ends, unless it has rejoined "
                "or you have confirmed that it is off. A node that loses quorum still follows the option "
                "no_quorum.",
     .arg = {{.option = "for", .value = "DURATION", .type = ARG_DURATION, .key = "for_ms",
              .help = "resume high availability automatically after this time: a number with s, m, h or d, "
                      "at most 30d"}}},
    {.name = "arm",
     .summary = "resume high availability",
     .details = "When high availability resumes, the cluster fences nodes that were lost during the pause "
                "and recovers failed VMs."},
    {.name = NULL},
};
