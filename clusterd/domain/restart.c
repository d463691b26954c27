#include "domain/restart.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "domain/xml_read.h"

static void append_reason(struct buf *why, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void append_reason(struct buf *why, const char *fmt, ...)
{
    char text[512];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    xml_printable(text);
    buf_raw(why, "; ", why->len > 0 ? 2 : 0);
    buf_raw(why, text, strlen(text));
}

/* Returns true if the owner has accepted the cache mode that the running disk has. */
static bool cache_mode_is_accepted(const struct domain *d, const struct domain_disk *now)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].below == 0 && strcmp(d->disks[i].target, now->target) == 0) {
            return d->host_cache && strcmp(d->disks[i].cache, now->cache) == 0;
        }
    }
    return false;
}

bool domain_needs_restart(const struct domain *d, const struct domain *now, struct buf *why)
{
    size_t before = why->len;

    for (size_t i = 0; i < now->n_disks; i++) {
        const struct domain_disk *k = &now->disks[i];

        if (!k->writable || k->below > 0 || !*k->source) {
            continue;
        }
        if (k->shareable && !domain_shares(d, k->source)) {
            append_reason(why, "disk '%.60s' is marked <shareable/>, so QEMU does not lock its image",
                          k->target);
        }
        if (!domain_bypasses_cache(k) && !cache_mode_is_accepted(d, k)) {
            append_reason(why, "disk '%.60s' uses the host's page cache", k->target);
        }
    }
    if (now->unlocked) {
        append_reason(why, "the VM's QEMU process was started with locking of its disk images turned off");
    }
    return why->len > before;
}
