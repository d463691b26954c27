/* login.h - the person behind a client process, for the event history. */
#ifndef CLUSTERD_SERVICE_LOGIN_H
#define CLUSTERD_SERVICE_LOGIN_H

#include <sys/types.h>

#define LOGIN_SIZE 32

/* The user who logged in to start this root process; sudo and su do not change that. "root" if no login
 * started it, as for a service. "uid-N" for a user who is not in /etc/passwd. */
void login_of(pid_t pid, char name[LOGIN_SIZE]);

#endif
