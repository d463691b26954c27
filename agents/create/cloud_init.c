#include "create/cloud_init.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/files.h"
#include "base/program.h"
#include "common/json_access.h"
#include "common/rc.h"

/* User data can hold passwords, so it is kept in memory, where only root can read it. */
#define TEMPORARY "/run/clusterd/cloud-init.XXXXXX"

static int run_xorriso(const char *const *args, struct err *e)
{
    int rc = program_run(args, e);

    if (rc == RC_NOT_FOUND) {
        err_hint(e, "install it: apt install xorriso");
    }
    return rc;
}

static int extract_user_data(const char *image, const char *to, struct err *e)
{
    const char *const args[] = {"xorriso", "-no_rc",   "-osirrox",   "on", "-indev",
                                image,     "-extract", "/user-data", to,   NULL};
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = run_xorriso(args, e);

    rc = rc == RC_OK ? files_read(to, 1u << 20, &text, e) : rc; /* refuses what is not a regular file */
    if (rc != RC_OK && e->hint[0] == '\0') {
        err_wrap(e, "cannot read the user data in '%s'", image);
        err_hint(e, "give the new VM its own with --ssh-key FILE or --user-data FILE");
    }
    return rc;
}

static int write_text(const char *path, const char *text, struct err *e)
{
    return files_replace(path, text != NULL ? text : "", text != NULL ? strlen(text) : 0, 0600, e);
}

int cloud_init_write_image(struct json_object *request, const char *path, struct err *e)
{
    char dir[] = TEMPORARY, meta[PATH_MAX], user[PATH_MAX];
    const char *const args[] = {"xorriso", "-no_rc", "-as", "mkisofs", "-quiet", "-V", "cidata",
                                "-J",      "-R",     "-o",  path,      dir,      NULL};
    const char *source = get_text(request, "source");
    int rc;

    if (mkdtemp(dir) == NULL) {
        return err_set(e, RC_IO, "cannot create '%s': %s", dir, strerror(errno));
    }
    (void)snprintf(meta, sizeof meta, "%s/meta-data", dir);
    (void)snprintf(user, sizeof user, "%s/user-data", dir);
    rc = source != NULL ? extract_user_data(source, user, e)
                        : write_text(user, get_text(request, "user_data"), e);
    rc = rc == RC_OK ? write_text(meta, get_text(request, "meta_data"), e) : rc;
    rc = rc == RC_OK ? run_xorriso(args, e) : rc;
    (void)remove(meta);
    (void)remove(user);
    (void)rmdir(dir);
    return rc;
}
