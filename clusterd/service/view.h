/*
 * view.h - the state as people's programs see it: the JSON documents of clusterctl(8).
 *
 * Every function returns a new object (owned by the caller); json-c aborts when there is no memory.
 */
#ifndef CLUSTERD_SERVICE_VIEW_H
#define CLUSTERD_SERVICE_VIEW_H

#include "common/json_access.h"
#include "core/core.h"
#include "core/objects/field.h"
#include "ports/ports.h"
#include "shell/shell.h"

struct problems;

/* All that a view looks at, borrowed. */
struct view {
    const struct state *s;
    const char *cluster; /* its name */
    struct world world;
    bool quorate;
    bool read_only;                /* the client is not an admin, and sees no secrets */
    struct json_object *sight;     /* NULL: the client sees all VMs (sight.h) */
    char problem[TEXT_SIZE];       /* why it is not quorate */
    const char *api_failure;       /* as in struct request_ctx */
    const struct journal *journal; /* may be NULL (tests): no votes are shown then */
    const struct shell *shell;     /* for progress; may be NULL */
};

void view_init(struct view *v, const struct shell *sh);
/* Whether programs may back up, replicate or clean up disks. Without quorum, another node might be running
 * the VMs. While the state awaits its upgrade, the cluster would not record the results. */
bool view_allows_work(const struct view *v);

/* Whether the client may know of a VM with this name, which need not exist. */
bool view_shows_vm(const struct view *v, const char *name);

struct json_object *view_status(const struct view *v);
/* The same for who has had it: {"stamp"} alone while nothing has changed after that stamp, else with
 * "status"; "some_vms": it has only the VMs that may have changed since, and none is gone. after: NULL for
 * all. */
struct json_object *view_news(const struct view *v, const char *after);
/* Its members of these names. */
struct json_object *view_nodes(const struct view *v);
struct json_object *view_vms(const struct view *v);
struct json_object *view_volumes(const struct view *v);
struct json_object *view_cluster(const struct view *v);
struct json_object *view_quorum(const struct view *v);
struct json_object *view_options(const struct view *v);

/* An element as in a list; `full` adds the fields of `X show`. */
struct json_object *view_node(const struct view *v, const struct node *n, bool full);
struct json_object *view_vm(const struct view *v, const struct vm *vm, bool full);
struct json_object *view_volume(const struct view *v, const struct volume *vol, bool full);
struct json_object *view_operation(const struct view *v, const struct op *op, bool full);
/* What a forecast for drains of these nodes rests on where nothing was measured; NULL: all was. */
struct json_object *view_guess(const struct state *s, node_set drained);
/* secrets: all parameter values are shown, else only the harmless ones (common/secret.h). */
struct json_object *view_fence(const struct view *v, const struct fence_device *f, bool secrets);
/* An alert, and how it gets on. secrets: its parameters as they are. */
struct json_object *view_alert(const struct view *v, const struct alert *al, bool secrets);
struct json_object *view_site(const struct view *v, const struct site *site);
struct json_object *view_sites(const struct view *v);
struct json_object *view_roles(const struct view *v);
/* The VM's replica at another site; NULL: it has none. */
struct json_object *view_replica(const struct view *v, const struct vm *vm);
struct json_object *view_rule(const struct view *v, const struct rule *r);
struct json_object *view_event(const struct history_row *row);
/* Appends view_event() to a JSON list, with the row's "fields" (shell/consensus/trail_fields.h). */
void view_append_event_with_fields(void *list, const struct history_row *row);

/* "2026-01-01T00:00:00.000Z" */
void view_time(int64_t ms, char out[32]);
/* For texts of the core, which knows no time of day: "2026-01-01 01:00:00". False: it was never. */
bool view_local_time(int64_t ms, char out[32]);
/* Without a quorum: "node1, node2"; without corosync only the daemon here, "this node". */
const char *view_who_answers(const struct view *v, char out[400]);

#endif
