/* store_index.c - reads and writes replica.json, which describes a replica (docs/dev/data-formats.md). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/files.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/name.h"
#include "common/rc.h"
#include "replica/delta/cipher.h"
#include "replica/protocol/message.h"
#include "replica/store/store_impl.h"

#define DOC_MAX (32u << 20)

/* ---- the checksum of a backup's index: its last member, which covers the text before it ---- */

#define CHECKSUM_KEY    "index_checksum"
#define CHECKSUM_START  "\"" CHECKSUM_KEY "\":\""
#define CHECKSUM_DIGITS 16

/* Computes the checksum, and returns its offset in the text, or 0 if the text has none. */
static size_t compute_index_checksum(const char *text, char out[CHECKSUM_DIGITS + 1])
{
    const char *member = strstr(text, CHECKSUM_START);
    size_t len = member != NULL ? (size_t)(member - text) + strlen(CHECKSUM_START) : 0;

    (void)snprintf(out, CHECKSUM_DIGITS + 1, "%016" PRIx64, (uint64_t)XXH3_64bits(text, len));
    return len;
}

static bool needs_index_checksum(const struct store_index *h)
{
    for (unsigned i = 0; i < h->layers; i++) {
        for (unsigned k = 0; k < h->layer[i]->disks; k++) {
            if (h->layer[i]->disk[k].sums.exist) {
                return true;
            }
        }
    }
    return false;
}

static bool is_index_checksum_valid(const struct store_index *h, const char *text)
{
    char checksum[CHECKSUM_DIGITS + 1];
    size_t at = compute_index_checksum(text, checksum);

    return at > 0 ? strncmp(text + at, checksum, CHECKSUM_DIGITS) == 0 : !needs_index_checksum(h);
}

/* ---- reading replica.json ---- */

static uint64_t get_uint_member(struct json_object *o, const char *name)
{
    struct json_object *v = get_json(o, name);

    return json_object_is_type(v, json_type_int) ? json_object_get_uint64(v) : 0;
}

static struct json_object *get_list_member(struct json_object *o, const char *name, size_t *n)
{
    struct json_object *v = get_json(o, name);

    *n = list_length(v);
    return v;
}

static bool parse_layer_disks(struct layer *l, struct json_object *o)
{
    size_t n;
    struct json_object *all = get_list_member(o, "disks", &n);

    if (n > DELTA_DISKS_MAX) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        struct json_object *d = json_object_array_get_idx(all, i);
        struct layer_disk *to = &l->disk[l->disks++];
        const char *name = message_get_text(d, "name");

        if (*name == '\0' || strchr(name, '/') != NULL || strlen(name) >= sizeof to->name) {
            return false;
        }
        memcpy(to->name, name, strlen(name) + 1);
        to->size = get_uint_member(d, "size");
        to->image = (uint32_t)get_uint_member(d, "image");
        to->below = get_bool(d, "below");
        to->device = get_bool(d, "device");
        to->sums = (struct layer_sums){.exist = get_json(d, "sums") != NULL,
                                       .file = (uint32_t)get_uint_member(d, "sums"),
                                       .digest = get_uint_member(d, "sums_digest"),
                                       .image_bytes = get_uint_member(d, "image_bytes")};
    }
    return true;
}

static struct layer *parse_layer(struct json_object *o)
{
    struct layer *l = calloc(1, sizeof *l);
    const char *xml = message_get_text(o, "xml");

    if (l == NULL) {
        return NULL;
    }
    l->at = (struct store_point){.point = get_uint_member(o, "point"),
                                 .time_ms = (int64_t)get_uint_member(o, "time_ms"),
                                 .quiesced = get_bool(o, "quiesced"),
                                 .kept = get_bool(o, "kept")};
    l->by_operator = get_bool(o, "by_operator");
    l->coming = get_uint_member(o, "coming");
    l->parts = (uint32_t)get_uint_member(o, "parts");
    l->xml = *xml ? strdup(xml) : NULL;
    if (!parse_layer_disks(l, o) || (*xml && l->xml == NULL)) {
        layer_free(l);
        return NULL;
    }
    return l;
}

static bool parse_test_copies(struct store_index *h, struct json_object *doc, unsigned *test_count)
{
    size_t n;
    struct json_object *all = get_list_member(doc, "tests", &n);

    for (size_t i = 0; i < n && n <= STORE_TESTS_MAX; i++) {
        struct json_object *t = json_object_array_get_idx(all, i);
        const char *folder = message_get_text(t, "folder");

        if (strlen(folder) >= STORE_PATH) {
            return false;
        }
        memcpy(h->test[i].folder, folder, strlen(folder) + 1);
        h->test[i].point = get_uint_member(t, "point");
        *test_count = (unsigned)i + 1;
    }
    return n <= STORE_TESTS_MAX;
}

