#include "volume/shared.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/buf.h"
#include "common/rc.h"
#include "volume/mounts.h"

#define MOUNTINFO_MAX (16u << 20)

/* The next field of a line, which becomes a string of its own; NULL: there is none. */
static char *field(char **at)
{
    char *begin = *at, *end = begin != NULL ? strpbrk(begin, " \n") : NULL;

    *at = end != NULL && *end == ' ' ? end + 1 : NULL;
    if (end != NULL) {
        *end = '\0';
        mounts_unescape(begin);
    }
    return end != NULL ? begin : NULL;
}

/* "36 35 98:0 /root /point options …" */
static bool parse_line(char *line, struct shared_mount *m)
{
    const char *id = field(&line), *parent = field(&line);

    m->dev = field(&line);
    m->root = field(&line);
    m->point = field(&line);
    m->id = id != NULL ? (int)strtol(id, NULL, 10) : 0;
    return parent != NULL && m->dev != NULL && m->root != NULL && m->point != NULL;
}

int shared_parse(struct shared *s, const char *mountinfo, const char *volume_dir)
{
    size_t lines = 1;

    *s = (struct shared){.text = strdup(mountinfo)};
    for (const char *p = mountinfo; *p; p++) {
        lines += *p == '\n';
    }
    s->mount = calloc(lines, sizeof *s->mount);
    if (s->text == NULL || s->mount == NULL) {
        return RC_NO_MEMORY;
    }
    for (char *line = s->text, *next; *line; line = next) {
        next = line + strcspn(line, "\n");
        next += *next == '\n';
        s->n += parse_line(line, &s->mount[s->n]);
    }
    if (realpath(volume_dir, s->volumes) == NULL) {
        (void)snprintf(s->volumes, sizeof s->volumes, "%s", volume_dir);
    }
    return RC_OK;
}

int shared_init(struct shared *s, int pid, const char *volume_dir)
{
    struct buf b = BUF_INIT;
    char path[64], chunk[8192];
    ssize_t n = -1;
    int fd, rc = RC_IO;

    *s = (struct shared){.n = 0};
    (void)snprintf(path, sizeof path, pid > 0 ? "/proc/%d/mountinfo" : "/proc/self/mountinfo", pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    while (fd >= 0 && b.len < MOUNTINFO_MAX && (n = read(fd, chunk, sizeof chunk)) > 0) {
        buf_raw(&b, chunk, (size_t)n);
    }
    buf_u8(&b, 0);
    if (n == 0) {
        rc = b.failed ? RC_NO_MEMORY : shared_parse(s, (const char *)b.data, volume_dir);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    buf_fini(&b);
    return rc;
}

void shared_fini(struct shared *s)
{
    free(s->text);
    free(s->mount);
    *s = (struct shared){.n = 0};
}

/* What of path is below folder: "" when it is that itself, NULL when it is elsewhere. */
static const char *rest(const char *path, const char *folder)
{
    size_t n = strcmp(folder, "/") == 0 ? 0 : strlen(folder);

    return strncmp(path, folder, n) == 0 && (path[n] == '/' || path[n] == '\0') ? path + n : NULL;
}

/* The mount that a path is in: the deepest, and of those at one place the last. */
static const struct shared_mount *mount_of(const struct shared *s, const char *path)
{
    const struct shared_mount *found = NULL;

    for (size_t i = 0; i < s->n; i++) {
        if (rest(path, s->mount[i].point) != NULL &&
            (found == NULL || strlen(s->mount[i].point) >= strlen(found->point))) {
            found = &s->mount[i];
        }
    }
    return found;
}

bool shared_has(const struct shared *s, const char *path, char place[PATH_MAX])
{
    const struct shared_mount *m = mount_of(s, path);
    char inner[PATH_MAX];

    if (m == NULL || snprintf(inner, sizeof inner, "%s%s", strcmp(m->root, "/") == 0 ? "" : m->root,
                              rest(path, m->point)) >= (int)sizeof inner) {
        return false;
    }
    for (size_t i = s->n; i-- > 0;) {
        const struct shared_mount *v = &s->mount[i];
        const char *name = rest(v->point, s->volumes), *below = rest(inner, v->root);

        if (name != NULL && name[0] == '/' && strchr(name + 1, '/') == NULL && strcmp(v->dev, m->dev) == 0 &&
            below != NULL) {
            return place == NULL || snprintf(place, PATH_MAX, "%s%s", v->point, below) < PATH_MAX;
        }
    }
    return false;
}
