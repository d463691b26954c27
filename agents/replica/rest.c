#include "replica/rest.h"

#include <fcntl.h>
#include <libxml/tree.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/image_list.h"
#include "common/rc.h"
#include "domain/domain.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "base/virt.h"

#define X(text)   ((const xmlChar *)(text))
#define MEMORY    "64" /* MiB; no guest ever sees it */
#define NAME_ENDS "-replica"

/*
 * D10: QEMU writes its bitmaps into the images, but no guest data. Their new modification times would look
 * like a restored copy to the VM's next start. So each has a mark beside it until it has its old time again.
 */
struct rest {
    char uuid[VIR_UUID_STRING_BUFLEN]; /* of the domain that has them open; empty: there is none */
    size_t n;
    struct rest_image {
        char path[IMAGE_PATH_SIZE], mark[IMAGE_PATH_SIZE + sizeof IMAGE_OPEN_MARK];
        struct timespec mtime;
        bool marked; /* by us; else one that was killed has left the mark, and the time is not the VM's */
    } image[];
};

static struct rest *mark_images(const struct domain *d)
{
    struct rest *r = calloc(1, sizeof *r + d->n_disks * sizeof r->image[0]);

    for (size_t i = 0; r != NULL && i < d->n_disks; i++) {
        struct rest_image *image = &r->image[r->n];
        struct stat st;
        int fd;

        if (d->disks[i].below != 0 || !d->disks[i].writable ||
            strlen(d->disks[i].file) >= sizeof image->path) {
            continue;
        }
        fd = open(d->disks[i].file, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* NFS gets the current times */
        if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
            (void)snprintf(image->path, sizeof image->path, "%s", d->disks[i].file);
            (void)snprintf(image->mark, sizeof image->mark, "%s" IMAGE_OPEN_MARK, d->disks[i].file);
            image->mtime = st.st_mtim;
            image->marked = mknod(image->mark, S_IFREG | 0644, 0) == 0;
            r->n++;
        }
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    return r;
}

void rest_close(struct source *s)
{
    struct rest *r = s->rest;
    virDomainPtr dom =
        r != NULL && r->uuid[0] != '\0' ? virDomainLookupByUUIDString(s->keeper, r->uuid) : NULL;
    bool stopped = dom != NULL && virDomainDestroy(dom) == 0;

    for (size_t i = 0; r != NULL && i < r->n; i++) {
        const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, r->image[i].mtime};

        if (r->image[i].marked &&
            (r->uuid[0] == '\0' || (stopped && utimensat(AT_FDCWD, r->image[i].path, times, 0) == 0))) {
            (void)unlink(r->image[i].mark);
        }
    }
    if (dom != NULL) {
        (void)virDomainFree(dom);
    }
    free(r);
    s->rest = NULL;
}

/* What stays of a disk: where it is, and how QEMU opens it. */
static void add_disk(xmlNode *devices, const struct domain_disk *disk)
{
    static const char *const gone[] = {"address", "boot", "alias", "iotune", "serial", "wwn"};
    xmlNode *copy = xmlCopyNode(disk->node, 1);

    for (size_t i = 0; copy != NULL && i < sizeof gone / sizeof gone[0]; i++) {
        xmlNode *n = xml_child(copy, gone[i], true);

        if (n != NULL) {
            xml_drop(n);
        }
    }
    if (copy != NULL) {
        (void)xmlAddChild(devices, copy);
    }
}

/* A domain that has the VM's disks, and nothing else of it. Owned by the caller; NULL: out of memory. */
static char *make_domain(const struct domain *d)
{
    xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlNode *root = xmlNewNode(NULL, X("domain")), *os, *type, *devices;
    xmlBuffer *text = xmlBufferCreate();
    char name[300], *out = NULL;

    if (doc != NULL && root != NULL && text != NULL) {
        (void)xmlDocSetRootElement(doc, root);
        (void)xmlNewProp(root, X("type"), X(d->type));
        (void)snprintf(name, sizeof name, "%.200s" NAME_ENDS, d->name);
        (void)xmlNewTextChild(root, NULL, X("name"), X(name));
        (void)xmlNewProp(xmlNewTextChild(root, NULL, X("memory"), X(MEMORY)), X("unit"), X("MiB"));
        (void)xmlNewTextChild(root, NULL, X("vcpu"), X("1"));
        os = xmlNewChild(root, NULL, X("os"), NULL);
        type = xmlNewTextChild(os, NULL, X("type"), X("hvm"));
        if (d->arch != NULL && d->arch[0] != '\0') {
            (void)xmlNewProp(type, X("arch"), X(d->arch));
        }
        devices = xmlNewChild(root, NULL, X("devices"), NULL);
        for (size_t i = 0; i < d->n_disks; i++) {
            if (d->disks[i].below == 0 && d->disks[i].writable && strcmp(d->disks[i].device, "disk") == 0) {
                add_disk(devices, &d->disks[i]);
            }
        }
        out = xmlNodeDump(text, doc, root, 0, 0) >= 0 ? strdup((const char *)xmlBufferContent(text)) : NULL;
    }
    xmlBufferFree(text);
    xmlFreeDoc(doc);
    return out;
}

/* libvirt ends it when this connection does, whatever happens to this process. */
static int start(virConnectPtr conn, const char *xml, char uuid[VIR_UUID_STRING_BUFLEN], struct err *e)
{
    virDomainPtr dom = virDomainCreateXML(conn, xml, VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY);
    int rc = dom != NULL && virDomainGetUUIDString(dom, uuid) == 0
                 ? RC_OK
                 : err_set(e, RC_BUSY, "the disks of the VM, which is off, cannot be opened: %s", virt_why());

    if (dom != NULL) {
        (void)virDomainFree(dom);
    }
    return rc;
}

int rest_open(struct source *s, const char *definition, const char *only, const char *folder, struct err *e)
{
    struct rest *rest = NULL;
    char *xml = NULL;
    struct domain d = {.tree = NULL};
    virConnectPtr conn = NULL;
    int rc = domain_load(definition, strlen(definition), "the VM's definition", &d, e);

    memset(s, 0, sizeof *s);
    if (rc == RC_OK && ((xml = make_domain(&d)) == NULL || (rest = mark_images(&d)) == NULL)) {
        rc = err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    rc = rc == RC_OK ? virt_open("qemu:///system", false, &conn, e) : rc;
    rc = rc == RC_OK ? start(conn, xml, rest->uuid, e) : rc;
    rc = rc == RC_OK ? source_open(s, rest->uuid, only, folder, false, e) : rc;
    s->keeper = conn;
    s->rest = rest;
    if (rc == RC_OK) {
        free(s->xml);
        s->xml = strdup(definition);
        rc = s->xml != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    domain_fini(&d);
    free(xml);
    return rc;
}
