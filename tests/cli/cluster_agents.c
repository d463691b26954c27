/* cluster_agents.c - the simulated agents of the test cluster. They do what they are asked, after a delay. */
#include <stdio.h>
#include <string.h>

#include "tests/cli/cluster.h"

#define MIGRATION_STEPS 4
#define COPY_BYTES      104857600u /* of each VM whose disks move */

struct agent {
    char change[32], hook[32]; /* the parameters of those names */
    struct host *host;
    uint64_t id;
    char name[64], action[32], uuid[40];
    uint32_t target;
    bool arrives_paused, fence, exclusive, fails_update;
    int step;
    char *xml, *paths; /* owned: the VM's definition; its files that move, FROM and TO in turns */
};

static uint32_t mounts; /* the node that has mounted the exclusive volume (D5) */

static const char *param(const struct run_spec *spec, const char *key)
{
    for (unsigned i = 0; i < spec->params; i++) {
        if (strcmp(spec->param[i].key, key) == 0) {
            return spec->param[i].value;
        }
    }
    return "";
}

struct guest *guest_of(const char *uuid)
{
    struct guest *g = g_hash_table_lookup(guests, uuid);

    if (g == NULL) {
        g = g_new0(struct guest, 1);
        (void)g_hash_table_insert(guests, g_strdup(uuid), g);
    }
    return g;
}

static void inventory(const struct agent *a, GString *out)
{
    GHashTableIter it;
    gpointer uuid, value;
    unsigned n = 0;

    g_string_append(out, "libvirt: ok\n");
    g_hash_table_iter_init(&it, guests);
    while (g_hash_table_iter_next(&it, &uuid, &value)) {
        const struct guest *g = value;

        if (g->node == a->host->id && script.unclear[0] != '\0') {
            g_string_append_printf(out, "vm %s unknown x pid=7 lock=free why=%s\n", (const char *)uuid,
                                   script.unclear);
            n++;
        } else if (g->node == a->host->id) {
            g_string_append_printf(out, "vm %s %s x pid=7 lock=free\n", (const char *)uuid,
                                   g->suspended ? "suspended"
                                   : g->paused  ? "paused"
                                                : "running");
            n++;
        } else if (g->node == 0 && g->ended_on == a->host->id) {
            g_string_append_printf(out, "vm %s absent x pid=0 lock=free cause=%s why=%s\n",
                                   (const char *)uuid, g->cause, g->why);
            n++;
        }
    }
    g_string_append_printf(out, "end %u\n", n);
}

/* Each reading is one second after the last, so that the rates are exact. */
static void say_load(const struct agent *a, GString *out)
{
    static unsigned long readings[HOSTS_MAX + 1];
    unsigned long s = readings[a->host->id] += script.measures;
    const unsigned *load = script.load[a->host->id];
    GHashTableIter it;
    gpointer uuid, value;

    g_hash_table_iter_init(&it, guests);
    while (g_hash_table_iter_next(&it, &uuid, &value)) {
        if (((const struct guest *)value)->node == a->host->id) {
            g_string_append_printf(out, "vm %s 7 %lu %lu 0 %lu %lu %lu\n", (const char *)uuid,
                                   s * load[0] * 10000, s * load[1] * 10000, s << 20, s << 12,
                                   s * load[2] * 10000);
        }
    }
    g_string_append_printf(out, "host %lu 0 0 4000000\n", s * 1000000);
}

static bool moves_disks(const struct agent *a)
{
    return strcmp(a->action, "mirror") == 0 || strcmp(a->action, "copy") == 0;
}

static bool moves_firmware(const struct agent *a)
{
    return strcmp(a->action, "migrate_to") == 0 || strcmp(a->action, "copy") == 0;
}

static void replace(char **text, const char *from, const char *to)
{
    char **part = g_strsplit(*text, from, -1);

    g_free(*text);
    *text = g_strjoinv(to, part);
    g_strfreev(part);
}

