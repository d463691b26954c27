/* Reads an audit trail that `scenario` wrote (tests/scenarios/rows.h), and prints its recoveries.
 *
 *   tell ROWS [cut]   cut: older rows exist, but are not in the file */
#include "output/output.h"
#include "recoveries/recoveries.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BEGIN_S 1767225600 /* a scenario's time begins at 0 */

static void put_text_or_null(struct json_object *e, const char *key, const char *text)
{
    (void)json_object_object_add(e, key, text[0] != '\0' ? json_object_new_string(text) : NULL);
}

static struct json_object *event(char *line)
{
    static const char *const keys[] = {"time", "term", "index", "op", "kind", "node", "vm", "text", "why"};
    struct json_object *e = json_object_new_object();

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        char *value = strsep(&line, "\t"), text[40];

        if (i == 0) {
            long long ms = atoll(value);
            time_t s = BEGIN_S + ms / 1000;
            size_t len = strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", gmtime(&s));

            (void)snprintf(text + len, sizeof text - len, ".%03lldZ", ms % 1000);
            value = text;
        }
        put_text_or_null(e, keys[i], value != NULL ? value : "");
    }
    while (line != NULL && strchr(line, '=') != NULL) {
        const char *key = strsep(&line, "=");

        if (get_json(e, "fields") == NULL) {
            put_json(e, "fields", json_object_new_object());
        }
        put_text(get_json(e, "fields"), key, strsep(&line, "\t"));
    }
    return e;
}

int main(int argc, char **argv)
{
    FILE *f = argc > 1 ? fopen(argv[1], "r") : NULL;
    struct recoveries *r = recoveries_new(argc > 2);
    struct json_object *document;
    char line[2048];

    if (f == NULL) {
        fprintf(stderr, "usage: tell ROWS [cut]\n");
        return 2;
    }
    while (fgets(line, sizeof line, f) != NULL) {
        struct json_object *e;

        line[strcspn(line, "\n")] = '\0';
        e = event(line);
        recoveries_add_row(r, e);
        json_object_put(e);
    }
    fclose(f);
    document = recoveries_to_json(r, NULL, NULL);
    recoveries_print(document);
    json_object_put(document);
    recoveries_free(r);
    return 0;
}
