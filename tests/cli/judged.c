#include "judged.h"

#include <stdlib.h>
#include <string.h>

#include "common/json.h"
#include "output/output.h"

static struct json_object *parse(const char *text)
{
    char *copy = strdup(text);
    struct json_object *o;

    for (char *p = copy; (p = strchr(p, '\'')) != NULL;) {
        *p = '"';
    }
    o = json_tokener_parse(copy);
    free(copy);
    if (o == NULL) {
        abort(); /* a test that is no JSON */
    }
    return o;
}

void judged_init(struct judged *j, const char *hosts, const char *status,
                 void (*fn)(const struct inspection *in, struct findings *f))
{
    struct json_object *all = parse(hosts);

    *j = (struct judged){.hosts = all,
                         .in = {.host = calloc((size_t)json_object_object_length(all), sizeof *j->in.host),
                                .status = status != NULL ? parse(status) : NULL}};
    JSON_EACH(all, it)
    {
        struct json_object *facts = json_object_iter_peek_value(&it);

        j->in.host[j->in.hosts++] = (struct inspected){.host = json_object_iter_peek_name(&it),
                                                       .facts = json_object_get(facts),
                                                       .probed = json_object_get(out_get(facts, "probed"))};
    }
    j->in.fences = json_object_get(out_get(j->in.status, "fences"));
    j->in.plans = json_object_get(out_get(j->in.status, "plans"));
    j->in.models = json_object_get(out_get(j->in.status, "models"));
    j->in.stops = json_object_get(out_get(j->in.status, "stops"));
    j->in.options = json_object_get(out_get(j->in.status, "options"));
    j->in.volumes = json_object_get(out_get(j->in.status, "volumes"));
    j->in.networks = json_object_get(out_get(j->in.status, "networks"));
    findings_init(&j->f);
    findings_begin_topic(&j->f, "test", "Test");
    fn(&j->in, &j->f);
}

void judged_fini(struct judged *j)
{
    for (unsigned i = 0; i < j->in.hosts; i++) {
        json_object_put(j->in.host[i].facts);
        json_object_put(j->in.host[i].probed);
    }
    free(j->in.host);
    json_object_put(j->in.status);
    json_object_put(j->in.fences);
    json_object_put(j->in.plans);
    json_object_put(j->in.models);
    json_object_put(j->in.stops);
    json_object_put(j->in.options);
    json_object_put(j->in.volumes);
    json_object_put(j->in.networks);
    json_object_put(j->hosts);
    findings_fini(&j->f);
}

static bool member_equals(struct json_object *o, const char *key, const char *text)
{
    return text == NULL ? out_is_null(o, key) : !out_is_null(o, key) && strcmp(out_text(o, key), text) == 0;
}

static const char *find(const struct judged *j, enum verdict verdict, const char *host, const char *test,
                        const char *member)
{
    for (size_t i = 0; i < out_length(j->f.topics); i++) {
        struct json_object *tests = out_get(json_object_array_get_idx(j->f.topics, i), "tests");

        for (size_t k = 0; k < out_length(tests); k++) {
            struct json_object *t = json_object_array_get_idx(tests, k);

            if (member_equals(t, "result", verdict_word(verdict)) && member_equals(t, "host", host) &&
                member_equals(t, "test", test)) {
                return out_text(t, member);
            }
        }
    }
    return NULL;
}

const char *judged_seen(const struct judged *j, enum verdict verdict, const char *host, const char *test)
{
    return find(j, verdict, host, test, "seen");
}

const char *judged_remedy(const struct judged *j, enum verdict verdict, const char *host, const char *test)
{
    return find(j, verdict, host, test, "remedy");
}
