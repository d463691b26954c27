#include "adapters/corosync/nodelist.h"

#include "adapters/corosync/conf_file.h"
#include "adapters/corosync/device_section.h"
#include "common/conf_section.h"
#include "common/rc.h"
#include "core/state.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

struct wanted {
    const char *path;
    const struct member_node *node;
    unsigned nodes;
    bool witness;
};

/* Its nodelist first, then its quorum device. */
static int edit_all(const char *text, const void *wanted, struct buf *out, struct err *err)
{
    const struct wanted *w = wanted;
    struct err why = ERR_INIT;
    struct buf b = BUF_INIT;
    int rc = nodelist_edit(text, w->node, w->nodes, &b, &why);

    buf_u8(&b, 0);
    if (rc == 0 && b.failed) {
        rc = err_set(&why, RC_NO_MEMORY, "out of memory");
    }
    if (rc == 0) {
        rc = device_section_set_disk_witness((const char *)b.data, w->witness, out, &why);
    }
    if (rc != 0) {
        (void)err_set(err, rc, "cannot update '%s' with the current cluster members: %s", w->path, why.msg);
    }
    buf_fini(&b);
    return rc;
}

int nodelist_update(const char *path, const struct member_node *node, unsigned nodes, bool witness,
                    bool *changed, struct err *err)
{
    return conf_file_edit(path, edit_all, &(struct wanted){path, node, nodes, witness}, changed, err);
}

bool nodelist_has_witness(const char *path)
{
    struct buf without = BUF_INIT;
    struct err err = ERR_INIT;
    char *text = conf_file_read(path, &err);
    bool found = text != NULL && device_section_set_disk_witness(text, false, &without, &err) == 0 &&
                 without.len < strlen(text);

    free(text);
    buf_fini(&without);
    return found;
}
