#include "host/link_edit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/conf_section.h"
#include "common/rc.h"

struct editor {
    const struct link_edit *edit;
    struct buf *out;
    char address_key[24];
    bool in_totem, in_nodelist, in_interface, in_node;
    unsigned long number; /* of the current interface or node */
    unsigned links_seen;  /* bit N: link N has an interface section */
    bool lacks_address;
};

static void put(struct editor *e, const char *text)
{
    buf_raw(e->out, text, strlen(text));
}

static void put_setting(struct editor *e, const char *key, unsigned value)
{
    char line[64];

    (void)snprintf(line, sizeof line, "    %s: %u\n", key, value);
    put(e, line);
}

static bool has_key(const char *line, const char *end, const char *key)
{
    char value[2];

    return section_parse_key_value(line, end, key, value, sizeof value);
}

/* Returns the value of `key` in the section whose body begins at `line`, or `fallback`. */
static unsigned long find_number(const char *line, const char *key, unsigned long fallback)
{
    char value[32];

    while (*line != '\0') {
        const char *end = section_line_end(line);

        if (section_is_closed_by_line(line, end)) {
            break;
        }
        if (section_parse_key_value(line, end, key, value, sizeof value)) {
            return strtoul(value, NULL, 10);
        }
        line = end;
    }
    return fallback;
}

static void put_timers(struct editor *e)
{
    put_setting(e, "knet_ping_interval", e->edit->ping_interval);
    put_setting(e, "knet_ping_timeout", e->edit->ping_timeout);
    put_setting(e, "knet_pong_count", e->edit->pong_count);
}

static void put_missing_interfaces(struct editor *e)
{
    for (unsigned link = 0; link < COROSYNC_LINKS; link++) {
        if ((e->edit->timed_links & ~e->links_seen & 1U << link) != 0) {
            put(e, "  interface {\n");
            put_setting(e, "linknumber", link);
            put_timers(e);
            put(e, "  }\n");
            e->links_seen |= 1U << link;
        }
    }
}

/* This function and the next return whether the line stays. */
static bool edit_interface_line(struct editor *e, const char *line, const char *end, bool is_last)
{
    if (e->edit->remove && e->number == e->edit->link) {
        return false;
    }
    if (e->number >= COROSYNC_LINKS || (e->edit->timed_links & 1U << e->number) == 0) {
        return true;
    }
    if (is_last) {
        e->links_seen |= 1U << e->number;
        put_timers(e);
    }
    return section_is_opened_by_line(line, end, NULL) ||
           !(has_key(line, end, "knet_ping_interval") || has_key(line, end, "knet_ping_timeout") ||
             has_key(line, end, "knet_pong_count"));
}

static bool edit_node_line(struct editor *e, const char *line, const char *end, bool is_last)
{
    const char *address = e->number <= COROSYNC_NODES ? e->edit->address[e->number] : NULL;
    char setting[128];

    if (!is_last || e->edit->remove) {
        return section_is_opened_by_line(line, end, NULL) || !has_key(line, end, e->address_key);
    }
    if (address == NULL) {
        e->lacks_address = true;
        return true;
    }
    (void)snprintf(setting, sizeof setting, "    %s: %.64s\n", e->address_key, address);
    put(e, setting);
    return true;
}

static void track_section(struct editor *e, const char *line, const char *end, unsigned depth)
{
    if (depth == 0) {
        e->in_totem = section_is_opened_by_line(line, end, "totem");
        e->in_nodelist = section_is_opened_by_line(line, end, "nodelist");
    }
    if (depth != 1) {
        return;
    }
    e->in_interface = e->in_totem && section_is_opened_by_line(line, end, "interface");
    e->in_node = e->in_nodelist && section_is_opened_by_line(line, end, "node");
    if (e->in_interface) {
        e->number = find_number(end, "linknumber", find_number(end, "ringnumber", 0));
    } else if (e->in_node) {
        e->number = find_number(end, "nodeid", 0);
    }
}

static void edit_line(void *editor, const char *line, const char *end, unsigned depth)
{
    struct editor *e = editor;
    bool closes = section_is_closed_by_line(line, end), stays = true;

    track_section(e, line, end, depth);
    if (e->in_interface) {
        stays = edit_interface_line(e, line, end, closes && depth == 2);
    } else if (e->in_node) {
        stays = edit_node_line(e, line, end, closes && depth == 2);
    } else if (e->in_totem && closes && depth == 1) {
        put_missing_interfaces(e);
    }
    if (stays) {
        buf_raw(e->out, line, (size_t)(end - line));
    }
}

int link_edit_apply(const struct link_edit *edit, const char *text, struct buf *out, struct err *err)
{
    struct editor e = {.edit = edit, .out = out};
    int rc;

    (void)snprintf(e.address_key, sizeof e.address_key, "ring%u_addr", edit->link);
    rc = section_edit_each_line(text, edit_line, &e, out, err);
    if (rc == RC_OK && e.lacks_address) {
        return err_set(err, RC_BAD_INPUT, "the file lists a node that has no address on the new link");
    }
    return rc;
}
