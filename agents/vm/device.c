#include "vm/device.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"

static bool has_address(const char *address)
{
    struct ifaddrs *all = NULL;
    bool found = false;

    if (getifaddrs(&all) < 0) {
        return true; /* QEMU tells */
    }
    for (const struct ifaddrs *a = all; a != NULL && !found; a = a->ifa_next) {
        int family = a->ifa_addr != NULL ? a->ifa_addr->sa_family : 0;
        char text[INET6_ADDRSTRLEN] = "";

        if (family == AF_INET) {
            (void)inet_ntop(family, &((struct sockaddr_in *)(void *)a->ifa_addr)->sin_addr, text,
                            sizeof text);
        } else if (family == AF_INET6) {
            (void)inet_ntop(family, &((struct sockaddr_in6 *)(void *)a->ifa_addr)->sin6_addr, text,
                            sizeof text);
        }
        found = strcmp(text, address) == 0;
    }
    freeifaddrs(all);
    return found;
}

/* A file of a device in sysfs begins with these four digits. */
static bool says(const char *device, const char *file, const char *digits)
{
    char path[PATH_MAX];
    struct buf b = BUF_INIT;
    bool same;

    (void)snprintf(path, sizeof path, "/sys/bus/usb/devices/%.200s/%s", device, file);
    same = files_read(path, 4096, &b, NULL) == RC_OK && b.len >= 4 && memcmp(b.data, digits, 4) == 0;
    buf_fini(&b);
    return same;
}

/* id: "1050:0407", vendor and product. */
static bool has_usb(const char *id)
{
    DIR *d = opendir("/sys/bus/usb/devices");
    struct dirent *de;
    bool found = false;

    while (d != NULL && !found && (de = readdir(d)) != NULL) {
        found =
            de->d_name[0] != '.' && says(de->d_name, "idVendor", id) && says(de->d_name, "idProduct", id + 5);
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    return found;
}

static const char *pci_missing(const char *name)
{
    char path[PATH_MAX], real[PATH_MAX];

    (void)snprintf(path, sizeof path, "/sys/bus/pci/devices/%.64s", name);
    if (access(path, F_OK) < 0) {
        return "is not there";
    }
    (void)snprintf(path, sizeof path, "/sys/bus/pci/devices/%.64s/driver", name);
    return realpath(path, real) != NULL && strcmp(strrchr(real, '/'), "/vfio-pci") == 0
               ? NULL
               : "is not given to vfio-pci (driverctl set-override)";
}

static bool has_path(const struct domain_need *need)
{
    const char *slash = strrchr(need->name, '/');
    char path[PATH_MAX];

    if (need->kind == NEED_MDEV) {
        (void)snprintf(path, sizeof path, "/sys/bus/mdev/devices/%.64s", need->name);
    } else if (need->kind == NEED_PARENT) {
        (void)snprintf(path, sizeof path, "%.*s", slash != NULL ? (int)(slash - need->name) + 1 : 0,
                       need->name);
    } else {
        (void)snprintf(path, sizeof path, "%s", need->name);
    }
    return access(path, F_OK) == 0;
}

const char *device_missing(const struct domain_need *need)
{
    if (need->kind == NEED_PCI) {
        return pci_missing(need->name);
    }
    if (need->kind == NEED_USB) {
        return has_usb(need->name) ? NULL : "is not plugged in";
    }
    if (need->kind == NEED_ADDRESS) {
        return has_address(need->name) ? NULL : "is another host's";
    }
    if (need->kind == NEED_NETDEV) {
        return if_nametoindex(need->name) != 0 ? NULL : "is not there";
    }
    if (need->kind == NEED_OTHER || need->kind == NEED_NETWORK || has_path(need)) {
        return NULL; /* libvirt's networks: virtual_networks.h */
    }
    return need->kind == NEED_PARENT ? "has no folder" : "is not there";
}
