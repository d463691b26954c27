#include "adapters/net/floating.h"

#include <glib.h>
#include <stdlib.h>
#include <string.h>

#include "adapters/net/neighbors.h"
#include "common/netlink.h"
#include "common/rc.h"

/* For this long after taking the address, this host announces it to the network at every renewal. By then
 * the address has expired on its previous holder, even if the check for duplicates missed that host. */
#define ANNOUNCE_FIRST_S (CLUSTER_ADDRESS_LIFETIME_S + 4)
/* The interval of the later announcements, which reach machines that were disconnected when the address
 * moved. */
#define ANNOUNCE_EVERY_S 30

struct floating {
    const char *host;
    GThread *thread; /* started by the first request */

    GMutex lock; /* protects the members up to `err` */
    GCond changed;
    char wanted[SUBNET_ADDRESS]; /* empty if no address is wanted */
    bool requested, stopping;
    enum address_state state; /* the state of the `wanted` address */
    struct err err;

    /* Only the thread uses these. */
    char held[SUBNET_ADDRESS];
    gint64 taken_s, announced_s;
};

static bool matches_floating_address(const struct host_address *a, const char *address)
{
    return a->floating && strcmp(a->address, address) == 0;
}

/* Removes the held address. If that fails, the address expires at the end of its lifetime. */
static void remove_held_address(struct floating *f)
{
    struct host_address *list = NULL;
    unsigned n = 0;

    if (f->held[0] != '\0') {
        (void)netlink_list_host_addresses(&list, &n);
    }
    for (unsigned i = 0; i < n; i++) {
        if (matches_floating_address(&list[i], f->held)) {
            (void)netlink_remove_floating_address(f->held, list[i].interface);
        }
    }
    free(list);
    f->held[0] = '\0';
}

/* Finds the interface whose subnet contains the floating address, and whether the address is already
 * assigned to it. */
static int find_address_interface(const struct floating *f, const char *address, unsigned *interface,
                                  bool *assigned, struct err *err)
{
    const struct host_address *own = NULL;
    struct host_address *list = NULL;
    unsigned n = 0;
    int error = netlink_list_host_addresses(&list, &n), rc;

    if (error != 0) {
        rc =
            err_set(err, RC_FAILED, "cannot list the addresses of host '%s': %s", f->host, g_strerror(error));
    } else {
        own = cluster_address_find_host_ip_in_subnet(address, f->host, list, n, err);
        rc = own != NULL ? 0 : RC_REFUSED;
    }
    *interface = own != NULL ? own->interface : 0;
    *assigned = false;
    for (unsigned i = 0; i < n; i++) {
        *assigned =
            *assigned || (list[i].interface == *interface && matches_floating_address(&list[i], address));
    }
    free(list);
    return rc;
}

static bool address_is_still_requested(struct floating *f, const char *address)
{
    bool wanted;

    g_mutex_lock(&f->lock);
    wanted = strcmp(f->wanted, address) == 0;
    g_mutex_unlock(&f->lock);
    return wanted;
}

static int assign_address(struct floating *f, const char *address, struct err *err)
{
    gint64 now_s = g_get_monotonic_time() / G_USEC_PER_SEC;
    unsigned interface;
    struct link link;
    bool assigned;
    int error;

    if (find_address_interface(f, address, &interface, &assigned, err) != 0 ||
        neighbors_query_interface(interface, &link, err) != 0) {
        return err->rc;
    }
    if (!assigned) {
        remove_held_address(f); /* the address might still be on another interface */
        if (neighbors_check_address_unused(&link, address, err) != 0) {
            return err->rc;
        }
    }
    if (!address_is_still_requested(f, address)) {
        return err_set(err, RC_FAILED, "the request was cancelled");
    }
    error = netlink_add_floating_address(address, interface, assigned);
    if (error != 0) {
        return err_set(err, RC_FAILED, "cannot add it to interface %s: %s", link.name, g_strerror(error));
    }
    if (f->held[0] == '\0') {
        (void)g_strlcpy(f->held, address, sizeof f->held);
        f->taken_s = now_s;
    }
    /* A failed announcement is repeated at the next renewal. */
    if ((now_s <= f->taken_s + ANNOUNCE_FIRST_S || now_s >= f->announced_s + ANNOUNCE_EVERY_S) &&
        neighbors_announce_address(&link, address, NULL) == 0) {
        f->announced_s = now_s;
    }
    return 0;
}

