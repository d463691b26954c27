#include "service/identity.h"

#include <errno.h>
#include <glib.h>
#include <grp.h>
#include <pwd.h>

#include "common/clock.h"
#include "common/ipc.h"
#include "core/role.h"
#include "service/directory.h"

struct identity {
    struct directory *directory;
    gid_t lookers;                     /* 0: that group does not exist */
    uid_t api_user;                    /* 0: that user does not exist */
    const char *groups[ROLES_MAX + 2]; /* of the last client; they point into the state */
};

struct identity *identity_new(void)
{
    const struct group *lookers = getgrnam(IPC_LOOKERS);
    const struct passwd *api_user = getpwnam(IPC_API_USER);
    struct identity *id = g_new0(struct identity, 1);

    id->directory = directory_new();
    id->lookers = lookers != NULL ? lookers->gr_gid : 0;
    id->api_user = api_user != NULL ? api_user->pw_uid : 0;
    return id;
}

void identity_free(struct identity *id)
{
    if (id != NULL) {
        directory_free(id->directory);
        g_free(id);
    }
}

uid_t identity_api_user(const struct identity *id)
{
    return id->api_user;
}

static bool peer_is_in_group(const struct ipc_peer *peer, gid_t gid)
{
    for (size_t i = 0; i < peer->groups; i++) {
        if (peer->group[i] == gid) {
            return true;
        }
    }
    return false;
}

/* Lists the client's groups that grant something in id->groups. Returns true if a lookup is awaited. */
static bool find_groups(struct identity *id, const struct shell *sh, const struct ipc_peer *peer)
{
    const struct state *s = sh != NULL ? shell_state(sh) : NULL;
    const int64_t now = monotonic_ms();
    bool awaited = false;
    unsigned n = 0;

    if (id->lookers != 0 && peer_is_in_group(peer, id->lookers)) {
        id->groups[n++] = IPC_LOOKERS;
    }
    for (unsigned i = 0; s != NULL && i < s->roles; i++) {
        struct directory_answer group;

        if (s->role[i]->group[0] == '\0') {
            continue;
        }
        group = directory_find_group(id->directory, s->role[i]->group, now);
        awaited = awaited || group.awaited;
        if (group.found && peer_is_in_group(peer, group.gid)) {
            id->groups[n++] = s->role[i]->group;
        }
    }
    id->groups[n] = NULL;
    return awaited;
}

/* Returns true if a lookup is awaited. */
static bool find_user(struct identity *id, uid_t uid, char name[LOGIN_SIZE])
{
    struct directory_answer user;

    if (login_find_local_user(uid, name)) {
        return false;
    }
    user = directory_find_user(id->directory, uid, monotonic_ms());
    if (user.found) {
        (void)g_strlcpy(name, user.user, LOGIN_SIZE);
    }
    return user.awaited;
}

int identity_admit(struct identity *id, const struct shell *sh, const struct ipc_peer *peer)
{
    bool awaited, is_member;
    char name[LOGIN_SIZE];

    if (peer->uid == id->api_user && sh != NULL) {
        return 0;
    }
    awaited = find_groups(id, sh, peer);
    is_member = id->groups[0] != NULL;
    if ((is_member && find_user(id, peer->uid, name)) || awaited) {
        return -EAGAIN;
    }
    if (is_member) {
        return 0;
    }
    return sh != NULL ? -EACCES : -IPC_ROLES_UNKNOWN;
}

void identity_fill_context(struct identity *id, const struct ipc_peer *peer, const char *node,
                           struct request_ctx *ctx)
{
    char name[LOGIN_SIZE];

    ctx->uid = peer->uid;
    ctx->groups = NULL;
    if (peer->uid != 0) {
        (void)find_user(id, peer->uid, name);
    }
    if (peer->uid != 0 && peer->uid != id->api_user) {
        (void)find_groups(id, ctx->shell, peer);
        ctx->groups = id->groups;
    }
    (void)g_snprintf(ctx->by, sizeof ctx->by, "%s@%s", peer->uid == 0 ? peer->login : name, node);
}
