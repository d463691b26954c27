/*
 * host.h - the helper program `host`, which inspects and configures one host for `clusterctl validate`,
 * `cluster setup` and `cluster join`.
 *
 *     host ACTION <REQUEST >ANSWER
 *
 * The request and the answer are each one JSON object. Like clusterd's replies, the answer is {"rc": 0,
 * "result": {…}} or {"rc": …, "error": {…}} (docs/dev/data-formats.md). clusterctl runs the program locally,
 * over SSH as `clusterctl _host ACTION`, or through clusterd on the nodes of its own cluster
 * (cli/host/ask.h).
 *
 * To add an inspection topic, write its function in one of the inspect*.c files, add a row to the table in
 * inspect.c, and evaluate its facts in cli/validate/judge_TOPIC.c.
 */
#ifndef CLUSTERD_AGENTS_HOST_H
#define CLUSTERD_AGENTS_HOST_H

#include <stdint.h>

#include "common/err.h"
#include "common/json_access.h"

/* The actions. Each fills result, or returns a code of rc.h with err set. */
int inspect_requested_topics(struct json_object *request, struct json_object *result, struct err *err);
int probe_network_to_peers(struct json_object *request, struct json_object *result, struct err *err);
int configure_host_as_cluster_node(struct json_object *request, struct json_object *result, struct err *err);
int link_run_step(struct json_object *request, struct json_object *result, struct err *err);
/*
 * Generates the keys and certificates that `configure` installs. Writes no file.
 * - Request: {"cluster": NAME, "new_key": BOOL, "new_ca": BOOL, "hosts": [{"name", "addresses": […]}…]}
 * - Result: {"authkey": BASE64, "pki": {NAME: {"ca", "ca_key", "cert", "key"}…}}
 *
 * Without new_key or new_ca, this host's existing corosync key or CA is used.
 */
int issue_credentials(struct json_object *request, struct json_object *result, struct err *err);
/* List or describe this host's fence agents or OCF agents, for commands such as `clusterctl fence`. The
 * request {} returns {"agents": [NAME…]}, and {"agent": NAME} returns {"metadata": XML} in the OCF format. */
int list_or_describe_fence_agents(struct json_object *request, struct json_object *result, struct err *err);
int list_or_describe_ocf_agents(struct json_object *request, struct json_object *result, struct err *err);
/* Returns {"authority": HEX, "secret", "hash": HEX, "firewalls": […]}: the CA fingerprint that identifies
 * this cluster to other sites, and a new secret for pairing with one of them (docs/replicas.md). */
int make_site_pairing_credentials(struct json_object *request, struct json_object *result, struct err *err);
/*
 * Watches the volumes for a few seconds for signs that absent nodes are alive (A16). Changes nothing.
 * - Request: {"nodes": [NAME…], "volumes": [{"name", "source", "images": [PATH below the source…]}…]}
 * - Result: {"signs": [{"kind": "stamp"|"disk-lock", "node", "volume"} or {"kind": "image-lock", "image",
 *   "volume"}…], "unread": [VOLUME…]}
 *
 * The kinds mean that the node has rewritten its stamp file, that it holds a lock on that file, and that
 * some process has locked the image for writing. "unread" lists the volumes that could not be read.
 */
int find_node_activity_on_volumes(struct json_object *request, struct json_object *result, struct err *err);
/* Renews this host's certificate if that is due, or if it lacks an address from corosync.conf. */
int renew_host_cert(struct json_object *result, struct err *err);
/* `host renew` renews this host's certificate at each start of clusterd. It reads no request and prints
 * messages for the log. Returns the exit status. */
int renew_host_cert_at_startup(void);
/*
 * clusterd runs `host certificates` periodically. It renews this host's certificate if that is due, and
 * revokes the certificates whose serial numbers are in the first line of stdin. Like an agent, it prints
 * key-value lines: `serials: …` for the serial numbers of this host's certificates, and `trouble: …` for
 * the first problem.
 */
int run_periodic_certificate_maintenance(void);
/*
 * clusterd runs `host check-libvirtd` and `host restart-libvirtd` while it cannot list the VMs. Both print
 * `trouble: …` for the operator, and `libvirtd: VERDICT`:
 * - ok: libvirtd responds;
 * - left: libvirtd does not respond but was left alone, because a restart cannot help or is not wanted;
 * - hung: libvirtd does not respond, and a restart might help (only from check-libvirtd);
 * - restarted: libvirtd responds after a restart;
 * - failed: libvirtd still does not respond after a restart.
 */
