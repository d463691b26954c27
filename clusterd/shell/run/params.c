#include "shell/run/params.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void params_put(struct params *p, const char *name, const char *fmt, ...)
{
    struct kv *kv = realloc(p->kv, (p->n + 1) * sizeof *kv);
    char value[EVENT_VALUE_MAX + 1];
    va_list ap;

    if (kv == NULL) {
        p->failed = true;
        return;
    }
    p->kv = kv;
    va_start(ap, fmt);
    (void)vsnprintf(value, sizeof value, fmt, ap);
    va_end(ap);
    kv[p->n] = (struct kv){strdup(name), strdup(value)};
    p->failed = p->failed || kv[p->n].key == NULL || kv[p->n].value == NULL;
    p->n++;
}

bool params_has(const struct params *p, const char *name)
{
    for (unsigned i = 0; i < p->n; i++) {
        if (p->kv[i].key != NULL && strcmp(p->kv[i].key, name) == 0) {
            return true;
        }
    }
    return false;
}

void params_fini(struct params *p)
{
    for (unsigned i = 0; i < p->n; i++) {
        free(p->kv[i].key);
        free(p->kv[i].value);
    }
    free(p->kv);
    *p = (struct params){0};
}
