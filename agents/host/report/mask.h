/*
 * mask.h - masks secrets in text that goes into a bug report.
 *
 * Unlike common/secret.h, which edits short messages in the daemon, this handles megabytes of other programs'
 * logs. It masks the known secrets, and anything that is written like a secret, such as `password=X`. Both
 * are also found under up to two layers of URL, XML, JSON, C, shell or QEMU escaping.
 */
#ifndef CLUSTERD_AGENTS_HOST_REPORT_MASK_H
#define CLUSTERD_AGENTS_HOST_REPORT_MASK_H

#include <stddef.h>

#include "common/json_access.h"

struct mask;

struct mask *mask_new(void);
void mask_free(struct mask *m);
DEFINE_CLEANUP(cleanup_mask, struct mask *, mask_free)
#define AUTO_MASK CLEANUP(cleanup_mask)

/* Adds a secret, and its base64 form. One of fewer than three bytes is ignored, as it would match ordinary
 * text. */
void mask_add_secret(struct mask *m, const void *secret, size_t len);
/* Returns the masked text as valid UTF-8, without control characters other than tabs and newlines. Release it
 * with g_free(). */
char *mask_text(const struct mask *m, const char *text);
/* Masks all strings in a JSON value, in place. */
void mask_json(const struct mask *m, struct json_object *value);

#endif
