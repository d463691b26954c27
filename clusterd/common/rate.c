#include "common/rate.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"

static bool skip_prefix(const char **text, const char *word)
{
    size_t len = strlen(word);

    if (strncmp(*text, word, len) != 0) {
        return false;
    }
    *text += len;
    return true;
}

/* Returns the size of the unit in bits, or 0 if the text is not a unit. */
static uint64_t parse_unit_bits(const char *text)
{
    static const char letters[] = "kKmMgGtT";
    const char *letter = *text != '\0' ? strchr(letters, *text) : NULL;
    unsigned power = letter != NULL ? (unsigned)(letter - letters) / 2 + 1 : 0;
    uint64_t binary = 1, decimal = 1, unit;

    for (unsigned i = 0; i < power; i++) {
        binary *= 1024;
        decimal *= 1000;
    }
    text += letter != NULL;
    if (skip_prefix(&text, "iB") || skip_prefix(&text, "i")) {
        unit = power > 0 ? binary * 8 : 0;
    } else if (strcmp(text, "bps") == 0) {
        return decimal;
    } else if (skip_prefix(&text, "bit")) {
        unit = decimal;
    } else if (skip_prefix(&text, "B")) {
        unit = decimal * 8;
    } else {
        unit = binary * 8; /* a bare "M" is binary, as in dd and rsync */
    }
    (void)skip_prefix(&text, "/s");
    return *text == '\0' ? unit : 0;
}

bool rate_parse(const char *text, uint64_t *out)
{
    uint64_t n = 0, unit, bytes;

    if (strcmp(text, "none") == 0) {
        *out = 0;
        return true;
    }
    text = decimal_parse(text, &n);
    if (text == NULL) {
        return false;
    }
    text += *text == ' ';
    unit = parse_unit_bits(text);
    if (unit == 0 || n / 8000 > RATE_MAX / unit) {
        return false;
    }
    bytes = (uint64_t)((double)n / 8000 * (double)unit);
    if (n != 0 && (bytes < RATE_MIN || bytes > RATE_MAX)) {
        return false;
    }
    *out = bytes;
    return true;
}

void rate_text(uint64_t bytes_s, char *out, size_t size)
{
    static const char *const units[] = {"B/s", "KiB/s", "MiB/s", "GiB/s", "TiB/s"};
    double v = (double)bytes_s;
    unsigned u = 0;

    for (; v >= 1024 && u < 4; u++) {
        v /= 1024;
    }
    if (bytes_s == 0) {
        (void)snprintf(out, size, "none");
    } else {
        (void)snprintf(out, size, v >= 100 || v == (double)(uint64_t)v ? "%.0f %s" : "%.1f %s", v, units[u]);
    }
}
