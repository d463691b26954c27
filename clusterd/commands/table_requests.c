/* table_requests.c - the requests to clusterd that are not commands of clusterctl. */
#include "commands/table.h"

/* clang-format off */

/* A field with an `option` becomes that option of the worker's command (service/typed_creation.h). */
#define CREATION_FIELDS \
    {.key = "vm", .type = ARG_NAME, .needed = IN_REQUEST}, \
    {.key = "add_disk"}, /* the VM exists, and gets an empty disk */ \
    {.key = "clone"}, /* "template" may be any VM */ \
    {.key = "template", .type = ARG_NAME}, \
    {.key = "disk_bytes", .type = ARG_NUMBER, .max = INT64_C(1) << 50}, \
    {.key = "key", .type = ARG_TEXT}, \
    {.key = "volume", .option = "storage", .type = ARG_VOLUME}, \
    {.key = "linked", .option = "linked"}, \
    {.key = "memory_mib", .option = "memory", .type = ARG_NUMBER, .max = INT64_C(1) << 24}, \
    {.key = "cpus", .option = "cpus", .type = ARG_NUMBER, .max = 255}, \
    {.key = "network", .option = "network", .type = ARG_TEXT}, \
    {.key = "address", .option = "address", .type = ARG_TEXT}, \
    {.key = "user", .option = "user", .type = ARG_TEXT}, \
    {.key = "ssh_keys", .option = "ssh-key", .type = ARG_FILE}, \
    {.key = "user_data", .option = "user-data", .type = ARG_FILE}, \
    {.key = "tags", .option = "tag", .type = ARG_TEXT}, \
    {.key = "priority", .option = "priority", .type = ARG_WORD, .choices = "high|medium|low|none"}, \
    {.key = "bus", .option = "bus", .type = ARG_WORD, .choices = "virtio|scsi|sata"}, \
    {.key = "start", .option = "start"}

