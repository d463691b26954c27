/* runs.h - programs that run for the shell: agents, each for one purpose. */
#ifndef CLUSTERD_SHELL_RUNS_H
#define CLUSTERD_SHELL_RUNS_H

#include "shell/base/local_state.h"
#include "shell/run/params.h"

#define TOUCHED_MAX 32 /* more: the whole inventory says nothing certain */

enum run_purpose {
    RUN_JOB,          /* the action itself */
    RUN_LOOK,         /* … and then a look at what became of the VM */
    RUN_STATUS,       /* … or of the fenced node's power */
    RUN_OFF,          /* … which another device gives it too */
    RUN_ARBITER,      /* A11: a voter that is missing is switched off, without a quorum */
    RUN_FENCE_PROBE,  /* N5: does a fence device report ON for a node that is up? */
    RUN_OWN_KEY,      /* D7: do the disks that are to be cut off know this node's key? */
    RUN_INVENTORY,    /* C3 */
    RUN_SELF_STOP,    /* S2 */
    RUN_RECEIVE,      /* C1: a VM comes here while it is being saved, and its claim with it */
    RUN_ADOPT,        /* libvirt has a VM of the cluster's, and does not know whose it is */
    RUN_FOLLOW,       /* is a VM as its definition says? */
    RUN_IMAGES,       /* D10, D11: which image files does it have? */
    RUN_FIRMWARE,     /* what this host has of a new VM's UEFI variables and TPM comes to its volume */
    RUN_PLACES,       /* what does it take from this host? */
    RUN_SYNC,         /* C4: are the last writes of a VM that has ended on its volumes? */
    RUN_LAST_SYNC,    /* … before the result of its job is told */
    RUN_VOLUME,       /* does a volume that is mounted still work? */
    RUN_VERIFY,       /* D9: is it still the same storage as on the other nodes? */
    RUN_SEEK,         /* has the storage come that a volume could not be started without? */
    RUN_APP_CHECKS,   /* do the applications in guests answer? */
    RUN_GUESTS,       /* do the guests of VMs answer? */
    RUN_CERTIFICATES, /* are those of this host good? */
    RUN_LIBVIRT,      /* N6: why does libvirtd not respond? It may be restarted */
    RUN_PROCESSORS,   /* what can this host's QEMU offer, and what do VMs use? */
    RUN_LOAD,         /* what do this host and its VMs use? */
    RUN_HOST,         /* another node's client asks what this host is */
};

/* A program that runs for us. */
struct run {
    struct run *next;
    uint64_t id; /* of the runner */
    enum run_purpose purpose;
    bool force;     /* RUN_SELF_STOP */
    bool cancelled; /* its end was asked for */
    bool clears_up; /* its operation had been cancelled when it began: it is what still has to be done */
    struct job job; /* a copy: the state may forget it meanwhile */
    char uuid[40];  /* of the VM that it is about; empty: none */
    char device[NAME_SIZE]; /* the fence device that is at work: of one level, one after the other */
    bool status_only;       /* fencing: the devices are queried, not switched */
    bool monitor_repeated;  /* RUN_VOLUME: the monitor has failed once, and runs a second time */
    bool save_taken_over;   /* JOB_SAVE: its agent was killed, and this is the second one */
    bool off_repeated;      /* its `off` has failed, and runs a second time */
    int code;               /* of the action, when the purpose is not RUN_JOB any more */
    char reason[TEXT_SIZE];
    uint64_t created_ms;
    uint64_t index;        /* what was applied when it began */
    uint64_t rev;          /* RUN_FOLLOW: the inventory's word, … */
    struct hash xml_hash;  /* … and the definition that it is compared with; once it was told: that */
    bool told;             /* the agent has said which definition the VM has */
    struct hash next_hash; /* of the VM's next definition, as it was given to the agent */
    struct hash ways;      /* JOB_MIGRATE: the networks and its shares of them, as its agent knows them */
    struct event result;   /* what the action printed: kv of the coming EV_JOB_RESULT */
};

struct runs {
    struct base *base;
    struct replica *replica;
    struct run *first;
    uint64_t last_id;
    /* C3: while an inventory looks, the VMs are noted whose runs end: what it saw of them may be older. */
    bool inventory;
    unsigned touches;
    char touched[TOUCHED_MAX][40]; /* the first of them */
};

void runs_fini(struct runs *rs);
/* NULL: out of memory, the daemon stops. */
struct run *run_new(struct runs *rs, enum run_purpose purpose);
void run_free(struct runs *rs, struct run *r); /* takes it off the list */
struct run *run_find(const struct runs *rs, uint64_t id);
struct run *run_of_vm(const struct runs *rs, const char *uuid);
/* One of ours is at work on the VM, or was while the inventory looked. */
bool runs_touch(const struct runs *rs, const char *uuid);
/* Asks for its end; its result still comes. */
void run_cancel(struct runs *rs, struct run *r);
/* … of all of this purpose. */
void runs_cancel(struct runs *rs, enum run_purpose purpose);
/* One of this purpose is at work. */
bool runs_has(const struct runs *rs, enum run_purpose purpose);

/* Gives it to the runner under a new number; param is released, here and below. */
int run_program(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param);
/* Runs the VirtualMachine agent as spec says. */
int run_agent(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param);
/* The edit that waits for the VM's next start. NULL: there is none, or the VM is being installed. */
const struct vm_next *run_pending_edit(const struct vm *vm);
/* Has the agent compare all of the VM with its definition, and the next one follow as well (follow.h). */
void run_whole(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
               struct params *param);
/* Runs it for one VM; r->uuid and r->id are set. */
int run_vm_agent(struct runs *rs, struct run *r, const struct vm *vm, const char *action, uint32_t timeout_ms,
                 struct params *param);
/* The same, with a spec that has the action, the timeout, and whatever else the action needs. */
int run_vm_spec(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                struct params *param);
/* Has the agent look at one VM as it is defined, for r, which is taken over. It changes nothing, so neither
 * the inventory nor the VM's next job waits for it. */
void run_vm_look(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                 struct params *param);
/* Runs the SharedVolume agent for a volume. */
int run_volume_agent(struct runs *rs, struct run *r, const struct volume *v, const char *action,
                     uint32_t timeout_ms, struct params *param);
/* Adds the results that go TO_JOB (common/agent_protocol.h) to r->result. */
void run_keep_output(struct runs *rs, struct run *r, const struct run_result *res);

#endif
