/* vm.c - virtual machines. */
#include "cli.h"
#include "common/state_files.h"
#include "request/client.h"
#include "vm/cluster_backup.h"
#include "vm/disk_change.h"
#include "vm/external.h"
#include "vm/from_host.h"
#include "view/lists.h"
#include "load.h"
#include "domain/firmware.h"
#include "config/order.h"
#include "output/output.h"
#include "view/plan_text.h"
#include "request/permission.h"
#include "request/query.h"
#include "request/definition_check.h"
#include "request/tags.h"
#include "replica/replica_storage.h"
#include "vm/references.h"
#include "vm/storage.h"
#include "vm/vm_wait.h"
#include "replica/to_site.h"
#include "request/wait.h"
#include "common/units.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int run_list(struct cli *c)
{
    AUTO_JSON struct json_object *list = NULL;
    int rc = tags_list_vms(c, &list);

    if (rc == 0 && !output_document(c, list, NULL)) {
        list_vms(list);
    }
    return rc;
}

static void print_pairs(const char *title, struct json_object *pairs)
{
    printf("  %s\n", title);
    JSON_EACH(pairs, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        printf("    %-22s %s\n", key, out_setting(key, out_text(pairs, key)));
    }
}

static bool is_down(struct json_object *vm)
{
    const char *state = out_text(vm, "state");

    return strcmp(state, "stopped") == 0 || strcmp(state, "saved") == 0 || strcmp(state, "failed") == 0;
}

static bool is_suspended(struct json_object *vm)
{
    return json_object_get_boolean(out_get(vm, "suspended"));
}

/* Why it is off, or was, when the cluster did not order it. */
static void print_end(struct json_object *vm)
{
    struct json_object *end = out_get(vm, "ended");

    if (end != NULL) {
        printf("  %s %s, on node %s, because %s\n", is_down(vm) ? "off since   " : "last stop   ",
               out_when(out_text(end, "time")), out_text(end, "node"), out_text(end, "text"));
    }
}

/* Files that are on their way to another volume, or have stayed behind. */
static void print_moving(struct json_object *files)
{
    for (size_t i = 0; i < out_length(files); i++) {
        struct json_object *f = json_object_array_get_idx(files, i);
        const char *state = out_text(f, "state"), *from = out_text(f, "from"), *to = out_text(f, "to");

        if (strcmp(state, "copying") == 0) {
            printf("  moving       %s to %s\n", from, to);
        } else if (strcmp(state, "copied") == 0) {
            printf("  to delete    %s (already moved to %s)\n", from, to);
        } else {
            printf("  not moved    %s: moves to %s at the next live migration, or when the VM is off\n", from,
                   to);
        }
    }
}

/* What the guest and the VM's node have reported. */
static void print_guest_and_usage(struct json_object *vm)
{
    struct json_object *disks = out_get(vm, "disk_usage");

    if (!out_is_null(vm, "os")) {
        printf("  system       %s\n", out_text(vm, "os"));
    }
    if (!out_is_null(vm, "addresses")) {
        printf("  addresses    %s\n", out_join(out_get(vm, "addresses")));
    }
    if (!out_is_null(vm, "guest_memory_used_mib")) {
        printf("  memory used  %s in the guest, %s on the host\n",
               mib_text((uint64_t)out_int(vm, "guest_memory_used_mib")).text,
               mib_text((uint64_t)out_int(vm, "memory_used_mib")).text);
    } else if (!out_is_null(vm, "memory_used_mib")) {
        printf("  memory used  %s on the host\n", mib_text((uint64_t)out_int(vm, "memory_used_mib")).text);
    }
    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *disk = json_object_array_get_idx(disks, i);

        printf("  disk %-7s %s", out_text(disk, "target"),
               size_text((uint64_t)out_int(disk, "size_bytes")).text);
        if (!out_is_null(disk, "allocated_bytes")) {
            printf(", %s allocated", size_text((uint64_t)out_int(disk, "allocated_bytes")).text);
        }
        printf("\n");
    }
}

static void print_readiness(struct json_object *vm)
{
    if (out_is_null(vm, "ready")) { /* the daemon of release 1.2 does not report it */
        return;
    }
    printf("  ready        %s", out_bool(vm, "ready") ? "yes" : "no");
    if (!out_is_null(vm, "ready_after_ms")) {
        printf(" (the last measured start took %.1f s)", (double)out_int(vm, "ready_after_ms") / 1000);
    }
    printf("\n");
}

