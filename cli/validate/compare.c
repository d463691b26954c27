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

/* Appends to `out` the names of the hosts for which value() returns the text `wanted_value`, such as "
 * (node1, node2)". Starts at host index `first_host_index`. */
static void append_hosts_with_value(
    const struct inspection *in, const char *(*get_value)(const struct inspected *host, const void *context),
    const void *context, const char *wanted_value, unsigned first_host_index, char *out, size_t size)
{
    unsigned names = 0;
    char more[32];

    for (unsigned i = first_host_index; i < in->hosts; i++) {
        const char *v = get_value(&in->host[i], context);

        if (v != NULL && strcmp(v, wanted_value) == 0 && names++ < NAMES_MAX) {
            append_string(out, size, names == 1 ? " (" : ", ");
            append_string(out, size, in->host[i].host);
        }
    }
    (void)snprintf(more, sizeof more, " and %u more", names - NAMES_MAX);
    append_string(out, size, names > NAMES_MAX ? more : "");
    append_string(out, size, ")");
}

/* Whether value() returns the text `wanted_value` for any host whose index is below `host_index`. */
static bool earlier_host_has_value(const struct inspection *in,
                                   const char *(*get_value)(const struct inspected *host_index,
                                                            const void *context),
                                   const void *context, const char *wanted_value, unsigned host_index)
{
    for (unsigned i = 0; i < host_index; i++) {
        const char *v = get_value(&in->host[i], context);

        if (v != NULL && strcmp(v, wanted_value) == 0) {
            return true;
        }
    }
    return false;
}

unsigned compare_value_across_hosts(const struct inspection *in,
                                    const char *(*get_value)(const struct inspected *host,
                                                             const void *context),
                                    const void *context, char *out, size_t size)
{
    unsigned values = 0;
    char first[256] = "";

    out[0] = '\0';
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *v = get_value(&in->host[i], context);
        char of[256];

        if (v == NULL) {
            continue;
        }
        (void)snprintf(of, sizeof of, "%s", v);
        if (earlier_host_has_value(in, get_value, context, of, i)) {
            continue;
        }
        if (values++ == 0) {
            (void)snprintf(first, sizeof first, "%s", of);
        }
        append_string(out, size, values > 1 ? ", " : "");
        append_string(out, size, of);
        append_hosts_with_value(in, get_value, context, of, i, out, size);
    }
    if (values == 1) {
        (void)snprintf(out, size, "%s", first);
    }
    return values;
}

struct member {
    const char *topic, *key;
};

static const char *host_fact_text(const struct inspected *host, const void *topic_and_key)
{
    const struct member *m = topic_and_key;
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
