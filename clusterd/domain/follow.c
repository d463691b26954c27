#include "domain/follow_impl.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "domain/xml_read.h"

#define X(text)   ((const xmlChar *)(text))
#define SAID_SIZE 600

/* ---- helpers for the follow_*.c files ---- */

void follow_say(struct following *c, const char *fmt, ...)
{
    char text[SAID_SIZE];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    xml_printable(text);
    buf_raw(c->said, "; ", c->said->len > 0 ? 2 : 0);
    buf_raw(c->said, text, strlen(text));
}

xmlChar *follow_value(const xmlNode *n, const char *attribute)
{
    return n ? xmlGetNoNsProp(n, X(attribute)) : NULL;
}

/* Returns true for an element that libvirt adds to a running domain's XML. User-defined aliases begin with
 * "ua-". */
static bool is_filled_in(const xmlNode *n)
{
    xmlChar *name = xmlStrEqual(n->name, X("alias")) ? follow_value(n, "name") : NULL;
    bool is =
        (name != NULL && strncmp((const char *)name, "ua-", 3) != 0) || xmlStrEqual(n->name, X("mirror"));

    xmlFree(name);
    return is;
}

static void clean(xmlNode *n)
{
    static const char *const numbers[] = {"index", "portid"};

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        (void)xmlUnsetProp(n, X(numbers[i]));
    }
    for (xmlNode *child = n->children, *next; child != NULL; child = next) {
        next = child->next;
        if (child->type == XML_ELEMENT_NODE && is_filled_in(child)) {
            xml_drop(child);
        } else if (child->type == XML_ELEMENT_NODE) {
            clean(child);
        }
    }
}

xmlNode *follow_copy(const xmlNode *of)
{
    xmlNode *copy = xmlDocCopyNode((xmlNode *)(uintptr_t)of, of->doc, 1);

    if (copy != NULL) {
        clean(copy);
    }
    return copy;
}

void follow_child(struct following *c, const xmlNode *device, const xmlNode *now, const char *name)
{
    const xmlNode *old = xml_child(device, name, false), *from = xml_child(now, name, false);
    xmlNode *copy = from ? follow_copy(from) : NULL;

    c->edit.failed |= from != NULL && copy == NULL;
    if (old != NULL && copy != NULL) {
        xml_edit_replace(&c->edit, old, copy);
    } else if (copy != NULL) {
        xml_edit_append(&c->edit, device, copy);
    } else if (old != NULL) {
        xml_edit_remove(&c->edit, old);
    }
    xmlFreeNode(copy);
}

void follow_attach(struct following *c, const xmlNode *device)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(c->into->tree), "devices", false);

    c->edit.failed |= device == NULL;
    if (devices != NULL && device != NULL) {
        xml_edit_append(&c->edit, devices, device);
    }
}

void follow_apart(struct following *c, const char *what, const char *which)
{
    struct buf *b = &c->f->apart;

    buf_raw(b, ", ", b->len > 0 ? 2 : 0);
    buf_raw(b, what, strlen(what));
    buf_raw(b, " ", *which ? 1 : 0);
    buf_raw(b, which, strlen(which));
}

/* ---- updating the definitions ---- */

void follow_fini(struct follow *f)
{
    buf_fini(&f->changed);
    buf_fini(&f->images);
    buf_fini(&f->next_images);
    buf_fini(&f->apart);
}

/* Applies the differences between `was` and `now` to `into`. *text gets the new XML, which the caller
 * frees, or NULL if nothing has changed. */
static int changed_text(const struct domain *into, const struct domain *was, const struct domain *now,
                        struct follow *f, struct buf *said, char **text)
{
    struct following c = {.into = into, .was = was, .now = now, .f = f, .said = said};
    int rc = RC_OK;

    *text = NULL;
    xml_edit_init(&c.edit, into->xml, strlen(into->xml));
    follow_disks(&c);
    follow_firmware(&c);
    if (f->whole) {
        follow_cards(&c);
        follow_devices(&c);
        follow_size(&c);
    }
    if (c.edit.changes > 0) {
        *text = xml_edit_done(&c.edit);
    }
    if (c.edit.failed || said->failed || f->apart.failed || (c.edit.changes > 0 && *text == NULL)) {
        free(*text);
        *text = NULL;
        rc = RC_NO_MEMORY;
    }
    xml_edit_fini(&c.edit);
    return rc;
}

static int renew(struct domain *d, char *text, struct err *e)
{
    int rc = RC_OK;

    if (text != NULL) {
        domain_fini(d);
        rc = domain_load(text, strlen(text), "the VM's updated definition", d, e);
        free(text);
    }
    return rc;
}

static int follow(struct domain *d, struct domain *next, const struct domain *now, struct follow *f,
                  struct err *e)
{
    struct follow again = {.whole = f->whole, .balloon_kib = f->balloon_kib, .same = f->same};
    char *text, *next_text = NULL;
    struct buf unsaid = BUF_INIT;
    int rc;

    f->admitted = next;
    rc = changed_text(d, d, now, f, &f->changed, &text);
    f->admitted = NULL;
    if (rc == RC_OK && next != NULL) {
        rc = changed_text(next, d, now, &again, &unsaid, &next_text);
    }
    buf_fini(&unsaid);
    follow_fini(&again);
    if (rc != RC_OK) {
        free(text);
        return err_set(e, rc, "out of memory");
    }
    rc = renew(d, text, e);
    if (next_text != NULL && rc == RC_OK) {
        rc = renew(next, next_text, e);
    } else {
        free(next_text);
    }
    if (rc == RC_OK && f->changed.len > 0) {
        follow_images(d, now, f->whole, &f->images);
        if (next != NULL) {
            follow_images(next, now, f->whole, &f->next_images);
        }
        rc = f->images.failed || f->next_images.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
    }
    return rc;
}

int domain_follow(struct domain *d, struct domain *next, const char *live, struct follow *f, struct err *e)
{
    struct domain now;
    int rc = domain_load(live, strlen(live), "the running domain's XML", &now, e);

    if (rc == RC_OK) {
        rc = follow(d, next, &now, f, e);
    }
    domain_fini(&now);
    return rc;
}
