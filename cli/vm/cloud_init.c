#include "cloud_init.h"

#include <fcntl.h>
#include <libxml/xmlstring.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/guest_address.h"
#include "domain/clone.h"
#include "output/output.h"
#include "read_file.h"
#include "request/client.h"
#include "vm/ssh_keys.h"
#include "vm/user_data.h"

#define FILE_MAX     (128u << 10)
#define USER_MAX     32
#define LABEL_OFFSET 32808 /* of the volume identifier in ISO 9660's first volume descriptor */
#define BLANKS       " \t\r"
#define BOM          "\xef\xbb\xbf"

static bool has_user_data_option(const struct cli *c)
{
    return cli_flag(c, "user") || cli_flag(c, "ssh-key") || cli_flag(c, "user-data");
}

bool cloud_init_is_requested(const struct cli *c)
{
    return has_user_data_option(c) || cli_flag(c, "address");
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

/* ---- user data ---- */

static const char *skip_byte_order_mark(const char *text)
{
    return g_str_has_prefix(text, BOM) ? text + strlen(BOM) : text;
}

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
    struct json_object *keys = json_object_new_array();
    const char *path;

    put_json(config, "ssh_authorized_keys", keys);
    for (unsigned i = 0; (path = cli_nth_value(c, "ssh-key", i)) != NULL; i++) {
        const bool is_literal = ssh_keys_is_literal(path);
        size_t length = strlen(path);
        AUTO_FREE char *file =
            is_literal ? NULL : read_file(c, path, FILE_MAX, "a file of SSH keys", &length);
        const char *text = is_literal ? path : file, *start;
        struct err err = ERR_INIT;

        if (text == NULL) {
            return RC_BAD_INPUT;
        }
        start = skip_byte_order_mark(text);
        if (ssh_keys_parse(start, length - (size_t)(start - text), keys, &err) != 0) {
            return cli_fail(c, &err, "cannot use '%s' as --ssh-key", path);
        }
    }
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
        /* Otherwise useradd fails if a group has that name, as "admin" does on Ubuntu. */
        put_json(config, "user", client_args("name", user, "primary_group", user, NULL));
        put_bool(config, "disable_root", strcmp(user, "root") != 0);
    }
    rc = cli_flag(c, "ssh-key") ? put_ssh_keys(c, config) : 0;
    if (rc == 0 && asprintf(&text, "#cloud-config\n%s\n", format_as_yaml(config)) < 0) {
        abort();
    }
    put_text(disk, "user_data", text);
    return rc;
}

static int put_given_user_data(struct cli *c, struct json_object *disk)
{
    const char *path = cli_value(c, "user-data"), *start;
    struct err err = ERR_INIT;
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
    if (user_data_check(start, &err) != 0) {
        return cli_fail(c, &err, "cloud-init would ignore '%s'", path);
    }
    put_text(disk, "user_data", start + strspn(start, BLANKS "\n"));
    return 0;
}

int cloud_init_put_user_data(struct cli *c, struct json_object *out)
{
    return cli_flag(c, "user-data") ? put_given_user_data(c, out) : put_generated_user_data(c, out);
}

int cloud_init_check_options(struct cli *c)
{
    AUTO_JSON struct json_object *unused = json_object_new_object();
    struct err err = ERR_INIT;

    if (cli_flag(c, "address") && guest_address_check_list(cli_value(c, "address"), &err) != 0) {
        return cli_refuse(c, RC_USAGE,
                          err.hint[0] != '\0' ? err.hint
                                              : GUEST_ADDRESS_FORM ", such as 10.0.0.15/24,gateway=10.0.0.1",
                          "%s", err.msg);
    }
    return cloud_init_put_user_data(c, unused);
}

/* ---- the address ---- */

int cloud_init_choose_mac(struct cli *c, bool has_interface, char mac[MAC_SIZE])
{
    const char *address = cli_value(c, "address");
    char random[40];

    mac[0] = '\0';
    if (address == NULL) {
        return 0;
    }
    if (!has_interface) {
        return cli_refuse(c, RC_USAGE, "add --network BRIDGE", "--address needs a network interface");
    }
    /* Unlike the cluster's 52:54:00:…, it is not compared with the other VMs, so it has more random bits. */
    clone_generate_uuid(random);
    (void)snprintf(mac, MAC_SIZE, "52:54:%.2s:%.2s:%.2s:%.2s", random, random + 2, random + 4, random + 6);
    return 0;
}

/* ---- the image ---- */

static struct json_object *request_image(struct new_disks *n, const char *target, const char *mac)
{
    struct json_object *disk =
        new_disks_add(n, &(struct disk_request){.kind = "cloud-init", .target = target});
    struct cli_text host = cli_format("%s", out_text(n->request, "vm"));
    AUTO_JSON struct json_object *meta = NULL;
    char network[GUEST_NETWORK_CONFIG_SIZE];

    for (char *at = strchr(host.text, '_'); at != NULL; at = strchr(at, '_')) {
        *at = '-'; /* not allowed in a host name */
    }
    meta = client_args("instance-id", n->uuid, "local-hostname", host.text, NULL);
    put_text(disk, "meta_data", format_as_yaml(meta));
    if (mac[0] != '\0') {
        guest_address_format_network_config(cli_value(n->c, "address"), mac, network);
        put_text(disk, "network_config", network);
    }
    return disk;
}

int cloud_init_add_image(struct new_disks *n, const char *target, const struct domain_disk *earlier,
                         const char *mac)
{
    struct json_object *disk = request_image(n, target, mac);

    if (earlier != NULL && !has_user_data_option(n->c)) {
        put_text(disk, "source", earlier->source);
        put_text(disk, "format", earlier->format[0] != '\0' ? earlier->format : "raw");
        return 0;
    }
    return cloud_init_put_user_data(n->c, disk);
}

void cloud_init_add_image_with(struct new_disks *n, const char *target, const char *user_data,
                               const char *mac)
{
    put_text(request_image(n, target, mac), "user_data", user_data);
}
