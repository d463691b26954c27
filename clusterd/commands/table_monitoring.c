/* table_monitoring.c - the commands for monitoring. */
#include "commands/table.h"

#include "core/objects/field.h"

/* clang-format off */

const struct command alert_commands[] = {
    {.name = "alert list", .level = ACCESS_VIEW,
     .summary = "list the alerts, their recipients and their delivery status",
     .details = "Only parameter values that are known to be safe to display are shown; the others appear as "
                "asterisks. `clusterctl config export` shows all values.",
     .arg = {{.key = "secrets"}}},
    {.name = "alert add",
     .summary = "add an alert that reports events by email, to a webhook or through a program",
     .details = "Each event is delivered by one node, not by every node. If the delivery fails, the cluster "
                "retries it from different nodes for up to two hours.\n\n"
                "clusterctl alert add oncall --mail admin@example.org\n\n"
                "A webhook receives each event as JSON in an HTTP POST. Chat services such as Slack and "
                "Mattermost show its member `text`. The URL is a secret; with `--webhook -` it stays out of "
                "the process list and the shell's history:\n\n"
                "clusterctl alert add chat --webhook -\n\n"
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

const struct command metrics_commands[] = {
    {.name = "metrics", .level = ACCESS_VIEW,
     .summary = "print this node's metrics in the Prometheus text format",
     .details = "Each node reports its own metrics. The coordinator also reports those of all nodes, VMs and "
                "volumes. If clusterd does not answer, the output contains clusterd_up 0 and the exit status "
                "is 6. clusterd-metrics.timer passes the metrics to the Prometheus node exporter. See "
                "docs/monitoring.md.",
     .arg = {{.option = "output", .value = "FILE", .type = ARG_PATH, .level = ACCESS_VIEW,
              .help = "write the metrics to FILE instead, atomically"}}},
    {.name = NULL},
};
