/* cluster_net.c - the network and the membership of the test cluster. */
#include "tests/cli/cluster.h"

struct message {
    uint32_t from;
    GBytes *data;
};

static unsigned expected = HOSTS; /* votes, by corosync's word */

static bool reaches(const struct host *a, const struct host *b)
{
    return a->sh != NULL && b->sh != NULL && !a->off && !b->off && a->cut == b->cut && (!a->cut || a == b);
}

static gboolean deliver(gpointer data)
{
    struct message *m = data;
    gsize len;
    const void *bytes = g_bytes_get_data(m->data, &len);

    for (int i = 1; i <= HOSTS_MAX; i++) {
        if (reaches(&hosts[m->from], &hosts[i])) {
            shell_message(hosts[i].sh, m->from, bytes, len);
            rearm(&hosts[i]);
        }
    }
    g_bytes_unref(m->data);
    g_free(m);
    return G_SOURCE_REMOVE;
}

int send_message(void *self, const void *data, size_t len)
{
    struct host *h = self;
    struct message *m = g_new0(struct message, 1);

    m->from = h->id;
    m->data = g_bytes_new(data, len);
    (void)g_idle_add_full(G_PRIORITY_DEFAULT, deliver, m, NULL);
    return 0;
}

uint32_t ring_ms(void *self)
{
    (void)self;
    return 1;
}

gboolean tell_views(gpointer unused)
{
    static uint64_t view;

    (void)unused;
    view++;
    for (int i = 1; i <= HOSTS_MAX; i++) {
        node_set set = 0;
        unsigned n = 0;

        for (int k = 1; k <= HOSTS_MAX; k++) {
            if (reaches(&hosts[i], &hosts[k])) {
                set |= NODE_BIT(k);
                n++;
            }
        }
        if (hosts[i].sh != NULL && !hosts[i].off) {
            shell_view(hosts[i].sh, set, set, n > expected / 2, view);
            rearm(&hosts[i]);
        }
    }
    return G_SOURCE_REMOVE;
}

void expect(void *self, unsigned votes)
{
    (void)self;
    expected = votes;
    (void)g_idle_add(tell_views, NULL);
}
