/* serve_alert.c - handles the `alert` requests. */
#include "service/handler.h"

#include <string.h>

#include "common/secret.h"

static int handle_alert_list(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < c->view.s->alerts; i++) {
        append_json(list, view_alert(&c->view, c->view.s->alert[i], arg_flag(c, "secrets")));
    }
    *result = answer_wrap("alerts", list);
    return 0;
}

/* Adds one "kind" pair to the event for each item of a list such as "node,vm-ended". */
static int add_alert_kinds_to_event(struct call *c)
{
    const char *at = arg_text(c, "kinds");
    int rc = 0;

    while (at != NULL && *at != '\0' && rc == 0) {
        size_t len = strcspn(at, ",");
        char word[NAME_SIZE] = "";

        if (len >= sizeof word) {
            return err_set(c->err, RC_USAGE, "'%.*s…' is not an event kind", (int)sizeof word - 1, at);
        }
        memcpy(word, at, len);
        rc = len > 0 ? event_put(&c->event, "kind", word) : 0;
        at += len + (at[len] == ',');
    }
    return rc;
}

static int handle_alert_add(struct call *c, struct json_object **result)
{
    int rc = fill_fields(c, &alert_type);

    (void)fill_subject(c, result);
    if (arg_flag(c, "replace")) {
        c->event.flags |= EVF_FORCE;
    }
    rc = rc != 0 ? rc : fill_word(c, "mail");
    rc = rc != 0 ? rc : fill_word(c, "recipient");
    if (rc == 0 && arg_text(c, "webhook") != NULL) {
        rc = event_put(&c->event, "param." WEBHOOK_URL_PARAM, arg_text(c, "webhook"));
    }
    rc = rc != 0 ? rc : add_alert_kinds_to_event(c);
    return rc != 0 ? rc : fill_pairs(c, "set", "param.");
}

const struct handler alert_handlers[] = {
    {"alert list", EV_NONE, handle_alert_list},
    {"alert add", EV_CMD_ALERT_ADD, handle_alert_add},
    {"alert remove", EV_CMD_ALERT_REMOVE, fill_subject},
    {"alert test", EV_CMD_ALERT_TEST, fill_subject},
    {.name = NULL},
};
