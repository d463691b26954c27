#include "domain/change.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <libxml/tree.h>

#include "domain/machine.h"
#include "domain/size.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"

#define X(text)  ((const xmlChar *)(text))
#define BLANKS   " \t\r\n"
#define KEY_SIZE 128

/* ---- comparing elements ---- */

static bool element_has_name(const xmlNode *n, const char *name)
{
    return xmlStrEqual(n->name, X(name));
}

/* Returns n if it is an element, or else its next sibling element, or NULL. */
static xmlNode *skip_to_element(xmlNode *n)
{
    while (n != NULL && n->type != XML_ELEMENT_NODE) {
        n = n->next;
    }
    return n;
}

static bool elements_have_same_text(const xmlNode *a, const xmlNode *b)
{
    xmlChar *x = xmlNodeGetContent(a), *y = xmlNodeGetContent(b);
    const char *p = x ? (const char *)x : "", *q = y ? (const char *)y : "";
    size_t n, m;
    bool same;

    p += strspn(p, BLANKS);
    q += strspn(q, BLANKS);
    for (n = strlen(p); n > 0 && strchr(BLANKS, p[n - 1]) != NULL; n--) {
    }
    for (m = strlen(q); m > 0 && strchr(BLANKS, q[m - 1]) != NULL; m--) {
    }
    same = n == m && memcmp(p, q, n) == 0;
    xmlFree(x);
    xmlFree(y);
    return same;
}

/* Returns true if b has every attribute of a, with the same value. */
static bool attributes_are_subset(const xmlNode *a, const xmlNode *b)
{
    bool same = true;

    for (const xmlAttr *at = a->properties; at != NULL && same; at = at->next) {
        xmlChar *x = xmlNodeListGetString(a->doc, at->children, 1), *y = xmlGetNoNsProp(b, at->name);

        same = y != NULL && (element_has_name(a, "mac") ? strcasecmp : strcmp)(x ? (const char *)x : "",
                                                                               (const char *)y) == 0;
        xmlFree(x);
        xmlFree(y);
    }
    return same;
}

/* Returns true for <address> and <alias>, which libvirt fills in. A definition that omits them still means
 * the same device. */
static bool is_filled_in_by_libvirt(const xmlNode *n)
{
    return element_has_name(n, "address") || element_has_name(n, "alias");
}

/* Advances *a and *b to the next pair of elements to compare. Skips an <address> or <alias> that only one
 * side has, because libvirt fills those in. Returns false when both sides are exhausted. */
static bool advance_to_next_element_pair(xmlNode **a, xmlNode **b)
{
    *a = skip_to_element(*a);
    *b = skip_to_element(*b);
    while (*a != NULL && is_filled_in_by_libvirt(*a) &&
           (*b == NULL || !xmlStrEqual((*a)->name, (*b)->name))) {
        *a = skip_to_element((*a)->next);
    }
    while (*b != NULL && is_filled_in_by_libvirt(*b) &&
           (*a == NULL || !xmlStrEqual((*a)->name, (*b)->name))) {
        *b = skip_to_element((*b)->next);
    }
    return *a != NULL || *b != NULL;
}

#define DEPTH_MAX 64

static bool elements_are_equivalent(const xmlNode *a, const xmlNode *b, unsigned depth)
{
    xmlNode *x = a->children, *y = b->children;
    bool leaf = skip_to_element(x) == NULL && skip_to_element(y) == NULL;

    if (!xmlStrEqual(a->name, b->name) || !attributes_are_subset(a, b) || !attributes_are_subset(b, a) ||
        depth >= DEPTH_MAX) {
        return false;
    }
    if (leaf) {
        return elements_have_same_text(a, b);
    }
    for (; advance_to_next_element_pair(&x, &y); x = x->next, y = y->next) {
        if (x == NULL || y == NULL || !elements_are_equivalent(x, y, depth + 1)) {
            return false;
        }
    }
    return true;
}

/* ---- matching the elements of two definitions ---- */

static void get_printable_value(const xmlNode *n, const char *path, char out[KEY_SIZE])
{
    xmlChar *text = xml_value_at_path(n, path);

    (void)snprintf(out, KEY_SIZE, "%s", text ? (const char *)text : "");
    xml_printable(out);
    xmlFree(text);
}

/* Gets the key that identifies a device: a disk's target, an interface's MAC address, or a controller's type.
 * With the key "", elements are matched only by position. */
