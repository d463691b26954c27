#include "from_host.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "request/client.h"
#include "common/agent_protocol.h"
#include "common/clock.h"
#include "common/units.h"
#include "external.h"
#include "host/libvirt.h"
#include "output/output.h"
#include "request/progress.h"
#include "request/query.h"

static int check_from_host_options(struct cli *c)
{
    static const char *const for_clusters[] = {"to", "storage", "disk", "to-site", "method"};
    AUTO_JSON struct json_object *pairs = json_object_new_object();
    bool to_host = cli_flag(c, "to-host");

    for (size_t i = 0; i < sizeof for_clusters / sizeof *for_clusters; i++) {
        if (cli_flag(c, for_clusters[i])) {
            return cli_refuse(c, RC_USAGE, "name the target with --to-host URI or --pool POOL",
                              "--from-host cannot be combined with --%s", for_clusters[i]);
        }
    }
    if (!to_host && (!cli_flag(c, "pool") || cli_value(c, "pool")[0] == '\0')) {
        return cli_refuse(c, RC_USAGE,
                          "add --to-host URI to move the VM, or --pool POOL to move only its disks",
                          "--from-host needs a target");
    }
    if (cli_value(c, "from-host")[0] == '\0' || (to_host && cli_value(c, "to-host")[0] == '\0')) {
        return cli_refuse(c, RC_USAGE, "use a URI such as qemu+ssh://HOST/system", "a host's URI is empty");
    }
    if (cli_flag(c, to_host ? "quick" : "network")) {
        return cli_refuse(c, RC_USAGE, NULL, "with --from-host, --%s applies only to a migration %s",
                          to_host ? "quick" : "network", to_host ? "within one host" : "to another host");
    }
    if (!to_host && cli_flag(c, "unencrypted")) {
        return cli_refuse(c, RC_USAGE, NULL, "--unencrypted can only be used with --to-host");
    }
    if (c->no_wait || c->timeout_ms >= 0) {
        return cli_refuse(c, RC_USAGE, "the command itself drives the migration; to cancel it, press Ctrl-C",
                          "--from-host cannot be combined with --no-wait or --timeout");
    }
    if (c->args != 1) {
        return cli_refuse(c, RC_USAGE, "run the command once for each VM",
                          "--from-host moves one VM at a time");
    }
    return query_option_pairs(c, "network", "networks", "use the form OLD=NEW, for example --network br0=lan",
                              pairs);
}

/* ---- the agent ---- */

struct display {
    struct progress progress;
    struct json_object *op; /* a fake operation, because progress_draw() expects one */
};

static void show_progress(void *arg, const char *line)
{
    struct display *d = arg;
    const char *remaining = strstr(line, " remaining="), *total = strstr(line, " total=");

    if (strncmp(line, "progress: ", 10) == 0 && remaining != NULL && total != NULL) {
        int64_t bytes = strtoll(total + 7, NULL, 10);

        put_json(d->op, "progress", json_object_new_double(strtod(line + 10, NULL)));
        put_int(d->op, "total_bytes", bytes);
        put_int(d->op, "done_bytes", bytes - strtoll(remaining + 11, NULL, 10));
        progress_draw(&d->progress, d->op);
    }
}

static struct json_object *build_migration_agent_params(struct cli *c)
{
    AUTO_JSON struct json_object *managed = NULL;
    struct err err = ERR_INIT;

    /* Ask a local clusterd, if there is one, because libvirt does not show that a stopped VM belongs to a
     * cluster. */
    (void)client_call(c, "vm show", client_args("vm", c->arg[0], NULL), &managed, &err);
    return client_args(
        "domain", c->arg[0], "hypervisor", cli_value(c, "from-host"), "remote_uri", cli_value(c, "to-host"),
        "remote_pool", cli_value(c, "pool"), "cluster_vm", get_text(managed, "uuid"), "limit",
        cli_format("%" PRId64, cli_number(c, "limit")).text, "keep", cli_flag(c, "keep") ? "1" : "0", "quick",
        cli_flag(c, "quick") ? "1" : "0", "check", cli_flag(c, "dry-run") ? "1" : "0", "unencrypted",
        cli_flag(c, "unencrypted") ? "1" : "0", NULL);
}

static struct json_object *run_vm_migration(struct cli *c, int64_t *took_ms, struct err *err)
{
    const char *root = getenv("OCF_ROOT");
    struct cli_text agent =
        cli_format("%s/resource.d/clusterd/VirtualMachine", root != NULL ? root : CLUSTERD_OCF_ROOT);
    AUTO_JSON struct json_object *params = build_migration_agent_params(c),
                                 *op = client_args("vm", c->arg[0], "kind", "migrate", NULL);
    struct display display = {.op = op};
    const struct libvirt_run run = {
        .agent = agent.text, .action = "transfer", .params = params, .line = show_progress, .arg = &display};
    int64_t began = monotonic_ms();
    struct json_object *report;

