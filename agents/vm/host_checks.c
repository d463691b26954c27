#include "vm/host_checks.h"

#include <glib.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/rc.h"
#include "domain/xpath.h"
#include "vm/host_query.h"

#define DEVICES "/domain/devices/"
#define NIC     DEVICES "interface"
/* The <source> elements of images, including those of backing files and UEFI variables. */
#define IMAGE_SOURCE "(" DEVICES "disk | /domain/os/nvram)//source"
/* The character devices that are parts of other devices. domain/needs.c lists the others. */
#define INNER_CHARDEV "(" DEVICES "rng/backend | " DEVICES "smartcard)"
#define CHARDEV_BIND                                                                                         \
    "(" DEVICES "* | " DEVICES "rng/backend)[@type='tcp' or @type='udp']/source[@mode='bind']"
#define DISPLAY DEVICES "graphics"

/* clang-format off */
static const struct host_check {
    enum host_check_effect effect;
    const char *path; /* XPath of the elements or attributes to check */
    host_check_fn *check;
    const char *what;
    const char *argument;
} checks[] = {
    {HOST_EXCLUDED, DEVICES "disk//secret", check_secret_exists, NULL, NULL},
    {HOST_EXCLUDED, NIC "[@type='network']/source/@network", check_network_is_usable, NULL, NULL},

    /* libvirt's objects */
    {HOST_UNFIT, "/domain/name", check_no_conflicting_domain, NULL, NULL},
    {HOST_UNFIT, "(" DEVICES "* | /domain/os/nvram)//secret", check_secret_has_value, NULL, NULL},
    {HOST_UNFIT, NIC "/filterref/@filter", check_filter_exists, "network filter", NULL},
    {HOST_UNFIT, DISPLAY "/listen[@type='network']/@network", check_network_is_usable, NULL, NULL},
    {HOST_DEGRADED, NIC "[@type='network']/source/@portgroup", check_portgroup_exists, "portgroup", NULL},
    {HOST_UNFIT, "(/domain | /domain/os//source | " DEVICES "/source)/seclabel[@model='dac']/label", check_owner_exists,
     "the VM's security label", NULL},
    {HOST_UNFIT, "/domain/seclabel[not(@type='none')]/@model", check_security_model_is_active,
     "the VM's security model", NULL},

    /* files */
    {HOST_UNFIT, IMAGE_SOURCE "/config/@file", check_path_exists, "the configuration file of the VM's disk", NULL},
    {HOST_UNFIT, IMAGE_SOURCE "/reservations[@managed='no']/source/@path", check_path_exists,
     "the socket of the VM's reservation helper", NULL},
    {HOST_UNFIT, "/domain/os/shim | /domain/os/acpi/table", check_path_exists, "the VM's boot file", NULL},
    {HOST_UNFIT, "/domain/blkiotune/device/path", check_path_exists, "the device in the VM's <blkiotune>", NULL},
    {HOST_UNFIT, DEVICES "filesystem[not(@type)]/source/@*[name()='dir' or name()='socket']", check_path_exists,
     "the source of the VM's shared directory", NULL},
    {HOST_UNFIT, DEVICES "filesystem/binary/@path", check_path_exists, "the VM's virtiofsd", NULL},
    {HOST_UNFIT, INNER_CHARDEV "[@type='dev' or source/@mode='connect']/source/@path", check_path_exists,
     "the VM's character device", NULL},
    {HOST_UNFIT, INNER_CHARDEV "/source/@path | " INNER_CHARDEV "/log/@file | " NIC "/backend/@logFile | "
     DEVICES "pstore/path | " DEVICES "audio/@path", check_parent_exists, "the VM's file", NULL},
    {HOST_UNFIT, DEVICES "audio/@runtimeDir | " DEVICES "audio[@type='oss']/*/@dev", check_path_exists,
     "the VM's audio backend", NULL},
    {HOST_UNFIT, DEVICES "audio/@serverName | " DISPLAY "[@type='dbus']/@address", check_socket_in_address_exists,
     "the VM's server address", NULL},
    {HOST_UNFIT, "/domain/*[local-name()='commandline']/*[local-name()='arg']/@value", check_qemu_option_paths,
     "the VM's QEMU argument", NULL},
    {HOST_UNFIT, "/domain/*[local-name()='override']//*[@name='romfile']/@value[starts-with(., '/')]",
     check_path_exists, "the VM's device ROM", NULL},
    {HOST_DEGRADED, NIC "/downscript/@path", check_path_exists, "the VM's network script", NULL},
    {HOST_DEGRADED, DEVICES "lease/target/@path", check_path_exists, "the VM's lease file", NULL},
    {HOST_DEGRADED, "/domain/clock[@offset='timezone']/@timezone", check_path_exists, "the VM's time zone",
     "/usr/share/zoneinfo/"},

    /* devices */
    {HOST_UNFIT, NIC "/backend/@tap | " NIC "/backend/@vhost", check_path_exists, "the VM's network backend", NULL},
    {HOST_UNFIT, DEVICES "video/model/acceleration/@rendernode", check_path_exists, "the VM's graphics card", NULL},
    {HOST_UNFIT, DEVICES "hostdev[@type='scsi_host']/source/@wwpn", check_path_exists, "the VM's vhost-scsi target",
     "/sys/kernel/config/target/vhost/"},
    {HOST_UNFIT, DEVICES "hostdev[@type='usb']/source[not(vendor or @startupPolicy='optional')]/address",
     check_usb_address_exists, NULL, NULL},

    /* network devices, addresses and ports */
    {HOST_UNFIT, NIC "/target[@managed='no']/@dev | " NIC "[@type='user' or backend/@type='passt']/source/@dev | "
     NIC "/portForward/@dev", check_netdev_exists, "the VM's network device", NULL},
    {HOST_UNFIT, NIC "[@type='network' or @type='bridge']/target/@dev", check_netdev_name_is_free,
     "the name of the VM's tap device", NULL},
    {HOST_UNFIT, CHARDEV_BIND "/@host | " NIC "[@type='server']/source/@address | " NIC "/source/local/@address | "
     NIC "/portForward/@address", check_address_is_local, "the VM's listen address", NULL},
    {HOST_UNFIT, DISPLAY "[not(@autoport='yes')]/@*[name()='port' or name()='tlsPort'] | " DISPLAY "/@websocket",
     check_port_is_free, "display", "listen@address @listen"},
    {HOST_UNFIT, CHARDEV_BIND "[../@type='tcp']/@service", check_port_is_free, "character device", "@host"},
    {HOST_UNFIT, NIC "[@type='server']/source/@port", check_port_is_free, "network interface", "@address"},
    {HOST_UNFIT, NIC "/portForward[@proto='tcp']/range[not(@exclude='yes')]/@start", check_port_is_free,
     "port forwarding", ""},
    {HOST_UNFIT, DEVICES "vsock/cid[not(@auto='yes')]/@address", check_vsock_address_is_free,
     "the VM's vsock address", NULL},

    /* programs and kernel features */
    {HOST_UNFIT, NIC "/backend[@type='passt']", check_host_provides,
     "the host lacks the program passt (Debian: apt install passt)", "/usr/{,local/}bin/passt"},
    {HOST_UNFIT, DEVICES "filesystem[driver/@type='virtiofs'][not(binary/@path or source/@socket)]",
     check_host_provides, "the host lacks the program virtiofsd (Debian 13: apt install virtiofsd)",
     "{/etc,/usr/share}/qemu/vhost-user/*virtiofs*"},
    {HOST_UNFIT, "/domain/vcpu[@placement='auto'] | /domain/numatune/memory[@placement='auto']", check_host_provides,
     "the host lacks the program numad, which placement='auto' needs (Debian: apt install numad)",
     "/usr/{,s}bin/numad"},
    {HOST_UNFIT, "/domain/cputune/cachetune | /domain/cputune/memorytune", check_host_provides,
     "the host has not mounted /sys/fs/resctrl, which <cachetune> and <memorytune> need", "/sys/fs/resctrl/info"},
    {HOST_UNFIT, "/domain/launchSecurity[starts-with(@type, 'sev')]", check_host_provides,
     "the host lacks AMD SEV, which <launchSecurity> needs", "/dev/sev"},
    {HOST_UNFIT, DEVICES "memory[@model='sgx-epc']", check_host_provides,
     "the host lacks Intel SGX, which the VM's sgx-epc memory needs", "/dev/sgx_vepc"},
    {HOST_UNFIT, DEVICES "audio[@type='alsa']", check_host_provides,
     "the host has no sound card for the VM's ALSA audio", "/dev/snd/pcm*"},
    {HOST_UNFIT, DISPLAY "[@type='egl-headless' or gl/@enable='yes']", check_host_provides,
     "the host has no graphics card for the OpenGL of the VM's display", "/dev/dri/renderD*"},
};
/* clang-format on */