static void parse_failover_state(struct store *s, struct json_object *doc)
{
    const char *wanted = message_get_text(doc, "wanted");

    s->wanted = strcmp(wanted, "given") == 0 ? WANTED_GIVEN : *wanted != '\0' ? WANTED : WANTED_NOT;
    s->wish = get_uint_member(doc, "wish");
    s->ran = get_bool(doc, "ran");
    s->still_ms = (int64_t)get_uint_member(doc, "still_ms");
    (void)snprintf(s->memory, sizeof s->memory, "%s", message_get_text(doc, "memory"));
    (void)snprintf(s->terms.priority, sizeof s->terms.priority, "%s", message_get_text(doc, "priority"));
    s->terms.every_ms = (uint32_t)get_uint_member(doc, "every_ms");
    s->terms.limit = get_uint_member(doc, "limit");
}

static bool layer_has_devices(const struct layer *l)
{
    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        if (l->disk[i].device) {
            return true;
        }
    }
    return false;
}

/* Call this after the layers have been parsed. */
static bool parse_storage(struct store_index *h, struct json_object *doc)
{
    const char *storage = message_get_text(doc, "storage");

    if (storage[0] != '\0' && (!store_is_valid_storage(storage) || (h->own != NULL && h->layers == 0))) {
        return false;
    }
    for (unsigned i = 0; i < h->layers && storage[0] == '\0'; i++) {
        if (layer_has_devices(h->layer[i])) {
            return false;
        }
    }
    (void)snprintf(h->storage, sizeof h->storage, "%s", storage);
    (void)snprintf(h->secret, sizeof h->secret, "%s", message_get_text(doc, "secret"));
    h->created = get_uint_member(doc, "created");
    return !layer_has_devices(h->own);
}

static bool parse_index(struct store *s, struct json_object *doc)
{
    struct json_object *own = get_json(doc, "own");
    struct store_index *h = s->has;
    size_t n;
    struct json_object *layers = get_list_member(doc, "layers", &n);

    if (n > STORE_LAYERS_MAX || get_uint_member(doc, "version") == 0) {
        return false;
    }
    s->state = strcmp(message_get_text(doc, "state"), "taken-over") == 0 ? STORE_TAKEN_OVER : STORE_RECEIVING;
    s->keep = (uint32_t)get_uint_member(doc, "keep");
    h->keep_weekly = (uint32_t)get_uint_member(doc, "keep_weekly");
    h->keep_monthly = (uint32_t)get_uint_member(doc, "keep_monthly");
    h->before_jump_ms = (int64_t)get_uint_member(doc, "before_jump_ms");
    h->after_jump_ms = (int64_t)get_uint_member(doc, "after_jump_ms");
    h->operator_point = get_uint_member(doc, "operator_point");
    parse_failover_state(s, doc);
    json_object_put(h->settings);
    h->settings = json_object_get(get_typed(doc, "settings", json_type_object));
    h->image = (uint32_t)get_uint_member(doc, "image");
    for (size_t i = 0; i < n; i++) {
        h->layer[i] = parse_layer(json_object_array_get_idx(layers, i));
        if (h->layer[i] == NULL) {
            return false;
        }
        h->layers++;
    }
    h->own = own != NULL ? parse_layer(own) : NULL;
    return (own == NULL) == (h->own == NULL) && parse_test_copies(h, doc, &s->tests) && parse_storage(h, doc);
}

/* Returns RC_NOT_FOUND if replica.json does not exist. */
int store_load_index(struct store *s, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    AUTO_JSON struct json_object *doc = NULL;
    char path[STORE_PATH];
    int rc;

    store_format_file_path(s, path, STORE_INDEX_FILE);
    rc = files_read(path, DOC_MAX, &b, e);
    if (rc == RC_OK) {
        doc = json_tokener_parse((const char *)b.data);
        if (get_uint_member(doc, "version") > STORE_VERSION) {
            rc =
                err_set(e, RC_REFUSED, "'%s' has format version %" PRIu64 ", which requires a newer clusterd",
                        path, get_uint_member(doc, "version"));
        } else if (!parse_index(s, doc) || !is_index_checksum_valid(s->has, (const char *)b.data)) {
            rc = err_set(e, RC_CORRUPT, "'%s' is damaged", path);
            err_hint(e, "move the replica's directory to another location; replication then restarts with a "
                        "full copy");
        }
    }
    return rc;
}

void store_reload_index(struct store *s)
{
    struct store_index *h = s->has;

    while (h->layers > 0) {
        store_drop_layer(s, h->layers - 1);
    }
    layer_free(h->own);
    h->own = NULL;
    h->lost = store_load_index(s, NULL) != RC_OK;
    store_rebuild_recovery_point_list(s);
}

/* ---- writing replica.json ---- */

static void put_number(struct json_object *o, const char *name, uint64_t n)
{
    put_json(o, name, json_object_new_uint64(n));
}

static void put_flag_if_true(struct json_object *o, const char *name, bool value)
{
    if (value) {
        put_bool(o, name, true);
    }
}

static struct json_object *serialize_layer(const struct layer *l)
{
    struct json_object *o = json_object_new_object(), *disks = json_object_new_array();

