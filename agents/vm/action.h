/*
 * action.h - the framework that runs the actions of the VirtualMachine agent.
 *
 * An action is a function and a descriptor, called its row (struct action_row). Define the row next to its
 * function, as `const struct action_row action_NAME`, and add NAME to the list in VirtualMachine.c.
 *
 * The framework takes these steps, as far as the row asks for them, and stops at the first failure:
 *
 *   in the agent   1. NEEDS_IMAGE_GUARD to NEEDS_DEFINITION, `params`, NEEDS_SAFE_DEFINITION, the paths
 *                  2. prepare()
 *                  3. NEEDS_LAUNCHER, NEEDS_NO_PENDING_STOP, NEEDS_IMAGE_WATCH and NEEDS_LOCK
 *   in a child     4. the libvirt connection, the domain and its XML, and the remote host; or unmet()
 *                  5. run(); then everything from step 4 is released
 *   in the agent   6. finish()
 *
 * The child (bounded.h) keeps a hung libvirtd or storage path from hanging the agent. A row with neither
 * NEEDS_LOCK nor `hangs` gets no child, and must limit the duration of its own calls.
 *
 * prepare(), unmet() and run() return either an OCF code, after printing any exit reason themselves, or a
 * negative code of rc.h with a->error set. In that case the framework prints the exit reason.
 *
 * The report lines "begun: no" (the action did nothing) and "there: absent" (the other host does not have
 * the VM) let the cluster withdraw a claim (C1, H1). Each action must establish those facts in its own
 * way, so a failure in step 4 prints neither line unless the row's unmet() does.
 */
#ifndef CLUSTERD_AGENTS_ACTION_H
#define CLUSTERD_AGENTS_ACTION_H

#include "base/files.h"
#include "base/ocf.h"
#include "common/rc.h"
#include "vm/vm.h"

/* An action's preconditions, in the order in which the framework satisfies them. Some imply an earlier
 * one. */
enum action_needs {
    /* Fail if the running VM has an image open that was deleted, because a stop would lose its data (D11). */
    NEEDS_IMAGE_GUARD = 1 << 0,
    /* Identify the VM with vm_identify(). */
    NEEDS_UUID = 1 << 1,
    /* Load the VM's definition with vm_configure(). */
    NEEDS_DEFINITION = 1 << 2,
    /* The definition must pass domain_safe() (C4, S8). */
    NEEDS_SAFE_DEFINITION = 1 << 3 | NEEDS_DEFINITION,
    /* Read the action's list of file paths into a->paths. With NEEDS_PATH_PAIRS, sources and destinations
     * alternate. */
    NEEDS_PATHS = 1 << 4,
    NEEDS_PATH_PAIRS = 1 << 5 | NEEDS_PATHS,
    /* The action is cancelled if the process that launched the agent exits. */
    NEEDS_LAUNCHER = 1 << 6,
    /* For an action that transfers the VM's memory: wait for the outcome of a recent shutdown request, and
     * fail if the VM stops (S2). */
    NEEDS_NO_PENDING_STOP = 1 << 7,
    /*
     * For every action that changes a VM: take its lock (C3) and check its volumes (D9). If the action's
     * child process misses the deadline, it keeps running and holds the lock. Without this flag, such a
     * child is killed.
     */
    NEEDS_LOCK = 1 << 8,
    /* Connect to libvirt: a->conn. */
    NEEDS_LIBVIRT = 1 << 9,
    /* Look up a->dom, which is NULL if the VM is not active on this host. */
    NEEDS_DOMAIN = 1 << 10 | NEEDS_LIBVIRT,
    /* Require that a->dom is not NULL. A paused VM is accepted too. */
    NEEDS_RUNNING = 1 << 11 | NEEDS_DOMAIN,
    /* Set vm.name to the name of a->dom, if the VM is active. */
    NEEDS_LIVE_NAME = 1 << 12 | NEEDS_DOMAIN,
    /* Load a->live with vm_load_live(), if the VM is active. */
    NEEDS_LIVE_XML = 1 << 13 | NEEDS_DOMAIN,
    /* Wake a sleeping guest before run(). */
    NEEDS_AWAKE_GUEST = 1 << 14,
    /* No backup, clone or replication reads the disks of the running VM during run() (base/captures.h). */
    NEEDS_NO_CAPTURE = 1 << 15,
    /* Cancel the action if an image is deleted or replaced while it runs (D11). */
    NEEDS_IMAGE_WATCH = 1 << 16,
};

