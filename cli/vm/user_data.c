#include "user_data.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>
#include <yaml.h>

#include "common/cleanup.h"
#include "common/rc.h"

#define DEPTH_MAX 100 /* libyaml's time grows with the square of the depth */

static int reject(size_t line_index, const char *cause, struct err *err)
{
    (void)err_set(err, RC_BAD_INPUT, "line %zu is not valid in a cloud-config: %s", line_index + 1, cause);
    err_hint(err, "write YAML of the form 'KEY: VALUE', and indent it with spaces instead of tabs");
    return RC_BAD_INPUT;
}

static int check_cloud_config(const char *text, struct err *err)
{
    CLEANUP(yaml_parser_delete) yaml_parser_t parser = {0};
    unsigned depth = 0, documents = 0;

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
        if (depth == 0 && (event.type == YAML_SEQUENCE_START_EVENT ||
                           (event.type == YAML_SCALAR_EVENT && event.data.scalar.length > 0))) {
            return reject(event.start_mark.line, "a key is expected", err);
        }
        depth += event.type == YAML_MAPPING_START_EVENT || event.type == YAML_SEQUENCE_START_EVENT;
        depth -= event.type == YAML_MAPPING_END_EVENT || event.type == YAML_SEQUENCE_END_EVENT;
        if (depth > DEPTH_MAX) {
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
