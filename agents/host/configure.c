/* configure.c - makes this host one of a cluster. */
#include "configure.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "base/program.h"

#define ARGS_MAX 24

static void __attribute__((format(printf, 3, 0)))
add(struct json_object *result, const char *list, const char *fmt, va_list ap)
{
    char text[512];

    (void)vsnprintf(text, sizeof text, fmt, ap);
    (void)json_object_array_add(json_object_object_get(result, list), json_object_new_string(text));
}

void configure_done(struct json_object *result, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    add(result, "done", fmt, ap);
    va_end(ap);
}

void configure_note(struct json_object *result, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    add(result, "notes", fmt, ap);
    va_end(ap);
}

int configure_run(const char *const *args, struct err *err)
{
    const char *bounded[ARGS_MAX + 1] = {"timeout", "120"}, *reason;
    struct err why = ERR_INIT;
    int rc;

    for (unsigned i = 0; i + 2 < ARGS_MAX && args[i] != NULL; i++) {
        bounded[i + 2] = args[i];
    }
    rc = program_run(bounded, &why);
    if (rc == RC_NOT_FOUND) {
        return err_set(err, rc, "there is no '%s' on this host", args[0]);
    }
    reason = strstr(why.msg, ": ");
    return rc == RC_OK ? rc
                       : err_set(err, rc, "'%s %s %s' has failed%s", args[0], args[1] != NULL ? args[1] : "",
                                 args[1] != NULL && args[2] != NULL ? args[2] : "",
                                 reason != NULL && reason[2] != '\0' ? reason : " or took too long");
}

bool configure_is(const char *program, const char *verb, const char *what)
{
    return configure_run((const char *const[]){program, verb, "--quiet", what, NULL}, NULL) == RC_OK;
}

/* Whoever has no certificate yet migrates over SSH; so the cluster's own configuration comes last but for
 * what starts it, and a host that has it has all the rest. */
int configure(struct json_object *request, struct json_object *result, struct err *err)
{
    bool changed = false;
    int rc;

    (void)json_object_object_add(result, "done", json_object_new_array());
    (void)json_object_object_add(result, "notes", json_object_new_array());
    rc = configure_allowed(request, err);
    rc = rc != RC_OK ? rc : configure_apparmor(result, err);
    rc = rc != RC_OK ? rc : configure_firewall(request, result, err);
    rc = rc != RC_OK ? rc : configure_pki(request, result, err);
    rc = rc != RC_OK ? rc : configure_corosync(request, result, &changed, err);
    return rc != RC_OK ? rc : configure_services(result, changed, err);
}
