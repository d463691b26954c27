/*
 * event.h - facts: everything that the core may know arrives as one of these, time included.
 *
 * An event is the payload of a journal entry. One shape serves all kinds, so there is one codec, one fuzzer
 * and one line in the log; what a field means for a kind stands in EVENT_LIST. Who may propose what:
 *   D  decisions, by the term's coordinator alone (they come out of core_decide)
 *   F  facts of a node about itself, proposed by that node
 *   C  commands of an operator, proposed by the node that he asked
 * An event is applied by every node in the journal's order; what is impossible is rejected, by every node
 * alike, with a reason (core_apply).
 */
#ifndef CLUSTERD_CORE_EVENT_H
#define CLUSTERD_CORE_EVENT_H

#include "common/buf.h"
#include "common/err.h"
#include "common/name.h"

#include <stddef.h>
#include <stdint.h>

#define TEXT_SIZE       384         /* a why, an error, with its NUL */
#define EVENT_TEXT_MAX  (48 * 1024) /* bytes of `text`: a domain XML, an agent's exit reason */
#define EVENT_KV_MAX    1024        /* pairs in one event */
#define EVENT_VALUE_MAX 4096        /* bytes of one value */
#define EVENT_FORMAT    1           /* version of the encoding */

/* What this build can do (A13). docs/dev/data-formats.md gives the level of each release. */
#define FEATURE_LEVEL 11

/* X(kind, key in the audit trail, who, feature level since which it exists: A13). New ones go to the end: a
 * kind's number is what stands in the journal. */
