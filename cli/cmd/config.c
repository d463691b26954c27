/* config.c - the whole configuration as one XML document. */
#include "common/clock.h"
#include "cli.h"
#include "request/advice.h"
#include "request/client.h"
#include "config/diff.h"
#include "config/model.h"
#include "config/secrets.h"
#include "vm/disk_images.h"
#include "vm/reservations.h"
#include "domain/qemu_disks.h"
#include "import/import.h"
#include "output/output.h"
#include "replica/devices.h"
#include "request/outcome.h"
#include "request/query.h"
#include "validate/listing.h"
#include "request/wait.h"
#include "write_file.h"
#include "request/definition_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define WITNESS_WAIT_MS 30000
#define UPDATE_WAIT_MS  60000
#define POLL_MS         50

/* ---- export ---- */

/* A copy of nothing would take the place of the last good one; one of an old state says so. */
static int check_state(struct cli *c, struct json_object *quorum)
{
    if (out_int(quorum, "index") == 0) {
        return cli_refuse(
            c, RC_REFUSED, "run the command on a node that has joined the cluster",
            "cannot export the configuration: this node has not received the cluster state yet");
    }
    if (!out_bool(quorum, "quorate")) {
        cli_warn(c,
                 "warning: this node has no quorum, so it exports the configuration as of %s, which may be "
                 "out of date",
                 out_when(out_text(quorum, "time")));
    }
    return 0;
}

/* Passwords of fence devices are in it. */
static void advise_mode(const struct cli *c)
{
    struct stat st;

    if (!cli_flag(c, "no-secrets") && fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode) &&
        (st.st_mode & 077) != 0) {
        cli_note(c, "hint: other users can read the output file, which may contain passwords; run chmod 600 "
                    "on it, or use --output FILE, which creates a private file");
    }
}

/* The model as its document: to --output, or to standard output. */
static int print_model(struct cli *c, struct json_object *model, const char *cluster)
{
    char *text = config_to_xml(model, cluster);
    int rc = 0;

    if (cli_value(c, "output") != NULL) {
        rc = write_private_file(c, cli_value(c, "output"), text, strlen(text));
    } else {
        (void)fputs(text, stdout);
        advise_mode(c);
    }
    free(text);
    return rc;
}

static int run_export(struct cli *c)
{
    AUTO_JSON struct json_object *status = NULL, *model = NULL;
    int rc = query_get(c, "quorum", NULL, &status, "export the configuration");

    rc = rc != 0 ? rc : check_state(c, status);
    if (rc == 0) {
        rc = config_from_cluster(c, NULL, &model);
    }
    if (rc == 0 && cli_flag(c, "no-secrets")) {
        config_mask_secrets(model);
    }
    if (rc == 0 && c->json && cli_value(c, "output") == NULL) {
        json_object_object_del(model, "earlier_defaults");
        printf("%s\n",
               json_object_to_json_string_ext(model, JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_SPACED |
                                                         JSON_C_TO_STRING_NOSLASHESCAPE));
    } else if (rc == 0) {
        rc = print_model(c, model, out_text(status, "name"));
    }
    return rc;
}

/* ---- import ---- */

/* "web1, web2 and 40 more: WHAT", and what to do. */
static void print_remark(struct json_object *remark)
{
    struct json_object *names = out_get(remark, "names");
    struct listing list = LISTING_INIT;

    for (size_t i = 0; i < out_length(names); i++) {
        listing_add(&list, "%s", out_clean(text_at(names, i)));
    }
    (void)fprintf(stderr, "  %s: %s\n", listing_text(&list), out_text(remark, "text"));
    if (!out_is_null(remark, "remedy")) {
        (void)fprintf(stderr, "    %s\n", out_text(remark, "remedy"));
    }
}

/* What they mean stands above them; standard output has the document. */
static void print_remarks(struct json_object *remarks)
{
    static const char *const heads[][2] = {
        {"to do", "to do before you apply the configuration:"},
        {"left out", "not imported:"},
        {"differs", "imported, but behaves differently than in Pacemaker:"}};

    for (size_t kind = 0; kind < sizeof heads / sizeof *heads; kind++) {
        bool begun = false;

        for (size_t i = 0; i < out_length(remarks); i++) {
            struct json_object *o = json_object_array_get_idx(remarks, i);

            if (strcmp(out_text(o, "kind"), heads[kind][0]) == 0) {
                (void)(begun || fprintf(stderr, "%s\n", heads[kind][1]) > 0);
                print_remark(o);
                begun = true;
            }
        }
    }
}

