#include "vm/blockers.h"

#include "base/ocf.h"
#include "domain/blockers.h"
#include "vm/vm.h"

int vm_check_blockers(const struct domain *live)
{
    const char *blocker = domain_blocker(live);

    if (blocker == NULL) {
        return OCF_SUCCESS;
    }
    return ocf_fail(OCF_ERR_GENERIC, "VM '%s' cannot be live-migrated or saved: %s", vm.name, blocker);
}
