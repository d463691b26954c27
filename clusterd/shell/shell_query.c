/* shell_query.c - read-only access to the shell, for views. */
#include "shell/shell.h"
#include "core/vm/new_disks.h"
#include "shell/shell_impl.h"

#include <stdio.h>

#include "core/timing.h"

bool shell_may_exit(const struct shell *sh)
{
    return sh->departure.may_exit || sh->base.failed;
}

const struct power_off *shell_power_off(const struct shell *sh)
{
    return &sh->power_off;
}

int shell_check_address(const struct shell *sh, const char *address, struct err *err)
{
    const struct address_port *port = &sh->base.p.address;

    return port->check != NULL ? port->check(port->ctx, address, err) : 0;
}

bool shell_outdated(const struct shell *sh)
{
    return sh->base.outdated;
}

const struct state *shell_state(const struct shell *sh)
{
    return sh->replica.st;
}

const char *shell_cluster(const struct shell *sh)
{
    return sh->base.cfg.cluster;
}

const struct journal *shell_journal(const struct shell *sh)
{
    return sh->replica.j;
}

void shell_world(const struct shell *sh, struct world *w)
{
    presence_get_cluster_health(&sh->presence, w);
}

bool shell_quorate(const struct shell *sh, char *why, size_t size)
{
    return status_has_quorum(&sh->status, why, size);
}

bool shell_is_up_to_date(const struct shell *sh)
{
    const struct node *self = state_node(sh->replica.st, sh->base.cfg.self);

    /* After a resynchronization (A14), the same daemon replays older states. */
    if (sh->replica.rebuild || sh->replica.known != NULL) {
        return false;
    }
    return self != NULL && self->session == sh->base.cfg.session;
}

/* Such a command might still give new disks to a VM. So might one that has timed out: it is withdrawn from
 * the queue, but the journal may have it already (D14). */
static bool has_queued_definition(const struct shell *sh)
{
    return proposal_waits(&sh->proposals, EV_CMD_VM_ADD) || proposal_waits(&sh->proposals, EV_CMD_VM_EDIT) ||
           proposal_waits(&sh->proposals, EV_CMD_VM_REPLACE) || proposal_waits(&sh->proposals, EV_WITHDRAWN);
}

bool shell_knows_creator_has_ended(const struct shell *sh, const struct disk_creator *creator)
{
    return shell_is_up_to_date(sh) && !has_queued_definition(sh) &&
           new_disks_creator_has_ended(shell_state(sh), creator, sh->base.cfg.self);
}

const char *shell_alarm(const struct shell *sh)
{
    return sh->digest.why;
}

const struct err *shell_odd_quorum(const struct shell *sh)
{
    /* A reload does not undo all settings that corosync started with, such as wait_for_all. */
    if (sh->base.cfg.odd_quorum.rc != 0) {
        return &sh->base.cfg.odd_quorum;
    }
    return sh->later_odd_quorum.rc != 0 ? &sh->later_odd_quorum : NULL;
}

const struct packet_problems *shell_packet_problems(const struct shell *sh)
{
    return &sh->packets;
}

void shell_set_packet_problems(struct shell *sh, const struct packet_problems *problems)
{
    sh->packets = *problems;
}

void shell_set_later_odd_quorum(struct shell *sh, const struct err *problem)
{
    sh->later_odd_quorum = *problem;
}

void shell_set_address(struct shell *sh, const char *address)
{
    (void)snprintf(sh->base.cfg.address, sizeof sh->base.cfg.address, "%s", address);
}

const char *shell_trail_error(const struct shell *sh)
{
    return trail_history_write_error(&sh->trail);
}

const struct err *shell_refusal(const struct shell *sh, uint32_t node)
{
    return presence_join_refusal(&sh->presence, node);
}

uint32_t shell_slow_ring_ms(const struct shell *sh)
{
    return lease_ring_timeout_if_too_slow(&sh->lease);
}

const char *shell_vms_end(const struct shell *sh)
{
    return self_stop_status_text(&sh->self_stop);
}

bool shell_keeps_vms_running(const struct shell *sh)
{
    return self_stop_keeps_vms(&sh->self_stop);
}

enum obs_state shell_own_vm_state(const struct shell *sh, const struct vm *vm)
{
    return outage_vm_state(&sh->outage, vm->uuid);
}

node_set shell_nodes_present_since_quorum(const struct shell *sh)
{
    return sh->outage.steady;
}

const char *shell_vm_details(const struct shell *sh, const struct vm *vm, bool *is_recent)
{
    return details_find(&sh->details, vm, is_recent);
}

uint32_t shell_ring_ms(const struct shell *sh)
{
    return sh->base.p.msg.ring_ms(sh->base.p.msg.ctx);
}

uint32_t shell_self_stop_ms(const struct shell *sh)
{
    return (uint32_t)(lease_time_at_timeout_percent(&sh->lease, BEGIN_PERCENT) -
                      lease_last_contact_ms(&sh->lease));
}

bool shell_find_bridge(const struct shell *sh, const char *network, char bridge[BRIDGE_NAME_SIZE])
{
    const struct network_port *port = &sh->base.cfg.networks;

    return port->bridge != NULL && port->bridge(port->ctx, network, bridge);
}

struct wiring shell_wiring(const struct shell *sh)
{
    const struct network_port *port = &sh->base.cfg.networks;

    if (port->wiring == NULL) {
        return (struct wiring){.links = ROUTE_SHARED};
    }
    return port->wiring(port->ctx, sh->base.cfg.address, shell_state(sh)->witness.path);
}

bool shell_has_arbiter(const struct shell *sh)
{
    return sh->base.cfg.arbiter;
}

bool shell_is_removed(const struct shell *sh)
{
    return local_state_self_is_removed(&sh->replica);
}

int64_t shell_gone_ms(const struct shell *sh, uint32_t node)
{
    return sh->presence.peer[node].gone_wall_ms;
}

node_set shell_witness_writers(const struct shell *sh)
{
    return sh->presence.writing;
}

double shell_progress(const struct shell *sh, uint64_t op)
{
    return progress_get_fraction(&sh->progress, op);
}

bool shell_progress_bytes(const struct shell *sh, uint64_t op, uint64_t *remaining, uint64_t *total,
                          uint64_t *rate)
{
    struct progress_bytes b = progress_get_bytes(&sh->progress, op);

    *remaining = b.remaining;
    *total = b.total;
    *rate = b.rate;
    return b.total != 0;
}

int64_t shell_progress_time(const struct shell *sh, uint64_t op)
{
    return progress_last_advance_ms(&sh->progress, op);
}

const struct progress_live *shell_progress_live(const struct shell *sh, uint64_t op)
{
    return progress_get_live_migration(&sh->progress, op);
}

bool shell_witness(const struct shell *sh, struct journal_witness_status *status, struct err *err)
{
    journal_witness_status(sh->replica.j, status);
    *err = sh->witness.error;
    if (err->rc == 0 && status->why[0] != '\0') {
        err_set(err, RC_FAILED, "%s", status->why);
    }
    return local_state_last_known(&sh->replica)->witness.index != 0;
}

void shell_tally(const struct shell *sh, struct tally *out)
{
    counts_get_event_totals(&sh->counts, out);
}
