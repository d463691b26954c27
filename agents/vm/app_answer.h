/* app_answer.h - parses a guest's replies to application checks. These replies are untrusted input. */
#ifndef CLUSTERD_AGENTS_APP_ANSWER_H
#define CLUSTERD_AGENTS_APP_ANSWER_H

#include "common/subnet.h"

#define APP_ADDRESSES_MAX 3
#define APP_STATUS_BYTES  12 /* "HTTP/1.1 200" */

/* Returns the status code at the start of an HTTP response, or 0 if there is no valid status line. */
int app_parse_http_status(const char *response);

/*
 * Extracts the addresses from a reply to guest-network-get-interfaces, IPv4 first, and returns their
 * number. Ignores interfaces whose MAC address is not in the domain XML, and loopback, link-local and
 * multicast addresses.
 */
unsigned app_parse_guest_addresses(const char *reply, const char *domain_xml,
                                   char out[APP_ADDRESSES_MAX][SUBNET_ADDRESS]);

/* Whether the kernel's reply to RTM_GETROUTE names a gateway. */
bool app_route_has_gateway(const void *reply, size_t len);

#endif
