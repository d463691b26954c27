/*
 * configure.h - the action `configure`, which sets a host up as a cluster node. Each step changes only
 * what is not yet configured and records what it changed, so an interrupted setup can simply be repeated.
 *
 * The request is {"cluster": NAME, "corosync_conf": TEXT, "authkey": BASE64, "pki": {…}, "peers":
 * [{"name", "addresses": […]}…], "trust": PEM}. Omitted members leave that part unchanged. "pki" holds the
 * host's certificate, the CA and their keys.
 *
 * "trust" serves to replace the CA. It is a second CA that the host trusts until a request sets it to "".
 * The host can then switch to a "pki" from that CA without ever rejecting hosts that have not switched
 * yet.
 */
#ifndef CLUSTERD_AGENTS_HOST_CONFIGURE_H
#define CLUSTERD_AGENTS_HOST_CONFIGURE_H

#include "host/host.h"
#include "pki/pki.h"

/* Installs this host's certificate for libvirt and QEMU, unless they already have certificates that
 * clusterd did not issue. */
int configure_pki(struct json_object *request, struct json_object *result, struct err *err);

/* Add a message to the result: a change that was made, or a task that is left for the operator. */
void configure_log_change(struct json_object *result, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void configure_add_note(struct json_object *result, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Like program_run(), but kills the program after two minutes. `args` is NULL-terminated. */
int configure_run_program(const char *const *args, struct err *err);
/* True if `PROGRAM VERB --quiet WHAT` exits with status 0. */
bool configure_quiet_command_succeeds(const char *program, const char *verb, const char *argument);

/* ---- AppArmor: the local rules that libvirt's profiles need for a cluster's VMs ---- */

struct apparmor_rule {
    const char *profile; /* path of the profile; if it is absent, the rule is not needed */
    const char *file;    /* the file that must contain the rule */
    const char *rule;
};

/* The required rules, terminated by an entry whose rule is NULL. */
extern const struct apparmor_rule apparmor_rules[];

/* True if this host needs the rule and does not have it. */
bool apparmor_rule_is_missing(const struct apparmor_rule *r);
/* True if AppArmor is enabled in the kernel. */
bool apparmor_is_on(void);

/* ---- certificates ---- */

/* Gets the directory from which QEMU reads its migration certificates. */
void pki_qemu_cert_dir(char *out, size_t size);

/* Replaces this host's certificate if it is invalid, revoked, past half its lifetime, or does not cover
 * this name and these addresses. Signs the new certificate with the host's copy of the CA key. */
int pki_renew_host_cert(const char *name, const char *const *addresses, unsigned n,
                        struct json_object *result, struct err *err);
/* Stores the space-separated serial numbers of revoked certificates. Does nothing on a host without a
 * cluster certificate. */
int pki_store_revoked_serials(const char *serials, struct err *err);
/* Makes libvirt and QEMU reject the revoked certificates, unless they already do. */
int pki_install_revocation_lists(struct json_object *result, struct err *err);
/* Starts libvirt's TLS socket if it is inactive. If that is not possible, writes a message with the
 * commands for the operator to the buffer `problem_text`, unless that already holds a message. */
void pki_ensure_tls_socket(struct json_object *result, char *problem_text, size_t size);

/* Uses the request's "peers" and "migration_networks": [SUBNET…]. */
int configure_firewall(struct json_object *request, struct json_object *result, struct err *err);

#endif
