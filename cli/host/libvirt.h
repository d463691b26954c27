/* libvirt.h - accesses a host's libvirt by running clusterd's VirtualMachine agent. */
#ifndef CLI_LIBVIRT_H
#define CLI_LIBVIRT_H

#include "cli.h"

/* Whether the value of the option --from is the libvirt URI of an external host, rather than a node name. */
bool libvirt_is_uri(const char *node_or_uri);

/* Finds out how to reach a node's libvirt from this host; a NULL node means this host. Sets *uri_and_agent to
 * a JSON object, owned by the caller, with the libvirt "uri" and the path of the VM "agent". Returns 0, or
 * the code of the printed error. */
int libvirt_find_uri(struct cli *c, const char *node, struct json_object **uri_and_agent);

/* Reads the XML of a running or stopped VM from the libvirt of `node_or_uri`, which is a node name or a URI.
 * *xml is NUL-terminated, at most `max_xml_len` bytes long and owned by the caller. Never display it, because
 * it contains the VM's console passwords. Returns 0, or the code of the printed error. */
int libvirt_dump_domain_xml(struct cli *c, const char *node_or_uri, const char *vm, size_t max_xml_len,
                            char **xml, size_t *len);

/*
 * Deletes the old disks that an imported VM left on the libvirt host `uri`. `disk_paths` has one path per
 * line. With empty `disk_paths`, deletes nothing and only stores that host's UUID in `host_uuid`. Pass this
 * UUID to the later call that deletes. On success, returns true, and *kept_disks_or_error has a line "PATH:
 * REASON" for each disk that was not deleted. On failure, returns false, and that string is the reason. The
 * caller frees it; it may be NULL.
 */
bool libvirt_delete_old_disks(struct cli *c, const char *uri, const char *vm_uuid, const char *disk_paths,
                              char host_uuid[40], char **kept_disks_or_error);
/* Has the agent detect replaced or outdated disk images of the domain `xml`, by comparing them with their
 * recorded state in `recorded_image_list` (common/image_list.h). `mode` is the agent's parameter image_check.
 * With `require_same_mtime`, any change of a modification time counts, not only an older time. Returns the
 * agent's output, owned by the caller, or NULL on failure. */
char *libvirt_check_images(struct cli *c, const char *mode, const char *xml, const char *recorded_image_list,
                           bool require_same_mtime);
/*
 * Has the agent move the disks of a VM that only this host's libvirt manages, and prints the progress.
 * `old_and_new_paths` lists each disk's old and new path. limit: bytes per second, or 0. Returns 0, or the
 * code of the printed error.
 */
int libvirt_move_disks_of_unmanaged_vm(struct cli *c, const char *xml, struct json_object *old_and_new_paths,
                                       int64_t max_bytes_per_s);

/* Describes one run of an agent action that prints its result as a line "report: JSON". */
struct libvirt_run {
    const char *agent, *action;
    struct json_object *params; /* borrowed; the agent's parameters, as text */
    const char *config;         /* the domain XML, or NULL */
    /* Optional callback for a long action: receives each output line except the "report:" line. If it is
     * set, Ctrl-C asks the agent to cancel instead of ending clusterctl. */
    void (*line)(void *arg, const char *line);
    void *arg;
};
/* Runs the agent and returns its report (owned by the caller), or NULL. If the agent failed, `err` has the
 * reason; RC_NOT_FOUND means that the agent could not be started. */
struct json_object *libvirt_run_agent_for_report(const struct libvirt_run *run, struct err *err);

#endif
