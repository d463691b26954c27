#include "read_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "domain/xml_read.h"
#include "common/file_io.h"
#include "common/units.h"

static int too_big(struct cli *c, const char *path, size_t max, const char *what, long long size)
{
    return cli_refuse(c, RC_BAD_INPUT, NULL, "'%s' is too large (%s%s): the limit for %s is %s", path,
                      size < 0 ? "over " : "", size_text(size < 0 ? max : (uint64_t)size).text, what,
                      size_text(max).text);
}

char *read_all(int fd, size_t max, size_t *len)
{
    struct buf data = BUF_INIT;

    if (!file_read_bounded(fd, max, &data)) {
        buf_fini(&data);
    }
    *len = data.len;
    return (char *)data.data;
}

static char *read_local_file(struct cli *c, const char *path, size_t max, const char *what, size_t *len)
{
    int fd = strcmp(path, "-") == 0 ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char *data = NULL;
    struct stat st;

    if (fd > STDIN_FILENO) { /* a pipe is opened at once, and then waited for */
        (void)fcntl(fd, F_SETFL, 0);
    }
    if (fd < 0 || fstat(fd, &st) != 0) {
        (void)cli_refuse(c, RC_BAD_INPUT, NULL, "cannot read '%s': %s", path, strerror(errno));
        goto out;
    }
    if (S_ISREG(st.st_mode) && (unsigned long long)st.st_size > max) {
        (void)too_big(c, path, max, what, (long long)st.st_size);
        goto out;
    }
    data = read_all(fd, max, len);
    if (data == NULL) {
        (void)cli_refuse(c, RC_BAD_INPUT, NULL, "cannot read '%s': %s", path, strerror(errno));
    } else if (*len > max) {
        (void)too_big(c, path, max, what, -1);
        free(data);
        data = NULL;
    }
out:
    if (fd > STDIN_FILENO) {
        (void)close(fd);
    }
    return data;
}

void read_file_keep(struct cli *c, const char *path, const char *data, size_t len)
{
    if (c->files != NULL && data != NULL) {
        put_json(c->files, path, json_object_new_string_len(data, (int)len));
    }
}

/* A worker has only the copies that the user's clusterctl has read. */
char *read_file(struct cli *c, const char *path, size_t max, const char *what, size_t *len)
{
    struct json_object *copy = get_typed(c->files, path, json_type_string);
    char *data;

    if (copy == NULL && c->worker == NULL) {
        data = read_local_file(c, path, max, what, len);
        read_file_keep(c, path, data, data != NULL ? *len : 0);
        return data;
    }
    *len = (size_t)json_object_get_string_len(copy);
    if (*len > max) {
        (void)too_big(c, path, max, what, (long long)*len);
        return NULL;
    }
    data = copy != NULL ? malloc(*len + 1) : NULL;
    if (data == NULL) {
        (void)cli_refuse(c, RC_BAD_INPUT, NULL, "cannot read '%s': the node has not received it", path);
        return NULL;
    }
    return memcpy(data, json_object_get_string(copy), *len + 1);
}

char *read_xml(struct cli *c, const char *path, size_t max, const char *what, size_t *len)
{
    char *text = read_file(c, path, max, what, len), *utf8 = text ? xml_to_utf8(text, len) : NULL;

    if (utf8 != NULL) {
        free(text);
        text = utf8;
    }
    return text;
}

void read_last_line(int fd, char *out, size_t size)
{
    char text[4096];
    ssize_t n = fd >= 0 ? pread(fd, text, sizeof text - 1, 0) : 0;
    const char *line;

    text[n > 0 ? n : 0] = '\0';
    while (n > 0 && strchr("\r\n", text[n - 1]) != NULL) {
        text[--n] = '\0';
    }
    line = strrchr(text, '\n');
    (void)snprintf(out, size, "%.300s", line != NULL ? line + 1 : text);
}
