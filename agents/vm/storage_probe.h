/* storage_probe.h - detects hung storage before a launch, while the outcome is still certain (D16). */
#ifndef CLUSTERD_AGENTS_STORAGE_PROBE_H
#define CLUSTERD_AGENTS_STORAGE_PROBE_H

/*
 * Reads from each file that the VM's definition names. Fails with the file's name if that takes most of the
 * action's time; other errors are left to the later checks. A hang in those checks, or in libvirt, would keep
 * the VM's lock, and the cluster could not know whether the VM has run.
 */
int storage_probe_vm_files(void);

#endif
