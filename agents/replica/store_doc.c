/* store_doc.c - replica.json, and the layers that it describes. docs/formats.md has its members. */
#include "store_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/buf.h"
#include "common/json.h"
#include "common/rc.h"
#include "base/files.h"

#define DOC_MAX (32u << 20)

void layer_free(struct layer *l)
{
    if (l != NULL) {
        free(l->xml);
        free(l);
    }
}

const struct layer_disk *layer_find(const struct layer *l, const char *disk)
{
    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        if (strcmp(l->disk[i].name, disk) == 0) {
            return &l->disk[i];
        }
    }
    return NULL;
}

void store_drop_layer(struct store *s, unsigned i)
{
    struct store_has *h = s->has;

    layer_free(h->layer[i]);
    h->layers--;
    memmove(h->layer + i, h->layer + i + 1, (h->layers - i) * sizeof(struct layer *));
    h->layer[h->layers] = NULL;
}

/* ---- reading ---- */

static uint64_t number(struct json_object *o, const char *name)
{
    struct json_object *v = json_object_object_get(o, name);

    return json_object_is_type(v, json_type_int) ? json_object_get_uint64(v) : 0;
}

static bool yes(struct json_object *o, const char *name)
{
    return json_object_get_boolean(json_object_object_get(o, name));
}

static const char *text(struct json_object *o, const char *name)
{
    struct json_object *v = json_object_object_get(o, name);

    return json_object_is_type(v, json_type_string) ? json_object_get_string(v) : "";
}

static struct json_object *list(struct json_object *o, const char *name, size_t *n)
{
    struct json_object *v = json_object_object_get(o, name);

    *n = json_object_is_type(v, json_type_array) ? json_object_array_length(v) : 0;
    return v;
}

static bool read_disks(struct layer *l, struct json_object *o)
{
    size_t n;
    struct json_object *all = list(o, "disks", &n);

    if (n > DELTA_DISKS_MAX) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        struct json_object *d = json_object_array_get_idx(all, i);
        struct layer_disk *to = &l->disk[l->disks++];
        const char *name = text(d, "name");

        if (*name == '\0' || strchr(name, '/') != NULL || strlen(name) >= sizeof to->name) {
            return false;
        }
        memcpy(to->name, name, strlen(name) + 1);
        to->size = number(d, "size");
        to->image = (uint32_t)number(d, "image");
        to->below = yes(d, "below");
    }
    return true;
}

static struct layer *read_layer(struct json_object *o)
{
    struct layer *l = calloc(1, sizeof *l);
    const char *xml = text(o, "xml");

    if (l == NULL) {
        return NULL;
    }
    l->at = (struct store_point){.point = number(o, "point"),
                                 .time_ms = (int64_t)number(o, "time_ms"),
                                 .quiesced = yes(o, "quiesced"),
                                 .kept = yes(o, "kept")};
    l->coming = number(o, "coming");
    l->parts = (uint32_t)number(o, "parts");
    l->xml = *xml ? strdup(xml) : NULL;
    if (!read_disks(l, o) || (*xml && l->xml == NULL)) {
        layer_free(l);
        return NULL;
    }
    return l;
}

static bool read_tests(struct store_has *h, struct json_object *doc, unsigned *tests)
{
    size_t n;
    struct json_object *all = list(doc, "tests", &n);

    for (size_t i = 0; i < n && n <= STORE_TESTS_MAX; i++) {
        struct json_object *t = json_object_array_get_idx(all, i);
        const char *folder = text(t, "folder");

        if (strlen(folder) >= STORE_PATH) {
            return false;
        }
        memcpy(h->test[i].folder, folder, strlen(folder) + 1);
        h->test[i].point = number(t, "point");
        *tests = (unsigned)i + 1;
    }
    return n <= STORE_TESTS_MAX;
}

static void read_switch(struct store *s, struct json_object *doc)
{
    const char *wanted = text(doc, "wanted");

    s->wanted = strcmp(wanted, "given") == 0 ? WANTED_GIVEN : *wanted != '\0' ? WANTED : WANTED_NOT;
    s->wish = number(doc, "wish");
    s->ran = yes(doc, "ran");
    s->still_ms = (int64_t)number(doc, "still_ms");
    (void)snprintf(s->memory, sizeof s->memory, "%s", text(doc, "memory"));
    (void)snprintf(s->terms.priority, sizeof s->terms.priority, "%s", text(doc, "priority"));
    s->terms.every_ms = (uint32_t)number(doc, "every_ms");
    s->terms.limit = number(doc, "limit");
}

static bool read_all(struct store *s, struct json_object *doc)
{
    struct json_object *own = json_object_object_get(doc, "own");
    struct store_has *h = s->has;
    size_t n;
    struct json_object *layers = list(doc, "layers", &n);

    if (n > STORE_LAYERS_MAX || number(doc, "version") == 0) {
        return false;
    }
    s->state = strcmp(text(doc, "state"), "taken-over") == 0 ? STORE_TAKEN_OVER : STORE_RECEIVING;
    s->keep = (uint32_t)number(doc, "keep");
    read_switch(s, doc);
    h->image = (uint32_t)number(doc, "image");
    for (size_t i = 0; i < n; i++) {
        h->layer[i] = read_layer(json_object_array_get_idx(layers, i));
        if (h->layer[i] == NULL) {
            return false;
        }
        h->layers++;
    }
    h->own = own != NULL ? read_layer(own) : NULL;
    return (own == NULL) == (h->own == NULL) && read_tests(h, doc, &s->tests);
}

