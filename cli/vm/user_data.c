#include "user_data.h"

#include <fnmatch.h>
#include <string.h>
#include <strings.h>
#include <yaml.h>

#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/rc.h"

#define DEPTH_MAX 100 /* libyaml's time grows with the square of the depth */

static int reject(size_t line_index, const char *cause, struct err *err)
{
    (void)err_set(err, RC_BAD_INPUT, "line %zu is not valid in a cloud-config: %s", line_index + 1, cause);
    err_hint(err, "write YAML of the form 'KEY: VALUE', and indent it with spaces instead of tabs");
    return RC_BAD_INPUT;
}

/* ---- valid YAML that cloud-init's reader, PyYAML's safe_load(), rejects ---- */

struct position {
    unsigned depth;
    enum { IN_SEQUENCE, AT_KEY, AT_VALUE } within[DEPTH_MAX + 2]; /* by depth */
    struct json_object *anchors;                                  /* the names of its members */
};

static int reject_unquoted(const yaml_event_t *event, const char *cause, struct err *err)
{
    (void)reject(event->start_mark.line, cause, err);
    err_hint(err, "put the value in single quotes; for {{ variables }}, begin the file with the line "
                  "'## template: jinja'");
    return RC_BAD_INPUT;
}

static bool is_known_tag(const yaml_char_t *tag)
{
    static const char known[] = "@(!|tag:yaml.org,2002:@(null|bool|int|float|binary|timestamp|omap|pairs|set|"
                                "str|seq|map|merge|python/unicode))";

    return tag == NULL || fnmatch(known, (const char *)tag, FNM_EXTMATCH) == 0;
}

static int check_tag_and_anchor(struct position *at, const yaml_event_t *event, const yaml_char_t *tag,
                                const yaml_char_t *anchor, struct err *err)
{
    if (!is_known_tag(tag)) {
        return reject_unquoted(event, "a value begins with '!', which marks a YAML tag", err);
    }
    if (anchor == NULL) {
        return 0;
    }
    if (get_bool(at->anchors, (const char *)anchor)) {
        return reject_unquoted(event, "a YAML anchor ('&') is defined twice", err);
    }
    put_bool(at->anchors, (const char *)anchor, true);
    return 0;
}

static int check_scalar(struct position *at, const yaml_event_t *event, struct err *err)
{
    const bool is_plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;

    if (is_plain && event->data.scalar.length == 0 && event->data.scalar.anchor != NULL) {
        return reject_unquoted(event, "a value begins with '&', so it is read as empty", err);
    }
    if (is_plain && event->data.scalar.tag == NULL && at->within[at->depth] != AT_KEY &&
        fnmatch("@(=|<<)", (const char *)event->data.scalar.value, FNM_EXTMATCH) == 0) {
        return reject_unquoted(event, "the value is reserved in YAML", err);
    }
    return check_tag_and_anchor(at, event, event->data.scalar.tag, event->data.scalar.anchor, err);
}

static int check_collection(struct position *at, const yaml_event_t *event, struct err *err)
{
    if (at->within[at->depth] == AT_KEY) {
        return reject_unquoted(event, "a key is a list or mapping, as when a value begins with '{{'", err);
    }
    if (event->type == YAML_MAPPING_START_EVENT) {
        return check_tag_and_anchor(at, event, event->data.mapping_start.tag,
                                    event->data.mapping_start.anchor, err);
    }
    return check_tag_and_anchor(at, event, event->data.sequence_start.tag, event->data.sequence_start.anchor,
                                err);
}

static int check_node(struct position *at, const yaml_event_t *event, struct err *err)
{
    if (event->type == YAML_SCALAR_EVENT) {
        return check_scalar(at, event, err);
    }
    if (event->type == YAML_MAPPING_START_EVENT || event->type == YAML_SEQUENCE_START_EVENT) {
        return check_collection(at, event, err);
    }
    if (event->type == YAML_ALIAS_EVENT && !get_bool(at->anchors, (const char *)event->data.alias.anchor)) {
        return reject_unquoted(event, "a value begins with '*', but there is no such YAML anchor", err);
    }
    return 0;
}

static void advance(struct position *at, yaml_event_type_t type)
{
    if (type == YAML_MAPPING_START_EVENT || type == YAML_SEQUENCE_START_EVENT) {
        at->within[++at->depth] = type == YAML_MAPPING_START_EVENT ? AT_KEY : IN_SEQUENCE;
        return;
    }
    at->depth -= type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT;
    if (at->within[at->depth] != IN_SEQUENCE) {
        at->within[at->depth] = at->within[at->depth] == AT_KEY ? AT_VALUE : AT_KEY;
    }
}

/* ---- the file ---- */

static int check_cloud_config(const char *text, struct err *err)
{
    CLEANUP(yaml_parser_delete) yaml_parser_t parser = {0};
    AUTO_JSON struct json_object *anchors = json_object_new_object();
    struct position at = {.anchors = anchors};
    unsigned documents = 0;

    if (!yaml_parser_initialize(&parser)) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, strlen(text));
    for (;;) {
        CLEANUP(yaml_event_delete) yaml_event_t event = {0};

        if (!yaml_parser_parse(&parser, &event)) {
            if (parser.error == YAML_READER_ERROR) {
                return err_set(err, RC_BAD_INPUT, "byte %zu: %s", parser.problem_offset + 1, parser.problem);
            }
            return reject(parser.problem_mark.line, parser.problem != NULL ? parser.problem : "out of memory",
                          err);
        }
        if (event.type == YAML_STREAM_END_EVENT) {
            return 0;
        }
        if (event.type == YAML_DOCUMENT_START_EVENT && ++documents > 1) {
            return reject(event.start_mark.line, "a second document begins", err);
        }
        if (at.depth == 0 && (event.type == YAML_SEQUENCE_START_EVENT ||
                              (event.type == YAML_SCALAR_EVENT && event.data.scalar.length > 0))) {
            return reject(event.start_mark.line, "a key is expected", err);
        }
        if (check_node(&at, &event, err) != 0) {
            return RC_BAD_INPUT;
        }
        advance(&at, event.type);
        if (at.depth > DEPTH_MAX) {
            return reject(event.start_mark.line, "it is nested too deeply", err);
        }
    }
}

static bool begins_with(const char *text, const char *start)
{
    return strncasecmp(text, start, strlen(start)) == 0;
}

int user_data_check(const char *text, struct err *err)
{
    /* The last two are for cloudbase-init on Windows. */
    static const char *const other_kinds[] = {"#!",
                                              "#include",
                                              "#cloud-config-archive",
                                              "#cloud-config-jsonp",
                                              "#cloud-boothook",
                                              "#part-handler",
                                              "#upstart-job",
                                              "## template:",
                                              "Content-Type:",
                                              "MIME-Version:",
                                              "#ps1",
                                              "rem cmd"};
    const char *start = text + strspn(text, " \t\r\n");

    for (size_t i = 0; i < sizeof other_kinds / sizeof *other_kinds; i++) {
        if (begins_with(start, other_kinds[i])) {
            return 0;
        }
    }
    if (begins_with(start, "#cloud-config")) {
        return check_cloud_config(text, err);
    }
    (void)err_set(err, RC_BAD_INPUT, "the first line does not name a kind of user data");
    err_hint(err, "begin the file with the line #cloud-config, or with #! for a script");
    return RC_BAD_INPUT;
}
