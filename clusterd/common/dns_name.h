/*
 * dns_name.h - finds host names that only a name server can resolve. That server may be a VM of this cluster,
 * so fencing, quorum and storage should not depend on it.
 */
#ifndef CLUSTERD_COMMON_DNS_NAME_H
#define CLUSTERD_COMMON_DNS_NAME_H

#include <stddef.h>

#define HOSTS_FILE     "/etc/hosts"
#define HOSTS_FILE_MAX (16 << 20)
#define DNS_NAME_SIZE  256

/* Whether the text is a host name, rather than an IP address or something else. */
bool dns_is_name(const char *text);
/* Whether the fence parameter, KEY or KEY.NODE, holds the device's address. */
bool dns_is_fence_address_key(const char *key);
/* Copies the next name from the text of a hosts file, in lower case, and advances *cursor. Returns false at
 * the end. */
bool dns_next_hosts_file_name(const char **cursor, char name[DNS_NAME_SIZE]);
/* Whether `text` is a name that the text of a hosts file does not list. */
bool dns_is_needed_for(const char *text, const char *hosts_file);
/* Returns the cursor for dns_next_mount_server(), which is NULL if the mount has no server. `source` is NULL
 * or a mount's source: "SERVER:/PATH", "SERVER:PORT,SERVER:PORT:/PATH", "//SERVER/SHARE" or a device. */
const char *dns_servers_of_mount(const char *source);
/* Copies the next server's name or address, and advances *cursor. Returns false at the end. */
bool dns_next_mount_server(const char **cursor, char server[DNS_NAME_SIZE]);

#endif
