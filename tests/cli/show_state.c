/* Prints what `status` and `metrics` show of a state that `scenario` wrote, as one JSON document.
 *
 *   show_state STATE */
#include <glib.h>
#include <stdio.h>

#include "common/json_access.h"
#include "service/handler.h"
#include "service/view_impl.h"

int main(int argc, char **argv)
{
    g_autofree char *bytes = NULL;
    gsize size = 0;
    struct err err = ERR_INIT;
    struct call c = {.view = {.cluster = "test", .quorate = true}, .err = &err};
    struct json_object *document = NULL;
    struct state *s;

    if (argc != 2 || !g_file_get_contents(argv[1], &bytes, &size, NULL) ||
        (s = state_decode(bytes, size, &err)) == NULL) {
        fprintf(stderr, "usage: show_state STATE: %s\n", err.msg);
        return 2;
    }
    c.view.s = s;
    c.view.world.self = s->coordinator;
    c.view.world.level = s->level;
    c.view.world.present = c.view.world.ring = view_nodes_online(s);
    (void)metrics_handlers[0].run(&c, &document);
    put_json(document, "status", view_status(&c.view));
    puts(json_object_to_json_string(document));
    json_object_put(document);
    state_free(s);
    return 0;
}