#define EVENT_LIST(X)                                                                                        \
    /* by the shell, out of the journal's OPEN entry: origin, session, num = term, kv boot */                \
    X(EV_OPEN, "term-open", 'D', 1)                                                                          \
    /* a daemon is there: node, session, kv name boot memory_mib cpus feature_level version;                 \
       after = the session that the state had of it (level 2), userspace = which of this boot (level 3) */   \
    X(EV_NODE_UP, "node-up", 'F', 1)                                                                         \
    /* node, id = its session; num: 0 = clusterd gone while corosync stays (N2), 1 = out of the membership   \
     */                                                                                                      \
    X(EV_NODE_LOST, "node-lost", 'D', 1)                                                                     \
    /* "empty, leaving" (N2): node */                                                                        \
    X(EV_NODE_LEFT, "node-left", 'F', 1)                                                                     \
    /* what runs on a node (C3): node, index = applied and acted upon up to here, num = term,                \
       flag complete: VMs that are not listed are absent; kv uuid = obs_state key */                         \
    X(EV_INVENTORY, "inventory", 'F', 1)                                                                     \
    /* id = job, node, num = 0 or an OCF/agent exit code, obs, text = exit reason, kv = what it printed */   \
    X(EV_JOB_RESULT, "job-result", 'F', 1)                                                                   \
    /* num = deadline kind, id, index as in struct deadline */                                               \
    X(EV_DEADLINE, "deadline", 'D', 1)                                                                       \
    /* start a job: num = job kind, node = executor, to, subject = VM, volume or fence device, id = op */    \
    X(EV_JOB, "job", 'D', 1)                                                                                 \
    /* begin an operation that nobody commanded: num = op kind, subject = VM, node = from, to, id = parent   \
     */                                                                                                      \
    X(EV_OP_BEGIN, "op-begin", 'D', 1)                                                                       \
    /* id = op, num = op state, text = error */                                                              \
    X(EV_OP_END, "op-end", 'D', 1)                                                                           \
    /* C6: subject = VM, its saved state is consumed: from now on it is never restored again */              \
    X(EV_CONSUME, "saved-state-consumed", 'D', 1)                                                            \
    /* C6: subject = VM, its saved state is void (a cold start follows) */                                   \
    X(EV_VOID, "saved-state-void", 'D', 1)                                                                   \
    /* subject = VM, to = its new owner; nothing runs */                                                     \
    X(EV_ASSIGN, "assign", 'D', 1)                                                                           \
    /* node is empty now: its mode becomes drained */                                                        \
    X(EV_NODE_DRAINED, "node-drained", 'D', 1)                                                               \
    /* N3: an operator's confirmation holds: node, id = its op */                                            \
    X(EV_NODE_DOWN, "node-confirmed-down", 'D', 1)                                                           \
    /* commands; subject is the object's name, kv the arguments as on the command line */                    \
    X(EV_CMD_OPTION_SET, "option-set", 'C', 1)               /* kv */                                        \
    X(EV_CMD_NODE_DRAIN, "node-drain", 'C', 1)               /* node; kv mode blocked until by_ms at_ms */   \
    X(EV_CMD_NODE_RESUME, "node-resume", 'C', 1)             /* node; kv failback=now|later|no */            \
    X(EV_CMD_NODE_FENCE, "node-fence", 'C', 1)               /* node */                                      \
    X(EV_CMD_NODE_CONFIRM_DOWN, "node-confirm-down", 'C', 1) /* node; flag force */                          \
    X(EV_CMD_VM_ADD, "vm-add", 'C', 1)         /* subject, text = domain XML, kv of vm_spec + settings */    \
    X(EV_CMD_VM_REMOVE, "vm-remove", 'C', 1)   /* subject */                                                 \
    X(EV_CMD_VM_SET, "vm-set", 'C', 1)         /* subject, kv */                                             \
    X(EV_CMD_VM_START, "vm-start", 'C', 1)     /* subject; to = node or 0 */                                 \
    X(EV_CMD_VM_STOP, "vm-stop", 'C', 1)       /* subject; flag force, flag save */                          \
    X(EV_CMD_VM_RESET, "vm-reset", 'C', 1)     /* subject */                                                 \
    X(EV_CMD_VM_MIGRATE, "vm-migrate", 'C', 1) /* subject; to = node or 0; kv mode=live|quick */             \
    X(EV_CMD_VOLUME_ADD, "volume-add", 'C', 1) /* subject; kv type source path */                            \
    X(EV_CMD_VOLUME_REMOVE, "volume-remove", 'C', 1) /* subject */                                           \
    X(EV_CMD_FENCE_ADD, "fence-add", 'C', 1) /* subject; num = level; kv agent, nodes=1,2, param.K[.NODE];   \
       flag force (level 2): in place of the one of that name */                                             \
    X(EV_CMD_FENCE_REMOVE, "fence-remove", 'C', 1) /* subject */                                             \
    X(EV_CMD_FENCE_TEST, "fence-test", 'C', 1)     /* subject */                                             \
    X(EV_CMD_OP_CANCEL, "op-cancel", 'C', 1)       /* id = op */                                             \
    /* A13: num = the feature level from here on; all members have reported that they can */                 \
    X(EV_LEVEL, "feature-level", 'D', 2)                                                                     \
    /* N4: high availability pauses; kv for_ms: it goes on by itself after that */                           \
    X(EV_CMD_DISARM, "disarm", 'C', 2)                                                                       \
    X(EV_CMD_ARM, "arm", 'C', 2)                                                                             \
    /* kv kind, vm…, possible=1,2, preferred=2, heartbeat_ms; and id = rule */                             \
    X(EV_CMD_RULE_ADD, "rule-add", 'C', 2)                                                                   \
    X(EV_CMD_RULE_REMOVE, "rule-remove", 'C', 2)                                                             \
    X(EV_CMD_NODE_ADD, "node-add", 'C', 2)       /* subject = its name; node = its id; kv address */         \
    X(EV_CMD_NODE_REMOVE, "node-remove", 'C', 2) /* node */                                                  \
    /* the journal has it as a member, or has it no more (A9): node */                                       \
    X(EV_NODE_ADDED, "node-added", 'D', 2)                                                                   \
    X(EV_NODE_REMOVED, "node-removed", 'D', 2)                                                               \
    /* where corosync reaches it: node; kv address, userspace as in node-up */                               \
    /* from level 8, it also has kv hugepages_mib */                                                         \
    X(EV_NODE_ADDRESS, "node-address", 'F', 2)                                                               \
    /* A16: id = set of the nodes given up, index and num: up to which entry, and which time, was known */   \
    X(EV_QUORUM_FORCED, "quorum-forced", 'D', 2)                                                             \
    /* the operator's word of then, that it is down, is looked at: node */                                   \
    X(EV_NODE_GIVEN_UP, "node-given-up", 'D', 2)                                                             \
    /* stands in the place of a command of that node's which was not committed in time, so that it does not  \
       happen when nobody expects it any more: node, subject, text = the command */                          \
    X(EV_WITHDRAWN, "withdrawn", 'F', 2)                                                                     \
    /* a VM's disks have moved while it ran there: node, subject, index = applied when that was looked at,   \
       text = its domain XML from now on, kv disk as in vm-add. With memory_mib (level 3) the rest of the    \
       definition follows, too: kv cpus network as in vm-add, restart = why it needs one, stuck_live=1.      \
       next = hash of the VM's next definition: with left, what differs in it, that one follows instead, and \
       is based on the hash num, id; with next_is=done the VM has all of it already */                       \
    X(EV_VM_DISKS, "vm-disks-moved", 'F', 2)                                                                 \
    /* its clusterd was asked to end, and VMs run on (N2): node */                                           \
    X(EV_NODE_STOPPED, "node-stopped", 'F', 2)                                                               \
    /* a volume that is mounted there was looked at: node, subject, num: 0 = it works, 1 = it has failed,    \
       text = why; kv size_bytes free_bytes */                                                               \
    X(EV_VOLUME_SEEN, "volume-seen", 'F', 2)                                                                 \
    /* its corosync.conf names all members (A9): node, index = applied when it was written */                \
    X(EV_NODE_LISTS, "node-lists", 'F', 2)                                                                   \
    /* it was removed, and corosync.conf need not name it any more (A9): node */                             \
    X(EV_NODE_FORGOTTEN, "node-forgotten", 'D', 2)                                                           \
    /* another definition: subject, text = domain XML, kv uuid memory_mib cpus disk network as in vm-add,    \
       was = hash of the definition that it changes, left = what differs, for people */                      \
    X(EV_CMD_VM_EDIT, "vm-edit", 'C', 3)                                                                     \
    /* a VM is gone, and the cluster did not order it: node, subject, index as in an inventory; kv cause;    \
       text = what is known of it */                                                                         \
    X(EV_VM_ENDED, "vm-ended", 'F', 3)                                                                       \
    /* what a VM takes from its host was looked at: node, subject, index, num: 0 = all is there, 1 = not,    \
       text = what is missing; kv files = checksum of what it has there on no volume, own = the first of     \
       that, unnamed=yes: it runs on a file that has lost its name, fixed = why it can neither move live nor \
       be saved */                                                                                           \
    X(EV_VM_HOST, "vm-host", 'F', 3)                                                                         \
    /* not all of a VM's snapshots or checkpoints could be kept: node, subject, text */                      \
    X(EV_VM_SNAPSHOTS, "vm-snapshots", 'F', 3)                                                               \
    /* a VM's disks move to other volumes: subject; to = node that it moves to then, or 0; kv volume=NAME,   \
       then disk=PATH for each that goes there (none: all), again volume= …; mode=live|quick, keep=yes,    \
       limit = bytes a second */                                                                             \
    X(EV_CMD_VM_STORAGE, "vm-storage", 'C', 4)                                                               \
    X(EV_CMD_VOLUME_DRAIN, "volume-drain", 'C', 4) /* subject; kv to=NAME limit */                           \
    X(EV_CMD_VOLUME_SET, "volume-set", 'C', 4)     /* subject; kv limit */                                   \
    /* to a host outside of the cluster: subject; kv uri network.OLD=NEW pool keep limit, check=yes: it is   \
     * only looked whether it could move */                                                                  \
    X(EV_CMD_VM_LEAVE, "vm-hand-over", 'C', 4)                                                               \
    /* H1: an operator's word that no host outside of the cluster has it, or ever runs it: subject */        \
    X(EV_CMD_VM_RECLAIM, "vm-reclaim", 'C', 4)                                                               \
    /* who is told of what: subject; kv program= and recipient=, or mail=; kind=WORD for each, param.KEY;    \
     * flag force: in place of the one of that name */                                                       \
    X(EV_CMD_ALERT_ADD, "alert-add", 'C', 5)                                                                 \
    X(EV_CMD_ALERT_REMOVE, "alert-remove", 'C', 5) /* subject */                                             \
    X(EV_CMD_ALERT_TEST, "alert-test", 'C', 5)     /* subject */                                             \
    /* a VM is down and nothing can start it now, for alerts: subject, text = why */                         \
    X(EV_VM_DOWN, "vm-down", 'D', 5)                                                                         \
    /* what its guest agent and its console say: node, subject, index as in an inventory, num = enum         \
       guest_state, text = what is known */                                                                  \
    X(EV_VM_GUEST, "vm-guest", 'F', 6)                                                                       \
    /* A12: subject = its volume; or kv path = its device */                                                 \
    X(EV_CMD_WITNESS_ADD, "witness-add", 'C', 6)                                                             \
    X(EV_CMD_WITNESS_REMOVE, "witness-remove", 'C', 6)                                                       \
    /* it was lost with half of the nodes, and gets time to come back: node, id = its loss */                \
    X(EV_NODE_AWAITED, "node-awaited", 'D', 6)                                                               \
    /* it was lost again and again, and gets no VMs that others can take: node */                            \
    X(EV_NODE_UNSTEADY, "node-unsteady", 'D', 6)                                                             \
    /* W2: node; num = ms after the last answer of a majority within which its watchdog has surely reset it, \
       if its VMs have not ended before; 0: it promises nothing any more. index = the watchdog's own part */ \
    X(EV_NODE_ARMED, "node-armed", 'F', 6)                                                                   \
    X(EV_WITNESS_REMOVED, "witness-removed", 'D', 6) /* A12: the journal's members have it no more */        \
    /* another cluster may send its replicas: subject; kv volume share prove=1 param.hash = of the secret    \
       that its key has */                                                                                   \
    X(EV_CMD_SITE_ACCEPT, "site-accept", 'C', 6)                                                             \
    /* VMs can be replicated there: subject; kv addresses, peer and param.secret of its key */               \
    X(EV_CMD_SITE_ADD, "site-add", 'C', 6)                                                                   \
    X(EV_CMD_SITE_REMOVE, "site-remove", 'C', 6) /* subject */                                               \
    /* it has shown its authority, and the secret or that it has ours: subject; kv peer */                   \
    X(EV_CMD_SITE_PAIR, "site-paired", 'C', 6)                                                               \
    X(EV_CMD_REPLICA_ADD, "replica-add", 'C', 6) /* subject; kv site disks every_ms points limit … */      \
    /* subject; kv every_ms points limit hours address begin_ms paused=1|0 sync=1 */                         \
    X(EV_CMD_REPLICA_SET, "replica-set", 'C', 6)                                                             \
    X(EV_CMD_REPLICA_REMOVE, "replica-remove", 'C', 6) /* subject; flag force */                             \
    /* by the program that keeps it: subject, text = why; kv state; or proven = ms since 1970; or            \
       taken_over=1|0, id = asked (H2) */                                                                    \
    X(EV_CMD_REPLICA_REPORT, "replica-report", 'C', 6)                                                       \
    /* H1: the site that has its replica wants the VM: subject, id = that wish; kv site */                   \
    X(EV_CMD_REPLICA_GIVE, "replica-give", 'C', 6)                                                           \
    /* copies of its replicas were started here: subject; kv replicas unproven proven; text = one that did   \
       not come up, and why */                                                                               \
    X(EV_CMD_SITE_REPORT, "site-report", 'C', 6)                                                             \
    /* a network of that name, or what there is of it anew: subject; kv subnet roles order limit */          \
    X(EV_CMD_NETWORK_ADD, "network-add", 'C', 6)                                                             \
    X(EV_CMD_NETWORK_REMOVE, "network-remove", 'C', 6) /* subject */                                         \
    /* where it is in networks: node; kv NAME=ADDRESS, with ",down" where its link is; "": nowhere */        \
    X(EV_NODE_NETWORKS, "node-networks", 'F', 6)                                                             \
    X(EV_CMD_NODE_SET, "node-set", 'C', 6) /* node; kv migration=auto|off */                                 \
    /* what its QEMU can offer to guests: node, text = features; kv models, each with how many it has */     \
    X(EV_NODE_PROCESSOR, "node-processor", 'F', 6)                                                           \
    /* and what a VM uses of it: node, subject, index; text = features, or id = their known number; */       \
    /* level 8: neither if it uses none; num = 1 if it gets the CPU of each host */                          \
    X(EV_VM_PROCESSOR, "vm-processor", 'F', 6)                                                               \
    /* a host's certificates: node, text = what is wrong; kv serials, tls=no */                              \
    X(EV_NODE_CERTIFICATE, "node-certificate", 'F', 6)                                                       \
    /* what was done that a live migration ends: node, subject, id = its operation, text */                  \
    X(EV_VM_STEP, "vm-step", 'F', 6)                                                                         \
    /* D9: node, subject = volume, num = enum nonce_step, which says what index, id and text are */          \
    X(EV_VOLUME_NONCE, "volume-nonce", 'F', 7)                                                               \
    /* D9: node cannot write its journal, so it takes no part in verifying volume `subject` */               \
    X(EV_VOLUME_UNVERIFIED, "volume-unverified", 'D', 7)                                                     \
    /* D9: the storage that a node sees becomes the volume: subject; to = that node or 0 */                  \
    X(EV_CMD_VOLUME_ACCEPT, "volume-accept", 'C', 7)                                                         \
    /* N5: node has queried fence device `subject` about node `to`: index = applied when it began, num: 0 =  \
     * ON, 2 = OFF, 1 = no answer, text = why */                                                             \
    X(EV_FENCE_SEEN, "fence-seen", 'F', 7)                                                                   \
    /* N5: node is alive, although fence device `subject` has reported it as off: index = applied */         \
    X(EV_FENCE_REFUTED, "fence-refuted", 'F', 7)                                                             \
    /* D10, D11: the files that a VM has: node, subject, index; text = common/image_list.h; num = 1: it has  \
       stopped, and their times are final */                                                                 \
    X(EV_VM_IMAGES, "vm-images", 'F', 7)                                                                     \
    /* the coordinator holds the floating address: node; kv address; or text = why it cannot */              \
    X(EV_CLUSTER_ADDRESS, "cluster-address", 'F', 7)                                                         \
    /* its hardware and QEMU features: node, text = the words of domain/features.h */                        \
    X(EV_NODE_OFFERS, "node-offers", 'F', 7)                                                                 \
    /* the machine type that a VM runs with: node, subject, index; text = the type */                        \
    X(EV_VM_MACHINE, "vm-machine", 'F', 7)                                                                   \
    /* N6: node, num = enum libvirt_health, text = what was found and done */                                \
    X(EV_NODE_LIBVIRT, "node-libvirt", 'F', 7)                                                               \
    /* the measured gain of a balancer's migration: subject = VM, node = source, to = target */              \
    X(EV_BALANCE_RESULT, "balance-result", 'D', 7)                                                           \
    X(EV_CMD_NODE_WAKE, "node-wake", 'C', 7) /* N7: node */                                                  \
    /* N8: kv nodes=1,2 (none: all), the settings of struct rolling, at_ms; vm for each that cannot leave */ \
    X(EV_CMD_ROLLING_UPDATE, "rolling-update", 'C', 7) /* level 9: kv ignore_storage, as in a drill */       \
    X(EV_CMD_OP_PAUSE, "op-pause", 'C', 7)             /* id = op */                                         \
    X(EV_CMD_OP_RESUME, "op-resume", 'C', 7)           /* id = op */                                         \
    /* id = op, num = enum rolling_step, node = host, index = rolling.step_index; to = the canary's peer */  \
    X(EV_ROLLING_STEP, "update-step", 'D', 7)                                                                \
    /* G3: node, subject, index as in an inventory; num = enum check_state, text = the answer; kv check */   \
    /* and, from level 11, rebooted */                                                                       \
    X(EV_VM_CHECK, "vm-check", 'F', 7)                                                                       \
    /* node; text = the networks of VMs that have no uplink there, one for each line */                      \
    X(EV_NODE_UPLINKS, "node-uplinks", 'F', 7)                                                               \
    /* why a running VM can neither migrate live nor be saved: node, subject, index; text, kv disk_job */    \
    X(EV_VM_BLOCKER, "vm-blocker", 'F', 8)                                                                   \
    /* K8: it is absent, and gets time to rejoin before it counts as lost: node, id = its session */         \
    X(EV_NODE_ISOLATED, "node-isolated", 'D', 8)                                                             \
    /* K2: node has applied the options and fence devices up to entry `index` */                             \
    X(EV_NODE_POLICY, "node-policy", 'F', 8)                                                                 \
    /* node had no quorum for num ms: text = when, and what it did; subject = a VM, or none */               \
    X(EV_QUORUM_OUTAGE, "quorum-outage", 'F', 8)                                                             \
    /* D15: subject, text = description; kv action name bytes relative confirm_images, and each disk */      \
    X(EV_CMD_VM_DISK_CHANGE, "vm-disk-change", 'C', 8)                                                       \
    X(EV_CMD_VM_BACKUP, "vm-backup", 'C', 8) /* subject; kv dir keep, or cancel */                           \
    /* subject, text = error; kv state, dir, and the new recovery point; id = request or, if overdue,        \
     * done_ms                                                                                               \
     */                                                                                                      \
    X(EV_CMD_BACKUP_REPORT, "backup-report", 'C', 8)                                                         \
    X(EV_CMD_ROLE_ADD, "role-add", 'C', 8)       /* subject; kv group level vms; flag force: replace it */   \
    X(EV_CMD_ROLE_REMOVE, "role-remove", 'C', 8) /* subject */                                               \
    /* N9: kv nodes=1,2 (none: all), volume, settle_ms, boot_ms, until_ms, at_ms */                          \
    X(EV_CMD_DRILL, "drill", 'C', 8)                                                                         \
    /* for alerts: kv vm for each VM; num = 1: no other node could restart them, 0: one could again */       \
    X(EV_VM_READINESS, "vm-readiness", 'D', 9)                                                               \
    /* C7: the lock that refused a VM's start is gone: node, subject, index as in an inventory */            \
    X(EV_VM_UNLOCKED, "vm-unlocked", 'F', 9)                                                                 \
    /* D16: subject restarts without its pending changes; num = xml_hash.lo of the definition with them */   \
    X(EV_VM_FALLBACK, "vm-fallback", 'D', 9)                                                                 \
    /* D16: the pending changes of subject are dropped */                                                    \
    X(EV_CMD_VM_DISCARD, "vm-discard", 'C', 9)                                                               \
    /* D14: subject, node; kv order, command, key, digest. With an id, it only updates that operation. */    \
    X(EV_CMD_CREATE, "create", 'C', 9)                                                                       \
    /* D17: begins OP_REPLACE: subject; id = its OP_CREATE */                                                \
    X(EV_CMD_VM_HOLD, "vm-hold", 'C', 9)                                                                     \
    /* D17: subject; the new definition, as in EV_CMD_VM_EDIT; id = its OP_CREATE */                         \
    X(EV_CMD_VM_REPLACE, "vm-replace", 'C', 9)                                                               \
    /* N10: node; index = applied when the check began; kv: the results of `host storage` */                 \
    X(EV_NODE_STORAGE, "node-storage", 'F', 9)                                                               \
    X(EV_CMD_VM_REBOOT, "vm-reboot", 'C', 9) /* subject */                                                   \
    /* subject; kv to; text: the new definition; num = xml_hash.lo of the old one. With kv announce, only    \
     * the replica site learns the name (vm/rename.h). */                                                    \
    X(EV_CMD_VM_RENAME, "vm-rename", 'C', 9)                                                                 \
    X(EV_CMD_VLAN_ADD, "vlan-add", 'C', 9)       /* subject; kv id parent */                                 \
    X(EV_CMD_VLAN_REMOVE, "vlan-remove", 'C', 9) /* subject */                                               \
    /* node; index = applied when the work began; kv VLAN=ERROR, where "" means that its bridge works */     \
    X(EV_NODE_VLANS, "node-vlans", 'F', 9)                                                                   \
    /* node, subject, index as in an inventory; num = enum vm_condition */                                   \
    X(EV_VM_CONDITION, "vm-condition", 'F', 10)                                                              \
    /* node; kv profile, for each that fails its start test; text = the error of the first */                \
    X(EV_NODE_START_TEST, "node-start-test", 'F', 10)                                                        \
    /* node; text = the networks of VMs with an STP delay there, one for each line; num = the longest, in ms \
     */                                                                                                      \
    X(EV_NODE_STP, "node-stp", 'F', 10)                                                                      \
    X(EV_CMD_SHUTDOWN, "cluster-shutdown", 'C', 10) /* N11: kv by_ms; flag save */                           \
    /* id = the shutdown's operation, num = the next enum shutdown_phase; level 11: index = the unreachable  \
     * hosts */                                                                                              \
    X(EV_SHUTDOWN_STEP, "shutdown-step", 'D', 10)                                                            \
    /* an empty node is gone after a cluster shutdown: node, id = its session */                             \
    X(EV_SHUTDOWN_HOST_OFF, "shutdown-host-off", 'D', 10)                                                    \
    /* L3: kv for=VM, then its steps: displace, migrate or start = "NODE VM"; EV_OP_BEGIN has the same */    \
    X(EV_CMD_MAKE_ROOM, "make-room", 'C', 10)                                                                \
    /* id = the plan, subject = the waiting VM whose remaining steps are dropped; text = why it has failed   \
     */                                                                                                      \
    X(EV_ROOM_RELEASED, "room-released", 'D', 10)                                                            \
    X(EV_CMD_WITNESS_SET, "witness-set", 'C', 10) /* kv zone */                                              \
    X(EV_SPLIT_KEPT, "split-kept", 'D', 10)       /* K11: id = the isolated nodes that are left running */   \
    X(EV_OUTAGE_OVER, "outage-over", 'D', 10)                                                                \
    /* K1: the announced defaults replace the values of the options that nobody has set */                   \
    X(EV_DEFAULTS, "new-defaults", 'D', 11)                                                                  \
    /* whether node can live-migrate to node `to` (node/routes.h): kv route=open|closed; text = why not */   \
    X(EV_NODE_ROUTE, "node-route", 'F', 11)                                                                  \
    /* A13: leaves a level below OLDEST_LEVEL; num = the new level, id = the nodes whose clusterd runs */    \
    X(EV_UPGRADE, "upgrade", 'D', 11)                                                                        \
    /* num = how far the wall clock has jumped, as a signed number of ms (clock_step.h) */                   \
    X(EV_CLOCK_STEP, "clock-step", 'D', 11)                                                                  \
    /* N11: node, id = the shutdown's operation, text = why */                                               \
    X(EV_POWER_OFF_FAILED, "power-off-failed", 'F', 11)                                                      \
    /* A18: node; num = 1: its system disk is slow, 0: no longer */                                          \
    X(EV_NODE_SLOW_DISK, "node-slow-disk", 'D', 11)                                                          \
    /* D20: node has checked its paths to the disks of fence device `subject`, after entry `index`; num = 1: \
     * some are multipath devices; text = a path that lacks its key */                                       \
    X(EV_FENCE_PATHS, "fence-paths", 'F', 11)                                                                \
    /* D7, D8: node; index = applied when the check began; kv as in volume/luns.h */                         \
    X(EV_NODE_LUNS, "node-luns", 'F', 11)                                                                    \
    /* node, subject; index = applied at the failure; num = enum guest_failure; kv count */                  \
    X(EV_GUEST_FAILURE, "guest-failure", 'F', 11)                                                            \
    /* G4: node; it changes nothing, and confirms that node's state (shell/consensus/barrier.h) */           \
    X(EV_BARRIER, "read-barrier", 'F', 11)                                                                   \
    /* node, subject; index = applied when it began; num = quota_hash_disks(); kv disk_bytes snapshots */    \
    X(EV_VM_SIZE, "vm-size", 'F', 11)                                                                        \
    /* G5: subject; id = the operation that `before` is called for, num = enum hook_work */                  \
    X(EV_HOOK_CALL, "hook-call", 'D', 11)                                                                    \
    /* G5: node, subject; id = hook.since, num = enum hook_outcome; text = why it has failed */              \
    X(EV_HOOK_RESULT, "hook-result", 'F', 11)                                                                \
    /* G5: subject; id = a number that the backup has chosen; kv captured: `after` is due, not `before` */   \
    X(EV_CMD_BACKUP_HOOK, "backup-hook", 'C', 11)                                                            \
    /* node; text = a line NETWORK=MTU for each network of VMs (guest/mtu.h) */                              \
    X(EV_NODE_MTUS, "node-mtus", 'F', 11)                                                                    \
    /* subject; text = the secret's hash; kv role power expires_ms; flag force: replace it */                \
    X(EV_CMD_TOKEN_ADD, "token-add", 'C', 11)                                                                \
    X(EV_CMD_TOKEN_REMOVE, "token-remove", 'C', 11) /* subject */

