/*
 * conf_text.h - the syntax of clusterd.conf: lines of `key = value` in UTF-8, as clusterd(8) describes.
 */
#ifndef CLUSTERD_ADAPTERS_CONF_TEXT_H
#define CLUSTERD_ADAPTERS_CONF_TEXT_H

#include "common/err.h"

struct conf_line {
    unsigned number;
    const char *key;   /* in lower case, with underscores instead of dashes */
    const char *value; /* without quotes and comment */
    bool cut;          /* an adjacent '#' ended the value, but may be meant as part of it */
};

typedef int conf_line_fn(void *ctx, const struct conf_line *line, struct err *err);

/* Calls on_setting() for each setting, also after an error. Returns the first error, with the file and
 * line. */
int conf_text_parse_file(const char *path, conf_line_fn *on_setting, void *ctx, struct err *err);

#endif
