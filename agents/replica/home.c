#include "replica/home.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "domain/domain.h"
#include "base/files.h"
#include "replica/store.h"

#define COPIED "old-disks-copied"

/* As clusterd has it, with its definition. Owned by the caller; NULL: there is none. */
static struct json_object *ask_vm(const struct daemon *d, const char *name)
{
    struct json_object *args = json_object_new_object(), *vm = NULL;
    struct err e = ERR_INIT;

    message_put_text(args, "vm", name);
    message_put_flag(args, "xml", true);
    return d->call(d->ctx, "vm show", args, &vm, &e) == RC_OK ? vm : NULL;
}

/* It is off, and that site has taken it over: RC_OK. */
static int check_theirs(struct json_object *vm, const char *uuid, const char *site, struct err *e)
{
    struct json_object *replica = json_object_object_get(vm, "replica");
    const char *state = message_text(replica, "state");

    if (strcmp(message_text(vm, "uuid"), uuid) != 0 || strcmp(message_text(replica, "site"), site) != 0) {
        return RC_NOT_FOUND;
    }
    if (strcmp(state, "leaving") == 0) {
        return err_set(e, RC_BUSY, "its old site has not heard yet that the VM was taken over");
    }
    return strcmp(state, "taken-over") == 0 && strcmp(message_text(vm, "state"), "stopped") == 0
               ? RC_OK
               : RC_NOT_FOUND;
}

/* H1: nothing that it had written here is missing there. */
static bool is_planned(struct json_object *vm)
{
    return message_flag(json_object_object_get(vm, "replica"), "planned");
}

/* For the next time that it comes here. */
static int keep_settings(const char *folder, struct json_object *vm, struct err *e)
{
    const char *text = json_object_to_json_string(json_object_object_get(vm, "settings"));
    char path[4200];

    (void)snprintf(path, sizeof path, "%.4096s/settings.json", folder);
    return files_replace(path, text, strlen(text), 0600, e);
}

/* This cluster gives the VM up first: nobody starts it from images that are received. */
static int receive_again(const struct daemon *d, struct store *s, const char *name, struct json_object *vm,
                         struct err *e)
{
    struct json_object *args = json_object_new_object(), *answer = NULL;
    int rc = keep_settings(s->folder, vm, e);

    message_put_text(args, "vm", name);
    if (rc != RC_OK) {
        json_object_put(args);
        return rc;
    }
    rc = d->call(d->ctx, "vm remove", args, &answer, e);
    json_object_put(answer);
    return rc == RC_OK ? store_receive_again(s, e) : rc;
}

/* A disk that cannot be copied is sent as a whole. */
static void copy_disks(struct store *s, const char *xml)
{
    struct domain dom = {.tree = NULL};
    int rc = domain_load(xml, strlen(xml), "the VM's definition", &dom, NULL);

    for (size_t i = 0; rc == RC_OK && i < dom.n_disks; i++) {
        const struct domain_disk *disk = &dom.disks[i];

        if (disk->below == 0 && disk->writable && strcmp(disk->device, "disk") == 0 &&
            disk->source[0] == '/' && !store_has_disk(s, disk->target)) {
            (void)store_seed(s, disk->target, disk->source, NULL);
        }
    }
    domain_fini(&dom);
}

/*
 * That may take hours, so it goes on in a process of its own, which has the replica's lock as long; the other
 * site comes again. A file says that it was done.
 */
static int begin_copy(struct store *s, struct json_object *vm, struct err *e)
{
    char done[4200];
    pid_t pid;

    (void)snprintf(done, sizeof done, "%.4096s/" COPIED, s->folder);
    if (s->newest != 0 || access(done, F_OK) == 0) {
        return RC_OK;
    }
    pid = fork();
    if (pid == 0) {
        copy_disks(s, message_text(vm, "xml"));
        (void)files_replace(done, "", 0, 0600, NULL);
        _exit(0);
    }
    return pid < 0 ? err_set(e, RC_FAILED, "cannot start a process")
                   : err_set(e, RC_BUSY, "its old disks are copied there first, to be compared with");
}

int home_prepare(const struct daemon *d, const struct work_site *site, const struct request *q,
                 const char *folder, struct err *e)
{
    struct json_object *vm = ask_vm(d, q->name);
    struct store s = {.lock = -1};
    int rc = vm != NULL ? check_theirs(vm, q->vm, site->name, e) : RC_NOT_FOUND;

    rc = rc == RC_OK ? store_open(&s, folder, true, e) : rc;
    if (rc == RC_OK) {
        s.limit = site->share;
        rc = s.state == STORE_RECEIVING ? begin_copy(&s, vm, e)
             : is_planned(vm)           ? receive_again(d, &s, q->name, vm, e)
                                        : RC_NOT_FOUND; /* somebody may want what is here alone */
        store_close(&s);
    }
    json_object_put(vm);
    return rc;
}
