#include "import_warm.h"

#include <fnmatch.h>
#include <glib.h>
#include <string.h>

#include "common/units.h"
#include "common/warm_import.h"
#include "host/ssh.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

#define SCHEME "ssh://"

/* An import that has begun. */
struct warm {
    struct json_object *record; /* owned; NULL if there is none */
    char volume[NAME_SIZE];
};

static void warm_fini(struct warm *w)
{
    json_object_put(w->record);
}

/* ---- the record ---- */

static int lock_import(struct vm_import *im, const char *directory, const char *name, struct warm *out)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = import_run_step(im, client_args("step", "warm-lock", "directory", directory, "name", name, NULL),
                             &result);

    out->record = json_object_get(get_json(result, "record"));
    return rc;
}

/* Locks the import of that name, if a volume has one. */
static int find_import(struct vm_import *im, const char *name, struct warm *out)
{
    AUTO_JSON struct json_object *answer = NULL;
    int rc = query_get(im->c, "volume list", NULL, &answer, "list the volumes");
    struct json_object *volumes = out_get(answer, "volumes");

    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *volume = json_object_array_get_idx(volumes, i);

        if (strcmp(out_text(volume, "type"), "directory") == 0 &&
            access(cli_format(WARM_IMPORT_RECORD, out_text(volume, "path"), name).text, F_OK) == 0) {
            (void)snprintf(out->volume, sizeof out->volume, "%s", out_text(volume, "name"));
            return lock_import(im, out_text(volume, "path"), name, out);
        }
    }
    return rc;
}

static int require_import(struct vm_import *im, const char *name, struct warm *out)
{
    int rc = find_import(im, name, out);

    if (rc == 0 && out->record == NULL) {
        return cli_refuse(im->c, RC_NOT_FOUND, "begin one: clusterctl vm import --from ssh://HOST/VM --warm",
                          "no volume of this node has a warm import of VM '%s'", name);
    }
    return rc;
}

/* Takes over `members`. */
static int store(struct vm_import *im, struct json_object *members)
{
    struct json_object *request = client_args("step", "warm-store", NULL);

    put_json(request, "set", members);
    return import_run_step(im, request, NULL);
}

static int remove_record(struct vm_import *im, bool with_disks)
{
    struct json_object *request = client_args("step", "warm-remove", NULL);

    put_bool(request, "disks", with_disks);
    return import_run_step(im, request, NULL);
}

/* Applies the options of the earlier commands that this one does not give. Returns all of them. */
static struct json_object *merge_options(struct cli *c, const struct warm *w)
{
    static const char *const kept[] = {"network", "memory",   "cpus",  "os",       "firmware",
                                       "bus",     "priority", "start", "boot-disk"};
    struct json_object *options = json_object_new_object();

    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        cli_set_default(c, kept[i], get_text(get_json(w->record, "options"), kept[i]));
        put_text(options, kept[i], cli_value(c, kept[i]));
    }
    return options;
}

static struct json_object *build_usage_query(const struct warm *w, struct json_object *place)
{
    struct json_object *disks = get_json(w->record, "disks"), *paths = json_object_new_array();
    struct json_object *query =
        client_args("uuid", get_text(w->record, "uuid"), "boot", get_text(place, "boot"), NULL);

    for (size_t i = 0; i < out_length(disks); i++) {
        append_text(paths, get_text(json_object_array_get_idx(disks, i), "path"));
    }
    put_json(query, "disks", paths);
    put_int(query, "node", out_int(place, "node"));
    put_int(query, "index", out_int(place, "index"));
    return query;
}

/* H1, D14: once a VM uses the disks, they and their source must be left alone, even if the record remains. */
static int is_in_cluster(struct vm_import *im, const struct warm *w, bool *out, struct err *err)
{
    AUTO_JSON struct json_object *place = NULL;
    AUTO_JSON struct json_object *usage = NULL;
    int rc = client_call(im->c, "disks target", client_args("volume", w->volume, NULL), &place, err);

    rc = rc != 0 ? rc : client_call(im->c, "disks pending", build_usage_query(w, place), &usage, err);
    *out = get_bool(usage, "used");
    if (rc == 0 && !*out && !get_bool(usage, "abandoned")) {
        rc = err_set(err, RC_BUSY, "this node cannot tell yet whether a VM uses the copy");
        err_hint(err, "repeat the command");
    }
    return rc;
}

