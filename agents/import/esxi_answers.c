#include "import/esxi_answers.h"

#include <stdio.h>
#include <string.h>

#define LINE_SIZE 2048

static bool next_line(const char **text, char line[LINE_SIZE])
{
    size_t len = strcspn(*text, "\r\n");

    if (**text == '\0') {
        return false;
    }
    (void)snprintf(line, LINE_SIZE, "%.*s", (int)len, *text);
    *text += len + ((*text)[len] != '\0');
    return true;
}

/* ID   NAME   [DATASTORE] PATH.vmx   GUEST   VERSION   ANNOTATION, which can continue on further lines. */
static bool parse_vm(char *line, struct esxi_vm *out)
{
    char *datastore = strstr(line, "  ["), *path = datastore != NULL ? strstr(datastore, "] ") : NULL;
    char *end = path != NULL ? strstr(path, ".vmx ") : NULL;

    if (end == NULL) {
        return false;
    }
    *datastore = *path = end[strlen(".vmx")] = '\0';
    for (char *last = datastore; last > line && last[-1] == ' '; last--) {
        last[-1] = '\0';
    }
    return sscanf(line, "%11[0-9]%*[ ]%255[^\n]", out->id, out->name) == 2 &&
           snprintf(out->vmx, sizeof out->vmx, "/vmfs/volumes/%s/%s", datastore + strlen("  ["),
                    path + strlen("] ")) < (int)sizeof out->vmx;
}

bool esxi_next_vm(const char **text, struct esxi_vm *out)
{
    char line[LINE_SIZE];

    while (next_line(text, line)) {
        if (parse_vm(line, out)) {
            return true;
        }
    }
    return false;
}

bool esxi_next_snapshot(const char **text, const char *name, char id[ESXI_ID_SIZE])
{
    char line[LINE_SIZE], found[256];
    bool follows_name = false;

    while (next_line(text, line)) {
        const char *field = line + strspn(line, " |-");

        if (follows_name && sscanf(field, "Snapshot Id : %11[0-9]", id) == 1) {
            return true;
        }
        follows_name = sscanf(field, "Snapshot Name : %255[^\n]", found) == 1 && strcmp(found, name) == 0;
    }
    return false;
}
