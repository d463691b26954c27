/* table_requests.c - the requests to clusterd that are not commands of clusterctl. */
#include "commands/commands.h"

/* clang-format off */

const struct command command_requests[] = {
    {.name = "status news", .look = true,
     .arg = {{.key = "after", .type = ARG_TEXT}}}, /* see service/view_news.c */
    {.name = "node host",
     .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST},
             {.key = "action", .type = ARG_WORD, .choices = "inspect|probe|packages", .needed = IN_REQUEST},
             {.key = "request", .type = ARG_FILE, .needed = IN_REQUEST}}}, /* see agents/host/host.h */
    {.name = "quorum life", /* checks the shared volumes for activity by absent nodes, or by one of them */
     .arg = {{.key = "node", .type = ARG_NODE}}},
    {.name = "node libvirt", .arg = {{.key = "node", .type = ARG_NODE}}},
    {.name = "vm images",
     .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST}, /* see cli/vm/disk_images.h */
             {.key = "own", .type = ARG_FLAG}}}, /* return only this VM's images, not other VMs' disks */
    /* Requests of commands that create disks, and of the cleanup after them (agents/create/pending.h). */
    {.name = "disks target", .arg = {{.key = "volume", .type = ARG_VOLUME}, {.key = "near", .type = ARG_VM}}},
    {.name = "disks volumes"},
    {.name = "disks pending",
     .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST},
             {.key = "node", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "boot", .type = ARG_TEXT, .needed = IN_REQUEST},
             {.key = "index", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "disks", .type = ARG_TEXTS, .needed = IN_REQUEST}}},
    {.name = "balance plan", .look = true},
    {.name = "update plan",
     .arg = {{.key = "nodes", .type = ARG_NODES},
             {.key = "idle", .type = ARG_NODES}, /* nodes with nothing to install */
             {.key = "settle_ms", .type = ARG_DURATION},
             {.key = "reboot", .type = ARG_WORD, .choices = "auto|always|never"},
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