/* The definition that the VM has from now on, as the agents tell it. */
static void say_definition(const struct agent *a, GString *out)
{
    const struct vm *vm = state_vm_by_uuid(shell_state(a->host->sh), a->uuid);
    char **path = g_strsplit(a->paths != NULL ? a->paths : "", "\n", -1), *xml = g_strdup(a->xml);

    for (unsigned i = 0; vm != NULL && i < vm->disks; i++) {
        const char *disk = vm->disk[i];
        char inside[PATH_SIZE];

        for (unsigned k = 0; path[k] != NULL && path[k + 1] != NULL; k += 2) {
            if (moves_disks(a) && strcmp(path[k], disk) == 0) {
                disk = path[k + 1];
            } else if (moves_firmware(a) && g_str_has_prefix(vm->disk[i], path[k])) {
                (void)g_snprintf(inside, sizeof inside, "%s%s", path[k + 1], vm->disk[i] + strlen(path[k]));
                disk = inside;
            }
        }
        replace(&xml, vm->disk[i], disk);
        g_string_append_printf(out, "image: %s\n", disk);
    }
    if (vm != NULL) {
        g_string_append_printf(out, "memory_mib: %u\ncpus: %u\n", (unsigned)vm->memory_mib, vm->cpus);
        for (unsigned i = 0; i < vm->networks; i++) {
            g_string_append_printf(out, "network: %s\n", vm->network[i]);
        }
    }
    g_string_append(out, "xml: ");
    for (const char *c = xml; *c != '\0'; c++) {
        g_string_append_printf(out, *c == '\n' || *c == '%' ? "%%%02x" : "%c", *c);
    }
    g_string_append_printf(out, "\ndisks: %zu bytes\nsettled: yes\n", strlen(xml));
    g_free(xml);
    g_strfreev(path);
}

static void disk_action(const struct agent *a, GString *out)
{
    struct guest *g = guest_of(a->uuid);

    if (strcmp(a->action, "delete") != 0) {
        say_definition(a, out);
    }
    if (moves_disks(a)) {
        g_string_append_printf(out, "copied: bytes=%u ms=1000\n", COPY_BYTES);
    }
    g->paused = g->paused || strcmp(a->action, "mirror") == 0;
    g_string_append_printf(out, "state: %s\n",
                           g->node != a->host->id ? "absent"
                           : g->paused            ? "paused"
                                                  : "running");
}

/* `start` resolves a machine type alias as libvirt does; `needs` compares the VM with the host's offers. */
static void feature_action(const struct agent *a, GString *out)
{
    const char *offered = script.offers[a->host->id];
    struct guest *g;
    char text[TEXT_SIZE];
    struct domain d;

    if (offered[0] == '\0' || domain_load(a->xml, strlen(a->xml), "the VM", &d, NULL) != 0) {
        return;
    }
    g = guest_of(a->uuid);
    if (strcmp(a->action, "start") == 0) {
        machine_get_type_from_xml(d.tree, g->machine);
        if (machine_is_alias(g->machine)) {
            (void)machine_find_newest_common_type(&d, machine_get_family_alias(g->machine), &offered, 1,
                                                  g->machine);
        }
    } else if (strcmp(a->action, "needs") == 0 && g->node != a->host->id &&
               features_describe_first_missing(&d, offered, text, sizeof text)) {
        g_string_append_printf(out, "feature: yes\nlacks: %s\n", text);
    }
    domain_fini(&d);
}

static void say_offers(const struct agent *a, GString *out)
{
    GHashTableIter it;
    gpointer uuid, value;

    if (g_str_has_prefix(script.offers[a->host->id], "host: ")) {
        g_string_append_printf(out, "%s\nend: yes\n", script.offers[a->host->id]);
        return;
    }
    g_string_append_printf(out, "offers: %s\nend: yes\n", script.offers[a->host->id]);
    g_hash_table_iter_init(&it, guests);
    while (g_hash_table_iter_next(&it, &uuid, &value)) {
        const struct guest *g = value;

        if (g->node == a->host->id) {
            g_string_append_printf(out, "machine: %s %s\n", (const char *)uuid, g->machine);
        }
    }
}

/* The node ignores the results that it has not asked for. */
static void say_checks(const struct agent *a, GString *out)
{
    GHashTableIter it;
    gpointer uuid;

    (void)a;
    g_hash_table_iter_init(&it, guests);
    while (script.checks_pass && g_hash_table_iter_next(&it, &uuid, NULL)) {
        g_string_append_printf(out, "check %s passed connected\n", (const char *)uuid);
    }
}

static void change_disks(const struct agent *a, GString *out)
{
    struct guest *g = guest_of(a->uuid);

    g->node = strcmp(a->change, "snapshot-revert") == 0 ? 0 : g->node;
    g_string_append_printf(out, "summary: the agent's summary of %s\nstate: %s\n", a->change,
                           g->node != 0 ? "running" : "absent");
}

