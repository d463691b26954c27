#include "host/report/mask.h"

#include <glib.h>
#include <string.h>

#include "common/secret.h"
#include "host/report/unescape.h"

#define SECRET_MIN 3
#define CUT_MIN    6 /* a secret that a program cut off at the end of a line is masked if this much remains */
#define LAYERS_MAX 2

#define VALUE "[ \\t]*(?|\"((?:[^\"\\\\\\n]++|\\\\.)*+)|'([^'\\n]*+)|(\\S++))"

/* Group 1 of each expression is the secret. `only_with` limits it to texts that contain that word. */
static const struct {
    const char *expression, *only_with;
} patterns[] = {
    {.expression = "(?i)(?:passw(?:or)?d|passphrase|secret|community|credentials|api_?key|hexadecimal_kg)"
                   "[\\w.-]{0,40}+[\"']?[ \\t]*+[=:]" VALUE},
    /* These words need "=" or quotes, because of corosync's "token: 1000" and ordinary sentences. */
    {.expression = "(?i)(?:token|(?<![a-z])(?:key|pass|pwd))(?:[\"'][ \\t]*+[=:]|=)" VALUE},
    {.expression = "^[ \\t]*+key[ \\t]*+[=:]" VALUE}, /* corosync.conf, Ceph's keyrings */
    {.expression = "(?i)--(?:[a-z-]{1,20}-)?(?:passw(?:or)?d|secret|token|community)[ \\t]" VALUE},
    {.expression = "[ \\t]-[Pky][ \\t]" VALUE, .only_with = "ipmitool"},
    {.expression = "[ \\t]-[AXc][ \\t]" VALUE, .only_with = "snmp"},
    {.expression = "(?:\"data\":|,data=)" VALUE, .only_with = "secret"}, /* QEMU's secret objects */
    {.expression = "(?i)(?:authorization|cookie)[\"']?:[ \\t]*+(.++)"},
    {.expression = "\\bBearer (\\S++)"},
    {.expression = "(?:://|=iscsi:)[^/\\s:%@]{0,100}+[:%]([^\\s@]{1,200}+)@"},
    /* A webhook's token can be anywhere in its path. The second form is that of the VM setting `check`. */
    {.expression = "\\bhttps?:(?://)?[^/\\s]{1,300}+/([^\\s\"'<>]++)"},
    {.expression = "(?<![\\w-])agent:[^\\s]{1,300}+ (.++)"}, /* the arguments of an application check */
    {.expression = "\\b(AQ[A-Za-z0-9+/]{36}==)"},            /* a Ceph key */
    {.expression = "(?s)-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----(.*?)(?:-----END|\\z)"},
    {.expression = "([A-Za-z0-9+/]{64,}+=*+)"}, /* a line of a key, or encoded user data */
};

struct mask {
    GRegex *regex[G_N_ELEMENTS(patterns)];
    GHashTable *secrets;     /* a set of folded texts, which it owns */
    GSList *bucket[1 << 16]; /* the same texts, by their first two bytes */
};

