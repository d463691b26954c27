#include "volume/ceph_blocklist.h"

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "volume/ceph_tool.h"
#include "volume/server.h"

#define BLOCKLIST_S 25     /* for the command; on a busy host, `ceph` needs seconds just to start */
#define BLOCKED_S   "3600" /* seconds on the blocklist; the same as when Ceph adds a client itself */

static int run_blocklist_command(const char *subcommand, const char *user, const char *client, struct err *e)
{
    const char *const args[] = {"ceph", "osd", subcommand, "add", client, BLOCKED_S, NULL};

    return ceph_tool_run(args, &(struct ceph_call){.user = user, .timeout_s = BLOCKLIST_S}, e);
}

/* Adds the client to the blocklist. Before Ceph 16 the command is "blacklist"; `ceph` reports an unknown
 * command as EINVAL. */
int ceph_blocklist_add(const char *user, const char *client, struct err *e)
{
    int rc = run_blocklist_command("blocklist", user, client, e);

    if (rc == RC_FAILED && strstr(e->msg, "EINVAL") != NULL) {
        return run_blocklist_command("blacklist", user, client, e);
    }
    return rc;
}

/* Without a nonce, or with nonce 0, Ceph would block the whole host, even after its reboot. */
static bool names_one_client(const char *address)
{
    size_t len = strspn(address, "0123456789abcdef.:[]");
    const char *nonce = address + len + 1;

    return len > 0 && address[len] == '/' && *nonce >= '1' && nonce[strspn(nonce, "0123456789")] == '\0';
}

bool ceph_parse_client_status(const char *line, char address[CEPH_ADDRESS_SIZE])
{
    int end = 0;

    return sscanf(line, "instance: client.%*[0-9] (%*[0-9])%79s%n", address, &end) == 1 &&
           line[end] == '\0' && names_one_client(address);
}

int ceph_release_client(const struct storage_client *client, struct err *e)
{
    const char *user = ceph_choose_user(client->access);
    char fsid[sizeof client->server];
    struct err said = ERR_INIT;
    int rc;

    if (!names_one_client(client->name)) {
        return err_set(e, RC_REFUSED, "'%s' is not the address and nonce of a Ceph client", client->name);
    }
    if (ceph_fsid(CEPH_CONF, fsid, sizeof fsid) && strcmp(fsid, client->server) != 0) {
        return err_set(e, RC_REFUSED, CEPH_CONF " is for Ceph cluster %s, but the volume is on %s", fsid,
                       client->server);
    }
    rc = ceph_blocklist_add(user, client->name, &said);
    if (rc == RC_DENIED && strcmp(user, "admin") != 0 && ceph_has_keyring("admin")) {
        rc = ceph_blocklist_add("admin", client->name, &said);
    }
    if (rc == RC_NOT_FOUND) {
        return err_set(e, RC_REFUSED, "program 'ceph' is not installed; run: apt install ceph-common");
    }
    if (rc == RC_DENIED) {
        return err_set(e, RC_REFUSED,
                       "Ceph user '%s' may not blocklist clients; it needs \"mon 'profile rbd'\"", user);
    }
    return rc == RC_OK ? rc
                       : err_set(e, RC_IO, "cannot add %s to the Ceph blocklist: %s", client->name, said.msg);
}
