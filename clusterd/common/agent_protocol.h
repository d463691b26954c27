/*
 * agent_protocol.h - the parameters that clusterd passes to its agents, and the results that they print.
 *
 * Both sides are generated from these lists. In the shell an unlisted name does not compile; tests/protocol
 * finds unlisted names in the other sources. docs/agent-protocol.md shows how to add one.
 */
#ifndef CLUSTERD_COMMON_AGENT_PROTOCOL_H
#define CLUSTERD_COMMON_AGENT_PROTOCOL_H

#include <stdbool.h>

/* ---- parameters ---- */

/*
 * X(name, type, default, required, unique, short description, long description), as in struct ocf_param and
 * in the order of the agent's meta-data. REPEATED is for a name that the released meta-data lists twice.
 */
#define VM_AGENT_PARAMS(X, REPEATED)                                                                         \
    X(config, OCF_STRING, NULL, true, true, "path of the VM's libvirt domain XML",                           \
      "Path of the domain XML, the same on every node. It needs a name and a uuid; its writable disks "      \
      "need cache='none' or 'directsync'. The domain is made transient: libvirt stores nothing of it.")      \
    X(next, OCF_STRING, NULL, false, false, "path of the domain XML that a running VM is to become",         \
      "Path of the VM's next definition: update makes the running VM like it, as far as that is possible "   \
      "while it runs.")                                                                                      \
    X(uuid, OCF_STRING, NULL, false, true, "UUID of the VM",                                                 \
      "UUID of the VM: lets actions that only need to know which VM is meant (monitor, stop, …) work "     \
      "without the config.")                                                                                 \
    X(hypervisor, OCF_STRING, "qemu:///system", false, false, "libvirt URI of this host",                    \
      "libvirt URI of this host.")                                                                           \
    X(lock_dir, OCF_STRING, "/run/clusterd/vms", false, false, "folder of the locks",                        \
      "Folder, local to the host, of the locks that each action on a VM holds while it is at work.")         \
    X(volume_dir, OCF_STRING, "/var/lib/clusterd/volumes", false, false, "folder of the volumes",            \
      "Folder in which each shared volume has its own; a VM's own folder lies on the volume of its first "   \
      "disk. What a VM has elsewhere is its host's.")                                                        \
    X(cluster_id, OCF_STRING, "", false, false, "UUID of the cluster",                                       \
      "Selects the nonce files of the volumes.")                                                             \
    X(nonces, OCF_STRING, "", false, false, "current nonces of the VM's volumes",                            \
      "VOLUME=NONCE VOLUME=NONCE …: the action does nothing if a volume has a lower nonce on this "        \
      "host.")                                                                                               \
    X(launcher, OCF_INTEGER, "0", false, false, "pid of the process that launched the agent",                \
      "When set, an action that changes a VM does nothing if that process is no more its parent.")           \
    X(state_file, OCF_STRING, NULL, false, true, "path of the saved memory state",                           \
      "Path, on shared storage, of the file that save writes and restore reads; FILE.meta beside it says "   \
      "what it belongs to.")                                                                                 \
    X(tag, OCF_STRING, NULL, false, false, "tag of the saved state",                                         \
      "An opaque word stored with a saved state; restore refuses a state with another.")                     \
    X(last_cycle, OCF_STRING, "", false, false, "folder of the VM's replication",                            \
      "When set, save waits until all that the VM has written is at the site that it goes to.")              \
    X(migration_uri, OCF_STRING, "qemu+ssh://%s/system", false, false,                                       \
      "libvirt URI of a migration's target",                                                                 \
      "How this host's libvirtd reaches the target's; %s stands for the target's name.")                     \
    X(node_addresses, OCF_STRING, "", false, false, "IP addresses of another node, with commas",             \
      "Let migrate_to and reach try TLS to these first, where this host has a certificate of its cluster; "  \
      "migration_uri, or hypervisor, is the way to a node that has none.")                                   \
    X(migration_data_uri, OCF_STRING, NULL, false, false, "URI of a migration's data",                       \
      "Where the memory is sent, such as tcp://%s or tcp://%s.migration.example; %s stands for the "         \
      "target's name. Unset: what the target's libvirt says.")                                               \
    X(migration_networks, OCF_STRING, "", false, false, "networks that a migration's data may take",         \
      "NAME=ADDRESS/MIB NAME=ADDRESS/MIB …, the best first: the target's address in each, and how many "   \
      "MiB a second may go there (0: any). When one does not carry it the next is tried, and at last the "   \
      "way by which libvirt is reached. Unused with migration_data_uri.")                                    \
    X(told, OCF_STRING, "", false, false, "path of a file with what has changed since",                      \
      "migration_networks once more, whenever what it may send there is another rate: others share the "     \
      "networks.")                                                                                           \
    X(migrate_paused, OCF_BOOLEAN, "0", false, false, "leave the VM paused on the target",                   \
      "The VM arrives paused and is resumed by its own action.")                                             \
    X(migrate_unsafe, OCF_BOOLEAN, "0", false, false, "trust that the disks are shared",                     \
      "Set it only where the disks are known to be shared and coherent although libvirt does not "           \
      "recognise their file system.")                                                                        \
    X(migrate_auto_converge, OCF_BOOLEAN, "1", false, false,                                                 \
      "slow the guest when it dirties memory too fast",                                                      \
      "Throttle the guest's CPUs when a live migration does not converge, as far as that needs.")            \
    X(migrate_bandwidth, OCF_INTEGER, "0", false, false, "bandwidth limit of a migration, MiB/s",            \
      "Bandwidth limit of a live migration in MiB/s; 0: libvirt's default.")                                 \
    X(migrate_max_downtime_ms, OCF_INTEGER, "0", false, false, "longest stop in a migration, ms",            \
      "The stop that a live migration aims at, in ms; 0: QEMU's default, 300.")                              \
    X(migrate_method, OCF_STRING, "auto", false, false, "how the memory crosses the line",                   \
      "auto, single (one stream), parallel (several), compressed or rdma.")                                  \
    X(migrate_line_kib_s, OCF_INTEGER, "0", false, false, "what the line carries, KiB/s",                    \
      "As earlier migrations have shown: on a slow line the memory is compressed from the beginning. 0: "    \
      "not known.")                                                                                          \
    X(migrate_transport, OCF_STRING, "auto", false, false, "who could read the memory on its way",           \
      "auto: encrypted where both hosts have a certificate of their cluster; tls: so, or not at all; "       \
      "plain: never; ssh: all through SSH.")                                                                 \
    X(migrate_stop_max_ms, OCF_INTEGER, "2000", false, false, "longest stop of a busy VM, ms",               \
      "How far that stop may be raised when the guest changes its memory as fast as the line carries it.")   \
    X(migrate_post_copy, OCF_BOOLEAN, "0", false, false, "let a busy VM go on before all of it has moved",   \
      "The last way for a VM whose live migration does not converge: it goes on at the target, and "         \
      "fetches the rest from here. When either host fails meanwhile, the VM has crashed.")                   \
    X(libvirt_run_dir, OCF_STRING, "/run/libvirt/qemu", false, false, "where libvirt keeps what runs",       \
      "libvirt's folder of running domains: a file that it has written anew there may mean that disks "      \
      "have moved.")                                                                                         \
    X(whole, OCF_BOOLEAN, "0", false, false, "the whole definition follows the running VM",                  \
      "Let disks, stop and save tell of all that was changed in the running VM, such as memory and "         \
      "network cards, and not only of disks that have moved.")                                               \
    X(files, OCF_STRING, "", false, false, "checksum of what the VM takes from this host",                   \
      "As `needs` has said it: a start is refused when it is another one now. Unset: that is not looked "    \
      "at.")                                                                                                 \
    X(images, OCF_STRING, "", false, false, "path of the record of the VM's image files",                    \
      "The files that the VM last ran on, as an earlier action has printed them, and disks of other VMs.")   \
    X(image_check, OCF_STRING, "", false, false, "how to check the VM's image files",                        \
      "For start and restore: start, first (ignore overlays that no VM uses) or confirmed (only record "     \
      "the files). For stop and save: guard (refuse if only the running VM still has an image). For "        \
      "images: running, stopped, watch or add. Unset: nothing is checked.")                                  \
    X(images_sealed, OCF_BOOLEAN, "0", false, false, "the record has the final times of the files",          \
      "The VM has not run since the record was made, so a file with another time was modified.")             \
    X(paths, OCF_STRING, NULL, false, false, "path of a list of files",                                      \
      "Path of a file that has one path a line. For mirror, settle and copy: a file of the VM that moves, "  \
      "and the one that it becomes, in turns; for delete: what is to go.")                                   \
    X(gone, OCF_BOOLEAN, "0", false, false, "the VM is another host's for good",                             \
      "Let delete take the VM's own disks, too, as far as `paths` names them: it has copies there.")         \
    X(limit, OCF_INTEGER, "0", false, false, "bandwidth limit of a copy, bytes/s",                           \
      "How fast disks are copied, in bytes a second; 0: without a limit.")                                   \
    X(stall_ms, OCF_INTEGER, "60000", false, false, "how long a copy may get no further, ms",                \
      "A copy of disks has no deadline: it ends when it has got no further for so long.")                    \
    X(quick, OCF_BOOLEAN, "0", false, false, "suspend the VM for the rest of the copy",                      \
      "Mirror a running VM's disks once while it runs; then it stands still until they are whole.")          \
    X(remote_uri, OCF_STRING, NULL, false, false, "libvirt URI of a host outside of the cluster",            \
      "Where hand_over brings the VM, and which host ask and release are about: qemu+ssh://HOST/system.")    \
    X(remote_host, OCF_STRING, "", false, false, "UUID of that host",                                        \
      "As an earlier action has said it: nothing is done when the URI leads to another host by now.")        \
    X(remote_pool, OCF_STRING, "", false, false, "storage pool, or folder, for its disks there",             \
      "Where its disks are to lie there; unset: in the pool 'default', or the one with most room.")          \
    X(networks, OCF_STRING, "", false, false, "networks that take the place of others there",                \
      "OLD=NEW OLD=NEW …: by the names of networks or bridges; others keep their name.")                     \
    X(sources, OCF_STRING, "", false, false, "where the volumes come from",                                  \
      "VOLUME=SOURCE VOLUME=SOURCE …: where the other host may have the same folder.")                       \
    X(check, OCF_BOOLEAN, "0", false, false, "only look whether it could be done",                           \
      "Let hand_over only say what speaks against it, and how many bytes it would copy.")                    \
    X(marks, OCF_BOOLEAN, "0", false, false, "tell which VMs clusterd has started",                          \
      "Let the inventory tell which VMs bear the mark that clusterd's start gives them.")                    \
    X(definitions, OCF_BOOLEAN, "0", false, false, "tell which VMs libvirt could start",                     \
      "Let the inventory tell which VMs that are off libvirt has a definition of, which anybody could "      \
      "start.")                                                                                              \
    X(ended, OCF_STRING, "", false, false, "VMs of which the inventory tells how they ended",                \
      "UUID NAME UUID NAME …: the inventory names those that are gone because their guest has shut "       \
      "itself down.")                                                                                        \
    X(guests, OCF_STRING, "", false, false, "VMs whose guest agents are asked", "UUID UUID …")               \
    X(vms, OCF_STRING, "", false, false, "VMs whose processors are looked at", "UUID UUID …")                \
    X(again, OCF_BOOLEAN, "0", false, false, "see to a save whose agent was killed",                         \
      "Only what that has begun is ended, or gets its name.")                                                \
    X(cpu_model, OCF_STRING, "", false, false, "CPU model that the VM starts with",                          \
      "One that all hosts have, in the place of the domain's.")                                              \
    X(detail, OCF_BOOLEAN, "0", false, false, "tell more of each VM",                                        \
      "Let the inventory tell why each VM has ended that `ended` names, and which paused ones were "         \
      "suspended by hand.")                                                                                  \
    X(stay_paused, OCF_BOOLEAN, "0", false, false, "leave a suspended VM suspended",                         \
      "Let resume only delete the state_file: the VM was suspended by hand before it was moved.")            \
    X(warm, OCF_BOOLEAN, "0", false, false, "the target reads the memory meanwhile",                         \
      "Let save write the memory while the guest runs, and restore take what receive has read of it here.")  \
    X(force, OCF_BOOLEAN, "0", false, false, "stop at once",                                                 \
      "Stop without asking the guest: as if the power was cut.")                                             \
    X(grace_ms, OCF_INTEGER, "0", false, false, "time for the guest to shut down, ms",                       \
      "How long a stop waits for the guest before it ends it by force; 0, or more than fits: as long as "    \
      "the time-out allows.")                                                                                \
    X(host_cache, OCF_BOOLEAN, "0", false, false, "accept the host's page cache",                            \
      "The VM's disks may have a cache mode that writes through the host's page cache, but for 'unsafe'. "   \
      "Such a VM cannot move live, and after its end on a host that lives on its images have to be synced "  \
      "there.")                                                                                              \
    REPEATED(remote_uri, OCF_STRING, NULL, false, false, "libvirt URI of a host outside of the cluster",     \
             "From which host take_over brings the VM.")                                                     \
    X(off, OCF_BOOLEAN, "0", false, false, "the VM is off", "A VM that is off at that host stays off here.") \
    X(stays, OCF_BOOLEAN, "0", false, false, "the VM is not brought any more",                               \
      "take_over only looks where it is: a VM that its host still has stays there.")                         \
    X(old_disks, OCF_STRING, "", false, false, "files that the VM has left at that host",                    \
      "One a line: what discard deletes there. None: it only says which host that is.")                      \
    X(nodes_off, OCF_STRING, "", false, false, "names of nodes that are off",                                \
      "With blanks. A file server may keep their locks on the VM's block devices for a while: they do not "  \
      "count.")                                                                                              \
    X(arrives, OCF_BOOLEAN, "0", false, false, "the VM comes by live migration",                             \
      "Let lock-disks take the disks although another host has them, too.")                                  \
    X(domain, OCF_STRING, NULL, false, false, "name or UUID of a domain that libvirt has",                   \
      "Of which domain dump prints the XML: its name or its UUID.")

