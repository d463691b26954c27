/* why.h - prepares the reason of a decision for display to an operator. */
#ifndef CLUSTERD_COMMON_WHY_H
#define CLUSTERD_COMMON_WHY_H

/* Skips a leading rule number, as in "N2: node …", which is useful only to developers. Returns a pointer
 * into `why`. */
const char *why_strip_rule_prefix(const char *why);

#endif
