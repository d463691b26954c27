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
static bool cache_mode_is_accepted(const struct domain *definition, const struct domain_disk *live_disk)
{
    for (size_t i = 0; i < definition->n_disks; i++) {
        if (definition->disks[i].below == 0 && strcmp(definition->disks[i].target, live_disk->target) == 0) {
            return definition->host_cache && strcmp(definition->disks[i].cache, live_disk->cache) == 0;
        }
    }
    return false;
}

bool domain_needs_restart(const struct domain *definition, const struct domain *live, struct buf *why)
{
    size_t before = why->len;

    for (size_t i = 0; i < live->n_disks; i++) {
        const struct domain_disk *k = &live->disks[i];

        if (!k->writable || k->below > 0 || !*k->source) {
            continue;
        }
        if (k->shareable && !domain_shares(definition, k->source)) {
            append_reason(why, "disk '%.60s' is marked <shareable/>, so QEMU does not lock its image",
                          k->target);
        }
        if (!domain_bypasses_cache(k) && !cache_mode_is_accepted(definition, k)) {
            append_reason(why, "disk '%.60s' uses the host's page cache", k->target);
        }
    }
    if (live->unlocked) {
        append_reason(why, "the VM's QEMU process was started with locking of its disk images turned off");
    }
    return why->len > before;
}
