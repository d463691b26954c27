#include "value.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/rate.h"
#include "common/rate_hours.h"
#include "timestamp.h"
#include "common/units.h"
#include "core/options.h"

#define MIB            (UINT64_C(1) << 20)
#define DURATION_LIMIT (INT64_C(1) << 40)

/* ---- spelling ---- */

static void to_lowercase(char *text)
{
    for (; *text != '\0'; text++) {
        *text = (char)tolower((unsigned char)*text);
    }
}

/* Removes the spaces next to commas. */
static void strip_spaces_around_commas(char *text)
{
    char *out = text;

    for (const char *in = text; *in != '\0'; in++) {
        if (*in != ' ' || (in[strspn(in, " ")] != ',' && (out == text || out[-1] != ','))) {
            *out++ = *in;
        }
    }
    *out = '\0';
}

bool value_is_list(const struct command_arg *a)
{
    return a->value != NULL && (a->many || strstr(a->value, ",…") != NULL);
}

bool value_normalize(const struct command_arg *a, char *text)
{
    size_t len = strlen(text);

    if (value_is_list(a) || a->type == ARG_RATE_HOURS) {
        strip_spaces_around_commas(text);
    }
    /* Strip trailing slashes, which shell completion adds, because clusterd compares paths as strings. */
    while (a->type == ARG_PATH && a->key != NULL && len > 1 && text[0] == '/' && text[len - 1] == '/') {
        text[--len] = '\0';
    }
    if (a->choices != NULL && !command_choice(a, text)) {
        struct cli_text small = cli_format("%s", text);

        to_lowercase(small.text);
        if (len >= sizeof small.text || !command_choice(a, small.text)) {
            return false;
        }
        to_lowercase(text);
    }
    return true;
}

/* ---- numbers with units ---- */

static bool parse_positive_duration(const char *text, int64_t *ms)
{
    return duration_parse(text, ms) && *ms > 0 && *ms < DURATION_LIMIT;
}

static bool parse_past_time(const char *text, int64_t *ms)
{
    return timestamp_parse(text, time(NULL), TENSE_PAST, ms);
}

static bool parse_future_time(const char *text, int64_t *ms)
{
    time_t now = time(NULL);

    return timestamp_parse(text, now, TENSE_FUTURE, ms) && *ms > (int64_t)now * 1000;
}

static bool parse_byte_rate(const char *text, int64_t *bytes_s)
{
    return rate_parse(text, (uint64_t *)bytes_s);
}

static bool parse_byte_rate_with_optional_hours(const char *text, int64_t *bytes_s)
{
    char hours[RATE_HOURS_SIZE];

    return rate_hours_parse(text, (uint64_t *)bytes_s, hours);
}

/* Parses a size in bytes. Also accepts the spellings of a transfer rate, and applies a rate's limits,
 * because earlier releases parsed sizes as rates. */
static bool parse_byte_size(const char *text, int64_t *bytes)
{
    return parse_byte_rate(text, bytes) ||
           (size_parse(text, 1, RATE_MAX, (uint64_t *)bytes) && (uint64_t)*bytes >= RATE_MIN);
}

static const struct {
    bool (*read)(const char *text, int64_t *number);
    const char *noun, *hint;
} readers[] = {
    [ARG_DURATION] = {parse_positive_duration, "duration",
                      "use a duration with a unit, such as 90s, 30min, 1h30m or 2d"},
    [ARG_TIME] = {parse_past_time, "time",
                  "use an age (10min, 2h, 3d), a time of day (08:00, 'yesterday 22:00') or an existing date "
                  "(2026-01-31, "
                  "'2026-01-31 14:00', 2026-01-31T14:00:00Z)"},
    [ARG_FUTURE] = {parse_future_time, "time in the future",
                    "use a time such as 22:00, 'Sat 22:00', 'in 2h' or '2026-01-31 20:00'"},
    [ARG_RATE] = {parse_byte_rate, "rate", RATE_HELP},
    [ARG_RATE_HOURS] = {parse_byte_rate_with_optional_hours, "rate", RATE_HOURS_HELP},
    [ARG_SIZE] = {parse_byte_size, "size",
                  "use a size with a unit, such as 500G or 1.5TiB (binary) or 500GB (decimal), or 'none' for "
                  "no limit"},
};

bool value_is_number(const struct command_arg *a)
{
    return a->type < sizeof readers / sizeof *readers && readers[a->type].read != NULL;
}

int value_parse_number(struct cli *c, const struct command_arg *a, const char *text, int64_t *number)
{
    if (!value_is_number(a) || readers[a->type].read(text, number)) {
        return 0;
    }
    return cli_refuse(c, RC_USAGE, readers[a->type].hint, "'%.200s' is not a valid %s for --%s", text,
                      readers[a->type].noun, a->option);
}

/* ---- cluster options and VM settings ---- */

/* Converts a value to the unit that the key's suffix names (_ms, _days, _mib), and normalizes lists and
 * choices. */
static struct cli_text normalize_setting_value(const struct option_row *row, const char *value)
{
    const char *unit = strrchr(row->key, '_') != NULL ? strrchr(row->key, '_') + 1 : "";
    struct cli_text t = cli_format("%s", value);
    uint64_t bytes;
    int64_t ms;

    if (row->list) {
        strip_spaces_around_commas(t.text);
    } else if (row->choices != NULL) {
        (void)value_normalize(&(struct command_arg){.choices = row->choices}, t.text);
    } else if (strcmp(unit, "ms") == 0 && duration_parse(value, &ms)) {
        t = cli_format("%" PRId64, ms);
    } else if (strcmp(unit, "days") == 0 && duration_parse(value, &ms) && ms % DAY_MS == 0) {
        t = cli_format("%" PRId64, ms / DAY_MS);
    } else if (strcmp(unit, "mib") == 0 && size_parse(value, MIB, UINT32_MAX * MIB, &bytes)) {
        t = cli_format("%" PRIu64, (bytes + MIB - 1) / MIB);
    }
    return t;
}

void value_put_setting(const struct command *command, struct json_object *settings_out, char *key,
                       const char *value)
{
    unsigned n;
    const struct option_row *rows = help_keys(command, &n);

    to_lowercase(key);
    for (char *dash = strchr(key, '-'); dash != NULL; dash = strchr(dash, '-')) {
        *dash = '_';
    }
    for (unsigned i = 0; i < n && strlen(value) < sizeof(struct cli_text); i++) {
        if (strcmp(rows[i].key, key) == 0) {
            put_text(settings_out, key, normalize_setting_value(&rows[i], value).text);
            return;
        }
    }
    put_text(settings_out, key, value);
}
