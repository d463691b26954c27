/*
 * configure.h - the action `configure`. Each of its steps changes only what is not so yet, and notes what
 * it has changed, so that an interrupted setup is repeated as it was begun.
 *
 * The request: {"cluster": NAME, "corosync_conf": TEXT, "authkey": BASE64, "pki": {…}, "peers": [{"name",
 * "addresses": […]}…], "trust": PEM}; what is missing is left as it is. "trust" is an authority that the host
 * trusts beside the cluster's until it is told "", and takes "pki" from without a moment in which it refuses
 * a host that has not got so far.
 */
#ifndef CLUSTERD_AGENTS_HOST_CONFIGURE_H
#define CLUSTERD_AGENTS_HOST_CONFIGURE_H

#include <stdbool.h>

#include "host/host.h"
#include "pki/pki.h"

/* Gives libvirt and QEMU this host's certificate, unless somebody else's is there. */
int configure_pki(struct json_object *request, struct json_object *result, struct err *err);

/* What has been changed, and what is left to the operator. */
void configure_done(struct json_object *result, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void configure_note(struct json_object *result, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Runs a program, and ends it after two minutes. args ends with NULL; as program_run(). */
int configure_run(const char *const *args, struct err *err);
/* Whether it ends with 0. */
bool configure_is(const char *program, const char *verb, const char *what);

/* ---- AppArmor: the local rules that libvirt's profiles need for a cluster's VMs ---- */

struct apparmor_rule {
    const char *profile; /* its path; where it is missing, the rule is not needed */
    const char *file;    /* where the line has to stand */
    const char *rule;
};

/* All of them; the last one has no rule. */
extern const struct apparmor_rule apparmor_rules[];

/* Whether the rule is needed here, and missing. */
bool apparmor_lacks(const struct apparmor_rule *r);
/* Whether the kernel confines anything by profiles. */
bool apparmor_is_on(void);

/* ---- certificates ---- */

/* In PKI_DIR: an authority that is trusted as well, while the cluster gets another one. */
#define PKI_OTHER_CA "other-ca.pem"

/* The folder that QEMU's certificates for migrations come from. */
void pki_qemu_folder(char *out, size_t size);

/* Issues and installs another one, if this host has one that is not good enough any more: for its present
 * name and these addresses, by its own copy of the authority's key. */
int pki_renew(const char *name, const char *const *addresses, unsigned n, struct json_object *result,
              struct err *err);
/* Keeps the serial numbers of certificates that count no more, with spaces between them. A host that has none
 * of the cluster's own is left as it is. */
int pki_note_revoked(const char *list, struct err *err);
/* Has libvirt and QEMU refuse them, unless they do so already. */
int pki_refuse_revoked(struct json_object *result, struct err *err);
/* Starts libvirt's TLS socket if it is off. If it stays off and `trouble` is empty, writes the remedy there.
 */
void pki_keep_listening(struct json_object *result, char *trouble, size_t size);

#endif
