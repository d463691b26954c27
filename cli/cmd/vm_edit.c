/* vm_edit.c - `vm set` and `vm edit`: change a VM's settings and definition, also while the VM runs. */
#include "vm_edit.h"

#include "request/advice.h"
#include "request/client.h"
#include "request/definition_check.h"
#include "config/model.h"
#include "request/names.h"
#include "request/tags.h"
#include "vm/draft.h"
#include "vm/disk_images.h"
#include "output/output.h"
#include "request/query.h"
#include "read_file.h"
#include "request/wait.h"

#include "common/hash.h"
#include "core/options.h"
#include "core/state.h"
#include "vm/reservations.h"
#include "domain/admit.h"
#include "domain/change.h"
#include "domain/qemu_disks.h"
#include "domain/size.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SETTLE_TRIES 20
#define SETTLE_MS    100

/* ---- reporting the changes ---- */

int vm_edit_fetch(struct cli *c, struct json_object **vm)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);
    char what[128];

    put_bool(args, "xml", true);
    (void)snprintf(what, sizeof what, "change VM '%.64s'", c->arg[0]);
    return query_get(c, "vm show", args, vm, what);
}

/* For a change that clusterd makes. An owner may do that, but gets no domain XML. */
static int fetch_vm_as_permitted(struct cli *c, struct json_object **vm)
{
    struct json_object *args = client_args("vm", c->arg[0], NULL);
    struct err err = ERR_INIT;
    int rc;

    put_bool(args, "xml", true);
    rc = client_call(c, "vm show", args, vm, &err);
    if (rc == RC_DENIED) {
        json_object_put(*vm);
        rc = client_call(c, "vm show", client_args("vm", c->arg[0], NULL), vm, &err);
    }
    return rc != 0 ? cli_fail(c, &err, "cannot change VM '%.64s'", c->arg[0]) : 0;
}

/* Like fetch_vm_as_permitted(), but if the VM has changes pending for its next start, retries for up to 2 s
 * until the daemon also reports the XML for that start ("next_xml"). */
static int fetch_vm_once_pending_xml_is_current(struct cli *c, struct json_object **vm)
{
    int rc = fetch_vm_as_permitted(c, vm);

    for (int i = 0; i < SETTLE_TRIES && rc == 0 && !out_is_null(*vm, "next") && !out_is_null(*vm, "xml") &&
                    out_is_null(*vm, "next_xml");
         i++) {
        client_pause(c, SETTLE_MS);
        json_object_put(*vm);
        rc = vm_edit_fetch(c, vm);
    }
    return rc;
}

/* Uses get_text(), because out_text() would mask carriage returns and other control characters. */
const char *vm_edit_definition(struct json_object *vm)
{
    const char *xml = get_text(vm, out_is_null(vm, "next_xml") ? "xml" : "next_xml");

    return xml != NULL ? xml : "";
}

/* Parses the domain XML texts `old_xml` and `new_xml` into `old_domain` and `new_domain`, and sets *changes
 * to their differences, which point into `old_domain` and `new_domain`. The caller frees all three. Returns
 * false if a text is not valid domain XML. */
static bool compare_definitions(const char *old_xml, const char *new_xml, struct domain *old_domain,
                                struct domain *new_domain, struct domain_changes **changes)
{
    bool read;

    *old_domain = *new_domain = (struct domain){.n_disks = 0};
    *changes = calloc(1, sizeof **changes);
    if (*changes == NULL) {
        abort();
    }
    read = domain_load(old_xml, strlen(old_xml), "the definition", old_domain, NULL) == 0 &&
           domain_load(new_xml, strlen(new_xml), "the definition", new_domain, NULL) == 0;
    if (read) {
        domain_list_changes(old_domain, new_domain, *changes);
    }
    return read;
}

/* Whether the cluster's summary of the pending changes, which may be NULL, had no space for all of them. */
static bool summary_is_shortened(const char *summary)
{
    static const char more[] = " more";
    size_t len = summary != NULL ? strlen(summary) : 0;

    return len >= CHANGE_LIST_SIZE - 1 ||
           (len > strlen(more) && strcmp(summary + len - strlen(more), more) == 0);
}

