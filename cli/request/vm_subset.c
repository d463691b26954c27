#include "request/vm_subset.h"

#include "request/client.h"

int vm_subset_fetch(struct cli *c, const char *subset, struct json_object **result, struct err *err)
{
    int rc = client_call(c, "vm list", client_args("only", subset, NULL), result, err);

    /* The daemon of 1.2 does not know the argument, and denies unknown ones to all but admins. */
    if (rc != RC_USAGE && rc != RC_DENIED) {
        return rc;
    }
    return client_call(c, "vm list", NULL, result, err);
}
