/*
 * sight.h - keeps other teams' VMs out of the answers to a caller whose roles all have the level own.
 *
 * Such a caller's view has a `sight`, and view_shows_vm() tells which VMs it includes. view_owner.c reduces
 * each result to those. Sentences, such as errors and reasons, can still name other VMs, which are masked.
 */
#ifndef CLUSTERD_SERVICE_SIGHT_H
#define CLUSTERD_SERVICE_SIGHT_H

#include "service/handler.h"

#define SIGHT_MASK "(hidden)"

/* Sets c->view.sight if the caller needs one, once c->command and c->args are set. c->ctx keeps the sight
 * until sight_end(), because the answer may come later. */
void sight_begin(struct call *c);
/* Limits a complete answer, which may be an error, if the request has a sight; then drops that. `answer` is
 * NULL if another program has written it, which knows only the VM that it was asked about. */
void sight_end(struct request_ctx *ctx, uint64_t request, struct json_object *answer);
/* Masks the hidden VMs in a JSON string. Returns true if it has changed. */
bool sight_mask_string(const struct view *v, struct json_object *string);

/* view_owner.c: removes from the result of a command what is not about the VMs in v->sight. */
void view_reduce_for_owner(const struct view *v, const char *command, struct json_object *result);

#endif
