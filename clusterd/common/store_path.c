#include "common/store_path.h"

#include <fnmatch.h>
#include <string.h>

#define HEX4  "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define UUID  HEX4 HEX4 "-" HEX4 "-" HEX4 "-" HEX4 "-" HEX4 HEX4 HEX4
#define IMAGE "/[a-z]*.[0-9]*.qcow2"

/* Returns the end of the path from the slash before its last `count` components, or "" if it has fewer. */
static const char *last_components(const char *path, unsigned count)
{
    for (size_t at = strlen(path); at-- > 0;) {
        if (path[at] == '/' && --count == 0) {
            return path + at;
        }
    }
    return "";
}

bool store_path_is_forbidden(const char *path, const char *vm_uuid)
{
    const char *tail = last_components(path, 2);

    /* A directory that was set aside has a suffix such as ".damaged-1". */
    if (fnmatch("/*-" UUID IMAGE, tail, 0) != 0 && fnmatch("/*-" UUID ".*-[0-9]*" IMAGE, tail, 0) != 0) {
        return false;
    }
    return strstr(tail, vm_uuid) == NULL || fnmatch("/replicas/*", last_components(path, 4), 0) != 0;
}
