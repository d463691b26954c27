/*
 * ask.c - fetches from clusterd the data about recoveries (restarts of VMs after a failure): audit trail
 * rows, and the VMs that have not been restarted yet.
 */
#include "recoveries/recoveries.h"

#include "request/client.h"
#include "request/vm_subset.h"
#include "output/output.h"

#include <stdio.h>
#include <string.h>

#define PAGES_MAX    1000 /* most pages of the audit trail to fetch; a page has up to 500 rows */
#define PAGES_LATELY 8    /* most audit trail pages to fetch for the summary of the latest recovery */
#define SHOWN        10   /* how many recoveries to look for if no start time was given */
#define WAITS_MAX    50   /* maximum number of VMs to run `explain vm` for */

/* The audit trail rows about recoveries, newest page first. */
struct rows {
    struct json_object *page[PAGES_MAX];
    unsigned pages;
    /* The position before which the next page is fetched; 0 if there are no older rows. */
    int64_t before;
};

/* The parameters of a search for recoveries in the audit trail. */
struct search_request {
    int64_t since_ms;
    const char *node, *vm;
    size_t shown; /* stop after this many recoveries, unless since_ms is set */
    unsigned pages;
    bool quiet; /* do not print errors */
};

static int report_failure(struct cli *c, const struct search_request *search, int rc, struct err *err)
{
    return rc == 0 || search->quiet ? rc : cli_fail(c, err, "cannot read the events");
}

/* Fetches the VMs of the search that may be waiting for a restart, in the form of `vm list`. */
static int fetch_vms(struct cli *c, const struct search_request *search, struct json_object **result)
{
    struct json_object *args, *vm = NULL;
    struct err err = ERR_INIT;
    int rc;

    if (search->vm == NULL || !name_valid(search->vm)) {
        return report_failure(c, search, vm_subset_fetch(c, "down", result, &err), &err);
    }
    args = client_args("vm", search->vm, NULL);
    put_bool(args, "brief", true);
    rc = client_call(c, "vm show", args, &vm, &err);
    if (rc == RC_NOT_FOUND) { /* a removed VM still has its recoveries */
        return 0;
    }
    *result = json_object_new_object();
    append_json(put_list(*result, "vms"), vm);
    return report_failure(c, search, rc, &err);
}

static int fetch_next_event_page(struct cli *c, const struct search_request *w, struct rows *rows)
{
    struct json_object *args = json_object_new_object(), *result = NULL;
    struct err err = ERR_INIT;
    int rc;

    put_bool(args, "recoveries", true);
    put_int(args, "since_ms", w->since_ms);
    if (rows->before != 0) {
        put_int(args, "before_index", rows->before);
    }
    rc = report_failure(c, w, client_call(c, "events", args, &result, &err), &err);
    if (rc == 0) {
        rows->page[rows->pages++] = json_object_get(out_get(result, "events"));
        rows->before = out_int(result, "more");
    }
    json_object_put(result);
    return rc;
}

static int compare_in_journal_order(const void *a, const void *b)
{
    struct json_object *x = *(struct json_object *const *)a, *y = *(struct json_object *const *)b;
    const char *key = out_int(x, "term") != out_int(y, "term") ? "term" : "index";

    return (out_int(x, key) > out_int(y, key)) - (out_int(x, key) < out_int(y, key));
}

/* A replay may have stored rows late. GLib's sort is stable, so an entry's rows keep their order. */
static struct recoveries *build_recoveries_from_rows(const struct rows *rows, const struct search_request *w)
{
    struct recoveries *r = recoveries_new(rows->before != 0 || w->since_ms != 0);
    g_autoptr(GPtrArray) all = g_ptr_array_new();

    for (unsigned p = rows->pages; p-- > 0;) {
        for (size_t i = 0; i < out_length(rows->page[p]); i++) {
            g_ptr_array_add(all, json_object_array_get_idx(rows->page[p], i));
        }
    }
    g_ptr_array_sort(all, compare_in_journal_order);
    for (guint i = 0; i < all->len; i++) {
        recoveries_add_row(r, all->pdata[i]);
    }
    return r;
}

