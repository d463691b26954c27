/* progress_line.h - shows the progress of long work on standard error. */
#ifndef CLUSTERD_COMMON_PROGRESS_LINE_H
#define CLUSTERD_COMMON_PROGRESS_LINE_H

#include <stdint.h>

/* Starts as all zeros. */
struct progress_line {
    int64_t shown_ms;
    bool drawn; /* the cursor is at the end of this line */
};

/* On a terminal, replaces the previous text. Otherwise prints a new line. */
void progress_line_show(struct progress_line *line, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Whether it is time for the next update: twice a second on a terminal, otherwise every ten seconds. If
 * nothing was shown yet, the first call starts the interval, so short work shows nothing. */
bool progress_line_is_due(struct progress_line *line);
/* Call this before any other output. */
void progress_line_erase(struct progress_line *line);

#endif
