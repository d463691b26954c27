#include "compare.h"

#include <stdio.h>
#include <string.h>

#include "output/output.h"

#define NAMES_MAX 8 /* most hosts to name for one value; any further hosts are only counted */

static void append_string(char *out, size_t size, const char *text)
{
    size_t n = strlen(out);

    (void)snprintf(out + n, size - n, "%s", text);
}

/* Appends to `out` the names of the hosts for which value() returns the text `of`, such as " (node1,
 * node2)". Starts at host index `first`. */
static void append_hosts_with_value(const struct inspection *in,
                                    const char *(*value)(const struct inspected *host, const void *x),
                                    const void *x, const char *of, unsigned first, char *out, size_t size)
{
    unsigned names = 0;
    char more[32];

    for (unsigned i = first; i < in->hosts; i++) {
        const char *v = value(&in->host[i], x);

        if (v != NULL && strcmp(v, of) == 0 && names++ < NAMES_MAX) {
            append_string(out, size, names == 1 ? " (" : ", ");
            append_string(out, size, in->host[i].host);
        }
    }
    (void)snprintf(more, sizeof more, " and %u more", names - NAMES_MAX);
    append_string(out, size, names > NAMES_MAX ? more : "");
    append_string(out, size, ")");
}

/* Whether value() returns the text `of` for any host whose index is below `host`. */
static bool earlier_host_has_value(const struct inspection *in,
                                   const char *(*value)(const struct inspected *host, const void *x),
                                   const void *x, const char *of, unsigned host)
{
    for (unsigned i = 0; i < host; i++) {
        const char *v = value(&in->host[i], x);

        if (v != NULL && strcmp(v, of) == 0) {
            return true;
        }
    }
    return false;
}

unsigned compare_value_across_hosts(const struct inspection *in,
                                    const char *(*value)(const struct inspected *host, const void *x),
                                    const void *x, char *out, size_t size)
{
    unsigned values = 0;
    char first[256] = "";

    out[0] = '\0';
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *v = value(&in->host[i], x);
        char of[256];

        if (v == NULL) {
            continue;
        }
        (void)snprintf(of, sizeof of, "%s", v);
        if (earlier_host_has_value(in, value, x, of, i)) {
            continue;
        }
        if (values++ == 0) {
            (void)snprintf(first, sizeof first, "%s", of);
        }
        append_string(out, size, values > 1 ? ", " : "");
        append_string(out, size, of);
        append_hosts_with_value(in, value, x, of, i, out, size);
    }
    if (values == 1) {
        (void)snprintf(out, size, "%s", first);
    }
    return values;
}

struct member {
    const char *topic, *key;
};

static const char *host_fact_text(const struct inspected *host, const void *x)
{
    const struct member *m = x;
    struct json_object *facts = judge_get_host_topic_facts(host, m->topic);

    return out_is_null(facts, m->key) || judge_get_text_or_dash(facts, m->key)[0] == '\0'
               ? NULL
               : judge_get_text_or_dash(facts, m->key);
}

unsigned compare_fact_across_hosts(const struct inspection *in, const char *topic, const char *key, char *out,
                                   size_t size)
{
    const struct member m = {topic, key};

    return compare_value_across_hosts(in, host_fact_text, &m, out, size);
}
