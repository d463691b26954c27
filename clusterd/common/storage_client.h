/*
 * storage_client.h - the identity under which a file server keeps a host's locks (C8).
 *
 * The volume agent reports it, the journal stores it, and another host's agent receives it, as one line:
 *
 *     PROTOCOL OBSTACLE LEASE_S SERVER ACCESS NAME
 *     nfs4.2 none 90 10.0.0.9 2049 Linux NFSv4.2 node1
 *     ceph none 300 FSID admin 10.0.0.1:0/2711093544
 */
#ifndef CLUSTERD_COMMON_STORAGE_CLIENT_H
#define CLUSTERD_COMMON_STORAGE_CLIENT_H

#define STORAGE_CLIENT_SIZE 384

/* Exit codes of the action release-locks. After any other failure, it is repeated. */
#define RELEASE_EXIT_REFUSED 4 /* OCF_ERR_PERM: another attempt would not help, or would be unsafe */
#define RELEASE_EXIT_ALIVE   8 /* a sign of life that may be older than the power-off */

enum client_protocol {
    CLIENT_NFS40,
    CLIENT_NFS41,
    CLIENT_NFS42,
    CLIENT_CEPH,
    CLIENT_OTHER,
    CLIENT_PROTOCOLS
};

/* Why the client's locks cannot be released. */
enum client_obstacle {
    OBSTACLE_NONE,
    OBSTACLE_PROTOCOL,
    OBSTACLE_RECOVERS_LOCKS,
    OBSTACLE_KERBEROS,
    OBSTACLE_LOCALHOST,
    OBSTACLE_RENAMED,
    OBSTACLE_UNIDENTIFIED,
    OBSTACLE_NO_KEYRING,
    CLIENT_OBSTACLES
};

struct storage_client {
    enum client_protocol protocol;
    enum client_obstacle obstacle;
    unsigned lease_s; /* how long the locks outlive a crashed client; 0: not known */
    char server[64];  /* NFS: its IP address; Ceph: the fsid */
    char access[64];  /* NFS: the TCP port; Ceph: the user */
    char name[208];   /* NFS: the client owner; Ceph: the client's address and nonce */
};

static inline bool storage_client_is_nfs4(const struct storage_client *c)
{
    return c->protocol <= CLIENT_NFS42;
}

bool storage_client_parse(const char *line, struct storage_client *out);
void storage_client_format(const struct storage_client *c, char out[STORAGE_CLIENT_SIZE]);
/* For people. The state stores the text, but not the remedy. */
const char *client_obstacle_text(enum client_obstacle obstacle);
const char *client_obstacle_remedy(enum client_obstacle obstacle);

#endif
