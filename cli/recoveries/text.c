/* text.c - prints recoveries as text: a summary line, then a table of the VMs. */
#include "recoveries/recoveries.h"

#include "output/output.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_MS 50 /* shorter steps are omitted, because they would print as "0.0 s" */

static const char *down_confirmation_method_text(struct json_object *recovery)
{
    static const char *const words[][2] = {{"fenced", "fenced"},
                                           {"off", "confirmed off by its fence devices"},
                                           {"operator", "confirmed off by an operator"},
                                           {"returned", "rejoined"}};
    static const char *const ways[][2] = {{"watchdog", "fenced by its watchdog"},
                                          {"reservation", "fenced from its disks"},
                                          {"forced-quorum", "declared off when quorum was forced"},
                                          {"reboot", "rebooted and rejoined"}};

    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        if (strcmp(out_text(recovery, "off_by"), ways[i][0]) == 0) {
            return ways[i][1];
        }
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(out_text(recovery, "how"), words[i][0]) == 0) {
            return words[i][1];
        }
    }
    return "";
}

static unsigned count_vms_up(struct json_object *vms)
{
    unsigned up = 0;

    for (size_t i = 0; i < out_length(vms); i++) {
        up += !out_is_null(json_object_array_get_idx(vms, i), "up");
    }
    return up;
}

/* The other durations begin with the loss of the node, and so omit the time to detect it. */
static void print_time_since_contact(FILE *f, struct json_object *o, const char *key)
{
    if (!out_is_null(o, "heard")) {
        fprintf(f, " (%s after the last contact)", out_lasted(out_text(o, "heard"), out_text(o, key)));
    }
}

/* Prints, for example, "node3 lost at 02:14:07, fenced after 0.6 s". */
static void print_failure_summary(FILE *f, struct json_object *recovery)
{
    const char *lost = out_text(recovery, "lost"), *node = out_text(recovery, "node");

    if (!out_is_null(recovery, "room_for")) {
        fprintf(f, "room was made for VM %s at %s", out_text(recovery, "room_for"), out_when(lost));
    } else if (!out_is_null(recovery, "vm")) {
        fprintf(f, "VM %s stopped unexpectedly at %s on %s", out_text(recovery, "vm"), out_when(lost), node);
    } else if (strcmp(out_text(recovery, "how"), "ended") == 0) {
        fprintf(f, "VMs on %s had stopped for an unknown reason; detected at %s", node, out_when(lost));
    } else if (!out_bool(recovery, "seen")) {
        fprintf(f, "%s went down, but no other node detected the failure; %s at %s", node,
                down_confirmation_method_text(recovery), out_when(lost));
    } else {
        fprintf(f, "%s lost at %s", node, out_when(lost));
        print_time_since_contact(f, recovery, "lost");
        if (out_is_null(recovery, "confirmed")) {
            fprintf(f, out_bool(recovery, "incomplete") ? ", outcome unknown" : ", not confirmed off yet");
        } else {
            fprintf(f, ", %s after %s", down_confirmation_method_text(recovery),
                    out_lasted(lost, out_text(recovery, "confirmed")));
        }
    }
}

/* Prints nothing if the VM or the recovery was ready at the time `up_key`. */
static void print_readiness(FILE *f, struct json_object *o, const char *up_key)
{
    if (out_is_null(o, "ready")) {
        fprintf(f, ", not ready");
    } else if (strcmp(out_text(o, "ready"), out_text(o, up_key)) != 0) {
        fprintf(f, ", ready after %s", out_lasted(out_text(o, "lost"), out_text(o, "ready")));
    }
}

/* Prints, for example, ", 12 of 12 VMs up after 9.4 s". */
static void print_count_of_vms_up(FILE *f, struct json_object *recovery)
{
    struct json_object *vms = out_get(recovery, "vms"), *displaced = out_get(recovery, "displaced");
    size_t n = out_length(vms);

    if (n > 0) {
        fprintf(f, ", %u of %zu VM%s up", count_vms_up(vms), n, n == 1 ? "" : "s");
        if (!out_is_null(recovery, "ended") && count_vms_up(vms) > 0) {
            fprintf(f, " after %s", out_lasted(out_text(recovery, "lost"), out_text(recovery, "ended")));
            print_time_since_contact(f, recovery, "ended");
            print_readiness(f, recovery, "ended");
        }
    } else if (!out_is_null(recovery, "confirmed") && out_is_null(recovery, "room_for")) {
        fprintf(f, ", no VMs to restart");
    }
    if (out_length(displaced) > 0) {
        fprintf(f, ", %u of %zu displaced VM%s up", count_vms_up(displaced), out_length(displaced),
                out_length(displaced) == 1 ? "" : "s");
    }
}

