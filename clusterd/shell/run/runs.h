/*
 * runs.h - starts and tracks the programs (agents) that the shell runs. Each run has a purpose, which
 * selects the module that handles its result.
 */
#ifndef CLUSTERD_SHELL_RUNS_H
#define CLUSTERD_SHELL_RUNS_H

#include "shell/base/local_state.h"
#include "shell/run/params.h"

/* Maximum number of VMs in `touched`. If more runs finish during an inventory, every VM is treated as
 * possibly changed. */
#define TOUCHED_MAX 32

enum run_purpose {
    RUN_JOB,          /* a job's main action */
    RUN_LOOK,         /* checks the VM's state after a job's action */
    RUN_STATUS,       /* queries a fenced node's power state */
    RUN_OFF,          /* powers a node off with the next fence device, or retries a failed `off` */
    RUN_ARBITER,      /* powers off an absent voter, without quorum (A11) */
    RUN_FENCE_PROBE,  /* verifies that a fence device reports ON for a running node (N5) */
    RUN_OWN_KEY,      /* before disk fencing, checks that this node's SCSI key is registered (D7) */
    RUN_PATH_CHECK,   /* checks that each path to the disks has this node's SCSI key (D20) */
    RUN_PATH_REPAIR,  /* registers the paths that lack it, as a step of JOB_KEY */
    RUN_INVENTORY,    /* lists this host's VMs (C3) */
    RUN_SELF_STOP,    /* stops or pauses a VM after loss of quorum (S2) */
    RUN_RECEIVE,      /* preloads a VM's memory while another node saves it (C1) */
    RUN_ADOPT,        /* takes control of a cluster VM that libvirt runs or defines on its own */
    RUN_FOLLOW,       /* compares a running VM with its definition */
    RUN_IMAGES,       /* records a VM's image files (D10, D11) */
    RUN_SWITCHES,     /* marks the images that this host's VMs have left (D19) */
    RUN_RESCUE,       /* copies a running VM's deleted images to new files (D11) */
    RUN_FIRMWARE,     /* copies a new VM's UEFI variables and TPM state to its volume */
    RUN_PLACES,       /* checks a VM's host dependencies */
    RUN_SYNC,         /* flushes a stopped VM's last writes to its volumes (C4) */
    RUN_LAST_SYNC,    /* like RUN_SYNC, but a job's result is reported only afterwards */
    RUN_VOLUME,       /* checks that a mounted volume still works */
    RUN_VERIFY,       /* checks that a volume is the same storage as on other nodes (D9) */
    RUN_SEEK,         /* polls for the missing storage of a volume */
    RUN_APP_CHECKS,   /* runs the guests' application checks */
    RUN_HOOK,         /* calls a guest's hook (G5) */
    RUN_GUESTS,       /* checks that the guests respond */
    RUN_CERTIFICATES, /* checks this host's certificates */
    RUN_ROUTE_TEST,   /* tests whether a live migration could reach another node */
    RUN_STORAGE,      /* checks the storage that this host serves or uses (N10) */
    RUN_LUNS,         /* checks this host's access to the LUNs of VMs (D7, D8) */
    RUN_GUEST_LUNS,   /* keeps this host's LVM and mdadm away from the VMs' LUNs */
    RUN_LIBVIRT,      /* diagnoses an unresponsive libvirtd, and may restart it (N6) */
    RUN_PROCESSORS,   /* reads the CPU features that this host offers and that VMs use */
    RUN_START_TEST,   /* tests whether this host can start a VM, or whether its software has changed */
    RUN_LOAD,         /* samples the load of this host and its VMs */
    RUN_DETAILS,      /* reads the VMs' addresses, and their use of memory and disk space */
    RUN_SIZE,         /* measures a VM's disks for the quotas of roles */
    RUN_VLANS,        /* creates and deletes the bridges of the cluster's VLANs */
    RUN_LOCK_WATCH,   /* tests the locks that keep VMs from starting (C7) */
    RUN_POWER_OFF,    /* stops the remaining VMs and this host in a cluster shutdown (N11) */
    RUN_QUORUM_ALERT, /* tells an alert that this node has lost quorum */
    RUN_HOST,         /* inspects this host for a client on any node (remote.h) */
};

