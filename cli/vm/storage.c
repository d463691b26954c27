#include "storage.h"

#include <glib.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "request/client.h"
#include "config/model.h"
#include "copy_method.h"
#include "measure.h"
#include "output/output.h"
#include "view/plan_text.h"
#include "request/query.h"
#include "request/wait.h"
#include "common/units.h"

#define FILES_MAX 128 /* files measured per VM; exceeds the cluster's limit for a move */

/* ---- adding local measurements to the plan ---- */

/* Removes files that do not exist, such as the firmware directory of a VM without UEFI or TPM. If all
 * files are missing, their volume is not mounted on this host, so all are kept. */
static void drop_absent_files_from_list(struct json_object *files, const int64_t *measured_sizes)
{
    size_t n = out_length(files);
    bool mounted = false;

    for (size_t i = 0; i < n; i++) {
        mounted = mounted || measured_sizes[i] >= 0;
    }
    for (size_t i = n; i > 0 && mounted; i--) {
        if (measured_sizes[i - 1] == MEASURE_ABSENT) {
            (void)json_object_array_del_idx(files, i - 1, 1);
        }
    }
}

/* Sets "data_bytes" for each file of each VM in the plan, or null if this host cannot measure it. */
static void add_file_sizes_to_plan(struct json_object *plan)
{
    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *files = out_get(json_object_array_get_idx(plan, i), "files");
        const char *path[FILES_MAX];
        int64_t bytes[FILES_MAX];
        size_t n = out_length(files) < FILES_MAX ? out_length(files) : FILES_MAX;

        for (size_t k = 0; k < n; k++) {
            path[k] = get_text(json_object_array_get_idx(files, k), "path");
        }
        measure_file_data_sizes(path, n, bytes);
        for (size_t k = 0; k < n; k++) {
            struct json_object *file = json_object_array_get_idx(files, k);
            int64_t slice_bytes = out_int(file, "data_bytes"); /* set by clusterd if the disk has a slice */

            if (slice_bytes > 0 && bytes[k] > slice_bytes) {
                bytes[k] = slice_bytes;
            }
            put_json(file, "data_bytes", bytes[k] >= 0 ? json_object_new_int64(bytes[k]) : NULL);
        }
        if (n == out_length(files)) {
            drop_absent_files_from_list(files, bytes);
        }
    }
}

static void add_copy_methods_to_plan(const struct cli *c, struct json_object *plan)
{
    for (size_t i = 0; i < out_length(plan); i++) {
        copy_method_predict_for_plan_row(json_object_array_get_idx(plan, i), cli_flag(c, "reuse"));
    }
}

static bool moves_rbd_image(struct json_object *vm_plan)
{
    struct json_object *files = out_get(vm_plan, "files");

    for (size_t i = 0; i < out_length(files); i++) {
        if (g_str_has_prefix(out_text(json_object_array_get_idx(files, i), "path"), "rbd:")) {
            return true;
        }
    }
    return false;
}

/* Predicts a refusal by the agent, because the cluster's state has no snapshots. */
static void refuse_if_snapshots_are_in_ceph(struct cli *c, struct json_object *vm_plan)
{
    const char *vm = out_text(vm_plan, "vm");
    AUTO_JSON struct json_object *answer = NULL;
    struct json_object *snapshots;

    if (!moves_rbd_image(vm_plan) || client_call(c, "vm snapshot list", client_args("vm", vm, NULL), &answer,
                                                 &(struct err)ERR_INIT) != 0) {
        return;
    }
    snapshots = out_get(answer, "snapshots");
    for (size_t i = 0; i < out_length(snapshots); i++) {
        if (out_bool(json_object_array_get_idx(snapshots, i), "ceph")) {
            put_bool(vm_plan, "refused", true);
            put_text(vm_plan, "why", "the VM has snapshots in Ceph, which a copy of its disks would lack");
            put_json(vm_plan, "to", NULL);
            return;
        }
    }
}

