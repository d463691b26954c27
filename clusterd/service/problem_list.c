#include "service/problem_list.h"

#include <stdarg.h>

#include "service/view_impl.h"

#define PROBLEM_TEXT_SIZE 1024

static const struct {
    const char *code;
    enum severity severity;
} kinds[] = {
#define X(name, code, severity) {code, SEVERITY_##severity},
    PROBLEMS(X)
#undef X
};

static const char *const severity_names[] = {
    [SEVERITY_DOWN] = "down", [SEVERITY_RISK] = "risk", [SEVERITY_INFO] = "info"};

static void free_entry(void *data)
{
    struct problem_entry *problem = data;

    g_free(problem->about);
    g_free(problem->text);
    g_free(problem->hint);
    g_free(problem->impact);
    g_free(problem);
}

struct problems *problems_new(void)
{
    struct problems *list = g_new(struct problems, 1);

    list->entries = g_ptr_array_new_with_free_func(free_entry);
    return list;
}

void problems_free(struct problems *list)
{
    g_ptr_array_unref(list->entries);
    g_free(list);
}

struct problem_entry *view_put_problem(struct problems *list, enum problem kind, const char *about,
                                       const char *hint, const char *fmt, ...)
{
    struct problem_entry *problem = g_new(struct problem_entry, 1);
    char text[PROBLEM_TEXT_SIZE];
    va_list ap;

    va_start(ap, fmt);
    (void)g_vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    *problem = (struct problem_entry){.kind = kind,
                                      .severity = kinds[kind].severity,
                                      .about = g_strdup(about != NULL ? about : ""),
                                      .text = g_strdup(text),
                                      .hint = g_strdup(hint)};
    g_ptr_array_add(list->entries, problem);
    return problem;
}

static void put_id_of_cause(struct json_object *o, const char *key, const struct problem_entry *cause)
{
    g_autofree char *id =
        cause != NULL ? g_strdup_printf("%s:%s", kinds[cause->kind].code, cause->about) : NULL;

    view_put_text(o, key, id);
}

static struct json_object *problem_to_json(const struct problem_entry *problem)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "code", kinds[problem->kind].code);
    view_put_text(o, "severity", severity_names[problem->severity]);
    view_put_text(o, "about", problem->about);
    view_put_text(o, "text", problem->text);
    view_put_text(o, "hint", problem->hint);
    if (problem->is_cause) {
        put_id_of_cause(o, "id", problem);
    }
    if (problem->impact != NULL) {
        view_put_text(o, "impact", problem->impact);
    }
    put_id_of_cause(o, "cause", problem->cause);
    return o;
}

struct json_object *problems_to_json(const struct problems *list)
{
    struct json_object *array = json_object_new_array();

    for (size_t i = 0; i < problems_count(list); i++) {
        append_json(array, problem_to_json(problems_at(list, i)));
    }
    return array;
}
