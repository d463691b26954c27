/*
 * cluster_orders.c - the lines on standard input that drive the test cluster:
 *
 *   cut N       node N is cut off from the others          heal      and joined again
 *   fail ACTION REASON…   the next agent with that action fails so
 *   fail ACTION refused: REASON…   … and reports that result
 *   broken ACTION REASON…   every agent with that action fails so from now on
 *   stays VM    its migrations fail from now on; "stays -": no more
 *   unclear REASON…   inventories list each VM's state as unknown from now on
 *   checks pass|fail  the result of all application checks from now on
 *   slow MS     agents take that long (50)                 garbage   the next agent prints garbage
 *   start N     host N comes, or boots again               off N     host N has no power any more
 *   alone N     host N starts with an empty journal, and with only itself in its node list
 *   votes N     corosync.conf has expected_votes: N for whoever comes from now on; 0: has not
 *   posing N M  host N comes under the name of host M
 *   leave N     host N is shut down in order               talk N    clusterctl reaches node N from now on
 *   left TEXT   the next edit of a running VM leaves this change for its next start
 *   end VM CAUSE TEXT…    the VM stops for this cause, without an order
 *   suspend VM  somebody suspends it with virsh
 *   room BYTES  each volume has this much free, of 1000000000
 *   needs N WORDS  the host dependencies that node N's agent reports from now on; '|' ends a line
 *   offers N WORDS  host N's features (domain/features.h) from now on; it reports them immediately
 *   offers N host: UUID   the same for its host UUID
 *   storage N WORDS  the output of `host storage` on host N from now on, as in `needs`; it checks immediately
 *   paths N WORDS  likewise the output of `host check-paths` and `host repair-paths`
 *   load N CPU READY [THROTTLED]  percent of a CPU for each VM on host N; all hosts report load
 *   details WORDS  the hosts report these details of each VM from now on, as in `needs`
 *   lacks N     host N finds no new volume's storage and no LUN; 0: all do
 *   late N      host N's volume agents do not finish; 0: they do again
 *   unknown REQUEST…   the daemon does not know this request
 *   upgrade N   host N boots with the present release      later MS   the wall clocks advance
 *   workers  the daemon accepts creations from now on, although its agents create nothing
 *   die  at the next request, before it is answered
 *   quit
 *
 * Each is answered by a line "ok".
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cli/cluster.h"

struct script script = {.slow_ms = 50, .room = 400000000};

/* As an agent writes a value in an inventory. */
static void escape_spaces(char *out, size_t size, const char *text)
{
    GString *escaped = g_string_new(text);

    (void)g_string_replace(escaped, " ", "%20", 0);
    (void)g_strlcpy(out, escaped->str, size);
    (void)g_string_free(escaped, TRUE);
}

/* "VM", or "VM CAUSE TEXT": it ends. */
static void by_hand(const char *rest)
{
    char name[64] = "", cause[32] = "", why[256] = "";
    const struct vm *vm;
    struct guest *g;

    (void)sscanf(rest, "%63s %31s %255[^\n]", name, cause, why);
    vm = state_vm(shell_state(hosts[1].sh), name);
    if (vm == NULL) {
        return;
    }
    g = guest_of(vm->uuid);
    g->suspended = g->paused = cause[0] == '\0';
    if (cause[0] != '\0') {
        g->ended_on = g->node;
        g->node = 0;
        (void)snprintf(g->cause, sizeof g->cause, "%s", cause);
        escape_spaces(g->why, sizeof g->why, why);
    }
    shell_look(hosts[g->node != 0 ? g->node : g->ended_on].sh);
    rearm(&hosts[g->node != 0 ? g->node : g->ended_on]);
}

static void report_details(char *lines)
{
    (void)g_strlcpy(script.details, g_strdelimit(lines, "|", '\n'), sizeof script.details);
    for (struct host *h = &hosts[1]; h <= &hosts[HOSTS_MAX]; h++) {
        if (h->sh != NULL) {
            h->sh->base.cfg.reports_vm_details = true;
            rearm(h);
        }
    }
}

static void start(uint32_t id, uint32_t name, bool alone)
{
    if (host_start(&hosts[id], id, name, alone)) {
        (void)tell_views(NULL);
    }
}

/* rest begins with the name of the node `id`. */
static void host_order(const char *word, uint32_t id, const char *rest)
{
    struct host *h = &hosts[id];

    if (strcmp(word, "cut") == 0 || strcmp(word, "join") == 0) {
        h->cut = strcmp(word, "cut") == 0;
        (void)tell_views(NULL);
    } else if (strcmp(word, "off") == 0) {
        h->off = true;
        (void)tell_views(NULL);
    } else if (strcmp(word, "unwritten") == 0) {
        h->unwritten = true; /* its corosync.conf: its disk is full */
    } else if (strcmp(word, "start") == 0) {
        h->unwritten = false;
        start(id, id, false);
    } else if (strcmp(word, "upgrade") == 0) {
        script.is_old = false;
        start(id, id, false);
    } else if (strcmp(word, "alone") == 0) {
        start(id, id, true);
    } else if (strcmp(word, "posing") == 0 && strlen(rest) == 11 && node_of(rest + 6) != 0) {
        start(id, node_of(rest + 6), false);
    } else if (strcmp(word, "leave") == 0) {
        h->leaves = true;
        shell_leave(h->sh);
        rearm(h);
    } else if (strcmp(word, "talk") == 0) {
        talk_to(id);
    }
}

