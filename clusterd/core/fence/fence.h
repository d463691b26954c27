/*
 * fence.h - what the parameters of a fence device say: KEY=VALUE goes to its agent as it is, KEY.NODE=VALUE
 * is the agent's KEY when that node is its target (as Pacemaker's pcmk_host_map says it).
 */
#ifndef CLUSTERD_CORE_FENCE_H
#define CLUSTERD_CORE_FENCE_H

#include "core/event.h"

/* What a lost node loses by it. */
enum fence_kind {
    FENCE_POWER,
    FENCE_FABRIC, /* its way to disks, or to a network: what runs there runs on */
    FENCE_KEYS    /* its right to write to disks, for which it has to register a key after each boot */
};
enum fence_kind fence_kind(const char *agent);

/* The exit status of an agent's `status`. */
#define FENCE_SAYS_ON  0
#define FENCE_SAYS_OFF 2

/* N5: the agent reports OFF as soon as it has left a message for the node, which may still run. */
bool fence_is_message(const char *agent);
#define FENCE_MESSAGE_WHY "SBD only reports that a message was written, not that the host is powered off"
/* Refuses such an agent for a new device (RC_USAGE, err says why). Stored ones and documents stay valid. */
int fence_check_agent(const char *agent, struct err *err);

/* Whether the agent is fence_ipmilan, or another name of it. */
bool fence_uses_ipmitool(const char *agent);
/* The error of such an agent whenever ipmitool fails before the agent's own timeout. */
#define FENCE_NO_STATUS "Unable to obtain correct plug status"

/* These classify a parameter's name, which is KEY or KEY.NODE. A password does not select a machine. */
bool fence_key_is_password(const char *key);
bool fence_key_is_address_or_user(const char *key);

/* What KEY (the first len bytes of key) is for this node alone; NULL: nothing of its own. */
const char *fence_own(const struct kv *param, unsigned params, const char *key, size_t len, const char *node);
/* Like fence_own(), but falls back to the value for all nodes, as the agent's input does. */
const char *fence_value(const struct kv *param, unsigned params, const char *key, size_t len,
                        const char *node);
/*
 * D7: the disk's world wide name in a path that an agent is given, which is the same on all hosts:
 * hexadecimal digits. NULL: it is named otherwise, as "/dev/sdc", which is another disk on each host and
 * after each boot.
 */
const char *fence_disk_name(const char *path, size_t len, size_t *name_len);
/*
 * S1, S3: refuses (RC_USAGE, err says why) what is no agent's parameter, and a device of several nodes whose
 * agent would not be told which one to switch off: one KEY must be another for each of them.
 */
int fence_check(const char *agent, const char *const *node, unsigned nodes, const struct kv *param,
                unsigned params, struct err *err);

#endif
