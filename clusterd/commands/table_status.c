/* table_status.c - the commands for status and diagnosis. */
#include "commands/table.h"

/* clang-format off */

const struct command status_commands[] = {
    {.name = "status", .level = ACCESS_VIEW,
     .summary = "show the cluster's problems, nodes, VMs, volumes and operations",
     .details = "The output is the same on every node. A node without quorum shows the last state that it "
                "knew, and marks it as such.\n\n"
                "Only the first 50 VMs with a problem are listed; the rest are counted. `clusterctl vm list` "
                "shows all VMs, and `clusterctl explain vm VM` shows why a VM is waiting. "
                "docs/problems.md explains each problem.\n\n"
                "With --check, the exit status is 0 (OK), 1 (WARNING: a problem of the severity risk), 2 "
                "(CRITICAL: the severity down, or no quorum) or 3 (UNKNOWN: any error). --timeout then "
                "limits the wait for clusterd (default: 9 s). See docs/monitoring.md.",
     .arg = {{.option = "all", .level = ACCESS_VIEW, .help = "list all consequences of each cause, with their hints"},
             {.option = "watch", .level = ACCESS_VIEW,
              .help = "refresh every second until Ctrl-C"},
             {.option = "changes", .level = ACCESS_VIEW,
              .help = "with --json: print the status once, then each change as one JSON object per line, "
                      "until interrupted"},
             {.option = "check", .level = ACCESS_VIEW,
              .help = "act as a Nagios plugin: print a summary with performance data, and the problems"},
             {.key = "summary", .level = ACCESS_VIEW}}},
    {.name = NULL},
};

const struct command explain_commands[] = {
    {.name = "explain vm", .level = ACCESS_VIEW,
     .summary = "explain a VM's placement, which nodes can run it, and what it is waiting for",
     .details = "Also lists the nodes where a start or an incoming migration of the VM failed in the last "
                "ten minutes, with the reason. The cluster may still try these nodes.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_VIEW},
             {.option = "where", .level = ACCESS_VIEW,
              .help = "instead, rank all nodes for the VM, with the figures that decide (see docs/load.md)"}}},
    {.name = "explain node", .level = ACCESS_VIEW,
     .summary = "explain what a node is doing, what it is waiting for, and what is waiting for the node",
     .arg = {{.word = "NODE…|--zone ZONE", .type = ARG_NODE, .many = true, .key = "node", .needed = IN_REQUEST,
              .level = ACCESS_VIEW},
             {.option = "zone", .value = "ZONE", .type = ARG_NAME, .level = ACCESS_VIEW,
              .help = "with --if-lost: the zone loses power, with its fence devices and volumes"},
             {.option = "if-lost", .level = ACCESS_VIEW,
              .help = "instead, show where each VM would restart if the nodes failed together, when it "
                      "and each tag would be ready, and which VMs would make room"}}},
    {.name = NULL},
};

const struct command events_commands[] = {
    {.name = "events", .level = ACCESS_VIEW,
     .summary = "show the audit trail: commands, decisions, reasons and results",
     .details = "Shows the latest 500 matching events. With --since, all matches are shown. With --json, "
                "each event is one JSON object per line.\n\n"
                "--recoveries shows at least the latest 10 recoveries, including those after a VM crash or a "
                "loss of quorum. Each node shows only what happened while it was up. PLACEMENT is the time "
                "from fencing until a node was chosen, including any wait for capacity. ORDER is the wait "
                "for the VMs in start_after, QUEUED is the wait for other starts (starts_per_node, "
                "starts_per_volume), and START is the time to start QEMU. TOTAL runs from the loss of the node "
                "until QEMU was running, GUEST BOOT from then until the VM was ready, and READY is their sum.",
     .arg = {{.option = "recoveries", .key = "recoveries", .level = ACCESS_VIEW,
              .help = "show recoveries instead: when each lost node was confirmed off, and how its VMs were "
                      "restarted"},
             {.option = "follow", .level = ACCESS_VIEW,
              .help = "keep printing new events until Ctrl-C"},
             {.option = "since", .value = "T", .type = ARG_TIME, .key = "since_ms", .level = ACCESS_VIEW,
              .help = "only events after T: 10m, 2h or 3d (ago), 08:00, yesterday, or '2026-01-31 14:00'"},
             {.option = "vm", .value = "VM", .type = ARG_VM, .key = "vm", .level = ACCESS_VIEW,
              .help = "only events about this VM"},
             {.option = "node", .value = "NODE", .type = ARG_ANY_NODE, .key = "node", .level = ACCESS_VIEW,
              .help = "only events about this node"},
             {.option = "search", .value = "TEXT", .type = ARG_TEXT, .key = "search", .level = ACCESS_VIEW,
              .help = "only events whose message, reason, kind, node or VM contains TEXT (case-insensitive)"},
             {.key = "after_index", .type = ARG_NUMBER, .level = ACCESS_VIEW},
             {.key = "before_index", .type = ARG_NUMBER, .level = ACCESS_VIEW},
             {.key = "limit", .type = ARG_NUMBER, .level = ACCESS_VIEW}}},
    {.name = "availability", .level = ACCESS_VIEW,
     .summary = "report the downtime of each VM and tag",
     .details = "Shows planned and unplanned downtime, the outages with their causes, the longest recovery, and "
                "the greatest age of the newest backup and replica. The default period is the current month. "
                "A tag is down while any of its VMs is. The percentage leaves out planned downtime, unknown "
                "time, and the time in which a VM was meant to be off. Time for which this node has no record "
                "is unknown.",
     .arg = {{.option = "month", .value = "M", .type = ARG_TEXT, .level = ACCESS_VIEW,
              .help = "report this month, in local time: 2026-01, or last"},
             {.option = "since", .value = "T", .type = ARG_TIME, .key = "since_ms", .level = ACCESS_VIEW,
              .help = "report the time since T: 2h or 365d (ago), yesterday, or '2026-01-31 14:00'"},
             {.option = "tag", .value = "TAG", .type = ARG_TEXT, .level = ACCESS_VIEW,
              .help = "only this tag, and the VMs that had it in the period"},
             {.option = "html", .value = "FILE", .type = ARG_PATH, .level = ACCESS_VIEW,
              .help = "also write the report to FILE, as a self-contained HTML page with a timeline"},
             {.key = "until_ms", .type = ARG_NUMBER, .level = ACCESS_VIEW},
             {.key = "after", .type = ARG_NUMBER, .level = ACCESS_VIEW}}},
    {.name = NULL},
};

