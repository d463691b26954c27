#include "vm/secrets.h"

#include <stdio.h>
#include <string.h>

#include <libvirt/virterror.h>
#include <libxml/tree.h>

#include "common/rc.h"
#include "base/ocf.h"
#include "base/virt.h"

#define X(text) ((const xmlChar *)(text))

struct search {
    virConnectPtr conn; /* opened for the first secret: most VMs have none */
    const char *target; /* the disk's */
    char *why;
    struct err *e;
};

static virSecretPtr find(virConnectPtr conn, const char *type, const char *uuid, const char *usage)
{
    int kind = strcmp(type, "ceph") == 0    ? VIR_SECRET_USAGE_TYPE_CEPH
               : strcmp(type, "iscsi") == 0 ? VIR_SECRET_USAGE_TYPE_ISCSI
                                            : VIR_SECRET_USAGE_TYPE_VOLUME;

    return *uuid != '\0' ? virSecretLookupByUUIDString(conn, uuid)
                         : virSecretLookupByUsage(conn, kind, usage);
}

/* An element <secret type='ceph' uuid='…'/>, or with usage='…'. */
static int look_for(struct search *s, xmlNode *n)
{
    xmlChar *type = xmlGetNoNsProp(n, X("type")), *uuid = xmlGetNoNsProp(n, X("uuid"));
    xmlChar *usage = xmlGetNoNsProp(n, X("usage"));
    const char *name = uuid != NULL ? (char *)uuid : usage != NULL ? (char *)usage : "";
    int rc = s->conn == NULL ? virt_open(ocf_get("hypervisor"), true, &s->conn, s->e) : RC_OK;
    virSecretPtr secret = rc == RC_OK
                              ? find(s->conn, type != NULL ? (char *)type : "",
                                     uuid != NULL ? (char *)uuid : "", usage != NULL ? (char *)usage : "")
                              : NULL;

    if (secret != NULL) {
        (void)virSecretFree(secret);
    } else if (rc == RC_OK && virGetLastErrorCode() == VIR_ERR_NO_SECRET) {
        (void)snprintf(
            s->why, 512,
            "the secret %.200s of its disk %.60s is not in this host's libvirt: virsh secret-define, then "
            "secret-set-value",
            name, s->target);
    } else if (rc == RC_OK) {
        rc = err_set(s->e, RC_FAILED, "cannot look for secret %s: %s", name, virt_why());
    }
    xmlFree(type);
    xmlFree(uuid);
    xmlFree(usage);
    return rc;
}

/* Those of a server stand in <auth>, those of an encrypted image in <encryption>. */
static int look_below(struct search *s, xmlNode *parent)
{
    int rc = RC_OK;

    for (xmlNode *n = parent->children; n != NULL && rc == RC_OK && s->why[0] == '\0'; n = n->next) {
        if (n->type != XML_ELEMENT_NODE) {
            continue;
        }
        rc = xmlStrEqual(n->name, X("secret")) ? look_for(s, n) : look_below(s, n);
    }
    return rc;
}

int secrets_look(const struct domain *d, char why[512], struct err *e)
{
    struct search s = {.why = why, .e = e};
    int rc = RC_OK;

    *why = '\0';
    for (size_t i = 0; i < d->n_disks && rc == RC_OK && *why == '\0'; i++) {
        if (d->disks[i].below == 0) { /* those below it are in its element */
            s.target = d->disks[i].target;
            rc = look_below(&s, d->disks[i].node);
        }
    }
    if (s.conn != NULL) {
        (void)virConnectClose(s.conn);
    }
    return rc;
}