enum part { DETECT, CONFIRM, PLACE, ORDER, TURN, START, GUEST, APPLICATION };

/* The steps of a VM's recovery in order, with the JSON keys of their start and end times. The second key
 * counts if the first is null. */
static const struct {
    const char *part, *from[2], *until[2], *text;
} parts[] = {[DETECT] = {"detect", {"heard"}, {"lost"}, "to detect the failure"},
             [CONFIRM] = {"confirm", {"lost"}, {"confirmed"}, "to confirm that the node was off"},
             [PLACE] = {"place", {"confirmed"}, {"decided"}, "to select a node"},
             [ORDER] = {"order", {"decided"}, {"released"}, "waiting for another VM"},
             [TURN] = {"turn", {"released", "decided"}, {"started"}, "in the start queue"},
             [START] = {"start", {"started"}, {"up"}, "to start the VM"},
             [GUEST] = {"guest", {"up"}, {"guest", "ready"}, "for the guest to boot"},
             [APPLICATION] = {"application", {"guest"}, {"ready"}, "for the application check to pass"}};

/* Returns NULL if the VM has neither time. */
static const char *step_time(struct json_object *vm, const char *const keys[2])
{
    return !out_is_null(vm, keys[0]) || keys[1] == NULL ? get_text(vm, keys[0]) : get_text(vm, keys[1]);
}

static void print_slowest_step(FILE *f, struct json_object *slowest)
{
    for (size_t i = 0; out_int(slowest, "ms") >= SHOWN_MS && i < sizeof parts / sizeof parts[0]; i++) {
        if (strcmp(out_text(slowest, "part"), parts[i].part) == 0) {
            fprintf(f, "; slowest step: %.1f s %s%s%s%s", (double)out_int(slowest, "ms") / 1000,
                    parts[i].text, out_is_null(slowest, "vm") ? "" : " (VM ",
                    out_is_null(slowest, "vm") ? "" : out_text(slowest, "vm"),
                    out_is_null(slowest, "vm") ? "" : ")");
        }
    }
}

/* Returns the duration of step i for this VM, or a negative number if it is unknown. */
static int64_t step_duration_ms(struct json_object *vm, size_t step_index)
{
    const char *from = step_time(vm, parts[step_index].from), *until = step_time(vm, parts[step_index].until);

    return from == NULL || until == NULL ? -1 : out_time_ms(until) - out_time_ms(from);
}

/* Prints, for example, ": 0.6 s to select a node, 3.4 s to start the VM (slowest step)". */
static void print_step_durations(FILE *f, struct json_object *vm)
{
    const char *before = ": ";
    size_t slowest = 0;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        slowest = step_duration_ms(vm, i) > step_duration_ms(vm, slowest) ? i : slowest;
    }
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        int64_t ms = step_duration_ms(vm, i);

        if (ms >= SHOWN_MS) {
            fprintf(f, "%s%.1f s %s%s", before, (double)ms / 1000, parts[i].text,
                    i == slowest ? " (slowest step)" : "");
            before = ", ";
        }
    }
}

static const char *vm_state_text(struct json_object *vm)
{
    if (!out_is_null(vm, "closed")) {
        return out_text(vm, "closed");
    }
    return !out_is_null(vm, "displaced_by") && strcmp(out_text(vm, "state"), "waiting") == 0
               ? "displaced"
               : out_text(vm, "state");
}

/* Returns the recovery's VMs, followed by the displaced ones. The caller owns the list. */
static struct json_object *list_all_vms(struct json_object *recovery)
{
    static const char *const keys[] = {"vms", "displaced"};
    struct json_object *all = json_object_new_array();

    for (size_t k = 0; k < G_N_ELEMENTS(keys); k++) {
        for (size_t i = 0; i < out_length(out_get(recovery, keys[k])); i++) {
            append_json(all, json_object_get(json_object_array_get_idx(out_get(recovery, keys[k]), i)));
        }
    }
    return all;
}

