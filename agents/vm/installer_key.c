#include "vm/installer_key.h"

#include <errno.h>
#include <limits.h>
#include <linux/input-event-codes.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "domain/firmware.h"
#include "domain/spec.h"
#include "vm/action.h"

#define INTERVAL_MS   500
#define RESERVE_MS    10000
#define IDLE_MS       10000      /* after the last read, the prompt has expired or the medium does not boot */
#define LOADING_BYTES (16 << 20) /* more than is read before the prompt */

/* libvirt creates the UEFI variables at the first start. */
bool installer_key_is_needed(const struct domain *d)
{
    const struct domain_disk *drive = spec_find_by_serial(d, SPEC_INSTALLER_SERIAL);
    const char *variables = firmware_variables_path(d);

    return drive != NULL && drive->source[0] != '\0' && variables[0] != '\0' &&
           access(variables, F_OK) != 0 && errno == ENOENT;
}

void installer_key_press(virDomainPtr dom, const struct domain *d)
{
    const struct domain_disk *drive = spec_find_by_serial(d, SPEC_INSTALLER_SERIAL);
    const long started = monotonic_ms();
    long idle_at = LONG_MAX;
    long long bytes_read = 0;

    while (monotonic_ms() < idle_at && ocf_left_ms() > RESERVE_MS && !bounded_cancelled()) {
        unsigned key = KEY_SPACE;
        virDomainBlockStatsStruct stats;

        if (virDomainBlockStats(dom, drive->target, &stats, sizeof stats) < 0 ||
            stats.rd_bytes > LOADING_BYTES) {
            return;
        }
        if (stats.rd_bytes > bytes_read) {
            bytes_read = stats.rd_bytes;
            idle_at = monotonic_ms() + MAX(IDLE_MS, monotonic_ms() - started); /* longer on a slow host */
        }
        if (bytes_read > 0 && virDomainSendKey(dom, VIR_KEYCODE_SET_LINUX, 0, &key, 1, 0) < 0) {
            return;
        }
        ocf_sleep_ms(INTERVAL_MS);
    }
}
