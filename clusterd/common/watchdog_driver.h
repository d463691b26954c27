/* watchdog_driver.h - quirks of Linux watchdog drivers, keyed by the driver's identity string. */
#ifndef CLUSTERD_COMMON_WATCHDOG_DRIVER_H
#define CLUSTERD_COMMON_WATCHDOG_DRIVER_H

#include <string.h>

/* ipmi_watchdog supports magic close without declaring it. It is not a member of /sys/class/watchdog, and
 * its only device is /dev/watchdog. Its settings are the parameters of its module. */
#define WATCHDOG_IPMI            "IPMI"
#define WATCHDOG_IPMI_PARAMETERS "/sys/module/ipmi_watchdog/parameters/"

/* W2: how many timeouts can pass before the reset. Some boards with iTCO_wdt reset on the second expiry. */
static inline unsigned watchdog_expiries_until_reset(const char *identity)
{
    return strcmp(identity, "iTCO_wdt") == 0 ? 2 : 1;
}

#endif
