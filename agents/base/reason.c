#include "base/reason.h"

#include <ctype.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

static const struct {
    const char *words, *instead; /* never longer */
} phrases[] = {
    {"internal error: process exited while connecting to monitor: ", "QEMU has ended: "},
    {"internal error: QEMU unexpectedly closed the monitor", "QEMU has ended"},
    {"internal error: qemu unexpectedly closed the monitor", "QEMU has ended"},
};

/* How long the time at the beginning of a text is, "2026-12-21T17:00:16.646000Z "; 0: there is none. */
static size_t time_length(const char *text)
{
    static const char form[] = "0000-00-00T00:00:00.";
    size_t n = sizeof form - 1;

    for (size_t i = 0; i < n; i++) {
        if (form[i] == '0' ? !isdigit((unsigned char)text[i]) : text[i] != form[i]) {
            return 0;
        }
    }
    n += strspn(text + n, "0123456789");
    return strncmp(text + n, "Z ", 2) == 0 ? n + 2 : 0;
}

/* The same of "qemu-system-x86_64: ". */
static size_t program_length(const char *text)
{
    size_t n = strncmp(text, "qemu-system-", 12) == 0 ? strcspn(text, ": ") : 0;

    return n > 0 && strncmp(text + n, ": ", 2) == 0 ? n + 2 : 0;
}

/* The same of "-blockdev {…}: ". */
static size_t option_length(const char *text)
{
    size_t n = text[0] == '-' ? 1 + strspn(text + 1, "abcdefghijklmnopqrstuvwxyz-") : 0;
    const char *end = n > 1 && strncmp(text + n, " {\"", 3) == 0 ? strstr(text + n, "}: ") : NULL;

    return end != NULL ? (size_t)(end - text) + 3 : 0;
}

void reason_shorten(char *text)
{
    char *to = text;
    bool begins = true; /* a word does */

    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++) {
        char *at = strstr(text, phrases[i].words);
        size_t n = strlen(phrases[i].words), m = strlen(phrases[i].instead);

        if (at != NULL) {
            memcpy(at, phrases[i].instead, m);
            memmove(at + m, at + n, strlen(at + n) + 1);
        }
    }
    for (const char *from = text; *from != '\0';) {
        size_t n = begins ? time_length(from) : 0;

        n = n > 0 || !begins ? n : program_length(from);
        n = n > 0 || !begins ? n : option_length(from);
        if (n == 0) {
            begins = *from == ' ';
            *to++ = *from++;
        }
        from += n;
    }
    *to = '\0';
}