static void vm_action(const struct agent *a, GString *out)
{
    struct guest *g = guest_of(a->uuid);

    feature_action(a, out);
    g->suspended = false;
    g->ended_on = 0;
    if (strcmp(a->action, "stop") == 0 || strcmp(a->action, "save") == 0) {
        g->node = 0;
    } else if (strcmp(a->action, "migrate_to") == 0) {
        g->node = a->target;
        g->paused = a->arrives_paused;
        if (a->paths != NULL && a->paths[0] != '\0') {
            say_definition(a, out);
        }
    } else if (strcmp(a->action, "update") == 0) {
        g_string_append_printf(out, script.left[0] != '\0' ? "left: %s\n" : "%s", script.left);
        script.left[0] = '\0';
    } else if (strcmp(a->action, "reset") != 0 && strcmp(a->action, "adopt") != 0 &&
               strcmp(a->action, "firmware") != 0) {
        g->node = a->host->id;
        g->paused = strcmp(a->action, "restore") == 0 || a->arrives_paused;
    }
    g_string_append_printf(out, "state: %s\n",
                           g->node != a->host->id ? "absent"
                           : g->paused            ? "paused"
                                                  : "running");
}

static int fence_action(const struct agent *a)
{
    struct host *t = &hosts[a->target];

    if (strcmp(a->action, "status") == 0) {
        return t->off ? 2 : 0;
    }
    if (strcmp(a->action, "on") == 0 && a->target == 0) {
        return 0; /* it registers a reservation key */
    }
    t->off = true;
    (void)g_idle_add(tell_views, NULL);
    return 0;
}

/* D5: its monitor finds it where it was started. */
static int exclusive_action(const struct agent *a)
{
    if (strcmp(a->action, "monitor") == 0) {
        return mounts == a->host->id ? 0 : VOLUME_ABSENT;
    }
    mounts = strcmp(a->action, "start") == 0 ? a->host->id : 0;
    return 0;
}

static bool cannot_leave(const struct agent *a)
{
    const struct vm *vm = state_vm(shell_state(a->host->sh), script.stays);

    return strcmp(a->action, "migrate_to") == 0 && vm != NULL && strcmp(vm->uuid, a->uuid) == 0;
}

static void say_no_trouble(const struct agent *a, GString *out)
{
    (void)a;
    g_string_append(out, "trouble: \n");
}

static void say_processors(const struct agent *a, GString *out)
{
    if (script.offers[a->host->id][0] == '\0') {
        say_no_trouble(a, out);
        return;
    }
    say_offers(a, out);
}

static void say_storage(const struct agent *a, GString *out)
{
    g_string_append(out, script.storage[a->host->id]);
}

static void say_paths(const struct agent *a, GString *out)
{
    g_string_append(out, script.paths[a->host->id]);
}

/* The LUN named "held" has a problem, whose text is the request. */
static void say_guest_luns(const struct agent *a, GString *out)
{
    char *storage = script.storage[a->host->id];

    if (strstr(a->xml, "/held\n") != NULL) {
        g_string_append(out, g_strdelimit(a->xml, "\n", ';'));
        (void)snprintf(storage, sizeof script.storage[0], "guest_lun: %s\nguest_lun_remedy: release it\n",
                       a->xml);
    } else if (g_str_has_prefix(storage, "guest_lun: ")) {
        storage[0] = '\0';
    }
}

static void say_vlans(const struct agent *a, GString *out)
{
    for (const char *line = a->xml; *line != '\0'; line = strchr(line, '\n') + 1) {
        g_string_append_printf(out, "%.*s=\n", (int)strcspn(line, " "), line);
    }
}

static void say_details(const struct agent *a, GString *out)
{
    for (const char *at = a->paths; (at = strstr(at, "<uuid>")) != NULL; at++) {
        g_string_append_printf(out, "vm %.36s\n%s\nend\n", at + strlen("<uuid>"), script.details);
    }
}

static void say_nothing(const struct agent *a, GString *out)
{
    (void)a;
    (void)out;
}

/* The program "fails" does so in `before`, and "absent" is not found for `after`. */
static void say_hook_outcome(const struct agent *a, GString *out)
{
    if (g_str_has_prefix(a->hook, "fails before ")) {
        g_string_append(out, "hook_outcome: failed\nhook_failure: no standby is in sync\n");
    } else if (g_str_has_prefix(a->hook, "absent after ")) {
        g_string_append(out, "hook_outcome: not-started\nhook_failure: no guest agent is running\n");
    } else {
        g_string_append(out, "hook_outcome: passed\n");
    }
}

static void say_packages(const struct agent *a, GString *out)
{
    (void)a;
    g_string_append_printf(out, "{\"rc\": 0, \"result\": {%s}}\n", script.packages);
}

