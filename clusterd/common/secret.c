#include "common/secret.h"

#include <stdio.h>
#include <string.h>

#include "common/ocf_agents.h"

#define SCRUB_MIN 3    /* shorter secrets are not masked, as they would match ordinary text */
#define CUT_MIN   4    /* a secret cut off at the text's end is masked if this many bytes remain */
#define TEXT_MAX  1024 /* longer texts are truncated when they are masked */

/* Names of harmless parameters, each with a space on both sides. Free-form options, scripts and their
 * arguments are deliberately not listed. */
static const char *const allowed[] = {
    [SECRET_FENCE] =
        " action api_path api_version aptpl auth cipher cmd_prompt command_prompt debug debug_file delay"
        " devices disable_timeout drac_version host hostname identity_file inet4_only inet6_only ip ipaddr"
        " ipmitool_path ipmitool_timeout ipport lanplus logfile login login_timeout method missing_as_off"
        " node_name nodename notls plug plug_separator port port_as_ip power_timeout power_wait privlvl"
        " pve_node pve_node_auto quiet readonly redfish_uri region retry_on ribcl ribcl_version secure"
        " separator shell_timeout snmp_auth_prot snmp_priv_prot snmp_sec_level snmp_version ssh ssl"
        " ssl_insecure ssl_secure stonith_status_sleep suborg sudo switch systems_uri target tls1.0"
        " use_sudo username verbose verbose_level vmtype zone ",
    [SECRET_ALERT] =
        " email_client email_sender sendmail trap_add_hires_timestamp_oid trap_binary trap_fencing_tasks"
        " trap_monitor_success trap_node_states trap_resource_tasks trap_snmp_persistent_dir trap_version"
        " SSL_CERT_FILE ",
    [SECRET_VOLUME] =
        (" activation_mode device discovery_type fast_stop force_unmount fstype lvname partial_activation"
         " portal run_fsck tag target try_recovery udev vg_access_mode vgname volgrpname "),
};

/* ---- the allow-list ---- */

static bool is_public_param_name(enum secret_owner owner, const char *key, size_t len)
{
    char word[72];

    return (size_t)snprintf(word, sizeof word, " %.*s ", (int)len, key) < sizeof word &&
           strstr(allowed[owner], word) != NULL;
}

/* An address can carry credentials too: USER:PASSWORD@HOST, or the query of a URL. */
static bool address_may_contain_credentials(const char *value)
{
    const char *colon = strchr(value, ':');

    return strchr(value, '?') != NULL || (colon != NULL && strchr(colon, '@') != NULL);
}

/* A fence device's per-node parameter, such as "plug.node1", is treated like "plug". */
static bool param_is_safe_to_show(enum secret_owner owner, const char *key, size_t len, const char *value)
{
    const char *dot = owner == SECRET_FENCE ? memchr(key, '.', len) : NULL;

    return (is_public_param_name(owner, key, len) ||
            (dot != NULL && is_public_param_name(owner, key, (size_t)(dot - key)))) &&
           !address_may_contain_credentials(value);
}

const char *secret_value_or_mask(enum secret_owner owner, const char *key, const char *value)
{
    return param_is_safe_to_show(owner, key, strlen(key), value) ? value : SECRET_MASK;
}

/* `line` is from a volume's list of OCF agents. If it is "NAME=VALUE" and the value is a secret, returns a
 * pointer to the value; otherwise NULL. */
static char *find_secret_in_agent_line(char *line)
{
    char *equals = strchr(line, '=');

    return equals == NULL || param_is_safe_to_show(SECRET_VOLUME, line, (size_t)(equals - line), equals + 1)
               ? NULL
               : equals + 1;
}

void secret_mask_agent_line(char *line, size_t size)
{
    char *value = find_secret_in_agent_line(line);

    if (value != NULL) {
        (void)snprintf(value, size - (size_t)(value - line), "%s", SECRET_MASK);
    }
}

/* ---- editing a text ---- */

/* Replaces each run of marked bytes with one mask. A result that is too long is truncated at a UTF-8
 * character boundary. */
static void mask_marked_bytes(char *text, size_t size, const bool marked[TEXT_MAX])
{
    char out[TEXT_MAX + sizeof SECRET_MASK];
    size_t len = 0;

    for (size_t i = 0; i < TEXT_MAX && text[i] != '\0' && len < TEXT_MAX; i++) {
        if (!marked[i]) {
            out[len++] = text[i];
        } else if (i == 0 || !marked[i - 1]) {
            memcpy(out + len, SECRET_MASK, sizeof SECRET_MASK);
            len += strlen(SECRET_MASK);
        }
    }
    if (len >= size && size > 0) {
        for (len = size - 1; len > 0 && ((unsigned char)out[len] & 0xc0U) == 0x80; len--) {
        }
    }
    memcpy(text, out, len);
    text[len] = '\0';
}

