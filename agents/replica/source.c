#include "replica/source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "replica/rest.h"
#include "domain/firmware.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "replica/capture_impl.h"
#include "base/virt.h"

#define SOCKETS  "/run/clusterd/replica"
#define X(text)  ((const xmlChar *)(text))
#define PID_FILE "/run/libvirt/qemu/%s.pid"

/* ---- its disks ---- */

static bool is_wanted(const char *only, const char *target)
{
    size_t n = strlen(target);

    for (const char *at = strstr(only, target); at != NULL; at = strstr(at + 1, target)) {
        if ((at == only || at[-1] == ' ') && (at[n] == '\0' || at[n] == ' ')) {
            return true;
        }
    }
    return *only == '\0';
}

static int add_disk(struct source *s, const struct domain_disk *disk, struct err *e)
{
    xmlNode *alias = xml_child(disk->node, "alias", true);
    xmlChar *name = alias != NULL ? xmlGetNoNsProp(alias, X("name")) : NULL;
    struct mark_disk *d = &s->disks.disk[s->disks.disks];

    if (name == NULL || s->disks.disks == DELTA_DISKS_MAX) {
        xmlFree(name);
        return err_set(e, RC_REFUSED, "disk %s has no name in QEMU, or the VM has more than %u", disk->target,
                       DELTA_DISKS_MAX);
    }
    s->disks.disks++;
    (void)snprintf(d->name, sizeof d->name, "%s", disk->target);
    (void)snprintf(d->device, sizeof d->device, "%s", (const char *)name);
    xmlFree(name);
    return RC_OK;
}

static bool is_agent(const xmlNode *channel)
{
    const xmlNode *target = xml_child(channel, "target", true);
    xmlChar *name = target != NULL ? xmlGetNoNsProp(target, X("name")) : NULL;
    xmlChar *state = target != NULL ? xmlGetNoNsProp(target, X("state")) : NULL;
    bool is = xmlStrcmp(name, X("org.qemu.guest_agent.0")) == 0 && xmlStrcmp(state, X("connected")) == 0;

    xmlFree(name);
    xmlFree(state);
    return is;
}

static bool has_agent(const struct domain *d)
{
    const xmlNode *devices = xml_child(xmlDocGetRootElement(d->tree), "devices", true);

    for (const xmlNode *n = devices != NULL ? devices->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && xmlStrcmp(n->name, X("channel")) == 0 && is_agent(n)) {
            return true;
        }
    }
    return false;
}

static int read_disks(struct source *s, const char *only, struct err *e)
{
    char *live = virDomainGetXMLDesc(s->dom, 0);
    struct domain d = {.tree = NULL};
    int rc = live != NULL ? domain_load(live, strlen(live), "the running domain's XML", &d, e)
                          : err_set(e, RC_FAILED, "libvirt does not tell its XML: %s", virt_why());

    for (size_t i = 0; i < d.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *disk = &d.disks[i];

        if (disk->below == 0 && disk->writable && strcmp(disk->device, "disk") == 0 &&
            is_wanted(only, disk->target)) {
            rc = add_disk(s, disk, e);
        }
    }
    if (rc == RC_OK && s->disks.disks == 0) {
        rc = err_set(e, RC_REFUSED, "it has no disk that is to be replicated (%s)",
                     *only != '\0' ? only : "any");
    }
    s->agent = rc == RC_OK && has_agent(&d);
    domain_fini(&d);
    free(live);
    return rc;
}

/* What the other site can start it from: the running VM's TPM is a connection to an emulator of this host. */
static int read_definition(struct source *s, struct err *e)
{
    char *xml = virDomainGetXMLDesc(s->dom, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
    struct domain d = {.tree = NULL};
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the domain's XML", &d, e)
                         : err_set(e, RC_FAILED, "libvirt does not tell its XML: %s", virt_why());

    if (rc == RC_OK && firmware_disconnect(&d)) {
        rc = domain_renew(&d);
    }
    s->xml = rc == RC_OK ? strdup(d.xml) : NULL;
    domain_fini(&d);
    free(xml);
    if (rc == RC_OK && (s->xml == NULL || strlen(s->xml) >= DELTA_XML_MAX)) {
        return err_set(e, RC_REFUSED, "its definition has more than %u bytes", DELTA_XML_MAX);
    }
    return rc;
}

/* ---- its QEMU ---- */

/* The user that it runs as is asked for nowhere: a host may have its own for each VM. */
static int find_user(struct source *s, struct err *e)
{
    struct buf b = BUF_INIT;
    char path[300], process[64];
    struct stat st;
    int rc;

    (void)snprintf(path, sizeof path, PID_FILE, virDomainGetName(s->dom));
    rc = files_read(path, 32, &b, e);
    if (rc == RC_OK) {
        (void)snprintf(process, sizeof process, "/proc/%ld", strtol((const char *)b.data, NULL, 10));
        rc = stat(process, &st) == 0 ? RC_OK : err_set(e, RC_NOT_FOUND, "its QEMU has ended");
    }
    buf_fini(&b);
    if (rc == RC_OK) {
        s->capture.uid = st.st_uid;
        s->capture.gid = st.st_gid;
    }
    return rc;
}

/* QEMU makes the socket, so the folder is its user's. */
static int make_folder(struct source *s, const char *uuid, struct err *e)
{
    char folder[100];
    int rc;

    (void)snprintf(folder, sizeof folder, SOCKETS "/%.40s", uuid);
    (void)snprintf(s->socket, sizeof s->socket, "%s/nbd", folder);
    rc = files_mkdirs(SOCKETS, 0711, e);
    rc = rc == RC_OK ? files_mkdirs(folder, 0700, e) : rc;
    return rc == RC_OK && chown(folder, s->capture.uid, s->capture.gid) < 0
               ? err_set(e, RC_IO, "cannot hand over '%s': %s", folder, strerror(errno))
               : rc;
}

int source_open(struct source *s, const char *uuid, const char *only, const char *folder, bool leaving,
                struct err *e)
{
    int rc;

    memset(s, 0, sizeof *s);
    (void)snprintf(s->uuid, sizeof s->uuid, "%s", uuid);
    if (!leaving && lock_held(CAPTURE_LOCKS, uuid) == 1) {
        return err_set(e, RC_BUSY, "an agent is at work on the VM");
    }
    rc = virt_open("qemu:///system", false, &s->conn, e);
    if (rc != RC_OK) {
        return rc;
    }
    rc = virt_find(s->conn, uuid, &s->dom);
    if (rc != 1) {
        return rc == 0 ? err_set(e, RC_NOT_FOUND, "the VM does not run here")
                       : err_set(e, RC_FAILED, "libvirt does not tell whether it runs: %s", virt_why());
    }
    qmp_of_domain(&s->qmp, s->dom);
    s->capture = (struct capture){.qmp = &s->qmp, .disks = &s->disks, .socket = s->socket, .folder = folder};
    s->capture.uuid = s->uuid;
    s->capture.leaving = leaving;
    rc = read_disks(s, only, e);
    rc = rc == RC_OK ? read_definition(s, e) : rc;
    rc = rc == RC_OK ? find_user(s, e) : rc;
    return rc == RC_OK ? make_folder(s, uuid, e) : rc;
}

void source_close(struct source *s)
{
    free(s->xml);
    if (s->dom != NULL) {
        (void)virDomainFree(s->dom);
    }
    if (s->conn != NULL) {
        (void)virConnectClose(s->conn);
    }
    rest_close(s);
    if (s->keeper != NULL) {
        (void)virConnectClose(s->keeper);
    }
    memset(s, 0, sizeof *s);
}