/* Whether the VM's pending definition differs from its current one by this change. */
static bool definitions_differ_by(struct json_object *vm, const char *change)
{
    struct domain_changes *all;
    struct domain a, b;
    bool found = false;

    (void)compare_definitions(out_is_null(vm, "xml") ? "" : get_text(vm, "xml"), vm_edit_definition(vm), &a,
                              &b, &all);
    for (unsigned i = 0; i < all->n && !found; i++) {
        found = strcmp(all->v[i].text, change) == 0;
    }
    domain_fini(&a);
    domain_fini(&b);
    free(all);
    return found;
}

/* Prints one line per change, saying whether it applies now or at the next cold start. */
static void print_definition_changes(const char *name, struct json_object *vm_before,
                                     struct json_object *vm_after, bool updated_live)
{
    const char *next = out_is_null(vm_after, "next") ? NULL : out_text(vm_after, "next");
    char why[CHANGE_LIST_SIZE];
    struct domain_changes *all;
    struct domain a, b;

    if (out_is_null(vm_before, "xml")) {
        printf("%s: %s%s\n", name, next != NULL ? "pending until the next cold start: " : "changed",
               next != NULL ? next : "");
        return;
    }
    (void)compare_definitions(get_text(vm_before, "xml"), vm_edit_definition(vm_after), &a, &b, &all);
    for (unsigned i = 0; i < all->n; i++) {
        bool waits = change_is_listed(next, all->v[i].text, why) ||
                     (summary_is_shortened(next) && definitions_differ_by(vm_after, all->v[i].text));

        printf("%s: %s%s", name, out_clean(all->v[i].text),
               waits          ? ": pending until the next cold start"
               : updated_live ? ": applied now"
                              : "");
        printf(*why ? " (%s)\n" : "%s\n", out_clean(why));
    }
    if (all->n == 0) {
        printf("%s: no changes\n", name);
    }
    domain_fini(&a);
    domain_fini(&b);
    free(all);
}

/* Prints the VM's `vm show` document for --json or --xml. Used when the change started no operation whose
 * result could be printed instead. */
static int print_vm_document(struct cli *c)
{
    struct json_object *document = json_object_new_object(), *vm;
    int rc = query_get(c, "vm show", client_args("vm", c->arg[0], NULL), &vm, "show the VM");

    put_json(document, "vm", vm);
    if (rc == 0) {
        (void)output_document(c, document, NULL);
    }
    json_object_put(document);
    return rc;
}

/* Waits for the operation that applies the changes to the running VM. */
static int wait_for_live_vm_update(struct cli *c, struct json_object *answer)
{
    struct json_object *adapted = out_get(answer, "adapted"), *extra = json_object_new_object();
    struct batch b;
    int rc;

    if (adapted != NULL) {
        put_json(extra, "adapted", json_object_get(adapted));
    }
    batch_init(&b, c, "update VM");
    batch_add(&b, c->arg[0], out_get(answer, "operation"));
    rc = batch_finish(&b, false, extra);
    batch_fini(&b);
    return rc;
}

/* Reports the result. `answer` is the daemon's reply to the command, and `vm_before` is the VM before the
 * change. */
static int report_edit_result(struct cli *c, struct json_object *vm_before, struct json_object *answer)
{
    struct json_object *adapted = out_get(answer, "adapted"), *vm;
    bool runs = !out_is_null(answer, "operation"), quiet = c->json || c->xml;
    int rc;

    for (size_t i = 0; i < out_length(adapted) && !quiet; i++) {
        printf("%s: %s\n", c->arg[0], out_clean(text_at(adapted, i)));
    }
    rc = runs ? wait_for_live_vm_update(c, answer) : quiet ? print_vm_document(c) : 0;
    if (!quiet && !(runs && c->no_wait) && fetch_vm_once_pending_xml_is_current(c, &vm) == 0) {
        print_definition_changes(c->arg[0], vm_before, vm, runs);
        json_object_put(vm);
    }
    return rc;
}