static void print_vm(struct json_object *vm)
{
    const bool is_known = strcmp(out_text(vm, "state"), "unknown") != 0;

    printf("VM %s\n", out_text(vm, "name"));
    printf("  state        %s%s%s%s%s, should be %s\n", colour(state_colour(out_text(vm, "state"))),
           out_text(vm, "state"), colour(COLOUR_NONE), describe_last_known_state(vm).text,
           is_known && is_suspended(vm) ? " (suspended manually)" : "", out_text(vm, "wanted"));
    if (describe_unknown_reason(vm) != NULL) {
        printf("  reason       %s\n", describe_unknown_reason(vm));
    }
    print_end(vm);
    if (!out_is_null(vm, "condition")) {
        printf("  condition    %s since %s\n", out_text(vm, "condition"),
               out_when(out_text(vm, "condition_since")));
    }
    if (!out_is_null(vm, "guest")) {
        printf("  guest        %s since %s\n",
               strcmp(out_text(vm, "guest"), "hangs") == 0 ? "not responding" : "responding",
               out_when(out_text(vm, "guest_since")));
    }
    if (!out_is_null(vm, "check")) {
        struct json_object *check = out_get(vm, "check");

        printf("  check        %s: %s%s%s\n", out_text(check, "probe"),
               out_is_null(check, "state") ? "no result" : out_text(check, "state"),
               out_is_null(check, "answer") ? "" : ": ", get_text(check, "answer"));
    }
    print_readiness(vm);
    printf("  node         %s (owner %s%s%s)\n", out_text(vm, "node"), out_text(vm, "owner"),
           out_is_null(vm, "home") ? "" : ", drained from ",
           out_is_null(vm, "home") ? "" : out_text(vm, "home"));
    printf("  uuid         %s\n", out_text(vm, "uuid"));
    printf("  size         %s memory, %" PRId64 " vCPU%s\n",
           mib_text((uint64_t)out_int(vm, "memory_mib")).text, out_int(vm, "cpus"),
           out_int(vm, "cpus") == 1 ? "" : "s");
    load_print_current_and_long_term(vm);
    print_guest_and_usage(vm);
    printf("  disks        %s\n", out_join(out_get(vm, "disks")));
    print_moving(out_get(vm, "moving_files"));
    if (out_length(out_get(vm, "linked_clones")) > 0) {
        printf("  template of  %s\n", out_join(out_get(vm, "linked_clones")));
    }
    printf("  networks     %s\n", out_join(out_get(vm, "networks")));
    cluster_backup_print_status(out_get(vm, "backup"));
    if (!out_is_null(vm, "saved_state")) {
        printf("  saved state  %s\n", out_text(vm, "saved_state"));
    }
    if (!out_is_null(vm, "operation")) {
        printf("  operation    %s\n", out_text(vm, "operation"));
    }
    if (!out_is_null(vm, "error")) {
        printf("  last error   %s\n", out_text(vm, "error"));
    }
    print_pairs("settings", out_get(vm, "settings"));
    if (!out_is_null(vm, "why")) {
        printf("\n%s", out_text(vm, "why"));
    }
}

static int run_show(struct cli *c)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);
    struct err err = ERR_INIT;
    char what[128];

    if (cli_flag(c, "wait-address") && vm_wait_for_address(c, c->arg[0], &err) != 0) {
        json_object_put(args);
        return cli_fail(c, &err, "cannot get an address of VM '%.64s'", c->arg[0]);
    }
    (void)snprintf(what, sizeof what, "show VM '%.64s'", c->arg[0]);
    if (cli_flag(c, "domain")) {
        AUTO_JSON struct json_object *vm = NULL;
        int rc;

        put_bool(args, "xml", true);
        rc = query_get(c, "vm show", args, &vm, what);
        if (rc == 0 && !output_document(c, vm, "vm")) {
            printf("%s", get_text(vm, out_is_null(vm, "next_xml") ? "xml" : "next_xml"));
        }
        return rc;
    }
    return query_print(c, "vm show", args, "vm", print_vm, what);
}

/* ---- changing, removing ---- */

/* A command about one object that begins no operation. */
static int plain(struct cli *c, const char *command, struct json_object *args, const char *verb)
{
    AUTO_JSON struct json_object *result = NULL;
    char what[128];

    (void)snprintf(what, sizeof what, "%s VM '%.64s'", verb, c->arg[0]);
    return query_get(c, command, args, &result, what);
}