int store_load(struct store *s, struct err *e)
{
    struct buf b = BUF_INIT;
    struct json_object *doc = NULL;
    char path[STORE_PATH];
    int rc;

    store_path(s, path, "replica.json");
    rc = files_read(path, DOC_MAX, &b, e);
    if (rc == RC_OK) {
        doc = json_tokener_parse((const char *)b.data);
        if (number(doc, "version") > STORE_VERSION) {
            rc = err_set(e, RC_REFUSED, "'%s' is of version %" PRIu64 ", which a newer clusterd has written",
                         path, number(doc, "version"));
        } else if (!read_all(s, doc)) {
            rc = err_set(e, RC_CORRUPT, "'%s' is damaged", path);
            err_hint(e, "move the folder away: then the replica begins anew");
        }
    }
    json_object_put(doc);
    buf_fini(&b);
    return rc;
}

void store_read_again(struct store *s)
{
    struct store_has *h = s->has;

    while (h->layers > 0) {
        store_drop_layer(s, h->layers - 1);
    }
    layer_free(h->own);
    h->own = NULL;
    h->lost = store_load(s, NULL) != RC_OK;
    store_count(s);
}

/* ---- writing ---- */

static void put(struct json_object *o, const char *name, struct json_object *value)
{
    (void)json_object_object_add(o, name, value);
}

static void put_number(struct json_object *o, const char *name, uint64_t n)
{
    put(o, name, json_object_new_uint64(n));
}

static void put_yes(struct json_object *o, const char *name, bool is)
{
    if (is) {
        put(o, name, json_object_new_boolean(true));
    }
}

static struct json_object *write_layer(const struct layer *l)
{
    struct json_object *o = json_object_new_object(), *disks = json_object_new_array();

    put_number(o, "point", l->at.point);
    put_number(o, "time_ms", (uint64_t)l->at.time_ms);
    put_yes(o, "quiesced", l->at.quiesced);
    put_yes(o, "kept", l->at.kept);
    if (l->coming != 0) {
        put_number(o, "coming", l->coming);
        put_number(o, "parts", l->parts);
    }
    for (unsigned i = 0; i < l->disks; i++) {
        struct json_object *d = json_object_new_object();

        put(d, "name", json_object_new_string(l->disk[i].name));
        put_number(d, "size", l->disk[i].size);
        put_number(d, "image", l->disk[i].image);
        put_yes(d, "below", l->disk[i].below);
        (void)json_object_array_add(disks, d);
    }
    put(o, "disks", disks);
    if (l->xml != NULL) {
        put(o, "xml", json_object_new_string(l->xml));
    }
    return o;
}

static void write_switch(const struct store *s, struct json_object *doc)
{
    if (s->wanted != WANTED_NOT) {
        put(doc, "wanted", json_object_new_string(s->wanted == WANTED_GIVEN ? "given" : "yes"));
    }
    put_number(doc, "wish", s->wish);
    put_yes(doc, "ran", s->ran);
    if (s->memory[0] != '\0') {
        put_number(doc, "still_ms", (uint64_t)s->still_ms);
        put(doc, "memory", json_object_new_string(s->memory));
    }
    put(doc, "priority", json_object_new_string(s->terms.priority));
    put_number(doc, "every_ms", s->terms.every_ms);
    put_number(doc, "limit", s->terms.limit);
}

static struct json_object *write_all(const struct store *s)
{
    const struct store_has *h = s->has;
    struct json_object *doc = json_object_new_object(), *layers = json_object_new_array(),
                       *tests = json_object_new_array();

    put_number(doc, "version", STORE_VERSION);
    put(doc, "state", json_object_new_string(s->state == STORE_TAKEN_OVER ? "taken-over" : "receiving"));
    put_number(doc, "keep", s->keep);
    write_switch(s, doc);
    put_number(doc, "image", h->image);
    for (unsigned i = 0; i < h->layers; i++) {
        (void)json_object_array_add(layers, write_layer(h->layer[i]));
    }
    put(doc, "layers", layers);
    if (h->own != NULL) {
        put(doc, "own", write_layer(h->own));
    }
    for (unsigned i = 0; i < s->tests; i++) {
        struct json_object *t = json_object_new_object();

        put(t, "folder", json_object_new_string(h->test[i].folder));
        put_number(t, "point", h->test[i].point);
        (void)json_object_array_add(tests, t);
    }
    put(doc, "tests", tests);
    return doc;
}

int store_save(struct store *s, struct err *e)
{
    struct json_object *doc = write_all(s);
    const char *text_of = json_object_to_json_string_ext(doc, JSON_C_TO_STRING_PRETTY);
    char path[STORE_PATH];
    int rc;

    store_path(s, path, "replica.json");
    rc = text_of != NULL ? files_replace(path, text_of, strlen(text_of), 0600, e)
                         : err_set(e, RC_NO_MEMORY, "there is no memory left");
    json_object_put(doc);
    return rc;
}