/* A program that the shell has started. */
struct run {
    struct run *next;
    uint64_t id; /* identifies the program to the runner port (ports.h) */
    enum run_purpose purpose;
    bool force;     /* RUN_SELF_STOP: the VM is killed, not shut down */
    bool cancelled; /* run_cancel() was called */
    bool clears_up; /* started after its operation was cancelled, so it is a cleanup step */
    struct job job; /* a copy, because the state may drop the job meanwhile */
    char uuid[40];  /* UUID of the VM that the program works on; may be empty */
    /* The fence device in use. The devices of one fencing level run one after another. */
    char device[NAME_SIZE];
    bool status_only;      /* fencing: only query the power state, do not power off */
    bool monitor_repeated; /* RUN_VOLUME: the monitor has failed once, and runs a second time */
    uint64_t down_after;   /* RUN_VOLUME: the journal index in its parameter down_query, or 0 */
    /* For JOB_SAVE, set if the first agent was killed and a second agent has taken over. */
    bool save_taken_over;
    bool off_repeated; /* fencing: `off` has failed once, and runs a second time */
    uint64_t off_ms;   /* fencing: when the last device first reported OFF, or 0 */
    int code;          /* the main action's exit code, kept while follow-up programs run */
    char reason[TEXT_SIZE];
    uint64_t created_ms;
    uint64_t index; /* index of the last applied journal entry when the run began */
    uint64_t rev;   /* RUN_FOLLOW: listed_vm.rev of the VM when the comparison began */
    /* Hash of the VM definition that was given to the agent. Once `told` is set, it is the hash of the
     * definition that the agent reported. */
    struct hash xml_hash;
    bool told;                /* the agent has reported which definition the VM has */
    struct hash next_hash;    /* hash of the VM's pending edit, as given to the agent */
    struct hash ways;         /* for JOB_MIGRATE, hash of the network list last given to the agent */
    struct hash survey_basis; /* set if the agent was asked for a survey (shell/vm/other_disks.h) */
    struct event result;      /* the future EV_JOB_RESULT, which collects the agent's results */
};

struct runs {
    struct base *base;
    struct local_state *local;
    struct run *first;
    uint64_t last_id;
    /* Set while this daemon first creates its VLAN bridges. Until then the host is not inspected, so the node
     * neither becomes ready for VMs nor reports a bridge as missing. */
    bool awaits_vlans;
    /* Set while an inventory runs. The VMs whose agents finish during that time are recorded in `touched`,
     * because the inventory might show an older state for them (C3). */
    bool inventory;
    unsigned touches;
    char touched[TOUCHED_MAX][40]; /* UUIDs of VMs whose agents finished during the inventory */
};

void runs_fini(struct runs *rs);
/* Allocates a run and adds it to the list. If memory runs out, calls base_fail_fatally() and returns NULL. */
struct run *run_new(struct runs *rs, enum run_purpose purpose);
void run_free(struct runs *rs, struct run *r); /* unlinks the run and frees it */
struct run *run_find(const struct runs *rs, uint64_t id);
struct run *run_find_by_vm_uuid(const struct runs *rs, const char *uuid);
/* Returns true if an agent is working on the VM, or was during the current inventory. */
bool runs_might_have_changed_vm(const struct runs *rs, const char *uuid);
/* Kills the program. Its result is still delivered. */
void run_cancel(struct runs *rs, struct run *r);
/* Cancels all runs with this purpose. */
void runs_cancel_by_purpose(struct runs *rs, enum run_purpose purpose);
/* Returns true if a run with this purpose exists. */
bool runs_any_with_purpose(const struct runs *rs, enum run_purpose purpose);

/* Starts the program through the runner port, and gives the run a new ID. This and all following functions
 * that start a program free `param`. */
int run_program(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param);
/* Runs a probe of the VirtualMachine agent as described by spec, and adds the parameters hypervisor, lock_dir
 * and volume_dir. */
int run_agent(struct runs *rs, struct run *r, struct run_spec *spec, struct params *param);
/* Returns the edited definition that takes effect at the VM's next start, or NULL if there is none or the
 * VM is being installed. */
const struct vm_next *run_get_pending_vm_edit(const struct vm *vm);
/* Adds the parameters that make the agent compare the running VM with its stored definition (follow.h). If
 * an edited definition awaits the VM's next start, the agent receives that too, so that it can apply the
 * differences that it finds to both. */
void run_put_xml_comparison_params(struct run *r, const struct vm *vm, struct run_spec *spec,
                                   struct params *param);
/* Runs the VirtualMachine agent for one VM, and sets r->uuid and r->id. */
int run_vm_agent(struct runs *rs, struct run *r, const struct vm *vm, const char *action, uint32_t timeout_ms,
                 struct params *param);
/* Like run_vm_agent(), with a spec that holds the action, the timeout and any other inputs. */
int run_vm_agent_with_spec(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                           struct params *param);
/* Runs a read-only agent action on one VM's definition, and frees r if it cannot start. Neither the
 * inventory nor the VM's next job waits for such a run. */
void run_read_only_vm_agent(struct runs *rs, struct run *r, const struct vm *vm, struct run_spec *spec,
                            struct params *param);
/* Names the libvirt secrets of the volumes for which `is_needed` is true. If that is NULL, names all. */
void run_put_volume_secrets(struct params *param, const struct state *st,
                            bool (*is_needed)(const void *ctx, const struct volume *v), const void *ctx);
/* Runs the SharedVolume agent for a volume. */
int run_volume_agent(struct runs *rs, struct run *r, const struct volume *v, const char *action,
                     uint32_t timeout_ms, struct params *param);
/* Copies those `key: value` results of the agent that belong in a job's result event (TO_JOB in
 * common/agent_protocol.h) to r->result. */
void run_copy_output_to_result_event(struct runs *rs, struct run *r, const struct run_result *res);

#endif
