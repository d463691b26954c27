#include "common/shortcomings.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/name.h"

#define BARE_KINDS_SIZE 80  /* kept free in a list, so that every kind fits without a detail */
#define SETTING_MAX     255 /* characters of a VM setting */

static const struct {
    const char *key;
    bool names_disk;
    const char *before, *after; /* the detail */
    const char *remedy;
} kinds[SHORTCOMING_KINDS] = {
    [SHORTCOMING_OMITTED_DISK] = {"omitted-disk", true, "disk ",
                                  " is omitted, because QEMU cannot track all writes to it",
                                  "back up a shared disk or passed-through LUN from inside a guest"},
    [SHORTCOMING_UNENCRYPTED] =
        {"unencrypted", true, "the copy of encrypted disk ", " is not encrypted",
         "define the disk's libvirt secret on every node; a plain replica must also be deleted at its site"},
    [SHORTCOMING_SAME_VOLUME] = {"same-volume", false, "",
                                 "it is on the same volume as the VM, and would be lost with that volume",
                                 "back up to other storage"},
    [SHORTCOMING_NOT_FROZEN] = {"not-frozen", false,
                                "it is only crash-consistent, because the freeze failed: ", "",
                                "check the guest agent and its freeze hook, and back up again"},
    [SHORTCOMING_HOOK_FAILED] = {"hook-failed", false, "the guest was not prepared for it: ", "",
                                 "repair the VM's hook, and back up again"},
};

__attribute__((format(printf, 3, 4))) static void append(char text[SHORTCOMINGS_SIZE], const char *separator,
                                                         const char *format, ...)
{
    size_t len = strlen(text);
    va_list ap;

    (void)snprintf(text + len, SHORTCOMINGS_SIZE - len, "%s", len > 0 ? separator : "");
    len = strlen(text);
    va_start(ap, format);
    (void)vsnprintf(text + len, SHORTCOMINGS_SIZE - len, format, ap);
    va_end(ap);
}

/* Returns false at the end of the list. An unknown kind is read as SHORTCOMING_KINDS. */
static bool read_item(const char **at, struct shortcoming *s)
{
    const char *item = *at;
    size_t len = strcspn(item, ","), key_len = strcspn(item, ",:");
    size_t detail_at = key_len < len ? key_len + 1 : len;

    for (s->kind = 0; s->kind < SHORTCOMING_KINDS; s->kind++) {
        if (strlen(kinds[s->kind].key) == key_len && strncmp(kinds[s->kind].key, item, key_len) == 0) {
            break;
        }
    }
    (void)snprintf(s->detail, sizeof s->detail, "%.*s", (int)(len - detail_at), item + detail_at);
    *at += len + (item[len] == ',');
    return *item != '\0';
}

static bool covers(const char *list, const struct shortcoming *s)
{
    for (struct shortcoming item; read_item(&list, &item);) {
        if (item.kind == s->kind && (item.detail[0] == '\0' || strcmp(item.detail, s->detail) == 0)) {
            return true;
        }
    }
    return false;
}

static void append_item(char list[SHORTCOMINGS_SIZE], const struct shortcoming *s)
{
    if (!covers(list, s)) {
        append(list, ",", "%s%s%s", kinds[s->kind].key, s->detail[0] != '\0' ? ":" : "", s->detail);
    }
}

void shortcomings_add(char list[SHORTCOMINGS_SIZE], enum shortcoming_kind kind, const char *detail)
{
    struct shortcoming s = {.kind = kind};

    (void)snprintf(s.detail, sizeof s.detail, "%s", detail != NULL ? detail : "");
    for (char *c = s.detail; *c != '\0'; c++) {
        if (*c == ',') {
            *c = ';';
        } else if (*c < ' ' || *c > '~') {
            *c = '?';
        }
    }
    if (strlen(list) + strlen(kinds[kind].key) + strlen(s.detail) + BARE_KINDS_SIZE >= SHORTCOMINGS_SIZE) {
        s.detail[0] = '\0';
    }
    append_item(list, &s);
}