static int run_import(struct cli *c)
{
    AUTO_JSON struct json_object *model = NULL, *remarks = NULL;
    struct json_object *document;
    char name[64], *text;
    int rc = import_pacemaker_config(c, c->arg[1], cli_value(c, "root"), &model, &remarks, name);

    if (rc == 0 && (c->json || c->xml)) {
        text = config_to_xml(model, name);
        document = client_args("configuration", text, NULL);
        put_json(document, "remarks", json_object_get(remarks));
        (void)output_document(c, document, NULL);
        json_object_put(document);
        free(text);
    } else if (rc == 0) {
        rc = print_model(c, model, name);
        (void)fflush(stdout);
        print_remarks(remarks);
    }
    return rc;
}

static void print_count(struct json_object *members, const char *noun, const char *after)
{
    int n = json_object_object_length(members);

    printf("%d %s%s%s", n, noun, n == 1 ? "" : "s", after);
}

/* Prints all that is wrong with the file and needs no cluster to find. */
static int check_alone(struct cli *c, struct config_file *f)
{
    if (f->model != NULL) {
        config_try_alone(f);
    }
    return config_print_faults(c, f);
}

static void print_warnings(const struct cli *c, const struct config_file *f)
{
    for (size_t i = 0; i < out_length(f->warnings); i++) {
        cli_warn(c, "warning: %s", out_clean(text_at(f->warnings, i)));
    }
}

static int run_check(struct cli *c)
{
    CLEANUP(config_file_fini) struct config_file f;
    struct json_object *model, *document;
    int rc = config_read(c, c->arg[0], cli_flag(c, "keep-unlisted"), &f);

    rc = rc != 0 ? rc : check_alone(c, &f);
    if (rc != 0) {
        return rc;
    }
    print_warnings(c, &f);
    model = f.model;
    document = client_args("valid", c->arg[0], NULL);
    if (!output_document(c, document, NULL)) {
        printf("%s: valid configuration: ", c->arg[0]);
        print_count(out_get(model, "volumes"), "volume", ", ");
        print_count(out_get(model, "fences"), "fence device", ", ");
        print_count(out_get(model, "vms"), "VM", ", ");
        print_count(out_get(model, "rules"), "rule", "\n");
    }
    json_object_put(document);
    return 0;
}

/* ---- diff ---- */

#define DEFINITION_CHECKS_MS 5000

static bool adds_vm(const struct change *x)
{
    return x->command != NULL && strcmp(x->command, "vm add") == 0;
}

/* D10 */
static void check_images(struct cli *c, struct changes *d)
{
    AUTO_JSON struct json_object *adds = json_object_new_array();
    bool *harmless = calloc(d->n + 1, sizeof *harmless);

    if (harmless == NULL) {
        abort();
    }
    for (unsigned i = 0; i < d->n; i++) {
        if (adds_vm(&d->v[i])) {
            append_json(adds, json_object_get(d->v[i].args));
        }
    }
    images_bulk_check_for_staleness(c, adds, harmless);
    for (unsigned i = 0, k = 0; i < d->n; i++) {
        if (adds_vm(&d->v[i]) && !harmless[k++]) {
            d->v[i].warnings = images_collect_staleness_warnings(c, d->v[i].args);
        }
    }
    free(harmless);
}

/* LEGACY: only warns, because an export of 0.1.0 may have such a VM, and must still apply. */
static void check_reservations(struct change *x, struct json_object *now)
{
    CLEANUP(domain_fini) struct domain wanted = {.tree = NULL};
    CLEANUP(domain_fini) struct domain previous = {.tree = NULL};
    const char *xml = get_text(x->args, "xml"), *old = get_text(out_get(out_get(now, "vms"), x->name), "xml");
    struct errs all = {.n = 0};
    bool existed;

    if (xml == NULL || strstr(xml, "reservations") == NULL ||
        domain_load(xml, strlen(xml), "the definition", &wanted, NULL) != 0) {
        return;
    }
    existed = old != NULL && domain_load(old, strlen(old), "the definition", &previous, NULL) == 0;
    reservations_refuse_on_multipath("", &wanted, existed ? &previous : NULL, &all);
    for (unsigned i = 0; i < all.n; i++) {
        x->warnings = x->warnings != NULL ? x->warnings : json_object_new_array();
        append_text(x->warnings, cli_format("%.300s; %.200s", all.v[i].msg, all.v[i].hint).text);
    }
}