int vm_edit_request(struct cli *c, struct json_object *args)
{
    AUTO_JSON struct json_object *request = args, *vm = NULL, *answer = NULL;
    struct err err = ERR_INIT;
    int rc = fetch_vm_as_permitted(c, &vm);

    if (rc != 0) {
        return rc;
    }
    if (definition_check_and_send(c, c->command->name, json_object_get(request), &answer, &err) != 0) {
        return cli_fail_all(c, &err, answer, cli_format("cannot change VM '%.64s'", c->arg[0]).text);
    }
    return report_edit_result(c, vm, answer);
}

void vm_edit_print_plan(struct cli *c, struct json_object *plan)
{
    struct json_object *changes = out_get(plan, "planned");

    if (output_document(c, plan, NULL)) {
        return;
    }
    for (size_t i = 0; i < out_length(changes); i++) {
        printf("%s: %s\n", c->arg[0], out_clean(text_at(changes, i)));
    }
    printf("%s: dry run; nothing was changed\n", c->arg[0]);
}

/* ---- vm set ---- */

/* Whether this KEY or KEY=VALUE is stored in the domain XML, instead of the cluster's settings. */
static bool is_definition_setting(const char *text)
{
    static const char *const keys[] = {"memory", "cpus", "machine", "per_host_files"};
    size_t length = strcspn(text, "=");

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (strlen(keys[i]) == length && strncmp(text, keys[i], length) == 0) {
            return true;
        }
    }
    return false;
}

static bool changes_definition(const struct cli *c)
{
    for (unsigned i = 1; i < c->args; i++) {
        if (is_definition_setting(c->arg[i])) {
            return true;
        }
    }
    return false;
}

static void print_tags(struct cli *c)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct json_object *args = client_args("vm", c->arg[0], NULL);

    put_bool(args, "brief", true);
    if (query_get(c, "vm show", args, &vm, "show the VM's tags") == 0) {
        printf("%s: tags=%s\n", c->arg[0],
               out_is_null(vm, "tags") ? "none" : out_text(out_get(vm, "settings"), "tags"));
    }
}

static void print_cluster_settings(struct cli *c, struct json_object *pairs)
{
    const bool changes_tags = out_get(pairs, "add_tags") != NULL || out_get(pairs, "remove_tags") != NULL;

    JSON_EACH(pairs, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (!is_definition_setting(key) && !(changes_tags && g_str_has_suffix(key, "tags"))) {
            printf("%s: %s=%s\n", c->arg[0], key, out_text(pairs, key));
        }
    }
    if (changes_tags) {
        print_tags(c);
    }
}

static void advise_on_settings(const struct cli *c, struct json_object *pairs)
{
    AUTO_JSON struct json_object *request = json_object_new_object();

    put_json(request, "set", json_object_get(pairs));
    advice_print(c, "vm set", request);
}

static int run_change_vm_settings(struct cli *c)
{
    AUTO_JSON struct json_object *pairs = query_pairs(c, 1);
    struct json_object *args, *was = NULL, *answer = NULL;
    bool resized = changes_definition(c);
    const char *backup_to = get_text(pairs, "backup_to");
    bool backs_up = backup_to != NULL && backup_to[0] == '/';
    struct err err = ERR_INIT;
    char what[128];
    int rc = pairs == NULL ? RC_USAGE : resized ? fetch_vm_as_permitted(c, &was) : 0;

    if (rc != 0) {
        return rc;
    }
    args = client_args("vm", c->arg[0], NULL);
    if (c->yes && json_object_object_get_ex(pairs, "memory", NULL)) {
        put_bool(args, "confirm_memory", true);
    }
    put_json(args, "set", json_object_get(pairs));
    (void)snprintf(what, sizeof what, "change VM '%.64s'", c->arg[0]);
    if (resized && definition_check_request(c, "vm set", args, &err) != 0) {
        json_object_put(args);
        json_object_put(was);
        return cli_fail(c, &err, "cannot %s", what);
    }
    rc = query_get(c, "vm set", args, &answer, what);
    if (rc == 0 && !c->json && !c->xml) {
        print_cluster_settings(c, pairs);
    }
    if (rc == 0 && backs_up) {
        advise_on_settings(c, pairs);
        advice_print_backup_omissions(c, c->arg[0]);
    }
    if (rc == 0 && resized) {
        rc = report_edit_result(c, was, answer);
    } else if (rc == 0 && (c->json || c->xml)) {
        rc = print_vm_document(c);
    }
    json_object_put(was);
    json_object_put(answer);
    return rc;
}