/* The folder where the VM's firmware keeps what it does; "": it has none. */
static void find_firmware(struct json_object *vm, char folder[FIRMWARE_PATH_SIZE])
{
    struct json_object *disks = out_get(vm, "disks");

    folder[0] = '\0';
    for (size_t i = 0; i < out_length(disks) && folder[0] == '\0'; i++) {
        const char *path = text_at(disks, i);

        if (!firmware_dir_from_path(path, folder)) {
            folder[0] = '\0';
        }
    }
}

/* The VM's next start would have deleted these files, which hold the guest's memory (S7). Returns false if
 * they may still exist, for example on an exclusive volume that another node has mounted. */
static bool delete_discarded_state(const char *path)
{
    char directory[PATH_MAX];

    (void)snprintf(directory, sizeof directory, "%s", path);
    return state_files_delete(path) && access(dirname(directory), F_OK) == 0;
}

static int remove_and_keep_disks(struct cli *c, const char *also_dropped)
{
    struct json_object *vm = NULL; /* what the cluster knows of it until then */
    struct err err = ERR_INIT;
    char folder[FIRMWARE_PATH_SIZE];
    int rc = cli_confirm(
        c, "This removes VM '%s', its domain XML and its settings from the cluster. Its disks are kept.%s",
        c->arg[0], also_dropped);

    if (rc == 0) {
        (void)client_call(c, "vm show", client_args("vm", c->arg[0], NULL), &vm, &err);
        find_firmware(vm, folder);
    }
    rc = rc != 0 ? rc : plain(c, "vm remove", client_args("vm", c->arg[0], NULL), "remove");
    if (rc == 0) {
        AUTO_JSON struct json_object *document = client_args("removed", c->arg[0], NULL);
        bool state_is_left =
            !out_is_null(vm, "discarded_state") && !delete_discarded_state(out_text(vm, "discarded_state"));

        if (!output_document(c, document, NULL)) {
            printf("%s: removed from the cluster; its disks and their snapshots were kept\n", c->arg[0]);
            if (folder[0] != '\0') {
                printf("%s: its firmware state (UEFI variables, TPM) was kept in '%s'\n", c->arg[0],
                       out_clean(folder));
            }
            if (state_is_left) {
                printf("%s: its discarded saved state could not be deleted from this node; delete '%s*'\n",
                       c->arg[0], out_clean(out_text(vm, "discarded_state")));
            }
            storage_print_leftover_files(
                vm, "is left over from a storage migration and could not be deleted; delete it manually");
        }
    }
    json_object_put(vm);
    return rc;
}

static int run_remove(struct cli *c)
{
    AUTO_JSON struct json_object *references = NULL;
    AUTO_FREE char *sentence = NULL;
    int rc;

    if (cli_flag(c, "dry-run") && !cli_flag(c, "disks")) {
        return cli_refuse(c, RC_USAGE, NULL, "--dry-run requires --disks");
    }
    references = references_fetch(c, c->arg[0]);
    sentence = references_format_sentence(references);
    rc = cli_flag(c, "disks") ? disk_change_remove_vm(c, sentence) : remove_and_keep_disks(c, sentence);
    if (rc == 0) {
        references_print(c, c->arg[0], cli_flag(c, "dry-run") ? "would drop" : "the removal drops",
                         references);
    }
    return rc;
}

/* ---- moving ---- */

/* Whether `--all` means a VM, as `vm list` has it. */
typedef bool (*wants_fn)(struct json_object *vm);

/* One that was suspended by hand is resumed only by its name. */
static bool to_start(struct json_object *vm)
{
    return (is_down(vm) || (strcmp(out_text(vm, "state"), "paused") == 0 && !is_suspended(vm))) &&
           out_is_null(vm, "operation") && !out_bool(vm, "template");
}

/* Also what is still to be started, or is busy: it would run once the others are off. */
static bool to_stop(struct json_object *vm)
{
    return !is_down(vm) || strcmp(out_text(vm, "wanted"), "running") == 0;
}

static bool to_stop_first(struct json_object *vm)
{
    return to_stop(vm) && is_down(vm);
}

static bool to_stop_then(struct json_object *vm)
{
    return !is_down(vm);
}

/* Whether the cluster's list determines the VMs, rather than their names. */
static bool selects_from_list(const struct cli *c)
{
    return cli_flag(c, "all") || cli_flag(c, "tag");
}

/* Appends the names of those that --all means. */
static void add_names(struct json_object *names, struct json_object *vms, wants_fn wants)
{
    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);

        if (wants(vm)) {
            append_json(names, json_object_get(out_get(vm, "name")));
        }
    }
}

