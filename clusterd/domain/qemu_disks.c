#include "domain/qemu_disks.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define BLANKS " \t\r\n"

/* Returns true if word is in `words`, a list with a space before and after each word. */
static bool is_one_of(const char *word, const char *words)
{
    char padded[32];

    return snprintf(padded, sizeof padded, " %s ", word) < (int)sizeof padded &&
           strstr(words, padded) != NULL;
}

/* ---- parsing the arguments of QEMU's -drive and -blockdev options ---- */

struct property {
    char key[64], value[QEMU_DISK_PATH_SIZE];
    bool nested; /* belongs to a lower block layer, such as file.filename */
};

static void apply_disk_property(struct qemu_disk *k, const struct property *p, bool is_drive_option)
{
    bool driver = strcmp(p->key, "driver") == 0;

    /* file= is a path only in -drive; in -blockdev it refers to another -blockdev argument. */
    if (strcmp(p->key, "filename") == 0 || (is_drive_option && !p->nested && strcmp(p->key, "file") == 0) ||
        (driver && is_one_of(p->value, " nbd rbd iscsi iser gluster ssh nfs nvme vvfat "))) {
        if (k->path[0] == '\0') {
            memcpy(k->path, p->value, sizeof k->path);
        }
    } else if (p->nested) {
        return;
    } else if (driver || strcmp(p->key, "format") == 0) {
        (void)snprintf(k->format, sizeof k->format, "%.15s", p->value);
    } else if ((is_one_of(p->key, " readonly read-only snapshot ") &&
                is_one_of(p->value, " on yes true y ")) ||
               (strcmp(p->key, "media") == 0 && strcmp(p->value, "cdrom") == 0)) {
        k->writable = false;
    }
}

/* Copies text up to one of the `delimiters` characters, and returns where it stopped. Inside the text,
 * `escape` followed by one of the `escapable_chars` characters stands for that character. */
static const char *copy_unescaped_until_delimiter(const char *text, const char *delimiters, char escape,
                                                  const char *escapable_chars, char *out, size_t size)
{
    size_t n = 0;

    for (; *text != '\0'; text++) {
        if (*text == escape && text[1] != '\0' && strchr(escapable_chars, text[1]) != NULL) {
            text++;
        } else if (strchr(delimiters, *text) != NULL) {
            break;
        }
        if (n + 1 < size) {
            out[n++] = *text;
        }
    }
    out[n] = '\0';
    return text;
}

/* Parses KEY=VALUE,... where ",," stands for a comma in a value. A key without a value means "on". */
static void parse_disk_key_value_options(struct qemu_disk *k, const char *text, bool is_drive_option)
{
    while (*text != '\0') {
        struct property p = {.value = "on"};
        const char *dot;

        text = copy_unescaped_until_delimiter(text, "=,", '\0', "", p.key, sizeof p.key);
        if (*text == '=') {
            text = copy_unescaped_until_delimiter(text + 1, ",", ',', ",", p.value, sizeof p.value);
        }
        text += *text != '\0';
        dot = strrchr(p.key, '.');
        if (dot != NULL) {
            p.nested = true;
            memmove(p.key, dot + 1, strlen(dot));
        }
        apply_disk_property(k, &p, is_drive_option);
    }
}

/* Copies a JSON string or bare value. QEMU's JSON allows single quotes, which JSON libraries reject. */
static const char *copy_json_scalar(const char *json, char *out, size_t size)
{
    const char quote[] = {*json, '\0'};

    if (*json != '"' && *json != '\'') {
        return copy_unescaped_until_delimiter(json, ",{}[]" BLANKS, '\0', "", out, size);
    }
    json = copy_unescaped_until_delimiter(json + 1, quote, '\\', "\\/\"'", out, size);
    return json + (*json != '\0');
}

