/* guest_info.h - reads a guest agent's answers about its guest. They are untrusted. */
#ifndef CLUSTERD_AGENTS_GUEST_INFO_H
#define CLUSTERD_AGENTS_GUEST_INFO_H

#include <netinet/in.h>
#include <stddef.h>

#define GUEST_ADDRESSES_MAX 8
#define GUEST_OS_SIZE       81

struct guest_addresses {
    char text[GUEST_ADDRESSES_MAX][INET6_ADDRSTRLEN];
    size_t n;
};

/* Parses the reply to guest-network-get-interfaces. Omits loopback and link-local addresses. Interfaces that
 * are in the domain XML come before the guest's own, such as those of containers, and IPv4 before IPv6. */
void guest_info_parse_addresses(const char *reply, const char *domain_xml, struct guest_addresses *out);
/* Parses the reply to guest-get-osinfo into one line of UTF-8 without control characters, or "". */
void guest_info_parse_os(const char *reply, char out[GUEST_OS_SIZE]);

#endif
