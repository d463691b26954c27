#include "signs_of_life.h"

#include "output/output.h"
#include "request/client.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* `node` is NULL if the sign does not identify a node. It then counts for every absent node. */
static void add_sign(struct life *l, const char *node, const char *words)
{
    size_t at = strlen(l->said);
    bool news = false;

    for (size_t i = 0; i < out_length(l->absent); i++) {
        struct json_object *name = json_object_array_get_idx(l->absent, i);
        const char *text = json_object_get_string(name);

        if ((node == NULL || strcmp(node, text) == 0) && !list_has(l->alive, text)) {
            append_json(l->alive, json_object_get(name));
            news = true;
        }
    }
    if ((news || node == NULL) && (at == 0 || at + 2 + strlen(words) < sizeof l->said)) {
        (void)snprintf(l->said + at, sizeof l->said - at, "%s%s", at > 0 ? "; " : "", words);
    }
}

/* Adds the signs from `host life` (agents/host/host.h) that name a node if `named` is set, or else the
 * others. */
static void add_volume_signs(struct life *l, struct json_object *signs, bool named)
{
    char words[300];

    for (size_t i = 0; i < out_length(signs); i++) {
        struct json_object *s = json_object_array_get_idx(signs, i);

        if (named && !out_is_null(s, "node")) {
            (void)snprintf(words, sizeof words,
                           strcmp(out_text(s, "kind"), "stamp") == 0
                               ? "%s is still updating its heartbeat file on volume '%s'"
                               : "%s holds a disk lock on volume '%s'",
                           out_text(s, "node"), out_text(s, "volume"));
            add_sign(l, out_text(s, "node"), words);
        } else if (!named && !out_is_null(s, "image")) {
            (void)snprintf(words, sizeof words, "image '%s' is locked", out_text(s, "image"));
            add_sign(l, NULL, words);
        }
    }
}

void life_find_signs(struct cli *c, struct json_object *quorum, const char *only_node, struct life *l)
{
    struct json_object *members = out_get(quorum, "members"), *found = NULL;
    struct err err = ERR_INIT;
    char words[300];

    for (size_t i = 0; i < out_length(members); i++) {
        struct json_object *m = json_object_array_get_idx(members, i);

        if (out_bool(m, "cut_off") && list_has(l->absent, out_text(m, "name"))) {
            l->on_witness = true;
            (void)snprintf(words, sizeof words, "%s is still writing to the witness", out_text(m, "name"));
            add_sign(l, out_text(m, "name"), words);
        }
    }
    if (isatty(STDERR_FILENO)) { /* it takes some seconds */
        cli_note(c, "checking the shared volumes for activity from %s", out_join(l->absent));
    }
    if (client_call(c, "quorum life", only_node != NULL ? client_args("node", only_node, NULL) : NULL, &found,
                    &err) != 0) {
        cli_warn(c, "warning: cannot check whether the absent nodes are still using the shared volumes: %s",
                 err.msg);
    } else if (out_length(out_get(found, "unread")) > 0) {
        cli_warn(c,
                 "warning: cannot check whether the absent nodes are still using these volumes, because this "
                 "node cannot read them: %s",
                 out_join(out_get(found, "unread")));
    }
    add_volume_signs(l, out_get(found, "signs"), true);
    add_volume_signs(l, out_get(found, "signs"), false);
    json_object_put(found);
}

bool life_node_keeps_vms(struct json_object *quorum, const char *node)
{
    struct json_object *members = out_get(quorum, "members");

    for (size_t i = 0; i < out_length(members); i++) {
        struct json_object *m = json_object_array_get_idx(members, i);

        if (strcmp(out_text(m, "name"), node) == 0) {
            return out_bool(m, "keeps_vms");
        }
    }
    return false;
}
