/* Switches for the deliberate bugs that weave.py puts into a copy of the sources. A bug is active only if the
 * environment variable MUTANT names it. The copy is built with -include of this file; the product is not. */
#ifndef TESTS_MUTANTS_MUTANT_H
#define TESTS_MUTANTS_MUTANT_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Looked up once for each place: 1 on, -1 off. */
#define MUTANT(name)                                                                                         \
    (__extension__({                                                                                         \
        static int mutant_state;                                                                             \
        mutant_state = mutant_state != 0 ? mutant_state : mutant_look(#name);                                \
        mutant_state > 0;                                                                                    \
    }))

/* That of the test which has started this program, where clusterd gives it no environment. */
static inline const char *mutant_of_parent(void)
{
    static char text[64];
    char path[64], c;
    FILE *f;

    (void)snprintf(path, sizeof path, "/proc/%d/environ", (int)getppid());
    f = fopen(path, "re");
    for (size_t n = 0; f != NULL && fread(&c, 1, 1, f) == 1;) {
        text[n < sizeof text - 1 ? n++ : n] = c;
        if (c == '\0' && strncmp(text, "MUTANT=", 7) == 0) {
            break;
        }
        n = c == '\0' ? 0 : n;
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    return strncmp(text, "MUTANT=", 7) == 0 ? text + 7 : NULL;
}

/* Appends the name to the file that MUTANTS_REACHED names, if it is set. */
static inline void mutant_record_reached(const char *name)
{
    const char *path = getenv("MUTANTS_REACHED");
    FILE *f = path != NULL ? fopen(path, "ae") : NULL;

    if (f != NULL) {
        (void)fprintf(f, "%s\n", name);
        (void)fclose(f);
    }
}

static inline int mutant_look(const char *name)
{
    const char *wanted = getenv("MUTANT");

    mutant_record_reached(name);
    wanted = wanted != NULL ? wanted : mutant_of_parent();
    return wanted != NULL && strcmp(wanted, name) == 0 ? 1 : -1;
}

#endif