/* Only warns, for the same reason. Each check runs a program, so a large import is checked only in part. */
static void check_definitions(struct cli *c, const struct changes *d)
{
    const int64_t until = monotonic_ms() + DEFINITION_CHECKS_MS;
    unsigned unchecked = 0;

    for (unsigned i = 0; i < d->n; i++) {
        struct err err = ERR_INIT;

        if (!adds_vm(&d->v[i])) {
            continue;
        }
        if (monotonic_ms() > until) {
            unchecked++;
        } else if (definition_check_request(c, "vm add", d->v[i].args, &err) != 0) {
            cli_warn(c, "warning: VM '%s' cannot start: %s", d->v[i].name, err.msg);
        }
    }
    if (unchecked > 0) {
        cli_note(c, "note: to save time, libvirt was not asked to check %u of the new VMs", unchecked);
    }
}

static void refuse_change(struct change *x, const struct err *err)
{
    (void)snprintf(x->refusal, sizeof x->refusal, "%.511s", err->msg);
    (void)snprintf(x->hint, sizeof x->hint, "%.511s", err->hint);
}

static int refuse_new_qemu_disks(const char *old_xml, const char *new_xml, struct err *err)
{
    CLEANUP(domain_fini) struct domain stored = {.tree = NULL};
    CLEANUP(domain_fini) struct domain edited = {.tree = NULL};
    struct errs all = {.n = 0};

    if (domain_load(old_xml, strlen(old_xml), "the definition", &stored, NULL) != 0 ||
        domain_load(new_xml, strlen(new_xml), "the definition", &edited, NULL) != 0 ||
        qemu_disks_refuse_new_writable(&edited, &stored, &all) == 0) {
        return 0;
    }
    *err = all.v[0];
    return err->rc;
}

/* The checks of `vm edit` that clusterd does not make itself. */
static void check_edit(struct cli *c, struct change *x, struct json_object *now)
{
    const char *stored = get_text(out_get(out_get(now, "vms"), x->name), "xml");
    AUTO_JSON struct json_object *as_added = client_args("xml", get_text(x->args, "xml"), NULL);
    struct err err = ERR_INIT;

    if (x->replaces_image) { /* D10 */
        x->warnings = images_collect_staleness_warnings(c, as_added);
    }
    if (x->refusal[0] == '\0' && (refuse_new_qemu_disks(stored, get_text(x->args, "xml"), &err) != 0 ||
                                  definition_check_request(c, x->command, x->args, &err) != 0)) {
        refuse_change(x, &err);
    }
}

/* Refuses what `site remove` and `site accept` refuse, because it would leave replicas on devices behind. */
static void check_site_change(struct cli *c, struct change *x)
{
    AUTO_JSON struct json_object *list = NULL;
    struct err err = ERR_INIT;

    if (strcmp(x->object, "site") != 0 || x->refusal[0] != '\0' ||
        client_call(c, "site list", NULL, &list, NULL) != 0) {
        return;
    }
    for (size_t i = 0; i < out_length(out_get(list, "sites")); i++) {
        struct json_object *site = json_object_array_get_idx(out_get(list, "sites"), i);

        if (strcmp(out_text(site, "name"), x->name) == 0 &&
            (x->sign == '-' || replica_devices_site_volumes_change(site, x->args)) &&
            replica_devices_check_site_has_none(site, &err) != 0) {
            refuse_change(x, &err);
        }
    }
}

/* Tokens are not part of the document, but they go with their role. */
static void note_revoked_tokens(struct cli *c, struct change *x)
{
    AUTO_JSON struct json_object *list = NULL, *names = json_object_new_array();

    if (x->sign != '-' || strcmp(x->object, "role") != 0 ||
        client_call(c, "token list", NULL, &list, NULL) != 0) {
        return;
    }
    for (size_t i = 0; i < out_length(out_get(list, "tokens")); i++) {
        struct json_object *token = json_object_array_get_idx(out_get(list, "tokens"), i);

        if (strcmp(out_text(token, "role"), x->name) == 0) {
            append_text(names, out_text(token, "name"));
        }
    }
    if (out_length(names) > 0) {
        (void)snprintf(x->text, sizeof x->text, "revokes its tokens: %.300s", out_join(names));
    }
}