static void say_snapshots(const struct agent *a, GString *out)
{
    (void)a;
    g_string_append(out, "{\"rc\": 0, \"result\": {\"snapshots\": [{\"name\": \"first\", \"time_ms\": 1000, "
                         "\"kind\": \"internal\", \"memory\": false, \"current\": true, \"parent\": null, "
                         "\"description\": \"R&D <1>\"}]}}\n");
}

/* Each VM has 1 GiB, and the snapshot above. */
static void say_size(const struct agent *a, GString *out)
{
    (void)a;
    g_string_append(out, "disk_bytes: 1073741824\nsnapshots: 1\n");
}

static void say_needs(const struct agent *a, GString *out)
{
    feature_action(a, out);
    g_string_append_printf(out, "%s\nneeds: 1\n", script.needs[a->host->id]);
}

static void say_needs_of_many(const struct agent *a, GString *out)
{
    for (const char *at = a->xml; (at = strstr(at, "<uuid>")) != NULL; at++) {
        g_string_append_printf(out, "vm: %.36s\n%s\nneeds: 1\n", at + strlen("<uuid>"),
                               script.needs[a->host->id]);
    }
}

/* The last letter of a LUN's path is the last digit of its WWN. */
static void say_luns(const struct agent *a, GString *out)
{
    char vm[NAME_SIZE], path[PATH_SIZE];
    int len;

    for (const char *at = a->xml; sscanf(at, "%63s %255s%n", vm, path, &len) == 2; at += len) {
        g_string_append_printf(out, "vm: %s\nlun: %s\n", vm, path);
        if ((script.lacks & 1u << a->host->id) != 0) {
            g_string_append(out, "unreachable: its multipath map has no active path\n");
        } else {
            g_string_append_printf(out, "reachable: 600%c\n", at[len - 1]);
        }
    }
}

/* The actions that succeed, whichever agent is called. */
static const struct action {
    const char *name;
    void (*answer)(const struct agent *a, GString *out);
    bool background; /* the daemon runs it on its own, so the order `garbage` skips it */
} actions[] = {
    {"certificates", say_no_trouble, true},
    {"check-paths", say_paths, true},
    {"checks", say_checks, true},
    {"details", say_details, true},
    {"guest-luns", say_guest_luns, true},
    {"images", say_no_trouble, true},
    {"inventory", inventory, true},
    {"load", say_load, true},
    {"luns", say_luns, true},
    {"processors", say_processors, true},
    {"storage", say_storage, true},
    {"vlans", say_vlans, true},
    {"canary", say_nothing, false},
    {"copy", disk_action, false},
    {"delete", disk_action, false},
    {"hook", say_hook_outcome, false},
    {"mirror", disk_action, false},
    {"needs", say_needs, false},
    {"needs-many", say_needs_of_many, false},
    {"packages", say_packages, false},
    {"repair-paths", say_paths, false},
    {"settle", disk_action, false},
    {"size", say_size, false},
    {"snapshots", say_snapshots, false},
    {"update-install", say_nothing, false},
    {"update-prepare", say_nothing, false},
    {"update-reboot", say_nothing, false},
    {"update-record", say_nothing, false},
    {"update-verify", say_nothing, false},
};

static const struct action *find_action(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(actions); i++) {
        if (strcmp(actions[i].name, name) == 0) {
            return &actions[i];
        }
    }
    return NULL;
}

static bool fail_with(struct run_result *r, int code, const char *reason)
{
    r->code = code;
    (void)g_strlcpy(r->reason, reason, sizeof r->reason);
    return true;
}

/* Whether an order makes this agent fail. */
static bool fails(const struct agent *a, bool background, struct run_result *r, GString *out)
{
    if (strcmp(script.fail_action, a->action) == 0) {
        g_string_append_printf(out, "%s\n",
                               g_str_has_prefix(script.fail_reason, "refused: ") ? script.fail_reason : "");
        if (!script.keeps_failing) {
            script.fail_action[0] = '\0';
        }
        return fail_with(r, 1, script.fail_reason);
    }
    if (cannot_leave(a)) {
        return fail_with(r, 1, "there is no way for it");
    }
    if ((script.lacks & 1u << a->host->id) != 0 && strcmp(a->name, "SharedVolume") == 0 &&
        strcmp(a->action, "start") == 0) {
        return fail_with(r, 5, "its storage is not there");
    }
    if (script.garbage && !background) {
        script.garbage = false;
        return fail_with(r, 1, "\x1b[31m\xff\xfe <garbage> \x01");
    }
    if (strcmp(a->action, "update-install") == 0 && a->fails_update) {
        return fail_with(r, 1, "'/bin/false' exited with status 1");
    }
    return false;
}

