#include "cloud_init.h"

#include <fcntl.h>
#include <libxml/xmlstring.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "output/output.h"
#include "read_file.h"
#include "request/client.h"

#define FILE_MAX     (128u << 10)
#define USER_MAX     32
#define LABEL_OFFSET 32808 /* of the volume identifier in ISO 9660's first volume descriptor */
#define BLANKS       " \t\r"
#define BOM          "\xef\xbb\xbf"

bool cloud_init_is_requested(const struct cli *c)
{
    return cli_flag(c, "user") || cli_flag(c, "ssh-key") || cli_flag(c, "user-data");
}

static bool has_cloud_init_label(const char *path)
{
    static const char wanted[] = "cidata ";
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char label[sizeof wanted] = "";

    return fd >= 0 && pread(fd, label, sizeof label - 1, LABEL_OFFSET) > 0 && strcasecmp(label, wanted) == 0;
}

bool cloud_init_is_drive(const struct domain_disk *disk)
{
    return spec_is_cloud_init_drive(disk) ||
           (disk->below == 0 && !disk->writable && has_cloud_init_label(disk->file));
}

/* ---- SSH keys ---- */

static const char *skip_byte_order_mark(const char *text)
{
    return strncmp(text, BOM, strlen(BOM)) == 0 ? text + strlen(BOM) : text;
}

/* Every key's data begins with the length of its type's name, which base64 turns into "AAAA". */
static bool is_public_key(const char *line)
{
    return (strstr(line, " AAAA") != NULL || strstr(line, "\tAAAA") != NULL) &&
           (strstr(line, "ssh-") != NULL || strstr(line, "ecdsa-") != NULL);
}

/* Control characters are not valid in YAML, and only a key's comment can have other non-ASCII ones. */
static void append_key(struct json_object *keys, char *line)
{
    size_t length = strlen(line);

    while (length > 0 && strchr(BLANKS, line[length - 1]) != NULL) {
        line[--length] = '\0';
    }
    for (char *at = line; *at != '\0'; at++) {
        *at = *at == '\t' ? ' ' : (unsigned char)*at < ' ' || (unsigned char)*at > '~' ? '?' : *at;
    }
    append_text(keys, line);
}

struct json_object *cloud_init_parse_ssh_keys(const char *text, size_t length, struct err *err)
{
    AUTO_JSON struct json_object *keys = json_object_new_array();
    CLEANUP(buf_fini) struct buf copy = BUF_INIT;
    const bool has_nul = strlen(text) != length;
    char *rest, *line;

    buf_raw(&copy, skip_byte_order_mark(text), strlen(skip_byte_order_mark(text)) + 1);
    rest = (char *)copy.data;
    if (strstr(text, "PRIVATE KEY") != NULL || strstr(text, "PuTTY-User-Key-File") != NULL) {
        (void)err_set(err, RC_BAD_INPUT, "the file holds a private key");
        err_hint(err, "give the public key, whose file name ends with .pub");
        return NULL;
    }
    for (unsigned number = 1; (line = strsep(&rest, "\n")) != NULL; number++) {
        line += strspn(line, BLANKS);
        if (has_nul || (line[0] != '\0' && line[0] != '#' && !is_public_key(line))) {
            (void)err_set(err, RC_BAD_INPUT, "line %u is not a public key in OpenSSH's format", number);
            err_hint(
                err,
                "give a file like ~/.ssh/id_ed25519.pub; to convert another format: ssh-keygen -i -f FILE");
            return NULL;
        }
        if (is_public_key(line) && line[0] != '#') {
            append_key(keys, line);
        }
    }
    if (list_length(keys) == 0) {
        (void)err_set(err, RC_BAD_INPUT, "the file holds no key");
        return NULL;
    }
    return STEAL(keys);
}

/* ---- user data ---- */

static bool is_user_name(const char *name)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    return name[0] != '\0' && name[0] != '-' && strlen(name) <= USER_MAX &&
           name[strspn(name, allowed)] == '\0';
}

/* JSON is also YAML, and leaves no doubt about where a text ends. */
static const char *format_as_yaml(struct json_object *o)
{
    return json_object_to_json_string_ext(o, JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_SPACED |
                                                 JSON_C_TO_STRING_NOSLASHESCAPE);
}

