/* slow_call.h - runs a function that may hang on the system disk in a thread of its own. */
#ifndef CLUSTERD_ADAPTERS_SLOW_CALL_H
#define CLUSTERD_ADAPTERS_SLOW_CALL_H

#include <stddef.h>

struct slow_call;

/* `run` gets a copy of the data, and must not log. If no thread can be started, it runs in this one. */
struct slow_call *slow_call_start(void (*run)(void *data), const void *data, size_t size);
/* Returns the data as `run` has left them (borrowed), or NULL if it has not returned after wait_ms. */
const void *slow_call_wait(struct slow_call *c, unsigned wait_ms);
/* Does not wait: an unfinished call continues. NULL is legal. */
void slow_call_free(struct slow_call *c);

#endif