const struct command ops_commands[] = {
    {.name = "ops list", .level = ACCESS_VIEW,
     .summary = "list the operations in progress",
     .arg = {{.option = "all", .key = "all", .level = ACCESS_VIEW,
              .help = "also list recently finished operations"}}},
    {.name = "ops wait", .level = ACCESS_VIEW,
     .summary = "wait for operations to finish, and show their progress",
     .details = "The exit status is the same as if the command that started the operation had waited for it.",
     .local = true,
     .arg = {{.word = "ID…|--all", .type = ARG_OP, .many = true, .level = ACCESS_VIEW},
             {.option = "all", .level = ACCESS_VIEW,
              .help = "wait for all operations in progress"}}},
    {.name = "ops cancel", .level = ACCESS_OPERATE,
     .summary = "cancel an operation as soon as it is safe",
     .details = "A cancelled drain moves no more VMs. A cancelled start, shutdown, save, restore, migration "
                "or copy is interrupted. If the current step cannot be interrupted safely, the command "
                "prints the reason and when that step will time out. Only admins can cancel the operations of "
                "others.",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS, .level = ACCESS_OPERATE}}},
    {.name = "ops pause",
     .summary = "pause a rolling update or drill after its current step",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS}}},
    {.name = "ops resume",
     .summary = "continue a paused rolling update or drill",
     .arg = {{.word = "ID", .type = ARG_OP, .key = "op", .needed = ALWAYS}}},
    {.name = NULL},
};

const struct command validate_commands[] = {
    {.name = "validate",
     .summary = "check hosts before setup, or check a running cluster",
     .details = "Tests each host, the connections between the hosts, and the cluster. Each problem is "
                "reported with its fix. Running VMs are not affected. The network test takes at most 6 s. "
                "Each host sends 45 pings to every address of the other hosts, five of them at full MTU. It "
                "also probes UDP port 5405 (unless corosync is running) and TCP ports 5413, 16514 and "
                "49215.\n\n"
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
    {.name = "report", .root = true,
     .summary = "write an archive for a bug report",
     .details = "Collects each node's logs (clusterd, corosync, libvirt, QEMU and the kernel), versions, "
                "configuration, events and status, and merges the logs into one timeline in UTC. The command "
                "needs root, but neither quorum nor a running clusterd. It reaches a node through clusterd, or "
                "else over SSH. A node that cannot be reached is named, and does not change the exit status.\n\n"
                "The passwords and keys that the cluster and the hosts have stored are masked, and so is text "
                "that is written like a secret. A password that was replaced long ago is no longer stored, so "
                "it is masked only by its form, such as password=X. "
                "Key files, cloud-init user data, guest consoles and libvirt's "
                "debug messages are not collected. Host names, addresses, user names and VM names are "
                "included.\n\n"
                "Each log keeps at most its newest 4 MiB per node, or less in a large cluster. The file "
                "summary.txt in the archive lists what is missing.",
     .local = true,
     .arg = {{.option = "since", .value = "T", .type = ARG_TIME,
              .help = "only logs and events after T, such as 2h (ago) or '2026-01-31 14:00' (default: 24h)"},
             {.option = "output", .value = "FILE", .type = ARG_PATH,
              .help = "write to FILE, with mode 0600 (default: clusterd-report-TIME.tar.gz)"}}},
    {.name = NULL},
};
