#include "lists.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "output/output.h"
#include "request/progress.h"
#include "common/units.h"

static void head(struct table *t, const char *const *titles)
{
    for (; *titles != NULL; titles++) {
        table_cell(t, "%s", *titles);
    }
}

/* Power saving drains a node, but that is not maintenance. */
static const char *node_mode(struct json_object *node)
{
    const char *power = out_text(node, "power");

    return strcmp(power, "asleep") == 0 || strcmp(power, "waking") == 0 ? power : out_text(node, "mode");
}

struct cli_text describe_last_known_state(struct json_object *node_or_vm)
{
    if (out_is_null(node_or_vm, "last_known_state")) {
        return cli_format("%s", "");
    }
    return cli_format(" (was %s)", out_text(node_or_vm, "last_known_state"));
}

const char *describe_unknown_reason(struct json_object *vm)
{
    static const char *const texts[][2] = {
        {"no-quorum", "no quorum"},
        {"node-lost", "its node is lost"},
        {"not-reported", "no report from its node"},
        {"storage", "hangs without its disks"},
        {"frozen", "its QEMU is frozen"},
    };

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(out_text(vm, "unknown_reason"), texts[i][0]) == 0) {
            return texts[i][1];
        }
    }
    return NULL;
}

static bool any_node_has(struct json_object *nodes, const char *key)
{
    for (size_t i = 0; i < out_length(nodes); i++) {
        if (!out_is_null(json_object_array_get_idx(nodes, i), key)) {
            return true;
        }
    }
    return false;
}

void list_nodes(struct json_object *document)
{
    struct json_object *list = out_get(document, "nodes");
    bool drilled = any_node_has(list, "drill_passed"), zoned = any_node_has(list, "zone");
    const char *const titles[] = {
        "STATE", "MODE", "VMS", "MEMORY USED", "CPUS", drilled ? "DRILL PASSED" : NULL, NULL};
    struct table *t = table_new(6 + drilled + zoned);

    head(t, (const char *const[]){"NODE", zoned ? "ZONE" : NULL, NULL});
    head(t, titles);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        if (zoned) {
            table_cell(t, "%s", out_text(o, "zone"));
        }
        table_cell(t, "%s%s", out_text(o, "state"), describe_last_known_state(o).text);
        table_cell(t, "%s", node_mode(o));
        table_cell(t, "%" PRId64, out_int(o, "vms"));
        table_cell(t, "%s of %s", mib_text((uint64_t)out_int(o, "memory_used_mib")).text,
                   mib_text((uint64_t)out_int(o, "memory_mib")).text);
        table_cell(t, "%" PRId64, out_int(o, "cpus"));
        if (drilled) {
            table_cell(t, "%s",
                       out_is_null(o, "drill_passed") ? "never" : out_when(out_text(o, "drill_passed")));
        }
    }
    table_print(t, 0);
}

/* Paused by a person, not by what the cluster does or cannot do. */
static const char *vm_state(struct json_object *vm)
{
    const char *state = out_text(vm, "state");

    if (strcmp(state, "stopped") == 0 && out_bool(vm, "template")) {
        return "template";
    }
    if (strcmp(state, "running") == 0 && !out_is_null(vm, "condition")) {
        return out_text(vm, "condition");
    }
    return strcmp(state, "paused") == 0 && json_object_get_boolean(out_get(vm, "suspended")) ? "suspended"
                                                                                             : state;
}

static struct cli_text first_address(struct json_object *vm)
{
    return cli_format("%s", out_clean(text_at(out_get(vm, "addresses"), 0)));
}

static struct cli_text operating_system(struct json_object *vm)
{
    return cli_format("%s", out_text(vm, "os"));
}

static struct cli_text memory_in_use(struct json_object *vm)
{
    const char *key = out_is_null(vm, "guest_memory_used_mib") ? "memory_used_mib" : "guest_memory_used_mib";

    return cli_format("%s of %s", mib_text((uint64_t)out_int(vm, key)).text,
                      mib_text((uint64_t)out_int(vm, "memory_mib")).text);
}

/* A disk whose allocation is unknown counts as full. */
static struct cli_text disk_space_in_use(struct json_object *vm)
{
    struct json_object *disks = out_get(vm, "disk_usage");
    uint64_t size = 0, allocated = 0;

    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *disk = json_object_array_get_idx(disks, i);

        size += (uint64_t)out_int(disk, "size_bytes");
        allocated +=
            (uint64_t)out_int(disk, out_is_null(disk, "allocated_bytes") ? "size_bytes" : "allocated_bytes");
    }
    return cli_format("%s of %s", size_text(allocated).text, size_text(size).text);
}

static struct cli_text tag_list(struct json_object *vm)
{
    return cli_format("%s", out_join(out_get(vm, "tags")));
}

/* Each of these columns is shown if any VM has its key. */
static const struct {
    const char *title, *key;
    struct cli_text (*text)(struct json_object *vm);
} extra_columns[] = {
    {"ADDRESS", "addresses", first_address},    {"MEMORY", "memory_used_mib", memory_in_use},
    {"DISKS", "disk_usage", disk_space_in_use}, {"TAGS", "tags", tag_list},
    {"SYSTEM", "os", operating_system},
};
#define EXTRA_COLUMNS (sizeof extra_columns / sizeof *extra_columns)

