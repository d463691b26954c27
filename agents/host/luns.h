/*
 * luns.h - `host luns` checks this host's access to the block devices of VMs (D7, D8).
 *
 * Each line of the request is a VM's name, a space, and the path of one of its disks. The results are
 * described in core/volume/luns.h. A disk that cannot be judged has none.
 */
#ifndef CLUSTERD_HOST_LUNS_H
#define CLUSTERD_HOST_LUNS_H

int luns_run_check(void);

#endif
