#include "ssh_keys.h"

#include <fnmatch.h>
#include <glib.h>
#include <string.h>

#include "common/buf.h"
#include "common/rc.h"

#define BLANKS      " \t"
#define BASE64      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
#define ENCODED_MAX 8192
#define TYPE_SIZE   64
#define BLOCK_BEGIN "---- BEGIN SSH2 PUBLIC KEY ----"
#define BLOCK_END   "---- END SSH2 PUBLIC KEY ----"

/* ---- a key's data: its type and further fields, each after its length in four bytes ---- */

/* Decodes one word. Returns the number of bytes, or 0 if it is invalid. */
static size_t decode_base64(const char *text, uint8_t out[ENCODED_MAX])
{
    size_t digits = strspn(text, BASE64), padded = digits + strspn(text + digits, "=");

    if (digits > ENCODED_MAX || padded != (digits + 3) / 4 * 4 || padded != strcspn(text, BLANKS)) {
        return 0;
    }
    return g_base64_decode_step(text, padded, out, &(int){0}, &(unsigned){0});
}

/* A type that is not listed here has at least two. */
static unsigned required_fields(const char *type)
{
    static const struct {
        const char *pattern;
        unsigned fields;
    } types[] = {{"ssh-rsa", 3}, {"ssh-dss", 5}, {"ecdsa-*", 3}, {"sk-ssh-*", 3}, {"sk-ecdsa-*", 4}};

    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (fnmatch(types[i].pattern, type, 0) == 0) {
            return types[i].fields;
        }
    }
    return 2;
}

static bool is_complete_key(const char *encoded, char type[TYPE_SIZE])
{
    uint8_t data[ENCODED_MAX];
    size_t len = decode_base64(encoded, data), at = 0;
    unsigned fields = 0;

    type[0] = '\0';
    while (at + 4 <= len) {
        size_t field = (size_t)data[at + 2] << 8 | data[at + 3];

        if (data[at] != 0 || data[at + 1] != 0 || field > len - at - 4) {
            return false;
        }
        if (fields++ == 0) {
            (void)snprintf(type, TYPE_SIZE, "%.*s", (int)field, (const char *)data + 4);
        }
        at += 4 + field;
    }
    return at == len && type[0] != '\0' && fields >= required_fields(type);
}

/* ---- the file ---- */

struct lines {
    char *rest;
    unsigned number;
};

/* Control characters are not valid in YAML, and only a key's comment can have other non-ASCII ones. */
static void make_printable(char *line)
{
    for (char *at = line; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || (unsigned char)*at > '~') {
            *at = *at == '\t' ? ' ' : '?';
        }
    }
}

/* Returns the line without the blanks around it, or NULL at the end. */
static char *next_line(struct lines *lines)
{
    char *line = lines->rest + strspn(lines->rest, BLANKS), *end = line + strcspn(line, "\r\n");

    if (*line == '\0') {
        return NULL;
    }
    lines->number++;
    lines->rest = end + (strncmp(end, "\r\n", 2) == 0) + (*end != '\0');
    while (end > line && strchr(BLANKS, end[-1]) != NULL) {
        end--;
    }
    *end = '\0';
    make_printable(line);
    return line;
}

/* TYPE DATA [COMMENT] */
static bool begins_with_key(const char *text)
{
    const size_t length = strcspn(text, BLANKS);
    char type[TYPE_SIZE];

    return is_complete_key(text + length + strspn(text + length, BLANKS), type) && strlen(type) == length &&
           strncmp(text, type, length) == 0;
}