#define VOLUME_AGENT_PARAMS(X)                                                                               \
    X(name, OCF_STRING, NULL, true, true, "name of the volume",                                              \
      "Name of the volume, the same on each node.")                                                          \
    X(source, OCF_STRING, NULL, true, false, "folder on this host",                                          \
      "Absolute path of the folder, on storage that all nodes share, that appears at the volume's path.")    \
    X(type, OCF_STRING, "directory", false, true, "directory, device, network or exclusive",                 \
      "directory: files below the source; device: block devices there, or an LVM group's; network: disks "   \
      "at a server, such as rbd:vms or nbd:storage. The latter two are looked at and not changed, and the "  \
      "path is the source. exclusive: a file system on the block device that the source names, mounted by "  \
      "the agents on one node at a time.")                                                                   \
    X(secret, OCF_STRING, "", false, false, "UUID of libvirt's secret for the server",                       \
      "This host's libvirt has to have it; empty: the server asks for none.")                                \
    X(agents, OCF_STRING, "", false, false, "the OCF agents that mount it",                                  \
      "Of type exclusive: the agents in the order in which they start, a line each for the name "            \
      "(ocf:PROVIDER:TYPE) and, below it, for each parameter (KEY=VALUE).")                                  \
    X(path, OCF_STRING, NULL, false, true, "path of the volume",                                             \
      "Where it appears, the same on each node; default /var/lib/clusterd/volumes/NAME.")                    \
    X(node, OCF_STRING, NULL, false, false, "name of this node",                                             \
      "Name of this node, for its stamp file; default: the host's name.")                                    \
    X(lock_dir, OCF_STRING, "/run/clusterd/volumes", false, false, "folder of the locks",                    \
      "Folder, local to the host, of the locks by which actions on one volume take turns.")                  \
    X(launcher, OCF_INTEGER, "0", false, false, "pid of the process that launched the agent",                \
      "If that one has ended by the time the agent holds the volume's lock, a volume of type exclusive is "  \
      "left alone; 0: not checked.")                                                                         \
    X(known, OCF_BOOLEAN, "0", false, false, "the volume was started before, here or elsewhere",             \
      "Refuse a source without the folder '.clusterd' that the first start of the volume has made: its "     \
      "storage is not mounted.")                                                                             \
    X(cluster_id, OCF_STRING, "", false, false, "UUID of the cluster",                                       \
      "32 hexadecimal digits. Empty: the storage is not verified.")                                          \
    X(cluster, OCF_STRING, "", false, false, "name of the cluster", "Recorded on the volume as its owner.")  \
    X(owner, OCF_STRING, "", false, false, "check, take or release",                                         \
      "check: start refuses storage that belongs to another cluster; take: it does not; release: stop "      \
      "removes this cluster as the owner.")                                                                  \
    X(nonce, OCF_STRING, "0", false, false, "the volume's current nonce",                                    \
      "Storage with a lower nonce is a copy: start refuses it, and verify does not write to it.")            \
    X(write_nonce, OCF_STRING, "0", false, false, "the nonce that verify writes", "0: verify only reads.")   \
    X(await_nonce, OCF_STRING, "0", false, false, "the nonce that verify expects",                           \
      "If it finds a lower one, verify reads again for 3 seconds.")                                          \
    X(hold_arrivals, OCF_BOOLEAN, "0", false, false, "refuse incoming live migrations at first",             \
      "After start, no VM on the volume may arrive until the volume's nonce has advanced.")                  \
    X(node_id, OCF_INTEGER, "0", false, false, "id of this node",                                            \
      "Selects this node's blocks of the nonce file.")                                                       \
    X(storage_id, OCF_STRING, "", false, false, "id of the LVM group or Ceph cluster",                       \
      "As an earlier start has printed it. Storage with another id is refused.")                             \
    X(proof, OCF_STRING, "proof", false, false, "name of a proof of locks",                                  \
      "Names the file .clusterd/NAME.lock of the volume on which lock-hold and lock-try meet.")              \
    X(hold_ms, OCF_INTEGER, "0", false, false, "how long lock-hold holds, ms",                               \
      "How long lock-hold holds at most; 0: as long as its time-out allows.")                                \
    X(want, OCF_STRING, "", false, false, "refused or granted: what lock-try waits for, hold_ms at most",    \
      "What lock-try tries again for until hold_ms are over; empty: it tries once.")

