/*
 * record.c - linked into a program with -Wl,--wrap=core_apply, this appends each entry that the program
 * applies to the file $JOURNAL, in the form that replay.c reads.
 */
#include <stdio.h>
#include <stdlib.h>

#include "core/core.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index,
                       struct applied *out);
void __wrap_core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index,
                       struct applied *out);

void __wrap_core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index,
                       struct applied *out)
{
    const char *path = getenv("JOURNAL");
    FILE *f = path != NULL ? fopen(path, "a") : NULL;
    struct buf event = BUF_INIT, entry = BUF_INIT;

    event_encode(e, &event);
    buf_u64(&entry, term);
    buf_u64(&entry, index);
    buf_blob(&entry, event.data, event.len);
    if (f == NULL || fwrite(entry.data, 1, entry.len, f) != entry.len || fclose(f) != 0) {
        abort();
    }
    buf_fini(&event);
    buf_fini(&entry);
    __real_core_apply(s, e, term, index, out);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