static int refuse_finished_import(struct vm_import *im, const struct warm *w, const char *name)
{
    struct err err = ERR_INIT;
    bool is_finished = false;
    int rc = 0;

    if (w->record != NULL && is_in_cluster(im, w, &is_finished, &err) != 0) {
        return import_fail(im, &err);
    }
    if (!is_finished) {
        return 0;
    }
    if (!cli_flag(im->c, "dry-run")) {
        rc = remove_record(im, false);
    }
    return rc != 0 ? rc
                   : cli_refuse(im->c, RC_REFUSED, NULL, "the import of VM '%s' has already finished", name);
}

static void print_result(const struct vm_import *im, const char *name, const char *state, const char *text)
{
    AUTO_JSON struct json_object *result = client_args("vm", name, "state", state, NULL);

    if (!output_document(im->c, result, "warm_import")) {
        printf("%s: %s\n", name, text);
    }
}

/* ---- the ESXi host ---- */

/* Logs in, and returns a request for this step with the ssh command line, or NULL. */
static struct json_object *connect_for_step(const struct cli *c, const char *host, const char *step,
                                            struct err *err)
{
    struct json_object *request, *words;
    const char *argv[SSH_ARGS];
    unsigned count;

    ssh_login_as_user(c->worker, host, err);
    if (err->rc != 0) {
        return NULL;
    }
    count = ssh_build_base_argv(host, argv);
    request = client_args("step", step, NULL);
    words = json_object_new_array();
    for (unsigned i = 0; i < count; i++) {
        append_text(words, argv[i]);
    }
    append_text(words, "-oBatchMode=yes");
    append_text(words, "--");
    append_text(words, host);
    put_json(request, "ssh", words);
    return request;
}

/* Reads the VM of that name, or for NULL the one of the record. */
static int open_source(struct vm_import *im, const char *host, const char *vm)
{
    struct err err = ERR_INIT;
    struct json_object *request = connect_for_step(im->c, host, "warm-open", &err);

    if (request == NULL) {
        return import_fail(im, &err);
    }
    put_text(request, "vm", vm);
    return import_run_step(im, request, &im->foreign);
}

/* ---- copying ---- */

static struct json_object *describe_new_disks(struct vm_import *im)
{
    struct json_object *disks = json_object_new_array(), *foreign = get_json(im->foreign, "disks");

    for (size_t i = 0; i < out_length(foreign); i++) {
        struct spec_drive drive = im->devices.spec.drive[i];
        struct json_object *disk;

        (void)new_disks_describe(&im->disks, &drive);
        disk = client_args("path", drive.file, NULL);
        put_int(disk, "size", out_int(json_object_array_get_idx(foreign, i), "size"));
        put_json(disk, "layers", json_object_new_array());
        append_json(disks, disk);
    }
    return disks;
}

static int check_volume_type(struct vm_import *im)
{
    const char *name = out_text(im->disks.place, "volume");
    AUTO_JSON struct json_object *answer = NULL;
    int rc = query_get(im->c, "volume list", NULL, &answer, "list the volumes");

    if (rc != 0 ||
        strcmp(out_text(out_find(out_get(answer, "volumes"), "name", name), "type"), "directory") == 0) {
        return rc;
    }
    return cli_refuse(im->c, RC_REFUSED,
                      "choose a directory volume with --storage, and move the disks after the import",
                      "a warm import needs a directory volume, which volume '%s' is not", name);
}

/* Creates empty disks and the record. From then on, the record answers for the disks (D14). */
static int begin_import(struct vm_import *im, const char *host, const char *name, struct warm *w)
{
    int rc = lock_import(im, out_text(im->disks.place, "home"), name, w);
    struct json_object *record;

    if (rc == 0 && w->record != NULL) {
        return cli_refuse(im->c, RC_BUSY, "repeat the command", "another command has just begun this import");
    }
    import_keep_uuid(im);
    import_request_disks(im);
    rc = rc != 0 ? rc : new_disks_create(&im->disks);
    if (rc != 0) {
        return rc;
    }
    record =
        client_args("host", host, "vmx", get_text(im->foreign, "vmx"), "uuid", im->disks.uuid, "snapshot",
                    cli_format("clusterd-import-%.8s", out_text(im->disks.request, "id")).text, NULL);
    put_json(record, "disks", describe_new_disks(im));
    rc = store(im, record);
    return rc != 0 ? rc : new_disks_keep(&im->disks);
}