static struct batch_request request_for(const char *command, const char *name, struct json_object *options)
{
    struct batch_request r = {.command = command, .args = client_args("vm", name, NULL)};

    (void)snprintf(r.name, sizeof r.name, "%s", name);
    JSON_EACH(options, it)
    {
        put_json(r.args, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
    return r;
}

/* One command for each name (borrowed, as the options are). A VM that is a key of `independent` need not wait
 * for the answer about the one before it. */
static void send_each(struct batch *b, const char *command, struct json_object *names,
                      struct json_object *options, struct json_object *independent)
{
    size_t n = out_length(names), sent = 0;

    while (sent < n && !b->cut) {
        struct batch_request r[BATCH_GROUP_MAX];
        unsigned count = 0;

        do {
            r[count] = request_for(command, text_at(names, sent + count), options);
        } while (++count < BATCH_GROUP_MAX && sent + count < n &&
                 out_get(independent, text_at(names, sent + count)) != NULL);
        sent += batch_send_group(b, r, count);
        for (unsigned i = 0; i < count; i++) {
            json_object_put(r[i].args);
            json_object_put(r[i].adapted);
        }
    }
    if (b->cut) {
        cli_note(b->c, "interrupted: the request was sent for only %zu of %zu VMs", sent ? sent - 1 : 0, n);
    }
}

/* With spare_nodes, each start is checked against the capacity that the starts before it have left. */
static bool checks_spare_capacity(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *list;

    (void)client_call(c, "option list", NULL, &result, NULL);
    list = out_get(result, "options");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *option = json_object_array_get_idx(list, i);

        if (strcmp(out_text(option, "key"), "spare_nodes") == 0) {
            return strcmp(out_text(option, "value"), "0") != 0 && !cli_flag(c, "use-spare");
        }
    }
    return true;
}

/* The VMs whose start does not depend on the starts before it, as keys. */
static struct json_object *independent_starts(struct cli *c, struct json_object *vms)
{
    struct json_object *set = json_object_new_object();
    bool spare = checks_spare_capacity(c);

    for (size_t i = 0; i < out_length(vms) && !spare; i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);
        const char *after = get_text(vm, "start_after");

        if (after == NULL || after[0] == '\0') {
            put_bool(set, out_text(vm, "name"), true);
        }
    }
    return set;
}

/* Marks many starts as one command, so that each node reads the stopped VMs' disks only once for them (D10).
 * Operators may not do that. */
static void put_request_index(struct cli *c, struct json_object *options)
{
    AUTO_JSON struct json_object *quorum = NULL;

    if (permission_is_unlimited() && client_call(c, "quorum", NULL, &quorum, NULL) == 0) {
        put_int(options, "requested_at", out_int(quorum, "index"));
    }
}

/* One command for each name, and their end; names and options are taken over. */
static int for_each(struct cli *c, const char *command, const char *verb, struct json_object *names,
                    struct json_object *options, struct json_object *independent)
{
    size_t n = out_length(names);
    struct batch b;
    bool chooses_nodes = strcmp(command, "vm migrate") == 0 || out_get(options, "node") != NULL;
    int rc = permission_check_vms(c, names, chooses_nodes, command + strlen("vm "));

    if (rc == 0) {
        batch_init(&b, c, verb);
        send_each(&b, command, names, options, independent);
        if (n == 0) {
            cli_note(c, "no VMs match; nothing to do");
        }
        rc = batch_finish(&b, selects_from_list(c) || n != 1, NULL);
        batch_fini(&b);
    }
    json_object_put(names);
    json_object_put(options);
    return rc;
}

static int run_start(struct cli *c)
{
    AUTO_JSON struct json_object *independent = NULL;
    struct json_object *names, *options, *list = NULL;
    int rc = tags_check_selection(c);

    if (rc == 0 && c->args != 1) {
        rc = tags_list_vms(c, &list);
    }
    if (rc != 0) {
        return rc;
    }
    names = plan_names(c);
    if (selects_from_list(c)) {
        add_names(names, out_get(list, "vms"), to_start);
    }
    names = order_sort_listed_vms(names, out_get(list, "vms"), ORDER_START);
    options = client_args("node", cli_value(c, "node"), NULL);
    if (out_length(names) >= BATCH_GROUPS_FROM) {
        independent = independent_starts(c, out_get(list, "vms"));
        put_request_index(c, options);
    }
    json_object_put(list);
    if (cli_flag(c, "use-spare")) {
        put_bool(options, "use_spare", true);
    }
    if (cli_flag(c, "force")) {
        put_bool(options, "force", true);
    }
    return for_each(c, "vm start", "start VM", names, options, independent);
}

