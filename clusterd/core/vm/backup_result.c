#include "core/vm/backup_result.h"

#include <stdlib.h>
#include <string.h>

#include "core/op/op.h"
#include "core/vm/backup.h"

static size_t length_without_slashes(const char *path)
{
    size_t len = strlen(path);

    while (len > 1 && path[len - 1] == '/') {
        len--;
    }
    return len;
}

bool backup_is_same_directory(const char *a, const char *b)
{
    size_t len = length_without_slashes(a);

    return len == length_without_slashes(b) && memcmp(a, b, len) == 0;
}

static struct backup_result new_result(const char *directory)
{
    struct backup_result r = {};

    text_format(r.directory, sizeof r.directory, "%.*s", (int)length_without_slashes(directory), directory);
    return r;
}

/* ---- below BACKUP_RESULTS_LEVEL ---- */

static bool derive_from_schedule(const struct state *s, const struct vm *vm, struct backup_result *r)
{
    const struct vm_backup *b = &vm->backup;

    if (b->done_ms == 0 && b->failed_ms == 0) {
        return false;
    }
    *r = new_result(backup_directory(s, vm));
    r->state = b->failed_ms != 0 ? OPS_FAILED : OPS_DONE;
    r->ended_ms = b->failed_ms != 0 ? b->failed_ms : b->done_ms;
    r->point_ms = b->done_ms;
    text_copy(r->error, sizeof r->error, b->error);
    return true;
}

static bool derive_from_request(const struct vm *vm, struct backup_result *r)
{
    const struct backup_request *request = vm->backup.request;
    const struct backup_op *o = vm->backup.op[BACKUP_REQUESTED];

    if (request == NULL || !request->finished) {
        return false;
    }
    *r = new_result(request->to);
    r->ended_ms = o != NULL ? o->ended_ms : request->time_ms;
    if (request->error[0] == '\0') {
        r->state = OPS_DONE;
        r->point_ms = request->time_ms;
        r->nodes = o != NULL && o->node != 0 ? NODE_BIT(o->node) : 0;
    } else if (o != NULL && o->state == OPS_CANCELLED) {
        r->state = OPS_CANCELLED;
    } else {
        r->state = OPS_FAILED;
        text_copy(r->error, sizeof r->error, request->error);
    }
    return true;
}

static unsigned derive_results(const struct state *s, const struct vm *vm, struct backup_result *out)
{
    unsigned n = derive_from_schedule(s, vm, out);

    n += derive_from_request(vm, &out[n]);
    if (n == 2 && out[1].ended_ms >= out[0].ended_ms) {
        struct backup_result earlier = out[0];

        out[0] = out[1];
        out[1] = earlier;
    }
    if (n == 2 && backup_is_same_directory(out[0].directory, out[1].directory)) {
        out[0].point_ms = out[0].point_ms != 0 ? out[0].point_ms : out[1].point_ms;
        out[0].nodes |= out[1].nodes;
        n = 1;
    }
    return n;
}

unsigned backup_results_get(const struct state *s, const struct vm *vm,
                            struct backup_result out[BACKUP_RESULTS_KEPT])
{
    if (s->level < BACKUP_RESULTS_LEVEL) {
        return derive_results(s, vm, out);
    }
    for (unsigned i = 0; i < vm->backup.results; i++) {
        out[i] = vm->backup.result[i];
    }
    return vm->backup.results;
}

static bool store_results(struct vm_backup *b, const struct backup_result *list, unsigned n)
{
    struct backup_result *stored = realloc(b->result, n * sizeof *list);

    if (stored == NULL) {
        return false;
    }
    b->result = memcpy(stored, list, n * sizeof *list);
    b->results = n;
    return true;
}

bool backup_results_adopt(struct state *s, unsigned new_level)
{
    if (s->level >= BACKUP_RESULTS_LEVEL || new_level < BACKUP_RESULTS_LEVEL) {
        return true;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        struct backup_result list[BACKUP_RESULTS_KEPT];
        unsigned n = derive_results(s, s->vm[i], list);

        if (n > 0 && !store_results(&s->vm[i]->backup, list, n)) {
            return false;
        }
    }
    return true;
}

/* ---- the cluster's directories ---- */

static void keep_directory(struct state *s, const struct backup_result *r)
{
    struct former_backups *list = s->former_backups, kept = {.point_ms = r->point_ms, .nodes = r->nodes};
    unsigned at = 0;

    if (r->point_ms == 0) {
        return;
    }
    text_copy(kept.directory, sizeof kept.directory, r->directory);
    while (at < s->former_backup_count && strcmp(list[at].directory, r->directory) != 0) {
        at++;
    }
    if (at < s->former_backup_count) {
        kept.point_ms = list[at].point_ms > kept.point_ms ? list[at].point_ms : kept.point_ms;
        kept.nodes |= list[at].nodes;
    } else if (at == FORMER_BACKUPS_KEPT) {
        at--;
    } else {
        s->former_backup_count++;
    }
    memmove(list + 1, list, at * sizeof *list);
    list[0] = kept;
}

void backup_results_keep_directories(struct state *s, const struct vm *vm)
{
    for (unsigned i = vm->backup.results; i-- > 0;) {
        keep_directory(s, &vm->backup.result[i]);
    }
}

/* ---- new results ---- */

/* Returns the position that the directory's new result takes over, which is `n` if that is still free.
 * Mistyped directories, which hold no recovery point, are displaced first. */
static unsigned choose_position(const struct backup_result *list, unsigned n, const char *directory)
{
    unsigned oldest = BACKUP_RESULTS_KEPT - 1;

    for (unsigned i = 0; i < n; i++) {
        if (backup_is_same_directory(list[i].directory, directory)) {
            return i;
        }
        oldest = list[i].point_ms == 0 ? i : oldest;
    }
    return n < BACKUP_RESULTS_KEPT ? n : oldest;
}

int backup_result_record(struct apply *a, struct vm *vm, const char *directory, enum op_state state,
                         const char *error)
{
    struct backup_result list[BACKUP_RESULTS_KEPT], r;
    unsigned n, at;

    if (a->s->level < BACKUP_RESULTS_LEVEL || directory == NULL || directory[0] == '\0' ||
        strlen(directory) >= PATH_SIZE) {
        return 0;
    }
    n = backup_results_get(a->s, vm, list);
    at = choose_position(list, n, directory);
    r = new_result(directory);
    if (at < n && strcmp(list[at].directory, r.directory) == 0) {
        r.point_ms = list[at].point_ms;
        r.nodes = list[at].nodes;
    } else if (at < n) {
        keep_directory(a->s, &list[at]);
    }
    r.state = state;
    r.ended_ms = a->e->time_ms;
    text_copy(r.error, sizeof r.error, error);
    if (state == OPS_DONE) {
        r.point_ms = (int64_t)event_get_u64(a->e, "time_ms", (uint64_t)a->e->time_ms);
        r.nodes |= a->e->origin != 0 ? NODE_BIT(a->e->origin) : 0;
    }
    memmove(list + 1, list, at * sizeof *list);
    list[0] = r;
    return store_results(&vm->backup, list, at < n ? n : n + 1) ? 0
                                                                : reject(a, RC_NO_MEMORY, "out of memory");
}
