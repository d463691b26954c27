/* inspect_watchdog.c - hardware that resets a host that hangs. Only what sysfs says: to open such a device
 * arms it. */
#include "host.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/watchdog_driver.h"
#include "read.h"

#define CLASS "/sys/class/watchdog"

static void put_line(struct json_object *o, const char *directory, const char *key)
{
    char path[600], line[128];

    (void)snprintf(path, sizeof path, "%s/%s", directory, key);
    put_text(o, key, read_line(path, line, sizeof line) ? line : NULL);
}

/* /dev/watchdog is a second name of watchdog0, unless a driver outside the class took the name first. */
static void add_legacy(struct json_object *devices)
{
    struct json_object *o;

    if (access("/sys/class/misc/watchdog", F_OK) != 0 || access(CLASS "/watchdog0", F_OK) == 0) {
        return;
    }
    o = json_object_new_object();
    put_text(o, "device", "watchdog");
    if (access(WATCHDOG_IPMI_PARAMETERS, F_OK) == 0) {
        put_text(o, "identity", WATCHDOG_IPMI);
        put_line(o, WATCHDOG_IPMI_PARAMETERS, "timeout");
        put_line(o, WATCHDOG_IPMI_PARAMETERS, "nowayout");
        put_line(o, WATCHDOG_IPMI_PARAMETERS, "action");
    }
    (void)json_object_array_add(devices, o);
}

static void add_member(struct json_object *devices, const char *name)
{
    struct json_object *o = json_object_new_object();
    char directory[512];

    (void)snprintf(directory, sizeof directory, CLASS "/%s", name);
    put_text(o, "device", name);
    put_line(o, directory, "identity");
    put_line(o, directory, "state"); /* "active": somebody pets it */
    put_line(o, directory, "timeout");
    put_line(o, directory, "nowayout");
    (void)json_object_array_add(devices, o);
}

/* The first device in the list is /dev/watchdog. */
void inspect_watchdog(struct json_object *request, struct json_object *facts)
{
    struct json_object *devices = json_object_new_array();
    struct dirent **names = NULL;
    int n = scandir(CLASS, &names, NULL, alphasort);

    (void)request;
    add_legacy(devices);
    for (int i = 0; i < n; i++) {
        if (names[i]->d_name[0] != '.') {
            add_member(devices, names[i]->d_name);
        }
        free(names[i]);
    }
    free((void *)names);
    (void)json_object_object_add(facts, "devices", devices);
}