/* 0 and the difference (diff_fini), or a code with the error printed. apply: it is to be made. */
static int make_diff(struct cli *c, struct changes *d, bool apply)
{
    AUTO_JSON struct json_object *states = json_object_new_object(), *now = NULL;
    CLEANUP(config_file_fini) struct config_file f;
    int rc = config_read(c, c->arg[0], cli_flag(c, "keep-unlisted"), &f);

    memset(d, 0, sizeof *d);
    if (rc == 0 && config_faults_need_cluster(&f)) {
        rc = config_from_cluster(c, states, &now);
    }
    if (now != NULL) {
        config_restore_secrets(&f, now);
        config_excuse_existing(&f, now);
    }
    if (now != NULL && f.unlisted != NULL) {
        config_check_unlisted(&f, now);
    }
    if (rc == 0 && out_length(f.faults) > 0) {
        rc = check_alone(c, &f);
    }
    if (rc == 0 && apply) {
        rc = import_check_pacemaker_released_vms(c, f.model);
    }
    if (rc == 0) {
        print_warnings(c, &f);
        config_complete_import(f.model, now);
        if (f.unlisted != NULL) {
            config_keep_unlisted(f.model, now);
        }
        diff_make(d, now, f.model, states);
        if (cli_flag(c, "force")) {
            diff_allow_vlan_guests(d);
        }
        rc = d->n > 0 ? config_try(c, now, d) : 0;
    }
    check_images(c, d);
    check_definitions(c, d);
    for (unsigned i = 0; i < d->n; i++) {
        if (diff_edits_vm(&d->v[i])) {
            check_edit(c, &d->v[i], now);
        }
        if (adds_vm(&d->v[i]) || diff_edits_vm(&d->v[i])) {
            check_reservations(&d->v[i], now);
        }
        check_site_change(c, &d->v[i]);
        note_revoked_tokens(c, &d->v[i]);
    }
    return rc;
}

static const char *sign_word(char sign)
{
    return sign == '+' ? "add" : sign == '-' ? "remove" : sign == '~' ? "change" : "run";
}

static void print_change(const struct change *x)
{
    printf("%s%c%s %s %s%s%s%s\n", sign_word(x->sign)[0] == 'r' && x->sign == '-' ? colour(COLOUR_RED) : "",
           x->sign, x->sign == '-' ? colour(COLOUR_NONE) : "", x->object, x->name, x->text[0] ? ": " : "",
           x->text, x->lowers_protection ? " (can lower protection)" : "");
    for (size_t i = 0; i < out_length(x->adapted); i++) {
        printf("    %s\n", out_clean(text_at(x->adapted, i)));
    }
    for (size_t i = 0; i < out_length(x->warnings); i++) {
        printf("    warning: %s\n", text_at(x->warnings, i));
    }
    if (x->refusal[0] != '\0') {
        printf("    cannot be applied: %s\n", out_clean(x->refusal));
    }
    if (x->hint[0] != '\0') {
        printf("    hint: %s\n", out_clean(x->hint));
    }
}

static struct json_object *changes_document(const struct changes *d)
{
    struct json_object *document = json_object_new_object(), *list = json_object_new_array();

    for (unsigned i = 0; i < d->n; i++) {
        struct json_object *o =
            client_args("change", sign_word(d->v[i].sign), "object", d->v[i].object, "name", d->v[i].name,
                        "text", d->v[i].text, "refused", d->v[i].refusal[0] ? d->v[i].refusal : NULL, NULL);

        if (d->v[i].lowers_protection) {
            put_bool(o, "lowers_protection", true);
        }
        if (d->v[i].adapted != NULL) {
            put_json(o, "adapted", json_object_get(d->v[i].adapted));
        }
        if (out_length(d->v[i].warnings) > 0) {
            put_json(o, "warnings", json_object_get(d->v[i].warnings));
        }
        append_json(list, o);
    }
    put_json(document, "changes", list);
    return document;
}

static void print_diff(const struct cli *c, const struct changes *d)
{
    AUTO_JSON struct json_object *document = changes_document(d);

    if (!output_document(c, document, NULL)) {
        for (unsigned i = 0; i < d->n; i++) {
            print_change(&d->v[i]);
        }
        if (d->n == 0) {
            printf("no differences\n");
        }
    }
}

