/* view_backup_directories.c - the directories that hold backups, as far as the cluster knows them. */
#include "service/backup.h"

#include <glib.h>
#include <string.h>

#include "core/state_edit.h"
#include "service/view_impl.h"

struct json_object *view_backup_results(const struct view *v, const struct vm *vm)
{
    struct backup_result results[BACKUP_RESULTS_KEPT];
    unsigned n = backup_results_get(v->s, vm, results);
    struct json_object *list = json_object_new_array();

    for (const struct backup_result *r = results; r < results + n; r++) {
        struct json_object *o = json_object_new_object();

        view_put_text(o, "path", r->directory);
        view_put_text(o, "result", op_state_key((enum op_state)r->state));
        view_put_time(o, "ended", r->ended_ms);
        view_put_text(o, "error", r->error);
        view_put_time(o, "newest", r->point_ms);
        view_put(o, "nodes", view_node_names(v, r->nodes));
        append_json(list, o);
    }
    return list;
}

/* ---- all directories ---- */

struct directory {
    int64_t point_ms;
    node_set nodes;
    unsigned vms;
};

static struct directory *add_to_directory(GTree *all, const char *path, int64_t point_ms, node_set nodes)
{
    struct directory *d = g_tree_lookup(all, path);

    if (d == NULL) {
        d = g_new0(struct directory, 1);
        g_tree_insert(all, g_strdup(path), d);
    }
    d->point_ms = MAX(d->point_ms, point_ms);
    d->nodes |= nodes;
    return d;
}

static int compare_paths(const void *a, const void *b, [[maybe_unused]] void *unused)
{
    return strcmp(a, b);
}

static GTree *collect_directories(const struct state *s)
{
    GTree *all = g_tree_new_full(compare_paths, NULL, g_free, g_free);

    for (unsigned i = 0; i < s->vms; i++) {
        struct backup_result results[BACKUP_RESULTS_KEPT];
        unsigned n = backup_results_get(s, s->vm[i], results);

        for (const struct backup_result *r = results; r < results + n; r++) {
            if (r->point_ms != 0) {
                add_to_directory(all, r->directory, r->point_ms, r->nodes)->vms++;
            }
        }
    }
    for (unsigned i = 0; i < s->former_backup_count; i++) {
        const struct former_backups *f = &s->former_backups[i];

        (void)add_to_directory(all, f->directory, f->point_ms, f->nodes);
    }
    return all;
}

struct directory_list {
    const struct view *v;
    struct json_object *list;
};

static gboolean append_directory(void *path, void *value, void *ctx)
{
    const struct directory_list *l = ctx;
    const struct directory *d = value;
    struct json_object *o = json_object_new_object();

    view_put_text(o, "path", path);
    view_put_time(o, "newest", d->point_ms);
    view_put_int(o, "vms", d->vms);
    view_put(o, "nodes", view_node_names(l->v, d->nodes));
    append_json(l->list, o);
    return FALSE;
}

struct json_object *view_backup_directories(const struct view *v)
{
    g_autoptr(GTree) all = collect_directories(v->s);
    struct directory_list l = {v, json_object_new_array()};

    g_tree_foreach(all, append_directory, &l);
    return l.list;
}

/* ---- one directory ---- */

static node_set nodes_of_vm(const struct state *s, const struct vm *vm, const char *directory)
{
    struct backup_result results[BACKUP_RESULTS_KEPT];
    unsigned n = backup_results_get(s, vm, results);

    for (unsigned i = 0; i < n; i++) {
        if (backup_is_same_directory(results[i].directory, directory)) {
            return results[i].nodes;
        }
    }
    return 0;
}

struct json_object *view_backup_writers(const struct view *v, const char *directory)
{
    const node_set others = v->world.self != 0 ? ~NODE_BIT(v->world.self) : ~(node_set)0;
    struct json_object *answer = json_object_new_object(), *vms = put_list(answer, "vms");
    node_set former = 0;

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        struct json_object *o = json_object_new_object();

        view_put_text(o, "name", vm->name);
        view_put_text(o, "uuid", vm->uuid);
        view_put(o, "other_nodes", view_node_names(v, nodes_of_vm(v->s, vm, directory) & others));
        append_json(vms, o);
    }
    for (unsigned i = 0; i < v->s->former_backup_count; i++) {
        const struct former_backups *f = &v->s->former_backups[i];

        former |= backup_is_same_directory(f->directory, directory) ? f->nodes : 0;
    }
    view_put(answer, "other_nodes", view_node_names(v, former & others));
    return answer;
}
