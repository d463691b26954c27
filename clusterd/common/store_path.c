#include "common/store_path.h"

#include <stdlib.h>
#include <string.h>

#include "common/net_disk.h"

#define DIGITS           "0123456789"
#define LETTERS          "abcdefghijklmnopqrstuvwxyz"
#define UUID_PATTERN     "-xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
#define REPLICAS         "/replicas/"
#define TIME_DIGITS      10
#define IMAGE_NUMBER_MAX (1L << 20)
#define DEVICE_NAME_SIZE 512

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

/* Matches "/DISK.NUMBER.qcow2". */
static bool is_layer_name(const char *text)
{
    const char *dot = strchr(text, '.');

    if (text[0] != '/' || strspn(text + 1, LETTERS) == 0 || dot == NULL || strspn(dot + 1, DIGITS) == 0) {
        return false;
    }
    return strcmp(dot + 1 + strspn(dot + 1, DIGITS), ".qcow2") == 0;
}

/* Returns the text after a leading hyphen and UUID, or NULL. */
static const char *skip_uuid(const char *text)
{
    for (const char *p = UUID_PATTERN; *p != '\0'; p++, text++) {
        if (*text == '\0' || (*p == '-' ? *text != '-' : strchr(DIGITS "abcdef", *text) == NULL)) {
            return NULL;
        }
    }
    return text;
}

/* Skips the suffix of a directory that was set aside, such as ".damaged-1". */
static const char *skip_suffix(const char *text)
{
    const char *number;

    if (text[0] != '.') {
        return text;
    }
    number = text + 1 + strspn(text + 1, LETTERS);
    return number[0] == '-' && strspn(number + 1, DIGITS) > 0 ? number + 1 + strspn(number + 1, DIGITS)
                                                              : text;
}

/* Matches "/NAME-UUID/DISK.NUMBER.qcow2". */
static bool is_store_image(const char *tail)
{
    for (const char *at = strchr(tail, '-'); at != NULL; at = strchr(at + 1, '-')) {
        const char *rest = skip_uuid(at);

        if (rest != NULL && is_layer_name(skip_suffix(rest))) {
            return true;
        }
    }
    return false;
}

/* Matches ".mTIME-NUMBER". */
static bool is_replica_suffix(const char *text)
{
    const char *number;

    if (strncmp(text, ".m", 2) != 0 || strspn(text + 2, DIGITS) != TIME_DIGITS ||
        text[2 + TIME_DIGITS] != '-') {
        return false;
    }
    number = text + 3 + TIME_DIGITS;
    return number[0] != '\0' && number[strspn(number, DIGITS)] == '\0' &&
           strtol(number, NULL, 10) < IMAGE_NUMBER_MAX;
}

/* The device mapper's name for a logical volume doubles its hyphens. */
static void undouble_hyphens(const char *text, char out[DEVICE_NAME_SIZE])
{
    size_t len = 0;

    for (; *text != '\0' && len < DEVICE_NAME_SIZE - 1; text++) {
        if (text[0] != '-' || text[1] != '-') {
            out[len++] = *text;
        }
    }
    out[len] = '\0';
}

static bool is_device_of_other_replica(const char *path, const char *vm_uuid)
{
    char name[DEVICE_NAME_SIZE];

    undouble_hyphens(last_components(path, 1), name);
    for (const char *at = strchr(name, '-'); at != NULL; at = strchr(at + 1, '-')) {
        const char *rest = skip_uuid(at);

        if (rest != NULL && is_replica_suffix(rest)) {
            return strstr(at, vm_uuid) == NULL;
        }
    }
    return false;
}

bool store_path_is_forbidden(const char *path, const char *vm_uuid)
{
    const char *tail = last_components(path, 2);

    if (!is_store_image(tail)) {
        return disk_is_device_or_network(path) && is_device_of_other_replica(path, vm_uuid);
    }
    return strstr(tail, vm_uuid) == NULL ||
           strncmp(last_components(path, 4), REPLICAS, strlen(REPLICAS)) != 0;
}
