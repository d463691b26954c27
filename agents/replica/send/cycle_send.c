/* cycle_send.c - sends a cycle's spooled deltas, and waits out network outages. */
#include "replica/send/cycle_impl.h"

#include <unistd.h>

#include "common/rc.h"

#define PATIENT_S 300
#define AGAIN_S   5

void cycle_signal_alive(const struct cycle *c)
{
    if (c->to->alive != NULL) {
        c->to->alive();
    }
}

bool cycle_wait_if_link_down(const struct cycle *c, int rc, int *seconds_waited)
{
    if (!wire_is_down(rc) || *seconds_waited >= PATIENT_S || send_check_not_stopped(c->to, NULL) != RC_OK) {
        return false;
    }
    cycle_signal_alive(c);
    (void)sleep(AGAIN_S);
    *seconds_waited += AGAIN_S;
    return true;
}

static int send_delta_with_retry(struct cycle *c, int fd, bool wait_out_outage, struct err *e)
{
    int rc, waited = 0;

    do {
        rc = c->to->target->store_delta(c->to, fd, &c->head, NULL, NULL, e);
    } while (wait_out_outage && cycle_wait_if_link_down(c, rc, &waited));
    return rc;
}

static void record_delta_sent(struct cycle *c)
{
    if (c->head.point < c->there.newest) {
        return; /* a stale delta from this host's spool: another host has sent newer points since */
    }
    if (c->head.last) {
        c->there.newest = c->base = c->head.point;
        c->there.coming = 0;
        c->figures.point_ms = c->news->point_ms = c->head.time_ms;
        c->figures.disk_bytes = (int64_t)marks_total_disk_size(&c->vm->disks);
    } else {
        c->there.coming = c->base = c->head.point;
    }
    c->there.there = true;
}

int cycle_send_spooled_files(struct cycle *c, bool wait_out_outage, struct err *e)
{
    int fd, rc;

    while ((rc = spool_open_oldest_delta(&c->spool, &c->head, &fd, e)) == RC_OK) {
        off_t size = lseek(fd, 0, SEEK_END);

        rc = send_delta_with_retry(c, fd, wait_out_outage, e);
        (void)close(fd);
        if (rc != RC_OK) {
            return rc;
        }
        c->bytes += size > 0 ? (uint64_t)size : 0;
        spool_remove_sent_delta(&c->spool, &c->head);
        record_delta_sent(c);
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}