static void get_device_identity_key(const xmlNode *n, char key[KEY_SIZE])
{
    key[0] = '\0';
    if (element_has_name(n, "disk") || element_has_name(n, "filesystem")) {
        get_printable_value(n, element_has_name(n, "disk") ? "target@dev" : "target@dir", key);
    } else if (element_has_name(n, "interface")) {
        get_printable_value(n, "mac@address", key);
    } else if (element_has_name(n, "controller")) {
        get_printable_value(n, "@type", key);
    }
}

/* Returns the number of earlier siblings with the same element name and key. */
static unsigned count_earlier_siblings_with_same_key(const xmlNode *n, const char *key)
{
    char other[KEY_SIZE];
    unsigned place = 0;

    for (const xmlNode *p = n->prev; p != NULL; p = p->prev) {
        if (p->type == XML_ELEMENT_NODE && xmlStrEqual(p->name, n->name)) {
            get_device_identity_key(p, other);
            place += strcasecmp(other, key) == 0;
        }
    }
    return place;
}

/* Returns the child of `parent` that corresponds to n, or NULL. */
static xmlNode *find_matching_element(const xmlNode *n, const xmlNode *parent)
{
    char key[KEY_SIZE], other[KEY_SIZE];
    unsigned place;

    get_device_identity_key(n, key);
    place = count_earlier_siblings_with_same_key(n, key);
    for (xmlNode *p = parent ? skip_to_element(parent->children) : NULL; p != NULL;
         p = skip_to_element(p->next)) {
        if (xmlStrEqual(p->name, n->name)) {
            get_device_identity_key(p, other);
            if (strcasecmp(key, other) == 0 && place-- == 0) {
                return p;
            }
        }
    }
    return NULL;
}

/* ---- changes ---- */

static void add_change(struct domain_changes *changes, enum change_part part, xmlNode *old_element,
                       xmlNode *new_element, const char *fmt, ...) __attribute__((format(printf, 5, 6)));
static void add_change(struct domain_changes *changes, enum change_part part, xmlNode *old_element,
                       xmlNode *new_element, const char *fmt, ...)
{
    struct domain_change *c = &changes->v[changes->n];
    va_list ap;

    if (changes->n == CHANGES_MAX) {
        changes->more++;
        return;
    }
    *c = (struct domain_change){.part = part, .was = old_element, .is = new_element};
    va_start(ap, fmt);
    (void)vsnprintf(c->text, sizeof c->text, fmt, ap);
    va_end(ap);
    xml_printable(c->text);
    changes->n++;
}

static void compare_memory_and_vcpus(const struct domain_size *old_size, const struct domain_size *new_size,
                                     struct domain_changes *changes)
{
    if (old_size->memory_mib != new_size->memory_mib) {
        add_change(changes, CHANGE_MEMORY_MAX, NULL, NULL, "%smemory %" PRIu64 " -> %" PRIu64 " MiB",
                   new_size->current_mib <= old_size->memory_mib ? "maximum " : "", old_size->memory_mib,
                   new_size->memory_mib);
    }
    /* If the new current size exceeds the old maximum, the CHANGE_MEMORY_MAX entry above already covers
     * it. */
    if (old_size->current_mib != new_size->current_mib && new_size->current_mib <= old_size->memory_mib) {
        add_change(changes, CHANGE_MEMORY, NULL, NULL, "memory %" PRIu64 " -> %" PRIu64 " MiB",
                   old_size->current_mib, new_size->current_mib);
    }
    if (old_size->cpus != new_size->cpus) {
        add_change(changes, CHANGE_CPUS_MAX, NULL, NULL, "%scpus %u -> %u",
                   new_size->current_cpus <= old_size->cpus ? "maximum " : "", old_size->cpus,
                   new_size->cpus);
    }
    if (old_size->current_cpus != new_size->current_cpus && new_size->current_cpus <= old_size->cpus) {
        add_change(changes, CHANGE_CPUS, NULL, NULL, "cpus %u -> %u", old_size->current_cpus,
                   new_size->current_cpus);
    }
}

static bool is_cdrom_or_floppy(const xmlNode *disk)
{
    xmlChar *device = xmlGetNoNsProp(disk, X("device"));
    bool drive = device != NULL &&
                 (strcmp((const char *)device, "cdrom") == 0 || strcmp((const char *)device, "floppy") == 0);

    xmlFree(device);
    return drive;
}

