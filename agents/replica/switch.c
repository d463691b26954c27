#include "replica/switch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "replica/cycle_impl.h"
#include "disk/state.h"

/* The wishes that were answered, the last ones: each is seen again as long as it stands. */
struct answered {
    uint64_t wish[WISHES_MAX];
    unsigned next;
};

static bool is_answered(const struct answered *a, uint64_t wish)
{
    for (unsigned i = 0; i < WISHES_MAX; i++) {
        if (a->wish[i] == wish) {
            return true;
        }
    }
    return false;
}

/* Why the VM stays, for the operator there. */
static int refuse(struct sender *to, const struct wish *w, const struct err *why, struct err *e)
{
    const struct work_vm *none = to->vm;
    struct work_vm vm = *none;
    char text[WISH_SAID];
    enum given said;
    int rc;

    (void)snprintf(vm.uuid, sizeof vm.uuid, "%.39s", w->uuid);
    (void)snprintf(vm.name, sizeof vm.name, "%.39s", w->uuid); /* the other site finds it by that */
    (void)snprintf(text, sizeof text, "%.250s%s%.130s", why->msg, why->hint[0] != '\0' ? "; " : "",
                   why->hint);
    to->vm = &vm;
    rc = send_gift(to, &(struct gift){.wish = w->number, .refused = true, .text = text}, &said, e);
    to->vm = none;
    return rc;
}

/* Without a quorum nothing can be promised, and nothing is said: another node may be able to, or soon this
 * one. */
static bool is_definite(int rc)
{
    return rc != RC_NO_QUORUM && rc != RC_UNREACHABLE && rc != RC_TIMED_OUT && rc != RC_BUSY;
}

static int hand_over(struct sender *to, const struct daemon *daemon, struct answered *known,
                     const struct wish *w, struct err *e)
{
    struct json_object *args = json_object_new_object(), *answer = NULL;
    struct err why = ERR_INIT;
    int rc;

    message_put_text(args, "uuid", w->uuid);
    message_put_text(args, "site", to->site->name);
    message_put_number(args, "wish", w->number);
    message_put_flag(args, "memory", w->memory);
    rc = daemon->call(daemon->ctx, "replica give", args, &answer, &why);
    json_object_put(answer);
    if (!is_definite(rc)) {
        return RC_OK;
    }
    known->wish[known->next++ % WISHES_MAX] = w->number;
    return rc == RC_OK ? RC_OK : refuse(to, w, &why, e);
}

int switch_listen(struct sender *to, const struct daemon *daemon, struct err *e)
{
    struct answered known = {.next = 0};

    for (;;) {
        struct wish wish[WISHES_MAX];
        unsigned n = 0;
        int rc = send_wishes(to, wish, &n, e);

        for (unsigned i = 0; i < n && rc == RC_OK; i++) {
            if (!is_answered(&known, wish[i].number)) {
                rc = hand_over(to, daemon, &known, &wish[i], e);
            }
        }
        if (rc != RC_OK) {
            return rc;
        }
    }
}

static void look(const struct work_vm *vm, struct figures *f)
{
    char folder[4200];

    (void)snprintf(folder, sizeof folder, "%.4096s/.clusterd/replica/%s", vm->folder, vm->uuid);
    figures_read(f, folder, false);
}

/* Since the moment of its newest point, in which it did already. */
static int64_t stands_still_ms(const struct work_vm *vm)
{
    struct figures f;
    int64_t ms;

    look(vm, &f);
    ms = cycle_now() - f.point_ms;
    return f.point_ms > 0 && ms > 0 ? ms : 0;
}

/* For the operator there. */
static const char *what_is_done(const struct work_vm *vm, bool whole)
{
    if (vm->running && !vm->busy) {
        return vm->error[0] != '\0' ? vm->error : "it runs on there: its stop has failed, or was cancelled";
    }
    if (!vm->off) {
        return vm->leaving ? "it runs on there while its last changes are sent"
                           : "it is being shut down there";
    }
    if (!whole) {
        return vm->memory[0] != '\0' ? "it stands still, and its memory is sent"
                                     : "it is off there, and what it has written last is sent";
    }
    return "all that it has written is here";
}

int switch_report(struct sender *to, bool whole, enum given *said, struct err *e)
{
    const struct work_vm *vm = to->vm;
    const struct gift g = {
        .still_ms = vm->memory[0] != '\0' ? stands_still_ms(vm) : 0,
        .wish = vm->wish,
        .whole = whole && vm->off,
        .refused = vm->running && !vm->busy,
        .ran = vm->ran,
        .memory = vm->memory[0] != '\0',
        .text = what_is_done(vm, whole),
    };

    int rc = send_gift(to, &g, said, e);

    return rc == RC_BUSY ? RC_OK : rc; /* it is being taken over, or its last changes are being stored */
}

/* The agent has waited for the cycle in which the VM stood still; without one the site lacks something. */
static int check_still(const struct work_vm *vm, struct err *e)
{
    struct figures f;

    look(vm, &f);
    return (uint64_t)f.still == vm->memory_tag
               ? RC_OK
               : err_set(e, RC_REFUSED,
                         "it was saved, and nobody can tell whether the other site has all that it had "
                         "written");
}

int switch_send_memory(struct sender *to, struct err *e)
{
    const struct work_vm *vm = to->vm;
    struct buf b = BUF_INIT;
    char path[4200], sum[33];
    struct state st;
    int fd, rc = check_still(vm, e);

    state_init(&st);
    (void)snprintf(path, sizeof path, "%.4096s.meta", vm->memory);
    rc = rc == RC_OK ? files_read(path, STATE_META_MAX, &b, e) : rc;
    rc = rc == RC_OK ? state_parse((const char *)b.data, b.len, &st, e) : rc;
    fd = rc == RC_OK ? open(vm->memory, O_RDONLY | O_CLOEXEC) : -1;
    if (rc == RC_OK && fd < 0) {
        rc = err_set(e, RC_IO, "cannot open '%s': %s", vm->memory, strerror(errno));
    }
    if (rc == RC_OK) {
        hash_hex(st.checksum, sum);
        rc = send_memory(to, fd, vm->wish, sum, e);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    state_fini(&st);
    buf_fini(&b);
    return rc;
}

void switch_drop_memory(const struct work_vm *vm)
{
    char path[4200];

    if (vm->memory[0] != '\0') {
        (void)unlink(vm->memory);
        (void)snprintf(path, sizeof path, "%.4096s.meta", vm->memory);
        (void)unlink(path);
    }
}
