/*
 * libvirt.h - the libvirt of a node, asked by clusterd's own agent.
 */
#ifndef CLI_LIBVIRT_H
#define CLI_LIBVIRT_H

#include "cli.h"

/* Whether --from names a libvirt outside of the cluster, and no node. */
bool libvirt_is_uri(const char *from);

/* How programs of this host reach the libvirt of a node (NULL: here): {"uri", "agent"}, the caller's. 0, or
 * the code of the error, which is printed. */
int libvirt_find(struct cli *c, const char *node, struct json_object **how);

/* The XML of a VM that libvirt has on a node, or at a URI, running or not, as the VirtualMachine agent prints
 * it: of at most max bytes, with a NUL behind them. *xml is the caller's, who lets nobody see it: it has the
 * passwords of the VM's consoles. 0, or the code of the error, which is printed. */
int libvirt_dump(struct cli *c, const char *node, const char *vm, size_t max, char **xml, size_t *len);

/*
 * Has the agent delete the old disks (a path a line) that the VM has left at the libvirt host `uri`. With
 * none it only asks which host that is: its UUID, for the later call, comes into host. True: it was done, and
 * *kept (the caller's; may be NULL) has "PATH: why" of each that stays, a line each. False: *kept says why
 * not.
 */
bool libvirt_discard(struct cli *c, const char *uri, const char *uuid, const char *disks, char host[40],
                     char **kept);
/* Has the agent check the image files of a domain against a list (common/image_list.h). Returns what it has
 * printed, owned by the caller; NULL: it has failed. */
char *libvirt_check_images(struct cli *c, const char *mode, const char *xml, const char *images, bool sealed);
/*
 * Has the agent move the disks of a VM that only this host's libvirt manages, and prints the progress.
 * `paths` lists each disk's old and new path. limit: bytes per second, or 0. Returns 0, or the code of the
 * printed error.
 */
int libvirt_relocate(struct cli *c, const char *xml, struct json_object *paths, int64_t limit);

/* A run of the agent that prints "report: JSON". */
struct libvirt_run {
    const char *agent, *action;
    struct json_object *params; /* borrowed; the agent's parameters, as text */
    const char *config;         /* the domain XML, or NULL */
    /* For a long action: gets each other line of the output. Ctrl-C then only asks the agent to cancel. */
    void (*line)(void *arg, const char *line);
    void *arg;
};
/* Returns the report, owned by the caller, or NULL. If the agent has failed, err has its reason; RC_NOT_FOUND
 * means that it could not be started. */
struct json_object *libvirt_report(const struct libvirt_run *run, struct err *err);

#endif