static void mark_range(bool marked[TEXT_MAX], size_t from, size_t len)
{
    for (size_t i = from; i < from + len && i < TEXT_MAX; i++) {
        marked[i] = true;
    }
}

/* ---- commands in the audit trail ---- */

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Whether a word in the text of a `volume add` or `alert add` command is safe to show: an OCF agent's
 * name, a harmless parameter, or the "kind=" or "path=" argument that comes after the secrets. */
static bool word_is_safe_to_show(const char *word_start, size_t len, bool is_volume_add)
{
    char word[TEXT_MAX];

    (void)snprintf(word, sizeof word, "%.*s", (int)len, word_start);
    if (!is_volume_add) {
        return starts_with(word, "kind=");
    }
    return ocf_agents_line_is_agent_name(word) || starts_with(word, "agents=ocf:") ||
           starts_with(word, "path=/") ||
           (strchr(word, '=') != NULL && find_secret_in_agent_line(word) == NULL);
}

void secret_mask_command(char *text, size_t size)
{
    bool volume = starts_with(text, "volume-add "), hiding = false, marked[TEXT_MAX] = {false};
    const char *at = volume                            ? strstr(text, " agents=")
                     : starts_with(text, "alert-add ") ? strstr(text, " recipient=")
                                                       : NULL;

    if (at == NULL) {
        return;
    }
    /* A value can contain blanks, so a secret lasts until the next word that is known to be safe to show. */
    while (*at != '\0' && !starts_with(at, " - rejected: ")) {
        const char *word = at + 1;
        size_t len = strcspn(word, " \n"), key = strcspn(word, "= \n");

        if (word_is_safe_to_show(word, len, volume)) {
            hiding = false;
        } else if (hiding) {
            mark_range(marked, (size_t)(at - text), len + 1);
        } else if (key < len) {
            mark_range(marked, (size_t)(word - text) + key + 1, len - key - 1);
            hiding = true;
        }
        at = word + len;
    }
    mask_marked_bytes(text, size, marked);
}

/* ---- the output of programs ---- */

static void add_secret(struct buf *list, const char *value, size_t len)
{
    if (len >= SCRUB_MIN) {
        buf_raw(list, value, len);
        buf_u8(list, 0);
    }
}

/* Adds the value to the list of secrets, and also its parts between quotes and backslashes. A program that
 * prints a command line escapes these characters, so the whole value would not match. */
static void add_secret_and_its_parts(struct buf *list, const char *value)
{
    static const char escaped[] = "'\"\\";

    add_secret(list, value, strlen(value));
    if (strpbrk(value, escaped) == NULL) {
        return;
    }
    while (*value != '\0') {
        size_t len = strcspn(value, escaped);

        add_secret(list, value, len);
        value += len + strspn(value + len, escaped);
    }
}

void secret_collect_from_param(struct buf *list, enum secret_owner owner, const char *key, const char *value)
{
    if (!param_is_safe_to_show(owner, key, strlen(key), value)) {
        add_secret_and_its_parts(list, value);
    }
}

void secret_collect_from_agents(struct buf *list, const char *ocf_agents_text)
{
    char line[OCF_AGENTS_SIZE];

    while (ocf_agents_read_next_line(&ocf_agents_text, line, sizeof line)) {
        const char *value = find_secret_in_agent_line(line);

        if (value != NULL) {
            add_secret_and_its_parts(list, value);
        }
    }
}

static void mark_secret_occurrences(const char *text, const char *value, bool marked[TEXT_MAX])
{
    size_t len = strlen(value), total = strlen(text);

    for (const char *at = strstr(text, value); at != NULL; at = strstr(at + 1, value)) {
        mark_range(marked, (size_t)(at - text), len);
    }
    for (size_t part = CUT_MIN; part < len && part <= total; part++) {
        if (memcmp(text + total - part, value, part) == 0) {
            mark_range(marked, total - part, part);
        }
    }
}

/* All values are marked before any is replaced, because one value might be a part of another. */
void secret_mask_listed_values(const struct buf *list, char *text, size_t size)
{
    bool marked[TEXT_MAX] = {false};

    if (list->failed) {
        mark_range(marked, 0, TEXT_MAX);
    }
    for (size_t at = 0; !list->failed && at < list->len; at += strlen((const char *)list->data + at) + 1) {
        mark_secret_occurrences(text, (const char *)list->data + at, marked);
    }
    mask_marked_bytes(text, size, marked);
}