/* Encoders differ in the case of hexadecimal digits, and URL forms write a space as "+". */
static char fold(char c)
{
    return (char)(c == '+' ? ' ' : c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

static unsigned bucket_of(const char *text)
{
    return (unsigned)(unsigned char)fold(text[0]) << 8U | (unsigned char)fold(text[1]);
}

struct mask *mask_new(void)
{
    struct mask *m = g_new0(struct mask, 1);

    for (size_t i = 0; i < G_N_ELEMENTS(patterns); i++) {
        m->regex[i] =
            g_regex_new(patterns[i].expression, G_REGEX_RAW | G_REGEX_MULTILINE | G_REGEX_OPTIMIZE, 0, NULL);
        g_assert(m->regex[i] != NULL);
    }
    m->secrets = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return m;
}

void mask_free(struct mask *m)
{
    for (size_t i = 0; i < G_N_ELEMENTS(patterns); i++) {
        g_regex_unref(m->regex[i]);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(m->bucket); i++) {
        g_slist_free(m->bucket[i]);
    }
    g_hash_table_unref(m->secrets);
    g_free(m);
}

static void add_text(struct mask *m, const char *text, size_t len)
{
    char *folded = g_strndup(text, len);

    for (char *c = folded; *c != '\0'; c++) {
        *c = fold(*c);
    }
    if (strlen(folded) < SECRET_MIN || g_hash_table_contains(m->secrets, folded)) {
        g_free(folded);
        return;
    }
    (void)g_hash_table_add(m->secrets, folded);
    m->bucket[bucket_of(folded)] = g_slist_prepend(m->bucket[bucket_of(folded)], folded);
}

void mask_add_secret(struct mask *m, const void *secret, size_t len)
{
    if (len >= SECRET_MIN) {
        g_autofree char *base64 = g_base64_encode(secret, len);

        add_text(m, secret, len);
        add_text(m, base64, strcspn(base64, "="));
    }
}

/* ---- finding the secrets ---- */

/* Marks the original bytes from which this range of the layer was decoded. */
static void mark(const struct unescaped *layer, size_t from, size_t to, bool *marked)
{
    for (size_t i = layer->origin[from]; i < layer->origin[to]; i++) {
        marked[i] = true;
    }
}

static void mark_known_secrets(const struct mask *m, const struct unescaped *layer, bool *marked)
{
    for (size_t at = 0; at + SECRET_MIN <= layer->len; at++) {
        const char *text = layer->text + at;

        for (const GSList *one = m->bucket[bucket_of(text)]; one != NULL; one = one->next) {
            const char *secret = one->data;
            size_t n = 0;

            while (secret[n] != '\0' && secret[n] == fold(text[n])) {
                n++;
            }
            if (secret[n] == '\0' || (n >= CUT_MIN && (text[n] == '\0' || text[n] == '\n'))) {
                mark(layer, at, at + n, marked);
            }
        }
    }
}

static void mark_matches(const GRegex *regex, const struct unescaped *layer, bool *marked)
{
    g_autoptr(GMatchInfo) match = NULL;
    g_autoptr(GError) error = NULL;
    bool found = g_regex_match_full(regex, layer->text, (gssize)layer->len, 0, 0, &match, &error);

    for (int from, to; found; found = g_match_info_next(match, &error)) {
        if (g_match_info_fetch_pos(match, 1, &from, &to) && from >= 0) {
            mark(layer, (size_t)from, (size_t)to, marked);
        }
    }
    if (error != NULL) { /* a text that cannot be searched is not shown */
        mark(layer, 0, layer->len, marked);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): at most LAYERS_MAX deep */
static void mark_secrets(const struct mask *m, const struct unescaped *layer, unsigned depth, bool *marked)
{
    mark_known_secrets(m, layer, marked);
    for (size_t i = 0; i < G_N_ELEMENTS(patterns); i++) {
        if (patterns[i].only_with == NULL || strstr(layer->text, patterns[i].only_with) != NULL) {
            mark_matches(m->regex[i], layer, marked);
        }
    }
    for (enum escaping kind = 0; kind < ESCAPINGS && depth < LAYERS_MAX; kind++) {
        CLEANUP(unescaped_fini) struct unescaped inner = {0};

        if (unescape(layer, kind, &inner)) {
            mark_secrets(m, &inner, depth + 1, marked);
        }
    }
}

char *mask_text(const struct mask *m, const char *text)
{
    CLEANUP(unescaped_fini) struct unescaped plain = unescaped_from_text(text);
    g_autofree bool *marked = g_new0(bool, plain.len + 1);
    g_autoptr(GString) out = g_string_sized_new(plain.len);

    mark_secrets(m, &plain, 0, marked);
    for (size_t i = 0; i < plain.len; i++) {
        if (!marked[i]) {
            g_string_append_c(out, g_ascii_iscntrl(text[i]) && !strchr("\t\n", text[i]) ? '?' : text[i]);
        } else if (i == 0 || !marked[i - 1]) {
            g_string_append(out, SECRET_MASK);
        }
    }
    return g_utf8_make_valid(out->str, (gssize)out->len);
}

/* NOLINTNEXTLINE(misc-no-recursion): json-c limits the depth of what it parses */
void mask_json(const struct mask *m, struct json_object *value)
{
    if (json_object_is_type(value, json_type_string) && json_object_get_string_len(value) > 0) {
        g_autofree char *masked = mask_text(m, json_object_get_string(value));

        if (!json_object_set_string(value, masked)) {
            abort();
        }
    }
    for (size_t i = 0; i < list_length(value); i++) {
        mask_json(m, json_object_array_get_idx(value, i));
    }
    JSON_EACH(value, it)
    {
        mask_json(m, json_object_iter_peek_value(&it));
    }
}
