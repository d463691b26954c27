/*
 * cpu.h - what processors offer to guests and what VMs use of them, as libvirt names it.
 */
#ifndef CLUSTERD_AGENTS_CPU_H
#define CLUSTERD_AGENTS_CPU_H

#include <libvirt/libvirt.h>

#include "domain/domain.h"

/* Calls each with the text of every element or attribute that the path finds. */
void cpu_find(const char *xml, const char *path, void (*each)(const char *text, void *ctx), void *ctx);
/* The same with all features of a <cpu>, those that its model stands for included. type: the VM's; NULL:
 * libvirt's default. */
void cpu_features(virConnectPtr conn, const char *type, const char *cpu,
                  void (*each)(const char *text, void *ctx), void *ctx);
/* All that the host offers as a <cpu>, by libvirt's domain capabilities; owned by the caller. NULL: it does
 * not say. */
char *cpu_of_host(const char *capabilities);
/* The domain gets this model, and nothing else of its <cpu> than how many there are and where. RC_OK or
 * RC_NO_MEMORY. */
int cpu_set_model(struct domain *d, const char *model);

#endif
