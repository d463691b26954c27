/* inspect_timing.c - the times that this host goes by: corosync's as they are in force, clusterd's as its
 * file sets them. */
#include "host.h"

#include <corosync/cmap.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "corosync_conf.h"
#include "read.h"

#define CONF "/etc/clusterd/clusterd.conf"

static void put_running(struct json_object *facts, cmap_handle_t h, const char *key, const char *name)
{
    uint32_t ms;

    if (cmap_get_uint32(h, name, &ms) == CS_OK) {
        put_int(facts, key, ms);
    }
}

static bool has_text(cmap_handle_t h, const char *key, const char *wanted)
{
    char *text = NULL;
    bool has = cmap_get_string(h, key, &text) == CS_OK && (wanted == NULL || strcmp(text, wanted) == 0);

    free(text);
    return has;
}

/* The longest time for which corosync uses a dead link before it changes to another one. Left out when there
 * is only one link, or when every packet is sent on all links. */
static void put_link_timeout(struct json_object *facts, cmap_handle_t h)
{
    uint32_t longest = 0, links = 0;
    char key[80];

    for (unsigned i = 0; i < COROSYNC_LINKS; i++) {
        uint32_t ms = 0;

        (void)snprintf(key, sizeof key, "nodelist.node.0.ring%u_addr", i);
        if (has_text(h, key, NULL)) {
            links++;
            (void)snprintf(key, sizeof key, "runtime.config.totem.interface.%u.knet_ping_timeout", i);
            longest = cmap_get_uint32(h, key, &ms) == CS_OK && ms > longest ? ms : longest;
        }
    }
    if (links > 1 && !has_text(h, "totem.link_mode", "active")) {
        put_int(facts, "link_timeout_ms", longest);
    }
}

void inspect_timing(struct json_object *request, struct json_object *facts)
{
    static const char *const own[] = {"election_ms", "heartbeat_ms", "commit_ms", "watchdog", NULL};
    cmap_handle_t h;

    (void)request;
    read_settings(CONF, own, facts);
    if (cmap_initialize(&h) == CS_OK) {
        put_running(facts, h, "token_ms", "runtime.config.totem.token");
        put_running(facts, h, "consensus_ms", "runtime.config.totem.consensus");
        put_link_timeout(facts, h);
        (void)cmap_finalize(h);
    }
}