/* What to do about a refusal that the cluster's level is the reason of. */
#define LEVEL_HINT "upgrade clusterd on every node; the feature level then rises automatically"
/* Refuses a kind of event or an option (its name) of a later level than the cluster's. Returns RC_REFUSED. */
int refuse_level(struct err *err, const char *what, unsigned needed, unsigned has);
/* Refuses what a newer version wrote, which is no damage: the text says what it is. Returns RC_REFUSED. */
int refuse_newer(struct err *err, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

enum event_kind {
    EV_NONE = 0,
#define X(kind, key, who, level) kind,
    EVENT_LIST(X)
#undef X
        EV_COUNT
};

/* Flags of an event. */
#define EVF_COMPLETE 1u /* EV_INVENTORY: all that runs is listed */
#define EVF_FORCE    2u /* EV_INVENTORY: since the last one it has ended VMs for want of quorum (S2) */
#define EVF_SAVE     4u
#define EVF_PAUSED   8u  /* JOB_MIGRATE: the target arrives paused (C5) */
#define EVF_HELD     16u /* JOB_LOCK_TRY: the lock is held on node `to`, so it must be refused (C5) */
#define EVF_FOLLOWS  32u /* JOB_MIGRATE: what its firmware has open follows its disks (D4) */
#define EVF_STAYS    64u /* JOB_TAKE_OVER: where that host still has the VM it stays there (H1) */
#define EVF_LOSS                                                                                             \
    128u /* D8: a node has lost its storage: EV_OP_BEGIN of a move, a drain or a fence for that; JOB_MIGRATE \
          */
#define EVF_WARM                                                                                             \
    256u /* JOB_SAVE: node `to` reads its memory while it is written; JOB_RESTORE: there it may be already   \
          */
#define EVF_VOLUME  512u  /* JOB_MIGRATE, OP_TOGETHER: exclusive volumes move with the VM (D13) */
#define EVF_BALANCE 1024u /* OP_LIVE: the balancer chose it; kv waiting, expected as in struct advice */
#define EVF_SLEEP   2048u /* OP_DRAIN: the host is powered off afterwards, to save power (N7) */
#define EVF_CHECK   4096u /* OP_RESET, OP_STOP: the VM's application check has failed (G3) */
/* Level 10. */
#define EVF_IGNORE_UPLINK 8192u  /* a migration, drain or failback may take VMs off their network */
#define EVF_AFTER_CRASH   16384u /* EV_CMD_NODE_RESUME: the VMs that went down with the node return too */
/* Level 11. */
#define EVF_UNENCRYPTED   32768u /* OP_LEAVE, OP_ARRIVE: --unencrypted */
#define EVF_PATIENT       65536u /* JOB_STOP: a guest that is still writing is not forced off (op/stop_wait.h) */
#define EVF_OWNER         (1u << 24) /* a command, OP_CREATE: made with the level own, so quotas apply */
#define EVF_REPAIR        131072u    /* JOB_KEY: the key is registered, but not on all paths (D20) */
#define EVF_OVERRIDE_HOOK 1048576u   /* --force: no hook refuses the operation or its parts (G5) */

/* What is known of one VM on one node (C3). Only OBS_ABSENT frees a claim. */
enum obs_state {
    OBS_UNKNOWN = 0, /* libvirt does not answer, an agent is in flight, … */
    OBS_ABSENT,
    OBS_RUNNING,
    OBS_PAUSED,   /* its memory is there, its vCPUs stand still */
    OBS_INCOMING, /* the incoming half of a live migration: never adopted as running (C5) */
    OBS_COUNT
};
const char *obs_key(enum obs_state o);
enum obs_state obs_from_key(const char *key); /* OBS_UNKNOWN for anything else */

struct kv {
    char *key, *value; /* owned */
};

struct event {
    enum event_kind kind;
    uint32_t origin;  /* node that proposed it */
    uint64_t session; /* that node's daemon session */
    uint64_t
        seq; /* number of the request in that session, from 1; 0: the coordinator's own (never repeated) */
    int64_t time_ms; /* wall clock at the coordinator, for people and windows; no safety rests on it */
    uint32_t flags;
    uint32_t node, to;
    uint64_t id, index, num;
    enum obs_state obs;
    char subject[NAME_SIZE];
    char by[NAME_SIZE];  /* who asked ("root@node1"); empty for the cluster itself */
    char why[TEXT_SIZE]; /* decisions: the rule that fired and the values that it saw */
    char *text;          /* owned; NULL when empty */
    struct kv *kv;       /* owned */
    unsigned kvs;
};

void event_init(struct event *e, enum event_kind kind);
void event_fini(struct event *e);
/* Adds a pair (copied). Returns 0, or RC_BAD_INPUT past a bound, or RC_NO_MEMORY. */
int event_put(struct event *e, const char *key, const char *value);
int event_putf(struct event *e, const char *key, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* The value of a key, or NULL. */
const char *event_get(const struct event *e, const char *key);
/* A text as a number; dflt when it is NULL, or not a whole number of 64 bits. */
uint64_t number_of(const char *text, uint64_t dflt);
/* The value as a number; dflt when absent or not a whole number of 64 bits. */
uint64_t event_get_u64(const struct event *e, const char *key, uint64_t dflt);
int event_set_text(struct event *e, const char *text);
/* Appends the encoding to b; decode is its inverse, total on garbage: RC_CORRUPT and *e initialised, empty;
 * RC_REFUSED for what a newer version wrote (A13). */
void event_encode(const struct event *e, struct buf *b);
int event_decode(struct event *e, const void *data, size_t len, struct err *err);
const char *event_key(enum event_kind k);
/* 'D', 'F', 'C', or 0 for a number outside the list. */
char event_who(enum event_kind k);
/* The feature level that the cluster must have before this kind is proposed (A13); 0 outside the list. */
unsigned event_level(enum event_kind k);

/* Such an event is valid before the cluster has its level. */
static inline bool event_raises_level(enum event_kind kind)
{
    return kind == EV_LEVEL || kind == EV_UPGRADE;
}

#endif
