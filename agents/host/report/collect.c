/* collect.c - the action `report`, which returns one part of this host's report. */
#include <glib.h>
#include <string.h>

#include "base/files.h"
#include "common/call.h"
#include "common/rc.h"
#include "host/corosync_conf.h"
#include "host/read.h"
#include "host/report/part.h"

#define PROGRAMS_MS 12000

static void add_file(struct part *p, const char *name, struct json_object *content)
{
    part_add_item(p, json_object_new_string(name), content);
}

/* The exit status does not matter: corosync-quorumtool, for one, fails without quorum. */
static void add_program_output(struct part *p, const char *name, const char *const *args)
{
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    int rc = read_program_output_and_status(args, &out);

    if (!out.failed && out.len > 1) {
        add_file(p, name, json_object_new_string((const char *)out.data));
    } else if (rc != RC_OK) {
        part_add_note(p, "%s is missing, because %s %s", name, args[0],
                      rc == RC_NOT_FOUND   ? "is not installed"
                      : rc == RC_TIMED_OUT ? "timed out"
                                           : "failed");
    }
}

static void add_corosync_conf_without_comments(struct part *p)
{
    g_autoptr(GRegex) comment = g_regex_new("^[ \\t]*#.*\\n?", G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    g_autofree char *settings = NULL;
    struct err err = ERR_INIT;

    if (files_read(COROSYNC_CONF, COROSYNC_MAX, &text, &err) != RC_OK) {
        part_add_note(p, "%s", err.msg);
        return;
    }
    settings = g_regex_replace_literal(comment, (const char *)text.data, -1, 0, "", 0, NULL);
    add_file(p, "corosync.conf", json_object_new_string(settings != NULL ? settings : ""));
}

static void collect_host(struct part *p)
{
    AUTO_JSON struct json_object *request =
        json_tokener_parse("{\"topics\": [\"system\", \"processors\", \"memory\", \"libvirt\", \"watchdog\", "
                           "\"clocks\", \"network\", \"membership\", \"timing\"]}");
    struct json_object *facts = json_object_new_object();
    struct err err = ERR_INIT;

    add_program_output(p, "packages.txt",
                       (const char *const[]){"dpkg-query", "--show", "clusterd", "corosync*", "libknet1*",
                                             "libqb*", "libvirt*", "qemu*", "fence-agents*", "ovmf", "swtpm",
                                             NULL});
    add_program_output(p, "clusterd.conf", (const char *const[]){CLUSTERD_DAEMON_PROGRAM, "--check", NULL});
    add_corosync_conf_without_comments(p);
    if (inspect_requested_topics(request, facts, &err) != RC_OK) {
        part_add_note(p, "%s", err.msg);
    }
    add_file(p, "host.json", facts);
    if (p->known.err.rc != 0) {
        part_add_note(p, "configuration.json is missing: %s", p->known.err.msg);
    } else {
        add_file(p, "configuration.json", json_object_get(get_json(p->known.dump, "configuration")));
    }
}

static bool add_daemon_reply(struct part *p, const char *name, const char *command)
{
    struct json_object *reply = NULL, *volumes;
    struct client *client = NULL;
    struct err err = ERR_INIT;
    int rc = call_clusterd(&client, command, NULL, &reply, &err);

    call_free_client(client);
    if (rc != 0) {
        part_add_note(p, "%s is missing: %s", name, err.msg);
        json_object_put(reply);
        return false;
    }
    volumes = get_json(reply, "volumes");
    for (size_t i = 0; i < list_length(volumes); i++) { /* root sees their passwords */
        json_object_object_del(json_object_array_get_idx(volumes, i), "agents");
    }
    add_file(p, name, reply);
    return true;
}

static void collect_status(struct part *p)
{
    if (add_daemon_reply(p, "status.json", "status") && add_daemon_reply(p, "quorum.json", "quorum")) {
        add_program_output(p, "status.txt", (const char *const[]){CLUSTERD_CTL_PROGRAM, "status", NULL});
    }
    add_program_output(p, "corosync-quorum.txt", (const char *const[]){"corosync-quorumtool", "-s", NULL});
    add_program_output(p, "corosync-links.txt", (const char *const[]){"corosync-cfgtool", "-s", NULL});
    add_program_output(p, "virsh-list.txt",
                       (const char *const[]){"virsh", "--readonly", "list", "--all", NULL});
}

static void collect_vms(struct part *p)
{
    static const char *const files[][2] = {{"xml", ".xml"}, {"next_xml", ".next.xml"}};
    struct json_object *vms = get_json(p->known.dump, "vms");

    for (size_t i = 0; i < list_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);
        g_autofree char *json_name = g_strconcat(get_text(vm, "name"), ".json", NULL);

        for (size_t k = 0; k < G_N_ELEMENTS(files); k++) {
            g_autofree char *name = g_strconcat(get_text(vm, "name"), files[k][1], NULL);

            if (get_json(vm, files[k][0]) != NULL) {
                add_file(p, name, json_object_get(get_json(vm, files[k][0])));
                json_object_object_del(vm, files[k][0]);
            }
        }
        add_file(p, json_name, json_object_get(vm));
    }
}

static bool collect(struct part *p, const char *name)
{
    if (strcmp(name, "host") == 0) {
        collect_host(p);
    } else if (strcmp(name, "status") == 0) {
        collect_status(p);
    } else if (strcmp(name, "vms") == 0) {
        collect_vms(p);
    } else {
        return part_collect_log(p, name);
    }
    return true;
}

static int64_t get_bounded(struct json_object *request, const char *key, int64_t max)
{
    int64_t value = json_object_get_int64(get_json(request, key));

    return CLAMP(value, 0, max);
}

int report_collect_part(struct json_object *request, struct json_object *result, struct err *err)
{
    const char *name = get_text(request, "part") != NULL ? get_text(request, "part") : "";
    AUTO_JSON struct json_object *items = json_object_new_array(), *notes = json_object_new_array();
    struct part p = {.since_us = get_bounded(request, "since_ms", INT64_MAX / 1000) * 1000,
                     .log_bytes_max = (size_t)get_bounded(request, "log_bytes", INT32_MAX),
                     .items = items,
                     .notes = notes};
    int rc = RC_OK;

    if (geteuid() != 0) {
        return err_set(err, RC_DENIED, "only root can read this host's logs");
    }
    knowledge_init(&p.known, strcmp(name, "events") == 0);
    read_set_program_time_limit(PROGRAMS_MS);
    if (collect(&p, name)) {
        part_pack(&p, (size_t)get_bounded(request, "data_bytes", INT32_MAX), result);
    } else {
        rc = err_set(err, RC_NOT_FOUND, "this version of clusterd does not collect '%.40s'", name);
    }
    knowledge_fini(&p.known);
    return rc;
}