const struct command command_requests[] = {
    {.name = "status news", .level = ACCESS_VIEW,
     .arg = {{.key = "after", .type = ARG_TEXT, .level = ACCESS_VIEW}}}, /* see service/view_news.c */
    {.name = "node host",
     .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST},
             {.key = "action", .type = ARG_WORD, .choices = "inspect|probe|packages|report", .needed = IN_REQUEST},
             {.key = "request", .type = ARG_FILE, .needed = IN_REQUEST}}}, /* see agents/host/host.h */
    {.name = "quorum life", /* checks the shared volumes for activity by absent nodes, or by one of them */
     .arg = {{.key = "node", .type = ARG_NODE}}},
    {.name = "node libvirt", .arg = {{.key = "node", .type = ARG_NODE}}},
    {.name = "vm set plan", /* vm set --dry-run */
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST}, {.key = "set", .type = ARG_SETTINGS}}},
    {.name = "vm nic plan", /* the dry run of `vm nic ACTION` */
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST},
             {.key = "action", .type = ARG_WORD, .choices = "add|link|remove", .needed = IN_REQUEST},
             {.key = "network", .type = ARG_TEXT}, {.key = "model", .type = ARG_WORD, .choices = NIC_MODELS},
             {.key = "mac", .type = ARG_TEXT}, {.key = "force"}, {.key = "interface", .type = ARG_TEXT},
             {.key = "state", .type = ARG_WORD, .choices = "up|down"}}},
    {.name = "vm discard", /* vm edit --discard */
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST}, {.key = "check", .type = ARG_FLAG}}},
    {.name = "vm definitions", .arg = {{.key = "from", .type = ARG_NAME}}}, /* see service/serve_config.h */
    {.name = "vm images",
     .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST}, /* see cli/vm/disk_images.h */
             {.key = "own", .type = ARG_FLAG}}}, /* return only this VM's images, not other VMs' disks */
    /* Requests that run `vm create` and similar commands as an operation (docs/dev/creation.md). */
    {.name = "creation plan",
     .arg = {{.key = "volume", .type = ARG_VOLUME}, {.key = "near", .type = ARG_VM},
             {.key = "copies", .type = ARG_FLAG}, /* the disks of "near" are read */
             {.key = "here", .type = ARG_FLAG}}}, /* only this node can read the source */
    {.name = "creation exchange", /* see agents/host/creation.h */
     .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST},
             {.key = "id", .type = ARG_NAME, .needed = IN_REQUEST},
             {.key = "step", .type = ARG_WORD, .choices = "order|try|poll|answer|remove", .needed = IN_REQUEST},
             {.key = "data", .type = ARG_FILE}, {.key = "offset", .type = ARG_NUMBER},
             {.key = "stdout", .type = ARG_NUMBER}, {.key = "stderr", .type = ARG_NUMBER}}},
    {.name = "creation begin",
     .arg = {{.key = "vm", .type = ARG_NAME},
             {.key = "node", .type = ARG_NODE, .needed = IN_REQUEST},
             {.key = "order", .type = ARG_NAME, .needed = IN_REQUEST},
             {.key = "command", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "creation name",
     .arg = {{.key = "vm", .type = ARG_NAME, .needed = IN_REQUEST}, {.key = "disk_bytes", .type = ARG_NUMBER}}},
    {.name = "creation request", .arg = {CREATION_FIELDS}},
    {.name = "creation order", .arg = {CREATION_FIELDS, {.key = "op", .type = ARG_OP, .needed = IN_REQUEST}}},
    /* Requests of `vm restore --replace` (core/op/replace.h). */
    {.name = "replace check", .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "replace hold", .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST}}},
    {.name = "replace commit",
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST},
             {.key = "xml", .type = ARG_FILE, .needed = IN_REQUEST}, {.key = "why", .type = ARG_TEXT}}},
    /* Requests of commands that create disks, and of the cleanup after them (agents/create/pending.h). */
    {.name = "disks target", .arg = {{.key = "volume", .type = ARG_VOLUME}, {.key = "near", .type = ARG_VM},
                                     {.key = "near_disk", .type = ARG_TEXT}, {.key = "any_level", .type = ARG_FLAG}}},
    {.name = "disks volumes"},
    {.name = "interface check", /* is refused if a new interface on this network would be */
     .arg = {{.key = "network", .type = ARG_TEXT, .needed = IN_REQUEST}, {.key = "force"}}},
    {.name = "disks pending",
     .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST},
             {.key = "node", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "boot", .type = ARG_TEXT, .needed = IN_REQUEST},
             {.key = "index", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "disks", .type = ARG_TEXTS, .needed = IN_REQUEST}}},
    /* Does nothing, but is refused unless the client may operate all these VMs, and with "place" choose their
     * nodes. */
    {.name = "vm access", .level = ACCESS_OPERATE,
     .arg = {{.key = "vms", .type = ARG_VMS, .needed = IN_REQUEST, .level = ACCESS_OPERATE},
             {.key = "place", .level = ACCESS_OPERATE}}},
    {.name = "balance plan", .level = ACCESS_VIEW},
    {.name = "make-room plan", .level = ACCESS_VIEW},
    {.name = "update plan",
     .arg = {{.key = "nodes", .type = ARG_NODES},
             {.key = "idle", .type = ARG_NODES}, /* nodes with nothing to install */
             {.key = "ignore_storage", .type = ARG_FLAG},
             {.key = "settle_ms", .type = ARG_DURATION},
             {.key = "reboot", .type = ARG_WORD, .choices = "auto|always|never"},
             {.key = "blocked", .type = ARG_WORD, .choices = "wait|quick|shutdown"}}},
    {.name = "drill plan",
     .arg = {{.key = "nodes", .type = ARG_NODES},
             {.key = "volume", .type = ARG_VOLUME},
             {.key = "ignore_storage", .type = ARG_FLAG},
             {.key = "settle_ms", .type = ARG_DURATION}}},
    {.name = "drill report"},
    {.name = "explain where", .level = ACCESS_VIEW,
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST, .level = ACCESS_VIEW}}},
    {.name = "explain loss", .level = ACCESS_VIEW,
     .arg = {{.key = "node", .type = ARG_NODE, .needed = IN_REQUEST, .level = ACCESS_VIEW},
             {.key = "nodes", .type = ARG_NODES, .level = ACCESS_VIEW}, /* that fail with it */
             {.key = "zone", .type = ARG_NAME, .level = ACCESS_VIEW}}}, /* whose power fails */
    {.name = "state copy"}, /* see service/trial.h */
    {.name = "cluster shutdown plan", .arg = {{.key = "by_ms", .type = ARG_DURATION}, {.key = "save"}}},
    {.name = "cluster shutdown host"},
    {.name = "node drain plan", .level = ACCESS_VIEW,
     .arg = {{.key = "nodes", .type = ARG_NODES, .needed = IN_REQUEST, .level = ACCESS_VIEW},
             {.key = "by_ms", .type = ARG_DURATION, .level = ACCESS_VIEW},
             {.key = "ignore_uplink", .level = ACCESS_VIEW},
             {.key = "override_hook", .level = ACCESS_VIEW},
             {.key = "until", .type = ARG_WORD, .choices = "boot", .level = ACCESS_VIEW},
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick", .level = ACCESS_VIEW},
             {.key = "blocked", .type = ARG_WORD, .choices = "wait|quick|shutdown", .level = ACCESS_VIEW}}},
    {.name = "vm migrate plan", .level = ACCESS_VIEW,
     .arg = {{.key = "vms", .type = ARG_VMS, .needed = IN_REQUEST, .level = ACCESS_VIEW},
             {.key = "to", .type = ARG_NODE, .level = ACCESS_VIEW},
             {.key = "storage", .type = ARG_VOLUME, .level = ACCESS_VIEW},
             {.key = "disks", .type = ARG_PAIRS, .level = ACCESS_VIEW},
             {.key = "keep", .level = ACCESS_VIEW},
             {.key = "reuse", .level = ACCESS_VIEW},
             {.key = "ignore_uplink", .level = ACCESS_VIEW},
             {.key = "override_hook", .level = ACCESS_VIEW},
             {.key = "limit", .type = ARG_RATE, .level = ACCESS_VIEW},
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick", .level = ACCESS_VIEW}}},
    /* Requests of the replication service (agents/replica/protocol/work.h). */
    {.name = "vm disk plan",
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST},
             {.key = "action", .type = ARG_WORD, .needed = IN_REQUEST,
              .choices = "snapshot-revert|snapshot-remove|resize|delete"},
             {.key = "name", .type = ARG_TEXT},
             {.key = "bytes", .type = ARG_NUMBER},
             {.key = "relative"}}},
    {.name = "vm snapshot plan", .level = ACCESS_OPERATE,
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST, .level = ACCESS_OPERATE},
             {.key = "name", .type = ARG_TEXT, .level = ACCESS_OPERATE},
             {.key = "description", .type = ARG_TEXT, .level = ACCESS_OPERATE}}},
    {.name = "vm backup plan", .level = ACCESS_OPERATE,
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST, .level = ACCESS_OPERATE},
             {.key = "to", .type = ARG_PATH}}},
    {.name = "vm console open", .level = ACCESS_OPERATE, /* see ports/console.h */
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST, .level = ACCESS_OPERATE},
             {.key = "kind", .type = ARG_WORD, .choices = "screen|serial", .needed = IN_REQUEST,
              .level = ACCESS_OPERATE},
             {.key = "force"}}},
    {.name = "vm backup points", .level = ACCESS_OPERATE,
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST, .level = ACCESS_OPERATE}}},
    {.name = "vm backup overview", .level = ACCESS_VIEW},
    {.name = "backup directory", .arg = {{.key = "to", .type = ARG_PATH, .needed = IN_REQUEST}}},
    {.name = "backup writer", .arg = {{.key = "uuid", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "backup hook",
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST},
             {.key = "id", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "captured"}}},
    {.name = "backup hook state",
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST}, {.key = "id", .type = ARG_NUMBER}}},
    {.name = "backup report",
     .arg = {{.key = "vm", .type = ARG_VM, .needed = IN_REQUEST},
             {.key = "state", .type = ARG_WORD, .needed = IN_REQUEST,
              .choices = "running|done|failed|interrupted|overdue|progress|damaged"},
             {.key = "id", .type = ARG_NUMBER},
             {.key = "to", .type = ARG_PATH},
             {.key = "text", .type = ARG_TEXT},
             {.key = "folder", .type = ARG_PATH},
             {.key = "time_ms", .type = ARG_NUMBER},
             {.key = "points", .type = ARG_NUMBER},
             {.key = "warning", .type = ARG_TEXT},
             {.key = "damage", .type = ARG_TEXT},
             {.key = "shortcomings", .type = ARG_TEXT},
             {.key = "list", .type = ARG_TEXT},
             {.key = "deleted", .type = ARG_TEXT},
             {.key = "percent", .type = ARG_NUMBER},
             {.key = "local"},
             {.key = "refused"},
             {.key = "by_operator"},
             {.key = "quiesced"},
             {.key = "copied"}}},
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
             {.key = "proven", .type = ARG_NUMBER},
             {.key = "shortcomings", .type = ARG_TEXT},
             {.key = "known_as", .type = ARG_NAME}}},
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
    {.name = "quorum witness set", .arg = {{.key = "set", .type = ARG_PAIRS, .needed = IN_REQUEST}}},
    {.name = "ops show", .level = ACCESS_VIEW,
     .arg = {{.key = "op", .type = ARG_OP, .needed = IN_REQUEST, .level = ACCESS_VIEW}}},
    {.name = NULL},
};
