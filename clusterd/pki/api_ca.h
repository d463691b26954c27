/*
 * api_ca.h - issues the certificates of the HTTPS API, from a CA of their own.
 *
 * That CA's key is a one-way function of the key of the cluster's libvirt CA. So all nodes have the same API
 * CA without storing or sending it, a new cluster CA replaces it too, and no host trusts what it signs.
 */
#ifndef CLUSTERD_PKI_API_CA_H
#define CLUSTERD_PKI_API_CA_H

#include "pki/pki.h"

/* `names` has the server's names and IP addresses, and ends with NULL. *api_ca gets the CA's certificate. The
 * caller frees it and `server`, also after a failure. */
int api_ca_issue(const struct pki_pair *cluster_ca, const char *const *names, char **api_ca,
                 struct pki_pair *server, struct err *err);

#endif