static void order_with_argument(const char *word, char *rest)
{
    if (strcmp(word, "votes") == 0) {
        script.configured_votes = (unsigned)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "later") == 0) {
        script.later_ms += strtol(rest, NULL, 10);
    } else if (strcmp(word, "slow") == 0) {
        script.slow_ms = (unsigned)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "left") == 0) {
        (void)snprintf(script.left, sizeof script.left, "%s", rest);
    } else if (strcmp(word, "room") == 0) {
        script.room = (unsigned)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "end") == 0 || strcmp(word, "suspend") == 0) {
        by_hand(rest);
    } else if (strcmp(word, "needs") == 0 && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        (void)snprintf(script.needs[rest[0] - '0'], sizeof script.needs[0], "%s",
                       g_strdelimit(rest + 1 + (rest[1] == ' '), "|", '\n'));
    } else if (strcmp(word, "offers") == 0 && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        (void)snprintf(script.offers[rest[0] - '0'], sizeof script.offers[0], "%s",
                       rest + 1 + (rest[1] == ' '));
        hosts[rest[0] - '0'].sh->processors.whole_ms = 0;
        rearm(&hosts[rest[0] - '0']);
    } else if (strcmp(word, "storage") == 0 && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        (void)snprintf(script.storage[rest[0] - '0'], sizeof script.storage[0], "%s\n",
                       g_strdelimit(rest + 1 + (rest[1] == ' '), "|", '\n'));
        hosts[rest[0] - '0'].sh->storage_watch.due_ms = 0;
        rearm(&hosts[rest[0] - '0']);
    } else if (strcmp(word, "paths") == 0 && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        (void)snprintf(script.paths[rest[0] - '0'], sizeof script.paths[0], "%s\n",
                       g_strdelimit(rest + 1 + (rest[1] == ' '), "|", '\n'));
        hosts[rest[0] - '0'].sh->key_paths.due_ms = 0;
        rearm(&hosts[rest[0] - '0']);
    } else if (strcmp(word, "load") == 0 && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        unsigned *load = script.load[rest[0] - '0'];

        load[0] = (unsigned)strtoul(rest + 1, &rest, 10);
        load[1] = (unsigned)strtoul(rest, &rest, 10);
        load[2] = (unsigned)strtoul(rest, NULL, 10);
        script.measures = true;
    } else if (strcmp(word, "details") == 0) {
        report_details(rest);
    } else if (strcmp(word, "unknown") == 0) {
        (void)snprintf(script.unknown, sizeof script.unknown, "%s", rest);
    } else if (strcmp(word, "late") == 0) {
        script.late = (uint32_t)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "lacks") == 0) {
        script.lacks = 0;
        for (; *rest >= '1' && *rest <= '0' + HOSTS_MAX; rest++) {
            script.lacks |= 1u << (*rest - '0');
        }
    } else if (strcmp(word, "fail") == 0 || strcmp(word, "broken") == 0) {
        script.keeps_failing = strcmp(word, "broken") == 0;
        (void)sscanf(rest, "%31s %255[^\n]", script.fail_action, script.fail_reason);
    } else if (strcmp(word, "packages") == 0) {
        (void)snprintf(script.packages, sizeof script.packages, "%s", rest);
    } else if (strcmp(word, "unclear") == 0) {
        escape_spaces(script.unclear, sizeof script.unclear, rest);
    } else if (strcmp(word, "checks") == 0) {
        script.checks_pass = strcmp(rest, "pass") == 0;
    } else if (strcmp(word, "stays") == 0) {
        (void)snprintf(script.stays, sizeof script.stays, "%s", rest);
    } else if (node_of(rest) != 0) {
        host_order(word, node_of(rest), rest);
    }
}

static void command(char *line, GMainLoop *loop)
{
    char *word = strtok(line, " \n"), *rest = strtok(NULL, "\n");

    if (word == NULL || strcmp(word, "quit") == 0) {
        g_main_loop_quit(loop);
    } else if (strcmp(word, "heal") == 0) {
        for (int i = 1; i <= HOSTS_MAX; i++) {
            hosts[i].cut = false;
        }
        (void)tell_views(NULL);
    } else if (strcmp(word, "garbage") == 0) {
        script.garbage = true;
    } else if (strcmp(word, "die") == 0) {
        script.dies = true;
    } else if (strcmp(word, "workers") == 0) {
        script.runs_workers = true;
    } else if (rest != NULL) {
        order_with_argument(word, rest);
    }
    printf("ok\n");
    (void)fflush(stdout);
}

gboolean on_input(GIOChannel *channel, GIOCondition cond, gpointer loop)
{
    (void)cond;
    do { /* all that is there, before anybody does anything */
        gchar *line = NULL;

        if (g_io_channel_read_line(channel, &line, NULL, NULL, NULL) != G_IO_STATUS_NORMAL) {
            g_main_loop_quit(loop);
            return G_SOURCE_REMOVE;
        }
        command(line, loop);
        g_free(line);
    } while ((g_io_channel_get_buffer_condition(channel) & G_IO_IN) != 0);
    return G_SOURCE_CONTINUE;
}
