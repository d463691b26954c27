#include "value.h"

#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rate.h"
#include "common/rate_hours.h"
#include "timestamp.h"
#include "common/units.h"
#include "core/options.h"

#define MIB            (UINT64_C(1) << 20)
#define DURATION_LIMIT (INT64_C(1) << 40)
#define NUMBER_MAX     (INT64_C(1) << 53)
#define TIMEOUT_MAX_S  1e6
#define DIGITS         "0123456789"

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

    if (value_is_list(a) || a->type == ARG_RATE_HOURS ||
        (a->option != NULL && strcmp(a->option, "address") == 0)) {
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

/* ---- one parser for each type ---- */

static bool parse_whole_number(const struct command_arg *a, const char *text, int64_t *number)
{
    (void)a;
    *number = strtoll(text, NULL, 10);
    return *text != '\0' && text[strspn(text, DIGITS)] == '\0' && *number <= NUMBER_MAX;
}

static bool parse_bytes(const struct command_arg *a, const char *text, int64_t *bytes)
{
    if (a->unit == 1 && parse_whole_number(a, text, bytes)) { /* it may have more digits than a decimal */
        return true;
    }
    return size_parse(text + (a->relative && *text == '+'), a->unit, INT64_MAX, (uint64_t *)bytes);
}

static bool parse_positive_duration(const struct command_arg *a, const char *text, int64_t *ms)
{
    (void)a;
    return duration_parse(text, ms) && *ms > 0 && *ms < DURATION_LIMIT;
}

static bool parse_time(const struct command_arg *a, const char *text, int64_t *ms)
{
    time_t now = time(NULL);

    if (a->type == ARG_TIME) {
        return timestamp_parse(text, now, TENSE_PAST, ms);
    }
    return timestamp_parse(text, now, TENSE_FUTURE, ms) && *ms > (int64_t)now * 1000;
}

static bool parse_byte_rate(const struct command_arg *a, const char *text, int64_t *bytes_s)
{
    char hours[RATE_HOURS_SIZE];

    return a->type == ARG_RATE_HOURS ? rate_hours_parse(text, (uint64_t *)bytes_s, hours)
                                     : rate_parse(text, (uint64_t *)bytes_s);
}

/* Also accepts the spellings of a transfer rate, and applies a rate's limits, because earlier releases parsed
 * these sizes as rates. */
static bool parse_size_limit(const struct command_arg *a, const char *text, int64_t *bytes)
{
    return parse_byte_rate(a, text, bytes) ||
           (size_parse(text, 1, RATE_MAX, (uint64_t *)bytes) && (uint64_t)*bytes >= RATE_MIN);
}

static const struct {
    bool (*read)(const struct command_arg *a, const char *text, int64_t *number);
    const char *noun, *hint;
} readers[] = {
    [ARG_NUMBER] = {parse_whole_number, "number", "use a whole number with only digits, such as 2 or 2000"},
    [ARG_DURATION] = {parse_positive_duration, "duration",
                      "use a duration with a unit, such as 90s, 30min, 1h30m or 2d"},
    [ARG_TIME] = {parse_time, "time",
                  "use an age (10min, 2h, 3d), a time of day (08:00, 'yesterday 22:00') or an existing date "
                  "(2026-01-31, "
                  "'2026-01-31 14:00', 2026-01-31T14:00:00Z)"},
    [ARG_FUTURE] = {parse_time, "time in the future",
                    "use a time such as 22:00, 'Sat 22:00', 'in 2h' or '2026-01-31 20:00'"},
    [ARG_RATE] = {parse_byte_rate, "rate", RATE_HELP},
    [ARG_RATE_HOURS] = {parse_byte_rate, "rate", RATE_HOURS_HELP},
    [ARG_SIZE] = {parse_size_limit, "size",
                  "use a size with a unit, such as 500G or 1.5TiB (binary) or 500GB (decimal), or 'none' for "
                  "no limit"},
    [ARG_BYTES] = {parse_bytes, "size", "write the size with its unit, such as 500M or 20G"},
};

bool value_is_number(const struct command_arg *a)
{
    return a->type < sizeof readers / sizeof *readers && readers[a->type].read != NULL;
}

bool value_read_number(const struct command_arg *a, const char *text, int64_t *number)
{
    return !value_is_number(a) || readers[a->type].read(a, text, number);
}

/* ---- printing ---- */

static bool is_time(const struct command_arg *a)
{
    return a->type == ARG_TIME || a->type == ARG_FUTURE;
}

static struct cli_text format_number(const struct command_arg *a, int64_t number)
{
    struct cli_text t;

    if (a->type == ARG_DURATION) {
        return cli_format("%s", duration_text(number).text);
    }
    if (a->type == ARG_BYTES || a->type == ARG_SIZE) {
        return cli_format("%s", number > 0 ? size_text((uint64_t)number).text : "none");
    }
    if (a->type == ARG_NUMBER) {
        return cli_format("%" PRId64, number);
    }
    rate_text((uint64_t)number, t.text, sizeof t.text);
    return t;
}

static struct cli_text format_option(const struct cli *c, const struct command_arg *a)
{
    struct cli_text t = format_number(a, cli_number(c, a->option));
    char hours[RATE_HOURS_SIZE];
    uint64_t rate;

    if (a->type == ARG_RATE_HOURS && rate_hours_parse(cli_value(c, a->option), &rate, hours)) {
        rate_hours_format(rate, hours, t.text, sizeof t.text);
    }
    return t;
}

void value_print_options(const struct cli *c, const char *subject)
{
    struct cli_text list = {""};

    EACH_ARG(c->command, a)
    {
        if (a->option != NULL && value_is_number(a) && !is_time(a) &&
            cli_nth_value(c, a->option, 0) != NULL) {
            list = cli_format("%s%s%s %s", list.text, list.text[0] != '\0' ? ", " : "", a->option,
                              format_option(c, a).text);
        }
    }
    if (list.text[0] != '\0' && !c->json && !c->xml) {
        printf("%s: %s\n", subject, list.text);
    }
}

/* ---- refusing ---- */

/* "2,000" and "1.500G" have a thousands separator in some countries, and a decimal point in others. */
static bool is_ambiguous(const char *text)
{
    while (*(text += strcspn(text, DIGITS)) != '\0') {
        const size_t digits = strspn(text, DIGITS);
        const char *after = text + digits;

        if (*text != '0' && digits <= 3 && (*after == '.' || *after == ',') &&
            strspn(after + 1, DIGITS) == 3) {
            return true;
        }
        text = after;
    }
    return false;
}

static int check_is_unambiguous(struct cli *c, const char *label, const char *text)
{
    if (!is_ambiguous(text)) {
        return 0;
    }
    return cli_refuse(c, RC_USAGE, "omit a thousands separator, and do not write exactly three decimals",
                      "'%.200s' is ambiguous for %s: it may have a thousands separator or a decimal point",
                      text, label);
}

int value_parse_number(struct cli *c, const struct command_arg *a, const char *text, int64_t *number)
{
    const struct cli_text label =
        a->option != NULL ? cli_format("--%s", a->option) : cli_format("the argument %s", a->word);

    if (!value_is_number(a)) {
        return 0;
    }
    if (!value_read_number(a, text, number)) {
        return cli_refuse(c, RC_USAGE, readers[a->type].hint, "'%.200s' is not a valid %s for %s", text,
                          readers[a->type].noun, label.text);
    }
    if (!is_time(a) && check_is_unambiguous(c, label.text, text) != 0) {
        return RC_USAGE;
    }
    if (a->max != 0 && (*number < a->min || *number > a->max)) {
        return cli_refuse(c, RC_USAGE, a->type == ARG_BYTES ? readers[a->type].hint : NULL,
                          "%s must be from %s to %s, not '%.200s'", label.text, format_number(a, a->min).text,
                          format_number(a, a->max).text, text);
    }
    return 0;
}

int value_parse_timeout(struct cli *c, const char *text)
{
    int64_t ms = 0;
    char *end = NULL;
    const bool has_unit = duration_parse(text, &ms);
    const double s = has_unit ? (double)ms / 1000 : strtod(text, &end);

    if ((!has_unit && (*end != '\0' || end == text)) || !(s >= 0) || s > TIMEOUT_MAX_S) {
        return cli_refuse(c, RC_USAGE, "use a number of seconds, or a duration such as 5min",
                          "'%.200s' is not a valid duration for --timeout", text);
    }
    c->timeout_ms = (long)(s * 1000);
    return check_is_unambiguous(c, "--timeout", text);
}

/* ---- cluster options and VM settings ---- */

int value_check_setting(struct cli *c, const char *key, const char *value)
{
    static const char with_unit[] = "@(memory|?(storage[-_])limit|*[-_]@(ms|days|mib))";

    return fnmatch(with_unit, key, FNM_EXTMATCH | FNM_CASEFOLD) == 0 ? check_is_unambiguous(c, key, value)
                                                                     : 0;
}

/* Converts a value to the unit that the key's suffix names (_ms, _days, _mib), and normalizes lists and
 * choices. */
static struct cli_text normalize_setting_value(const struct option_row *row, const char *value)
{
    const char *unit = strrchr(row->key, '_') != NULL ? strrchr(row->key, '_') + 1 : "";
    struct cli_text t = cli_format("%s", value);
    uint64_t bytes;
    int64_t ms;

    if (row->list || strcmp(row->key, "tags") == 0) {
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
        if (strcmp(rows[i].key, fnmatch("@(add|remove)_tags", key, FNM_EXTMATCH) == 0 ? "tags" : key) == 0) {
            put_text(settings_out, key, normalize_setting_value(&rows[i], value).text);
            return;
        }
    }
    put_text(settings_out, key, value);
}