/* Returns a bit for each column. */
static unsigned find_extra_columns(struct json_object *vms)
{
    unsigned bits = 0;

    for (size_t i = 0; i < out_length(vms); i++) {
        for (unsigned k = 0; k < EXTRA_COLUMNS; k++) {
            bits |= out_is_null(json_object_array_get_idx(vms, i), extra_columns[k].key) ? 0 : 1u << k;
        }
    }
    return bits;
}

/* Adds the titles if `vm` is NULL. */
static void add_extra_cells(struct table *t, unsigned bits, struct json_object *vm)
{
    for (unsigned k = 0; k < EXTRA_COLUMNS; k++) {
        if ((bits & 1u << k) == 0) {
            continue;
        }
        if (vm == NULL) {
            table_cell(t, "%s", extra_columns[k].title);
        } else {
            table_cell(t, "%s", out_is_null(vm, extra_columns[k].key) ? "-" : extra_columns[k].text(vm).text);
        }
    }
}

static const char *remark_on_vm(struct json_object *vm)
{
    if (describe_unknown_reason(vm) != NULL) {
        return describe_unknown_reason(vm);
    }
    if (strcmp(out_text(vm, "guest"), "hangs") == 0) {
        return "guest not responding";
    }
    if (strcmp(out_text(vm, "state"), "running") == 0 && !out_is_null(vm, "ready") &&
        !out_bool(vm, "ready")) {
        return "not ready";
    }
    if (!out_is_null(vm, "restart_needed")) {
        return "restart needed";
    }
    return out_is_null(vm, "restart_gives") ? "" : "CPU model changes at restart";
}

void list_vms(struct json_object *document)
{
    static const char *const titles[] = {"VM",      "STATE",    "NODE",      "OWNER",
                                         "DESIRED", "PRIORITY", "OPERATION", NULL};
    struct json_object *list = out_get(document, "vms");
    const unsigned extras = find_extra_columns(list);
    struct table *t = table_new(8 + (unsigned)__builtin_popcount(extras));

    head(t, titles);
    add_extra_cells(t, extras, NULL);
    table_cell(t, "%s", "");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s%s", vm_state(o), describe_last_known_state(o).text);
        table_cell(t, "%s", out_text(o, "node"));
        table_cell(t, "%s", out_text(o, "owner"));
        table_cell(t, "%s", out_text(o, "wanted"));
        table_cell(t, "%s", out_text(o, "priority"));
        table_cell(t, "%s", out_is_null(o, "operation") ? "" : out_text(o, "operation"));
        add_extra_cells(t, extras, o);
        table_cell(t, "%s", remark_on_vm(o));
    }
    table_print(t, 0);
}

void list_volumes(struct json_object *document)
{
    static const char *const titles[] = {"VOLUME", "STATE", "TYPE", "FREE", "SIZE", "NODES", "PATH", NULL};
    struct json_object *list = out_get(document, "volumes");
    struct table *t = table_new(7);

    head(t, titles);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);
        bool served = strcmp(out_text(o, "type"), "network") == 0; /* only its server knows its size */

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s", out_text(o, "state"));
        table_cell(t, "%s", out_text(o, "type"));
        table_cell(t, "%s", served ? "-" : size_text((uint64_t)out_int(o, "free_bytes")).text);
        table_cell(t, "%s", served ? "-" : size_text((uint64_t)out_int(o, "size_bytes")).text);
        table_cell(t, "%s", out_join(out_get(o, "nodes")));
        table_cell(t, "%s", out_text(o, "path"));
    }
    table_print(t, 0);
}

/* What an operation is about: a VM, a node, a volume or a fence device. */
static const char *subject(struct json_object *op)
{
    static const char *const keys[] = {"vm", "node", "volume", "fence"};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (!out_is_null(op, keys[i])) {
            return out_text(op, keys[i]);
        }
    }
    return "-";
}

void list_operations(struct json_object *document)
{
    static const char *const titles[] = {"OPERATION", "KIND",     "OBJECT",  "FROM", "TO",
                                         "STATE",     "PROGRESS", "STARTED", "",     NULL};
    struct json_object *list = out_get(document, "operations");
    struct table *t = table_new(9);
    char copied[128];

    head(t, titles);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "id"));
        table_cell(t, "%s", out_text(o, "kind"));
        table_cell(t, "%s", subject(o));
        table_cell(t, "%s", out_text(o, strcmp(out_text(o, "kind"), "create") == 0 ? "node" : "from"));
        table_cell(t, "%s", out_text(o, "to"));
        table_cell(t, "%s", out_text(o, "state"));
        if (out_is_null(o, "progress")) {
            table_cell(t, "-");
        } else {
            table_cell(t, "%.0f %%", json_object_get_double(out_get(o, "progress")) * 100);
        }
        table_cell(t, "%s", out_when(out_text(o, "started")));
        if (!out_is_null(o, "scheduled") && strcmp(out_text(o, "state"), "queued") == 0) {
            table_cell(t, "scheduled for %s", out_when(out_text(o, "scheduled")));
        } else if (!out_is_null(o, "activity")) {
            table_cell(t, "%s%s%s", out_text(o, "activity"), out_is_null(o, "waits") ? "" : ": ",
                       out_is_null(o, "waits") ? "" : out_text(o, "waits"));
        } else {
            table_cell(t, "%s",
                       out_is_null(o, "error") ? progress_format_copied_bytes(o, copied)
                                               : out_text(o, "error"));
        }
    }
    table_print(t, 0);
}
