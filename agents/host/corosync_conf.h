/* corosync_conf.h - parses the cluster's name, nodes and token timeout from corosync.conf. */
#ifndef CLUSTERD_AGENTS_HOST_COROSYNC_CONF_H
#define CLUSTERD_AGENTS_HOST_COROSYNC_CONF_H

#include "common/name.h"

#define COROSYNC_DIR   "/etc/corosync"
#define COROSYNC_CONF  COROSYNC_DIR "/corosync.conf"
#define COROSYNC_KEY   COROSYNC_DIR "/authkey"
#define COROSYNC_NODES 64
#define COROSYNC_LINKS 8
#define COROSYNC_MAX   (1 << 20) /* maximum file size in bytes */

struct corosync_node {
    char name[NAME_SIZE];
    unsigned id;
    char address[COROSYNC_LINKS][64]; /* one per link; empty for an unused link */
};

struct corosync_conf {
    char cluster[256];
    char qnetd[256];   /* the quorum device's server; empty if there is none */
    char ignored[256]; /* names of link settings misplaced in totem {}, where corosync ignores them */
    /* The token timeout is `token` ms for two nodes, and grows by `slope` ms with each further node. */
    unsigned token, slope;
    unsigned nodes;
    struct corosync_node node[COROSYNC_NODES];
};

/* Parses the known settings from `text` and ignores everything else. */
void corosync_conf_parse(const char *text, struct corosync_conf *out);
/*
 * True if the configuration does not make this host a cluster node. It then has no nodes, has only
 * loopback addresses (like the distributions' samples), or does not list this host (as after `node
 * remove`).
 */
bool corosync_conf_is_unclustered(const struct corosync_conf *conf);

#endif
