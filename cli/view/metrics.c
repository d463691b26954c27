#include "metrics.h"

#include "common/json.h"
#include "output/output.h"

/* Escapes line breaks and backslashes, and also double quotes if `escape_quotes`. */
static void write_escaped_text(FILE *out, const char *text, bool escape_quotes)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '\n') {
            (void)fputs("\\n", out);
        } else if (*p == '\\' || (escape_quotes && *p == '"')) {
            (void)fprintf(out, "\\%c", *p);
        } else {
            (void)fputc(*p, out);
        }
    }
}

static void write_labels(FILE *out, struct json_object *labels)
{
    char before = '{';

    if (labels == NULL || json_object_object_length(labels) == 0) {
        return;
    }
    JSON_EACH(labels, it)
    {
        (void)fprintf(out, "%c%s=\"", before, json_object_iter_peek_name(&it));
        write_escaped_text(out, json_object_get_string(json_object_iter_peek_value(&it)), true);
        (void)fputc('"', out);
        before = ',';
    }
    (void)fputc('}', out);
}

void metrics_write(FILE *out, struct json_object *families)
{
    for (size_t i = 0; i < out_length(families); i++) {
        struct json_object *f = json_object_array_get_idx(families, i), *samples = out_get(f, "samples");
        const char *name = out_text(f, "name");

        (void)fprintf(out, "# HELP %s ", name);
        write_escaped_text(out, out_text(f, "help"), false);
        (void)fprintf(out, "\n# TYPE %s %s\n", name, out_text(f, "type"));
        for (size_t k = 0; k < out_length(samples); k++) {
            struct json_object *s = json_object_array_get_idx(samples, k);

            /* For a histogram, "part" is the suffix of the series name, such as "_bucket". */
            (void)fprintf(out, "%s%s", name, out_is_null(s, "part") ? "" : out_text(s, "part"));
            write_labels(out, out_get(s, "labels"));
            (void)fprintf(out, " %s\n", json_object_to_json_string(out_get(s, "value")));
        }
    }
}
