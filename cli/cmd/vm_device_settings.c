/* vm_device_settings.c - `vm boot-order` and `vm disk limit`. */
#include <inttypes.h>
#include <string.h>

#include "domain/nic.h"
#include "domain/xml_read.h"
#include "device_edit.h"
#include "request/value.h"

#define X(text)          ((const xmlChar *)(text))
#define BOOT_DEVICES_MAX 64

/* Makes `child` the device's only element with this name; NULL removes it. Frees `child`. */
static void set_child(struct device_edit *e, const xmlNode *device, const char *name, xmlNode *child)
{
    const xmlNode *old = xml_child(device, name, true);

    if (old != NULL && child != NULL) {
        xml_edit_replace(&e->text, old, child);
    } else if (old != NULL) {
        xml_edit_remove(&e->text, old);
    } else if (child != NULL) {
        xml_edit_append(&e->text, device, child);
    }
    xmlFreeNode(child);
}

static xmlNode *new_element(struct device_edit *e, const char *name, const char *attribute, const char *value)
{
    xmlNode *n = xmlNewDocNode(e->d.tree, NULL, X(name), NULL);

    (void)xmlSetProp(n, X(attribute), X(value));
    return n;
}

/* ---- the boot order ---- */

static int find_boot_device(struct device_edit *e, const char *name, const xmlNode **node)
{
    const struct domain_disk *disk;
    const struct domain_device *nic;
    struct err err = ERR_INIT;

    for (size_t i = 0; domain_disk(&e->d, name) == NULL && i < e->d.n_devices; i++) {
        if (nic_matches(&e->d.devices[i], name)) {
            nic = nic_find(&e->d, name, &err);
            *node = nic != NULL ? nic->node : NULL;
            return nic != NULL ? 0 : device_edit_fail(e, &err);
        }
    }
    disk = device_edit_find_drive(e, name);
    *node = disk != NULL ? disk->node : NULL;
    return disk != NULL ? 0 : RC_NOT_FOUND;
}

/* Returns the position from 1, or 0. */
static unsigned position_of(const xmlNode *device, const xmlNode *const *order, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        if (order[i] == device) {
            return i + 1;
        }
    }
    return 0;
}

static int set_boot_order(struct device_edit *e)
{
    const unsigned n = e->c->args - 1;
    const xmlNode *order[BOOT_DEVICES_MAX] = {NULL};

    if (n > BOOT_DEVICES_MAX) {
        return cli_refuse(e->c, RC_USAGE, NULL, "name at most %d devices", BOOT_DEVICES_MAX);
    }
    for (unsigned i = 0; i < n; i++) {
        int rc = find_boot_device(e, e->c->arg[i + 1], &order[i]);

        if (rc != 0) {
            return rc;
        }
        if (position_of(order[i], order, i) != 0) {
            return cli_refuse(e->c, RC_USAGE, NULL, "'%.64s' is named twice", e->c->arg[i + 1]);
        }
    }
    for (xmlNode *old = xmlFirstElementChild(e->d.os); old != NULL; old = xmlNextElementSibling(old)) {
        if (xml_is_named(old, "boot")) { /* libvirt refuses an order of device types beside one of devices */
            xml_edit_remove(&e->text, old);
        }
    }
    for (xmlNode *device = xmlFirstElementChild(e->devices); device != NULL;
         device = xmlNextElementSibling(device)) {
        const unsigned position = position_of(device, order, n);

        set_child(e, device, "boot",
                  position != 0 ? new_element(e, "boot", "order", cli_format("%u", position).text) : NULL);
    }
    return device_edit_apply(e);
}

/* ---- I/O limits ---- */

/* Replaces all limits in this unit, such as "bytes_sec", including separate ones for reads and bursts. */
static void replace_limit(xmlNode *limits, const char *unit, uint64_t value)
{
    for (xmlNode *n = xmlFirstElementChild(limits), *next; n != NULL; n = next) {
        next = xmlNextElementSibling(n);
        if (strstr((const char *)n->name, unit) != NULL) {
            xml_remove_element(n);
        }
    }
    if (value != 0) {
        (void)xmlNewTextChild(limits, NULL, X(cli_format("total_%s", unit).text),
                              X(cli_format("%" PRIu64, value).text));
    }
}

static int set_disk_limits(struct device_edit *e)
{
    struct cli *c = e->c;
    const struct domain_disk *disk;
    xmlNode *limits;

    if (!cli_flag(c, "bandwidth") && !cli_flag(c, "iops")) {
        return cli_refuse(c, RC_USAGE, "for example: --bandwidth 100M --iops 2000",
                          "give --bandwidth, --iops or both");
    }
    disk = device_edit_find_drive(e, c->arg[1]);
    if (disk == NULL) {
        return RC_NOT_FOUND;
    }
    limits = xml_child(disk->node, "iotune", true);
    limits = limits != NULL ? xmlDocCopyNode(limits, e->d.tree, 1)
                            : xmlNewDocNode(e->d.tree, NULL, X("iotune"), NULL);
    if (cli_flag(c, "bandwidth")) {
        replace_limit(limits, "bytes_sec", (uint64_t)cli_number(c, "bandwidth"));
    }
    if (cli_flag(c, "iops")) {
        replace_limit(limits, "iops_sec", (uint64_t)cli_number(c, "iops"));
    }
    if (xmlChildElementCount(limits) == (xml_child(limits, "group_name", true) != NULL ? 1 : 0)) {
        xmlFreeNode(STEAL(limits)); /* libvirt refuses a group without limits */
    }
    set_child(e, disk->node, "iotune", limits);
    return device_edit_apply(e);
}

/* ---- the commands ---- */

static int run_boot_order(struct cli *c)
{
    return device_edit_run(c, set_boot_order);
}

static int run_disk_limit(struct cli *c)
{
    int rc = device_edit_run(c, set_disk_limits);

    if (rc == 0) {
        value_print_options(c, cli_format("%s: %slimits of %s", c->arg[0],
                                          cli_flag(c, "dry-run") ? "planned " : "", c->arg[1])
                                   .text);
    }
    return rc;
}

const struct cli_handler cmd_vm_device_settings[] = {
    {"vm boot-order", run_boot_order},
    {"vm disk limit", run_disk_limit},
    {NULL, NULL},
};
