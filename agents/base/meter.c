#include "base/meter.h"

#include <sys/param.h>

#include "common/units.h"

/* An interval measures the link if it has at most this many bytes of empty pages for each byte of data. A
 * busy host scans empty pages at about 500 MiB/s, so such an interval is never slow because of them. */
#define EMPTY_PER_DATA_MAX 3

/* Returns the guest memory that the first pass has covered between two samples. */
static uint64_t first_pass_progress(const struct meter_sample *before, const struct meter_sample *now)
{
    uint64_t left_before = before->pass == 0 ? now->total : before->left;

    if (before->pass > 1) {
        return 0;
    }
    return now->pass > 1 ? left_before : excess(left_before, now->left);
}

static void add_interval(struct meter *m, const struct meter_sample *before, const struct meter_sample *now)
{
    uint64_t ms = excess(now->ms, before->ms);
    uint64_t sent = excess(now->sent, before->sent);
    uint64_t empty_pages = excess(now->empty_pages, before->empty_pages);
    uint64_t empty = empty_pages * METER_PAGE_BYTES;
    uint64_t sent_data = excess(sent, empty_pages * METER_EMPTY_PAGE_BYTES);
    uint64_t data = MAX(sent_data, excess(first_pass_progress(before, now), empty));

    m->data += data;
    if (empty > EMPTY_PER_DATA_MAX * sent_data) {
        m->scan_ms += ms;
        m->scan_sent += sent;
        return;
    }
    m->link_ms += ms;
    m->link_data += data;
    m->link_peak_rate = MAX(m->link_peak_rate, now->rate);
}

void meter_add_sample(struct meter *m, const struct meter_sample *now)
{
    if (now->pass > 0) {
        add_interval(m, &m->last, now);
    }
    m->last = *now;
}

uint64_t meter_data_rate(const struct meter *m)
{
    return m->link_ms > 0 ? m->link_data * 1000 / m->link_ms : 0;
}

uint64_t meter_data_left(const struct meter *m, uint64_t data_bytes)
{
    return MIN(excess(data_bytes, m->data), m->last.left);
}

uint64_t meter_data_left_ms(const struct meter *m, uint64_t data_bytes)
{
    uint64_t rate = meter_data_rate(m);

    return rate > 0 ? meter_data_left(m, data_bytes) * 1000 / rate : 0;
}
