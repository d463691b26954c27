/*
 * ssh.h - opens one SSH master connection per host, which all later commands share.
 *
 * Any authentication that ssh supports works: an agent, a key, or a password that is typed once.
 */
#ifndef CLI_SSH_H
#define CLI_SSH_H

#include "common/err.h"

#define SSH_ARGS 12

/* Logs in to those of the n hosts that have no connection yet, as root unless the host is USER@HOST.
 * Logins without a prompt run in parallel; the others then prompt on the terminal one at a time. err[i] is
 * set if host i fails. */
void ssh_login(const char *const *hosts, unsigned n, struct err *error_per_host);
/* Fills argv with the ssh command line up to, but excluding, the host. Returns the number of words. */
unsigned ssh_build_base_argv(const char *host, const char *argv[SSH_ARGS]);
/* Closes all connections. Also runs automatically when clusterctl exits. */
void ssh_logout(void);

struct worker;
/* Like ssh_login(), for a command's only host. A worker (else NULL) shares a connection that the user's
 * clusterctl opens in its ssh_socket_directory(), with the user's keys and terminal. */
void ssh_login_as_user(const struct worker *w, const char *host, struct err *err);
const char *ssh_socket_directory(void);

#endif
