/* server.h - storage servers: whether one answers this host, and which Ceph cluster this host uses. */
#ifndef CLUSTERD_AGENTS_SERVER_H
#define CLUSTERD_AGENTS_SERVER_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Connects by TCP, within ms, and hangs up. greeting: what such a server says first; NULL: nothing. False,
 * and why has the reason: it does not answer, or says something else.
 */
bool server_answers(const char *host, const char *port, const char *greeting, long ms, char why[256]);

/* ---- Ceph's configuration file ---- */

#define CEPH_CONF "/etc/ceph/ceph.conf"

/* Which cluster it is, whatever host asks: its number, else its monitors. False: the file does not say. */
bool ceph_cluster(const char *conf, char *out, size_t size);
/* Its fsid. False: the file has none. */
bool ceph_fsid(const char *conf, char *out, size_t size);
/* Its monitors, as the file has them. */
bool ceph_monitors(const char *conf, char *out, size_t size);
/* The next monitor of such a list, which *at is moved behind: the host, and the port ("" if it names none).
 */
bool ceph_monitor_next(const char **at, char host[256], char port[8]);

#endif
