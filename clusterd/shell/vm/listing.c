#include "shell/vm/listing.h"

#include <ctype.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/image_list.h"
#include "common/rc.h"
#include "core/event.h"

void listing_fini(struct listing *list)
{
    for (unsigned i = 0; i < list->n; i++) {
        g_free(list->vm[i].why);
        buf_fini(&list->vm[i].left);
    }
    free(list->vm);
    memset(list, 0, sizeof *list);
}

static int compare_vms_by_uuid(const void *a, const void *b)
{
    return strcmp(((const struct listed_vm *)a)->uuid, ((const struct listed_vm *)b)->uuid);
}

static int compare_uuid_with_vm(const void *uuid, const void *vm)
{
    return strcmp(uuid, ((const struct listed_vm *)vm)->uuid);
}

const struct listed_vm *listing_find_vm(const struct listing *list, const char *uuid)
{
    return list->n > 0 ? bsearch(uuid, list->vm, list->n, sizeof *list->vm, compare_uuid_with_vm) : NULL;
}

bool listing_has_vm(const struct listing *list, const char *uuid)
{
    return listing_find_vm(list, uuid) != NULL;
}

enum obs_state listing_obs(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL ? vm->obs : OBS_ABSENT;
}

bool listing_vm_was_shut_down(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->shut_down && vm->obs == OBS_ABSENT;
}

bool listing_vm_is_defined(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->defined;
}

bool listing_vm_is_suspended(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->suspended && vm->obs == OBS_PAUSED;
}

bool listing_vm_paused_for_no_quorum(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->halted && vm->obs == OBS_PAUSED;
}

const struct listed_vm *listing_find_stopped_vm(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    bool has_stopped = vm != NULL && vm->cause[0] != '\0' && vm->obs == OBS_ABSENT;

    return has_stopped && !listing_vm_was_sent(list, uuid) ? vm : NULL;
}

bool listing_vm_was_sent(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->obs == OBS_ABSENT && strcmp(vm->cause, "sent") == 0;
}

const char *listing_why_vm_is_unknown(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->obs == OBS_UNKNOWN ? vm->why : NULL;
}

bool listing_vm_has_autostart(const struct listing *list, const char *uuid)
{
    const struct listed_vm *vm = listing_find_vm(list, uuid);

    return vm != NULL && vm->autostart;
}

/* Finds the next space-separated word in [*cursor, end). Returns false if there is none. */
static bool next_word(const char **cursor, const char *end, const char **word, size_t *len)
{
    while (*cursor < end && **cursor == ' ') {
        (*cursor)++;
    }
    *word = *cursor;
    while (*cursor < end && **cursor != ' ') {
        (*cursor)++;
    }
    *len = (size_t)(*cursor - *word);
    return *len > 0;
}

static bool word_equals(const char *w, size_t len, const char *expected)
{
    return len == strlen(expected) && memcmp(w, expected, len) == 0;
}

/* Parses a decimal number of at most nine digits. */
static bool parse_decimal(const char *w, size_t len, unsigned *out)
{
    *out = 0;
    for (size_t i = 0; i < len; i++) {
        if (len > 9 || w[i] < '0' || w[i] > '9') {
            return false;
        }
        *out = *out * 10 + (unsigned)(w[i] - '0');
    }
    return len > 0;
}

/* Parses a VM state. The agent's transitional states, such as "starting", map to OBS_UNKNOWN. */
static bool parse_state(const char *w, size_t len, enum obs_state *obs)
{
    static const char *const passing[] = {"unknown", "starting", "saving", "stopping"};

    for (int o = OBS_ABSENT; o < OBS_COUNT; o++) {
        if (word_equals(w, len, obs_key((enum obs_state)o))) {
            *obs = (enum obs_state)o;
            return true;
        }
    }
    for (size_t i = 0; i < sizeof passing / sizeof passing[0]; i++) {
        if (word_equals(w, len, passing[i])) {
            *obs = OBS_UNKNOWN;
            return true;
        }
    }
    *obs = OBS_PAUSED; /* "crashed" counts as paused: QEMU still has the guest's memory */
    return word_equals(w, len, "crashed");
}

