/* update_list.c - parses the package list in the output of `apt-get --simulate`. */
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "host/update.h"

/* scanf() formats for a package's name and version, after Debian Policy 5.6.1 and 5.6.12. A name may end
 * with ":ARCHITECTURE". */
#define NAME    "%127[a-z0-9+.:-]"
#define VERSION "%127[A-Za-z0-9+.:~-]"

/* Parses a line such as "Inst libc6 [2.36-9] (2.36-9+deb12u1 Debian:12.1/stable [amd64])". Returns NULL if
 * it is malformed. */
static struct json_object *parse_apt_install_line(const char *line)
{
    char name[128], from[128], to[128], end = '\0';
    bool upgrade = sscanf(line, "Inst " NAME " [" VERSION "] (" VERSION "%c", name, from, to, &end) == 4;
    struct json_object *o;

    if ((!upgrade && sscanf(line, "Inst " NAME " (" VERSION "%c", name, to, &end) != 3) || end != ' ' ||
        name[0] == '-') {
        return NULL;
    }
    o = json_object_new_object();
    put_text(o, "name", name);
    put_text(o, "from", upgrade ? from : NULL);
    put_text(o, "to", to);
    return o;
}

struct json_object *apt_parse_package_list(const char *text)
{
    AUTO_JSON struct json_object *list = json_object_new_array();

    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        struct json_object *package;
        char line[512];

        len = strcspn(text, "\n");
        if (strncmp(text, "Inst ", strlen("Inst ")) != 0) {
            continue;
        }
        (void)snprintf(line, sizeof line, "%.*s", (int)(len < sizeof line ? len : sizeof line - 1), text);
        package = parse_apt_install_line(line);
        if (package == NULL) {
            return NULL;
        }
        append_json(list, package);
    }
    return STEAL(list);
}

struct json_object *apt_parse_kept_back(const char *text)
{
    static const char heading[] = "The following packages have been kept back:";
    struct json_object *list = json_object_new_array();
    const char *at = strstr(text, heading);
    char name[128];
    int len;

    /* The names follow on indented lines. With APT::Get::Show-Versions, each has "(OLD => NEW)" after it. */
    for (at = at != NULL ? at + strlen(heading) : ""; strncmp(at, "\n ", 2) == 0; at = strchrnul(at, '\n')) {
        for (at++; *at == ' ' && sscanf(at, "%*[ ]" NAME "%n", name, &len) == 1; at += len) {
            append_text(list, name);
        }
    }
    return list;
}

bool apt_list_has_package(struct json_object *list, struct json_object *package)
{
    for (size_t i = 0; i < list_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (json_object_equal(get_json(o, "name"), get_json(package, "name")) &&
            json_object_equal(get_json(o, "to"), get_json(package, "to"))) {
            return true;
        }
    }
    return false;
}