static int check_same_import(struct vm_import *im, const struct warm *w, const char *host, const char *name)
{
    const char *volume = cli_value(im->c, "storage");

    if (strcmp(out_text(w->record, "host"), host) != 0 ||
        strcmp(out_text(w->record, "vmx"), out_text(im->foreign, "vmx")) != 0) {
        return cli_refuse(im->c, RC_REFUSED, "choose another name with --name",
                          "VM '%s' is being imported from '%s' on %s", name, out_text(w->record, "vmx"),
                          out_text(w->record, "host"));
    }
    if (volume != NULL && strcmp(volume, w->volume) != 0) {
        return cli_refuse(im->c, RC_REFUSED, "omit --storage", "VM '%s' is being imported to volume '%s'",
                          name, w->volume);
    }
    return 0;
}

/* Returns NULL for the default volume. If that is on LVM or Ceph, returns its directory volume instead. */
static const char *choose_volume(struct cli *c, struct cli_text *name)
{
    AUTO_JSON struct json_object *place = NULL;

    if (cli_flag(c, "storage") ||
        client_call(c, "disks target", json_object_new_object(), &place, &(struct err)ERR_INIT) != 0 ||
        out_is_null(place, "storage")) {
        return cli_value(c, "storage");
    }
    *name = cli_format("%s", basename(out_text(place, "home")));
    return name->text;
}

/* Checks the name and the options, as the VM's creation will. Takes the earlier options from the record. */
static int plan_vm(struct vm_import *im, const struct warm *w, const char *name)
{
    struct cli_text volume;
    int rc = new_vm_begin(&im->disks, im->c, name,
                          w->record != NULL ? w->volume : choose_volume(im->c, &volume), NULL);

    json_object_put(merge_options(im->c, w));
    rc = rc != 0 ? rc : import_devices_choose(&im->devices, &im->disks, im->foreign);
    if (rc == 0) {
        import_devices_print(&im->devices, &im->disks, im->foreign);
    }
    return rc;
}

static int copy_changes(struct vm_import *im, const struct warm *w, const char *name)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *members = json_object_new_object();
    int rc;

    put_json(members, "options", merge_options(im->c, w));
    rc = store(im, members);
    cli_note(
        im->c,
        "%s: copying; after an interruption, repeat the command or run: clusterctl vm import --cancel %s",
        name, name);
    rc = rc != 0 ? rc : import_run_step(im, client_args("step", "warm-copy", NULL), &result);
    if (rc == 0) {
        print_result(
            im, name, "copied",
            cli_format("copied; the last pass took %s. To cut over: clusterctl vm import --finish %s",
                       duration_text(out_int(result, "last_pass_ms")).text, name)
                .text);
    }
    return rc;
}

int import_warm_copy(struct vm_import *im, const char *uri)
{
    const char *slash = g_str_has_prefix(uri, SCHEME) ? strchr(uri + strlen(SCHEME), '/') : NULL;
    CLEANUP(warm_fini) struct warm w = {0};
    struct cli_text host;
    char name[NAME_SIZE];
    int rc;

    if (slash == NULL || slash == uri + strlen(SCHEME) || slash[1] == '\0') {
        return cli_refuse(im->c, RC_USAGE, "use the form ssh://HOST/VM, with the VM's name in VMware",
                          "'%s' is not a valid value for --from", import_reader_display_name(uri).text);
    }
    host = cli_format("%.*s", (int)(slash - uri), uri); /* ssh accepts this form, with a user and a port */
    /* ssh would send it as part of the user name, which servers log. */
    if (fnmatch(SCHEME "*:*@*", host.text, 0) == 0) {
        return cli_refuse(im->c, RC_USAGE, "use the form ssh://USER@HOST/VM; ssh then asks for the password",
                          "the value of --from must not contain a password");
    }
    rc = open_source(im, host.text, slash + 1);
    rc = rc != 0 ? rc : import_choose_name(im, name);
    rc = rc != 0 ? rc : find_import(im, name, &w);
    rc = rc != 0 ? rc : refuse_finished_import(im, &w, name);
    rc = rc != 0 || w.record == NULL ? rc : check_same_import(im, &w, host.text, name);
    rc = rc != 0 ? rc : plan_vm(im, &w, name);
    rc = rc != 0 ? rc : check_volume_type(im);
    if (rc == 0 && cli_flag(im->c, "dry-run")) {
        print_result(im, name, "planned",
                     cli_format("would be copied to volume '%s'", out_text(im->disks.place, "volume")).text);
        return 0;
    }
    rc = rc != 0 || w.record != NULL ? rc : begin_import(im, host.text, name, &w);
    return rc != 0 ? rc : copy_changes(im, &w, name);
}