static void act(const struct agent *a, struct run_result *r, GString *out)
{
    const struct action *action = find_action(a->action);

    r->started = true;
    if (fails(a, action != NULL && action->background, r, out)) {
        return;
    }
    if (a->change[0] != '\0') {
        change_disks(a, out);
    } else if (action != NULL) {
        action->answer(a, out);
    } else if (g_str_has_prefix(a->action, "check-")) {
        g_string_append(out, "{\"rc\": 0, \"result\": {}}\n");
    } else if (strcmp(a->name, "host") == 0) {
        g_string_append_printf(out,
                               "{\"rc\": 0, \"result\": {\"name\": \"node%u\", \"more\": \"%01000000u\"}}\n",
                               a->host->id, 0);
    } else if (a->fence) {
        r->code = fence_action(a);
        g_string_append(out, r->code == 2 ? "Status: OFF\n" : "");
    } else if (strcmp(a->name, "SharedVolume") == 0) {
        r->code = a->exclusive ? exclusive_action(a) : 0;
        g_string_append_printf(out, "size_bytes: 1000000000\nfree_bytes: %u\n", script.room);
    } else if (a->uuid[0] != '\0') {
        vm_action(a, out);
    }
}

/* What copies tells how far it is. */
static gboolean agent_step(gpointer data)
{
    struct agent *a = data;
    struct run_result r = {0};
    GString *out;

    if (script.late == a->host->id && strcmp(a->name, "SharedVolume") == 0) {
        return G_SOURCE_CONTINUE;
    }
    if ((strcmp(a->action, "migrate_to") == 0 || moves_disks(a)) && ++a->step < MIGRATION_STEPS &&
        !a->host->off) {
        char line[100];

        (void)snprintf(line, sizeof line,
                       moves_disks(a) ? "progress: %.2f remaining=%u total=%u" : "progress: %.2f",
                       (double)a->step / MIGRATION_STEPS,
                       COPY_BYTES / MIGRATION_STEPS * (unsigned)(MIGRATION_STEPS - a->step), COPY_BYTES);
        shell_run_line(a->host->sh, a->id, line);
        rearm(a->host);
        return G_SOURCE_CONTINUE;
    }
    out = g_string_new(NULL);
    if (!a->host->off) {
        act(a, &r, out);
        r.output = out->str;
        shell_run_done(a->host->sh, a->id, &r);
        rearm(a->host);
    }
    (void)g_string_free(out, TRUE);
    g_free(a->xml);
    g_free(a->paths);
    g_free(a);
    return G_SOURCE_REMOVE;
}

uint32_t node_of(const char *name)
{
    return strncmp(name, "node", 4) == 0 && name[4] >= '1' && name[4] <= '0' + HOSTS_MAX
               ? (uint32_t)(name[4] - '0')
               : 0;
}

int begin_agent(void *self, const struct run_spec *spec)
{
    struct agent *a = g_new0(struct agent, 1);
    bool quick = strcmp(spec->action, "inventory") == 0 || strcmp(spec->action, "needs") == 0;

    a->host = self;
    a->id = spec->id;
    a->fence = spec->fence;
    a->xml = g_strdup(spec->request != NULL ? spec->request : spec->xml != NULL ? spec->xml : "");
    a->paths = g_strdup(spec->paths);
    (void)snprintf(a->name, sizeof a->name, "%s", spec->agent);
    (void)snprintf(a->action, sizeof a->action, "%s", spec->action);
    (void)snprintf(a->uuid, sizeof a->uuid, "%s", param(spec, "uuid"));
    (void)snprintf(a->change, sizeof a->change, "%s", param(spec, "change"));
    (void)snprintf(a->hook, sizeof a->hook, "%s", param(spec, "hook"));
    a->exclusive = strcmp(param(spec, "type"), "exclusive") == 0;
    a->fails_update = spec->request != NULL && strstr(spec->request, " /bin/false") != NULL;
    a->target = node_of(param(spec, spec->fence ? "host" : "CRM_meta_migrate_target"));
    a->arrives_paused =
        strcmp(param(spec, "migrate_paused"), "1") == 0 || strcmp(param(spec, "stay_paused"), "1") == 0;
    (void)g_timeout_add(quick ? 2 : script.slow_ms, agent_step, a);
    return 0;
}
