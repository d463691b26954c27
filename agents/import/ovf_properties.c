/*
 * ovf_properties.c - an appliance's properties, and the OVF environment that passes them to its guest.
 *
 * A value may be a password, so no message shows one.
 */
#include "import/ovf_impl.h"

#include <stdio.h>
#include <string.h>

#include "common/json_access.h"
#include "common/rc.h"

#define NAMESPACE       "http://schemas.dmtf.org/ovf/environment/1"
#define VALUES_SIZE_MAX (512 * 1024)
#define NESTING_MAX     16

/* A VM's own property hides one of its vApp. */
static const struct ovf_property *find_property(const struct ovf *ovf, const char *key, size_t len)
{
    for (unsigned i = ovf->properties; i-- > 0;) {
        if (strncmp(ovf->property[i].key, key, len) == 0 && ovf->property[i].key[len] == '\0') {
            return &ovf->property[i];
        }
    }
    return NULL;
}

const char *ovf_properties_resolve(const struct ovf *ovf, const char *text)
{
    const struct ovf_property *property;
    size_t len = strlen(text);

    if (strncmp(text, "${", 2) != 0 || text[len - 1] != '}') {
        return text;
    }
    property = find_property(ovf, text + 2, len - 3);
    return property != NULL ? property->value : text;
}

/* ---- reading ---- */

/* A default may be long, such as a certificate, and its white space counts. */
static xmlChar *read_default(const struct ovf *ovf, const xmlNode *property)
{
    const xmlNode *chosen = property;

    OVF_EACH(n, property, "Value")
    {
        if (ovf_is_in_configuration(ovf, n)) {
            chosen = n;
        }
    }
    return xmlGetProp(chosen, (const xmlChar *)"value");
}

static const char *find_given_value(const struct ovf *ovf, const char *key)
{
    for (size_t i = list_length(ovf->choices->properties); i-- > 0;) {
        const char *pair = text_at(ovf->choices->properties, i);

        if (strncmp(pair, key, strlen(key)) == 0 && pair[strlen(key)] == '=') {
            return pair + strlen(key) + 1;
        }
    }
    return NULL;
}

static int add_property(struct ovf *ovf, const xmlNode *n, size_t *total_size, struct err *e)
{
    const struct ovf_text class = ovf_attribute(n->parent, "class"),
                          instance = ovf_attribute(n->parent, "instance");
    AUTO_XML_TEXT xmlChar *preset = read_default(ovf, n);
    struct ovf_property property = {.node = n};
    const char *value;

    if (ovf->properties == OVF_PROPERTIES_MAX) {
        return err_set(e, RC_BAD_INPUT, "the VM has more than %d properties", OVF_PROPERTIES_MAX);
    }
    if (asprintf(&property.key, "%s%s%s%s%s", class.text, class.text[0] != '\0' ? "." : "",
                 ovf_attribute(n, "key").text, instance.text[0] != '\0' ? "." : "", instance.text) < 0) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    value = find_given_value(ovf, property.key);
    property.is_given = value != NULL;
    if (value == NULL) {
        value = ovf_properties_resolve(ovf, preset != NULL ? (const char *)preset : "");
    }
    property.value = strdup(value);
    ovf->property[ovf->properties++] = property;
    *total_size += strlen(property.key) + strlen(value);
    if (*total_size > VALUES_SIZE_MAX) {
        return err_set(e, RC_BAD_INPUT, "the properties are larger than %d KiB", VALUES_SIZE_MAX / 1024);
    }
    return property.value != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

static int add_properties_of(struct ovf *ovf, const xmlNode *entity, size_t *total_size, struct err *e)
{
    OVF_EACH(section, entity, "ProductSection")
    {
        OVF_EACH(n, section, "Property")
        {
            if (add_property(ovf, n, total_size, e) != RC_OK) {
                return e->rc;
            }
        }
    }
    return RC_OK;
}

static bool is_xml_text(const char *text)
{
    for (const char *p = text; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ' && strchr("\t\r\n", *p) == NULL) {
            return false;
        }
    }
    return xmlCheckUTF8((const unsigned char *)text) != 0;
}

static bool is_configurable(const struct ovf_property *property)
{
    return ovf_is_true(ovf_attribute(property->node, "userConfigurable"));
}

