/*
 * follow_rules.c - the exceptions to the comparison of a running VM with its definition.
 *
 * Everything is compared unless a rule here says otherwise, so a setting of a later libvirt is stored too.
 */
#include "domain/follow_impl.h"

#include <stdio.h>
#include <stdlib.h>

#include "domain/xml_read.h"
#include "domain/xpath.h"

#define X(text) ((const xmlChar *)(text))

/* XPath: the elements at `path` with everything in them, and only what is in them. */
#define WITH_CONTENTS(path) path "/descendant-or-self::*", path "//@*"
#define CONTENTS(path)      path "//*", path "//@*"

/* Devices that libvirt can attach and detach, but not change in place. */
#define NOT_UPDATABLE "devices/*[not(self::disk or self::interface or self::graphics or self::memballoon)]"

/* All paths are relative to <domain>. */

/* clang-format off */
/* NOLINTBEGIN(bugprone-suspicious-missing-comma): the macros join string literals. */
static const char *const runtime_data[] = {
    "metadata/*[starts-with(namespace-uri(), 'https://clusterd.invalid/')]",
    "devices/disk/target/@tray",
    "devices/interface/target[starts-with(@dev, 'vnet') or starts-with(@dev, 'macvtap')]",
    "devices/memory/address",
    "devices/memory/target/current",
    "devices/vsock/cid[@auto='yes']/@address",
    "on_reboot[.='destroy']", /* ends an installation; adapt.h removes it from definitions too */
    NULL,
};

static const char *const not_compared[] = {
    /* These are fixed while the VM runs. The live XML shows what libvirt and the agent chose for one host. */
    "@*", "name", "uuid", "hwuuid", "os", "sysinfo", "features", "cpu", "clock", "pm", "resource",
    "memoryBacking", "maxMemory", "idmap", "seclabel", "keywrap", "launchSecurity",
    "*[namespace-uri()!='']",
    "cputune/*[self::vcpusched or self::iothreadsched or self::emulatorsched]",
    "cputune/*[self::cachetune or self::memorytune]",
    "devices/*[self::emulator or self::video or self::sound or self::audio or self::tpm or self::panic]",
    "devices/*[self::iommu or self::hub or self::smartcard or self::parallel or self::nvram]",
    "devices/*[self::redirfilter or self::crypto or self::pstore]",
    "devices/controller[not(@type='scsi')]",
    "devices/input[@bus='ps2' or (not(@bus) and (@type='mouse' or @type='keyboard'))]",
    "devices/watchdog[@model='itco']",
    "devices/serial[not(target/@type='usb-serial' or target/@type='pci-serial')]",
    "devices/console[not(target/@type='virtio')]",
    "devices/graphics/*",
    "devices/graphics/@*[not(name()='passwd' or name()='passwdValidTo' or name()='connected')]",
    "devices/*/alias",
    "devices/*/boot/@loadparm",
    "devices/console/target/@port",
    "devices/disk/driver/metadata_cache",
    "devices/hostdev/source[@protocol='iscsi']/@name",
    "*[self::memtune or self::devices]//*[text()]/@unit", /* is compared with the number */
    "metadata/*[namespace-uri()='']", /* libvirt drops these */
    /* follow_size.c, follow_disks.c, addresses.h and follow.c store these. */
    "memory", "currentMemory", "vcpu", "vcpus", "genid", "devices/*/address",
    "devices/disk/*[self::source or self::backingStore or self::auth or self::encryption]",
    "devices/disk/@type", "devices/disk/driver/@type",
    /* The definition keeps its safe values (C4, S8), and restart.h reports the difference. */
    "devices/disk/driver/@cache", "devices/disk/shareable",
    NULL,
};

static const char *const defaults[] = {
    "on_poweroff[.='destroy']",
    "on_reboot[.='restart']",
    "on_crash[.='destroy']",
    "perf/event[@enabled='no']",
    "devices/interface/link[@state='up']",
    "devices/interface/bandwidth/*/@*[.='0']",
    "devices/interface/port[@isolated='no']",
    "devices/memballoon/stats[@period='0']",
    "devices/graphics/@passwd[.='']",
    "numatune/memory[@placement='auto']/@nodeset",
    "devices/interface/source/@portid",
    "devices/interface[@type='network']/source/@bridge",
    "devices/interface[@type!='network']/source/@*[name()='network' or name()='portgroup']",
    "memtune/*[.='9007199254740991']", /* unlimited */
    NULL,
};

