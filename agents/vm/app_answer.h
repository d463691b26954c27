/* app_answer.h - parses a guest's replies to application checks and hooks. These replies are untrusted input.
 */
#ifndef CLUSTERD_AGENTS_APP_ANSWER_H
#define CLUSTERD_AGENTS_APP_ANSWER_H

#include <json-c/json.h>

#include "common/subnet.h"

#define APP_ADDRESSES_MAX 3
#define APP_STATUS_BYTES  12 /* "HTTP/1.1 200" */

#define APP_LINE_SIZE 160

enum app_program_state { APP_PROGRAM_RUNS, APP_PROGRAM_SUCCEEDED, APP_PROGRAM_FAILED };

/* Replaces every byte that is not printable ASCII. */
void app_make_printable(char *text);
/* Reads the "return" value of guest-exec-status, which may be NULL. After a failure, `reason` is the
 * program's last line, or else how it has ended. It is printable and not empty. */
enum app_program_state app_parse_program_status(struct json_object *status, char reason[APP_LINE_SIZE]);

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
