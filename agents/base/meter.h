/*
 * meter.h - separates the time that a migration or save spends on data from the time that it spends on empty
 * memory. Does no I/O.
 *
 * QEMU sends 9 bytes for an empty page. While it scans empty memory, its transfer rate therefore says nothing
 * about the link, and its progress says nothing about the time that the remaining data will take.
 */
#ifndef CLUSTERD_AGENTS_METER_H
#define CLUSTERD_AGENTS_METER_H

#include <stdint.h>

#define METER_PAGE_BYTES       4096
#define METER_EMPTY_PAGE_BYTES 9     /* what QEMU sends for an empty page */
#define METER_JUDGE_MS         10000 /* how long data is copied before its rate is judged */

/* libvirt's statistics at one moment. */
struct meter_sample {
    uint64_t ms;   /* since the job began */
    unsigned pass; /* over the memory; 0 before the first */
    uint64_t sent; /* bytes */
    uint64_t left, total;
    uint64_t empty_pages;
    uint64_t rate; /* bytes per second in the last tenth of a second */
};

/* Initialize it with zeros. */
struct meter {
    struct meter_sample last;
    /* The intervals in which the link limited the speed. link_data counts guest memory before compression. */
    uint64_t link_ms, link_data, link_peak_rate;
    /* The intervals of mostly empty pages. */
    uint64_t scan_ms, scan_sent;
    uint64_t data; /* bytes of non-empty pages that were copied in all intervals */
};

void meter_add_sample(struct meter *m, const struct meter_sample *now);

/* Returns the bytes of non-empty memory that are copied per second, or 0 if that is not known yet. */
uint64_t meter_data_rate(const struct meter *m);

/* Returns how much of the VM's `data_bytes` the first pass has yet to copy. */
uint64_t meter_data_left(const struct meter *m, uint64_t data_bytes);

/* Returns the time that this takes, or 0 if the rate is not known yet. */
uint64_t meter_data_left_ms(const struct meter *m, uint64_t data_bytes);

#endif
