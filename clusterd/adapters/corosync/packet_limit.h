/*
 * packet_limit.h - decides how large corosync's packets may be, and describes what is wrong. It does no I/O.
 *
 * A link that drops only large packets keeps its host in corosync's ring, where the first large message is
 * retransmitted endlessly and blocks all nodes. knet's own MTU discovery takes minutes on such a link.
 * Sources: corosync.conf(5); threads_pmtud.c in knet 1.25.
 */
#ifndef CLUSTERD_ADAPTERS_PACKET_LIMIT_H
#define CLUSTERD_ADAPTERS_PACKET_LIMIT_H

#include "common/buf.h"
#include "common/packet_path.h"
#include "core/state.h"
#include "ports/packets.h"

/* With this line in corosync.conf, a large netmtu is not reported. */
#define PACKET_LIMIT_WAIVER "# clusterd: large packets accepted"

/* The path from this host to one address of another node. */
struct packet_link {
    char node[NAME_SIZE], address[ADDRESS_SIZE];
    char network[NAME_SIZE]; /* empty for a link of corosync */
    struct packet_path path;
    bool answers_pings; /* it has done so at some time */
    bool connected;     /* according to knet */
    unsigned knet_data; /* the payload that knet puts into one packet */
};

struct packet_facts {
    bool knet;
    unsigned knet_mtu; /* in the running corosync; 0: knet discovers it */
    unsigned netmtu;
    bool waived;
    unsigned stalled_s; /* for how long this node has retransmitted messages in every second */
    const struct packet_link *link;
    unsigned links;
};

bool packet_limit_is_set(const struct packet_facts *f);
/* Returns the knet_mtu that the running corosync should have. It is never higher than a configured one. */
unsigned packet_limit_choose(const struct packet_facts *f);
/* Returns the size of the packets that the running corosync sends, or 0 if it is unknown. */
unsigned packet_limit_in_effect(const struct packet_facts *f);
void packet_limit_find_problems(const struct packet_facts *f, struct packet_problems *out);

struct packet_setting {
    unsigned size;
    unsigned kept_max; /* a value up to this stays */
};

/* A conf_file_edit_fn that sets knet_mtu. Takes a struct packet_setting. */
int packet_limit_edit_conf(const char *text, const void *setting, struct buf *out, struct err *err);

#endif
