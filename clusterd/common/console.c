#include "common/console.h"

#include <stdio.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"

#define DEPTH_MAX   4
#define DISPLAY_MAX 255
#define UUID_LENGTH 36

const char *console_kind_key(enum console_kind kind)
{
    return kind == CONSOLE_SCREEN ? "screen" : "serial";
}

const char *console_kind_text(enum console_kind kind)
{
    return kind == CONSOLE_SCREEN ? "screen" : "serial console";
}

static void format_line(struct json_object *o, char line[CONSOLE_LINE_SIZE])
{
    (void)snprintf(line, CONSOLE_LINE_SIZE, "%s\n",
                   json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
}

/* Returns NULL if the line is not JSON. Invalid UTF-8 is accepted, because a message may be truncated. */
static struct json_object *parse_line(const char *line)
{
    struct json_tokener *tok = json_tokener_new_ex(DEPTH_MAX);
    struct json_object *o;

    if (tok == NULL) {
        return NULL;
    }
    o = json_tokener_parse_ex(tok, line, (int)strnlen(line, CONSOLE_LINE_SIZE));
    json_tokener_free(tok);
    return o;
}

/* Copies a member, with '?' for each control character. A missing member gives "". */
static void copy_text(struct json_object *o, const char *key, char *out, size_t size)
{
    struct json_object *value = get_typed(o, key, json_type_string);

    (void)snprintf(out, size, "%s", value != NULL ? json_object_get_string(value) : "");
    for (char *c = out; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ' || *c == '\x7f') {
            *c = '?';
        }
    }
}

void console_format_request(const struct console_request *r, char line[CONSOLE_LINE_SIZE])
{
    AUTO_JSON struct json_object *o = json_object_new_object();

    put_text(o, "kind", console_kind_key(r->kind));
    put_text(o, "vm", r->vm);
    put_text(o, "uuid", r->uuid);
    put_text(o, "by", r->by);
    put_int(o, "display", r->display);
    put_bool(o, "force", r->force);
    format_line(o, line);
}

int console_parse_request(const char *line, struct console_request *r, struct err *e)
{
    AUTO_JSON struct json_object *o = parse_line(line);
    int64_t display = json_object_get_int64(get_typed(o, "display", json_type_int));
    char kind[16];

    copy_text(o, "kind", kind, sizeof kind);
    copy_text(o, "vm", r->vm, sizeof r->vm);
    copy_text(o, "uuid", r->uuid, sizeof r->uuid);
    copy_text(o, "by", r->by, sizeof r->by);
    r->kind = strcmp(kind, console_kind_key(CONSOLE_SCREEN)) == 0 ? CONSOLE_SCREEN : CONSOLE_SERIAL;
    r->display = (unsigned)display;
    r->force = json_object_get_boolean(get_typed(o, "force", json_type_boolean));
    if (strcmp(kind, console_kind_key(r->kind)) != 0 || !name_valid(r->vm) ||
        strlen(r->uuid) != UUID_LENGTH || r->by[0] == '\0' || display < 0 || display > DISPLAY_MAX) {
        return err_set(e, RC_BAD_INPUT, "the request for a console is invalid");
    }
    return RC_OK;
}

void console_format_reply(const struct err *result, char line[CONSOLE_LINE_SIZE])
{
    AUTO_JSON struct json_object *o = json_object_new_object();

    put_text(o, "code", rc_key(result->rc));
    put_text(o, "message", result->msg);
    put_text(o, "hint", result->hint);
    format_line(o, line);
}

int console_parse_reply(const char *line, struct err *e)
{
    AUTO_JSON struct json_object *o = parse_line(line);
    char code[32];

    copy_text(o, "code", code, sizeof code);
    if (code[0] == '\0') {
        return err_set(e, RC_FAILED, "the reply from the VM's node is invalid");
    }
    e->rc = rc_from_key(code);
    copy_text(o, "message", e->msg, sizeof e->msg);
    copy_text(o, "hint", e->hint, sizeof e->hint);
    return e->rc;
}
