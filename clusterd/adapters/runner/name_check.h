/*
 * name_check.h - resolves the name of a fence device while its agent runs. Agents report a name that does not
 * resolve like any other failure, and the name server may be a VM that waits for this fencing.
 */
#ifndef CLUSTERD_ADAPTERS_NAME_CHECK_H
#define CLUSTERD_ADAPTERS_NAME_CHECK_H

#include <stddef.h>

struct name_check;

/* Starts the lookup in a thread. Returns NULL if the address needs no name server. */
struct name_check *name_check_start(const char *address);
/* Puts the cause before `reason` if the name has not been resolved. Never blocks. `check` may be NULL. */
void name_check_explain(struct name_check *check, char *reason, size_t size);
void name_check_free(struct name_check *check);

#endif