static bool parse_hex(const char *w, size_t len, uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; i < len; i++) {
        if (!isxdigit((unsigned char)w[i]) || *out > UINT64_MAX >> 4) {
            return false;
        }
        *out = *out << 4 | (uint64_t)(w[i] <= '9' ? w[i] - '0' : (w[i] | 32) - 'a' + 10);
    }
    return true;
}

/* Parses the cause of a stop: "cause=WORD" or "why=TEXT". */
static bool parse_stop_cause(const char *w, size_t len, struct listed_vm *vm)
{
    static const char controls[] =
        "\1\2\3\4\5\6\a\b\t\n\v\f\r\16\17\20\21\22\23\24\25\26\27\30\31\32\33\34\35\36\37";

    if (len > 6 && len - 6 < sizeof vm->cause && memcmp(w, "cause=", 6) == 0) {
        memcpy(vm->cause, w + 6, len - 6);
        vm->cause[len - 6] = '\0';
        return true;
    }
    if (len > 4 && memcmp(w, "why=", 4) == 0 && vm->why == NULL) {
        vm->why = g_uri_unescape_segment(w + 4, w + len, controls);
        return vm->why != NULL;
    }
    return false;
}

/* Parses the optional words at the end of a VM's line. */
static bool parse_optional_vm_fields(const char *at, const char *end, struct listed_vm *vm)
{
    const char *w;
    size_t len;

    while (next_word(&at, end, &w, &len)) {
        if (word_equals(w, len, "marked")) {
            vm->marked = true;
        } else if (word_equals(w, len, "autostart")) {
            vm->autostart = true;
        } else if (word_equals(w, len, "defined")) {
            vm->defined = true;
        } else if (word_equals(w, len, "sleeping")) {
            vm->sleeping = true;
        } else if (word_equals(w, len, "stopped")) {
            vm->stopped = true;
        } else if (len > 8 && memcmp(w, "blocked=", 8) == 0 && parse_hex(w + 8, len - 8, &vm->progress)) {
            vm->blocked = true;
        } else if (len > 4 && memcmp(w, "rev=", 4) == 0 && parse_hex(w + 4, len - 4, &vm->rev)) {
            continue;
        } else if (!parse_stop_cause(w, len, vm)) {
            return false;
        }
    }
    return true;
}

static bool starts_with(const char *line, const char *end, const char *prefix)
{
    size_t len = strlen(prefix);

    return (size_t)(end - line) >= len && memcmp(line, prefix, len) == 0;
}

/* Parses "UUID STATE NAME pid=PID lock=free|held [rev=HEX] [marked] [autostart] [defined] [cause=WORD
 * why=TEXT] [stopped] [sleeping] [blocked=HEX]". */
static bool parse_vm_line(const char *at, const char *end, struct listed_vm *vm)
{
    const char *w;
    size_t len;
    unsigned pid;

    if (!next_word(&at, end, &w, &len) || len != 36) {
        return false;
    }
    memcpy(vm->uuid, w, len);
    if (!g_uuid_string_is_valid(vm->uuid) || strpbrk(vm->uuid, "ABCDEF") != NULL ||
        !next_word(&at, end, &w, &len)) {
        return false;
    }
    vm->shut_down = word_equals(w, len, "shutdown");
    vm->suspended = word_equals(w, len, "suspended");
    vm->halted = word_equals(w, len, "halted");
    vm->obs = vm->suspended || vm->halted ? OBS_PAUSED : OBS_ABSENT;
    if ((!vm->shut_down && !vm->suspended && !vm->halted && !parse_state(w, len, &vm->obs)) ||
        !next_word(&at, end, &w, &len)) {
        return false;
    }
    if (!next_word(&at, end, &w, &len) || len < 5 || memcmp(w, "pid=", 4) != 0) {
        return false;
    }
    w += 4, len -= 4;
    if (!parse_decimal(*w == '-' ? w + 1 : w, *w == '-' ? len - 1 : len, &pid) ||
        !next_word(&at, end, &w, &len)) {
        return false;
    }
    if (!parse_optional_vm_fields(at, end, vm)) {
        return false;
    }
    if (word_equals(w, len, "lock=held")) {
        vm->obs = OBS_UNKNOWN; /* an agent, possibly of an earlier clusterd, is working on it (C3) */
        return true;
    }
    return word_equals(w, len, "lock=free");
}