bool shortcomings_is_valid_setting(const char *accepted)
{
    size_t len = strlen(accepted);

    /* An empty disk name, as from an unset variable, must not accept all disks. */
    if (len > SETTING_MAX || strstr(accepted, ":,") != NULL ||
        (len > 0 && strchr(":,", accepted[len - 1]) != NULL)) {
        return false;
    }
    for (struct shortcoming s; read_item(&accepted, &s);) {
        if (s.kind == SHORTCOMING_KINDS ||
            (s.detail[0] != '\0' && !(kinds[s.kind].names_disk && name_valid(s.detail)))) {
            return false;
        }
    }
    return true;
}

bool shortcomings_accept(const char *accepted, enum shortcoming_kind kind, const char *disk)
{
    struct shortcoming s = {.kind = kind};

    (void)snprintf(s.detail, sizeof s.detail, "%s", disk);
    return covers(accepted, &s);
}

bool shortcomings_next_open(const char **at, const char *accepted, struct shortcoming *out)
{
    while (read_item(at, out)) {
        if (out->kind != SHORTCOMING_KINDS && !covers(accepted, out)) {
            return true;
        }
    }
    return false;
}

bool shortcomings_any_open(const char *list, const char *accepted)
{
    struct shortcoming s;

    return list[0] != '\0' && shortcomings_next_open(&list, accepted, &s);
}

const char *shortcoming_key(enum shortcoming_kind kind)
{
    return kinds[kind].key;
}

void shortcoming_describe(const struct shortcoming *s, char text[SHORTCOMINGS_SIZE])
{
    bool is_cut = s->detail[0] == '\0' && kinds[s->kind].before[0] != '\0';

    (void)snprintf(text, SHORTCOMINGS_SIZE, "%s%s%s", kinds[s->kind].before, is_cut ? "..." : s->detail,
                   kinds[s->kind].after);
}

static void append_names(const char *list, const char *accepted, bool with_disks,
                         char names[SHORTCOMINGS_SIZE])
{
    for (struct shortcoming s; shortcomings_next_open(&list, accepted, &s);) {
        if (!with_disks || !kinds[s.kind].names_disk) {
            s.detail[0] = '\0';
        }
        append_item(names, &s);
    }
}

void shortcomings_name(const char *list, const char *accepted, char names[SHORTCOMINGS_SIZE])
{
    names[0] = '\0';
    append_names(list, accepted, true, names);
}

void shortcomings_describe(const char *list, const char *accepted, char text[SHORTCOMINGS_SIZE])
{
    char one[SHORTCOMINGS_SIZE];

    text[0] = '\0';
    for (struct shortcoming s; shortcomings_next_open(&list, accepted, &s);) {
        shortcoming_describe(&s, one);
        append(text, "; ", "%s", one);
    }
}

/* The value of the setting that also accepts the open shortcomings. */
static void extend_setting(const char *list, const char *accepted, char setting[SHORTCOMINGS_SIZE])
{
    (void)snprintf(setting, SHORTCOMINGS_SIZE, "%s", accepted);
    append_names(list, accepted, true, setting);
    if (strlen(setting) > SETTING_MAX) {
        setting[0] = '\0';
        append_names(accepted, "", false, setting);
        append_names(list, "", false, setting);
    }
}

void shortcomings_advise(const char *list, const char *accepted, const char *vm, char hint[SHORTCOMINGS_SIZE])
{
    char setting[SHORTCOMINGS_SIZE];
    struct shortcoming first;

    hint[0] = '\0';
    extend_setting(list, accepted, setting);
    if (shortcomings_next_open(&list, accepted, &first)) {
        append(hint, "", "%s; to accept the shortcomings: clusterctl vm set %s accept_shortcomings=%s",
               kinds[first.kind].remedy, vm, setting);
    }
}
