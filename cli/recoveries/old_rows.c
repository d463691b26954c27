#include "recoveries/old_rows.h"

#include <stdlib.h>
#include <string.h>

#include "common/json_access.h"

enum phrase {
    REJECTED,
    LAST_CONTACT,
    SAME_BOOT,
    DEVICES_CONFIRM,
    FENCE_JOB,
    FENCE_RESULT,
    FENCED_NODE,
    START_OP,
    START_JOB,
    NOT_RUNNING,
    ENDED_UNHEARD,
    JOB_FAILED,
    VM_RUNNING,
    OP_DONE,
    GUEST_ANSWERS,
    END_CAUSE,
    WATCHDOG_RESET,
    PHRASES
};

#define WORDINGS 2

/* released wording; LEGACY: the texts that 1.1.0 and earlier have stored */
static const char *const phrases[PHRASES][WORDINGS] = {
    [REJECTED] = {" - rejected: "},
    [SAME_BOOT] = {" is up again"},
    [FENCED_NODE] = {" (of node '"},
    [LAST_CONTACT] = {"; the last contact with the node was ", "; it was last heard "},
    [FENCE_JOB] = {"fence node '"},
    [FENCE_RESULT] = {"fence '"},
    [START_OP] = {"start VM '"},
    [START_JOB] = {"start '", "restore '"},
    [JOB_FAILED] = {"' failed ("},
    [VM_RUNNING] = {", VM running"},
    [OP_DONE] = {" done"},
    [GUEST_ANSWERS] = {"' answers"},
    [END_CAUSE] = {"did not request it: ", "did not order it: "},
    [WATCHDOG_RESET] = {"its watchdog has reset it"},
    [DEVICES_CONFIRM] = {"fence devices"},
    [NOT_RUNNING] = {"is not running on any node (", "exists nowhere ("},
    [ENDED_UNHEARD] = {"; the VM had stopped by the time its node was reachable again",
                       "; it had ended when its node was heard again"},
};

/* Returns the phrase's position in the text, or NULL. Sets *after, if given, to the text that follows the
 * phrase. */
static const char *find_phrase(const char *text, enum phrase phrase, const char **after)
{
    for (unsigned i = 0; i < WORDINGS && phrases[phrase][i] != NULL; i++) {
        const char *at = strstr(text, phrases[phrase][i]);

        if (at != NULL && after != NULL) {
            *after = at + strlen(phrases[phrase][i]);
        }
        if (at != NULL) {
            return at;
        }
    }
    return NULL;
}

static bool has_phrase(const char *text, enum phrase phrase)
{
    return find_phrase(text, phrase, NULL) != NULL;
}

static bool starts_with_phrase(const char *text, enum phrase phrase)
{
    for (unsigned i = 0; i < WORDINGS && phrases[phrase][i] != NULL; i++) {
        if (strncmp(text, phrases[phrase][i], strlen(phrases[phrase][i])) == 0) {
            return true;
        }
    }
    return false;
}

static void put_flag(struct json_object *fields, const char *key, bool is_set)
{
    put_text(fields, key, is_set ? "1" : NULL);
}

/* `end` is NULL for the whole text. */
static void put_text_up_to(struct json_object *fields, const char *key, const char *text, const char *end)
{
    put_json(fields, key,
             json_object_new_string_len(text, end != NULL ? (int)(end - text) : (int)strlen(text)));
}

/* Uses the n-th name in single quotes, counting from 0, if there is one. */
static void put_quoted_name(struct json_object *fields, const char *key, const char *text, unsigned n)
{
    for (unsigned quote = 0; quote <= 2 * n; quote++) {
        text = strchr(text, '\'');
        if (text == NULL) {
            return;
        }
        text++;
    }
    put_text_up_to(fields, key, text, strchr(text, '\''));
}

static void parse_node_lost(struct json_object *fields, const char *why)
{
    const char *seconds = NULL;

    put_text_up_to(fields, "detail", why, find_phrase(why, LAST_CONTACT, &seconds));
    if (seconds != NULL) {
        put_int(fields, "silent_ms", (int64_t)(1000 * strtod(seconds, NULL)));
    }
}

static void parse_job(struct json_object *fields, const char *text, const char *why)
{
    if (starts_with_phrase(text, FENCE_JOB)) {
        put_text(fields, "action", "fence");
        put_quoted_name(fields, "fenced_node", text, 0);
        put_quoted_name(fields, "device", text, 1);
        put_quoted_name(fields, "agent_node", text, 2);
    } else if (starts_with_phrase(text, START_JOB)) {
        put_text(fields, "action", "start");
        put_flag(fields, "same_reason", has_phrase(why, NOT_RUNNING));
    }
}

static void parse_job_result(struct json_object *fields, const char *text)
{
    const char *error = strstr(text, ": "), *fenced = find_phrase(text, FENCED_NODE, NULL);

    put_flag(fields, "failed", has_phrase(text, JOB_FAILED));
    put_flag(fields, "running", has_phrase(text, VM_RUNNING));
    if (error != NULL) {
        put_text_up_to(fields, "detail", error + 2, find_phrase(error + 2, FENCED_NODE, NULL));
    }
    if (starts_with_phrase(text, FENCE_RESULT)) {
        put_text(fields, "action", "fence");
        put_quoted_name(fields, "device", text, 0);
        put_quoted_name(fields, "agent_node", text, 1);
        put_quoted_name(fields, "fenced_node", fenced != NULL ? fenced : "", 0);
    }
}

bool old_row_is_watchdog_takeover(const char *kind, struct json_object *fields, const char *why)
{
    const char *result = get_text(fields, "result");

    return strcmp(kind, "deadline") == 0 && get_text(fields, "off_by") == NULL && result != NULL &&
           strcmp(result, "applied") == 0 && has_phrase(why, WATCHDOG_RESET);
}

struct json_object *old_row_parse_fields(const char *kind, const char *text, const char *why)
{
    struct json_object *fields = json_object_new_object();
    const char *cause = NULL;

    put_text(fields, "result", has_phrase(text, REJECTED) ? "rejected" : "applied");
    if (old_row_is_watchdog_takeover(kind, fields, why)) {
        put_text(fields, "off_by", "watchdog");
        put_quoted_name(fields, "off_nodes", why, 0);
    } else if (strcmp(kind, "node-lost") == 0) {
        parse_node_lost(fields, why);
    } else if (strcmp(kind, "node-up") == 0) {
        put_flag(fields, "same_boot", has_phrase(text, SAME_BOOT));
    } else if (strcmp(kind, "node-confirmed-down") == 0) {
        put_flag(fields, "by_devices", has_phrase(why, DEVICES_CONFIRM));
    } else if (strcmp(kind, "op-begin") == 0 && starts_with_phrase(text, START_OP) &&
               has_phrase(why, NOT_RUNNING)) {
        put_text(fields, "action", "start");
        put_flag(fields, "stopped_unseen", has_phrase(why, ENDED_UNHEARD));
    } else if (strcmp(kind, "job") == 0) {
        parse_job(fields, text, why);
    } else if (strcmp(kind, "job-result") == 0) {
        parse_job_result(fields, text);
    } else if (strcmp(kind, "op-end") == 0) {
        put_flag(fields, "running", has_phrase(text, OP_DONE));
    } else if (strcmp(kind, "vm-ended") == 0 && find_phrase(text, END_CAUSE, &cause) != NULL) {
        put_text(fields, "detail", cause);
    } else if (strcmp(kind, "vm-guest") == 0) {
        put_flag(fields, "answers", has_phrase(text, GUEST_ANSWERS));
    }
    return fields;
}
