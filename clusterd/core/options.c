#include "core/options.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "common/rate.h"
#include "common/rate_hours.h"
#include "common/rc.h"
#include "common/time_of_day.h"
#include "core/event.h"
#include "core/legacy.h"

static int validate_backup_schedule(const char *key, const char *value, struct err *err);
static int validate_backup_directory(const char *key, const char *value, struct err *err);
static bool list_is_valid(const char *value);

static const struct option_row option_table[] = {
#define X(field, dflt, min, max, level, ...)                                                                 \
    {#field, NULL, dflt, min, max, level, .offset = offsetof(struct options, field), .help = __VA_ARGS__},
    OPTION_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, ...)                                                                  \
    {#field, choices, dflt, 0, 0, level, .offset = offsetof(struct options, field), .help = __VA_ARGS__},
        OPTION_WORDS(X)
#undef X
#define X(field, level, text)                                                                                \
    {#field, NULL, 0, 0, 0, level, .offset = offsetof(struct options, field), .hours = true, .help = text},
            OPTION_HOURS(X)
#undef X
#define X(field, since, text)                                                                                \
    {.key = #field, .help = text, .level = since, .offset = offsetof(struct options, field), .address = true},
                OPTION_ADDRESSES(X)
#undef X
#define X(field, since, text)                                                                                \
    {.key = #field, .help = text, .level = since, .offset = offsetof(struct options, field), .volume = true},
                    OPTION_VOLUMES(X)
#undef X
#define X(field, since, function, ...)                                                                       \
    {.key = #field,                                                                                          \
     .help = __VA_ARGS__,                                                                                    \
     .level = since,                                                                                         \
     .offset = offsetof(struct options, field),                                                              \
     .validate = function,                                                                                   \
     .shows_none = true},
                        OPTION_TEXTS(X)
#undef X
};

static int validate_app_check(const char *key, const char *value, struct err *err)
{
    struct app_check parsed;

    static_assert(APP_CHECK_SIZE <= OPTION_TEXT_SIZE, "APP_CHECK_SIZE");
    if (app_check_parse_setting(value, &parsed)) {
        return 0;
    }
    (void)err_set(err, RC_USAGE, "invalid value '%.200s' for %s: expected " APP_CHECK_FORMS, value, key);
    err_hint(err,
             "examples: tcp:5432, tcp:[fd00::5]:5432, http:10.0.0.5:8080/health, agent:/usr/bin/pg_isready");
    return RC_USAGE;
}

static int validate_hook(const char *key, const char *value, struct err *err)
{
    struct app_check parsed;

    if (app_check_parse_setting(value, &parsed) && parsed.kind == APP_CHECK_AGENT) {
        return 0;
    }
    (void)err_set(err, RC_USAGE, "invalid value '%.200s' for %s: expected " HOOK_FORMS, value, key);
    err_hint(err, "example: agent:/usr/local/sbin/cluster-hook");
    return RC_USAGE;
}

static int validate_backup_schedule(const char *key, const char *value, struct err *err)
{
    struct backup_schedule parsed;

    if (strlen(value) < OPTION_TEXT_SIZE && backup_schedule_parse(value, &parsed)) {
        return 0;
    }
    (void)err_set(err, RC_USAGE, "invalid value '%.200s' for %s: expected " BACKUP_SCHEDULE_FORMS, value,
                  key);
    err_hint(err, "examples: backup='daily 02:00', backup='weekly sun 03:30', backup='every 4h'");
    return RC_USAGE;
}

static int validate_backup_directory(const char *key, const char *value, struct err *err)
{
    if (value[0] == '/' && strlen(value) < OPTION_TEXT_SIZE) {
        return 0;
    }
    return err_set(err, RC_USAGE,
                   "invalid value '%.200s' for %s: expected an absolute path of at most %d characters", value,
                   key, OPTION_TEXT_SIZE - 1);
}

static int validate_tags(const char *key, const char *value, struct err *err)
{
    if (strlen(value) < OPTION_TEXT_SIZE && list_is_valid(value)) {
        return 0;
    }
    (void)err_set(err, RC_USAGE,
                  "invalid value '%.200s' for %s: expected comma-separated names without duplicates, in at "
                  "most %d characters",
                  value, key, OPTION_TEXT_SIZE - 1);
    err_hint(err, "a name has letters, digits, '.', '_' and '-'; for example: tags=web,prod");
    return RC_USAGE;
}

static int validate_notes(const char *key, const char *value, struct err *err)
{
    if (strlen(value) < OPTION_TEXT_SIZE) {
        return 0;
    }
    return err_set(err, RC_USAGE, "the value of %s has %zu bytes, but the limit is %d", key, strlen(value),
                   OPTION_TEXT_SIZE - 1);
}

static int validate_shortcomings(const char *key, const char *value, struct err *err)
{
    if (shortcomings_is_valid_setting(value)) {
        return 0;
    }
    return err_set(err, RC_USAGE,
                   "invalid value '%.200s' for %s: expected a comma-separated list of " SHORTCOMING_FORMS,
                   value, key);
}

static const struct option_row vm_table[] = {
#define X(field, dflt, min, max, level, ...)                                                                 \
    {#field, NULL, dflt, min, max, level, .offset = offsetof(struct vm_settings, field), .help = __VA_ARGS__},
    VM_NUMBERS(X)
#undef X
#define X(field, dflt, choices, level, ...)                                                                  \
    {#field, choices, dflt, 0, 0, level, .offset = offsetof(struct vm_settings, field), .help = __VA_ARGS__},
        VM_WORDS(X)
#undef X
#define X(field, level, text)                                                                                \
    {#field, NULL, 0, 0, 0, level, .offset = offsetof(struct vm_settings, field), .list = true, .help = text},
            VM_LISTS(X)
#undef X
#define X(field, since, function, ...)                                                                       \
    {.key = #field,                                                                                          \
     .help = __VA_ARGS__,                                                                                    \
     .level = since,                                                                                         \
     .offset = offsetof(struct vm_settings, field),                                                          \
     .validate = function},
                VM_TEXTS(X)
#undef X
};

#define ROWS(t) (unsigned)(sizeof(t) / sizeof(t)[0])

const struct option_row *option_rows(unsigned *n)
{
    *n = ROWS(option_table);
    return option_table;
}

const struct option_row *option_find(const char *key)
{
    for (unsigned i = 0; i < ROWS(option_table); i++) {
        if (strcmp(option_table[i].key, key) == 0) {
            return &option_table[i];
        }
    }
    return NULL;
}

const struct option_row *vm_setting_rows(unsigned *n)
{
    *n = ROWS(vm_table);
    return vm_table;
}

uint32_t *option_number(const struct option_row *row, void *base)
{
    return (uint32_t *)(void *)((char *)base + row->offset);
}

static char *list_of(const struct option_row *row, void *base)
{
    return (char *)base + row->offset;
}

static void rows_init(const struct option_row *rows, unsigned n, void *base)
{
    for (unsigned i = 0; i < n; i++) {
        if (rows[i].list || rows[i].validate != NULL) {
            memset(list_of(&rows[i], base), 0, OPTION_TEXT_SIZE);
        } else if (rows[i].address || rows[i].volume) {
            memset(list_of(&rows[i], base), 0, rows[i].volume ? NAME_SIZE : SUBNET_ADDRESS);
        } else {
            *option_number(&rows[i], base) = rows[i].dflt;
        }
    }
}

void options_init(struct options *o)
{
    rows_init(option_table, ROWS(option_table), o);
}

void vm_settings_init(struct vm_settings *s)
{
    rows_init(vm_table, ROWS(vm_table), s);
}

/* The choice's number in "a|b|c", or -1. */
static int choice_find(const char *choices, const char *word)
{
    size_t len = strlen(word);
    int i = 0;

    for (const char *c = choices;; i++) {
        const char *end = strchr(c, '|');
        size_t n = end ? (size_t)(end - c) : strlen(c);

        if (n == len && memcmp(c, word, n) == 0) {
            return i;
        }
        if (end == NULL) {
            return -1;
        }
        c = end + 1;
    }
}

static int number_parse(const char *text, uint32_t *out)
{
    uint64_t v = 0;

    if (*text == '\0') {
        return -1;
    }
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9') {
            return -1;
        }
        v = v * 10 + (uint64_t)(*text - '0');
        if (v > UINT32_MAX) {
            return -1;
        }
    }
    *out = (uint32_t)v;
    return 0;
}

bool option_change_is_guarded(const struct option_row *row, const char *from, const char *to)
{
    uint32_t old_value = 0, new_value = 0;

    if (strcmp(from, to) == 0) {
        return false;
    }
    switch (row->guard) {
    case GUARD_CHANGE:
        return true;
    case GUARD_LOWER:
        return number_parse(from, &old_value) != 0 || number_parse(to, &new_value) != 0 ||
               new_value < old_value;
    case GUARD_OFF:
        return row->choices != NULL ? choice_find(row->choices, to) == 0 : strcmp(to, "0") == 0;
    case GUARD_REPLACE:
        return from[0] != '\0' && strcmp(from, "none") != 0;
    case GUARD_NONE:
        break;
    }
    return false;
}

/* "100M", for the one option that is a rate. */
static int rate_option_parse(const struct option_row *row, const char *text, uint32_t *out)
{
    uint64_t rate;

    if (strcmp(row->key, "storage_limit") != 0 || !rate_parse(text, &rate) || rate > UINT32_MAX) {
        return -1;
    }
    *out = (uint32_t)rate;
    return 0;
}

/* Of the one number that clusterd can choose itself. */
static bool may_be_auto(const struct option_row *row)
{
    return strcmp(row->key, "migrations_per_node") == 0;
}

static int hours_set(const struct option_row *row, void *base, const char *value, struct err *err)
{
    unsigned from = 0, to = 0;

    if (strcmp(value, "none") != 0 && !day_hours_parse(value, &from, &to)) {
        return err_set(err, RC_USAGE,
                       "invalid value '%s' for %s: expected a time range such as 22:00-04:00, or none", value,
                       row->key);
    }
    *option_number(row, base) = HOURS(from, to);
    return 0;
}

bool hours_have(uint32_t hours, unsigned minute)
{
    return hours != 0 && day_hours_contain(hours / 1441, hours % 1441, minute);
}

bool list_next(const char **at, char name[NAME_SIZE])
{
    size_t len = strcspn(*at, ",");

    if (len == 0 || len >= NAME_SIZE) {
        return false;
    }
    memcpy(name, *at, len);
    name[len] = '\0';
    *at += len + ((*at)[len] == ',');
    return true;
}

/* Valid names, none twice, with nothing but a comma between them. */
static bool list_is_valid(const char *value)
{
    char name[NAME_SIZE], other[NAME_SIZE];
    const char *at = value, *rest;
    size_t len = strlen(value);

    while (list_next(&at, name)) {
        if (!name_valid(name)) {
            return false;
        }
        for (rest = at; list_next(&rest, other);) {
            if (strcmp(name, other) == 0) {
                return false;
            }
        }
    }
    return *at == '\0' && (len == 0 || value[len - 1] != ',');
}

static int list_set(const struct option_row *row, void *base, const char *value, struct err *err)
{
    if (strlen(value) >= OPTION_TEXT_SIZE) {
        return err_set(err, RC_USAGE, "the value of %s is longer than %d characters", row->key,
                       OPTION_TEXT_SIZE - 1);
    }
    if (!list_is_valid(value)) {
        return err_set(err, RC_USAGE,
                       "invalid value '%s' for %s: expected comma-separated VM names without duplicates",
                       value, row->key);
    }
    memset(list_of(row, base), 0, OPTION_TEXT_SIZE); /* equal lists are equal bytes */
    memcpy(list_of(row, base), value, strlen(value));
    return 0;
}

static int text_set(const struct option_row *row, void *base, const char *value, struct err *err)
{
    value = strcmp(value, "none") == 0 ? "" : value;
    if (*value != '\0' && row->validate(row->key, value, err) != 0) {
        return RC_USAGE;
    }
    memset(list_of(row, base), 0, OPTION_TEXT_SIZE);
    memcpy(list_of(row, base), value, strlen(value));
    return 0;
}

int option_volume_parse(const char *value, char name[NAME_SIZE], struct err *err)
{
    if (!name_valid(value)) {
        return err_set(err, RC_USAGE,
                       "invalid value '%.100s' for default_volume: expected a volume's name, or none", value);
    }
    memset(name, 0, NAME_SIZE);
    (void)snprintf(name, NAME_SIZE, "%s", strcmp(value, "none") == 0 ? "" : value);
    return 0;
}

static int row_set(const struct option_row *row, void *base, const char *value, struct err *err)
{
    uint32_t v = 0;

    if (row->validate != NULL) {
        return text_set(row, base, value, err);
    }
    if (row->volume) {
        return option_volume_parse(value, list_of(row, base), err);
    }
    if (row->address) {
        return cluster_address_parse(value, list_of(row, base), err);
    }
    if (row->list || row->hours) {
        return row->list ? list_set(row, base, value, err) : hours_set(row, base, value, err);
    }
    if (row->choices != NULL) {
        int c = choice_find(row->choices, value);

        if (c < 0) {
            return err_set(err, RC_USAGE, "invalid value '%s' for %s: expected one of %s", value, row->key,
                           row->choices);
        }
        v = (uint32_t)c;
    } else if (may_be_auto(row) && strcmp(value, "auto") == 0) {
        v = MOVES_AUTO;
    } else if ((number_parse(value, &v) != 0 && rate_option_parse(row, value, &v) != 0) || v < row->min ||
               v > row->max) {
        return err_set(err, RC_USAGE, "invalid value '%s' for %s: expected an integer from %u to %u%s", value,
                       row->key, row->min, row->max, may_be_auto(row) ? ", or auto" : "");
    }
    *option_number(row, base) = v;
    return 0;
}

/* KEY=VALUE, in a cluster at this feature level. */
struct assignment {
    const char *key, *value;
    unsigned level;
};

static int rows_set(const struct option_row *rows, unsigned n, void *base, const char *what, const char *hint,
                    const struct assignment *as, struct err *err)
{
    char known[640] = "memory, cpus, "; /* these two are in its definition */
    size_t len = hint != NULL ? 0 : strlen(known);

    for (unsigned i = 0; i < n; i++) {
        if (strcmp(rows[i].key, as->key) == 0 && rows[i].level > as->level) {
            return refuse_level(err, as->key, rows[i].level, as->level);
        }
        if (strcmp(rows[i].key, as->key) == 0) {
            return row_set(&rows[i], base, as->value, err);
        }
    }
    for (unsigned i = 0; i < n && len < sizeof known; i++) {
        len += (size_t)snprintf(known + len, sizeof known - len, "%s%s", i ? ", " : "", rows[i].key);
    }
    (void)err_set(err, RC_USAGE, "'%s' is not a %s", as->key, what);
    err_hint(err, "%s%s", hint != NULL ? hint : "valid settings: ", hint != NULL ? "" : known);
    return RC_USAGE;
}

static bool assigns(const struct assignment *as, const char *key, const char *value)
{
    return strcmp(as->key, key) == 0 && strcmp(as->value, value) == 0;
}

/* A13: refuses a value that needs a higher feature level than its option. */
static int check_choice(const struct assignment *as, struct err *err)
{
    if (assigns(as, "storage_loss", "migrate") && as->level < DEFAULTS_LEVEL) {
        return refuse_level(err, "storage_loss=migrate", DEFAULTS_LEVEL, as->level);
    }
    if (assigns(as, "migrations_per_node", "auto") && LEGACY_BELOW(as, 6)) {
        return refuse_level(err, "migrations_per_node=auto", 6, as->level);
    }
    if ((assigns(as, "no_quorum", "pause") || assigns(as, "no_quorum", "reset")) && LEGACY_BELOW(as, 6)) {
        return refuse_level(err, as->value, 6, as->level);
    }
    if (assigns(as, "no_quorum", "keep") && LEGACY_BELOW(as, 8)) {
        return refuse_level(err, "no_quorum=keep", 8, as->level);
    }
    if (assigns(as, "quick_method", "sequential") && LEGACY_BELOW(as, 8)) {
        return refuse_level(err, "quick_method=sequential", 8, as->level);
    }
    if (strcmp(as->key, "quiet_hours") == 0 && time_of_day_has_short_hour(as->value) && LEGACY_BELOW(as, 9)) {
        return err_set(err, RC_USAGE,
                       "invalid value '%s' for %s: write each hour with two digits, as in 22:00-04:00",
                       as->value, as->key);
    }
    return 0;
}

int options_set(struct options *o, unsigned level, const char *key, const char *value, struct err *err)
{
    const struct assignment as = {key, value, level};
    int rc = check_choice(&as, err);

    return rc != 0 ? rc
                   : rows_set(option_table, ROWS(option_table), o, "cluster option",
                              "list the options: clusterctl option list", &as, err);
}

bool list_contains_item(const char *list, char separator, const char *item)
{
    const size_t item_len = strlen(item);

    for (size_t len; *list != '\0'; list += len + (list[len] == separator)) {
        len = strcspn(list, (const char[]){separator, '\0'});
        if (len == item_len && strncmp(list, item, len) == 0) {
            return true;
        }
    }
    return false;
}

bool list_contains(const char *list, const char *name)
{
    return list_contains_item(list, ',', name);
}

/* Appends the names of `list` that `except` lacks. `out` must have space for them. */
static void list_append_except(char *out, size_t size, const char *list, const char *except)
{
    char name[NAME_SIZE];

    while (list_next(&list, name)) {
        const size_t len = strlen(out);

        if (!list_contains(except, name)) {
            (void)snprintf(out + len, size - len, "%s%s", len > 0 ? "," : "", name);
        }
    }
}

#define TAG_CHANGES_LEVEL 11

/* add_tags and remove_tags are applied here, so that simultaneous commands lose no tag. */
static int change_tags(struct vm_settings *s, const struct assignment *as, struct err *err)
{
    const bool adds = strcmp(as->key, "add_tags") == 0;
    char tags[2 * OPTION_TEXT_SIZE] = "";

    if (as->level < TAG_CHANGES_LEVEL) {
        return refuse_level(err, as->key, TAG_CHANGES_LEVEL, as->level);
    }
    if (validate_tags(as->key, as->value, err) != 0) {
        return RC_USAGE;
    }
    if (adds && list_contains(as->value, "none")) {
        return err_set(err, RC_USAGE, "invalid value for add_tags: 'none' is not a tag");
    }
    list_append_except(tags, sizeof tags, s->tags, adds ? "" : as->value);
    list_append_except(tags, sizeof tags, adds ? as->value : "", s->tags);
    if (strlen(tags) >= OPTION_TEXT_SIZE) {
        return err_set(err, RC_USAGE, "with add_tags, the tags would have more than %d characters",
                       OPTION_TEXT_SIZE - 1);
    }
    memset(s->tags, 0, sizeof s->tags);
    memcpy(s->tags, tags, strlen(tags));
    return 0;
}

int vm_settings_set(struct vm_settings *s, unsigned level, const char *key, const char *value,
                    struct err *err)
{
    struct assignment as = {key, value, level};

    if (strcmp(key, "add_tags") == 0 || strcmp(key, "remove_tags") == 0) {
        return change_tags(s, &as, err);
    }
    if (strcmp(key, "storage_loss") == 0 && check_choice(&as, err) != 0) {
        return RC_REFUSED;
    }
    if (level < FREEZE_AUTO_LEVEL && assigns(&as, "freeze", "auto")) {
        return refuse_level(err, "freeze=auto", FREEZE_AUTO_LEVEL, level);
    }
    if (level < FREEZE_AUTO_LEVEL && assigns(&as, "freeze", "yes")) {
        as.value = "auto";
    }
    if (LEGACY_BELOW(&as, 9)) {
        if (strcmp(key, "backup") == 0 && strpbrk(value, ",-") != NULL) {
            return refuse_level(err, "a list of weekdays", 9, level);
        }
    } else if (assigns(&as, "backup", "none")) {
        memset(s->backup, 0, sizeof s->backup);
        memcpy(s->backup, "none", sizeof "none"); /* unlike an empty one, it overrides the cluster option */
        return 0;
    } else if (assigns(&as, "backup", "default") || assigns(&as, "backup_to", "default")) {
        as.value = "";
    }
    return rows_set(vm_table, ROWS(vm_table), s, "VM setting", NULL, &as, err);
}

void option_text(const struct option_row *row, const void *base, char *out, size_t size)
{
    uint32_t v;
    const char *c = row->choices;

    if (row->list || row->address || row->validate != NULL || row->volume) {
        const char *text = (const char *)base + row->offset;

        (void)snprintf(out, size, "%s",
                       (row->address || row->volume || row->shows_none) && text[0] == '\0' ? "none" : text);
        return;
    }
    memcpy(&v, (const char *)base + row->offset, sizeof v);
    if (row->hours && v != 0) {
        (void)snprintf(out, size, "%02u:%02u-%02u:%02u", v / 1441 / 60, v / 1441 % 60, v % 1441 / 60,
                       v % 1441 % 60);
    } else if (row->hours || (may_be_auto(row) && v == MOVES_AUTO)) {
        (void)snprintf(out, size, row->hours ? "none" : "auto");
    } else if (c == NULL) {
        (void)snprintf(out, size, "%u", v);
    }
    if (c == NULL) {
        return;
    }
    for (; v > 0 && strchr(c, '|') != NULL; v--) {
        c = strchr(c, '|') + 1;
    }
    (void)snprintf(out, size, "%.*s", (int)strcspn(c, "|"), c);
}
