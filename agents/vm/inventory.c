#include "vm/inventory.h"

#include <glib.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/image_list.h"
#include "common/rc.h"
#include "common/start_profile.h"

enum virt_state inventory_settle(const struct inventory_seen *s)
{
    if (!s->answered || s->pid < 0 || s->migrates) {
        return VIRT_UNKNOWN;
    }
    if (s->said == VIRT_ABSENT) {
        return s->pid || s->locked ? VIRT_UNKNOWN : VIRT_ABSENT;
    }
    return s->pid && !s->exits ? s->said : VIRT_UNKNOWN;
}

void inventory_init(struct inventory *inv)
{
    memset(inv, 0, sizeof *inv);
}

void inventory_fini(struct inventory *inv)
{
    for (size_t i = 0; i < inv->n; i++) {
        free(inv->vms[i].left);
    }
    free(inv->vms);
    inventory_init(inv);
}

/* The VM's entry, made when it is new; NULL when out of memory. */
static struct inventory_vm *entry(struct inventory *inv, const char *uuid)
{
    struct inventory_vm *v;

    for (size_t i = 0; i < inv->n; i++) {
        if (strcmp(inv->vms[i].uuid, uuid) == 0) {
            return &inv->vms[i];
        }
    }
    if (inv->n % 64 == 0) {
        v = realloc(inv->vms, (inv->n + 64) * sizeof *v);
        if (!v) {
            return NULL;
        }
        inv->vms = v;
    }
    v = &inv->vms[inv->n++];
    memset(v, 0, sizeof *v);
    memcpy(v->uuid, uuid, sizeof v->uuid);
    v->seen.said = VIRT_ABSENT; /* until libvirt names it */
    return v;
}

/* The canary of a start test is not a VM to the cluster, because it has no disks and lives for a moment. */
static bool is_canary(const char *uuid)
{
    return strcmp(uuid, START_TEST_UUID) == 0;
}

static int add_line(struct inventory *inv, char *line)
{
    char *state = strchr(line, ' '), *mark = state ? strchr(state + 1, ' ') : NULL;
    char *name = mark ? strchr(mark + 1, ' ') : NULL, uuid[QEMU_UUID_SIZE];
    struct inventory_vm *v;

    if (!name) {
        return RC_IO;
    }
    *state++ = '\0';
    *mark++ = '\0';
    *name++ = '\0';
    if (!qemu_uuid(line, uuid)) {
        return RC_IO;
    }
    if (is_canary(uuid)) {
        return RC_OK;
    }
    v = entry(inv, uuid);
    if (!v) {
        return RC_NO_MEMORY;
    }
    if (strcmp(state, "autostart") == 0) {
        v->autostart = true;
    } else if (strcmp(state, "defined") == 0) {
        v->defined = true;
    } else if (strcmp(state, "sleeping") == 0) {
        v->sleeping = true;
    } else {
        v->suspended = strcmp(state, "suspended") == 0;
        v->halted = strcmp(state, "halted") == 0;
        v->seen.said = v->suspended || v->halted ? VIRT_PAUSED : virt_state_from(state);
        v->marked = strcmp(mark, "marked") == 0;
    }
    (void)snprintf(v->name, sizeof v->name, "%s", name);
    return RC_OK;
}

int inventory_add_answer(struct inventory *inv, const char *text, size_t len)
{
    char line[512];
    int rc = RC_OK;

    while (len && rc == RC_OK) {
        const char *nl = memchr(text, '\n', len);
        size_t n = nl ? (size_t)(nl - text) : len;

        if (!nl || n >= sizeof line) {
            return RC_IO;
        }
        memcpy(line, text, n);
        line[n] = '\0';
        rc = add_line(inv, line);
        text += n + 1;
        len -= n + 1;
    }
    return rc;
}

int inventory_add_qemu(struct inventory *inv, const struct qemu *q)
{
    struct inventory_vm *v;

    if (is_canary(q->uuid)) {
        return RC_OK;
    }
    v = entry(inv, q->uuid);
    if (!v) {
        return RC_NO_MEMORY;
    }
    v->seen.pid = q->pid;
    v->seen.exits = q->exits;
    if (!*v->name) {
        (void)snprintf(v->name, sizeof v->name, "%s", q->name);
    }
    return RC_OK;
}

int inventory_add_lock(struct inventory *inv, const char *uuid, const char *holder)
{
    struct inventory_vm *v = entry(inv, uuid);

    if (!v) {
        return RC_NO_MEMORY;
    }
    v->seen.locked = true;
    (void)snprintf(v->lock_holder, sizeof v->lock_holder, "%s", holder);
    return RC_OK;
}

int inventory_add_end(struct inventory *inv, const char *uuid, const char *name, const struct cause *c)
{
    struct inventory_vm *v = entry(inv, uuid);

    if (!v) {
        return RC_NO_MEMORY;
    }
    v->ended = true;
    v->cause = *c;
    if (!*v->name) {
        (void)snprintf(v->name, sizeof v->name, "%s", name);
    }
    return RC_OK;
}