/* The precondition that failed, so that run() cannot be called. */
enum action_unmet {
    UNMET_LIBVIRT,  /* no libvirt connection; see a->error */
    UNMET_LOOKUP,   /* libvirt did not say whether the VM is active */
    UNMET_RUNNING,  /* the VM is not running on this host */
    UNMET_LIVE_XML, /* the live XML could not be read; see a->error */
    UNMET_CAPTURE,  /* a capture of the running VM has not ended; see a->error */
    UNMET_REMOTE,   /* remote->open() failed and has printed the reason */
};

struct action;

/* Connects to a host outside the cluster. agents/external/ implements it. */
struct action_remote {
    int (*open)(struct action *a);   /* sets a->remote; returns OCF_SUCCESS or prints the reason */
    void (*close)(struct action *a); /* also called after open() has failed */
};

#define ACTION_PARAMS_MAX 2

struct action_row {
    const char *name;
    int timeout_s, interval_s; /* see struct ocf_action */
    const char *description;   /* for the meta-data; NULL for the actions that OCF defines */

    unsigned needs;                        /* enum action_needs */
    const char *params[ACTION_PARAMS_MAX]; /* parameters that must be set */
    const struct action_remote *remote;
    /* The action must work while the VM's storage hangs, so the owner of its files is not repaired first. */
    bool avoids_storage;
    /* After a success, a QEMU on another host has the VM's files open (ownership.h). Needs NEEDS_RUNNING. */
    bool passes_files_on;

    /* The name of what the action can hang on, such as "libvirtd", for the timeout message. With
     * NEEDS_LOCK, it is used only if the child process prints nothing for silence_ms. */
    const char *hangs;
    /* If not 0, the child counts as hung after this long without output. See bounded_by_silence_if_long(). */
    long silence_ms;
    struct bounded_last last_resort; /* what to try if the child hangs; optional, needs NEEDS_LOCK */
    const char *failure;             /* optional prefix for a->error: "VM 'NAME': FAILURE: ERROR" */

    /* Optional. Checks parameters, and is allowed to adjust a->row. A negative result becomes
     * OCF_ERR_CONFIGURED, and is printed without the `failure` prefix. */
    int (*prepare)(struct action *a);
    /* Optional. Called instead of run() if a precondition fails, and must return a failure. The default is
     * action_report_unmet_precondition(). */
    int (*unmet)(struct action *a, enum action_unmet what);
    /* Performs the action. A negative result becomes OCF_ERR_GENERIC. */
    int (*run)(struct action *a);
    /* Optional. Called last with the exit code, even if the lock was not available. It runs in the parent
     * process, and so sees nothing that the child set. */
    void (*finish)(struct action *a, int rc);
};

/* The running action. The framework owns all members. */
struct action {
    struct action_row row;
    struct paths paths;
    virConnectPtr conn;
    virDomainPtr dom;
    struct domain live;
    struct remote *remote;
    struct err error;
};

/* The agent's main(): like ocf_main(), but takes the actions from `rows` and ignores agent->actions. */
int action_main(const struct ocf_agent *agent, const struct action_row *const *rows, size_t row_count,
                int argc, char **argv);

/* Reports the default error message for a failed precondition. An action's own unmet() callback calls it
 * for the cases that it does not handle itself. */
int action_report_unmet_precondition(struct action *a, enum action_unmet what);
/*
 * The unmet() callback for an action that launches a VM. If libvirt is unreachable and the VM has no QEMU
 * process, prints "begun: no", so that the cluster withdraws its claim and tries another node (C1).
 */
int action_report_launch_not_possible(struct action *a, enum action_unmet what);

/* Makes the programs that this action runs hold the VM's lock too. The VM's state then stays unknown to the
 * cluster until they have exited, even if this agent is killed (C3). */
void action_pass_lock_to_programs(void);
/* For a forked child that changes nothing: it no longer keeps the VM's lock if it outlives the agent. */
void action_close_lock_in_child(void);
/* Records this action and the current time in the VM's lock file. Later agents read that to detect a
 * pending shutdown (NEEDS_NO_PENDING_STOP) and to tell why the VM stopped (cause.h). */
void action_record_action_in_lock_file(void);
/* Records that this action has stopped the VM, so that the stop is not attributed to an operator (cause.h).
 */
void action_record_stop_in_lock_file(void);
/* Stops a VM that was launched but must not continue, and records that stop. Returns false if libvirt fails.
 * Before it launches the VM again, the action must call action_record_action_in_lock_file(). */
bool action_roll_back_launch(virDomainPtr dom);
/* Records in the VM's lock file that this action has stopped the VM because of `cause`, a keyword of
 * cause.h, so that this cause is reported later. */
void action_record_vm_stop_cause(const char *cause);

#endif
