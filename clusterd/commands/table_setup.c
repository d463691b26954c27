/* table_setup.c - the commands for setup and configuration. */
#include "commands/table.h"

/* clang-format off */

const struct command cluster_commands[] = {
    {.name = "cluster setup", .root = true,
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
    {.name = "cluster join", .root = true,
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
    {.name = "cluster link add", .root = true,
     .summary = "add a corosync link while the VMs run",
     .details = "Each host must already have an address in SUBNET, on a network port that corosync does not "
                "use yet. The command opens ufw or firewalld, tests the network, adds the link, and sets the "
                "timers of all links. If a step fails, it restores corosync.conf on all hosts. If it is "
                "interrupted, run it again.\n\n"
                "All nodes must be up, and are accessed as root over SSH. If their node names do not work "
                "for SSH, list all other hosts. See docs/networks.md.",
     .local = true,
     .arg = {{.word = "SUBNET", .type = ARG_TEXT, .needed = ON_LINE},
             {.word = "[HOST…]", .type = ARG_TEXT, .many = true}}},
    {.name = "cluster link remove", .root = true,
     .summary = "remove the last corosync link while the VMs run",
     .details = "Removes the link in SUBNET, such as a direct cable that a third host cannot join. The other "
                "links must be connected. The hosts are accessed as for `cluster link add`.",
     .local = true,
     .arg = {{.word = "SUBNET", .type = ARG_TEXT, .needed = ON_LINE},
             {.word = "[HOST…]", .type = ARG_TEXT, .many = true}}},
    {.name = "cluster shutdown",
     .summary = "stop all VMs in order, and power off all hosts",
     .details = "The VMs stop in reverse start order, and nothing is migrated. The hosts power off after the "
                "last VM has stopped. When a majority of them boots again, the VMs that ran start "
                "automatically. Asks for confirmation.\n\n"
                "Repeating the command joins the running shutdown, and can only shorten its deadline. Until "
                "the hosts are ordered to power off, `clusterctl ops cancel` ends it and restarts the VMs. "
                "This command then exits with status 9.\n\n"
                "If a host cannot be reached, cannot power off or does not confirm that it does, the command "
                "names it and fails, but only after this host has tried to power off.\n\n"
                "Without quorum or clusterd, the command needs root, and shuts down only this host and its "
                "VMs. See docs/power-failures.md.",
     .arg = {{.option = "by", .value = "DURATION", .type = ARG_DURATION, .key = "by_ms",
              .help = "have the hosts off within this time, such as 5m, and kill the guests that are too slow "
                      "(default: each guest gets as long as in `clusterctl vm stop`)"},
             {.option = "save", .key = "save",
              .help = "save the VMs instead, as far as time and space allow; guest clusters, and running VMs "
                      "with a generation ID, are shut down"},
             {.option = "dry-run", .help = "only show the order and the time needed"}}},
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

const struct command option_commands[] = {
    {.name = "option list", .level = ACCESS_VIEW,
     .summary = "list the cluster options with their values and descriptions",
     .details = "The everyday options come first. A second table has the tuning options, whose defaults suit "
                "most clusters. With --json or --xml, all options are in one list."},
    {.name = "option set",
     .summary = "change cluster options",
     .details = "If one change is refused, none is applied. A timeout that conflicts with other timeouts is "
                "refused, and the error suggests a fix. `clusterctl validate --timing` shows the allowed "
                "ranges, and `clusterctl option list` shows the values that this cluster uses.\n\n"
                "With no_quorum=keep, a node without quorum leaves its VMs running; `clusterctl quorum` shows "
                "the exceptions. With no_quorum=pause, it keeps them paused in memory until quorum "
                "returns. no_quorum=reset needs a watchdog on every node; the command lists the nodes that "
                "have none.",
     .arg = {{.word = "KEY=VALUE…", .type = ARG_OPTIONS, .many = true, .key = "set", .needed = ON_LINE},
             {.option = "force", .key = "force",
              .help = "apply the change even if the new value conflicts with another timeout"}}},
    {.name = NULL},
};

const struct command config_commands[] = {
    {.name = "config export",
     .summary = "print the whole cluster configuration as XML",
     .details = "The document contains the cluster options, volumes, witness, networks, fence devices, "
                "alerts, sites, replicas, roles, VMs and placement rules. Each VM has its domain XML, "
                "settings and desired state. Options and settings with default values are omitted.\n\n"
                "The document includes the passwords of fence devices and alerts. Store it with mode 0600, "
                "as --output does, or use --no-secrets. Tokens are never included.",
     .local = true,
     .arg = {{.option = "output", .value = "FILE", .type = ARG_PATH,
              .help = "write to FILE, with mode 0600"},
             {.option = "no-secrets",
              .help = "write ******** for each secret; `config apply` then keeps the stored value"}}},
    {.name = "config import", .level = ACCESS_VIEW,
     .summary = "convert a Pacemaker configuration",
     .details = "FILE is the output of `cibadmin --query`, or /var/lib/pacemaker/cib/cib.xml. The domain XML "
                "files that its resources refer to must be readable. The converted configuration is printed "
                "to standard output. Anything that is not converted or behaves differently is listed on "
                "standard error, with what to do. Neither this cluster nor Pacemaker is changed. See "
                "docs/from-pacemaker.md.",
     .local = true,
     .arg = {{.word = "pacemaker", .type = ARG_WORD, .choices = "pacemaker", .needed = ALWAYS,
              .level = ACCESS_VIEW},
             {.word = "FILE", .type = ARG_FILE, .needed = ALWAYS, .level = ACCESS_VIEW},
             {.option = "root", .value = "DIR", .type = ARG_PATH, .level = ACCESS_VIEW,
              .help = "look for the VMs' domain XML files under DIR, as if DIR were the root directory"},
             {.option = "output", .value = "FILE", .type = ARG_PATH, .level = ACCESS_VIEW,
              .help = "write to FILE, with mode 0600"}}},
    {.name = "config check", .level = ACCESS_VIEW,
     .summary = "check a configuration file; no cluster is needed",
     .details = "Validates FILE against the schema configuration.rng, and tries it on an empty cluster with "
                "the checks and limits of the individual commands. Node names are checked only by `clusterctl "
                "config diff` and `clusterctl config apply`. Examples are in xml/examples in the source tree.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS, .level = ACCESS_VIEW},
             {.option = "keep-unlisted", .level = ACCESS_VIEW,
              .help = "allow references to VMs that FILE does not define"}}},
    {.name = "config diff",
     .summary = "show what applying a configuration file would change",
     .details = "The file's domain XML first gets the same automatic changes that `clusterctl vm add` makes. "
                "A file that was just applied therefore shows no differences.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS},
             {.option = "keep-unlisted",
              .help = "leave the VMs that FILE does not define alone, with their replicas and rules"},
             {.option = "exit-code", .help = "exit with status 10 if there are differences"},
             {.option = "force", .help = "allow guests on the parent bridge of a VLAN, which they can then enter"}}},
    {.name = "config apply",
     .summary = "change the cluster to match a configuration file",
     .details = "All changes are first tried on a copy of the cluster state. If any is refused, nothing is "
                "changed.\n\n"
                "The differences are applied as individual commands, each recorded in the audit trail. This "
                "is not atomic: after an interruption, run the command again to continue. Objects that are "
                "not in FILE are removed, and omitted options and settings are reset. The command first asks "
                "about removals, and about changes that can lower protection, such as a lower retention or "
                "another no_quorum.\n\n"
                "A VM whose domain XML differs is edited in place, as by `clusterctl vm edit`. If FILE has "
                "another UUID for its name, the VM is replaced by a new one, and must be stopped.\n\n"
                "A secret that FILE gives as ******** keeps its stored value, and so does an omitted password of a "
                "fence device or console. Tokens are not changed, unless their role is removed.",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_FILE, .needed = ALWAYS},
             {.option = "force", .help = "allow guests on the parent bridge of a VLAN, which they can then enter"},
             {.option = "keep-unlisted",
              .help = "leave the VMs that FILE does not define alone, with their replicas and rules"},
             {.option = "dry-run", .help = "only show the differences"}}},
    {.name = NULL},
};

const struct command reference_commands[] = {
    {.name = "commands", .level = ACCESS_VIEW,
     .summary = "list all commands and the role level that each needs",
     .details = "With --json or --xml, also describes each argument, VM setting and cluster option: its type, "
                "choices, default and help. Does not need clusterd.",
     .local = true},
    {.name = NULL},
};
