/*
 * network_volume.h - a volume of type network: disks at a server, which QEMU opens itself.
 *
 * Nothing is mounted, and no disk is opened: whether the server answers this host is all that is asked.
 */
#ifndef CLUSTERD_AGENTS_NETWORK_VOLUME_H
#define CLUSTERD_AGENTS_NETWORK_VOLUME_H

/* source: as in net_disk.h. An OCF code. */
int network_volume_look(const char *name, const char *node, const char *source);
/* Whether this host's libvirt has the secret of that UUID ("": none is needed). Its value is not asked for.
 * An OCF code. */
int network_volume_secret(const char *name, const char *node, const char *uuid);

#endif
