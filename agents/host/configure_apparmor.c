/* configure_apparmor.c - adds the rules that libvirt's profiles lack. */
#include "configure.h"

#include <string.h>

#include "apparmor.h"
#include "common/rc.h"
#include "base/files.h"

#define RULES_MAX (1 << 20)

static int add_rule(const struct apparmor_rule *r, struct err *err)
{
    struct buf b = BUF_INIT;
    int rc = files_read(r->file, RULES_MAX, &b, err);

    if (rc == RC_OK || rc == RC_NOT_FOUND) {
        if (b.len > 0 && b.data[b.len - 1] != '\n') {
            buf_u8(&b, '\n');
        }
        buf_raw(&b, r->rule, strlen(r->rule));
        buf_u8(&b, '\n');
        rc = b.failed ? err_set(err, RC_NO_MEMORY, "there is no memory left")
                      : files_replace(r->file, b.data, b.len, 0644, err);
    }
    buf_fini(&b);
    return rc;
}

int configure_apparmor(struct json_object *result, struct err *err)
{
    int rc = RC_OK;

    for (const struct apparmor_rule *r = apparmor_rules; r->rule != NULL && rc == RC_OK; r++) {
        struct err why = ERR_INIT;

        if (!apparmor_lacks(r)) {
            continue;
        }
        rc = files_mkdirs("/etc/apparmor.d/local/abstractions", 0755, err);
        rc = rc != RC_OK ? rc : add_rule(r, err);
        if (rc != RC_OK) {
            return rc;
        }
        configure_done(result, "AppArmor: %s has '%s'", r->file, r->rule);
        if (apparmor_is_on() &&
            configure_run((const char *const[]){"apparmor_parser", "-r", r->profile, NULL}, &why) != RC_OK) {
            configure_note(result, "AppArmor does not use its new rule yet: %s", why.msg);
        }
    }
    return rc;
}