int diagnose_and_restart_libvirtd(bool may_restart);
/* `host reset-libvirtd` restarts a libvirtd that responds but keeps a dead start, and prints likewise. */
int reset_libvirtd(void);
/* clusterd runs `host power-off` and `host wake-on-lan` for power saving (N7). wake_on_lan() reads a MAC
 * address from stdin. Both return the exit status. */
int power_off_this_host(void);
int wake_on_lan(void);
/* `host stop-vms` stops this host's VMs in order, and `host shut-down` then also powers the host off. Both
 * read from stdin within how many milliseconds the VMs must have stopped (0: no limit), and print what they
 * did. `host rescue-disks` reads the name of a VM whose images were deleted (D11). All return the exit
 * status. */
int local_stop_vms(void);
int local_prepare_shut_down(void); /* like `host shut-down`, but the host stays on */
int local_stop_vms_and_host(void);
int local_rescue_disks(void);
/* Runs `systemctl VERB`, where VERB is "reboot" or "poweroff". If a program inhibits the shutdown, retries
 * for at most `wait_ms` and 15 s. Waiting longer would be unsafe, because the cluster checked before the call
 * that it can do without this host (N7, N8). */
int power_shut_down(const char *verb, long wait_ms, struct err *err);
/* Waits for at most `wait_ms` until no program inhibits a shutdown. */
void power_await_inhibitors(long wait_ms);

/*
 * The topics of `inspect`. Each fills `facts` with observations and leaves their evaluation to clusterctl.
 * A topic must not affect any VM or volume. All topics run in parallel, each in a child process with a
 * deadline, so a hung topic does not block the others.
 */
void inspect_cpus(struct json_object *request, struct json_object *facts);
void inspect_memory(struct json_object *request, struct json_object *facts);
void inspect_libvirt(struct json_object *request, struct json_object *facts);
void inspect_certificates(struct json_object *request, struct json_object *facts);
void inspect_network(struct json_object *request, struct json_object *facts);
void inspect_membership(struct json_object *request, struct json_object *facts);
void inspect_volumes(struct json_object *request, struct json_object *facts);
void inspect_pacemaker(struct json_object *request, struct json_object *facts);
void inspect_witness(struct json_object *request, struct json_object *facts);
void inspect_cluster_timeouts(struct json_object *request, struct json_object *facts);
void inspect_available_storage(struct json_object *request, struct json_object *facts);

/* Counts the images in a directory tree that users other than root, QEMU and swtpm can read. Groups them
 * by whether the file's mode or its owner allows this: {"mode" or "owner": {"files": COUNT, "example":
 * PATH, "uid": the example's owner}}. The search stops after 2 s. The caller owns the result. */
struct json_object *inspect_volume_image_permissions(const char *volume);

/* True if an installed update needs a reboot. `running_release` is the release of the running kernel. */
bool is_reboot_due(const char *running_release);

/* Copies all members of `from` into `to`. */
void copy_all_json_members(struct json_object *to, struct json_object *from);

/* Lists the active firewalls, out of "firewalld", "ufw", "nftables" and "iptables". */
struct json_object *network_list_active_firewalls(void);

/* In a child process, prints the value on standard output for the parent's read_child_json(), and releases
 * the value. Returns the status that the child should exit with. */
int print_and_release_json(struct json_object *value);

/* check_domain.c: {"node", "xml", "old_xml", "files", "bridges"}, all optional, gives {"node",
 * "missing_files", "missing_bridges"}. libvirt's error is in "invalid", or in "unsupported" if it depends on
 * the host or if "old_xml" has the same error. */
int check_domain(struct json_object *request, struct json_object *result, struct err *err);

/* snapshots.c: {"xml", "volume_dir"} gives {"snapshots"}, with parents before their children. */
int list_vm_snapshots(struct json_object *request, struct json_object *result, struct err *err);
/* Reads a line with the volume directory, and then a domain XML. Its results are the virtual size of the
 * disks that the VM writes to, and the number of its snapshots. Returns the exit status. */
int print_vm_size(void);

/* report/collect.c: {"part", "since_ms", "log_bytes", "data_bytes"} gives that part of this host's bug
 * report, without secrets and packed (report/part.h). The two sizes are its limits before and after packing.
 */
int report_collect_part(struct json_object *request, struct json_object *result, struct err *err);
/* report/archive.c: {"name", "summary", "replies": PATH, "output": PATH} writes the archive from the nodes'
 * parts (cli/report/gather.h). The result has "journal_error" if this host does not know the cluster's
 * secrets. */
int report_write_archive(struct json_object *request, struct json_object *result, struct err *err);

#endif