/* Prints, for example, "; up on node2 after 4.1 s", followed by the duration of each step. */
static void print_vm_outcome(FILE *f, struct json_object *recovered_vm, struct json_object *slowest_step)
{
    if (!out_is_null(recovered_vm, "displaced_by") && !out_is_null(recovered_vm, "up")) {
        fprintf(f, "; displaced by %s, and up on %s after %s", out_text(recovered_vm, "displaced_by"),
                out_text(recovered_vm, "to"),
                out_lasted(out_text(recovered_vm, "lost"), out_text(recovered_vm, "up")));
    } else if (!out_is_null(recovered_vm, "up")) {
        fprintf(f, "; up on %s after %s", out_text(recovered_vm, "to"),
                out_lasted(out_text(recovered_vm, "lost"), out_text(recovered_vm, "up")));
        print_time_since_contact(f, recovered_vm, "up");
        print_readiness(f, recovered_vm, "up");
        print_step_durations(f, recovered_vm);
        if (!out_is_null(slowest_step, "hint") &&
            (out_is_null(slowest_step, "vm") ||
             strcmp(out_text(slowest_step, "vm"), out_text(recovered_vm, "vm")) == 0)) {
            fprintf(f, "; to speed this up: %s", out_text(slowest_step, "hint"));
        }
    } else {
        fprintf(f, "; %s%s%s", vm_state_text(recovered_vm), out_is_null(recovered_vm, "why") ? "" : ": ",
                out_is_null(recovered_vm, "why") ? "" : out_text(recovered_vm, "why"));
    }
}

char *recoveries_format_latest_summary(struct json_object *document, const char *vm)
{
    struct json_object *v = json_object_array_get_idx(out_get(document, "recoveries"), 0);
    AUTO_JSON struct json_object *vms = list_all_vms(v);
    size_t size;
    char *text = NULL;
    FILE *f = v != NULL ? open_memstream(&text, &size) : NULL;

    if (f == NULL) {
        return NULL;
    }
    fprintf(f, "last recovery: ");
    print_failure_summary(f, v);
    for (size_t i = 0; vm != NULL && i < out_length(vms); i++) {
        if (strcmp(out_text(json_object_array_get_idx(vms, i), "vm"), vm) == 0) {
            print_vm_outcome(f, json_object_array_get_idx(vms, i), out_get(v, "slowest"));
        }
    }
    if (vm == NULL) {
        print_count_of_vms_up(f, v);
    }
    fclose(f);
    return text;
}

/* Either time may be NULL. */
static const char *duration_between(const char *from, const char *until)
{
    return from == NULL || until == NULL ? "-" : out_lasted(from, until);
}

static void add_step_cell(struct table *t, struct json_object *vm, enum part part)
{
    table_cell(t, "%s", duration_between(step_time(vm, parts[part].from), step_time(vm, parts[part].until)));
}

static bool has_waited(struct json_object *vm)
{
    return !out_is_null(vm, "released");
}

static bool has_booted_visibly(struct json_object *vm)
{
    return g_strcmp0(get_text(vm, "up"), get_text(vm, "ready")) != 0;
}

static bool any_vm(struct json_object *vms, bool (*matches)(struct json_object *vm))
{
    for (size_t i = 0; i < out_length(vms); i++) {
        if (matches(json_object_array_get_idx(vms, i))) {
            return true;
        }
    }
    return false;
}

static void append_remark(GString *text, const char *before, struct json_object *vm, const char *key)
{
    if (!out_is_null(vm, key)) {
        g_string_append_printf(text, "%s%s%s", text->len > 0 ? "; " : "", before, out_text(vm, key));
    }
}

static void add_reason_cell(struct table *t, struct json_object *vm)
{
    g_autoptr(GString) text = g_string_new(NULL);

    append_remark(text, "formerly ", vm, "former_name");
    /* The reason of a VM that is still displaced says so itself. */
    if (out_is_null(vm, "why") || strcmp(vm_state_text(vm), "displaced") != 0) {
        append_remark(text, "displaced by ", vm, "displaced_by");
    }
    append_remark(text, out_bool(vm, "wait_timed_out") ? "timed out waiting for " : "waited for ", vm,
                  "waited_for");
    append_remark(text, "", vm, "why");
    if (!out_is_null(vm, "up")) {
        append_remark(text, "before that: ", vm, "error");
    }
    table_cell(t, "%s", text->str);
}

static struct table *begin_vm_table(bool has_order, bool has_boots)
{
    const struct {
        const char *title;
        bool is_shown;
    } columns[] = {{"VM", true},         {"STATE", true},      {"NODE", true},
                   {"PLACEMENT", true},  {"ORDER", has_order}, {"QUEUED", true},
                   {"START", true},      {"TOTAL", true},      {"GUEST BOOT", has_boots},
                   {"READY", has_boots}, {"REASON", true}};
    unsigned count = 0;
    struct table *t;

