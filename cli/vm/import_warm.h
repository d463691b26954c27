/*
 * import_warm.h - `vm import --warm`, `--finish` and `--cancel`. agents/import/warm.h describes the method.
 *
 * They return 0, or the code of the printed error.
 */
#ifndef CLI_IMPORT_WARM_H
#define CLI_IMPORT_WARM_H

#include "vm/import_steps.h"

int import_warm_copy(struct vm_import *im, const char *uri);
int import_warm_finish(struct vm_import *im, const char *name);
int import_warm_cancel(struct vm_import *im, const char *name);

#endif
