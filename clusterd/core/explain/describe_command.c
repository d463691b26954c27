/* describe_command.c - describes commands. */
#include "core/explain/describe.h"

#include <stdlib.h>
#include <string.h>

/* LEGACY: the texts of lower levels are in notices, and so in the state's digest. */
#define SENTENCES_LEVEL 11

static void append_argument(const struct state *s, const struct kv *kv, char *out, size_t size)
{
    const bool lists_nodes = strcmp(kv->key, "nodes") == 0 || strcmp(kv->key, "possible") == 0 ||
                             strcmp(kv->key, "preferred") == 0;
    const char *ids = kv->value;
    char id[NAME_SIZE];

    if (!lists_nodes || s->level < SENTENCES_LEVEL) {
        text_append(out, size, "%s=%s", kv->key, kv->value);
        return;
    }
    text_append(out, size, "%s=", kv->key);
    for (const char *between = ""; list_next(&ids, id); between = ",") {
        const struct node *n = state_node(s, (uint32_t)number_of(id, 0));

        text_append(out, size, "%s%s", between, n != NULL ? n->name : id);
    }
}

/* Appends the event's pairs, the first one after `prefix`. Returns whether there were any. */
static bool append_arguments(const struct state *s, const struct event *e, const char *prefix, char *out,
                             size_t size)
{
    bool any = false;

    for (unsigned i = 0; i < e->kvs && e->kind != EV_CMD_VM_ADD && e->kind != EV_CMD_VM_REPLACE; i++) {
        /* A fence device's password stays out of the log. */
        bool secret = strncmp(e->kv[i].key, "param.", 6) == 0;
        bool is_point_list = e->kind == EV_CMD_BACKUP_REPORT &&
                             (strcmp(e->kv[i].key, "list") == 0 || strcmp(e->kv[i].key, "deleted") == 0);

        if (!secret && !is_point_list) {
            text_append(out, size, "%s", any ? " " : prefix);
            append_argument(s, &e->kv[i], out, size);
            any = true;
        }
    }
    return any;
}

static void append_reported_text(const struct event *e, char *out, size_t size)
{
    if (e->text != NULL && (e->kind == EV_CMD_REPLICA_REPORT || e->kind == EV_CMD_SITE_REPORT ||
                            e->kind == EV_CMD_BACKUP_REPORT)) {
        text_append(out, size, ": %s", e->text);
    }
}

/* The value of a step is "NODE VM". */
static void describe_room_plan(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *between = "";

    text_copy(out, size, e->kvs == 0 ? "make room for VMs that fit on no node" : "make room");
    for (unsigned i = 0; i < e->kvs; i++) {
        const char *key = e->kv[i].key, *value = e->kv[i].value, *vm = strchr(value, ' ');

        if (vm == NULL) {
            text_append(out, size, "%s for VM '%s'", i > 0 ? ";" : "", value);
            between = ":";
            continue;
        }
        if (strcmp(key, "displace") == 0) {
            text_append(out, size, "%s shut down '%s'", between, vm + 1);
        } else {
            text_append(out, size, "%s %s '%s' %s node '%s'", between, key, vm + 1,
                        strcmp(key, "start") == 0 ? "on" : "to",
                        describe_node_name(s, (uint32_t)strtol(value, NULL, 10)));
        }
        between = ",";
    }
}

static const char *backup_state_phrase(const char *state)
{
    static const char *const phrases[][2] = {
        {"running", "has started"},         {"progress", "is in progress"}, {"done", "is complete"},
        {"failed", "has failed"},           {"overdue", "is overdue"},      {"damaged", "is damaged"},
        {"interrupted", "was interrupted"},
    };

    for (size_t i = 0; state != NULL && i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strcmp(phrases[i][0], state) == 0) {
            return phrases[i][1];
        }
    }
    return "has changed";
}

/* Describes a command that a program sends, and that nobody would recognize as typed. Returns false for any
 * other command. */