/* ---- the end ---- */

static int add_copied_vm(struct vm_import *im, const struct warm *w)
{
    struct json_object *disks = get_json(w->record, "disks");
    bool is_added = false;
    int rc;

    (void)snprintf(im->disks.uuid, sizeof im->disks.uuid, "%s", out_text(w->record, "uuid"));
    for (size_t i = 0; i < out_length(disks); i++) {
        im->devices.spec.drive[i].file = get_text(json_object_array_get_idx(disks, i), "path");
        im->devices.spec.drive[i].format = "qcow2";
    }
    rc = import_add_vm(im);
    if (rc == 0 || (is_in_cluster(im, w, &is_added, &(struct err)ERR_INIT) == 0 &&
                    is_added)) { /* perhaps only its start has failed */
        (void)remove_record(im, false);
    }
    return rc;
}

int import_warm_finish(struct vm_import *im, const char *name)
{
    CLEANUP(warm_fini) struct warm w = {0};
    AUTO_JSON struct json_object *result = NULL;
    int rc = require_import(im, name, &w);

    rc = rc != 0 ? rc : refuse_finished_import(im, &w, name);
    rc = rc != 0 ? rc : open_source(im, out_text(w.record, "host"), NULL);
    rc = rc != 0 ? rc : plan_vm(im, &w, name);
    if (rc == 0 && cli_flag(im->c, "dry-run")) {
        print_result(
            im, name, "planned",
            cli_format("would be shut down and unregistered on %s", out_text(w.record, "host")).text);
        return 0;
    }
    rc = rc != 0
             ? rc
             : cli_confirm(im->c, "This shuts VM '%s' down on %s, and removes it from that host's inventory.",
                           name, out_text(w.record, "host"));
    /* H1: this step succeeds only if the VM is off and unregistered there, and all its writes are here. */
    rc = rc != 0 ? rc : import_run_step(im, client_args("step", "warm-finish", NULL), &result);
    if (rc != 0) {
        return rc;
    }
    cli_note(im->c, "%s: off and unregistered on %s; delete its files there once the VM works", name,
             out_text(w.record, "host"));
    cli_set_default(im->c, "start", get_bool(result, "was_running") ? "" : NULL);
    return add_copied_vm(im, &w);
}

static int restore_source(struct vm_import *im, const struct warm *w, const char *name)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    struct json_object *request =
        connect_for_step(im->c, out_text(w->record, "host"), "warm-restore-source", &err);

    if (request != NULL && import_reader_call(&im->reader, im->c, request, &result, &err) == 0) {
        return 0;
    }
    if (cli_flag(im->c, "force")) {
        cli_warn(im->c, "%s: %s; delete the snapshots '%s' yourself", name, out_clean(err.msg),
                 out_text(w->record, "snapshot"));
        return 0;
    }
    err_hint(&err, "repeat the command, or add --force to delete only the copy");
    return cli_fail(im->c, &err, "cannot cancel the import of VM '%s'", name);
}

int import_warm_cancel(struct vm_import *im, const char *name)
{
    CLEANUP(warm_fini) struct warm w = {0};
    int rc = require_import(im, name, &w);

    rc = rc != 0 ? rc : refuse_finished_import(im, &w, name);
    if (rc == 0 && cli_flag(im->c, "dry-run")) {
        print_result(im, name, "planned",
                     cli_format("would delete the copy on volume '%s', and the snapshots '%s'", w.volume,
                                out_text(w.record, "snapshot"))
                         .text);
        return 0;
    }
    rc = rc != 0 ? rc : restore_source(im, &w, name);
    rc = rc != 0 ? rc : remove_record(im, true);
    if (rc == 0) {
        print_result(im, name, "cancelled",
                     get_bool(w.record, "was_running")
                         ? "the import is cancelled; check that the VM is powered on in VMware"
                         : "the import is cancelled");
    }
    return rc;
}