static int64_t min_nonzero(int64_t a, int64_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* `vm_plan` is one VM's part of the plan. Adds to *copied_bytes the bytes that it copies to `volume`, and to
 * *needed_bytes the additional space needed there. Returns false if a file's size is unknown. */
static bool sum_bytes_copied_to_volume(struct json_object *vm_plan, const char *volume, int64_t *copied_bytes,
                                       int64_t *needed_bytes)
{
    struct json_object *files = out_get(vm_plan, "files");
    bool known = true;

    for (size_t i = 0; i < out_length(files); i++) {
        struct json_object *f = json_object_array_get_idx(files, i);

        if (strcmp(out_text(f, "to"), volume) == 0) {
            int64_t growth = out_int(f, "data_bytes") - out_int(f, "kept_bytes");

            known = known && !out_is_null(f, "data_bytes");
            *needed_bytes += growth > 0 ? growth : 0;
            *copied_bytes += out_int(f, "data_bytes");
        }
    }
    return known;
}

/* Sets each target volume's required space, and the expected copy time at the last measured speed. */
static void estimate_space_and_copy_time(struct json_object *plan, struct json_object *target_volumes)
{
    for (size_t i = 0; i < out_length(target_volumes); i++) {
        struct json_object *v = json_object_array_get_idx(target_volumes, i);
        int64_t sum = 0, rate = 0;
        double seconds = 0;
        bool known = true, timed = true;

        for (size_t k = 0; k < out_length(plan); k++) {
            struct json_object *row = json_object_array_get_idx(plan, k);
            int64_t part = 0;

            known = sum_bytes_copied_to_volume(row, out_text(v, "volume"), &part, &sum) && known;
            rate = min_nonzero(out_int(v, "copy_rate"), out_int(row, "limit"));
            timed = timed && (rate != 0 || part == 0);
            seconds += rate != 0 ? (double)part / (double)rate : 0;
        }
        put_json(v, "needed_bytes", known ? json_object_new_int64(sum) : NULL);
        put_json(v, "expected_s", known && timed ? json_object_new_int64((int64_t)(seconds + 0.999)) : NULL);
    }
}

/* Measures the free space now, because the cluster's value is from a periodic check. Returns false if this
 * host cannot measure it. */
static bool refresh_volume_free_space(struct json_object *volume)
{
    char path[sizeof VOLUME_DIR + 64];
    int64_t bytes;

    (void)snprintf(path, sizeof path, VOLUME_DIR "/%.63s", out_text(volume, "volume"));
    bytes = measure_free_space(path);
    if (bytes >= 0) {
        put_int(volume, "free_bytes", bytes);
    }
    return bytes >= 0;
}

static bool lacks_space(struct json_object *volume)
{
    return out_int(volume, "needed_bytes") > out_int(volume, "free_bytes");
}

/* ---- printing the plan ---- */

static void print_planned_file_moves(struct json_object *plan)
{
    struct table *t = table_new(5);

    table_cell(t, "VM");
    table_cell(t, "FROM");
    table_cell(t, "TO");
    table_cell(t, "DATA");
    table_cell(t, "FILE");
    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *row = json_object_array_get_idx(plan, i), *files = out_get(row, "files");

        for (size_t k = 0; k < out_length(files); k++) {
            struct json_object *f = json_object_array_get_idx(files, k);

            table_cell(t, "%s", out_text(row, "vm"));
            table_cell(t, "%s", out_text(f, "from"));
            table_cell(t, "%s", out_text(f, "to"));
            table_cell(t, "%s",
                       out_is_null(f, "data_bytes") ? "?"
                                                    : size_text((uint64_t)out_int(f, "data_bytes")).text);
            table_cell(t, "%s", out_text(f, "path"));
        }
    }
    table_print(t, 0);
    printf("\n");
}

static void print_volume_space(struct json_object *volume)
{
    struct unit_text free_space = size_text((uint64_t)out_int(volume, "free_bytes"));
    const char *name = out_text(volume, "volume"), *left = free_space.text;

    if (out_is_null(volume, "needed_bytes")) {
        printf("volume %s: %s free; the required space is unknown, because this host cannot read the VM's "
               "files\n",
               name, left);
        return;
    }
    printf("volume %s: %s required, %s%s free%s\n", name,
           size_text((uint64_t)out_int(volume, "needed_bytes")).text, lacks_space(volume) ? "but only " : "",
           left, lacks_space(volume) ? ": not enough space" : "");
    if (out_is_null(volume, "expected_s")) {
        printf("volume %s: no time estimate, because the copy speed has not been measured yet\n", name);
    } else {
        printf("volume %s: estimated copy time %s\n", name,
               duration_text(out_int(volume, "expected_s") * 1000).text);
    }
}

/* Consecutive files with the same method, such as a disk and its backing files, get one line. */
static void print_copy_methods(struct json_object *vm_plan)
{
    struct json_object *files = out_get(vm_plan, "files");
    const char *last = "";

    for (size_t i = 0; i < out_length(files); i++) {
        struct json_object *f = json_object_array_get_idx(files, i);

        if (!out_is_null(f, "method") && strcmp(out_text(f, "method"), last) != 0) {
            last = out_text(f, "method");
            printf("%s: method: %s\n", out_text(vm_plan, "vm"), last);
        }
    }
}

