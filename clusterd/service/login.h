/* login.h - finds the login user of a client process, for the event history. */
#ifndef CLUSTERD_SERVICE_LOGIN_H
#define CLUSTERD_SERVICE_LOGIN_H

#include <stddef.h>
#include <sys/types.h>

#define LOGIN_SIZE 32

/* Gets the user whose login session started this root process; sudo and su do not change that user. The
 * name is "root" for a process without a login, such as a service, and "uid-N" for a user who is not in
 * /etc/passwd. */
void login_get_process_user_name(pid_t pid, char name[LOGIN_SIZE]);
/* Gets a user's name from /etc/passwd. Returns false, with the name "uid-N", if the user is not there. */
bool login_find_local_user(uid_t uid, char name[LOGIN_SIZE]);
/* Gets the user from the first `length` bytes of `by`, which are "USER@NODE". USER may contain '@'. The name
 * is empty if there is no user. */
void login_get_requester(const char *by, size_t length, char name[LOGIN_SIZE]);

#endif
