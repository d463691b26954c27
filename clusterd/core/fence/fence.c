#include "core/fence/fence.h"

#include <string.h>

#include "common/rc.h"

/* Source: the agents of fence-agents 4.12 that declare "fabric_fencing" and belong to storage or networks. */
static const struct {
    const char *agent;
    enum fence_kind kind;
} kinds[] = {{"fence_scsi", FENCE_KEYS},      {"fence_mpath", FENCE_KEYS},
             {"fence_brocade", FENCE_FABRIC}, {"fence_cisco_mds", FENCE_FABRIC},
             {"fence_ifmib", FENCE_FABRIC},   {"fence_sanbox2", FENCE_FABRIC}};

enum fence_kind fence_kind(const char *agent)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strcmp(agent, kinds[i].agent) == 0) {
            return kinds[i].kind;
        }
    }
    return FENCE_POWER;
}

/* Source: get_power_status() of fence_sbd, and msgwait in sbd(8). */
bool fence_is_message(const char *agent)
{
    return strstr(agent, "fence_sbd") != NULL;
}

int fence_check_agent(const char *agent, struct err *err)
{
    if (!fence_is_message(agent)) {
        return 0;
    }
    (void)err_set(err, RC_USAGE, "%.63s cannot confirm that a node was fenced: %s (N5)", agent,
                  FENCE_MESSAGE_WHY);
    err_hint(err, "use a power fencing device (clusterctl fence agents), or set `watchdog` in clusterd.conf");
    return RC_USAGE;
}

/* Whether the first `len` bytes of `text` are one of the words, which end with NULL. */
static bool is_listed(const char *const *words, const char *text, size_t len)
{
    for (; *words != NULL; words++) {
        if (strncmp(*words, text, len) == 0 && (*words)[len] == '\0') {
            return true;
        }
    }
    return false;
}

/* Source: the "symlink" list in fence_ipmilan. */
bool fence_uses_ipmitool(const char *agent)
{
    static const char *const agents[] = {"fence_ipmilan", "fence_ipmilanplus", "fence_ilo3",  "fence_ilo4",
                                         "fence_ilo5",    "fence_imm",         "fence_idrac", NULL};

    return is_listed(agents, agent, strlen(agent));
}

/* An SNMP community is not listed, because it can select a context on the device. */
bool fence_key_is_password(const char *key)
{
    static const char *const keys[] = {"password",
                                       "passwd",
                                       "password_script",
                                       "passwd_script",
                                       "snmp_priv_passwd",
                                       "snmp_priv_passwd_script",
                                       NULL};

    return is_listed(keys, key, strcspn(key, "."));
}

bool fence_key_is_address_or_user(const char *key)
{
    static const char *const keys[] = {"ip", "ipaddr", "ipport", "username", "login", NULL};

    return is_listed(keys, key, strcspn(key, "."));
}

const char *fence_own(const struct kv *param, unsigned params, const char *key, size_t len, const char *node)
{
    for (unsigned i = 0; i < params; i++) {
        const char *own = param[i].key;

        if (strncmp(own, key, len) == 0 && own[len] == '.' && strcmp(own + len + 1, node) == 0) {
            return param[i].value;
        }
    }
    return NULL;
}

const char *fence_value(const struct kv *param, unsigned params, const char *key, size_t len,
                        const char *node)
{
    const char *value = fence_own(param, params, key, len, node);

    for (unsigned i = 0; i < params && value == NULL; i++) {
        if (strncmp(param[i].key, key, len) == 0 && param[i].key[len] == '\0') {
            value = param[i].value;
        }
    }
    return value;
}

const char *fence_disk_name(const char *path, size_t len, size_t *name_len)
{
    static const char *const before[] = {"/dev/disk/by-id/wwn-0x", "/dev/disk/by-id/scsi-3",
                                         "/dev/disk/by-id/dm-uuid-mpath-3", "/dev/mapper/3"};

    for (size_t i = 0; i < sizeof before / sizeof before[0]; i++) {
        size_t n = strlen(before[i]);

        *name_len = len > n && strncmp(path, before[i], n) == 0 ? strspn(path + n, "0123456789abcdef") : 0;
        if (*name_len > 0 && n + *name_len >= len) {
            *name_len = len - n;
            return path + n;
        }
    }
    return NULL;
}

static bool is_one_of(const char *const *node, unsigned nodes, const char *name)
{
    for (unsigned i = 0; i < nodes; i++) {
        if (strcmp(node[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Each node has a value of its own for that key. */
static bool tells_apart(const char *const *node, unsigned nodes, const struct kv *param, unsigned params,
                        const char *key, size_t len)
{
    for (unsigned i = 0; i < nodes; i++) {
        const char *value = fence_own(param, params, key, len, node[i]);

        for (unsigned k = 0; k < i && value != NULL; k++) {
            if (strcmp(value, fence_own(param, params, key, len, node[k])) == 0) {
                return false;
            }
        }
        if (value == NULL) {
            return false;
        }
    }
    return true;
}

int fence_check(const char *agent, const char *const *node, unsigned nodes, const struct kv *param,
                unsigned params, struct err *err)
{
    bool told = nodes < 2 || strcmp(agent, "fence_scsi") == 0; /* clusterd gives each node a key */

    for (unsigned i = 0; i < params; i++) {
        const char *key = param[i].key, *dot = strchr(key, '.');

        if (strncmp(key, "pcmk_", 5) == 0) {
            (void)err_set(err, RC_USAGE, "'%s' is a Pacemaker parameter, not a fence agent parameter", key);
            err_hint(err, "list the nodes with --nodes, and give per-node values as KEY.NODE=VALUE, such as "
                          "plug.node1=3");
            return RC_USAGE;
        }
        if (dot != NULL && !is_one_of(node, nodes, dot + 1)) {
            return err_set(err, RC_USAGE,
                           "parameter '%s' refers to a node that is not in the device's node list", key);
        }
        told = told || (dot != NULL && tells_apart(node, nodes, param, params, key, (size_t)(dot - key)));
    }
    if (!told) {
        (void)err_set(
            err, RC_USAGE,
            "the device covers %u nodes, but no parameter tells the fence agent which one to power off (S1)",
            nodes);
        err_hint(err, "give each node its own value, such as plug.%s=1 plug.%s=2", node[0], node[1]);
        return RC_USAGE;
    }
    return 0;
}