/* Returns the rest of the text after one option of authorized_keys, or NULL if sshd would not know it. */
static const char *skip_option(const char *text)
{
    static const char flags[] =
        "@(?(no-)@(@(agent|port|x11)-forwarding|pty|user-rc|@(touch|verify)-required)|"
        "restrict|cert-authority)";
    static const char with_value[] =
        "@(command|environment|expiry-time|from|permit@(listen|open)|principals|tunnel)";
    const size_t length = strcspn(text, ",=" BLANKS);
    char name[TYPE_SIZE];

    (void)snprintf(name, sizeof name, "%.*s", (int)length, text);
    text += length;
    if (fnmatch(flags, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0) {
        return text;
    }
    if (fnmatch(with_value, name, FNM_EXTMATCH | FNM_CASEFOLD) != 0 || strncmp(text, "=\"", 2) != 0) {
        return NULL;
    }
    for (text += 2; *text != '"' && *text != '\0'; text++) {
        text += strncmp(text, "\\\"", 2) == 0;
    }
    return *text == '"' ? text + 1 : NULL;
}

static bool begins_with_options_and_key(const char *text)
{
    text = skip_option(text);
    while (text != NULL && *text == ',') {
        text = skip_option(text + 1);
    }
    return text != NULL && strspn(text, BLANKS) > 0 && begins_with_key(text + strspn(text, BLANKS));
}

static bool parse_line(const char *line, struct json_object *keys)
{
    if (!begins_with_key(line) && !begins_with_options_and_key(line)) {
        return false;
    }
    append_text(keys, line);
    return true;
}

/* Headers have a colon, and continue after a backslash. The other lines are the data. */
static bool parse_block(struct lines *lines, struct json_object *keys)
{
    char encoded[ENCODED_MAX] = "", type[TYPE_SIZE], key[TYPE_SIZE + ENCODED_MAX];
    bool continues_header = false;
    const char *line;

    while ((line = next_line(lines)) != NULL && strcmp(line, BLOCK_END) != 0) {
        size_t len = strlen(encoded);

        if (continues_header || strchr(line, ':') != NULL) {
            continues_header = *line != '\0' && line[strlen(line) - 1] == '\\';
        } else {
            (void)snprintf(encoded + len, sizeof encoded - len, "%s", line);
        }
    }
    if (!is_complete_key(encoded, type)) {
        return false;
    }
    (void)snprintf(key, sizeof key, "%s %s", type, encoded);
    make_printable(key);
    return parse_line(key, keys);
}

int ssh_keys_parse(const char *text, size_t length, struct json_object *keys, struct err *err)
{
    CLEANUP(buf_fini) struct buf copy = BUF_INIT;
    struct lines lines = {0};
    const size_t before = list_length(keys);

    buf_raw(&copy, text, length + 1);
    lines.rest = (char *)copy.data;
    if (copy.failed) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    if (strlen(text) != length) {
        (void)err_set(err, RC_BAD_INPUT, "the file is not a text in UTF-8");
        err_hint(err, "save it in UTF-8");
        return RC_BAD_INPUT;
    }
    if (strstr(text, "PRIVATE KEY") != NULL || strstr(text, "PuTTY-User-Key-File") != NULL) {
        (void)err_set(err, RC_BAD_INPUT, "the file holds a private key");
        err_hint(err, "give the public key, whose file name ends with .pub");
        return RC_BAD_INPUT;
    }
    for (const char *line; (line = next_line(&lines)) != NULL;) {
        if (*line == '\0' || *line == '#') {
            continue;
        }
        if (!(strcmp(line, BLOCK_BEGIN) == 0 ? parse_block(&lines, keys) : parse_line(line, keys))) {
            (void)err_set(err, RC_BAD_INPUT, "line %u is not a complete public SSH key", lines.number);
            err_hint(err, "give a file like ~/.ssh/id_ed25519.pub, with each key on one line");
            return RC_BAD_INPUT;
        }
    }
    return list_length(keys) > before ? 0 : err_set(err, RC_BAD_INPUT, "the file holds no key");
}

bool ssh_keys_is_literal(const char *value)
{
    const char *space = strchr(value, ' ');

    return space != NULL && memchr(value, '/', (size_t)(space - value)) == NULL &&
           g_str_has_prefix(space, " AAAA");
}
