/* server.h - checks whether a storage server responds, and reads which Ceph cluster this host uses. */
#ifndef CLUSTERD_AGENTS_SERVER_H
#define CLUSTERD_AGENTS_SERVER_H

#include <stddef.h>

/*
 * Opens a TCP connection within `timeout_ms`, then closes it. `greeting` is the text that the server must
 * send first, or NULL. Returns false, with the reason in `why`, if the server does not respond or sends other
 * text. All addresses of the host are tried simultaneously.
 */
bool server_responds(const char *host, const char *port, const char *greeting, long timeout_ms,
                     char why[256]);
/* The same for the monitors in a mon_host list, of which one must respond. */
bool ceph_any_monitor_responds(const char *monitors, long timeout_ms, char why[256]);

/* ---- Ceph's configuration file ---- */

#define CEPH_CONF "/etc/ceph/ceph.conf"

/* Writes an ID of the Ceph cluster: its fsid, or else its list of monitors. Returns false if the file has
 * neither. */
bool ceph_cluster_id(const char *conf_path, char *out, size_t size);
/* Reads the option fsid. Returns false if it is not set. */
bool ceph_fsid(const char *conf_path, char *out, size_t size);
/* Reads the option mon_host, the list of monitors. Returns false if it is not set. */
bool ceph_read_monitor_list(const char *conf_path, char *out, size_t size);
/* Parses the next monitor in a mon_host list and advances *cursor. `port` is "" if the entry has none.
 * Returns false at the end of the list. */
bool ceph_parse_next_monitor(const char **cursor, char host[256], char port[8]);

#endif
