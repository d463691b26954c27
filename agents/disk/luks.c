#include "disk/luks.h"

#include <errno.h>
#include <inttypes.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

#include "base/program.h"
#include "base/virt.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/process.h"
#include "common/rc.h"

#define OBJECT_ID    "passphrase"
#define CREATE_TRIES 20

DEFINE_CLEANUP(cleanup_secret, virSecretPtr, virSecretFree)

/* ---- passphrases ---- */

static int fail_missing_secret(const char *name, const char *fault, struct err *e)
{
    (void)err_set(e, RC_DENIED, "libvirt secret %.200s %s on this host", name, fault);
    err_hint(e, "define it on every node with virsh secret-define and virsh secret-set-value");
    return RC_DENIED;
}

static int wrap_value(const char *uuid, const void *value, size_t len, struct passphrase **out, struct err *e)
{
    struct passphrase *p = calloc(1, sizeof *p + len);

    if (p == NULL || (p->fd = process_input_file(value, len)) < 0) {
        free(p);
        return err_set(e, RC_FAILED, "cannot hold a passphrase in memory: %s", strerror(errno));
    }
    (void)snprintf(p->secret, sizeof p->secret, "%s", uuid);
    (void)snprintf(p->object, sizeof p->object, "secret,id=" OBJECT_ID ",file=/proc/%d/fd/%d", (int)getpid(),
                   p->fd);
    memcpy(p->value, value, len);
    p->len = len;
    *out = p;
    return RC_OK;
}

/* libvirt's API withholds a private secret. libvirt itself passes it to QEMU and qemu-img from this file,
 * which only root can read. */
static int read_private_secret(const char *uuid, struct passphrase **out, struct err *e)
{
    CLEANUP(buf_fini) struct buf value = BUF_INIT;
    char path[100];
    int rc;

    (void)snprintf(path, sizeof path, SECRET_VALUE_FILE, uuid);
    if (access(path, R_OK) < 0) {
        (void)err_set(e, RC_DENIED, "libvirt secret %s is private, and has no stored value on this host",
                      uuid);
        err_hint(e, "define it with ephemeral='no' or private='no', and set its value");
        return RC_DENIED;
    }
    rc = program_capture_output((const char *const[]){"base64", "--decode", path, NULL}, &value, e);
    if (rc != RC_OK || value.len == 0) {
        return rc != RC_OK ? rc : fail_missing_secret(uuid, "has no value", e);
    }
    rc = wrap_value(uuid, value.data, value.len, out, e);
    explicit_bzero(value.data, value.len);
    return rc;
}

static int read_secret_value(virSecretPtr secret, struct passphrase **out, struct err *e)
{
    char uuid[VIR_UUID_STRING_BUFLEN] = "";
    AUTO_FREE unsigned char *value = NULL;
    int usage = virSecretGetUsageType(secret), rc;
    size_t len = 0;

    (void)virSecretGetUUIDString(secret, uuid);
    if (usage != VIR_SECRET_USAGE_TYPE_VOLUME && usage != VIR_SECRET_USAGE_TYPE_NONE) { /* as in libvirt */
        return fail_missing_secret(uuid, "is not meant for disk encryption", e);
    }
    value = virSecretGetValue(secret, &len, 0);
    if (value != NULL) {
        rc = wrap_value(uuid, value, len, out, e);
        explicit_bzero(value, len);
        return rc;
    }
    if (virGetLastErrorCode() == VIR_ERR_INVALID_SECRET) {
        return read_private_secret(uuid, out, e);
    }
    if (virGetLastErrorCode() == VIR_ERR_NO_SECRET) {
        return fail_missing_secret(uuid, "has no value", e);
    }
    return err_set(e, RC_FAILED, "cannot read libvirt secret %s: %s", uuid, virt_why());
}

int passphrase_read(const struct disk_secret *secret, struct passphrase **out, struct err *e)
{
    AUTO_CONNECTION virConnectPtr conn = NULL;
    CLEANUP(cleanup_secret) virSecretPtr found = NULL;
    const char *name = secret->uuid[0] != '\0' ? secret->uuid : secret->usage;
    int rc = virt_open("qemu:///system", false, &conn, e);

    *out = NULL;
    if (rc != RC_OK) {
        return rc;
    }
    found = secret->uuid[0] != '\0' ? virSecretLookupByUUIDString(conn, name)
                                    : virSecretLookupByUsage(conn, VIR_SECRET_USAGE_TYPE_VOLUME, name);
    if (found != NULL) {
        return read_secret_value(found, out, e);
    }
    if (virGetLastErrorCode() == VIR_ERR_NO_SECRET) {
        return fail_missing_secret(name, "does not exist", e);
    }
    return err_set(e, RC_FAILED, "cannot look up libvirt secret %.200s: %s", name, virt_why());
}

void passphrase_free(struct passphrase *p)
{
    if (p != NULL) {
        (void)close(p->fd);
        explicit_bzero(p->value, p->len);
        free(p);
    }
}

/* ---- images ---- */

char *luks_build_qemu_filename(const char *image, const char *format, bool is_encrypted)
{
    bool is_json = strncmp(image, "json:", strlen("json:")) == 0;
    AUTO_JSON struct json_object *options =
        is_json ? json_tokener_parse(image + strlen("json:")) : json_object_new_object();
    char *name;

    if (!is_json) {
        put_text(options, "file.filename", image);
    }
    if (strcmp(format, "qcow2") == 0) {
        put_text(options, "driver", "qcow2");
        put_text(options, "encrypt.key-secret", is_encrypted ? OBJECT_ID : NULL);
        put_json(options, "backing", NULL);
    } else {
        put_text(options, "driver", is_encrypted ? "luks" : "raw");
        put_text(options, "key-secret", is_encrypted ? OBJECT_ID : NULL);
    }
    return asprintf(&name, "json:%s", json_object_to_json_string(options)) > 0 ? name : NULL;
}

int luks_create_image(const char *path, const char *format, uint64_t size, const struct passphrase *p,
                      struct err *e)
{
    bool is_qcow2 = strcmp(format, "qcow2") == 0;
    const char *driver = is_qcow2 ? "qcow2" : "luks";
    const char *options =
        is_qcow2 ? "encrypt.format=luks,encrypt.key-secret=" OBJECT_ID : "key-secret=" OBJECT_ID;
    char bytes[24];
    const char *const args[] = {"qemu-img", "create", "-q",    "--object", p->object, "-f",
                                driver,     "-o",     options, path,       bytes,     NULL};

    (void)snprintf(bytes, sizeof bytes, "%" PRIu64, size);
    /* QEMU measures the CPU's speed first, and gives up if that took less than one clock tick. */
    for (int i = 1; i < CREATE_TRIES; i++) {
        if (program_run(args, NULL) == RC_OK) {
            return RC_OK;
        }
    }
    return program_run(args, e);
}