static int confirm_force(struct cli *c, struct json_object *names)
{
    return cli_confirm(
        c, "%s will be powered off immediately, without a guest shutdown. Any saved state is discarded.",
        out_join(names));
}

static struct json_object *stop_options(bool force, bool save)
{
    struct json_object *options = json_object_new_object();

    if (force) { /* operators may not send it at all */
        put_bool(options, "force", true);
    }
    if (save) { /* likewise a token for fencing */
        put_bool(options, "save", true);
    }
    return options;
}

/* First those that are down and wanted running, so that none starts in the room that the others leave. They
 * have no memory to save. */
static int stop_all(struct cli *c, bool force, bool save)
{
    AUTO_JSON struct json_object *list = NULL, *first = json_object_new_array(),
                                 *then = json_object_new_array(), *all = json_object_new_array(),
                                 *plain = stop_options(force, false), *options = stop_options(force, save);
    struct batch b;
    int rc = query_get(c, "vm list", NULL, &list, "list the VMs");
    /* A chain of dependencies may pass through a VM that keeps running. */
    AUTO_JSON struct json_object *unfiltered = json_object_get(out_get(list, "vms"));

    rc = rc != 0 ? rc : tags_keep_selected_vms(c, list);
    add_names(first, out_get(list, "vms"), to_stop_first);
    add_names(then, out_get(list, "vms"), to_stop_then);
    add_names(all, out_get(list, "vms"), to_stop);
    then = force ? then : order_sort_listed_vms(then, unfiltered, ORDER_STOP);
    if (rc == 0 && out_length(all) == 0) {
        cli_note(c, "no VMs match; nothing to do");
    }
    rc = rc != 0 ? rc : permission_check_vms(c, all, false, "stop");
    if (rc == 0 && force && out_length(all) > 0) {
        rc = confirm_force(c, all);
    }
    if (rc == 0) {
        batch_init(&b, c, save ? "save VM" : "stop VM");
        b.wants = to_stop;
        send_each(&b, "vm stop", first, plain, NULL);
        send_each(&b, "vm stop", then, options, NULL);
        rc = batch_finish(&b, true, NULL);
        batch_fini(&b);
    }
    return rc;
}

/* If the daemon does not answer, the stops will report that. */
static struct json_object *sort_into_stop_order(struct cli *c, struct json_object *names)
{
    AUTO_JSON struct json_object *list = NULL;

    if (out_length(names) < 2 || client_call(c, "vm list", NULL, &list, NULL) != 0) {
        return names;
    }
    return order_sort_listed_vms(names, out_get(list, "vms"), ORDER_STOP);
}

static int run_stop(struct cli *c)
{
    struct json_object *names;
    bool force = cli_flag(c, "force"), save = cli_flag(c, "save");
    int rc;

    if (force && save) {
        return cli_refuse(c, RC_USAGE, NULL, "--force cannot be combined with --save");
    }
    rc = tags_check_selection(c);
    if (rc != 0 || selects_from_list(c)) {
        return rc != 0 ? rc : stop_all(c, force, save);
    }
    names = force ? plan_names(c) : sort_into_stop_order(c, plan_names(c));
    rc = force ? confirm_force(c, names) : 0;
    if (rc != 0) {
        json_object_put(names);
        return rc;
    }
    return for_each(c, "vm stop", save ? "save VM" : "stop VM", names, stop_options(force, save), NULL);
}

static int run_reset(struct cli *c)
{
    int rc = cli_confirm(
        c,
        "This resets VM '%s' immediately, like pressing its reset button. Unsaved data in the guest is lost.",
        c->arg[0]);

    return rc != 0 ? rc : for_each(c, "vm reset", "reset VM", plan_names(c), json_object_new_object(), NULL);
}

static int run_reboot(struct cli *c)
{
    int rc = definition_check_next_start(c, c->arg[0]);
    struct json_object *options;

    if (rc != 0) {
        return rc;
    }
    options = json_object_new_object();
    query_option(c, "force", options);
    return for_each(c, "vm reboot", "reboot VM", plan_names(c), options, NULL);
}

