#include "device_edit.h"

#include <string.h>

#include "domain/xml_read.h"
#include "output/output.h"
#include "vm_edit.h"

static void device_edit_fini(struct device_edit *e)
{
    xmlFreeNode(e->draft);
    xml_edit_fini(&e->text);
    domain_fini(&e->d);
    json_object_put(e->vm);
}

int device_edit_fail(const struct device_edit *e, const struct err *err)
{
    return cli_fail(e->c, err, "cannot change VM '%.64s'", e->c->arg[0]);
}

static int load_definition(struct device_edit *e)
{
    struct err err = ERR_INIT;
    int rc = vm_edit_fetch(e->c, &e->vm);
    const char *xml = vm_edit_definition(e->vm);

    if (rc != 0 || domain_load(xml, strlen(xml), "the VM's definition", &e->d, &err) != 0) {
        return rc != 0 ? rc : device_edit_fail(e, &err);
    }
    xml_edit_init(&e->text, xml, strlen(xml));
    e->devices = xml_child(xmlDocGetRootElement(e->d.tree), "devices", true);
    e->draft = e->devices != NULL ? xmlDocCopyNode(e->devices, e->d.tree, 1) : NULL;
    return e->draft != NULL ? 0
                            : cli_refuse(e->c, RC_REFUSED, NULL, "the definition of VM '%s' has no <devices>",
                                         e->c->arg[0]);
}

int device_edit_apply(struct device_edit *e)
{
    unsigned long known = xmlChildElementCount(e->devices);
    AUTO_FREE char *xml = NULL;

    for (xmlNode *n = xmlFirstElementChild(e->draft); n != NULL; n = xmlNextElementSibling(n)) {
        if (known > 0) {
            known--;
        } else {
            xml_edit_append(&e->text, e->devices, n);
        }
    }
    xml = xml_edit_apply(&e->text);
    return xml != NULL ? vm_edit_apply(e->c, e->vm, xml)
                       : cli_refuse(e->c, RC_NO_MEMORY, NULL, "out of memory");
}

int device_edit_run(struct cli *c, int (*edit)(struct device_edit *e))
{
    CLEANUP(device_edit_fini) struct device_edit e = {.c = c};
    int rc = load_definition(&e);

    return rc != 0 ? rc : edit(&e);
}

void device_append_name(struct cli_text *list, const char *word)
{
    *list = cli_format("%s%s%s", list->text, list->text[0] != '\0' ? ", " : "", word);
}

const struct domain_disk *device_edit_find_drive(const struct device_edit *e, const char *target)
{
    const struct domain_disk *disk = domain_disk(&e->d, target);
    struct cli_text names = {""};

    for (size_t i = 0; i < e->d.n_disks && disk == NULL; i++) {
        if (e->d.disks[i].below == 0) {
            device_append_name(&names, e->d.disks[i].target);
        }
    }
    if (disk == NULL) {
        (void)cli_refuse(e->c, RC_NOT_FOUND,
                         names.text[0] != '\0' ? cli_format("its drives are: %s", names.text).text : NULL,
                         "VM '%s' has no drive '%.64s'", e->c->arg[0], target);
    }
    return disk;
}
