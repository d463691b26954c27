/*
 * ceph.h - what this host knows of the Ceph cluster that its images are in, by /etc/ceph/ceph.conf.
 */
#ifndef CLUSTERD_AGENTS_CEPH_H
#define CLUSTERD_AGENTS_CEPH_H

#include <stdbool.h>
#include <stddef.h>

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
