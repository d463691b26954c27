/*
 * userspace.c - asks systemd for the number of soft reboots. It is separate from host.c, so that only the
 * few programs that need this number have to link libsystemd.
 */
#include "adapters/host.h"

#include <systemd/sd-bus.h>

uint64_t host_userspace(void)
{
    sd_bus *bus = NULL;
    uint32_t reboots = 0;
    bool told = sd_bus_open_system(&bus) >= 0 && sd_bus_set_method_call_timeout(bus, 1000000) >= 0 &&
                sd_bus_get_property_trivial(bus, "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
                                            "org.freedesktop.systemd1.Manager", "SoftRebootsCount", NULL, 'u',
                                            &reboots) >= 0;

    sd_bus_flush_close_unref(bus);
    return told ? (uint64_t)reboots + 1 : 0;
}
