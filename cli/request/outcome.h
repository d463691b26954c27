/*
 * outcome.h - what became of a batch (wait.h).
 */
#ifndef CLI_OUTCOME_H
#define CLI_OUTCOME_H

#include "wait.h"

/* Prints (for people) or keeps (for programs) what went wrong with one object. name may be NULL. */
void outcome_error(struct batch *b, const char *name, const struct err *err);
/* The failures among what ended. */
void outcome_judge(struct batch *b);
/* Prints the operations as begun. */
void outcome_begun(struct batch *b);
/* Prints the document for programs; extra (taken over, may be NULL): more members. */
void outcome_print(struct batch *b, bool several, struct json_object *extra);
/* What still runs, as "911 912"; "--all" when there are too many to type. */
void outcome_running(struct batch *b, char *out, size_t size);
/* D10: it is a start that was refused because of an image, which an operator can confirm. */
bool outcome_needs_confirmation(struct json_object *op);

#endif
