/* app_answer.h - reads what a guest answers to an application check. A guest is not trusted. */
#ifndef CLUSTERD_AGENTS_APP_ANSWER_H
#define CLUSTERD_AGENTS_APP_ANSWER_H

#include "common/subnet.h"

#define APP_ADDRESSES_MAX 3
#define APP_STATUS_BYTES  12 /* "HTTP/1.1 200" */

/* The status code at the beginning of an HTTP response; 0: it has none. */
int app_http_status(const char *response);

/*
 * The addresses in a reply to guest-network-get-interfaces, IPv4 first. Only interfaces with a MAC address
 * from the domain XML count, and no loopback, link-local or multicast address. Returns how many there are.
 */
unsigned app_guest_addresses(const char *reply, const char *xml, char out[APP_ADDRESSES_MAX][SUBNET_ADDRESS]);

#endif
