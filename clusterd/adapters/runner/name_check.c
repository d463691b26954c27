#include "adapters/runner/name_check.h"

#include <glib.h>
#include <netdb.h>

#include "common/dns_name.h"

enum { PENDING, RESOLVED, UNRESOLVED };

/* Reference-counted, because the thread may outlive the agent. */
struct name_check {
    char name[DNS_NAME_SIZE];
    gint state; /* atomic */
};

static gpointer resolve(gpointer ctx)
{
    struct name_check *check = ctx;
    struct addrinfo *found = NULL;
    bool resolved = getaddrinfo(check->name, NULL, NULL, &found) == 0;

    if (resolved) {
        freeaddrinfo(found);
    }
    g_atomic_int_set(&check->state, resolved ? RESOLVED : UNRESOLVED);
    g_atomic_rc_box_release(check);
    return NULL;
}

struct name_check *name_check_start(const char *address)
{
    g_autofree char *hosts = NULL;
    struct name_check *check;
    GThread *thread;

    if (!dns_is_name(address) ||
        (g_file_get_contents(HOSTS_FILE, &hosts, NULL, NULL) && !dns_is_needed_for(address, hosts))) {
        return NULL;
    }
    check = g_atomic_rc_box_new0(struct name_check);
    (void)g_strlcpy(check->name, address, sizeof check->name);
    thread = g_thread_try_new("name", resolve, g_atomic_rc_box_acquire(check), NULL);
    if (thread == NULL) {
        g_atomic_rc_box_release(check);
        g_atomic_rc_box_release(check);
        return NULL;
    }
    g_thread_unref(thread);
    return check;
}

void name_check_explain(struct name_check *check, char *reason, size_t size)
{
    g_autofree char *text = NULL;

    if (check == NULL || g_atomic_int_get(&check->state) == RESOLVED) {
        return;
    }
    text = g_strdup_printf("the name '%.80s' was not resolved (add it to " HOSTS_FILE " on every node)%s%s",
                           check->name, reason[0] != '\0' ? ": " : "", reason);
    (void)g_strlcpy(reason, text, size);
}

void name_check_free(struct name_check *check)
{
    if (check != NULL) {
        g_atomic_rc_box_release(check);
    }
}
