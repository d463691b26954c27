/* judge_ports.c - checks that each host accepts connections on the ports that the cluster uses. */
#include "listing.h"
#include "output/output.h"
#include "net_paths.h"

#include <string.h>

static const struct opening {
    const char *port, *what;
    bool is_vital; /* VMs cannot run or migrate without it */
} openings[] = {
    {"corosync", "UDP 5405 (corosync)", true},
    {"console", "TCP 5413 (VM consoles)", false},
    {"libvirt", "TCP 16514 (libvirt)", true},
    {"migration", "TCP 49152 to 49215 (live migration)", true},
};

/* How to open the ports in each firewall, and whether `cluster setup` and `cluster join` do that
 * automatically. */
static const struct firewall {
    const char *name, *remedy;
    bool by_setup;
} firewalls[] = {
    {"ufw",
     "for each other host, run: ufw allow proto udp from ADDRESS to any port 5405:5412; ufw allow proto tcp "
     "from ADDRESS to any port 5413,16514,49152:49215",
     true},
    {"firewalld",
     "for the zone of each cluster network (firewall-cmd --get-active-zones), run: firewall-cmd --permanent "
     "--zone=ZONE --add-port=5405-5412/udp --add-port=5413/tcp --add-port=16514/tcp "
     "--add-port=49152-49215/tcp; firewall-cmd "
     "--reload",
     true},
    {"nftables",
     "add to the input chain in /etc/nftables.conf, before any drop rule: udp dport 5405-5412 accept; tcp "
     "dport { 5413, 16514, 49152-49215 } accept",
     false},
    {"iptables",
     "run these commands, then save the rules so that they survive a reboot: iptables -I INPUT -p udp "
     "--dport 5405:5412 -j ACCEPT; iptables -I INPUT -p tcp -m multiport --dports 5413,16514,49152:49215 -j "
     "ACCEPT",
     false},
    {NULL, "check for a firewall between the hosts, or another program that uses these ports", false},
};

static const struct firewall *firewall_of(const struct inspected *host)
{
    struct json_object *list = out_get(judge_get_host_topic_facts(host, "network"), "firewalls");
    const char *name = out_length(list) > 0 ? text_at(list, 0) : "";
    const struct firewall *f = firewalls;

    while (f->name != NULL && strcmp(name, f->name) != 0) {
        f++;
    }
    return f;
}

/* Reports the ports on this host that other hosts cannot reach. Returns true if there are any. */
static bool report_unreachable_host_ports(const struct inspection *in, const struct net_paths *w,
                                          const struct inspected *host, struct findings *f)
{
    struct listing ports = LISTING_INIT, hosts = LISTING_INIT;
    const struct firewall *wall = firewall_of(host);
    bool later = wall->by_setup && !out_bool(judge_get_host_topic_facts(host, "network"), "corosync");
    bool is_vital = false;

    for (size_t p = 0; host->probed != NULL && p < sizeof openings / sizeof *openings; p++) {
        for (unsigned i = 0; i < in->hosts; i++) {
            /* Skip a connecting host that did not report its addresses, because the other hosts then did
             * not listen for its test connections. */
            if (judge_get_host_topic_facts(&in->host[i], "network") != NULL &&
                !net_paths_port_is_open(w, &in->host[i], host, openings[p].port)) {
                listing_add(&ports, "%s", openings[p].what);
                listing_add(&hosts, "%s", in->host[i].host);
                is_vital = is_vital || openings[p].is_vital;
            }
        }
    }
    if (ports.n > 0) {
        findings_add(f, later || !is_vital ? WARNING : FAILED, host->host, "ports",
                     later ? "no action is needed: these ports are opened automatically when the host is set "
                             "up or joins a cluster"
                           : wall->remedy,
                     "%s cannot connect to these ports: %s%s%s", listing_text(&hosts), listing_text(&ports),
                     wall->name != NULL ? "; the host's firewall is " : "",
                     wall->name != NULL ? wall->name : "");
    }
    return ports.n > 0;
}

void judge_port_reachability(const struct inspection *in, const struct net_paths *w, struct findings *f)
{
    unsigned closed = 0, unknown = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        closed += report_unreachable_host_ports(in, w, &in->host[i], f);
        unknown += judge_get_host_topic_facts(&in->host[i], "network") == NULL;
    }
    if (closed == 0 && unknown == 0 && w->n > 0) {
        findings_add(
            f, PASSED, NULL, "ports", NULL,
            "the ports for corosync, consoles, libvirt and live migration are open between all hosts");
    }
}
