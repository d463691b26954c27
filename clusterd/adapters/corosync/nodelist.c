#include "adapters/corosync/nodelist.h"

#include "adapters/corosync/device_section.h"
#include "common/cleanup.h"
#include "common/conf_section.h"
#include "common/file_io.h"
#include "common/rc.h"
#include "core/state.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX  (1 << 20)
#define LINKS_MAX 8 /* corosync.conf(5) */

/* ---- the text ---- */

/* Where we are while the lines go by. */
struct edit {
    const struct member_node *node;
    unsigned nodes;
    uint64_t seen; /* bit i: node[i] is listed */
    bool found, in_list;
    struct buf block; /* a node's section, until its end tells whether it stays */
    bool in_block, stays;
    struct buf *out;
};

/* "key: value" in a node's section: is it one of ours? */
static void look_for_id(struct edit *e, const char *line, const char *end)
{
    char value[32];

    if (!section_parse_key_value(line, end, "nodeid", value, sizeof value)) {
        return;
    }
    for (unsigned i = 0; i < e->nodes; i++) {
        if (strtoul(value, NULL, 10) == e->node[i].id) {
            e->seen |= UINT64_C(1) << i;
            e->stays = true;
        }
    }
}

static void put_text(struct buf *b, const char *text)
{
    buf_raw(b, text, strlen(text));
}

/* The members that the file does not list yet. */
static void put_missing(struct edit *e)
{
    char line[ADDRESS_SIZE + 64];

    for (unsigned i = 0; i < e->nodes; i++) {
        const char *address = e->node[i].address;

        if ((e->seen & UINT64_C(1) << i) != 0 || e->node[i].name[0] == '\0' || address[0] == '\0') {
            continue;
        }
        (void)snprintf(line, sizeof line, "  node {\n    nodeid: %u\n    name: %s\n", e->node[i].id,
                       e->node[i].name);
        put_text(e->out, line);
        for (unsigned link = 0; *address != '\0'; link++) {
            size_t len = strcspn(address, ",");

            (void)snprintf(line, sizeof line, "    ring%u_addr: %.*s\n", link, (int)len, address);
            put_text(e->out, line);
            address += len + (address[len] == ',');
        }
        put_text(e->out, "  }\n");
    }
}

static void end_of_block(struct edit *e)
{
    if (e->stays) {
        buf_raw(e->out, e->block.data, e->block.len);
    }
    e->out->failed = e->out->failed || e->block.failed;
    buf_reset(&e->block);
    e->in_block = e->stays = false;
}

static void edit_line(void *edit, const char *line, const char *end, unsigned depth)
{
    struct edit *e = edit;
    bool closes = section_is_closed_by_line(line, end);

    if (depth == 0 && section_is_opened_by_line(line, end, "nodelist")) {
        e->in_list = e->found = true;
    } else if (depth == 1 && e->in_list && section_is_opened_by_line(line, end, "node")) {
        e->in_block = true;
    }
    if (closes && e->in_list && depth == 1) {
        put_missing(e);
        e->in_list = false;
    }
    if (e->in_block) {
        look_for_id(e, line, end);
    }
    buf_raw(e->in_block ? &e->block : e->out, line, (size_t)(end - line));
    if (closes && e->in_block && depth == 2) {
        end_of_block(e);
    }
}

int nodelist_edit(const char *text, const struct member_node *node, unsigned nodes, struct buf *out,
                  struct err *err)
{
    struct edit e = {.node = node, .nodes = nodes, .out = out};
    int rc;

    if (nodes > 64) {
        return err_set(err, RC_BAD_INPUT, "the nodelist cannot have more than 64 nodes");
    }
    buf_init(&e.block);
    rc = section_edit_each_line(text, edit_line, &e, out, err);
    buf_fini(&e.block);
    if (rc != 0) {
        return rc;
    }
    return e.found ? 0 : err_set(err, RC_BAD_INPUT, "the file has no 'nodelist' section");
}

/* ---- addresses ---- */

/* Copies the first one and steps behind it; its family, 0 for a name. */
static int next_address(const char **list, char one[ADDRESS_SIZE])
{
    size_t len = strcspn(*list, ",");
    unsigned char bytes[16];

    (void)snprintf(one, ADDRESS_SIZE, "%.*s", (int)len, *list);
    *list += len + ((*list)[len] == ',');
    return inet_pton(AF_INET, one, bytes) == 1    ? AF_INET
           : inet_pton(AF_INET6, one, bytes) == 1 ? AF_INET6
                                                  : 0;
}

