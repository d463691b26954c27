#include "site_host.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "setup/setup.h"
#include "volume.h"

#define VOLUME_NAME    "replicas"
#define DIRECTORY_MODE 0711 /* QEMU runs as a different user */

/* Creates only the last component, because a missing parent is more likely a typo or an unmounted disk. */
static int create_directory(struct cli *c, const char *directory)
{
    struct stat st;

    if (mkdir(directory, DIRECTORY_MODE) < 0 && errno != EEXIST) {
        return cli_refuse(c, errno == EACCES ? RC_DENIED : RC_IO,
                          "check the path, and run the command as root", "cannot create directory '%s': %s",
                          directory, strerror(errno));
    }
    return stat(directory, &st) == 0 && S_ISDIR(st.st_mode)
               ? 0
               : cli_refuse(c, RC_USAGE, "for an LVM volume group, add it as a volume and use --volume",
                            "'%s' is not a directory", directory);
}

static bool is_same_directory(const char *a, const char *b)
{
    struct stat x, y;

    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Gets the name of the volume that has the directory as its source, or "". */
static int find_volume(struct cli *c, const char *directory, char name[NAME_SIZE])
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "volume list", NULL, &result, "list the volumes");
    struct json_object *volumes = out_get(result, "volumes");

    name[0] = '\0';
    for (size_t i = 0; rc == 0 && i < out_length(volumes); i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i);

        if (is_same_directory(out_text(v, "source"), directory)) {
            (void)snprintf(name, NAME_SIZE, "%s", out_text(v, "name"));
            return 0;
        }
    }
    return rc;
}

static int add_volume(struct cli *c, const char *directory)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;

    cli_note(c, "adding directory '%s' as volume '" VOLUME_NAME "'", directory);
    if (client_call(c, "volume add",
                    client_args("volume", VOLUME_NAME, "type", "directory", "source", directory, NULL),
                    &result, &err) == 0) {
        return 0;
    }
    err_hint(&err,
             "add the volume under another name (clusterctl volume add NAME --source %.200s), then "
             "repeat this command",
             directory);
    return cli_fail(c, &err, "cannot add volume '" VOLUME_NAME "'");
}

int site_host_prepare(struct cli *c, const char *directory, char volume[NAME_SIZE])
{
    AUTO_JSON struct json_object *online = NULL;
    int rc = create_directory(c, directory);

    rc = rc != 0 ? rc : setup_lone_host(c);
    rc = rc != 0 ? rc : find_volume(c, directory, volume);
    if (rc == 0 && volume[0] == '\0') {
        (void)snprintf(volume, NAME_SIZE, VOLUME_NAME);
        rc = add_volume(c, directory);
    }
    return rc != 0 ? rc : volume_wait_until_online(c, volume, &online);
}