/* Records that an element was added, removed or changed. At most one of `old_element` and `new_element` is
 * NULL. */
static void add_element_change(struct domain_changes *changes, xmlNode *old_element, xmlNode *new_element)
{
    const xmlNode *n = new_element ? new_element : old_element;
    const char *what = old_element == NULL ? "added" : new_element == NULL ? "removed" : "changed";
    char key[KEY_SIZE];

    get_device_identity_key(n, key);
    if (element_has_name(n, "os") && old_element != NULL && new_element != NULL) {
        char from[OFFER_SIZE], to[OFFER_SIZE];

        machine_get_type_from_xml(old_element->doc, from);
        machine_get_type_from_xml(new_element->doc, to);
        if (strcmp(from, to) != 0) {
            add_change(changes, CHANGE_REST, old_element, new_element,
                       "<os> changed, machine type %.64s -> %.64s", from, to);
            return;
        }
    }
    if (element_has_name(n, "disk") && old_element != NULL && new_element != NULL &&
        is_cdrom_or_floppy(old_element) && is_cdrom_or_floppy(new_element)) {
        add_change(changes, CHANGE_MEDIUM, old_element, new_element, "medium in %s changed", key);
    } else if (element_has_name(n, "disk")) {
        add_change(changes, CHANGE_DISK, old_element, new_element, "disk %s %s", key, what);
    } else if (element_has_name(n, "interface")) {
        add_change(changes, CHANGE_CARD, old_element, new_element, "network card %s %s", key, what);
    } else if (element_has_name(n, "controller") && old_element == NULL && strcmp(key, "scsi") == 0) {
        add_change(changes, CHANGE_SCSI_CONTROLLER, NULL, new_element, "SCSI controller added");
    } else {
        add_change(changes, CHANGE_REST, old_element, new_element, "<%.40s>%s%s %s", (const char *)n->name,
                   *key ? " " : "", key, what);
    }
}

static bool children_differ(const xmlNode *a, const xmlNode *b, const char *name)
{
    const xmlNode *x = xml_child(a, name, true), *y = xml_child(b, name, true);

    return x == NULL || y == NULL ? x != y : !elements_are_equivalent(x, y, 0);
}

static xmlNode *copy_without_boot_order_and_limits(xmlNode *device)
{
    xmlNode *copy = xmlDocCopyNode(device, device->doc, 1);

    if (copy != NULL) {
        xml_remove_first_child_named(copy, "boot");
        xml_remove_first_child_named(copy, "iotune");
    }
    return copy;
}

/* A device's boot order and I/O limits are changes of their own, because they take effect at other times. */
static void add_changes_of_element(struct domain_changes *changes, xmlNode *was, xmlNode *is)
{
    const bool is_device = element_has_name(was, "disk") || element_has_name(was, "interface");
    xmlNode *a = is_device ? copy_without_boot_order_and_limits(was) : NULL;
    xmlNode *b = is_device ? copy_without_boot_order_and_limits(is) : NULL;
    char key[KEY_SIZE];

    get_device_identity_key(is, key);
    if (a == NULL || b == NULL || !elements_are_equivalent(a, b, 0)) {
        add_element_change(changes, was, is);
    }
    if (is_device && children_differ(was, is, "boot")) {
        add_change(changes, CHANGE_REST, was, is, "boot order of %s changed", key);
    }
    if (is_device && children_differ(was, is, "iotune")) {
        add_change(changes, CHANGE_DISK_LIMITS, was, is, "I/O limits of %s changed", key);
    }
    xmlFreeNode(a);
    xmlFreeNode(b);
}

/* Returns true for children of the root that compare_children() skips. Memory, vCPUs and devices are
 * compared separately, and the name and UUID never change. */
static bool is_compared_separately(const xmlNode *n, bool max_size_changed)
{
    static const char *const names[] = {"name",      "uuid", "memory", "currentMemory",
                                        "maxMemory", "vcpu", "vcpus",  "devices"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (element_has_name(n, names[i])) {
            return true;
        }
    }
    return max_size_changed && element_has_name(n, "cpu");
}

