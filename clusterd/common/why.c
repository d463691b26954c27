#include "common/why.h"

#include <string.h>

const char *why_strip_rule_prefix(const char *why)
{
    size_t len = strcspn(why, ": ");

    return len >= 2 && len <= 6 && why[0] >= 'A' && why[0] <= 'Z' && why[len] == ':' && why[len + 1] == ' '
               ? why + len + 2
               : why;
}
