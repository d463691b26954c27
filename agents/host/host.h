/*
 * host.h - the program `host`: what one host says of itself, and what is done to it, for `clusterctl
 * validate`, `cluster setup` and `cluster join`.
 *
 *     host ACTION <REQUEST >ANSWER
 *
 * Both are one JSON object; the answer is {"rc": 0, "result": {…}} or {"rc": …, "error": {…}}, as clusterd's
 * are (docs/formats.md). clusterctl runs it here, over SSH as `clusterctl _host ACTION`, and through clusterd
 * on the nodes of its own cluster (cli/host/ask.h).
 *
 * To add a topic to what is looked at: its function in one of the files inspect*.c, its row in inspect.c, and
 * what is made of it in cli/validate/judge_TOPIC.c.
 */
#ifndef CLUSTERD_AGENTS_HOST_H
#define CLUSTERD_AGENTS_HOST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/json_access.h"

/* The actions. Each fills result, or returns a code of rc.h with err set. */
int inspect(struct json_object *request, struct json_object *result, struct err *err);
int probe(struct json_object *request, struct json_object *result, struct err *err);
int configure(struct json_object *request, struct json_object *result, struct err *err);
/*
 * Makes what `configure` gives to the hosts of a cluster, and writes nothing:
 * {"cluster": NAME, "new_key": BOOL, "new_ca": BOOL, "hosts": [{"name", "addresses": […]}…]}:
 * {"authkey": BASE64, "pki": {NAME: {"ca", "ca_key", "cert", "key"}…}}
 * A key and authorities (CAs) that are not to be new are this host's own.
 */
int issue(struct json_object *request, struct json_object *result, struct err *err);
/* {}: {"agents": [NAME…]}; {"agent": NAME}: {"metadata": XML} (OCF's). For `clusterctl fence`. */
int fence_agents(struct json_object *request, struct json_object *result, struct err *err);
int ocf_agents(struct json_object *request, struct json_object *result, struct err *err);
/* {}: {"authority": HEX, "secret", "hash": HEX, "firewalls": […]}: this cluster's authority as other sites
 * know it, and a new secret for one of them (docs/replicas.md). */
int site_key(struct json_object *request, struct json_object *result, struct err *err);
/*
 * A16: watches the volumes for some seconds for signs that absent nodes are alive, and changes nothing.
 * {"nodes": [NAME…], "volumes": [{"name", "source", "images": [PATH below the source…]}…]}:
 * {"signs": [{"kind": "stamp"|"disk-lock", "node", "volume"} or {"kind": "image-lock", "image", "volume"}…],
 *  "unread": [VOLUME…]}
 */
int life(struct json_object *request, struct json_object *result, struct err *err);
/* `host renew`, which runs at each start of clusterd: no request, and texts for the log. Returns
 * the exit status. */
int renew(void);
/*
 * `host certificates`, once a day by clusterd: renews this host's certificate where that is due, and has
 * those refused whose serial numbers stand in the first line of its input. It prints `serials: …`, this
 * host's own, and `trouble: …`, the first thing that is wrong; as agents do.
 */
int keep_certificates(void);
/*
 * `host check-libvirtd` and `host restart-libvirtd`, by clusterd while its inventories fail. They print
 * `trouble: …` for people, and `libvirtd: VERDICT`:
 *   ok         it responds
 *   left       a restart cannot help, or is not wanted
 *   hung       a restart may help; only check-libvirtd says this
 *   restarted  it responds after a restart
 *   failed     it does not
 */
int check_libvirtd(bool may_restart);
/* `host power-off` and `host wake-on-lan`, which reads a MAC address; by clusterd, to save power (N7). They
 * return the exit status. */
int power_off(void);
int wake_on_lan(void);

/*
 * A topic of `inspect`: fills its object with facts, not with opinions. It only looks: nothing that a VM or a
 * volume would notice. It runs in a child with a deadline, so it may hang. All topics are
 * looked at at the same time.
 */
void inspect_processors(struct json_object *request, struct json_object *facts);
void inspect_memory(struct json_object *request, struct json_object *facts);
void inspect_libvirt(struct json_object *request, struct json_object *facts);
void inspect_certificates(struct json_object *request, struct json_object *facts);
void inspect_network(struct json_object *request, struct json_object *facts);
void inspect_membership(struct json_object *request, struct json_object *facts);
void inspect_volumes(struct json_object *request, struct json_object *facts);
void inspect_pacemaker(struct json_object *request, struct json_object *facts);
void inspect_witness(struct json_object *request, struct json_object *facts);
void inspect_timing(struct json_object *request, struct json_object *facts);
void inspect_available(struct json_object *request, struct json_object *facts);

/* The images below a directory that other users can read, by the cause: {"mode" or "owner": {"files": COUNT,
 * "example": PATH, "uid": the example's owner}}. The search stops after 2 s. Owned by the caller. */
struct json_object *inspect_exposure(const char *volume);

/* Whether something that was installed waits for a reboot. kernel: the release that is running. */
bool is_reboot_due(const char *kernel);

/* All members of another object. */
void put_all(struct json_object *o, struct json_object *from);

/* Who keeps packets out here: names of "firewalld", "ufw", "nftables", "iptables". */
struct json_object *network_firewalls(void);

/* Prints the value on standard output, for read_child(), and releases it. Returns the child's exit status. */
int print_json(struct json_object *value);

#endif
