/* faults.c - collects and prints the mistakes in a configuration file. */
#include "config/model.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "request/client.h"
#include "output/output.h"

struct json_object *config_fault(struct config_file *f, long line, const char *hint, const char *fmt, ...)
{
    struct json_object *fault = json_object_new_object();
    char text[1024];
    int len = line > 0 ? snprintf(text, sizeof text, "line %ld: ", line) : 0;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text + len, sizeof text - (size_t)len, fmt, ap);
    va_end(ap);
    put_text(fault, "message", text);
    put_text(fault, "hint", hint);
    put_int(fault, "line", line);
    put_int(fault, "number", (int64_t)out_length(f->faults));
    append_json(f->faults, fault);
    return fault;
}

static int compare_faults_by_line(const void *a, const void *b)
{
    struct json_object *x = *(struct json_object *const *)a, *y = *(struct json_object *const *)b;
    const char *key = out_int(x, "line") != out_int(y, "line") ? "line" : "number";

    return (out_int(x, key) > out_int(y, key)) - (out_int(x, key) < out_int(y, key));
}

void config_add_cause(struct json_object *causes, int rc, const char *message, const char *hint)
{
    struct errs one = {.n = 1};
    AUTO_JSON struct json_object *list = NULL;

    (void)err_set(&one.v[0], rc, "%s", message);
    err_hint(&one.v[0], "%s", hint);
    list = json_errors(&one);
    append_json(causes, json_object_get(json_object_array_get_idx(list, 0)));
}

int config_print_faults(struct cli *c, struct config_file *f)
{
    AUTO_JSON struct json_object *causes = json_object_new_array();
    struct err first = ERR_INIT;

    json_object_array_sort(f->faults, compare_faults_by_line);
    for (size_t i = 0; i < out_length(f->faults); i++) {
        struct json_object *fault = json_object_array_get_idx(f->faults, i);

        config_add_cause(causes, RC_BAD_INPUT, get_text(fault, "message"), get_text(fault, "hint"));
        if (i == 0) {
            (void)err_set(&first, RC_BAD_INPUT, "%s", get_text(fault, "message"));
            err_hint(&first, "%s", get_text(fault, "hint"));
        }
    }
    return first.rc == 0 ? 0
                         : cli_fail_all(c, &first, causes,
                                        cli_format("'%.400s' is not a valid configuration", f->path).text);
}

static bool wanted_config_keeps_all_volumes(struct json_object *current, struct json_object *wanted)
{
    JSON_EACH(out_get(current, "volumes"), it)
    {
        if (out_get(out_get(wanted, "volumes"), json_object_iter_peek_name(&it)) == NULL) {
            return false;
        }
    }
    return true;
}

bool config_faults_need_cluster(const struct config_file *f)
{
    for (size_t i = 0; i < out_length(f->faults); i++) {
        if (out_is_null(json_object_array_get_idx(f->faults, i), "vm")) {
            return false;
        }
    }
    return true;
}

void config_excuse_existing(struct config_file *f, struct json_object *now)
{
    for (size_t i = wanted_config_keeps_all_volumes(now, f->model) ? out_length(f->faults) : 0; i > 0; i--) {
        const char *name = out_text(json_object_array_get_idx(f->faults, i - 1), "vm");
        struct json_object *n = out_get(out_get(now, "vms"), name),
                           *w = out_get(out_get(f->model, "vms"), name);

        if (n != NULL && config_same_domain(get_text(n, "xml"), get_text(w, "xml")) &&
            json_object_equal(out_get(out_get(n, "settings"), "host_cache"),
                              out_get(out_get(w, "settings"), "host_cache"))) {
            (void)json_object_array_del_idx(f->faults, i - 1, 1);
        }
    }
}
