#include "volume/disk_id.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "volume/luns.h"

/* The first line of a file of sysfs; "": there is none. */
static void read_line(const char *dir, const char *name, char out[256])
{
    char path[PATH_MAX + 32];
    FILE *f;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    f = fopen(path, "re");
    if (f == NULL || fgets(out, 256, f) == NULL) {
        out[0] = '\0';
    }
    out[strcspn(out, "\n")] = '\0';
    if (f != NULL) {
        (void)fclose(f);
    }
}

/* It is made of others, as a mirror is, or what LVM and multipath give. */
static bool has_parts(const char *dir)
{
    char path[PATH_MAX + 32];
    struct dirent *e = NULL;
    DIR *d;

    (void)snprintf(path, sizeof path, "%s/slaves", dir);
    d = opendir(path);
    while (d != NULL && (e = readdir(d)) != NULL && e->d_name[0] == '.') {
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return e != NULL;
}

bool disk_id(const char *sys, dev_t dev, char out[DISK_ID_SIZE])
{
    char path[PATH_MAX], part[256], uuid[256], names[DISK_ID_SIZE - 64];
    bool multipath;

    (void)snprintf(path, sizeof path, "%s/dev/block/%u:%u", sys, major(dev), minor(dev));
    read_line(path, "partition", part);
    read_line(path, "dm/uuid", uuid);
    multipath = strncmp(uuid, "mpath-", 6) == 0 || sscanf(uuid, "part%31[0-9]-mpath-", part) == 1;
    if ((!multipath && has_parts(path)) || !luns_named(sys, dev, names, sizeof names)) {
        return false; /* or the host has made it of something, perhaps otherwise than another host */
    }
    (void)snprintf(out, DISK_ID_SIZE, "%s%s%.31s", names, part[0] != '\0' ? " part " : "", part);
    return true;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

bool disk_id_add(char id[DISK_ID_SIZE], void *names, unsigned n, size_t size)
{
    size_t len = strlen(id);

    qsort(names, n, size, by_name);
    for (const char *name = names; n > 0 && len < DISK_ID_SIZE; name += size, n--) {
        len += (size_t)snprintf(id + len, DISK_ID_SIZE - len, " %s", name);
    }
    return len < DISK_ID_SIZE;
}
