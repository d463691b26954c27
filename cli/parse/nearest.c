/* nearest.c - suggests the known word that is closest to a typo. */
#include "cli.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

/* Returns the edit distance between two short words: insertions, deletions, substitutions and adjacent
 * swaps. */
static unsigned edit_distance(const char *a, const char *b)
{
    unsigned d[34][34];
    unsigned n = (unsigned)strlen(a), m = (unsigned)strlen(b);

    if (n > 32 || m > 32) {
        return 99;
    }
    for (unsigned i = 0; i <= n; i++) {
        for (unsigned j = 0; j <= m; j++) {
            unsigned best;

            if (i == 0 || j == 0) {
                d[i][j] = i + j;
                continue;
            }
            best = d[i - 1][j - 1] + (tolower((unsigned char)a[i - 1]) != tolower((unsigned char)b[j - 1]));
            best = d[i - 1][j] + 1 < best ? d[i - 1][j] + 1 : best;
            best = d[i][j - 1] + 1 < best ? d[i][j - 1] + 1 : best;
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] &&
                d[i - 2][j - 2] + 1 < best) {
                best = d[i - 2][j - 2] + 1;
            }
            d[i][j] = best;
        }
    }
    return d[n][m];
}

bool nearest_is_same(const char *a, const char *b)
{
    size_t n = strlen(a) < strlen(b) ? strlen(a) : strlen(b);

    return strncasecmp(a, b, n) == 0 && (a[n] == b[n] || a[n] == '.' || b[n] == '.');
}

const char *nearest(const char *word, const char *const *known, unsigned n)
{
    const char *near = NULL;
    unsigned best = strlen(word) < 4 ? 2 : 3; /* a match needs fewer edits than this */

    for (unsigned i = 0; i < n; i++) {
        unsigned d =
            strncasecmp(known[i], word, strlen(word)) == 0 && word[0] ? 1 : edit_distance(word, known[i]);

        d = nearest_is_same(word, known[i]) ? 0 : d;
        if (d < best) {
            best = d;
            near = known[i];
        }
    }
    return near;
}