static int put_ssh_keys(struct cli *c, struct json_object *config)
{
    const char *path = cli_value(c, "ssh-key");
    size_t length = 0;
    AUTO_FREE char *text = read_file(c, path, FILE_MAX, "a file of SSH keys", &length);
    struct err err = ERR_INIT;
    struct json_object *keys = text != NULL ? cloud_init_parse_ssh_keys(text, length, &err) : NULL;

    if (keys == NULL) {
        return text != NULL ? cli_fail(c, &err, "cannot use '%s' as --ssh-key", path) : RC_BAD_INPUT;
    }
    put_json(config, "ssh_authorized_keys", keys);
    return 0;
}

/* Renames the image's default user, which keeps its distribution's settings for sudo and the shell. */
static int put_generated_user_data(struct cli *c, struct json_object *disk)
{
    AUTO_JSON struct json_object *config = json_object_new_object();
    AUTO_FREE char *text = NULL;
    const char *user = cli_value(c, "user");
    int rc;

    if (user != NULL && !cli_flag(c, "ssh-key")) {
        return cli_refuse(c, RC_USAGE, "add --ssh-key FILE, for example ~/.ssh/id_ed25519.pub",
                          "--user needs --ssh-key, because the user gets no password");
    }
    if (user != NULL && !is_user_name(user)) {
        return cli_refuse(c, RC_USAGE, "use up to 32 letters, digits, '.', '_' and '-'",
                          "'%.100s' is not a valid user name", out_clean(user));
    }
    if (user != NULL) {
        put_json(config, "user", client_args("name", user, NULL));
        put_bool(config, "disable_root", strcmp(user, "root") != 0);
    }
    rc = cli_flag(c, "ssh-key") ? put_ssh_keys(c, config) : 0;
    if (rc == 0 && asprintf(&text, "#cloud-config\n%s\n", format_as_yaml(config)) < 0) {
        abort();
    }
    put_text(disk, "user_data", text);
    return rc;
}

/* cloud-init recognizes the kind of user data by its first line, and ignores what it does not recognize. */
static int put_given_user_data(struct cli *c, struct json_object *disk)
{
    const char *path = cli_value(c, "user-data"), *start;
    AUTO_FREE char *text = NULL;
    size_t length = 0;

    if (cli_flag(c, "user") || cli_flag(c, "ssh-key")) {
        return cli_refuse(c, RC_USAGE, "put the user and the key into the user data",
                          "--user-data cannot be combined with --user or --ssh-key");
    }
    text = read_file(c, path, FILE_MAX, "user data", &length);
    if (text == NULL) {
        return RC_BAD_INPUT;
    }
    if (strlen(text) != length || xmlCheckUTF8((const xmlChar *)text) == 0) {
        return cli_refuse(c, RC_BAD_INPUT, "save the file uncompressed, in UTF-8",
                          "'%s' is not a text in UTF-8", path);
    }
    start = skip_byte_order_mark(text);
    start += strspn(start, BLANKS "\n");
    if ((start[0] != '#' || start[1] == ' ') &&
        strncasecmp(start, "Content-Type:", strlen("Content-Type:")) != 0 &&
        strncasecmp(start, "MIME-Version:", strlen("MIME-Version:")) != 0) {
        return cli_refuse(c, RC_BAD_INPUT,
                          "begin the file with the line #cloud-config, or with #! for a script",
                          "cloud-init would ignore '%s'", path);
    }
    put_text(disk, "user_data", start);
    return 0;
}

/* ---- the image ---- */

static void put_meta_data(const struct new_disks *n, struct json_object *disk)
{
    struct cli_text host = cli_format("%s", out_text(n->request, "vm"));
    AUTO_JSON struct json_object *meta = NULL;

    for (char *at = strchr(host.text, '_'); at != NULL; at = strchr(at, '_')) {
        *at = '-'; /* not allowed in a host name */
    }
    meta = client_args("instance-id", n->uuid, "local-hostname", host.text, NULL);
    put_text(disk, "meta_data", format_as_yaml(meta));
}

int cloud_init_add_image(struct new_disks *n, const char *target, const struct domain_disk *earlier)
{
    struct json_object *disk = new_disks_add(n, &(struct new_disk){.kind = "cloud-init", .target = target});

    put_meta_data(n, disk);
    if (earlier != NULL && !cloud_init_is_requested(n->c)) {
        put_text(disk, "source", earlier->source);
        put_text(disk, "format", earlier->format[0] != '\0' ? earlier->format : "raw");
        return 0;
    }
    return cli_flag(n->c, "user-data") ? put_given_user_data(n->c, disk)
                                       : put_generated_user_data(n->c, disk);
}