static int run_diff(struct cli *c)
{
    struct changes d;
    int rc = make_diff(c, &d, false);

    if (rc == 0) {
        print_diff(c, &d);
        rc = d.n > 0 && cli_flag(c, "exit-code") ? RC_CONFIG_DIFFERS : 0;
    }
    diff_fini(&d);
    return rc;
}

/* ---- apply ---- */

/* Before the first change: nothing in it is known to be impossible. */
static int check_possible(struct cli *c, const struct changes *d)
{
    AUTO_JSON struct json_object *causes = json_object_new_array();
    const struct change *last = NULL;
    struct err err = ERR_INIT;

    for (unsigned i = 0; i < d->n; i++) {
        const struct change *x = &d->v[i];

        if (x->refusal[0] != '\0') {
            (void)err_set(&err, RC_REFUSED, "cannot %s %s: %s", x->replaced ? "change" : sign_word(x->sign),
                          diff_subject(x).text, x->refusal);
            config_add_cause(causes, RC_REFUSED, err.msg, x->hint);
            last = x;
        }
    }
    if (out_length(causes) > 1) {
        return cli_fail_all(c, &err, causes,
                            cli_format("nothing was changed: '%.400s' cannot be applied", c->arg[0]).text);
    }
    return last == NULL
               ? 0
               : cli_refuse(c, RC_REFUSED,
                            cli_format("nothing was changed%s%s", last->hint[0] ? "; " : "", last->hint).text,
                            "%s", err.msg);
}

/* Appends what is removed of that kind (NULL: of any), for good or only to be added again. */
static void add_removals(struct json_object *list, const struct changes *d, const char *object, bool replaced)
{
    for (unsigned i = 0; i < d->n; i++) {
        const struct change *x = &d->v[i];
        const char *name = strcmp(x->object, "rule") == 0 ? x->text : x->name; /* a rule's is a number */

        if (x->sign == '-' && x->replaced == replaced && (object == NULL || strcmp(x->object, object) == 0)) {
            append_text(list,
                        cli_format("%s %s%s", x->object, name, replaced ? " (and adds it again)" : "").text);
        }
    }
}

/* What is lost for good stands first, and of that what hurts most. */
static void list_removals(struct json_object *list, const struct changes *d)
{
    static const char *const objects[] = {"VM",   "replica", "fence device", "witness", "volume", "alert",
                                          "site", "rule",    "role",         "VLAN",    "network"};

    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++) {
        add_removals(list, d, objects[i], false);
    }
    add_removals(list, d, NULL, true);
}

/* One question for both, because without a terminal only the first question is shown. */
static int confirm_losses(struct cli *c, const struct changes *d)
{
    AUTO_JSON struct json_object *removed = json_object_new_array(), *lowered = json_object_new_array();

    list_removals(removed, d);
    for (unsigned i = 0; i < d->n; i++) {
        const struct change *x = &d->v[i];

        if (x->lowers_protection) {
            append_text(lowered, cli_format("%s %s (%s)", x->object, x->name, x->text).text);
        }
    }
    if (out_length(lowered) == 0) {
        return out_length(removed) > 0 ? cli_confirm(c, "This removes %s.", out_join(removed)) : 0;
    }
    if (out_length(removed) == 0) {
        return cli_confirm(c, "This can lower protection: %s.", out_join(lowered));
    }
    return cli_confirm(c, "This removes %s. It can also lower protection: %s.", out_join(removed),
                       out_join(lowered));
}

/* Before the first change, and before the removals: without a terminal only the first question is shown. */
static int confirm_images(struct cli *c, const struct changes *d)
{
    int rc = 0;

    for (unsigned i = 0; i < d->n && rc == 0 && !c->yes; i++) { /* with --yes each change prints them */
        rc = images_confirm_stale_disk_use(c, d->v[i].name, d->v[i].warnings);
    }
    return rc;
}

/* Until the removal of a witness is complete, the cluster takes no other one and keeps its volume. */
static void await_witness_removal(struct cli *c)
{
    for (int64_t end = monotonic_ms() + WITNESS_WAIT_MS; monotonic_ms() < end; client_pause(c, POLL_MS)) {
        AUTO_JSON struct json_object *quorum = NULL;
        struct err err = ERR_INIT;

        if (client_call(c, "quorum", NULL, &quorum, &err) != 0 || out_is_null(quorum, "witness")) {
            return;
        }
    }
}

