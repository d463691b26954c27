/*
 * storage_rados.c - sends commands to Ceph through librados.
 *
 * A check has up to eight commands, and the program `ceph` would start Python and connect for each of them.
 * The library is loaded at run time, so that hosts without Ceph need not install it.
 */
#include "host/storage.h"

#include <dlfcn.h>
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "volume/ceph_tool.h"
#include "volume/server.h"

#define KEYRING_PREFIX "/etc/ceph/ceph.client."
#define TIMEOUT_S      "10" /* for the connection, and for each command */
#define REPLY_MAX      (64 * 1024 * 1024)
#define KEY_HINT       "give the host the key client.clusterd (docs/ceph.md)"

typedef int rados_command(void *cluster, const char **words, size_t count, const char *input,
                          size_t input_len, char **out, size_t *out_len, char **status, size_t *status_len);

static struct {
    int (*create)(void **cluster, const char *user);
    int (*conf_read_file)(void *cluster, const char *path);
    int (*conf_set)(void *cluster, const char *option, const char *value);
    int (*connect)(void *cluster);
    rados_command *mon_command, *mgr_command;
    void (*buffer_free)(char *buffer);
    void (*shutdown)(void *cluster);
} rados;

static void *connection;
static char user[128];

static bool load_function(void *library, const char *name, void *function)
{
    void *address = dlsym(library, name);

    memcpy(function, &address, sizeof address);
    return address != NULL;
}

static bool load_library(void)
{
    void *library = dlopen("librados.so.2", RTLD_LAZY);

#define LOAD(name) load_function(library, "rados_" #name, &rados.name)
    return library != NULL && LOAD(create) && LOAD(conf_read_file) && LOAD(conf_set) && LOAD(connect) &&
           LOAD(mon_command) && LOAD(mgr_command) && LOAD(buffer_free) && LOAD(shutdown);
#undef LOAD
}

/* The key of an RBD or CephFS client can read the health, but cannot ask whether a daemon may stop. */
static bool choose_user(void)
{
    static const char *const preferred[] = {"clusterd", "admin", "libvirt"};
    glob_t found = {0};

    for (size_t i = 0; i < sizeof preferred / sizeof *preferred; i++) {
        if (ceph_has_keyring(preferred[i])) {
            (void)snprintf(user, sizeof user, "%s", preferred[i]);
            return true;
        }
    }
    if (glob(KEYRING_PREFIX "*.keyring", 0, NULL, &found) == 0) {
        const char *name = found.gl_pathv[0] + strlen(KEYRING_PREFIX);

        (void)snprintf(user, sizeof user, "%.*s", (int)(strlen(name) - strlen(".keyring")), name);
    }
    globfree(&found);
    return user[0] != '\0';
}

static int fail(int error, const char *what, const char *status, size_t status_len, struct err *err)
{
    if (error == EACCES || error == EPERM) {
        return err_set(err, RC_REFUSED, "Ceph denies '%s' to client.%s; " KEY_HINT, what, user);
    }
    if (error == ETIMEDOUT) {
        return err_set(err, RC_TIMED_OUT, "Ceph has not answered '%s' within " TIMEOUT_S " s", what);
    }
    return err_set(err, error == EBUSY ? RC_BUSY : RC_FAILED, "Ceph answers '%s' with: %.*s", what,
                   status_len > 0 && status_len < STORAGE_TEXT_SIZE ? (int)status_len : STORAGE_TEXT_SIZE,
                   status_len > 0 ? status : strerror(error));
}

static int send_command(void *cluster, bool to_manager, struct json_object *command,
                        struct json_object **reply, struct err *err)
{
    const char *text = json_object_to_json_string_ext(command, JSON_C_TO_STRING_PLAIN);
    char *out = NULL, *status = NULL;
    size_t out_len = 0, status_len = 0;
    int rc = (to_manager ? rados.mgr_command : rados.mon_command)(cluster, &text, 1, "", 0, &out, &out_len,
                                                                  &status, &status_len);
    struct json_tokener *parser = rc == 0 && out_len > 0 && out_len < REPLY_MAX ? json_tokener_new() : NULL;

    *reply = NULL;
    if (parser != NULL) {
        *reply = json_tokener_parse_ex(parser, out, (int)out_len);
        json_tokener_free(parser);
    }
    if (rc != 0) {
        rc = fail(-rc, get_text(command, "prefix"), status, status_len, err);
    }
    rados.buffer_free(out);
    rados.buffer_free(status);
    return rc;
}

int rados_open(struct ceph_query *query, struct err *err)
{
    int rc;

    if (!choose_user()) {
        return err_set(err, RC_NOT_FOUND, "cannot ask Ceph, because /etc/ceph has no keyring; " KEY_HINT);
    }
    if (!load_library()) {
        return err_set(err, RC_NOT_FOUND, "cannot ask Ceph without librados; run: apt install ceph-common");
    }
    if (rados.create(&connection, user) != 0 || rados.conf_read_file(connection, CEPH_CONF) != 0) {
        return err_set(err, RC_NOT_FOUND, "cannot ask Ceph, because " CEPH_CONF " is missing or invalid");
    }
    (void)rados.conf_set(connection, "client_mount_timeout", TIMEOUT_S);
    (void)rados.conf_set(connection, "rados_mon_op_timeout", TIMEOUT_S);
    rc = rados.connect(connection);
    if (rc != 0) {
        return fail(-rc, "connect", NULL, 0, err);
    }
    query->send = send_command;
    query->ctx = connection;
    return 0;
}

void rados_close(void)
{
    if (connection != NULL) {
        rados.shutdown(connection);
        connection = NULL;
    }
}