int inventory_add_unmarked(struct inventory *inv, const char *list)
{
    char uuid[QEMU_UUID_SIZE];
    struct image_entry first;
    struct inventory_vm *v;

    if (!image_list_is_valid(list) || !image_list_parse_next_entry(&list, &first) ||
        !qemu_uuid(first.path, uuid)) {
        return RC_OK;
    }
    v = entry(inv, uuid);
    if (v != NULL && v->left == NULL) {
        v->left = strdup(list);
    }
    return v != NULL && v->left != NULL ? RC_OK : RC_NO_MEMORY;
}

static enum virt_state settle(const struct inventory *inv, const struct inventory_vm *v)
{
    struct inventory_seen s = v->seen;

    s.answered = inv->answered;
    return inventory_settle(&s);
}

bool inventory_doubts(const struct inventory *inv)
{
    for (size_t i = 0; i < inv->n; i++) {
        if (!inv->vms[i].seen.locked && settle(inv, &inv->vms[i]) == VIRT_UNKNOWN) {
            return true;
        }
    }
    return false;
}

static void put_text(const char *name, FILE *out)
{
    g_autofree char *escaped = g_uri_escape_string(name, "!\"#$&'()*+,/:;<=>?@[\\]^`{|}", FALSE);

    (void)fputs(*name != '\0' ? escaped : "-", out);
}

static const char *state_word(const struct inventory_vm *v, enum virt_state state)
{
    if (state == VIRT_ABSENT && v->ended && v->cause.kind == CAUSE_SHUTDOWN) {
        return "shutdown";
    }
    return state == VIRT_PAUSED && v->suspended ? "suspended"
           : state == VIRT_PAUSED && v->halted  ? "halted"
                                                : virt_state_word(state);
}

/* Prints why the cluster cannot rely on the VM's state, if that is so. */
static void print_why_unsettled(const struct inventory_vm *v, enum virt_state state, FILE *out)
{
    const char *process = v->seen.exits     ? "its QEMU process is exiting, and may be stuck on storage"
                          : v->seen.pid > 0 ? "its QEMU process exists"
                                            : "it has no QEMU process";
    char why[256];

    if (v->seen.locked) {
        (void)snprintf(why, sizeof why,
                       "agent process %s is still waiting for libvirt, which reports state %s",
                       v->lock_holder, virt_state_word(v->seen.said));
    } else if (v->seen.migrates) {
        (void)snprintf(why, sizeof why, "libvirt is still running a migration whose agent was killed");
    } else if (state == VIRT_UNKNOWN || state == VIRT_STARTING || state == VIRT_SAVING ||
               state == VIRT_STOPPING) {
        (void)snprintf(why, sizeof why, "libvirt reports state %s, and %s", virt_state_word(v->seen.said),
                       process);
    } else {
        return;
    }
    (void)fputs(" why=", out);
    put_text(why, out);
}

static void print_condition(const struct inventory_vm *v, FILE *out)
{
    if (v->stall.kind == STALL_STOPPED) {
        (void)fputs(" stopped", out);
        return;
    }
    if (v->sleeping) {
        (void)fputs(" sleeping", out);
    }
    if (v->stall.kind == STALL_BLOCKED) {
        (void)fprintf(out, " blocked=%" PRIx64, v->stall.progress);
    }
}

static void print_left_disks(const struct inventory_vm *v, FILE *out)
{
    struct image_entry unused;

    for (const char *at = v->left, *entry = at; image_list_parse_next_entry(&at, &unused); entry = at) {
        (void)fprintf(out, "image %.*s\n", (int)(at - entry), entry);
    }
}

void inventory_print(const struct inventory *inv, bool detail, FILE *out)
{
    size_t n = 0;

    (void)fprintf(out, "libvirt: %s\n",
                  !inv->answered                 ? "unreachable"
                  : detail && inv->needs_restart ? "needs-restart"
                                                 : "ok");
    for (size_t i = 0; i < inv->n; i++) {
        const struct inventory_vm *v = &inv->vms[i];
        enum virt_state state = settle(inv, v);

        if (state == VIRT_ABSENT && !v->autostart && !v->defined && v->left == NULL &&
            !(v->ended && (detail || v->cause.kind == CAUSE_SHUTDOWN))) {
            continue;
        }
        (void)fprintf(out, "vm %s %s ", v->uuid, state_word(v, state));
        put_text(v->name, out);
        (void)fprintf(out, " pid=%d lock=%s", (int)v->seen.pid, v->seen.locked ? "held" : "free");
        if (v->rev) {
            (void)fprintf(out, " rev=%" PRIx64, v->rev);
        }
        (void)fprintf(out, "%s%s%s", v->marked ? " marked" : "", v->autostart ? " autostart" : "",
                      v->defined ? " defined" : "");
        if (detail && v->ended && state == VIRT_ABSENT) {
            (void)fprintf(out, " cause=%s why=", cause_keyword(v->cause.kind));
            put_text(v->cause.text, out);
        } else if (detail && inv->answered) {
            print_why_unsettled(v, state, out);
        }
        print_condition(v, out);
        (void)fputc('\n', out);
        print_left_disks(v, out);
        n++;
    }
    (void)fprintf(out, "end %zu\n", n);
    (void)fflush(out);
}
