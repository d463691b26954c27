#include "client.h"

#include <poll.h>
#include <signal.h>
#include <stdarg.h>

#include "common/call.h"
#include "names.h"
#include "worker.h"

#define KEEP_MS 100 /* to connect anew takes one or two */

int client_call(struct cli *c, const char *command, struct json_object *args, struct json_object **result,
                struct err *err)
{
    int rc;

    if (c->worker != NULL && args != NULL) {
        put_int(args, "creation", c->worker->op);
    }
    rc = call_clusterd(&c->client, command, args, result, err);
    if (rc != 0 && err != NULL) {
        names_add_hint_to_error(c, err);
    }
    return rc;
}

static volatile sig_atomic_t interrupted;

static void note_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

void client_catch_signal(int number)
{
    (void)sigaction(number, &(struct sigaction){.sa_handler = note_interrupt, .sa_flags = SA_RESTART}, NULL);
}

bool client_was_interrupted(void)
{
    return interrupted != 0;
}

void client_rest(struct cli *c)
{
    call_disconnect(c->client);
}

void client_pause(struct cli *c, int ms)
{
    if (ms >= KEEP_MS) {
        client_rest(c);
    }
    (void)poll(NULL, 0, ms);
}

struct json_object *client_args(const char *key, ...)
{
    struct json_object *o = json_object_new_object();
    va_list ap;

    va_start(ap, key);
    for (; key != NULL; key = va_arg(ap, const char *)) {
        const char *value = va_arg(ap, const char *);

        if (value != NULL) {
            put_text(o, key, value);
        }
    }
    va_end(ap);
    return o;
}
