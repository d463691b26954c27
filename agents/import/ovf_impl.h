/* ovf_impl.h - what the files of the OVF parser share. */
#ifndef CLUSTERD_AGENTS_OVF_IMPL_H
#define CLUSTERD_AGENTS_OVF_IMPL_H

#include "domain/xml_read.h"
#include "import/ovf.h"

#define OVF_PROPERTIES_MAX 1024

struct ovf_text {
    char text[1024];
};

struct ovf_property {
    const xmlNode *node;
    char *key, *value; /* owned; the key has the form CLASS.KEY.INSTANCE */
    bool is_given;
};

struct ovf {
    const struct ovf_choices *choices;
    const xmlNode *envelope, *system, *hardware;
    unsigned systems;                                 /* the number of VMs in the file */
    struct ovf_text configuration;                    /* the chosen one of several sizes, or "" */
    struct ovf_property property[OVF_PROPERTIES_MAX]; /* those of the outermost vApp come first */
    unsigned properties;
    const xmlNode *nic_item[FOREIGN_NICS_MAX];
    bool has_pcie_controller;
    struct foreign_vm *vm;
};

/* ---- ovf_xml.c. Namespaces and letter case are ignored, because exporters disagree on both. ---- */

#define OVF_EACH(n, parent, name)                                                                            \
    for (const xmlNode *n = ovf_child(parent, name); (n) != NULL; (n) = ovf_seek((n)->next, name))

/* Returns the document, owned by the caller, or NULL with e set. */
xmlDoc *ovf_read_document(const char *text, size_t len, struct err *e);
bool ovf_equals(const char *a, const char *b);
bool ovf_is_element(const xmlNode *n, const char *name);
/* The first element with this name, from n on through its siblings. */
const xmlNode *ovf_seek(const xmlNode *n, const char *name);
/* The following accept NULL for an element, and return NULL or "" for what is missing. */
const xmlNode *ovf_child(const xmlNode *parent, const char *name);
const xmlNode *ovf_child_with(const xmlNode *parent, const char *name, const char *key, const char *value);
struct ovf_text ovf_attribute(const xmlNode *element, const char *name);
struct ovf_text ovf_field(const xmlNode *parent, const char *name);
/* The value of one of VMware's settings. */
struct ovf_text ovf_setting(const xmlNode *parent, const char *key);
/* 0 unless the text is a number below 65536. */
unsigned ovf_number(struct ovf_text text);
bool ovf_is_true(struct ovf_text text);
/* Appends a name to a list for a message. A list that gets too long ends with "...". */
void ovf_list_add(struct ovf_text *list, const char *name);

/* ---- ovf_choices.c ---- */

/* Sets `system`, `systems`, `hardware` and `configuration`. */
int ovf_choose(struct ovf *ovf, struct err *e);
/* False if the element belongs only to other configurations. */
bool ovf_is_in_configuration(const struct ovf *ovf, const xmlNode *n);

/* ---- ovf_properties.c ---- */

int ovf_properties_read(struct ovf *ovf, struct err *e);
void ovf_properties_free(struct ovf *ovf);
/* Returns the property's value if the text has the form ${KEY}, and otherwise the text. */
const char *ovf_properties_resolve(const struct ovf *ovf, const char *text);
int ovf_properties_write_environment(const struct ovf *ovf, struct buf *out, struct err *e);

/* ---- ovf_vendors.c ---- */

/* Completes the VM with what its hypervisor states outside the standard. */
int ovf_read_vendor_settings(const struct ovf *ovf, struct err *e);

#endif
