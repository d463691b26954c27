/* conf_file.h - reads and changes corosync.conf. Any thread may call these functions. */
#ifndef CLUSTERD_ADAPTERS_CONF_FILE_H
#define CLUSTERD_ADAPTERS_CONF_FILE_H

#include "common/buf.h"
#include "common/err.h"

/* Returns the text, which the caller frees, or NULL. */
char *conf_file_read(const char *path, struct err *err);

/* Appends the new text to `out`. Returns 0, or sets err. */
typedef int conf_file_edit_fn(const char *text, const void *ctx, struct buf *out, struct err *err);
/* Replaces the file atomically if `edit` changes its text, and then sets *changed. Returns the error of
 * `edit`, RC_IO, or RC_BUSY if another program has changed the file meanwhile. */
int conf_file_edit(const char *path, conf_file_edit_fn *edit, const void *ctx, bool *changed,
                   struct err *err);

#endif