/* Adds a VM that is waiting to be started to the recoveries, with the reason from the "waits:" line of
 * `explain vm`. */
static void add_waiting_vm_with_reason(struct cli *c, struct recoveries *r, struct json_object *vm)
{
    AUTO_JSON struct json_object *result = NULL;
    struct err err = ERR_INIT;
    char why[RECOVERY_TEXT] = "";
    const char *text;

    if (client_call(c, "explain vm", client_args("vm", out_text(vm, "name"), NULL), &result, &err) == 0) {
        text = strstr(out_text(result, "text"), "\nwaits: ");
        if (text != NULL) {
            (void)snprintf(why, sizeof why, "%.*s", (int)strcspn(text + 8, "\n"), text + 8);
        }
    }
    recoveries_add_waiting_vm(r, vm, why);
}

/* Adds the VMs that should be running but are down. Only the current state says why. */
static void add_waiting_vms(struct cli *c, const struct search_request *w, struct recoveries *r,
                            struct json_object *vms)
{
    unsigned n = 0;

    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);
        const char *state = out_text(vm, "state");

        if (w->vm != NULL && strcmp(out_text(vm, "name"), w->vm) != 0) {
            continue;
        }
        if (strcmp(out_text(vm, "wanted"), "running") == 0 &&
            (strcmp(state, "stopped") == 0 || strcmp(state, "failed") == 0 ||
             strcmp(state, "unknown") == 0)) {
            if (n++ < WAITS_MAX) {
                add_waiting_vm_with_reason(c, r, vm);
            } else {
                recoveries_add_waiting_vm(r, vm, "");
            }
        }
    }
}

static struct json_object *search_recoveries(struct cli *c, const struct search_request *w, int *rc_out)
{
    struct rows rows = {.pages = 0};
    struct json_object *vms = NULL, *document = NULL;
    bool enough = false;

    *rc_out = fetch_vms(c, w, &vms);
    while (*rc_out == 0 && !enough) {
        struct recoveries *r;

        *rc_out = fetch_next_event_page(c, w, &rows);
        enough = *rc_out != 0 || rows.before == 0 || rows.pages >= w->pages;
        if (*rc_out != 0 || (!enough && (w->since_ms != 0 || (rows.pages & (rows.pages - 1)) != 0))) {
            continue; /* rebuilding the recoveries from all rows is slow, so skip it for most pages */
        }
        r = build_recoveries_from_rows(&rows, w);
        json_object_put(document);
        document = recoveries_to_json(r, w->node, w->vm);
        enough = enough || out_length(out_get(document, "recoveries")) >= w->shown;
        if (enough) {
            add_waiting_vms(c, w, r, out_get(vms, "vms"));
            json_object_put(document);
            document = recoveries_to_json(r, w->node, w->vm);
        }
        recoveries_free(r);
    }
    while (rows.pages > 0) {
        json_object_put(rows.page[--rows.pages]);
    }
    json_object_put(vms);
    if (*rc_out != 0) {
        json_object_put(document);
        document = NULL;
    }
    return document;
}

struct json_object *recoveries_fetch(struct cli *c, int64_t since_ms, const char *node, const char *vm,
                                     int *rc)
{
    return search_recoveries(c, &(struct search_request){since_ms, node, vm, SHOWN, PAGES_MAX, false}, rc);
}

char *recoveries_fetch_latest_summary(struct cli *c, const char *node, const char *vm)
{
    int rc;
    struct json_object *document =
        search_recoveries(c, &(struct search_request){0, node, vm, 1, PAGES_LATELY, true}, &rc);
    char *line = document != NULL ? recoveries_format_latest_summary(document, vm) : NULL;

    json_object_put(document);
    return line;
}