/* Parses an entry of the preceding VM's left disks. */
static bool parse_left_line(const char *at, const char *end, struct listed_vm *vm, bool *no_memory)
{
    struct image_entry entry;

    if (!image_list_parse_next_entry(&at, &entry) || at != end + 1 || !image_is_of_switch(&entry)) {
        return false;
    }
    image_list_add(&vm->left, &entry);
    *no_memory = vm->left.failed;
    return !vm->left.failed && vm->left.len < IMAGE_RECORD_MAX;
}

static bool parse_vm_or_end_line(struct listing *list, unsigned *vm_capacity, const char *line,
                                 const char *line_end, bool *saw_end_line, bool *no_memory)
{
    unsigned n;

    if (starts_with(line, line_end, "end ")) {
        *saw_end_line = true;
        return parse_decimal(line + 4, (size_t)(line_end - line) - 4, &n) && n == list->n;
    }
    if (starts_with(line, line_end, "image ")) {
        return list->n > 0 && parse_left_line(line + 6, line_end, &list->vm[list->n - 1], no_memory);
    }
    if (!starts_with(line, line_end, "vm ") || list->n >= EVENT_KV_MAX) {
        return false;
    }
    if (list->n == *vm_capacity) {
        unsigned more = *vm_capacity ? 2 * *vm_capacity : 16;
        struct listed_vm *vm = realloc(list->vm, more * sizeof *vm);

        if (vm == NULL) {
            *no_memory = true;
            return false;
        }
        list->vm = vm;
        *vm_capacity = more;
    }
    memset(&list->vm[list->n], 0, sizeof list->vm[0]);
    /* list->n is incremented even if parsing fails, so that listing_fini() frees the entry's `why` text. */
    return parse_vm_line(line + 3, line_end, &list->vm[list->n++]);
}

static bool parse_lines(const char *text, struct listing *list, unsigned *line_count, bool *no_memory)
{
    unsigned cap = 0;
    bool ended = false;

    for (const char *line = text; *line != '\0';) {
        const char *end = strchr(line, '\n');

        if (end == NULL || ended) { /* truncated output, or text after the "end" line */
            return false;
        }
        if (++*line_count > 1) {
            if (!parse_vm_or_end_line(list, &cap, line, end, &ended, no_memory)) {
                return false;
            }
        } else if (word_equals(line, (size_t)(end - line), "libvirt: ok")) {
            list->reachable = true;
        } else if (word_equals(line, (size_t)(end - line), "libvirt: needs-restart")) {
            list->reachable = list->needs_restart = true;
        } else if (!word_equals(line, (size_t)(end - line), "libvirt: unreachable")) {
            return false;
        }
        line = end + 1;
    }
    return ended;
}

int listing_parse(const char *text, struct listing *out, struct err *err)
{
    unsigned lines = 0;
    bool no_memory = false;

    memset(out, 0, sizeof *out);
    if (!parse_lines(text, out, &lines, &no_memory)) {
        listing_fini(out);
        if (no_memory) {
            return err_set(err, RC_NO_MEMORY, "out of memory");
        }
        return err_set(err, RC_BAD_INPUT, "cannot parse line %u of the agent's list of VMs on this host",
                       lines);
    }
    if (out->n > 1) {
        qsort(out->vm, out->n, sizeof *out->vm, compare_vms_by_uuid);
    }
    for (unsigned i = 1; i < out->n; i++) {
        if (strcmp(out->vm[i - 1].uuid, out->vm[i].uuid) == 0) {
            listing_fini(out);
            return err_set(err, RC_BAD_INPUT, "the agent's list of VMs on this host contains a VM twice");
        }
    }
    return 0;
}