static bool describe_internal_command(const struct state *s, const struct event *e, char *out, size_t size)
{
    static const struct {
        const char *before, *after; /* the subject */
    } phrases[EV_COUNT] = {
        [EV_CMD_SITE_PAIR] = {"site", "was paired with this cluster"},
        [EV_CMD_SITE_REPORT] = {"the replicas of site", "were tested"},
        [EV_CMD_REPLICA_REPORT] = {"the replication of VM", "has reported its state"},
        [EV_CMD_REPLICA_GIVE] = {"the replica site of VM", "has requested a planned failover"},
        [EV_CMD_VM_HOLD] = {"VM", "is kept stopped while its disks are restored"},
        [EV_CMD_VM_REPLACE] = {"VM", "gets its restored disks"},
        [EV_CMD_VM_DISK_CHANGE] = {"a change to the disks or snapshots of VM", "was requested"},
    };

    if (e->kind == EV_CMD_MAKE_ROOM) {
        describe_room_plan(s, e, out, size);
        return true;
    }
    if (e->kind == EV_CMD_CREATE && e->subject[0] == '\0') {
        text_format(out, size, "node '%s' creates the disks of a VM", describe_node_name(s, e->node));
    } else if (e->kind == EV_CMD_CREATE) {
        text_format(out, size, "disks are created for VM '%s'", e->subject);
    } else if (e->kind == EV_CMD_BACKUP_REPORT) {
        text_format(out, size, "the backup of VM '%s' %s", e->subject,
                    backup_state_phrase(event_get(e, "state")));
    } else if (phrases[e->kind].before != NULL) {
        text_format(out, size, "%s '%s' %s", phrases[e->kind].before, e->subject, phrases[e->kind].after);
        text_append(out, size, "%s", (e->flags & EVF_SAVE) != 0 ? ", with the VM's memory" : "");
    } else {
        return false;
    }
    if (append_arguments(s, e, " (", out, size)) {
        text_append(out, size, ")");
    }
    append_reported_text(e, out, size);
    return true;
}

/* Spells a command as it is typed. */
static void describe_command(const struct state *s, const struct event *e, char *out, size_t size)
{
    bool replaces = e->kind == EV_CMD_FENCE_ADD || e->kind == EV_CMD_ROLE_ADD || e->kind == EV_CMD_TOKEN_ADD;
    const char *how = (e->flags & EVF_SAVE) != 0                          ? " --save"
                      : (e->flags & EVF_SLEEP) != 0                       ? " to save power"
                      : (e->flags & (EVF_FORCE | EVF_OVERRIDE_HOOK)) == 0 ? ""
                      : replaces                                          ? " --replace"
                                                                          : " --force";
    bool names_node = e->node != 0 && e->subject[0] == '\0';
    const char *object = names_node ? describe_node_name(s, e->node) : e->subject;
    const char *space = names_node || e->subject[0] != '\0' ? " " : "";

    text_format(out, size, "%s%s%s%s%s%s", event_key(e->kind), space, object, e->to ? " to " : "",
                e->to ? describe_node_name(s, e->to) : "", how);
    if (e->kind == EV_CMD_OP_CANCEL || e->kind == EV_CMD_OP_PAUSE || e->kind == EV_CMD_OP_RESUME ||
        e->kind == EV_CMD_RULE_REMOVE) {
        text_format(out, size, "%s %llu", event_key(e->kind), (unsigned long long)e->id);
    }
    if (e->kind == EV_CMD_VM_EDIT) {
        text_format(out, size, "%s %s: %s", event_key(e->kind), e->subject,
                    event_get(e, "left") ? event_get(e, "left") : "new definition");
        return;
    }
    (void)append_arguments(s, e, " ", out, size);
    append_reported_text(e, out, size);
}

void describe_command_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    if (s->level < SENTENCES_LEVEL || !describe_internal_command(s, e, out, size)) {
        describe_command(s, e, out, size);
    }
}
