/*
 * replicas.c - the program `replicas`: what lies on a volume of replicas, for `clusterctl replica` on this
 * host; and backups, for `clusterctl vm backup` (backup.h).
 *
 *     replicas ACTION <REQUEST >ANSWER
 *
 * Both are one JSON object, as those of the program `host` are (agents/host/host.h).
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/json.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "replica/address.h"
#include "replica/backup.h"
#include "replica/compatibility.h"
#include "replica/definition.h"
#include "replica/failover_request.h"
#include "replica/firmware_disks.h"
#include "replica/notes.h"
#include "replica/store_impl.h"

#define REQUEST_MAX (1u << 20) /* of a VM that is off it has the definition */
#define FIGURES_MAX 65536

static void put(struct json_object *o, const char *key, struct json_object *value)
{
    (void)json_object_object_add(o, key, value);
}

static void put_text(struct json_object *o, const char *key, const char *text)
{
    put(o, key, json_object_new_string(text));
}

static const char *text(struct json_object *o, const char *key)
{
    struct json_object *v = json_object_object_get(o, key);

    return json_object_is_type(v, json_type_string) ? json_object_get_string(v) : "";
}

/* ---- look ---- */

/* What the program that sends says of the VM's replica at another site (docs/formats.md). */
static void look_at_figures(const char *volume, const char *uuid, struct json_object *figures)
{
    struct buf b = BUF_INIT;
    struct json_object *o = NULL;
    char path[4352];

    (void)snprintf(path, sizeof path, "%.4096s/.clusterd/replica/%.40s/state.json", volume, uuid);
    if (files_read(path, FIGURES_MAX, &b, NULL) == RC_OK) {
        o = json_tokener_parse((const char *)b.data);
    }
    if (json_object_is_type(o, json_type_object)) {
        put(figures, uuid, json_object_get(o));
    }
    json_object_put(o);
    buf_fini(&b);
}

static struct json_object *describe(const struct store *s)
{
    struct json_object *o = json_object_new_object(), *points = json_object_new_array();
    struct last_word word;
    struct proof proof;

    put_text(o, "vm", s->name);
    put_text(o, "uuid", s->uuid);
    put_text(o, "site", s->site);
    put_text(o, "folder", s->folder);
    put_text(o, "state",
             s->state == STORE_TAKEN_OVER ? "taken-over"
             : s->wanted == WANTED_GIVEN  ? "given"
                                          : "receiving");
    put_text(o, "priority", s->terms.priority);
    put(o, "every_ms", json_object_new_int64(s->terms.every_ms));
    put(o, "limit", json_object_new_int64((int64_t)s->terms.limit));
    put(o, "keep", json_object_new_int64(s->keep));
    put(o, "tests", json_object_new_int64(s->tests));
    for (unsigned i = 0; i < s->points; i++) {
        struct json_object *p = json_object_new_object();

        put(p, "point", json_object_new_int64((int64_t)s->point[i].point));
        put(p, "time_ms", json_object_new_int64(s->point[i].time_ms));
        put(p, "quiesced", json_object_new_boolean(s->point[i].quiesced));
        (void)json_object_array_add(points, p);
    }
    put(o, "points", points);
    proof_read(&proof, s->folder);
    put(o, "proof", proof_json(&proof));
    last_word_read(&word, s->folder);
    put(o, "last_word", last_word_json(&word));
    return o;
}