static const char *const filled_in[] = {
    CONTENTS(NOT_UPDATABLE),
    "numatune/memory/@*[name()='placement' or .='strict']",
    "devices/controller",
    "devices/memballoon[not(stats)]",
    "devices/disk/@*[name()='device' or name()='model' or name()='snapshot']",
    "devices/disk/target/@bus",
    "devices/disk/driver/@name",
    "devices/disk/driver/@*[name()='error_policy' or name()='rerror_policy']", /* disk_defaults.h */
    "devices/disk[@device='cdrom']/readonly",
    "devices/interface/mac",
    "devices/interface/model",
    "devices/interface/source/@mode",
    "devices/interface/virtualport/parameters/@*[name()='interfaceid' or name()='instanceid']",
    NULL,
};

/* libvirt drops what it does not know, and the definition must keep that for other hosts. So only these
 * count as removed if the running VM lacks them. */
static const char *const removable[] = {
    "title", "description", "metadata/*", "iothreads", "on_poweroff", "on_reboot", "on_crash",
    WITH_CONTENTS("*[self::cputune or self::memtune or self::blkiotune or self::numatune or self::perf]"),
    WITH_CONTENTS("*[self::iothreadids or self::throttlegroups]"),
    "devices/*[self::disk or self::interface or self::controller or self::memory or self::filesystem]",
    "devices/*[self::channel or self::serial or self::console or self::redirdev or self::input]",
    "devices/*[self::rng or self::watchdog or self::shmem or self::vsock or self::lease]",
    "devices/hostdev[not(source/@startupPolicy)]", /* libvirt omits it if this host lacks it */
    WITH_CONTENTS("devices/disk/*[self::iotune or self::throttlefilters or self::readonly or self::serial]"),
    "devices/disk/driver/@iothread",
    WITH_CONTENTS("devices/interface/*[self::filterref or self::bandwidth or self::vlan or self::link]"),
    WITH_CONTENTS("devices/interface/*[self::source or self::virtualport or self::port or self::mtu]"),
    "devices/interface/@trustGuestRxFilters",
    "devices/graphics/@*",
    WITH_CONTENTS("devices/memballoon/stats"),
    NULL,
};

static const char *const atomic[] = {NOT_UPDATABLE, "metadata/*", NULL};

static const char *const significant[] = {"devices/*", "devices/disk/readonly", "metadata/*", NULL};

static const char *const host_devices[] = {
    "devices/hostdev",
    "devices/interface[@type='hostdev']",
    "devices/input[@type='passthrough' or @type='evdev']",
    NULL,
};

/* Their images do not outlive the QEMU process. */
static const char *const temporary_disks[] = {"devices/disk[transient or source/@fdgroup]", NULL};
/* NOLINTEND(bugprone-suspicious-missing-comma) */
/* clang-format on */

static const struct {
    enum follow_mark mark;
    const char *const *paths;
} rules[] = {
    {MARK_RUNTIME | MARK_NOT_COMPARED, runtime_data},
    {MARK_NOT_COMPARED, not_compared},
    {MARK_DEFAULT, defaults},
    {MARK_FILLED_IN, filled_in},
    {MARK_REMOVABLE, removable},
    {MARK_ATOMIC, atomic},
    {MARK_SIGNIFICANT, significant},
    {MARK_HOST_DEVICE, host_devices},
    {MARK_TEMPORARY, temporary_disks},
};

/* libxml2 reserves `_private` for its callers, as the first member of both xmlNode and xmlAttr. */
static void add_mark(xmlNode *n, enum follow_mark mark)
{
    n->_private = (void *)((uintptr_t)n->_private | mark); /* NOLINT(performance-no-int-to-ptr) */
}

bool follow_is_marked(const void *element_or_attribute, enum follow_mark any_of)
{
    const xmlNode *n = element_or_attribute;

    return n != NULL && ((uintptr_t)n->_private & any_of) != 0;
}

static bool mark_nodes_at(const struct domain *d, const char *path, enum follow_mark mark)
{
    char absolute[256];

    (void)snprintf(absolute, sizeof absolute, "/domain/%s", path);
    AUTO_XPATH xmlXPathObject *found = xpath_evaluate(d->tree, absolute);

    for (int i = 0; found != NULL && i < xmlXPathNodeSetGetLength(found->nodesetval); i++) {
        add_mark(found->nodesetval->nodeTab[i], mark);
    }
    return found != NULL;
}

static void clear_element_marks(xmlNode *n)
{
    n->_private = NULL;
    for (xmlNode *child = xmlFirstElementChild(n); child != NULL; child = xmlNextElementSibling(child)) {
        clear_element_marks(child);
    }
}

static bool mark_exceptions(const struct domain *d)
{
    clear_element_marks(xmlDocGetRootElement(d->tree)); /* of an earlier comparison */
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        for (const char *const *path = rules[i].paths; *path != NULL; path++) {
            if (!mark_nodes_at(d, *path, rules[i].mark)) {
                return false;
            }
        }
    }
    return true;
}