void host_query_fail(struct host_query *q, const char *format, ...)
{
    int len = snprintf(q->why, HOST_CHECK_SIZE, "%.100s '%.200s' ", q->what, q->value);
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(q->why + len, HOST_CHECK_SIZE - (size_t)len, format, ap);
    va_end(ap);
}

virConnectPtr host_query_connect(struct host_query *q)
{
    if (q->conn == NULL) {
        q->rc = virt_open(ocf_get("hypervisor"), true, &q->conn, q->e);
    }
    return q->conn;
}

bool host_query_path_exists(const struct host_query *q, const char *path)
{
    g_autofree char *full = g_strconcat(q->root, path, NULL);

    return access(full, F_OK) == 0;
}

static void run_check(const struct host_check *check, struct host_query *q)
{
    AUTO_XPATH xmlXPathObject *found = xpath_evaluate(q->d->tree, check->path);

    if (found == NULL) {
        q->rc = err_set(q->e, RC_NO_MEMORY, "out of memory");
        return;
    }
    for (int i = 0; i < xmlXPathNodeSetGetLength(found->nodesetval) && q->rc == RC_OK && *q->why == '\0';
         i++) {
        const xmlNode *node = found->nodesetval->nodeTab[i];
        AUTO_XML_TEXT xmlChar *text = xmlNodeGetContent(node);

        q->element = node->type == XML_ATTRIBUTE_NODE ? node->parent : node;
        q->value = text != NULL ? g_strstrip((char *)text) : "";
        q->what = check->what;
        q->argument = check->argument;
        check->check(q);
    }
}

int host_checks_run(const struct domain *d, enum host_check_effect effect, const char *root,
                    char why[HOST_CHECK_SIZE], struct err *e)
{
    struct host_query q = {.d = d, .root = root, .why = why, .rc = RC_OK, .e = e};

    *why = '\0';
    for (size_t i = 0; i < G_N_ELEMENTS(checks) && q.rc == RC_OK && *why == '\0'; i++) {
        if (checks[i].effect == effect) {
            run_check(&checks[i], &q);
        }
    }
    cleanup_connection(&q.conn);
    xml_printable(why);
    return q.rc;
}