/* Needs no VM, so that a playbook can be checked before it has created one. */
static int check_setting_values(struct cli *c, struct json_object *pairs)
{
    struct vm_settings settings = {0};
    struct err err = ERR_INIT;

    JSON_EACH(pairs, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (!is_definition_setting(key) &&
            vm_settings_set(&settings, FEATURE_LEVEL, key, out_text(pairs, key), &err) != 0) {
            return cli_fail(c, &err, "cannot change VM '%.64s'", c->arg[0]);
        }
    }
    return 0;
}

static int check_vm_settings(struct cli *c)
{
    AUTO_JSON struct json_object *answer = NULL;
    AUTO_JSON struct json_object *pairs = query_pairs(c, 1);
    struct json_object *args;
    int rc;

    if (pairs == NULL || check_setting_values(c, pairs) != 0) {
        return RC_USAGE;
    }
    args = client_args("vm", c->arg[0], NULL);
    put_json(args, "set", json_object_get(pairs));
    rc = query_get(c, "vm set plan", args, &answer, cli_format("change VM '%.64s'", c->arg[0]).text);
    if (rc != 0) {
        return rc;
    }
    advise_on_settings(c, pairs);
    if (c->json || c->xml) {
        return print_vm_document(c);
    }
    printf("%s: dry run; the values are valid, and nothing was changed\n", c->arg[0]);
    return 0;
}

static int run_vm_set(struct cli *c)
{
    unsigned vms = 0;
    int rc;

    while (vms < c->args && strchr(c->arg[vms], '=') == NULL) {
        vms++;
    }
    if (vms == c->args) {
        return cli_refuse(c, RC_USAGE, "use the form KEY=VALUE", "'%.100s' is not a KEY=VALUE pair",
                          c->arg[vms - 1]);
    }
    rc = names_check_vms_exist(c, 0, vms, "change VM");
    if (rc != 0) {
        return rc;
    }
    return tags_run_for_each(c, 0, vms, NULL,
                             cli_flag(c, "dry-run") ? check_vm_settings : run_change_vm_settings);
}

/* ---- vm edit ---- */

/* Asks for confirmation if the new definition gives a disk another image file, because an outdated or
 * wrong image lacks the guest's latest writes (S7). */
static int confirm_disk_image_replacement(struct cli *c, const char *old_xml, const char *new_xml)
{
    struct domain_changes *all;
    struct domain a, b;
    int rc = compare_definitions(old_xml, new_xml, &a, &b, &all) && all->n > 0
                 ? images_rewrite_paths_to_volumes(c, &b)
                 : 0;

    for (unsigned i = 0; i < all->n && rc == 0; i++) {
        const struct domain_change *v = &all->v[i];

        if (v->part == CHANGE_DISK && v->was != NULL && v->is != NULL &&
            !domain_has_device(&a, v->is, true)) {
            rc = cli_confirm(c,
                             "VM '%s': %s. This replaces the disk's image, so the guest sees only the data "
                             "in the new image.",
                             c->arg[0], v->text);
        }
    }
    domain_fini(&a);
    domain_fini(&b);
    free(all);
    return rc;
}

static int refuse_new_unsafe_disks(struct cli *c, const char *old_xml, const char *new_xml)
{
    CLEANUP(domain_fini) struct domain a = {.tree = NULL};
    CLEANUP(domain_fini) struct domain b = {.tree = NULL};
    struct errs all = {.n = 0};

    if (domain_load(old_xml, strlen(old_xml), "the definition", &a, NULL) != 0 ||
        domain_load(new_xml, strlen(new_xml), "the definition", &b, NULL) != 0) {
        return 0;
    }
    (void)qemu_disks_refuse_new_writable(&b, &a, &all);
    reservations_refuse_on_multipath("", &b, &a, &all);
    return all.n > 0 ? cli_fail_errs(c, &all, "cannot change VM '%.64s'", c->arg[0]) : 0;
}

