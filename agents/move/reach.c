/* reach.c - the other nodes' libvirt: TLS to an IP address, so that no name has to resolve, or SSH. */
#include "move/reach.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/ocf.h"
#include "pki/pki.h"
#include "vm/vm.h"

#define WAYS_MAX 8
/* A host that boots, or swaps, may need seconds to answer; the VM's lock is held for as long. */
#define WAY_MS 15000L

/* Adds the ways by TLS. */
static unsigned list_tls(const char *addresses, struct way *ways, unsigned max)
{
    unsigned n = 0;

    for (const char *at = addresses; *at != '\0' && n < max; at += strspn(at, ",")) {
        unsigned char bytes[sizeof(struct in6_addr)];
        char one[INET6_ADDRSTRLEN] = "";
        size_t len = strcspn(at, ",");
        bool v6;

        (void)snprintf(one, sizeof one, "%.*s", (int)len, at);
        at += len;
        v6 = inet_pton(AF_INET6, one, bytes) == 1;
        if (v6 ||
            inet_pton(AF_INET, one, bytes) == 1) { /* corosync takes names, too; certificates have none */
            struct way *w = &ways[n++];

            (void)snprintf(w->uri, sizeof w->uri, v6 ? "qemu+tls://[%s]/system" : "qemu+tls://%s/system",
                           one);
            (void)snprintf(w->data_uri, sizeof w->data_uri, v6 ? "tcp://[%s]" : "tcp://%s", one);
            w->tls = true;
        }
    }
    return n;
}

/* libvirt tells its log alone what is wrong with a certificate; the other end just hangs up. */
static const char *plain(const char *why)
{
    return strstr(why, "verify peer's certificate") != NULL || strstr(why, "TLS confirmation") != NULL
               ? "the certificate of one of the two hosts has expired, was revoked or is another cluster's: "
                 "clusterctl validate says which"
               : why;
}

/* All that may be tried, the best first. 0: there is none, and err says why. */
static unsigned list(enum channel channel, const char *addresses, const char *uri, struct way ways[WAYS_MAX],
                     struct err *err)
{
    bool tls, other;
    unsigned n = 0;

    if (channel_ways(channel, access(PKI_DIR "/host.pem", F_OK) == 0, *addresses != '\0', uri, &tls, &other,
                     err) != RC_OK) {
        return 0;
    }
    n = tls ? list_tls(addresses, ways, WAYS_MAX - 1) : 0;
    if (other) {
        ways[n] = (struct way){.data_uri = "", .tls = false};
        (void)snprintf(ways[n++].uri, sizeof ways->uri, "%s", uri);
    } else if (n == 0) {
        (void)err_set(err, RC_REFUSED,
                      "migration_transport=tls, and corosync.conf has no IP address of that host: '%.200s'",
                      addresses);
        err_hint(err, "certificates need one: write ring0_addr there as an IP address, on all hosts");
    }
    return n;
}

int reach(enum channel channel, const char *addresses, const char *uri, long ms, struct way *way,
          enum virt_state *state, struct err *err)
{
    struct way ways[WAYS_MAX];
    unsigned n = list(channel, addresses, uri, ways, err);
    long until = ocf_now_ms() + ms;
    char why[sizeof err->msg] = "";
    size_t len = 0;

    if (n == 0) {
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < n; i++) {
        long share = (until - ocf_now_ms()) / (long)(n - i);
        struct err e = ERR_INIT;

        *way = ways[i];
        if (vm_ask(way->uri, share < WAY_MS ? share : WAY_MS, state, &e) == RC_OK) {
            channel_set(channel, way);
            return RC_OK;
        }
        len += (size_t)snprintf(why + len, sizeof why - len, "%s'%s' (%s)", i > 0 ? ", nor at " : "",
                                way->uri, plain(e.msg));
        len = len < sizeof why ? len : sizeof why - 1;
    }
    if (channel == CHANNEL_TLS) {
        (void)err_set(err, RC_UNREACHABLE, "migration_transport=tls, and libvirt cannot be reached at %.440s",
                      why);
        err_hint(err, "clusterctl validate says which host lacks a good certificate; or: " CHANNEL_ANY);
    } else {
        (void)err_set(err, RC_UNREACHABLE, "libvirt cannot be reached at %.480s", why);
        err_hint(err, "try: virsh -c %s list", ways[0].uri);
    }
    return RC_UNREACHABLE;
}

int run_reach(void)
{
    struct err e = ERR_INIT;
    enum virt_state state;
    struct way way;

    (void)snprintf(vm.uuid, sizeof vm.uuid, "00000000-0000-0000-0000-000000000000"); /* no VM has it */
    if (reach(CHANNEL_AUTO, ocf_get("node_addresses"), ocf_get("hypervisor"), ocf_left_ms(), &way, &state,
              &e) != RC_OK) {
        return ocf_fail_err(OCF_ERR_GENERIC, &e);
    }
    ocf_say("%s", way.uri);
    return OCF_SUCCESS;
}
