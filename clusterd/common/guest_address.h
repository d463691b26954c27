/*
 * guest_address.h - the addresses that a guest is to have at another site, as an operator writes them:
 * "10.2.0.15/24,gateway=10.2.0.1,dns=10.2.0.53".
 */
#ifndef CLUSTERD_COMMON_GUEST_ADDRESS_H
#define CLUSTERD_COMMON_GUEST_ADDRESS_H

#include <stdbool.h>

#define GUEST_ADDRESS_SIZE 256
#define GUEST_ADDRESS_HELP                                                                                   \
    "use ADDRESS/PREFIX[,gateway=ADDRESS][,dns=ADDRESS…], or 'none' to keep the guest's own address"

enum guest_address_kind { GUEST_ADDRESS, GUEST_GATEWAY, GUEST_DNS };

struct guest_address {
    enum guest_address_kind kind;
    bool six;      /* IPv6 */
    char text[64]; /* "10.2.0.15/24", or without the prefix */
};

/* The next one of the list, which *at is moved behind; false: there is none, or it is none (*at is not at the
 * end then). */
bool guest_address_next(const char **at, struct guest_address *out);
/* All of them are sound, and one is an address of the guest's own. */
bool guest_address_valid(const char *text);

#endif