/* Waits for a request, and copies its address. Returns false if the daemon is stopping. */
static bool wait_for_address_request(struct floating *f, char address[SUBNET_ADDRESS])
{
    bool stopping;

    g_mutex_lock(&f->lock);
    while (!f->requested && !f->stopping) {
        g_cond_wait(&f->changed, &f->lock);
    }
    f->requested = false;
    memcpy(address, f->wanted, SUBNET_ADDRESS);
    stopping = f->stopping;
    g_mutex_unlock(&f->lock);
    return !stopping;
}

static gpointer run_floating_address_thread(gpointer ctx)
{
    struct floating *f = ctx;
    char address[SUBNET_ADDRESS];

    while (wait_for_address_request(f, address)) {
        struct err err = ERR_INIT;

        if (strcmp(f->held, address) != 0) {
            remove_held_address(f);
        }
        if (address[0] != '\0' && assign_address(f, address, &err) != 0) {
            remove_held_address(f);
        }
        g_mutex_lock(&f->lock);
        if (strcmp(f->wanted, address) == 0) {
            f->state = err.rc == 0 ? ADDRESS_HELD : ADDRESS_FAILED;
            f->err = err;
        }
        g_mutex_unlock(&f->lock);
    }
    remove_held_address(f);
    return NULL;
}

static enum address_state request_or_renew_floating_address(void *ctx, const char *address, struct err *err)
{
    struct floating *f = ctx;
    enum address_state state;

    if (f->thread == NULL) {
        f->thread = g_thread_try_new("address", run_floating_address_thread, f, NULL);
    }
    if (f->thread == NULL) {
        (void)err_set(err, RC_FAILED, "clusterd cannot start a thread");
        return ADDRESS_FAILED;
    }
    g_mutex_lock(&f->lock);
    if (strcmp(f->wanted, address) != 0) {
        (void)g_strlcpy(f->wanted, address, sizeof f->wanted);
        f->state = ADDRESS_PENDING;
    }
    f->requested = true;
    state = f->state;
    *err = f->err;
    g_cond_signal(&f->changed);
    g_mutex_unlock(&f->lock);
    return state;
}

static void release_address(void *ctx)
{
    struct err ignored;

    (void)request_or_renew_floating_address(ctx, "", &ignored);
}

static int check_address_is_assignable(void *ctx, const char *address, struct err *err)
{
    unsigned interface;
    bool assigned;

    return find_address_interface(ctx, address, &interface, &assigned, err);
}

struct floating *floating_new(const char *host)
{
    struct floating *f = g_new0(struct floating, 1);

    f->host = host;
    g_mutex_init(&f->lock);
    g_cond_init(&f->changed);
    return f;
}

void floating_init_address_port(struct floating *f, struct address_port *out)
{
    *out = (struct address_port){.ctx = f,
                                 .hold = request_or_renew_floating_address,
                                 .release = release_address,
                                 .check = check_address_is_assignable};
}

void floating_free(struct floating *f)
{
    if (f == NULL) {
        return;
    }
    if (f->thread != NULL) {
        g_mutex_lock(&f->lock);
        f->wanted[0] = '\0';
        f->stopping = true;
        g_cond_signal(&f->changed);
        g_mutex_unlock(&f->lock);
        (void)g_thread_join(f->thread);
    }
    g_cond_clear(&f->changed);
    g_mutex_clear(&f->lock);
    g_free(f);
}
