/* subnet.h - parses and formats subnets in CIDR notation, such as "10.9.0.0/24" or "fd00:9::/64". */
#ifndef CLUSTERD_COMMON_SUBNET_H
#define CLUSTERD_COMMON_SUBNET_H

#include <stddef.h>

#define SUBNET_SIZE      52 /* size of a subnet's text, including the NUL */
#define SUBNET_ADDRESS   46 /* size of an address's text, including the NUL */
#define SUBNET_BYTES_MAX 16

struct subnet {
    bool six; /* IPv6 */
    unsigned prefix;
    unsigned char bytes[SUBNET_BYTES_MAX]; /* the network address */
};

/* Ignores host bits, so "10.9.0.7/24" gives 10.9.0.0/24. Returns false if the text is not a subnet. */
bool subnet_parse(const char *text, struct subnet *out);
/* Writes the canonical form, so that two subnets can be compared as strings. */
void subnet_format(const struct subnet *s, char out[SUBNET_SIZE]);
/* Whether the subnet contains the binary address, which has 4 bytes, or 16 if `is_ipv6` is set. */
bool subnet_contains(const struct subnet *s, bool is_ipv6, const void *address);
/* Whether the subnet contains the address, which is given as text. */
bool subnet_contains_text(const struct subnet *s, const char *address);

#endif