/* All folders of one site: VOLUME/replicas/SITE. */
static void look_at_site(const char *path, struct json_object *received)
{
    DIR *dir = opendir(path);
    const struct dirent *d;
    char folder[4096];
    struct store s;

    while (dir != NULL && (d = readdir(dir)) != NULL) {
        if (d->d_name[0] != '.' &&
            (size_t)snprintf(folder, sizeof folder, "%s/%s", path, d->d_name) < sizeof folder &&
            store_look(&s, folder, NULL) == RC_OK) {
            (void)json_object_array_add(received, describe(&s));
            store_close(&s);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
}

/* {"volume": PATH, "vms": [UUID…], "sites": [NAME…]}: {"figures": {UUID: {…}}, "received": [{…}…]} */
static int look(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *vms = json_object_object_get(request, "vms"), *figures = json_object_new_object();
    struct json_object *sites = json_object_object_get(request, "sites"), *received = json_object_new_array();
    char path[4352];

    (void)err;
    for (size_t i = 0; json_object_is_type(vms, json_type_array) && i < json_object_array_length(vms); i++) {
        look_at_figures(text(request, "volume"), json_object_get_string(json_object_array_get_idx(vms, i)),
                        figures);
    }
    for (size_t i = 0; json_object_is_type(sites, json_type_array) && i < json_object_array_length(sites);
         i++) {
        (void)snprintf(path, sizeof path, "%.4096s/replicas/%.64s", text(request, "volume"),
                       json_object_get_string(json_object_array_get_idx(sites, i)));
        look_at_site(path, received);
    }
    put(result, "figures", figures);
    put(result, "received", received);
    return RC_OK;
}

/* ---- what is done with one ---- */

static uint64_t the_point(struct json_object *request)
{
    return json_object_get_uint64(json_object_object_get(request, "point"));
}

static uint64_t the_wish(struct json_object *request)
{
    return json_object_get_uint64(json_object_object_get(request, "wish"));
}

/* The definition as this site takes it. */
static int put_definition(struct json_object *request, struct json_object *result, const char *xml, bool copy,
                          struct err *err)
{
    char *adapted = adapt_definition(xml, json_object_object_get(request, "networks"), copy,
                                     text(request, "network"), err);

    if (adapted == NULL) {
        return err->rc;
    }
    put_text(result, "xml", adapted);
    free(adapted);
    return RC_OK;
}

/* D4: what its firmware has kept at its own site lies where the agents look for it. */
static int place_firmware(struct store *s, const char *xml, struct err *err)
{
    struct placed_disk *image = calloc(DELTA_DISKS_MAX, sizeof *image);
    const char *of_volume = strstr(s->folder, "/replicas/"), *unused;
    struct domain d = {.tree = NULL};
    char volumes[STORE_PATH];
    unsigned images;
    int rc = image != NULL ? domain_load(xml, strlen(xml), "the VM's definition", &d, err)
                           : err_set(err, RC_NO_MEMORY, "out of memory");

    rc = rc == RC_OK ? store_images(s, 0, image, &images, &unused, err) : rc;
    if (rc == RC_OK && of_volume != NULL) {
        (void)snprintf(volumes, sizeof volumes, "%.*s", (int)(of_volume - s->folder), s->folder);
        *strrchr(volumes, '/') = '\0';
        rc = store_firmware(image, images, &d, volumes, err);
    }
    domain_fini(&d);
    free(image);
    return rc;
}

/* H1: it goes on with what it had in memory, unless that came for nothing: by an operator's word. */
static int place_memory(struct store *s, struct json_object *result, struct err *err)
{
    uint64_t tag = 0;
    int rc = store_memory_place(s, text(result, "xml"), &tag, err);

    if (tag != 0) {
        put(result, "saved", json_object_new_int64((int64_t)tag));
    }
    return rc;
}

/* With which the VM ran here before. */
static void put_settings(const char *folder, struct json_object *result)
{
    struct buf b = BUF_INIT;
    char path[4200];

    (void)snprintf(path, sizeof path, "%.4096s/settings.json", folder);
    if (files_read(path, REQUEST_MAX, &b, NULL) == RC_OK) {
        put(result, "settings", json_tokener_parse((const char *)b.data));
    }
    buf_fini(&b);
}

/* Its own site has said which address it is to have here. */
static int give_address(const char *folder, struct json_object *result, struct err *err)
{
    struct last_word word;
    char path[4200], *xml;

    last_word_read(&word, folder);
    if (!guest_address_valid(word.address)) {
        return RC_OK;
    }
    (void)snprintf(path, sizeof path, "%.4096s/address.img", folder);
    xml = address_give(text(result, "xml"), word.address, path, err);
    if (xml == NULL) {
        return err->rc;
    }
    put_text(result, "xml", xml);
    free(xml);
    return RC_OK;
}

/* {"folder", "point", "networks": {OLD: NEW}, "wish": by which it was given, 0: none}: {"xml", "settings",
 * "saved": the tag of its memory}. The VM is this site's own from now on (H1, H2); repeated, it says the
 * same. */
static int take_over(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    char *xml = NULL;
    int rc = store_open(&s, text(request, "folder"), false, err);

    if (rc == RC_OK) {
        rc = the_wish(request) != 0 ? store_check_given(&s, the_wish(request), err)
             : s.state == STORE_TAKEN_OVER
                 ? RC_OK
                 : store_call_off(&s, err); /* whatever it was given by counts no more */
        rc = rc == RC_OK ? store_take_over(&s, the_point(request), &xml, err) : rc;
        rc = rc == RC_OK ? put_definition(request, result, xml, false, err) : rc;
        rc = rc == RC_OK ? place_firmware(&s, text(result, "xml"), err) : rc;
        rc = rc == RC_OK ? place_memory(&s, result, err) : rc;
        store_close(&s);
    }
    put_settings(text(request, "folder"), result);
    if (rc == RC_OK && json_object_object_get(result, "saved") == NULL) { /* else the guest runs on */
        rc = give_address(text(request, "folder"), result, err);
    }
    if (rc == RC_OK) {
        proof_forget(text(request, "folder"));
    }
    free(xml);
    return rc;
}

/* {"folder", "point", "copy": PATH, "network": NAME}: {"xml"} of a VM with copies of the disks, which lie in
 * `copy` (H3). */
static int test(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    char *xml = NULL;
    int rc = store_open(&s, text(request, "folder"), false, err);

    if (rc == RC_OK) {
        rc = store_test(&s, the_point(request), text(request, "copy"), &xml, err);
        store_close(&s);
    }
    rc = rc == RC_OK ? put_definition(request, result, xml, true, err) : rc;
    free(xml);
    return rc;
}

/* {"folder", "copy", "disks"}: the copy is deleted. disks: as the cluster knew them while it was a VM. */
static int test_end(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    int rc = store_open(&s, text(request, "folder"), false, err);

    (void)result;
    if (rc == RC_OK) {
        copy_firmware_delete(json_object_object_get(request, "disks"));
        rc = store_test_end(&s, text(request, "copy"), err);
        store_close(&s);
    }
    return rc;
}

/* {"folder", "disk": NAME, "file": PATH}: a copy of the disk that was carried here. */
static int seed(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    int rc = store_open(&s, text(request, "folder"), false, err);

    (void)result;
    if (rc == RC_OK) {
        rc = store_seed(&s, text(request, "disk"), text(request, "file"), err);
        store_close(&s);
    }
    return rc;
}

/* {"folder", "volume": PATH, "home": its folder on the site's volume}: it goes to that volume. */
static int move(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    int rc = store_open(&s, text(request, "folder"), false, err);

    (void)result;
    if (rc == RC_OK) {
        rc = store_move(&s, text(request, "volume"), text(request, "home"), err);
        store_close(&s);
    }
    return rc;
}

/* {"folder"}: the VM has gone home, and is received again. */
static int receive(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    int rc = store_open(&s, text(request, "folder"), false, err);

    (void)result;
    if (rc == RC_OK) {
        rc = store_receive_again(&s, err);
        store_close(&s);
    }
    return rc;
}

/* ---- a VM is wanted from its own site (H1) ---- */

static bool the_flag(struct json_object *request, const char *key)
{
    return json_object_get_boolean(json_object_object_get(request, key));
}

static int beat(const struct store *s, bool memory, struct err *err)
{
    struct wish w = {.number = s->wish, .memory = memory};
    char site[4096];

    store_site(s->folder, site);
    (void)snprintf(w.uuid, sizeof w.uuid, "%s", s->uuid);
    return failover_request_refresh(site, &w, err);
}

/* {"folder", "networks"}: {"memory_mib"}, if the VM could go on here with its memory. */
static int fits(struct json_object *request, struct json_object *result, struct err *err)
{
    uint64_t memory_mib = 0;
    struct store s;
    int rc = store_open(&s, text(request, "folder"), false, err);

    if (rc == RC_OK) {
        rc = compatibility_check(&s, json_object_object_get(request, "networks"), &memory_mib, err);
        put(result, "memory_mib", json_object_new_int64((int64_t)memory_mib));
        store_close(&s);
    }
    return rc;
}

/* {"folder", "memory": it is to come along}: {"wish": its number} */
static int wish(struct json_object *request, struct json_object *result, struct err *err)
{
    char site[4096];
    struct store s;
    int rc = store_open(&s, text(request, "folder"), false, err);

    if (rc == RC_OK) {
        store_site(s.folder, site);
        if (s.wanted == WANTED_NOT) { /* what was said of an earlier wish is no news */
            failover_request_remove(site, s.uuid);
        }
        rc = store_wish(&s, err);
        rc = rc == RC_OK ? beat(&s, the_flag(request, "memory"), err) : rc;
        put(result, "wish", json_object_new_int64((int64_t)s.wish));
        store_close(&s);
    }
    return rc;
}

/* {"folder", "wish", "memory"}: {"state": wanted, given or called-off; "ran", "said", "said_ms"}. To be
 * called again and again: else the wish is called off. */
static int await(struct json_object *request, struct json_object *result, struct err *err)
{
    char site[4096], said[WISH_SAID];
    struct store s;
    int rc = store_look(&s, text(request, "folder"), err);
    bool stands;

    if (rc != RC_OK) {
        return rc;
    }
    stands = s.state == STORE_RECEIVING && s.wanted != WANTED_NOT && s.wish == the_wish(request);
    rc = stands ? beat(&s, the_flag(request, "memory"), err) : RC_OK;
    store_site(s.folder, site);
    put(result, "said_ms", json_object_new_int64(failover_request_status(site, s.uuid, said)));
    put_text(result, "said", said);
    put_text(result, "state", !stands ? "called-off" : s.wanted == WANTED_GIVEN ? "given" : "wanted");
    put(result, "ran", json_object_new_boolean(s.ran));
    put(result, "still_ms", json_object_new_int64(s.still_ms));
    store_close(&s);
    return rc;
}

/* {"folder", "taken"}: nobody waits any more. Unless the VM was taken over its own site may start it again.
 */
static int unwish(struct json_object *request, struct json_object *result, struct err *err)
{
    struct store s;
    char site[4096];
    int rc = RC_OK;

    (void)result;
    if (!the_flag(request, "taken")) {
        rc = store_open(&s, text(request, "folder"), false, err);
        if (rc == RC_OK) {
            rc = store_call_off(&s, err);
            store_close(&s);
        }
    }
    if (rc == RC_OK && store_look(&s, text(request, "folder"), err) == RC_OK) {
        store_site(s.folder, site);
        failover_request_remove(site, s.uuid);
        store_close(&s);
    }
    return rc;
}

/* ---- the frame ---- */

static const struct {
    const char *name;
    int (*run)(struct json_object *request, struct json_object *result, struct err *err);
} actions[] = {{"look", look},           {"take-over", take_over},
               {"test", test},           {"test-end", test_end},
               {"seed", seed},           {"move", move},
               {"receive", receive},     {"fits", fits},
               {"wish", wish},           {"await", await},
               {"unwish", unwish},       {"backup", backup_make},
               {"backups", backup_look}, {"restore", backup_restore}};

static struct json_object *read_request(struct err *err)
{
    static char request[REQUEST_MAX];
    struct json_object *o = NULL;
    size_t len = 0;
    ssize_t n;

    while (len < sizeof request - 1 &&
           (n = read(STDIN_FILENO, request + len, sizeof request - 1 - len)) > 0) {
        len += (size_t)n;
    }
    o = len < sizeof request - 1 ? json_tokener_parse(request) : NULL;
    if (!json_object_is_type(o, json_type_object)) {
        json_object_put(o);
        o = NULL;
        (void)err_set(err, RC_BAD_INPUT, "the request is no JSON object of less than %u bytes", REQUEST_MAX);
    }
    return o;
}

static int answer(int rc, struct json_object *result, const struct err *err)
{
    struct json_object *o = json_object_new_object(), *error = json_object_new_object();

    put(o, "rc", json_object_new_int(rc));
    if (rc == RC_OK) {
        put(o, "result", json_object_get(result));
    } else {
        put_text(error, "code", rc_key(rc));
        put_text(error, "message", err->msg);
        put(error, "hint", err->hint[0] != '\0' ? json_object_new_string(err->hint) : NULL);
        put(o, "error", json_object_get(error));
    }
    (void)puts(json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    json_object_put(error);
    json_object_put(o);
    return fflush(stdout) == 0 ? rc_exit_status(rc) : 1;
}

int main(int argc, char **argv)
{
    struct json_object *request, *result = json_object_new_object();
    struct err err = ERR_INIT;
    int rc = RC_USAGE, status;

    (void)err_set(&err, RC_USAGE,
                  "usage: replicas look|take-over|test|test-end|seed|move|receive|fits|wish|await|unwish|"
                  "backup|backups|restore <REQUEST");
    for (size_t i = 0; argc == 2 && i < sizeof actions / sizeof *actions; i++) {
        if (strcmp(argv[1], actions[i].name) == 0) {
            request = read_request(&err);
            rc = request == NULL ? err.rc : actions[i].run(request, result, &err);
            json_object_put(request);
        }
    }
    status = answer(rc, result, &err);
    json_object_put(result);
    return status;
}