static int check_given_property(const struct ovf *ovf, const char *pair, struct err *e)
{
    size_t len = strcspn(pair, "=");
    struct printable key = printable(pair);
    struct ovf_text keys = {""};

    if (pair[len] != '=' || !is_xml_text(pair)) {
        return err_set(e, RC_USAGE, "--property needs KEY=VALUE, in UTF-8 and without control characters");
    }
    if (find_property(ovf, pair, len) != NULL) {
        return RC_OK;
    }
    for (unsigned i = 0; i < ovf->properties; i++) {
        ovf_list_add(&keys, ovf->property[i].key);
    }
    key.text[strcspn(key.text, "=")] = '\0';
    return err_set(e, RC_USAGE, "the VM has no property '%s'; it has %s", key.text,
                   ovf->properties > 0 ? keys.text : "none");
}

int ovf_properties_read(struct ovf *ovf, struct err *e)
{
    const xmlNode *entities[NESTING_MAX];
    size_t depth = 0, total_size = 0;
    int rc = RC_OK;

    for (const xmlNode *n = ovf->system; n != ovf->envelope; n = n->parent) {
        if (depth == NESTING_MAX) {
            return err_set(e, RC_BAD_INPUT, "the vApps have more than %d levels", NESTING_MAX);
        }
        entities[depth++] = n;
    }
    while (depth > 0 && rc == RC_OK) {
        rc = add_properties_of(ovf, entities[--depth], &total_size, e);
    }
    for (size_t i = 0; i < list_length(ovf->choices->properties) && rc == RC_OK; i++) {
        rc = check_given_property(ovf, text_at(ovf->choices->properties, i), e);
    }
    return rc;
}

void ovf_properties_free(struct ovf *ovf)
{
    for (unsigned i = 0; i < ovf->properties; i++) {
        free(ovf->property[i].key);
        free(ovf->property[i].value);
    }
}

/* ---- the environment ---- */

static void append(struct buf *out, const char *markup)
{
    buf_raw(out, markup, strlen(markup));
}

static void append_escaped(struct buf *out, const char *text)
{
    static const char special[] = "&<>\"\t\n\r";
    static const char *const escaped[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&#9;", "&#10;", "&#13;"};

    for (; *text != '\0'; text++) {
        const char *found = strchr(special, *text);

        if (found != NULL) {
            append(out, escaped[found - special]);
        } else {
            buf_raw(out, text, 1);
        }
    }
}

static void note_properties(const struct ovf *ovf)
{
    struct ovf_text unset = {""};

    for (const struct ovf_property *p = ovf->property; p < ovf->property + ovf->properties; p++) {
        if (!p->is_given && is_configurable(p)) {
            ovf_list_add(&unset, p->key);
        }
    }
    foreign_note(ovf->vm, "the guest gets its OVF properties on a CD, as ovf-env.xml");
    if (unset.text[0] != '\0') {
        foreign_note(ovf->vm, "these keep their defaults unless you add --property KEY=VALUE: %s",
                     unset.text);
    }
    if (strcasestr(ovf_attribute(ovf->hardware, "transport").text, "iso") == NULL) {
        foreign_note(ovf->vm, "warning: the appliance does not declare that it reads such a CD; you may have "
                              "to configure it at its console");
    }
}

/* Appliances parse this with sed, so it has VMware's prefix and one property on each line. */
int ovf_properties_write_environment(const struct ovf *ovf, struct buf *out, struct err *e)
{
    if (ovf->properties == 0) {
        return RC_OK;
    }
    append(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                "<Environment xmlns=\"" NAMESPACE "\" xmlns:oe=\"" NAMESPACE "\" oe:id=\"");
    append_escaped(out, printable(ovf_attribute(ovf->system, "id").text).text);
    append(out, "\">\n  <PropertySection>\n");
    for (const struct ovf_property *p = ovf->property; p < ovf->property + ovf->properties; p++) {
        if (find_property(ovf, p->key, strlen(p->key)) == p) {
            append(out, "    <Property oe:key=\"");
            append_escaped(out, printable(p->key).text);
            append(out, "\" oe:value=\"");
            append_escaped(out, p->value);
            append(out, "\"/>\n");
        }
    }
    append(out, "  </PropertySection>\n</Environment>\n");
    buf_u8(out, 0);
    note_properties(ovf);
    return out->failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
}
