/*
 * ssh.h - one login for each host, however often it is asked: the first one stays open, and the others go
 * through it. Whatever root's ssh takes will do: an agent, a key, or a password that is typed once.
 */
#ifndef CLI_SSH_H
#define CLI_SSH_H

#include "common/err.h"

#define SSH_ARGS 12

/* Logs in to all n hosts (root@HOST, unless the host names a user) that have no login yet: at once where
 * nothing has to be typed, else one after the other on the terminal. err[i] says why one failed. */
void ssh_login(const char *const *host, unsigned n, struct err *err);
/* Fills argv with ssh's command line up to the host; returns how many words. */
unsigned ssh_command(const char *host, const char *argv[SSH_ARGS]);
/* Ends all logins; so does the end of clusterctl. */
void ssh_logout(void);

#endif
