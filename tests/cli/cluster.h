/* cluster.h - shared by the parts of the test cluster. */
#ifndef TESTS_CLI_CLUSTER_H
#define TESTS_CLI_CLUSTER_H

#include <glib.h>

#include "adapters/store/store.h"
#include "domain/machine.h"
#include "shell/shell.h"
#include "shell/shell_impl.h"

#define HOSTS     3 /* configured */
#define HOSTS_MAX 4

struct host {
    uint32_t id;
    struct shell *sh;
    struct store *store;
    struct store_port port;
    guint tick;
    unsigned boots;
    bool unwritten, cut, off, leaves;
};

/* A VM as libvirt would know it. */
struct guest {
    uint32_t node; /* 0: nowhere */
    bool paused, suspended;
    uint32_t ended_on; /* 0: by an agent's order */
    char cause[32], why[256];
    char machine[OFFER_SIZE]; /* of its last start */
};

/* The behaviour that the transcript has ordered. */
struct script {
    unsigned slow_ms;
    unsigned room;  /* bytes free on each volume */
    uint32_t lacks; /* a bit for each host without storage for new volumes */
    uint32_t late;  /* its volume agents do not finish */
    char fail_action[32], fail_reason[256], left[256];
    bool keeps_failing, garbage, dies, runs_workers;
    bool checks_pass;
    char packages[512];    /* the members of each host's list of packages, as JSON */
    char details[512];     /* the lines of each VM's details */
    char stays[NAME_SIZE]; /* the VM whose migrations fail */
    char unclear[128];     /* why inventories cannot tell the state of any VM; empty: they can */
    char unknown[64];      /* the request that is refused */
    char needs[HOSTS_MAX + 1][400];
    char offers[HOSTS_MAX + 1][400];
    char storage[HOSTS_MAX + 1][400];
    char paths[HOSTS_MAX + 1][400];
    /* The percent of a CPU that each VM there uses, waits for, and loses to its quota. */
    unsigned load[HOSTS_MAX + 1][3];
    bool measures;
    bool is_old;               /* hosts that start run the release before DEFAULTS_LEVEL */
    int64_t later_ms;          /* all wall clocks are ahead by this much */
    unsigned configured_votes; /* corosync.conf's expected_votes; 0: it has none */
};

/* cluster.c */
extern const char *dir;
extern GHashTable *guests; /* uuid -> struct guest */
/* From now on, clusterctl reaches this node. */
void talk_to(uint32_t node);
void answer(void *self, uint64_t request, int rc, const struct err *err, uint64_t op);
void told(void *self, uint64_t request, const char *text);

/* cluster_host.c */
extern struct host hosts[HOSTS_MAX + 1];
/* alone: its corosync.conf lists no other node. */
bool host_start(struct host *h, uint32_t id, uint32_t name, bool alone);
void rearm(struct host *h);

/* cluster_net.c */
gboolean tell_views(gpointer unused);
int send_message(void *self, const void *data, size_t len);
uint32_t ring_ms(void *self);
void expect(void *self, unsigned votes);

/* cluster_agents.c */
struct guest *guest_of(const char *uuid);
/* The id for a name such as "node2", or 0. */
uint32_t node_of(const char *name);
int begin_agent(void *self, const struct run_spec *spec);

/* cluster_orders.c */
extern struct script script;
/* Carries out the orders on standard input. loop: the GMainLoop to quit at the end. */
gboolean on_input(GIOChannel *channel, GIOCondition cond, gpointer loop);

#endif