static void print_plan_notes(struct json_object *vm_plan)
{
    struct json_object *notes = out_get(vm_plan, "notes");

    for (size_t i = 0; i < out_length(notes); i++) {
        printf("%s: %s\n", out_text(vm_plan, "vm"), out_clean(text_at(notes, i)));
    }
}

static void print_plan(struct json_object *plan, struct json_object *target_volumes)
{
    bool has_files = false;

    for (size_t i = 0; i < out_length(plan); i++) {
        has_files = has_files || out_length(out_get(json_object_array_get_idx(plan, i), "files")) > 0;
    }
    if (has_files) {
        print_planned_file_moves(plan);
    }
    for (size_t i = 0; i < out_length(target_volumes); i++) {
        print_volume_space(json_object_array_get_idx(target_volumes, i));
    }
    for (size_t i = 0; i < out_length(plan); i++) {
        struct json_object *row = json_object_array_get_idx(plan, i);
        const char *vm = out_text(row, "vm");

        printf("%s: %s%s\n", vm, out_bool(row, "refused") ? "cannot be migrated: " : "",
               out_text(row, "why"));
        print_copy_methods(row);
        print_plan_notes(row);
        if (!out_is_null(row, "to")) {
            printf("%s: the VM then migrates to node %s\n", vm, out_text(row, "to"));
        }
    }
}

int storage_print_migration_plan(struct cli *c, struct json_object *options)
{
    struct json_object *result, *plan, *room;
    int rc;

    put_json(options, "vms", plan_names(c));
    rc = query_get(c, "vm migrate plan", options, &result, "plan the storage migration");
    if (rc != 0) {
        return rc;
    }
    plan = out_get(result, "plan");
    room = out_get(result, "room");
    add_file_sizes_to_plan(plan);
    add_copy_methods_to_plan(c, plan);
    estimate_space_and_copy_time(plan, room);
    for (size_t i = 0; i < out_length(room); i++) {
        (void)refresh_volume_free_space(json_object_array_get_idx(room, i));
        rc = lacks_space(json_object_array_get_idx(room, i)) ? RC_REFUSED : rc;
    }
    for (size_t i = 0; i < out_length(plan); i++) {
        refuse_if_snapshots_are_in_ceph(c, json_object_array_get_idx(plan, i));
        rc = out_bool(json_object_array_get_idx(plan, i), "refused") ? RC_REFUSED : rc;
    }
    if (!output_document(c, result, NULL)) {
        print_plan(plan, room);
    }
    json_object_put(result);
    return rc;
}

/* ---- the move ---- */

