#include "service/view_details.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/state_edit.h"
#include "service/view_impl.h"

static struct json_object *get_or_add_list(struct json_object *o, const char *key)
{
    return get_json(o, key) != NULL ? get_json(o, key) : put_list(o, key);
}

static void put_disk(const char *value, struct json_object *o)
{
    char target[NAME_SIZE], *end;
    size_t len = strcspn(value, " ");
    uint64_t size = strtoull(value + len, &end, 10);
    struct json_object *disk = json_object_new_object();

    text_format(target, sizeof target, "%.*s", (int)len, value);
    view_put_text(disk, "target", target);
    view_put_int(disk, "size_bytes", size);
    view_put(disk, "allocated_bytes", *end == ' ' ? json_object_new_int64(strtoll(end, NULL, 10)) : NULL);
    append_json(get_or_add_list(o, "disk_usage"), disk);
}

static void put_of_running_vm(const struct vm *vm, const char *key, const char *value, struct json_object *o)
{
    if (strcmp(key, "address") == 0) {
        append_json(get_or_add_list(o, "addresses"), view_text(value, strlen(value)));
    } else if (strcmp(key, "os") == 0) {
        view_put_text(o, "os", value);
    } else if (strcmp(key, "guest-memory") == 0) {
        view_put_int(o, "guest_memory_used_mib", number_of(value, 0));
    } else if (strcmp(key, "memory") == 0) { /* the figure includes QEMU's own memory */
        uint64_t mib = number_of(value, 0);

        view_put_int(o, "memory_used_mib", mib < vm->memory_mib ? mib : vm->memory_mib);
    }
}

void view_put_vm_details(const struct view *v, const struct vm *vm, struct json_object *o)
{
    bool is_recent = false;
    const char *at = v->shell != NULL ? shell_vm_details(v->shell, vm, &is_recent) : NULL;

    for (const char *end; at != NULL && (end = strchr(at, '\n')) != NULL; at = end + 1) {
        char line[TEXT_SIZE], *value;

        text_format(line, sizeof line, "%.*s", (int)(end - at), at);
        value = strchr(line, ' ');
        if (value == NULL) {
            continue;
        }
        *value++ = '\0';
        if (strcmp(line, "disk") == 0) {
            put_disk(value, o);
        } else if (is_recent) {
            put_of_running_vm(vm, line, value, o);
        }
    }
}