    *err = (struct err)ERR_INIT;
    external_put_network_mapping(c, params);
    client_rest(c);
    progress_init(&display.progress, c->json || c->xml);
    report = libvirt_run_agent_for_report(&run, err);
    progress_erase_bar(&display.progress);
    progress_fini(&display.progress);
    *took_ms = monotonic_ms() - began;
    return report;
}

/* ---- the result ---- */

static void print_disk_migration(struct json_object *disk, bool dry_run)
{
    const char *action = out_text(disk, "action");

    printf("  %s: ", out_text(disk, "disk"));
    if (strcmp(action, "copy") != 0) {
        printf("%s", strcmp(action, "eject") == 0 ? "empty drive" : "not copied");
    } else if (dry_run) {
        printf("copy %s from '%s'", size_text((uint64_t)out_int(disk, "bytes")).text, out_text(disk, "from"));
    } else {
        printf("copied to '%s'\n", out_text(disk, "to"));
        return;
    }
    printf(", because %s\n", out_text(disk, "reason"));
}

static void print_migration_result(struct json_object *migration, bool dry_run)
{
    struct json_object *disks = out_get(migration, "disks");

    printf("%s: %s %s migration", out_text(migration, "vm"),
           out_bool(migration, "stopped") ? "offline" : "live", out_text(migration, "method"));
    if (strcmp(out_text(migration, "method"), "storage") == 0) {
        printf(" on %s", out_text(migration, "from"));
    } else {
        printf(" %s -> %s", out_text(migration, "from"), out_text(migration, "to"));
    }
    if (!out_is_null(migration, "pool")) {
        printf(", to pool '%s'", out_text(migration, "pool"));
    }
    if (dry_run) {
        printf(", because %s\n", out_text(migration, "reason"));
    } else {
        printf(": done after %s\n", duration_text(out_int(migration, "took_ms")).text);
    }
    if (!out_is_null(migration, "transport")) {
        printf("  memory and disks: %s\n", transport_text(out_text(migration, "transport")));
    }
    for (size_t i = 0; i < out_length(disks); i++) {
        print_disk_migration(json_object_array_get_idx(disks, i), dry_run);
    }
}

static void print_notes(struct cli *c, struct json_object *notes)
{
    (void)fflush(stdout);
    for (size_t i = 0; i < out_length(notes); i++) {
        (void)fprintf(stderr, "%s: %s\n", c->arg[0], out_clean(text_at(notes, i)));
    }
}

/* Prints the error, and then the agent's notes. The notes name what the failed migration left behind, so
 * they are printed with --json too. */
static int report_failure(struct cli *c, struct json_object *report, struct err *err)
{
    struct json_object *errors = out_get(report, "errors");
    const char *to = cli_value(c, "to-host");
    int rc;

    if (out_length(errors) > 0) {
        struct json_object *first = json_object_array_get_idx(errors, 0);

        (void)err_set(err, rc_from_key(out_text(first, "code")), "%s", out_text(first, "message"));
        err_hint(err, "%s", out_is_null(first, "hint") ? "" : out_text(first, "hint"));
    } else if (report == NULL && err->rc != RC_NOT_FOUND && !cli_flag(c, "dry-run")) {
        err->rc = RC_UNREACHABLE;
        err_wrap(err, "the outcome is unknown");
        err_hint(err,
                 "do not start or resume the VM before you have checked it (virsh -c %s domstate --reason "
                 "%s%s); then "
                 "follow \"Unknown outcome\" in docs/external-hosts.md",
                 cli_value(c, "from-host"), c->arg[0],
                 to != NULL ? cli_format("; virsh -c %s domstate --reason %s", to, c->arg[0]).text : "");
    }
    rc = cli_fail_all(c, err, errors, cli_format("cannot migrate VM '%.200s'", c->arg[0]).text);
    print_notes(c, out_get(out_get(report, "migration"), "notes"));
    return rc;
}

int from_host_migrate_unmanaged_vm(struct cli *c)
{
    AUTO_JSON struct json_object *report = NULL, *document = json_object_new_object();
    struct json_object *migration;
    struct err err = ERR_INIT;
    int64_t took_ms = 0;
    int rc = check_from_host_options(c);

    if (rc != 0) {
        return rc;
    }
    report = run_vm_migration(c, &took_ms, &err);
    if (external_prompt_network_mapping(c, c->arg[0], out_get(report, "networks"))) {
        json_object_put(report);
        report = run_vm_migration(c, &took_ms, &err);
    }
    if (err.rc != RC_OK) {
        return report_failure(c, report, &err);
    }
    migration = out_get(report, "migration");
    if (!cli_flag(c, "dry-run")) {
        put_int(migration, "took_ms", took_ms);
    }
    put_json(document, "migration", json_object_get(migration));
    if (!output_document(c, document, NULL)) {
        print_migration_result(migration, cli_flag(c, "dry-run"));
        print_notes(c, out_get(migration, "notes"));
    }
    return 0;
}