const char *nodelist_refuses(const char *addresses, const char *old)
{
    char one[ADDRESS_SIZE], other[ADDRESS_SIZE];
    bool compare = old[0] != '\0';
    unsigned links = 0;

    do {
        int family = next_address(&addresses, one), other_family = next_address(&old, other);

        if (family == 0) {
            return "not a valid IP address";
        }
        if (++links > LINKS_MAX) {
            return "at most 8 network links are supported";
        }
        if (compare && other[0] != '\0' && other_family != 0 && family != other_family) {
            return "IPv4 and IPv6 addresses cannot be mixed on one network link";
        }
        if (compare && strcmp(one, other) == 0) {
            return "another node already uses this address";
        }
        if (compare && (*addresses == '\0') != (*old == '\0')) {
            return "all nodes must have the same number of network links";
        }
    } while (*addresses != '\0');
    return NULL;
}

/* ---- the file ---- */

static char *read_all(const char *path, struct stat *st, struct err *err)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct buf text = BUF_INIT;
    bool is_read = fd >= 0 && fstat(fd, st) == 0 && file_read_bounded(fd, FILE_MAX, &text);

    if (!is_read || text.len >= FILE_MAX) {
        (void)err_set(err, RC_IO, "cannot read '%s': %s", path, strerror(is_read ? EFBIG : errno));
        buf_fini(&text);
    }
    return (char *)text.data;
}

/* An operator may save the file while ours waits for the disk: his stays, and the caller tries again. */
static bool is_as_read(const char *path, const struct stat *st)
{
    struct stat now;

    return stat(path, &now) == 0 && now.st_ino == st->st_ino && now.st_size == st->st_size &&
           now.st_mtim.tv_sec == st->st_mtim.tv_sec && now.st_mtim.tv_nsec == st->st_mtim.tv_nsec;
}

/* Beside it, with its owner and mode, then in its place: corosync reads the old one or the new one. */
static int replace(const char *path, const struct stat *st, const struct buf *b, struct err *err)
{
    char fresh[PATH_MAX], dir[PATH_MAX], *slash;
    int fd, dirfd, rc = 0;

    (void)snprintf(fresh, sizeof fresh, "%.4000s.clusterd", path);
    (void)snprintf(dir, sizeof dir, "%.4000s", path);
    slash = strrchr(dir, '/');
    if (slash != NULL) {
        *slash = '\0';
    }
    fd = open(fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, st->st_mode & 0777);
    if (fd < 0 || write(fd, b->data, b->len) != (ssize_t)b->len || fchmod(fd, st->st_mode & 0777) < 0 ||
        fchown(fd, st->st_uid, st->st_gid) < 0 || fsync(fd) < 0) {
        rc = err_set(err, RC_IO, "cannot write '%s': %s", path, strerror(errno));
    } else if (!is_as_read(path, st)) {
        rc = err_set(err, RC_BUSY, "cannot update '%s' because another program is modifying it", path);
    } else if (rename(fresh, path) < 0) {
        rc = err_set(err, RC_IO, "cannot write '%s': %s", path, strerror(errno));
    }
    if (rc != 0) {
        (void)unlink(fresh);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    dirfd = open(slash != NULL && dir[0] ? dir : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dirfd >= 0) {
        (void)fsync(dirfd); /* what is lost here is written again at the next start */
        (void)close(dirfd);
    }
    return rc;
}

/* Its nodelist first, then its quorum device. */
static int edit_all(const char *text, const struct member_node *node, unsigned nodes, bool witness,
                    struct buf *out, struct err *err)
{
    struct buf b = BUF_INIT;
    int rc = nodelist_edit(text, node, nodes, &b, err);

    buf_u8(&b, 0);
    if (rc == 0 && b.failed) {
        rc = err_set(err, RC_NO_MEMORY, "out of memory");
    }
    if (rc == 0) {
        rc = device_section_set_disk_witness((const char *)b.data, witness, out, err);
    }
    buf_fini(&b);
    return rc;
}

int nodelist_update(const char *path, const struct member_node *node, unsigned nodes, bool witness,
                    bool *changed, struct err *err)
{
    struct buf b = BUF_INIT;
    struct err why = ERR_INIT;
    struct stat st = {0};
    char *text = read_all(path, &st, err);
    int rc = text != NULL ? edit_all(text, node, nodes, witness, &b, &why) : RC_IO;

    *changed = false;
    if (text != NULL && rc != 0) {
        (void)err_set(err, rc, "cannot update '%s' with the current cluster members: %s", path, why.msg);
    } else if (rc == 0 && (b.len != strlen(text) || memcmp(b.data, text, b.len) != 0)) {
        *changed = true;
        rc = replace(path, &st, &b, err);
    }
    free(text);
    buf_fini(&b);
    return rc;
}

bool nodelist_has_witness(const char *path)
{
    struct buf without = BUF_INIT;
    struct err err = ERR_INIT;
    struct stat st;
    char *text = read_all(path, &st, &err);
    bool found = text != NULL && device_section_set_disk_witness(text, false, &without, &err) == 0 &&
                 without.len < strlen(text);

    free(text);
    buf_fini(&without);
    return found;
}