/* ---- exceptions that depend on a second document ---- */

static unsigned long number_at(const xmlNode *n, const char *path)
{
    AUTO_XML_TEXT xmlChar *text = xml_value_at_path(n, path);

    return text != NULL ? strtoul((const char *)text, NULL, 10) : 0;
}

static bool lists_iothread(xmlNode *ids, unsigned long id)
{
    for (xmlNode *n = xmlFirstElementChild(ids); n != NULL; n = xmlNextElementSibling(n)) {
        if (number_at(n, "@id") == id) {
            return true;
        }
    }
    return false;
}

/* libvirt raises <iothreads> to the number of listed IDs, and gives unlisted threads the lowest free IDs. */
static void mark_implied_iothreads(const xmlNode *defined, const xmlNode *live)
{
    xmlNode *listed = xml_child(defined, "iothreadids", true), *ids = xml_child(live, "iothreadids", true);
    unsigned long count = number_at(defined, "iothreads");

    count = count > xmlChildElementCount(listed) ? count : xmlChildElementCount(listed);
    if (count == 0 || count != number_at(live, "iothreads")) {
        return;
    }
    for (xmlNode *n = xmlFirstElementChild(ids); n != NULL; n = xmlNextElementSibling(n)) {
        if (number_at(n, "@id") > count && !lists_iothread(listed, number_at(n, "@id"))) {
            return;
        }
    }
    add_mark(xml_child(live, "iothreads", true), MARK_FILLED_IN);
    if (number_at(defined, "iothreads") != count && xml_child(defined, "iothreads", true) != NULL) {
        add_mark(xml_child(live, "iothreads", true), MARK_NOT_COMPARED);
    }
    for (xmlNode *n = xmlFirstElementChild(ids); n != NULL; n = xmlNextElementSibling(n)) {
        if (xmlHasProp(n, X("id")) != NULL) {
            add_mark((xmlNode *)xmlHasProp(n, X("id")), MARK_FILLED_IN);
        }
    }
}

/* Only the XML with runtime data shows that a libvirt network has handed out a host's device. */
static void mark_passthrough_interfaces(const struct domain *settings, const struct domain *live)
{
    for (size_t i = 0; i < live->n_devices; i++) {
        AUTO_XML_TEXT xmlChar *mac = xml_value_at_path(live->devices[i].node, "mac@address");

        if (mac == NULL || !xmlStrEqual(X(live->devices[i].type), X("hostdev"))) {
            continue;
        }
        for (size_t k = 0; k < settings->n_devices; k++) {
            if (xml_value_is(settings->devices[k].node, "mac@address", (const char *)mac)) {
                add_mark(settings->devices[k].node, MARK_HOST_DEVICE);
            }
        }
    }
}

/* The definition of a VM that was added while it ran has its interfaces as the XML with runtime data shows
 * them: resolved to a bridge, and with the settings of their network. */
static void mark_resolved_interfaces(struct follow_context *c, const struct domain *live)
{
    CLEANUP(follow_pairs_fini) struct follow_pairs devices = {.n = 0};

    follow_pair_children(c, follow_devices_element(c->was), follow_devices_element(live), &devices);
    for (size_t i = 0; i < devices.n; i++) {
        const struct follow_pair *p = &devices.v[i];

        if (p->defined != NULL && p->other != NULL && !p->differs && xml_is_named(p->defined, "interface")) {
            add_mark(p->defined, MARK_UNCHANGED);
        }
    }
}

static void remove_runtime_data(xmlNode *n)
{
    for (xmlAttr *a = n->properties, *next; a != NULL; a = next) {
        next = a->next;
        if (follow_is_marked(a, MARK_RUNTIME)) {
            (void)xmlRemoveProp(a);
        }
    }
    for (xmlNode *child = xmlFirstElementChild(n), *next; child != NULL; child = next) {
        next = xmlNextElementSibling(child);
        if (follow_is_marked(child, MARK_RUNTIME)) {
            xml_remove_element(child);
        } else {
            remove_runtime_data(child);
        }
    }
}

bool follow_apply_rules(const struct domain *settings, const struct domain *live,
                        const struct domain *defined, const struct domain *pending, struct follow *f)
{
    struct follow_context c = {.was = defined, .f = f};

    if (!mark_exceptions(settings) || !mark_exceptions(live) || !mark_exceptions(defined) ||
        (pending != NULL && !mark_exceptions(pending))) {
        return false;
    }
    mark_implied_iothreads(xmlDocGetRootElement(defined->tree), xmlDocGetRootElement(settings->tree));
    mark_passthrough_interfaces(settings, live);
    mark_resolved_interfaces(&c, live);
    remove_runtime_data(xmlDocGetRootElement(settings->tree));
    return !c.edit.failed;
}
