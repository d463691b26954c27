#include "findings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/parserInternals.h>

/* Earlier releases have published the test IDs, so they cannot change. For the IDs that read badly,
 * reports show these titles instead. */
/* released wording */
static const struct {
    const char *topic, *test, *title;
} titles[] = {
    {"cluster", "size", "cluster size"},
    {"names", "dns", "dependence on DNS"},
    {"system", "answer", "host access"},
    {"system", "rights", "privileges"},
    {"system", "other managers", "other cluster managers"},
    {"system", "token", "corosync token timeout"},
    {"system", "identity", "host identity"},
    {"processors", "flags", "CPU flags"},
    {"processors", "vendor", "CPU vendor"},
    {"processors", "newest common model", "newest common CPU model"},
    {"memory", "overcommit", "memory overcommit"},
    {"memory", "disk requests", "asynchronous I/O limit"},
    {"memory", "space", "free disk space"},
    {"memory", "journal's disk", "journal disk latency"},
    {"memory", "limit", "memory limit"},
    {"names", "name", "host name"},
    {"names", "known", "name resolution"},
    {"names", "names", "host names"},
    {"network", "addresses", "IP addresses"},
    {"network", "reach", "connectivity"},
    {"libvirt", "hook", "libvirt hook"},
    {"libvirt", "VMs at a shutdown", "VMs at host shutdown"},
    {"libvirt", "ports of moves", "migration ports"},
    {"libvirt", "access", "libvirt access"},
    {"libvirt", "QEMU's user", "QEMU user"},
    {"libvirt", "libvirt's networks", "libvirt networks"},
    {"certificates", "authority", "certificate authority"},
    {"vms", "processor", "CPU model"},
};

void findings_init(struct findings *f)
{
    *f = (struct findings){.topics = json_object_new_array()};
}

void findings_fini(struct findings *f)
{
    json_object_put(f->topics);
    f->topics = NULL;
}

static void sanitize_text(char *text)
{
    char *to = text;

    for (int len; *text != '\0'; text += len) {
        int c;

        len = 4;
        c = xmlGetUTF8Char((const unsigned char *)text, &len);
        if (c < 0) {
            len = 1;
        }
        if (c < 0 || (c >= 0x7f && c < 0xa0) || !xmlIsCharQ(c)) {
            *to++ = '?';
        } else if (c < 0x20) {
            *to++ = ' ';
        } else {
            for (int i = 0; i < len; i++) {
                *to++ = text[i];
            }
        }
    }
    *to = '\0';
}

struct json_object *findings_sanitized_json_string(const char *text)
{
    char *copy = text != NULL ? strdup(text) : NULL;
    struct json_object *o;

    if (copy == NULL) {
        return NULL;
    }
    sanitize_text(copy);
    o = json_object_new_string(copy);
    free(copy);
    return o;
}

static void put_sanitized_text(struct json_object *o, const char *key, const char *text)
{
    put_json(o, key, findings_sanitized_json_string(text));
}

void findings_begin_topic(struct findings *f, const char *topic, const char *title)
{
    struct json_object *o = json_object_new_object();

    put_sanitized_text(o, "topic", topic);
    put_sanitized_text(o, "title", title);
    f->tests = json_object_new_array();
    put_json(o, "tests", f->tests);
    append_json(f->topics, o);
}

static struct json_object *last_element(struct json_object *array)
{
    return json_object_array_get_idx(array, json_object_array_length(array) - 1);
}

static const char *title_for_test(const char *topic, const char *test)
{
    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        if (strcmp(titles[i].topic, topic) == 0 && strcmp(titles[i].test, test) == 0) {
            return titles[i].title;
        }
    }
    return test;
}

void findings_add(struct findings *f, enum verdict verdict, const char *host, const char *test_id,
                  const char *remedy, const char *observation_format, ...)
{
    struct json_object *o = json_object_new_object();
    char *text = NULL;
    va_list ap;

    va_start(ap, observation_format);
    if (vasprintf(&text, observation_format, ap) < 0) {
        abort();
    }
    va_end(ap);
    put_sanitized_text(o, "result", verdict_word(verdict));
    put_sanitized_text(o, "host", host);
    put_sanitized_text(o, "test", test_id);
    put_sanitized_text(o, "title", title_for_test(get_text(last_element(f->topics), "topic"), test_id));
    put_sanitized_text(o, "seen", text);
    put_sanitized_text(o, "remedy", remedy);
    append_json(f->tests, o);
    f->count[verdict]++;
    free(text);
}

void findings_set_last_test_title(struct findings *f, const char *title)
{
    put_sanitized_text(last_element(f->tests), "title", title);
}

void findings_mark_last_test_as_load_dependent(struct findings *f)
{
    put_json(last_element(f->tests), "depends_on_load", json_object_new_boolean(true));
}

static enum verdict verdict_of(struct json_object *test)
{
    const char *result = get_text(test, "result");
    enum verdict v = PASSED;

    while (v < FAILED && strcmp(verdict_word(v), result) != 0) {
        v++;
    }
    return v;
}

void findings_remove_matching(struct findings *f,
                              bool (*should_remove)(struct json_object *topic, struct json_object *test))
{
    for (size_t i = 0; i < json_object_array_length(f->topics); i++) {
        struct json_object *topic = json_object_array_get_idx(f->topics, i),
                           *tests = json_object_object_get(topic, "tests");

        for (size_t k = json_object_array_length(tests); k-- > 0;) {
            struct json_object *test = json_object_array_get_idx(tests, k);

            if (should_remove(topic, test)) {
                f->count[verdict_of(test)]--;
                (void)json_object_array_del_idx(tests, k, 1);
            }
        }
    }
}

enum verdict findings_overall_verdict(const struct findings *f)
{
    return f->count[FAILED] > 0 ? FAILED : f->count[WARNING] > 0 ? WARNING : PASSED;
}

const char *verdict_word(enum verdict v)
{
    static const char *const word[VERDICTS] = {"passed", "warning", "failed"};

    return word[v];
}