static bool changes_memory_size(const char *old_xml, const char *new_xml)
{
    CLEANUP(domain_fini) struct domain a = {.tree = NULL};
    CLEANUP(domain_fini) struct domain b = {.tree = NULL};

    return domain_load(old_xml, strlen(old_xml), "the definition", &a, NULL) == 0 &&
           domain_load(new_xml, strlen(new_xml), "the definition", &b, NULL) == 0 &&
           domain_get_memory_and_vcpus(&a).current_mib != domain_get_memory_and_vcpus(&b).current_mib;
}

/* Sends the new definition. Sets *accepted if the cluster accepted it, even if updating the running VM then
 * fails. */
static int send_edited_definition(struct cli *c, struct json_object *vm, const char *xml, size_t len,
                                  bool *accepted)
{
    const char *was = vm_edit_definition(vm);
    struct json_object *args, *answer = NULL;
    struct err err = ERR_INIT;
    char hash[33], what[128];
    int rc = refuse_new_unsafe_disks(c, was, xml);

    *accepted = false;
    rc = rc != 0 ? rc : confirm_disk_image_replacement(c, was, xml);
    if (rc != 0) {
        return rc;
    }
    hash_hex(hash_bytes((struct hash){0, 0}, was, strlen(was)), hash);
    args = client_args("vm", c->arg[0], "was", hash, NULL);
    if (c->yes &&
        changes_memory_size(was, xml)) { /* --yes for another change must not confirm an earlier typo */
        put_bool(args, "confirm_memory", true);
    }
    put_json(args, "xml", json_object_new_string_len(xml, (int)len));
    rc = definition_check_and_send(c, "vm edit", args, &answer, &err);
    *accepted = rc == 0;
    if (rc != 0) {
        (void)snprintf(what, sizeof what, "cannot change VM '%.64s'", c->arg[0]);
        rc = cli_fail_all(c, &err, answer, what);
    } else {
        rc = report_edit_result(c, vm, answer);
    }
    json_object_put(answer);
    return rc;
}

static int print_planned_changes(struct cli *c, struct json_object *vm, const char *xml)
{
    AUTO_JSON struct json_object *document = json_object_new_object();
    struct json_object *list = json_object_new_array();
    struct domain_changes *all;
    struct domain a, b;

    (void)compare_definitions(vm_edit_definition(vm), xml, &a, &b, &all);
    for (unsigned i = 0; i < all->n; i++) {
        append_text(list, all->v[i].text);
    }
    put_json(document, "planned", list);
    vm_edit_print_plan(c, document);
    domain_fini(&a);
    domain_fini(&b);
    free(all);
    return 0;
}

int vm_edit_apply(struct cli *c, struct json_object *vm, const char *xml)
{
    bool accepted;

    return cli_flag(c, "dry-run") ? print_planned_changes(c, vm, xml)
                                  : send_edited_definition(c, vm, xml, strlen(xml), &accepted);
}

static int report_definition_unchanged(struct cli *c, struct json_object *vm)
{
    if (!output_document(c, vm, "vm")) {
        printf("%s: nothing was changed\n", c->arg[0]);
    }
    return 0;
}

/* Makes the file's XML the VM's definition. Sets *accepted if the file was accepted or has no changes. */
static int apply_definition_from_file(struct cli *c, struct json_object *vm, const char *path, bool *accepted)
{
    size_t len;
    char *xml = read_xml(c, path, ADMIT_XML_MAX, "a domain XML", &len);
    int rc = RC_BAD_INPUT;

    *accepted = xml != NULL && strcmp(xml, vm_edit_definition(vm)) == 0;
    if (*accepted) {
        rc = report_definition_unchanged(c, vm);
    } else if (xml != NULL) {
        rc = send_edited_definition(c, vm, xml, len, accepted);
    }
    free(xml);
    return rc;
}