/* X(name): OCF's own meta attributes, passed as CRM_meta_NAME. */
#define META_PARAMS(X) X(timeout) X(migrate_source) X(migrate_target)

/* X(job kind, cluster option, parameter): options that VirtualMachine receives as text. */
#define OPTION_PARAMS(X) X(JOB_MIGRATE, migration_transport, migrate_transport)

/* These constants exist only for the check below. */
#define REPEATED(key, ...)
#define X(key, ...) VM_PARAM_##key,
enum { VM_AGENT_PARAMS(X, REPEATED) };
#undef X
#undef REPEATED
#define X(key, ...) VOLUME_PARAM_##key,
enum { VOLUME_AGENT_PARAMS(X) };
#undef X
#define X(key) META_PARAM_##key,
enum { META_PARAMS(X) };
#undef X

/* The name of a parameter as a string constant. It is a compile error if the list does not have it. */
#define VM_PARAM(key)     _Generic(VM_PARAM_##key, default : #key)
#define VOLUME_PARAM(key) _Generic(VOLUME_PARAM_##key, default : #key)
#define META_PARAM(key)   _Generic(META_PARAM_##key, default : "CRM_meta_" #key)

/* ---- results: lines "key: value" on standard output ---- */

/* Where a result goes. The last three copy it into a journal entry. */
enum result_route {
    TO_LOG = 0,        /* clusterd does not interpret it */
    TO_SHELL = 1,      /* code in the shell reads it, as RESULT_key */
    TO_JOB = 2,        /* EV_JOB_RESULT and EV_VOLUME_SEEN, in the order of the list */
    TO_HOST = 4,       /* EV_VM_HOST, in the order of the list */
    TO_DEFINITION = 8, /* the entry with a VM's changed definition: every such line, in the agent's order */
};