    put_number(o, "point", l->at.point);
    put_number(o, "time_ms", (uint64_t)l->at.time_ms);
    put_flag_if_true(o, "quiesced", l->at.quiesced);
    put_flag_if_true(o, "kept", l->at.kept);
    put_flag_if_true(o, "by_operator", l->by_operator);
    if (l->coming != 0) {
        put_number(o, "coming", l->coming);
        put_number(o, "parts", l->parts);
    }
    for (unsigned i = 0; i < l->disks; i++) {
        struct json_object *d = json_object_new_object();

        put_text(d, "name", l->disk[i].name);
        put_number(d, "size", l->disk[i].size);
        put_number(d, "image", l->disk[i].image);
        put_flag_if_true(d, "below", l->disk[i].below);
        put_flag_if_true(d, "device", l->disk[i].device);
        if (l->disk[i].sums.exist) {
            put_number(d, "sums", l->disk[i].sums.file);
            put_number(d, "sums_digest", l->disk[i].sums.digest);
            put_number(d, "image_bytes", l->disk[i].sums.image_bytes);
        }
        append_json(disks, d);
    }
    put_json(o, "disks", disks);
    if (l->xml != NULL) {
        put_text(o, "xml", l->xml);
    }
    return o;
}

static void put_failover_state(const struct store *s, struct json_object *doc)
{
    if (s->wanted != WANTED_NOT) {
        put_text(doc, "wanted", s->wanted == WANTED_GIVEN ? "given" : "yes");
    }
    put_number(doc, "wish", s->wish);
    put_flag_if_true(doc, "ran", s->ran);
    if (s->memory[0] != '\0') {
        put_number(doc, "still_ms", (uint64_t)s->still_ms);
        put_text(doc, "memory", s->memory);
    }
    put_text(doc, "priority", s->terms.priority);
    put_number(doc, "every_ms", s->terms.every_ms);
    put_number(doc, "limit", s->terms.limit);
}

static unsigned index_version(const struct store *s)
{
    for (unsigned i = 0; i < s->has->layers; i++) {
        if (cipher_has_labels(s->has->layer[i]->xml)) {
            return STORE_VERSION;
        }
    }
    return store_is_on_devices(s) ? STORE_VERSION_DEVICES : STORE_VERSION_FILES;
}

static struct json_object *serialize_index(const struct store *s)
{
    const struct store_index *h = s->has;
    struct json_object *doc = json_object_new_object(), *layers = json_object_new_array(),
                       *tests = json_object_new_array();

    put_number(doc, "version", index_version(s));
    if (store_is_on_devices(s)) {
        put_text(doc, "storage", h->storage);
        put_text(doc, "secret", h->secret);
        put_number(doc, "created", h->created);
    }
    put_text(doc, "state", s->state == STORE_TAKEN_OVER ? "taken-over" : "receiving");
    put_number(doc, "keep", s->keep);
    if (s->each) {
        put_number(doc, "keep_weekly", h->keep_weekly);
        put_number(doc, "keep_monthly", h->keep_monthly);
        put_number(doc, "operator_point", h->operator_point);
    }
    if (h->after_jump_ms != 0) {
        put_number(doc, "before_jump_ms", (uint64_t)h->before_jump_ms);
        put_number(doc, "after_jump_ms", (uint64_t)h->after_jump_ms);
    }
    put_failover_state(s, doc);
    put_number(doc, "image", h->image);
    for (unsigned i = 0; i < h->layers; i++) {
        append_json(layers, serialize_layer(h->layer[i]));
    }
    put_json(doc, "layers", layers);
    if (h->own != NULL) {
        put_json(doc, "own", serialize_layer(h->own));
    }
    for (unsigned i = 0; i < s->tests; i++) {
        struct json_object *t = json_object_new_object();

        put_text(t, "folder", h->test[i].folder);
        put_number(t, "point", h->test[i].point);
        append_json(tests, t);
    }
    put_json(doc, "tests", tests);
    if (h->settings != NULL) {
        put_json(doc, "settings", json_object_get(h->settings));
    }
    if (needs_index_checksum(h)) {
        put_text(doc, CHECKSUM_KEY, "0000000000000000");
    }
    return doc;
}

int store_save_index(struct store *s, struct err *e)
{
    AUTO_JSON struct json_object *doc = serialize_index(s);
    const char *serialized = json_object_to_json_string_ext(doc, JSON_C_TO_STRING_PRETTY);
    AUTO_FREE char *text = serialized != NULL ? strdup(serialized) : NULL;
    char path[STORE_PATH], checksum[CHECKSUM_DIGITS + 1];

    if (text == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (needs_index_checksum(s->has)) {
        size_t at = compute_index_checksum(text, checksum);

        memcpy(text + at, checksum, CHECKSUM_DIGITS);
    }
    store_format_file_path(s, path, STORE_INDEX_FILE);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer does not know AUTO_FREE */
    return files_replace(path, text, strlen(text), 0600, e);
}