/* What the options say of how, where and how fast, as members of the request. */
static int migrate_options(struct cli *c, struct json_object *options)
{
    static const char form[] = "use the form DISK=VOLUME, for example --disk vda=fast,vdb=slow";
    bool disks = cli_flag(c, "disk");
    int rc;

    if (cli_flag(c, "live") && cli_flag(c, "quick")) {
        return cli_refuse(c, RC_USAGE, NULL, "--live cannot be combined with --quick");
    }
    if (disks && cli_flag(c, "storage")) {
        return cli_refuse(c, RC_USAGE, "use --storage to move all disks, or --disk to move selected disks",
                          "--storage cannot be combined with --disk");
    }
    rc = query_option_pairs(c, "disk", "disks", form, options);
    rc = rc != 0 ? rc
                 : query_option_pairs(c, "network", "networks",
                                      "use the form OLD=NEW, for example --network br0=lan", options);
    if (cli_flag(c, "keep")) {
        put_bool(options, "keep", true);
    }
    query_option(c, "reuse", options);
    query_option(c, "limit", options);
    query_option(c, "unencrypted", options);
    query_option(c, "ignore-uplink", options);
    query_option(c, "force", options);
    return rc;
}

static int move_vms(struct cli *c)
{
    const char *mode = cli_flag(c, "live") ? "live" : cli_flag(c, "quick") ? "quick" : NULL;
    const char *method = cli_flag(c, "dry-run") ? NULL : cli_value(c, "method"); /* a plan has none */
    struct json_object *options = client_args("to", cli_value(c, "to"), "mode", mode, "method", method,
                                              "storage", cli_value(c, "storage"), "to_host",
                                              cli_value(c, "to-host"), "pool", cli_value(c, "pool"), NULL);
    bool disks = cli_flag(c, "storage") || cli_flag(c, "disk");
    int rc = migrate_options(c, options);

    if (rc != 0) {
        json_object_put(options);
        return rc;
    }
    if (disks) {
        return cli_flag(c, "dry-run") ? storage_print_migration_plan(c, options)
                                      : storage_migrate_vm_disks(c, options);
    }
    if (cli_flag(c, "dry-run") && cli_flag(c, "to-host")) { /* only a node can ask that host */
        put_bool(options, "check", true);
        return for_each(c, "vm migrate", "verify the migration of VM", plan_names(c), options, NULL);
    }
    if (cli_flag(c, "dry-run")) {
        put_json(options, "vms", plan_names(c));
        return plan_print(c, "vm migrate plan", options, "plan the migration");
    }
    if (cli_flag(c, "restart")) {
        put_bool(options, "restart", true);
    }
    return for_each(c, "vm migrate", "migrate VM", plan_names(c), options, NULL);
}

static int migrate_selected_vms(struct cli *c)
{
    if (c->args == 0) { /* all VMs with the tag are on the target node */
        return for_each(c, "vm migrate", "migrate VM", plan_names(c), json_object_new_object(), NULL);
    }
    if (cli_flag(c, "from-host")) {
        return from_host_migrate_unmanaged_vm(c);
    }
    external_prepare_outgoing_migration(c);
    return cli_flag(c, "to-site")                 ? to_site_migrate_vms(c)
           : replica_storage_move_is_requested(c) ? replica_storage_move_to_volume(c)
                                                  : move_vms(c);
}

static int run_migrate(struct cli *c)
{
    const bool moves_disks = cli_flag(c, "storage") || cli_flag(c, "disk");

    if (cli_flag(c, "tag") && cli_flag(c, "from-host")) {
        return cli_refuse(c, RC_USAGE, NULL, "--tag cannot be combined with --from-host");
    }
    return tags_run_for_selection(c, moves_disks ? NULL : cli_value(c, "to"), migrate_selected_vms);
}

static int run_reclaim(struct cli *c)
{
    int rc = cli_confirm(
        c,
        "VM '%s' was migrating to a host outside the cluster and may be running there. If it is, this "
        "command starts a second copy in the cluster, and the data written on that host is lost.",
        c->arg[0]);

    return rc != 0 ? rc : plain(c, "vm reclaim", client_args("vm", c->arg[0], NULL), "reclaim");
}

const struct cli_handler cmd_vm[] = {
    {"vm list", run_list},       {"vm show", run_show},
    {"vm remove", run_remove},   {"vm start", run_start},
    {"vm stop", run_stop},       {"vm reset", run_reset},
    {"vm migrate", run_migrate}, {"vm reclaim", run_reclaim},
    {"vm reboot", run_reboot},   {NULL, NULL},
};