/* Asks whether to edit the refused XML again. Returns false without asking if someone else changed the
 * definition meanwhile. */
static bool ask_to_edit_again(struct cli *c, struct json_object *vm)
{
    struct json_object *now = NULL;
    char answer[16];
    bool same;

    if (c->json || c->xml || !isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return false;
    }
    same = vm_edit_fetch(c, &now) == 0 && strcmp(vm_edit_definition(now), vm_edit_definition(vm)) == 0;
    json_object_put(now);
    if (same) {
        (void)fprintf(stderr, "Edit the XML again? [Y/n] ");
    }
    return same && fgets(answer, sizeof answer, stdin) != NULL && answer[0] != 'n' && answer[0] != 'N';
}

static int edit_definition_in_editor(struct cli *c, struct json_object *vm)
{
    struct draft d;
    bool taken = false;
    int rc = draft_init(&d, c, c->arg[0], vm_edit_definition(vm));

    if (rc != 0) {
        return rc;
    }
    do {
        rc = draft_open_in_editor(&d, c);
        if (rc != 0) {
            return rc;
        }
        rc = apply_definition_from_file(c, vm, d.path, &taken);
    } while (!taken && ask_to_edit_again(c, vm));
    if (taken) {
        draft_remove(&d);
    } else {
        cli_note(c, "your draft is saved in '%s'; to apply it: clusterctl vm edit %s --file %s", d.path,
                 c->arg[0], d.path);
    }
    return rc;
}

static void print_discarded_changes(const char *name, const char *discarded_xml, const char *kept_xml)
{
    struct domain_changes *all;
    struct domain kept, discarded;

    (void)compare_definitions(kept_xml, discarded_xml, &kept, &discarded, &all);
    for (unsigned i = 0; i < all->n; i++) {
        printf("%s: %s: discarded\n", name, out_clean(all->v[i].text));
    }
    for (size_t i = 0; i < discarded.n_disks; i++) {
        const struct domain_disk *disk = &discarded.disks[i];

        if (disk->below == 0 && disk->writable && !domain_has_device(&kept, disk->node, true)) {
            printf("%s: image '%s' was kept\n", name, out_clean(disk->source));
        }
    }
    if (all->n == 0) {
        printf("%s: no changes are pending\n", name);
    }
    domain_fini(&kept);
    domain_fini(&discarded);
    free(all);
}

static int discard_pending_changes(struct cli *c, struct json_object *vm_before)
{
    AUTO_JSON struct json_object *answer = NULL, *vm = NULL;
    int rc;

    if (cli_flag(c, "file")) {
        return cli_refuse(c, RC_USAGE, NULL, "--discard and --file cannot be used together");
    }
    if (definition_check_discard(c, c->arg[0]) != 0) {
        return RC_REFUSED;
    }
    rc = query_get(c, "vm discard", client_args("vm", c->arg[0], NULL), &answer,
                   cli_format("discard the changes to VM '%.64s'", c->arg[0]).text);
    if (rc != 0) {
        return rc;
    }
    if (c->json || c->xml) {
        return print_vm_document(c);
    }
    rc = vm_edit_fetch(c, &vm);
    if (rc == 0) {
        print_discarded_changes(c->arg[0], vm_edit_definition(vm_before), vm_edit_definition(vm));
    }
    return rc;
}

static int run_vm_edit(struct cli *c)
{
    AUTO_JSON struct json_object *vm = NULL;
    bool taken;
    int rc = vm_edit_fetch(c, &vm);

    if (rc == 0 && cli_flag(c, "discard")) {
        return discard_pending_changes(c, vm);
    }
    if (rc == 0) {
        rc = cli_flag(c, "file") ? apply_definition_from_file(c, vm, cli_value(c, "file"), &taken)
                                 : edit_definition_in_editor(c, vm);
    }
    return rc;
}

const struct cli_handler cmd_vm_editing[] = {
    {"vm edit", run_vm_edit},
    {"vm set", run_vm_set},
    {NULL, NULL},
};
