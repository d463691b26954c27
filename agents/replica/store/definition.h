/*
 * definition.h - the definition of a VM that came from another site is made fit for this one.
 */
#ifndef CLUSTERD_REPLICA_DEFINITION_H
#define CLUSTERD_REPLICA_DEFINITION_H

#include <json-c/json.h>
#include <stdbool.h>

#include "common/err.h"

/*
 * networks: {OLD: NEW}, whose names take the place of those of networks and bridges; NULL: none. test: it is
 * a copy for a test (H3): another VM, whose cards have no link, or are in `network` alone where that is not
 * "", and whose serial ports write to no file. The new text is owned by the caller; NULL: err says why.
 */
char *adapt_definition(const char *xml, struct json_object *networks, bool test, const char *network,
                       struct err *err);

/*
 * The same for a copy that only has to come up: its cards have no link, and need none of this site's
 * networks, and what it says on its first serial port is written to the file `console`.
 */
char *adapt_for_proof(const char *xml, const char *console, struct err *err);

struct _xmlDoc;
/* A definition that was changed, as text; owned by the caller. */
char *adapt_text(struct _xmlDoc *doc, struct err *err);

#endif
