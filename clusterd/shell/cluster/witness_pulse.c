#include "shell/cluster/witness_pulse.h"

#define RENEW_MS   250
#define UPLINKS_MS 2000
#define RECENT_MS  1000

static bool keeps_vms(const struct witness_pulse *wp)
{
    return local_state_last_known(wp->local)->opt.no_quorum == NO_QUORUM_KEEP;
}

/* K5: a note can be from the node's previous daemon. Its heartbeat must not displace those of the daemon that
 * corosync is delivering, or that one would never be answered. `pulse` is positioned at the session. */
static bool is_from_other_daemon(const struct witness_pulse *wp, uint32_t node, struct rd pulse)
{
    const struct beat *last = &wp->pulse->heard[node];

    return last->sent_ms != 0 && rd_u64(&pulse) != last->session &&
           wp->base->now < wp->presence->peer[node].heard_ms + RECENT_MS;
}

static void read_note(struct witness_pulse *wp, uint32_t node, const struct journal_witness_note *note)
{
    node_set bit = NODE_BIT(node);
    unsigned flags = note->len > 0 ? note->data[0] : 0;
    struct rd r;

    wp->presence->degraded = (wp->presence->degraded & ~bit) | ((flags & NOTE_DEGRADED) != 0 ? bit : 0);
    wp->presence->stopping = (wp->presence->stopping & ~bit) | ((flags & NOTE_STOPPING) != 0 ? bit : 0);
    wp->presence->rebooted = (wp->presence->rebooted & ~bit) | ((flags & NOTE_REBOOTED) != 0 ? bit : 0);
    wp->survivor->fit_nodes = (wp->survivor->fit_nodes & ~bit) | ((flags & NOTE_FIT) != 0 ? bit : 0);
    rd_init(&r, note->data, note->len);
    (void)rd_u8(&r);
    if (keeps_vms(wp) && rd_u8(&r) == SHELL_PULSE && rd_u8(&r) == SHELL_MESSAGE_FORMAT &&
        !is_from_other_daemon(wp, node, r)) {
        (void)pulse_on_message(wp->pulse, node, &r);
    }
}

/* Includes this node's own note, because a dead corosync does not return its messages to it. */
static void read_new_notes(struct witness_pulse *wp)
{
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        uint64_t beat = 0;
        const struct journal_witness_note *note = journal_witness_read_note(wp->local->j, node, &beat);

        if (note != NULL && beat != wp->read_beat[node]) {
            wp->read_beat[node] = beat;
            read_note(wp, node, note);
        }
    }
}

/* K9: a quick reboot leaves only a short gap in the heartbeats, like a restart of the daemon. */
static bool has_not_joined_since_boot(const struct witness_pulse *wp)
{
    return wp->local->applied >= wp->local->replayed && local_state_own_node_of_this_boot(wp->local) == NULL;
}

static uint8_t own_note_flags(struct witness_pulse *wp)
{
    if (journal_is_open(wp->local->j)) {
        wp->uplink_lost = false;
    } else if (wp->base->now >= wp->uplinks_ms) {
        wp->uplinks_ms = wp->base->now + UPLINKS_MS;
        wp->uplink_lost = uplinks_local_vm_has_lost_one(wp->base, wp->local->st);
    }
    return (
        uint8_t)((wp->uplink_lost || volumes_have_failed_without_quorum(wp->volumes) ? NOTE_DEGRADED : 0) |
                 (self_stop_is_stopping_vms(wp->self_stop) ? NOTE_STOPPING : 0) |
                 (has_not_joined_since_boot(wp) ? NOTE_REBOOTED : 0));
}

static void renew_own_note(struct witness_pulse *wp)
{
    struct buf b = BUF_INIT;
    uint8_t fit = wp->survivor->split.fit ? NOTE_FIT : 0;

    if (!keeps_vms(wp)) {
        journal_witness_write_note(wp->local->j, &fit, fit != 0 ? sizeof fit : 0);
        return;
    }
    buf_u8(&b, own_note_flags(wp) | fit);
    /* K6: a journal that was restored from a backup has forgotten which nodes it declared lost. The other
     * nodes notice that only when this node joins. */
    pulse_write_message(wp->pulse, &b, local_state_own_node_of_this_boot(wp->local) != NULL);
    journal_witness_write_note(wp->local->j, b.data, b.failed ? 0 : b.len);
    buf_fini(&b);
}

void witness_pulse_exchange_notes(struct witness_pulse *wp)
{
    if (local_state_last_known(wp->local)->witness.index == 0) {
        journal_witness_write_note(wp->local->j, NULL, 0);
        return;
    }
    read_new_notes(wp);
    if (wp->base->now >= wp->write_ms) {
        wp->write_ms = wp->base->now + RENEW_MS;
        renew_own_note(wp);
    }
}