static struct json_object *merge_options_into_args(struct json_object *args, struct json_object *options)
{
    JSON_EACH(options, it)
    {
        put_json(args, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
    return args;
}

/* Collects the plan's own notes, and notes about two kinds of file: disks that the operator created and must
 * remove, and old images that an earlier move with --keep left on the target volume. */
static void collect_notes_on_leftover_files(struct json_object *plan, struct json_object *notes)
{
    struct json_object *row = json_object_array_get_idx(plan, 0), *files = out_get(row, "files");

    if (!out_is_null(row, "notes")) {
        append_json(notes, json_object_get(row));
    }
    for (size_t i = 0; i < out_length(files); i++) {
        struct json_object *f = json_object_array_get_idx(files, i);

        if (!out_is_null(f, "stays")) {
            append_json(notes, client_args("vm", out_text(row, "vm"), "path", out_text(f, "path"), "stays",
                                           out_text(f, "stays"), NULL));
        } else if (!out_is_null(f, "kept_file")) {
            put_text(f, "vm", out_text(row, "vm"));
            append_json(notes, json_object_get(f));
        }
    }
}

/* Reports whether the move reused an old image left by --keep. If so, that file has been renamed, so its
 * old path is gone. */
static void print_whether_kept_image_was_reused(struct json_object *file)
{
    const char *name = out_text(file, "vm"), *kept = get_text(file, "kept_file");
    int64_t bytes;

    if (out_is_null(file, "kept_bytes")) {
        printf("%s: %s\n", name, out_text(file, "method"));
        return;
    }
    measure_file_data_sizes(&kept, 1, &bytes);
    if (bytes == MEASURE_ABSENT) {
        printf(
            "%s: only the changes were written; the kept file '%s' is now the VM's image, under a new name\n",
            name, out_text(file, "kept_file"));
    } else {
        printf("%s: full copy, because the kept file '%s' could not be reused; for the reason: clusterctl "
               "events "
               "--vm %s\n",
               name, out_text(file, "kept_file"), name);
    }
}

static void print_notes_on_leftover_files(const struct cli *c, struct json_object *notes)
{
    for (size_t i = 0; i < out_length(notes) && !c->json && !c->xml && !c->no_wait; i++) {
        struct json_object *o = json_object_array_get_idx(notes, i);

        if (!out_is_null(o, "notes")) {
            print_plan_notes(o);
            continue;
        }
        if (out_is_null(o, "stays")) {
            print_whether_kept_image_was_reused(o);
            continue;
        }
        printf("%s: the old disk '%s' was not deleted; remove it when it is no longer needed: %s\n",
               out_text(o, "vm"), out_text(o, "path"), out_text(o, "stays"));
    }
}

void storage_print_leftover_files(struct json_object *vm, const char *message_suffix)
{
    struct json_object *moving = out_get(vm, "moving_files"), *files = json_object_new_array();
    struct json_object *row = json_object_new_object(), *rows = json_object_new_array();

    for (size_t i = 0; i < out_length(moving); i++) {
        struct json_object *f = json_object_array_get_idx(moving, i);

        if (strcmp(out_text(f, "state"), "copied") == 0) {
            append_json(files, client_args("path", out_text(f, "from"), NULL));
        }
    }
    put_json(row, "files", files);
    append_json(rows, row);
    add_file_sizes_to_plan(rows);
    for (size_t i = 0; i < out_length(files); i++) {
        printf("%s: '%s' %s\n", out_text(vm, "name"),
               out_clean(out_text(json_object_array_get_idx(files, i), "path")), message_suffix);
    }
    json_object_put(rows);
}

static void print_files_awaiting_later_move(struct json_object *vm)
{
    struct json_object *moving = out_get(vm, "moving_files");

    for (size_t i = 0; i < out_length(moving); i++) {
        struct json_object *f = json_object_array_get_idx(moving, i);

        if (strcmp(out_text(f, "state"), "later") == 0) {
            printf("%s: '%s' is still open; it moves at the VM's next stop or live migration\n",
                   out_text(vm, "name"), out_clean(out_text(f, "from")));
        }
    }
}

static void print_leftover_files_of_vms(struct cli *c)
{
    for (unsigned i = 0; i < c->args && !c->json && !c->xml && !c->no_wait; i++) {
        AUTO_JSON struct json_object *vm = NULL;
        struct err err = ERR_INIT;

        if (client_call(c, "vm show", client_args("vm", c->arg[i], NULL), &vm, &err) == 0) {
            storage_print_leftover_files(vm, "could not be deleted yet; clusterd will retry");
            print_files_awaiting_later_move(vm);
        }
    }
}

/* Returns {VOLUME: "BYTES"} for the volumes that this host finds too small for the VM, so that the cluster
 * refuses the move. Returns an empty object if planning fails, because the move is then refused with the
 * same error. */
static struct json_object *find_volumes_lacking_space(struct cli *c, const char *vm,
                                                      struct json_object *options, struct json_object *notes)
{
    struct json_object *args = merge_options_into_args(json_object_new_object(), options);
    struct json_object *needs = json_object_new_object(), *result = NULL, *room;
    struct err err = ERR_INIT;

    put_json(args, "vms", query_split(vm));
    if (client_call(c, "vm migrate plan", args, &result, &err) != 0) {
        json_object_put(result);
        return needs;
    }
    room = out_get(result, "room");
    add_file_sizes_to_plan(out_get(result, "plan"));
    add_copy_methods_to_plan(c, out_get(result, "plan"));
    collect_notes_on_leftover_files(out_get(result, "plan"), notes);
    estimate_space_and_copy_time(out_get(result, "plan"), room);
    for (size_t i = 0; i < out_length(room); i++) {
        struct json_object *v = json_object_array_get_idx(room, i);

        /* Report a shortage only if this host could measure the free space just now, because the cluster's
         * value may be outdated. The agent checks the space again in any case. */
        if (refresh_volume_free_space(v) && lacks_space(v)) {
            put_text(needs, out_text(v, "volume"), out_text(v, "needed_bytes"));
        }
    }
    json_object_put(result);
    return needs;
}

int storage_migrate_vm_disks(struct cli *c, struct json_object *options)
{
    AUTO_JSON struct json_object *notes = json_object_new_array();
    struct batch b;
    int rc;

    batch_init(&b, c, "move the disks of VM");
    for (unsigned i = 0; i < c->args && !b.cut; i++) {
        struct json_object *args = merge_options_into_args(client_args("vm", c->arg[i], NULL), options);

        put_json(args, "bytes", find_volumes_lacking_space(c, c->arg[i], options, notes));
        (void)batch_send(&b, "vm migrate", c->arg[i], args);
    }
    rc = batch_finish(&b, c->args != 1, NULL);
    if (rc == 0) {
        print_notes_on_leftover_files(c, notes);
        print_leftover_files_of_vms(c);
    }
    batch_fini(&b);
    json_object_put(options);
    return rc;
}
