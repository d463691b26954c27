/*
 * secrets.h - the files that make a host a cluster member: corosync's configuration and key, and the
 * certificates.
 *
 * They are created on the host where `cluster setup` runs, by its program `host`. That host stores them
 * before any other host receives them, so a repeated setup there continues with the same files.
 */
#ifndef CLI_SETUP_SECRETS_H
#define CLI_SETUP_SECRETS_H

#include "decide.h"

struct secrets {
    char *conf;                 /* the text of corosync.conf */
    struct json_object *issued; /* the corosync key and certificates, from the action `issue` (host.h) */
};

/* Reads the secrets that this host already has, and creates the others. Always call secrets_fini()
 * afterwards. */
int secrets_init(struct secrets *s, const struct setup_plan *plan, struct err *err);
void secrets_fini(struct secrets *s);
/* Returns the request that configures the node as a member (agents/host/configure.h), owned by the caller. */
struct json_object *secrets_build_configure_request(const struct secrets *s, const struct setup_plan *plan,
                                                    const struct setup_node *node);
/* Returns the new CA's certificate, which all hosts must trust before any host uses a certificate signed
 * by it. Returns "" if none was issued. */
const char *secrets_ca_certificate(const struct secrets *s, const struct setup_plan *plan);

#endif
