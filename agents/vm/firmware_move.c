#include "vm/firmware_move.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/firmware.h"
#include "base/files.h"
#include "vm/firmware.h"
#include "vm/firmware_folder.h"
#include "base/ocf.h"
#include "base/paths.h"
#include "base/virt.h"
#include "vm/vm.h"

#define FILE_MAX (64u << 20)

/* What is in the folder that QEMU and the TPM's emulator find there. */
static const char *const names[] = {"variables.fd", "tpm/tpm2-00.permall", "tpm/tpm-00.permall"};
static char made[FIRMWARE_PATH_SIZE];

static int copy(const char *from, const char *to, const char *name, struct err *e)
{
    char source[PATH_MAX], target[PATH_MAX], folder[PATH_MAX];
    struct stat st;
    int rc;

    (void)snprintf(source, sizeof source, "%s/%s", from, name);
    (void)snprintf(target, sizeof target, "%s/%s", to, name);
    if (stat(source, &st) < 0) {
        return errno == ENOENT ? RC_OK : err_set(e, RC_IO, "'%s': %s", source, strerror(errno));
    }
    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(target, '/') - target), target);
    rc = files_mkdirs(folder, 0700, e);
    rc = rc == RC_OK ? files_copy(source, target, FILE_MAX, e) : rc;
    firmware_write_at_once(target);
    /* The user of the emulator, and of QEMU, may have another number on each host. */
    if (rc == RC_OK && strcmp(folder, to) != 0 &&
        (chown(folder, st.st_uid, st.st_gid) < 0 || chown(target, st.st_uid, st.st_gid) < 0)) {
        rc = err_set(e, RC_IO, "'%s': %s", target, strerror(errno));
    }
    return rc;
}

static int move_xml(virDomainPtr dom, const char *from, const char *to, char **xml, struct err *e)
{
    char *live = virDomainGetXMLDesc(dom, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);
    struct domain d = {.tree = NULL};
    int rc = live != NULL ? domain_load(live, strlen(live), "the running domain's XML", &d, e)
                          : err_set(e, RC_FAILED, "libvirt does not tell its XML: %s", virt_why());

    if (rc == RC_OK && firmware_move(&d, from, to)) {
        rc = domain_renew(&d);
        *xml = rc == RC_OK ? strdup(d.xml) : NULL;
        rc = *xml != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    domain_fini(&d);
    free(live);
    return rc;
}

/* The pair of `paths` that is the VM's folder. */
static bool find(const struct paths *p, const char **from, const char **to)
{
    for (size_t i = 0; i + 1 < p->n; i += 2) {
        if (firmware_folder_is(p->v[i])) {
            *from = p->v[i];
            *to = p->v[i + 1];
            return true;
        }
    }
    return false;
}

int firmware_move_begin(virDomainPtr dom, char **xml, struct err *e)
{
    const char *from, *to;
    struct paths p;
    int rc;

    *xml = NULL;
    if (*ocf_get("paths") == '\0') {
        return RC_OK;
    }
    rc = paths_read(&p, true, e);
    if (rc == RC_OK && find(&p, &from, &to)) {
        rc = move_xml(dom, from, to, xml, e);
        (void)snprintf(made, sizeof made, "%s", *xml != NULL ? to : "");
        rc = rc == RC_OK && *xml != NULL ? files_mkdirs(to, 0711, e) : rc;
        for (size_t i = 0; i < sizeof names / sizeof *names && *xml != NULL && rc == RC_OK; i++) {
            rc = copy(from, to, names[i], e);
        }
    }
    paths_fini(&p);
    if (rc != RC_OK) {
        firmware_move_undo();
        free(*xml);
        *xml = NULL;
    }
    return rc;
}

void firmware_move_undo(void)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof names / sizeof *names && made[0] != '\0'; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", made, names[i]);
        (void)unlink(path);
    }
    made[0] = '\0';
}
