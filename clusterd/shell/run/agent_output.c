#include "shell/run/agent_output.h"

#include <string.h>

static const struct result_row rows[RESULT_COUNT] = {
#define X(name, ...) [RESULT_##name] = {.key = #name, __VA_ARGS__},
    AGENT_RESULTS(X)
#undef X
#define X(name, job, ops, since, bytes)                                                                      \
    [RESULT_##name] = {.key = #name, .to = TO_JOB, .level = (since), .size = (bytes)},
        OPERATION_RESULTS(X)
#undef X
};

const char *output_next_line(const char **cursor, size_t *len)
{
    const char *line = *cursor;

    if (line == NULL || *line == '\0') {
        return NULL;
    }
    *len = strcspn(line, "\n");
    *cursor = line[*len] != '\0' ? line + *len + 1 : NULL;
    return line;
}

bool line_has_key(const char *line, size_t len, enum agent_result key)
{
    size_t n = strlen(rows[key].key);

    return len > n && memcmp(line, rows[key].key, n) == 0 && line[n] == ':';
}

const char *line_value_for_key(const char *line, size_t *len, enum agent_result key)
{
    size_t n = strlen(rows[key].key) + 2;

    if (*len < n || !line_has_key(line, *len, key) || line[n - 1] != ' ') {
        return NULL;
    }
    *len -= n;
    return line + n;
}

bool output_find_value(const char *output, enum agent_result key, char *out, size_t size)
{
    const char *line;
    bool found = false;
    size_t len;

    while ((line = output_next_line(&output, &len)) != NULL) {
        const char *value = line_value_for_key(line, &len, key);

        if (value != NULL && len > 0 && len < size) {
            memcpy(out, value, len);
            out[len] = '\0';
            found = true;
        }
    }
    return found;
}

static int add_agent_result_to_event(struct event *e, enum agent_result key, const char *value, size_t len)
{
    return event_putf(e, rows[key].stored_as != NULL ? rows[key].stored_as : rows[key].key, "%.*s", (int)len,
                      value);
}

static int copy_all_values_to_event(const char *output, enum agent_result key, struct event *e)
{
    const char *line;
    size_t len;
    int rc = 0;

    while (rc == 0 && (line = output_next_line(&output, &len)) != NULL) {
        const char *value = line_value_for_key(line, &len, key);

        if (value != NULL && len > 0) {
            rc = add_agent_result_to_event(e, key, value, len < EVENT_VALUE_MAX ? len : EVENT_VALUE_MAX);
        }
    }
    return rc;
}

static int copy_last_value_to_event(const char *output, enum agent_result key, struct event *e)
{
    char value[TEXT_SIZE];
    size_t size = rows[key].size != 0 && rows[key].size < sizeof value ? rows[key].size : sizeof value;

    return output_find_value(output, key, value, size)
               ? add_agent_result_to_event(e, key, value, strlen(value))
               : 0;
}

int output_copy(const char *output, enum result_route route, unsigned level, struct event *e)
{
    int rc = 0;

    for (enum agent_result key = 0; key < RESULT_COUNT && rc == 0; key++) {
        if ((rows[key].to & route) != 0 && level >= rows[key].level) {
            rc = rows[key].repeats ? copy_all_values_to_event(output, key, e)
                                   : copy_last_value_to_event(output, key, e);
        }
    }
    return rc;
}

int line_copy_result_to_event(const char *line, size_t len, enum result_route route, struct event *e)
{
    for (enum agent_result key = 0; key < RESULT_COUNT; key++) {
        const char *value = (rows[key].to & route) != 0 ? line_value_for_key(line, &len, key) : NULL;

        if (value != NULL) {
            return add_agent_result_to_event(e, key, value, len);
        }
    }
    return 0;
}