struct result_row {
    const char *key;
    unsigned to;           /* bits of enum result_route */
    const char *stored_as; /* its key in the journal; NULL: the same */
    /* For TO_JOB and TO_HOST: */
    unsigned level; /* it is dropped below this feature level (A13) */
    unsigned size;  /* a value that needs more bytes, with its NUL, is dropped; 0: TEXT_SIZE */
    bool repeats;   /* every line is copied, whatever its size; otherwise only the last one */
};

/* X(key, members of struct result_row). The tables of `inventory` and `guests` have their own parsers. */
#define AGENT_RESULTS(X)                                                                                     \
    /* Results of jobs. */                                                                                   \
    X(behind, .to = TO_JOB, .repeats = true) /* a file that a hand-over leaves here */                       \
    X(size_bytes, .to = TO_JOB)              /* of a volume */                                               \
    X(free_bytes, .to = TO_JOB)              /* of a volume */                                               \
    X(lock, .to = TO_JOB)                    /* C5: held, granted or refused */                              \
    X(conflict, .to = TO_JOB)                /* C7: image-lock, disk-lock or io-error */                     \
    X(begun, .to = TO_JOB | TO_SHELL)        /* C1: "no" if the action has changed nothing */                \
    X(switched, .to = TO_JOB)                /* C5: "no" if the VM never ran on the target */                \
    X(left, .to = TO_JOB | TO_DEFINITION)    /* changes that wait for the next start */                      \
    X(copied, .to = TO_JOB)                  /* statistics of a disk copy */                                 \
    X(stays, .to = TO_JOB)                   /* a file that was not moved or deleted, and why */             \
    X(there, .to = TO_JOB)                   /* H1: state of the VM on the external host */                  \
    X(host, .to = TO_JOB | TO_SHELL) /* UUID of that host, or in `processors`: the lists are this host's */  \
    X(abroad, .to = TO_JOB)          /* H1: whether the VM has left the external host */                     \
    X(settled, .to = TO_JOB)         /* D2: whether it is known which files the VM uses */                   \
    X(luns, .to = TO_JOB)            /* the disks of a volume */                                             \
    X(dead, .to = TO_JOB)            /* D8: no write reaches the storage any more */                         \
    X(network, .to = TO_JOB | TO_DEFINITION)     /* that a migration used, or that the VM has a card in */   \
    X(passed, .to = TO_JOB)                      /* why a migration skipped other networks */                \
    X(migrated, .to = TO_JOB)                    /* statistics of a live migration */                        \
    X(tried, .to = TO_JOB)                       /* statistics of one that failed */                         \
    X(saved, .to = TO_JOB)                       /* statistics of a save */                                  \
    X(restored, .to = TO_JOB)                    /* statistics of a restore */                               \
    X(different, .to = TO_JOB)                   /* D9: the storage is not the volume's */                   \
    X(owner, .to = TO_JOB)                       /* D9: the other cluster that owns the storage */           \
    X(has_nonce, .to = TO_JOB)                   /* D9: the volume can store a nonce */                      \
    X(storage_id, .to = TO_JOB)                  /* D9: LVM UUID or Ceph fsid */                             \
    X(busy, .to = TO_JOB, .level = 6, .size = 8) /* a live migration did not converge */                     \
    X(state, .to = TO_SHELL)                     /* of the VM after the action */                            \
    X(cold, .to = TO_SHELL)                      /* why a warm save was not possible */                      \
    X(progress, .to = TO_SHELL)                  /* read while the action runs */                            \
    X(note, .to = TO_SHELL)                      /* logged as a warning */                                   \
    /* `needs`: what a VM takes from its host (D1). */                                                       \
    X(files, .to = TO_HOST)   /* checksum of its files that are on no volume */                              \
    X(own, .to = TO_HOST)     /* the first of those files */                                                 \
    X(fixed, .to = TO_HOST)   /* why it can neither migrate live nor be saved */                             \
    X(unnamed, .to = TO_HOST) /* it runs on a deleted file */                                                \
    X(lacks, .to = TO_SHELL)  /* what is missing */                                                          \
    X(needs, .to = TO_SHELL)  /* marks the output as complete */                                             \
    /* `disks`, and each action that may change the definition. */                                           \
    X(image, .to = TO_DEFINITION, .stored_as = "disk")                                                       \
    X(below, .to = TO_DEFINITION) /* a backing file */                                                       \
    X(memory_mib, .to = TO_DEFINITION)                                                                       \
    X(cpus, .to = TO_DEFINITION)                                                                             \
    X(restart, .to = TO_DEFINITION)    /* why the VM needs a restart */                                      \
    X(stuck_live, .to = TO_DEFINITION) /* it cannot migrate live before that */                              \
    X(next_is, .to = TO_DEFINITION)    /* "done": the pending definition is in effect */                     \
    X(xml, .to = TO_SHELL)             /* a piece of the domain XML */                                       \
    X(moved, .to = TO_SHELL)           /* what has changed */                                                \
    X(disks, .to = TO_SHELL)           /* ends the definition */                                             \
    X(next, .to = TO_SHELL)            /* ends the pending definition */                                     \
    X(event, .to = TO_SHELL)           /* a snapshot that could not be kept */                               \
    X(again, .to = TO_SHELL)           /* the action must be repeated */                                     \
    /* `images` (D10, D11). */                                                                               \
    X(record, .to = TO_SHELL)   /* a piece of the record of image files */                                   \
    X(recorded, .to = TO_SHELL) /* ends the record */                                                        \
    X(changed, .to = TO_SHELL)  /* a VM whose files differ from its record */                                \
    /* `processors`. */                                                                                      \
    X(features, .to = TO_SHELL)                                                                              \
    X(models, .to = TO_SHELL)                                                                                \
    X(vm, .to = TO_SHELL)  /* the lists are this VM's */                                                     \
    X(end, .to = TO_SHELL) /* new lists follow */                                                            \
    /* `verify` of SharedVolume (D9). */                                                                     \
    X(nonce, .to = TO_SHELL)                                                                                 \
    X(full, .to = TO_SHELL)      /* there is no space for the next nonce */                                  \
    X(remounted, .to = TO_SHELL) /* another file system is mounted at the path */                            \
    /* `certificates` of the program `host`. */                                                              \
    X(serials, .to = TO_SHELL)                                                                               \
    X(trouble, .to = TO_SHELL)                                                                               \
    /* For the log, for clusterctl, and for people who run an agent. */                                      \
    X(copies, .to = TO_LOG)                                                                                  \
    X(deleted, .to = TO_LOG)                                                                                 \
    X(kept, .to = TO_LOG)                                                                                    \
    X(made, .to = TO_LOG)                                                                                    \
    X(now, .to = TO_LOG)                                                                                     \
    X(stale, .to = TO_LOG)                                                                                   \
    X(step, .to = TO_LOG)                                                                                    \
    X(waits, .to = TO_LOG)

/*
 * X(key, job kind, operation kinds, feature level, size): results of a VM's job that go TO_JOB and are then
 * stored in its operation, as op->key. Operations of these kinds show them. Snapshots have them in this
 * order, so add a row at the end, with a level that is not released yet.
 */
#define OPERATION_RESULTS(X)                                                                                 \
    /* how the VM's memory was sent: tls, plain or ssh */                                                    \
    X(transport, JOB_MIGRATE, OP_BIT(OP_LIVE) | OP_BIT(OP_QUICK), 6, 8)

#define X(key, ...) RESULT_##key,
enum agent_result { AGENT_RESULTS(X) OPERATION_RESULTS(X) RESULT_COUNT };
#undef X

#endif