/* Compares the children of two root elements, or of two <devices> elements. */
static void compare_children(xmlNode *old_parent, xmlNode *new_parent, bool parents_are_roots,
                             bool max_size_changed, struct domain_changes *changes)
{
    for (xmlNode *n = old_parent ? skip_to_element(old_parent->children) : NULL; n != NULL;
         n = skip_to_element(n->next)) {
        xmlNode *now = find_matching_element(n, new_parent);

        if (parents_are_roots && is_compared_separately(n, max_size_changed)) {
            continue;
        }
        if (now == NULL) {
            add_element_change(changes, n, NULL);
        } else if (!elements_are_equivalent(n, now, 0)) {
            add_changes_of_element(changes, n, now);
        }
    }
    for (xmlNode *n = new_parent ? skip_to_element(new_parent->children) : NULL; n != NULL;
         n = skip_to_element(n->next)) {
        if (!(parents_are_roots && is_compared_separately(n, max_size_changed)) &&
            find_matching_element(n, old_parent) == NULL) {
            add_element_change(changes, NULL, n);
        }
    }
}

void domain_list_changes(const struct domain *old_domain, const struct domain *new_domain,
                         struct domain_changes *changes)
{
    xmlNode *a = xmlDocGetRootElement(old_domain->tree), *b = xmlDocGetRootElement(new_domain->tree);
    struct domain_size x = domain_get_memory_and_vcpus(old_domain),
                       y = domain_get_memory_and_vcpus(new_domain);

    changes->n = changes->more = 0;
    compare_memory_and_vcpus(&x, &y, changes);
    compare_children(xml_child(a, "devices", true), xml_child(b, "devices", true), false, false, changes);
    /* If the maximum memory or vCPU count has changed, ignore <cpu>, because its topology and NUMA cells
     * change with them. */
    compare_children(a, b, true, x.cpus != y.cpus || x.memory_mib != y.memory_mib, changes);
}

bool domain_has_device(const struct domain *d, const xmlNode *device, bool source_must_match)
{
    const xmlNode *n =
        find_matching_element(device, xml_child(xmlDocGetRootElement(d->tree), "devices", true));
    const xmlNode *a = xml_child(device, "source", true), *b = xml_child(n, "source", true);

    /* libvirt adds attributes, such as an index, to a running VM's <source>, so allow d's <source> to have
     * extra attributes. */
    return n != NULL &&
           (!source_must_match || (a == NULL ? b == NULL : b != NULL && attributes_are_subset(a, b)));
}

/* ---- change lists as text ---- */

void change_list_add(struct change_list *list, const char *text, const char *remark)
{
    char one[2 * CHANGE_LIST_SIZE];
    size_t len = strlen(list->text);
    int n = snprintf(one, sizeof one, "%s%.*s%s%.*s%s", len > 0 ? "; " : "", CHANGE_TEXT_SIZE, text,
                     *remark ? " (" : "", CHANGE_LIST_SIZE, remark, *remark ? ")" : "");

    for (char *at = one + (len > 0 ? 2 : 0); (at = strpbrk(at, ";\n")) != NULL;) {
        *at = ','; /* ';' is reserved as the separator between changes */
    }
    if (list->more > 0 || n < 0 || len + (size_t)n >= sizeof list->text - sizeof "; 1000 more") {
        list->more++;
    } else {
        memcpy(list->text + len, one, (size_t)n + 1);
    }
}

void change_list_append_omitted_count(struct change_list *list, unsigned also_omitted)
{
    size_t len = strlen(list->text);

    list->more += also_omitted;
    if (list->more > 0) {
        (void)snprintf(list->text + len, sizeof list->text - len, "%s%u more", len > 0 ? "; " : "",
                       list->more);
    }
}

bool change_is_listed(const char *list, const char *text, char remark[CHANGE_LIST_SIZE])
{
    size_t len = strlen(text);

    remark[0] = '\0';
    for (const char *at = list, *next; at != NULL; at = next != NULL ? next + 2 : NULL) {
        size_t n = strcspn(at, ";");

        next = strstr(at, "; ");
        if (strncmp(at, text, len) == 0 && (at[len] == '\0' || at[len] == ';')) {
            return true;
        }
        if (strncmp(at, text, len) == 0 && strncmp(at + len, " (", 2) == 0 && n > len + 3) {
            (void)snprintf(remark, CHANGE_LIST_SIZE, "%.*s", (int)(n - len - 3), at + len + 2);
            return true;
        }
    }
    return false;
}
