#include "service/serve_config.h"

#include <stddef.h>
#include <string.h>

#include "core/state_edit.h"
#include "service/serve_features.h"
#include "service/view_impl.h"

/* A page ends after this much domain XML, because heartbeats wait while the daemon serves a request. */
#define PAGE_XML_BYTES ((size_t)128 * 1024)

static struct json_object *nondefault_settings(const struct vm *vm, const struct vm_settings *defaults)
{
    struct json_object *settings = json_object_new_object();
    char text[OPTION_TEXT_SIZE], default_text[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = vm_setting_rows(&n);

    for (const struct option_row *row = rows; row < rows + n; row++) {
        option_text(row, &vm->set, text, sizeof text);
        option_text(row, defaults, default_text, sizeof default_text);
        if (strcmp(text, default_text) != 0) {
            view_put_text(settings, row->key, text);
        }
    }
    return settings;
}

/* An edit that awaits the next cold start is part of the configuration. */
static const char *configured_xml(const struct vm *vm)
{
    return vm_next_counts(vm) ? vm->next->xml : vm->xml;
}

static struct json_object *describe_vm(const struct view *v, const struct vm *vm,
                                       const struct vm_settings *defaults)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "name", vm->name);
    view_put_text(o, "state", vm_state_key(v->s, vm));
    view_put_text(o, "wanted", vm_wanted_key(vm->wanted));
    view_put(o, "settings", nondefault_settings(vm, defaults));
    put_text(o, "xml", configured_xml(vm));
    if (features_lack_itco(v->s)) {
        put_bool(o, "lacks_itco", true);
    }
    return o;
}

/* If the named VM has been removed since the previous page, the page begins with the next one. */
static unsigned first_vm_of_page(const struct state *s, const char *name)
{
    bool found;

    return name != NULL ? list_position((void *const *)s->vm, s->vms, offsetof(struct vm, name), name, &found)
                        : 0;
}

static int handle_vm_definitions(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    struct json_object *list = json_object_new_array();
    struct vm_settings defaults;
    unsigned i = first_vm_of_page(s, arg_text(c, "from"));

    vm_settings_init(&defaults);
    for (size_t bytes = 0; i < s->vms && bytes < PAGE_XML_BYTES; i++) {
        append_json(list, describe_vm(&c->view, s->vm[i], &defaults));
        bytes += strlen(configured_xml(s->vm[i]));
    }
    *result = answer_wrap("vms", list);
    view_put_text(*result, "more", i < s->vms ? s->vm[i]->name : NULL);
    return 0;
}

const struct handler config_handlers[] = {
    {"vm definitions", EV_NONE, handle_vm_definitions},
    {.name = NULL},
};
