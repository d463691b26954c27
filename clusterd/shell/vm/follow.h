/*
 * follow.h - keeps the stored definitions of this node's running VMs up to date.
 *
 * A snapshot, a block copy or an attached device changes a running VM outside the cluster's control.
 * Unless the definition follows, the next cold start would use the old disk and lose all later writes.
 *
 * The inventory lists a revision (rev) for each VM, which changes whenever the VM may have changed. The
 * agent's `disks` action then compares the VM with its definition, and differences are proposed. An action
 * that stops a VM also compares it, because that is impossible afterwards. Once a VM has settled, the run
 * that compares it also examines its image files (images.h).
 */
#ifndef CLUSTERD_SHELL_FOLLOW_H
#define CLUSTERD_SHELL_FOLLOW_H

#include "shell/vm/listing.h"
#include "shell/vm/noted.h"
#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"

struct follow {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    struct image_watch *images;
    /* For each VM that was found to match its definition: the result of matched_definition_key() at that
     * time. The VM is compared again when that key changes. */
    struct noted settled;
};

void follow_records_fini(struct follow *d);
/* Starts comparing each running VM with its stored definition, if either might have changed since they
 * last matched. */
void follow_compare_changed_vms(struct follow *d, const struct listing *list);
/* Proposes the definition changes in an agent's output. Returns 0, RC_NOT_FOUND if the output does not
 * describe the definition, or another error. */
int follow_report_definition_changes(struct follow *d, struct run *r, const char *output);
/* Returns true if the VM has not been compared since it came to this node, or is being compared. */
bool follow_comparison_is_pending(const struct follow *d, const struct vm *vm);
void follow_on_comparison_done(struct follow *d, struct run *r, const struct run_result *res);

#endif
