#include "service/login.h"

#include <glib.h>
#include <pwd.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_LOGIN UINT32_MAX

static unsigned long login_uid(pid_t pid)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/loginuid", (int)pid);
    g_autofree char *text = NULL;

    return g_file_get_contents(path, &text, NULL, NULL) ? strtoul(text, NULL, 10) : 0;
}

/* Avoids getpwuid(), which could block the main loop while it waits for an LDAP server. */
bool login_find_local_user(uid_t uid, char name[LOGIN_SIZE])
{
    FILE *f = fopen("/etc/passwd", "re");
    const struct passwd *user;

    (void)snprintf(name, LOGIN_SIZE, "uid-%lu", (unsigned long)uid);
    if (f == NULL) {
        return false;
    }
    do {
        user = fgetpwent(f);
    } while (user != NULL && user->pw_uid != uid);
    if (user != NULL && strlen(user->pw_name) < LOGIN_SIZE) {
        (void)snprintf(name, LOGIN_SIZE, "%s", user->pw_name);
    }
    (void)fclose(f);
    return user != NULL;
}

void login_get_process_user_name(pid_t pid, char name[LOGIN_SIZE])
{
    unsigned long uid = login_uid(pid);

    if (uid == 0 || uid == NO_LOGIN) {
        (void)snprintf(name, LOGIN_SIZE, "root");
        return;
    }
    (void)login_find_local_user((uid_t)uid, name);
}

void login_get_requester(const char *by, size_t length, char name[LOGIN_SIZE])
{
    const char *at = memrchr(by, '@', length);

    (void)snprintf(name, LOGIN_SIZE, "%.*s", at != NULL ? (int)(at - by) : 0, by);
}