    for (size_t i = 0; i < G_N_ELEMENTS(columns); i++) {
        count += columns[i].is_shown;
    }
    t = table_new(count);
    for (size_t i = 0; i < G_N_ELEMENTS(columns); i++) {
        if (columns[i].is_shown) {
            table_cell(t, "%s", columns[i].title);
        }
    }
    return t;
}

static void print_recovered_vm_table(struct json_object *vms)
{
    const bool has_order = any_vm(vms, has_waited), has_boots = any_vm(vms, has_booted_visibly);
    struct table *t = begin_vm_table(has_order, has_boots);

    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *o = json_object_array_get_idx(vms, i);

        table_cell(t, "%s", out_text(o, "vm"));
        table_cell(t, "%s", vm_state_text(o));
        table_cell(t, "%s", out_text(o, "to"));
        add_step_cell(t, o, PLACE);
        if (has_order) {
            add_step_cell(t, o, ORDER);
        }
        add_step_cell(t, o, TURN);
        add_step_cell(t, o, START);
        table_cell(t, "%s", duration_between(get_text(o, "lost"), get_text(o, "up")));
        if (has_boots) {
            table_cell(t, "%s",
                       has_booted_visibly(o) ? duration_between(get_text(o, "up"), get_text(o, "ready"))
                                             : "-");
            table_cell(t, "%s", duration_between(get_text(o, "lost"), get_text(o, "ready")));
        }
        add_reason_cell(t, o);
    }
    table_print(t, 2);
}

static struct json_object *find_vm(struct json_object *vms, const char *name)
{
    for (size_t i = 0; i < out_length(vms); i++) {
        if (strcmp(out_text(json_object_array_get_idx(vms, i), "vm"), name) == 0) {
            return json_object_array_get_idx(vms, i);
        }
    }
    return NULL;
}

/* Prints, for example, "  chain: db1 (ready after 48.0 s) -> web1 (not ready)". */
static void print_chain(struct json_object *chain, struct json_object *vms)
{
    if (out_length(chain) < 2) {
        return;
    }
    for (size_t i = 0; i < out_length(chain); i++) {
        struct json_object *vm = find_vm(vms, text_at(chain, i));

        printf("%s%s ", i == 0 ? "  chain: " : " -> ", out_text(vm, "vm"));
        if (out_is_null(vm, "ready")) {
            printf("(not ready)");
        } else {
            printf("(ready after %s)", out_lasted(out_text(vm, "lost"), out_text(vm, "ready")));
        }
    }
    printf("\n");
}

void recoveries_print_gap_advice(struct json_object *event, int indent)
{
    struct json_object *gap = out_get(event, "gap");

    printf("%*s", indent, "");
    if (!out_is_null(gap, "from")) {
        printf("from %s ", out_when(out_text(gap, "from")));
    }
    if (!out_is_null(gap, "until")) {
        printf("until %s; ", out_when(out_text(gap, "until")));
    }
    printf("run the command on another node\n");
}

static void print_gaps(struct json_object *gaps)
{
    for (size_t i = 0; i < out_length(gaps); i++) {
        printf("%swarning: this report may be incomplete: %s\n", i == 0 ? "\n" : "",
               out_text(json_object_array_get_idx(gaps, i), "text"));
        recoveries_print_gap_advice(json_object_array_get_idx(gaps, i), 2);
    }
}

void recoveries_print(struct json_object *document)
{
    struct json_object *list = out_get(document, "recoveries");

    if (out_length(list) == 0) {
        printf("no recoveries found\n");
    }
    for (size_t i = out_length(list); i-- > 0;) {
        struct json_object *v = json_object_array_get_idx(list, i);
        AUTO_JSON struct json_object *vms = list_all_vms(v);

        printf("%s", colour(COLOUR_BOLD));
        print_failure_summary(stdout, v);
        print_count_of_vms_up(stdout, v);
        printf("%s", colour(COLOUR_NONE));
        print_slowest_step(stdout, out_get(v, "slowest"));
        printf("\n");
        printf("  why: %s\n", out_text(v, "why"));
        if (!out_is_null(v, "error")) {
            printf("  fencing attempts: %" PRId64 "; last failure: %s\n", out_int(v, "fences"),
                   out_text(v, "error"));
        }
        print_chain(out_get(v, "chain"), vms);
        if (!out_is_null(out_get(v, "slowest"), "hint")) {
            printf("  to speed this up: %s\n", out_text(out_get(v, "slowest"), "hint"));
        }
        if (out_length(vms) > 0) {
            print_recovered_vm_table(vms);
        }
        if (i > 0) {
            printf("\n");
        }
    }
    print_gaps(out_get(document, "gaps"));
}
