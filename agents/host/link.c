/*
 * link.c - the action `link`: one host's steps of `cluster link add` and `cluster link remove`. The request's
 * "step" selects one of the functions below.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/configure.h"
#include "host/link_edit.h"

#define DRAFT COROSYNC_CONF ".draft"

static unsigned get_unsigned(struct json_object *o, const char *key)
{
    return (unsigned)json_object_get_int(get_json(o, key));
}

static struct link_edit read_edit(struct json_object *request)
{
    struct json_object *addresses = get_json(request, "addresses");
    struct link_edit edit = {.link = get_unsigned(request, "link"),
                             .remove = addresses == NULL,
                             .timed_links = get_unsigned(request, "timed_links"),
                             .ping_interval = get_unsigned(request, "ping_interval"),
                             .ping_timeout = get_unsigned(request, "ping_timeout"),
                             .pong_count = get_unsigned(request, "pong_count")};
    char key[16];

    for (unsigned id = 1; id <= COROSYNC_NODES; id++) {
        (void)snprintf(key, sizeof key, "%u", id);
        edit.address[id] = get_text(addresses, key);
    }
    return edit;
}

static int test_with_corosync(const struct buf *text, struct err *err)
{
    const char *path = DRAFT;
    int rc = files_replace(path, text->data, text->len, 0600, err);

    if (rc != RC_OK) {
        return rc;
    }
    rc = configure_run_program((const char *const[]){"corosync", "-t", "-c", path, NULL}, err);
    (void)unlink(path);
    if (rc != RC_OK) {
        err_wrap(err, "corosync rejects the new configuration");
        err_hint(err, "several links need 'transport: knet', and a name for each node, in " COROSYNC_CONF);
    }
    return rc;
}

/* Takes the members of struct link_edit, with "addresses": {ID: ADDRESS…} unless the link is to be removed.
 * Returns the "old" and the "new" text of corosync.conf, and changes nothing. */
static int draft(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(buf_fini) struct buf old = BUF_INIT, new = BUF_INIT;
    struct link_edit edit = read_edit(request);

    if (edit.link == 0 || edit.link >= COROSYNC_LINKS) {
        return err_set(err, RC_BAD_INPUT, "cannot change link %u", edit.link);
    }
    if (files_read(COROSYNC_CONF, COROSYNC_MAX, &old, err) != RC_OK ||
        link_edit_apply(&edit, (const char *)old.data, &new, err) != RC_OK) {
        err_wrap(err, "cannot edit " COROSYNC_CONF);
        return err->rc;
    }
    if (test_with_corosync(&new, err) != RC_OK) {
        return err->rc;
    }
    put_text(result, "old", (const char *)old.data);
    put_json(result, "new", json_object_new_string_len((const char *)new.data, (int)new.len));
    return RC_OK;
}

/* Replaces corosync.conf with "text", but only if it has one of the texts in the list "known". */
static int write_conf(struct json_object *request, struct json_object *result, struct err *err)
{
    CLEANUP(buf_fini) struct buf now = BUF_INIT;
    struct json_object *known = get_json(request, "known");
    const char *text = get_text(request, "text");
    struct stat st = {.st_mode = 0600};

    (void)result;
    if (text == NULL) {
        return err_set(err, RC_BAD_INPUT, "the request has no text for " COROSYNC_CONF);
    }
    if (files_read(COROSYNC_CONF, COROSYNC_MAX, &now, err) != RC_OK) {
        return err->rc;
    }
    if (strcmp((const char *)now.data, text) == 0) {
        return RC_OK;
    }
    (void)stat(COROSYNC_CONF, &st);
    for (size_t i = 0; i < list_length(known); i++) {
        if (text_at(known, i) != NULL && strcmp((const char *)now.data, text_at(known, i)) == 0) {
            return files_replace(COROSYNC_CONF, text, strlen(text), st.st_mode & 0777, err);
        }
    }
    return err_set(err, RC_BUSY, "another program has changed " COROSYNC_CONF);
}

/* Makes corosync on all connected hosts read its file. */
static int reload(struct json_object *request, struct json_object *result, struct err *err)
{
    (void)request;
    (void)result;
    return configure_run_program((const char *const[]){"corosync-cfgtool", "-R", NULL}, err);
}

/* Adds the new address to this host's certificate, so that migrations and consoles can use the link. */
static int certify(struct json_object *request, struct json_object *result, struct err *err)
{
    (void)request;
    return renew_host_cert(result, err);
}

int link_run_step(struct json_object *request, struct json_object *result, struct err *err)
{
    static const struct {
        const char *name;
        int (*run)(struct json_object *request, struct json_object *result, struct err *err);
    } steps[] = {{"firewall", configure_firewall},
                 {"draft", draft},
                 {"write", write_conf},
                 {"reload", reload},
                 {"certify", certify}};
    const char *step = get_text(request, "step");

    put_json(result, "done", json_object_new_array());
    put_json(result, "notes", json_object_new_array());
    for (size_t i = 0; step != NULL && i < sizeof steps / sizeof *steps; i++) {
        if (strcmp(step, steps[i].name) == 0) {
            return steps[i].run(request, result, err);
        }
    }
    return err_set(err, RC_BAD_INPUT, "the request names no known step");
}