static void parse_disk_json_options(struct qemu_disk *k, const char *json)
{
    int depth = 0;

    while (*json != '\0') {
        struct property p;

        if (*json != '"' && *json != '\'') {
            depth += (*json == '{') - (*json == '}');
            json++;
            continue;
        }
        json = copy_json_scalar(json, p.key, sizeof p.key);
        json += strspn(json, BLANKS);
        if (*json == ':') {
            json = copy_json_scalar(json + 1 + strspn(json + 1, BLANKS), p.value, sizeof p.value);
            p.nested = depth > 1;
            apply_disk_property(k, &p, false);
        }
    }
}

/* ---- arguments ---- */

/* Fills k from a QEMU option, such as -drive or -hda, and its value. Returns false if the option adds no
 * disk. The option can begin with one or two dashes. */
static bool parse_qemu_disk_option(struct qemu_disk *k, const char *option, const char *value)
{
    option += strncmp(option, "--", 2) == 0;
    *k = (struct qemu_disk){.writable = strcmp(option, "-cdrom") != 0};
    if (is_one_of(option, " -hda -hdb -hdc -hdd -fda -fdb -cdrom -sd -mtdblock -pflash ")) {
        (void)snprintf(k->path, sizeof k->path, "%s", value);
    } else if (strcmp(option, "-blockdev") == 0 && value[0] == '{') {
        parse_disk_json_options(k, value);
    } else if (is_one_of(option, " -drive -blockdev ")) {
        parse_disk_key_value_options(k, value, strcmp(option, "-drive") == 0);
    }
    if (strcmp(k->path, "/dev/null") == 0 || strncmp(k->path, "null-", 5) == 0) {
        return false;
    }
    return k->path[0] != '\0' || k->format[0] != '\0';
}

static xmlNode *skip_to_arg_element(xmlNode *n)
{
    while (n != NULL && (n->type != XML_ELEMENT_NODE || !xmlStrEqual(n->name, (const xmlChar *)"arg"))) {
        n = n->next;
    }
    return n;
}

bool qemu_disk_next(const struct domain *d, struct qemu_disk *k)
{
    const xmlNode *all = xml_child(xmlDocGetRootElement(d->tree), "commandline", false);
    xmlNode *n = skip_to_arg_element(k->node != NULL ? k->node->next
                                     : all != NULL   ? all->children
                                                     : NULL),
            *next;

    for (; n != NULL && (next = skip_to_arg_element(n->next)) != NULL; n = next) {
        AUTO_XML_TEXT xmlChar *option = xmlGetNoNsProp(n, (const xmlChar *)"value");
        AUTO_XML_TEXT xmlChar *value = xmlGetNoNsProp(next, (const xmlChar *)"value");

        if (option != NULL && value != NULL &&
            parse_qemu_disk_option(k, (const char *)option, (const char *)value)) {
            k->node = next;
            xml_printable(k->path);
            return true;
        }
    }
    return false;
}

static bool has_writable_qemu_disk_at_path(const struct domain *d, const char *path)
{
    for (struct qemu_disk k = {.node = NULL}; qemu_disk_next(d, &k);) {
        if (k.writable && strcmp(k.path, path) == 0) {
            return true;
        }
    }
    return false;
}

int qemu_disks_refuse_new_writable(const struct domain *d, const struct domain *previous_definition,
                                   struct errs *all)
{
    int rc = 0;

    for (struct qemu_disk k = {.node = NULL}; qemu_disk_next(d, &k);) {
        struct err *e = errs_next(all);

        if (!k.writable || k.path[0] == '\0' ||
            (previous_definition != NULL && has_writable_qemu_disk_at_path(previous_definition, k.path))) {
            continue;
        }
        rc = err_set(e, RC_REFUSED,
                     "line %ld of the domain XML: disk '%.255s' is in <qemu:commandline>, where the cluster "
                     "cannot check its cache mode, move it or back it up",
                     xmlGetLineNo(k.node), k.path);
        err_hint(e,
                 "replace the QEMU arguments with a <disk> element, such as <disk type='file'><driver "
                 "type='FORMAT'/><source file='%.255s'/><target dev='vdb'/></disk>",
                 k.path[0] == '/' ? k.path : "PATH");
        (void)errs_keep(all, rc);
    }
    return rc;
}