/* A running VM takes no other command until its edit is applied. Says what remains for its next start. */
static void await_vm_update(const struct batch *b, const char *name)
{
    for (int64_t end = monotonic_ms() + UPDATE_WAIT_MS; monotonic_ms() < end; client_pause(b->c, POLL_MS)) {
        AUTO_JSON struct json_object *vm = NULL;
        struct err err = ERR_INIT;

        if (client_call(b->c, "vm show", client_args("vm", name, NULL), &vm, &err) != 0) {
            return;
        }
        if (!out_is_null(vm, "operation")) {
            continue;
        }
        if (!b->quiet && !out_is_null(vm, "next")) {
            printf("    pending until the next cold start: %s\n", out_text(vm, "next"));
        }
        return;
    }
}

/* How many changes from this one on can be sent together. */
static unsigned group_size(const struct changes *d, unsigned at)
{
    const struct change *x = &d->v[at];
    unsigned n = 1;

    while (d->n >= BATCH_GROUPS_FROM && x->any_order && n < BATCH_GROUP_MAX && at + n < d->n &&
           x[n].any_order && strcmp(x[n].command, x->command) == 0) {
        n++;
    }
    return n;
}

/* Sends some of the n changes, and returns how many. Adds those that succeeded to *applied. */
static unsigned apply_group(struct batch *b, struct change *x, unsigned n, unsigned *applied)
{
    struct batch_request r[BATCH_GROUP_MAX];

    for (unsigned i = 0; i < n; i++) {
        r[i] = (struct batch_request){.command = x[i].command, .args = x[i].args};
        (void)snprintf(r[i].name, sizeof r[i].name, "%s %s %s", sign_word(x[i].sign), x[i].object, x[i].name);
    }
    n = batch_send_group(b, r, n);
    for (unsigned i = 0; i < n; i++) {
        if (r[i].rc == 0 &&
            r[i].adapted != NULL) { /* only the cluster knows machine types and host features */
            json_object_put(x[i].adapted);
            x[i].adapted = STEAL(r[i].adapted);
        }
        json_object_put(r[i].adapted);
        if (r[i].rc == 0 && !b->quiet) {
            print_change(&x[i]);
            advice_print(b->c, x[i].command, x[i].args);
        }
        *applied += r[i].rc == 0;
    }
    return n;
}

static int apply(struct cli *c, struct changes *d)
{
    struct batch b;
    unsigned sent = 0, applied = 0;
    bool witness_goes = false;
    int rc;

    batch_init(&b, c, "apply");
    while (sent < d->n && applied == sent) {
        struct change *x = &d->v[sent];

        if (witness_goes && (strcmp(x->object, "witness") == 0 || strcmp(x->command, "volume remove") == 0)) {
            await_witness_removal(c);
            witness_goes = false;
        }
        witness_goes = witness_goes || strcmp(x->command, "quorum witness remove") == 0;
        sent += apply_group(&b, x, group_size(d, sent), &applied);
        if (applied == sent && diff_edits_vm(x)) {
            await_vm_update(&b, x->name);
        }
    }
    if (applied < sent) {
        cli_note(c, "%u of %u changes were applied; fix the error and apply the file again to continue",
                 applied, d->n);
    }
    rc = batch_finish(&b, true, changes_document(d));
    batch_fini(&b);
    return rc;
}

static int run_apply(struct cli *c)
{
    struct changes d;
    int rc = make_diff(c, &d, !cli_flag(c, "dry-run"));

    if (rc == 0 && (cli_flag(c, "dry-run") || d.n == 0)) {
        print_diff(c, &d);
    } else if (rc == 0) {
        rc = check_possible(c, &d);
        rc = rc != 0 ? rc : confirm_images(c, &d);
        rc = rc != 0 ? rc : confirm_losses(c, &d);
        rc = rc != 0 ? rc : apply(c, &d);
    }
    diff_fini(&d);
    return rc;
}

const struct cli_handler cmd_config[] = {
    {"config export", run_export}, {"config import", run_import}, {"config check", run_check},
    {"config diff", run_diff},     {"config apply", run_apply},   {NULL, NULL},
};
