#include "volume/down_notice.h"

#include <dirent.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define PREFIX "\ndown "

/* `list` has a space before each word, and ends with a newline unless it was read during a write. */
static bool list_has_word(const char *list, const char *word)
{
    while (*list == ' ') {
        size_t len = strcspn(++list, " \n");

        if (len > 0 && len == strlen(word) && strncmp(list, word, len) == 0 && list[len] != '\0') {
            return true;
        }
        list += len;
    }
    return false;
}

bool down_notice_matches(const char *stamp, const char *query)
{
    const char *notice = strstr(stamp, PREFIX);
    char *boots, *own_boot;
    uint64_t trusted = strtoull(query, &own_boot, 10), own_index = strtoull(own_boot, &own_boot, 10);
    uint64_t writer, index;

    if (notice == NULL || *own_boot != ' ') {
        return false;
    }
    writer = strtoull(notice + strlen(PREFIX), &boots, 10);
    index = strtoull(boots, &boots, 10);
    if (writer < 1 || writer > 64 || (trusted >> (writer - 1) & 1) == 0) {
        return false;
    }
    return index > own_index && list_has_word(boots, own_boot + 1);
}

bool down_notice_is_on_volume(const char *root, const char *query)
{
    char path[PATH_MAX + NAME_MAX + 16];
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *entry;

    (void)snprintf(path, sizeof path, "%s/.clusterd", root);
    dir = opendir(path);
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        const char *suffix = strrchr(entry->d_name, '.');
        CLEANUP(buf_fini) struct buf text = BUF_INIT;

        if (suffix == NULL || strcmp(suffix, ".stamp") != 0) {
            continue;
        }
        (void)snprintf(path, sizeof path, "%s/.clusterd/%s", root, entry->d_name);
        if (files_read(path, STAMP_FILE_MAX, &text, NULL) == RC_OK && text.data != NULL &&
            down_notice_matches((const char *)text.data, query)) {
            return true;
        }
    }
    return false;
}
