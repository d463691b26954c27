#include "shell/host/bridges.h"

#include <stdlib.h>
#include <string.h>

#define CHECK_INTERVAL_MS 10000 /* also the initial delay, as libvirt may still be starting its networks */

/* A VM's network interface. */
struct vm_nic {
    const char *name; /* "bridge:br0", "network:default" */
    const struct vm *vm;
};

void bridges_schedule_first_check(struct bridges *b, uint64_t now)
{
    b->look_ms = now + CHECK_INTERVAL_MS;
}

void bridges_fini(struct bridges *b)
{
    free(b->missing);
}

static int compare_nic_networks(const void *a, const void *b)
{
    return strcmp(((const struct vm_nic *)a)->name, ((const struct vm_nic *)b)->name);
}

/* Lists the interfaces of all VMs, sorted by network name. The caller frees the list. Returns NULL if
 * there are none or memory runs out. */
static struct vm_nic *list_vm_nics(const struct state *st, unsigned *n)
{
    struct vm_nic *all;
    unsigned cards = 0;

    *n = 0;
    for (unsigned i = 0; i < st->vms; i++) {
        cards += st->vm[i]->networks;
    }
    all = cards > 0 ? malloc(cards * sizeof *all) : NULL;
    for (unsigned i = 0; all != NULL && i < st->vms; i++) {
        for (unsigned k = 0; k < st->vm[i]->networks; k++) {
            all[(*n)++] = (struct vm_nic){st->vm[i]->network[k], st->vm[i]};
        }
    }
    if (*n > 0) {
        qsort(all, *n, sizeof *all, compare_nic_networks);
    }
    return all;
}

/* Returns true if the network was missing at the previous check. The sorted b->missing is searched from index
 * *search_index, which is advanced, so names must be queried in ascending order. */
static bool network_was_missing(const struct bridges *b, unsigned *search_index, const char *name)
{
    while (*search_index < b->missings && strcmp(b->missing[*search_index], name) < 0) {
        (*search_index)++;
    }
    return *search_index < b->missings && strcmp(b->missing[*search_index], name) == 0;
}

/* Appends the name to b->missing. Returns false if memory runs out; the next check then tries again. */
static bool record_missing_network(struct bridges *b, const char *name)
{
    char(*more)[NAME_SIZE] = realloc(b->missing, (b->missings + 1) * sizeof *more);

    if (more != NULL) {
        memcpy(more[b->missings++], name, strlen(name) + 1);
        b->missing = more;
    }
    return more != NULL;
}

void bridges_detect_changes(struct bridges *b, const struct base *base, const struct state *st,
                            void (*on_vm_network_change)(void *arg, const struct vm *vm), void *arg)
{
    const struct network_port *port = &base->cfg.networks;
    struct bridges now = {.look_ms = base->now + CHECK_INTERVAL_MS};
    unsigned cards = 0, at = 0, end;
    struct vm_nic *card;

    if (port->has == NULL || base->now < b->look_ms) {
        return;
    }
    card = list_vm_nics(st, &cards);
    for (unsigned i = 0; i < cards; i = end) {
        bool was = network_was_missing(b, &at, card[i].name);
        bool missing = !port->has(port->ctx, card[i].name) && record_missing_network(&now, card[i].name);

        for (end = i; end < cards && strcmp(card[end].name, card[i].name) == 0; end++) {
            if (missing != was) {
                on_vm_network_change(arg, card[end].vm);
            }
        }
    }
    free(card);
    bridges_fini(b);
    *b = now;
}

void bridges_for_each_vm_network(const struct state *st, void (*cb)(void *arg, const char *name), void *arg)
{
    unsigned cards;
    struct vm_nic *card = list_vm_nics(st, &cards);

    for (unsigned i = 0; i < cards; i++) {
        if (i == 0 || strcmp(card[i].name, card[i - 1].name) != 0) {
            cb(arg, card[i].name);
        }
    }
    free(card);
}

uint64_t bridges_next_wakeup_ms(const struct bridges *b, const struct base *base)
{
    return base->cfg.networks.has != NULL ? b->look_ms : NEVER;
}
