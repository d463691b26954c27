/*
 * guest_address.h - the IP settings that a guest gets when it is created, or fails over to another site, such
 * as "10.2.0.15/24,gateway=10.2.0.1,dns=10.2.0.53".
 */
#ifndef CLUSTERD_COMMON_GUEST_ADDRESS_H
#define CLUSTERD_COMMON_GUEST_ADDRESS_H

#include "common/err.h"

#define GUEST_ADDRESS_SIZE        256
#define GUEST_NETWORK_CONFIG_SIZE 2048
#define GUEST_ADDRESS_FORM        "use ADDRESS/PREFIX[,gateway=ADDRESS][,dns=ADDRESS…]"
#define GUEST_ADDRESS_HELP        GUEST_ADDRESS_FORM ", or 'none' to keep the guest's own address"

enum guest_address_kind { GUEST_ADDRESS, GUEST_GATEWAY, GUEST_DNS };

struct guest_address {
    enum guest_address_kind kind;
    bool six;      /* IPv6 */
    char text[64]; /* The address, such as "10.2.0.15/24". A gateway or DNS server has no prefix length. */
};

/* Parses the list item at *at and advances *at. Returns false at the end of the list, or at an invalid
 * item (*at then still points to that item). */
bool guest_address_parse_next_item(const char **at, struct guest_address *out);
/* Whether all items are valid, and at least one is the guest's own address rather than a gateway or DNS
 * server. */
bool guest_address_list_is_valid(const char *text);
/* Also refuses valid items that cannot work, alone or together. The core must not call this, because it has
 * accepted such lists. Returns 0 or RC_USAGE. */
int guest_address_check_list(const char *text, struct err *err);
/* Writes cloud-init's network configuration for the interface with this MAC address. It has version 2, which
 * is netplan's format. */
void guest_address_format_network_config(const char *list, const char *mac,
                                         char out[GUEST_NETWORK_CONFIG_SIZE]);

#endif
