#include "parameters.h"

#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/event.h"
#include "output/output.h"
#include "request/query.h"
#include "read_file.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* Reads one line from the terminal without echo. The caller frees the result. Returns NULL after printing
 * an error. */
static char *prompt_for_secret(struct cli *c, const char *key, size_t *len)
{
    char prompt[160], *typed, *text;

    (void)snprintf(prompt, sizeof prompt, "%s: ", key);
    typed = getpass(prompt);
    text = typed != NULL ? strdup(typed) : NULL;
    if (text == NULL) {
        (void)cli_refuse(c, RC_BAD_INPUT, NULL, "cannot read parameter '%s' from the terminal", key);
        return NULL;
    }
    *len = strlen(text);
    read_file_keep(c, "-", text, *len);
    return text;
}

int parameters_read_value(struct cli *c, const char *key, const char *path, struct json_object *pairs)
{
    size_t len = 0, skip, line;
    char *text = strcmp(path, "-") == 0 && isatty(STDIN_FILENO) && get_json(c->files, path) == NULL
                     ? prompt_for_secret(c, key, &len)
                     : read_file(c, path, EVENT_VALUE_MAX, "a parameter value", &len);
    int rc = 0;

    if (text == NULL) {
        return RC_BAD_INPUT;
    }
    skip = g_str_has_prefix(text, BYTE_ORDER_MARK) ? strlen(BYTE_ORDER_MARK) : 0;
    line = strcspn(text + skip, "\r\n");
    if (line == 0 || skip + line + strspn(text + skip + line, "\r\n") != len) {
        rc = cli_refuse(c, RC_BAD_INPUT, "the file must contain only the parameter's value, on a single line",
                        "cannot read parameter '%s' from '%s': %s", key, path,
                        line == 0 ? "the first line is empty" : "the file is not a single line of text");
    } else {
        put_json(pairs, key, json_object_new_string_len(text + skip, (int)line));
    }
    free(text);
    return rc;
}

static int read_parameters_from_files(struct cli *c, struct json_object *files, struct json_object *pairs)
{
    unsigned from_input = 0;

    JSON_EACH(files, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (out_get(pairs, key) != NULL) {
            return cli_refuse(c, RC_USAGE, "specify the parameter only once",
                              "parameter '%s' is given both as KEY=VALUE and by --from-file", key);
        }
        from_input += strcmp(out_text(files, key), "-") == 0;
    }
    if (from_input > 1) {
        return cli_refuse(c, RC_USAGE, "put the other values into files: --from-file KEY=FILE",
                          "only one parameter can be read from standard input");
    }
    JSON_EACH(files, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        int rc =
            parameters_read_value(c, key, json_object_get_string(json_object_iter_peek_value(&it)), pairs);

        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int parameters_read(struct cli *c, struct json_object **pairs)
{
    AUTO_JSON struct json_object *options = json_object_new_object();
    int rc = query_option_pairs(c, "from-file", "files", "write it as KEY=FILE, or KEY=- for standard input",
                                options);

    *pairs = rc == 0 ? query_pairs(c, 1) : NULL;
    if (*pairs == NULL) {
        rc = RC_USAGE;
    } else if (out_get(options, "files") != NULL) {
        rc = read_parameters_from_files(c, out_get(options, "files"), *pairs);
    }
    if (rc != 0) {
        json_object_put(*pairs);
        *pairs = NULL;
    }
    return rc;
}
