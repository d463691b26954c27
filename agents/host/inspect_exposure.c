/* inspect_exposure.c - finds images on a volume that users other than root, QEMU and swtpm can read. */
#include <ftw.h>
#include <glib.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "host/host.h"
#include "host/read.h"

#define WALK_US       2000000
#define IMAGE_MIN     (128 * 1024) /* smaller files are not images; judge_volumes.c repeats this size */
#define OPEN_MAX_DIRS 16

static struct {
    struct json_object *facts, *settings;
    int64_t until_us;
} walk;

/* True for root and for the users and groups of QEMU and swtpm: the defaults of Debian, Ubuntu and Fedora,
 * or those set in qemu.conf. */
static bool is_trusted_user_or_group(const char *name)
{
    static const char *const names[] = {"root", "libvirt-qemu", "qemu", "kvm", "tss", "swtpm"};
    bool found = false;

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        found = found || strcmp(name, names[i]) == 0;
    }
    JSON_EACH(walk.settings, it)
    {
        found = found || strcmp(name, json_object_get_string(json_object_iter_peek_value(&it))) == 0;
    }
    return found;
}

static bool group_has_untrusted_members(gid_t gid)
{
    const struct group *g = getgrgid(gid);
    bool others = g != NULL && !is_trusted_user_or_group(g->gr_name);

    for (size_t i = 0; g != NULL && g->gr_mem[i] != NULL; i++) {
        others = others || !is_trusted_user_or_group(g->gr_mem[i]);
    }
    return others;
}

/* Tests the permission `permission_bit_for_others` (S_IROTH or S_IXOTH) for users other than root, QEMU and
 * swtpm. Returns "owner" if such a user owns the file, "mode" if the mode gives one the permission, and
 * otherwise NULL. */
static const char *reason_untrusted_user_has_access(const struct stat *st, mode_t permission_bit_for_others)
{
    const struct passwd *owner = getpwuid(st->st_uid);

    if (owner != NULL && !is_trusted_user_or_group(owner->pw_name)) {
        return "owner";
    }
    return (st->st_mode & permission_bit_for_others) != 0 ||
                   ((st->st_mode & permission_bit_for_others << 3) != 0 &&
                    group_has_untrusted_members(st->st_gid))
               ? "mode"
               : NULL;
}

static void count_file_readable_by_untrusted_user(const char *cause, const char *path, uid_t owner)
{
    struct json_object *found = get_json(walk.facts, cause);

    if (found == NULL) {
        found = json_object_new_object();
        put_text(found, "example", path);
        put_int(found, "uid", owner);
        put_json(walk.facts, cause, found);
    }
    put_int(found, "files", json_object_get_int64(get_json(found, "files")) + 1);
}

/* The nftw() callback that counts the images that untrusted users can read. Skips hidden directories,
 * which hold clusterd's own files and NAS snapshots. Also skips installation media, which are public. */
static int count_if_image_readable_by_untrusted(const char *path, const struct stat *st, int type,
                                                struct FTW *at)
{
    const char *suffix = strrchr(path + at->base, '.'), *why;
    bool hidden = at->level > 0 && path[at->base] == '.';

    if (g_get_monotonic_time() > walk.until_us) {
        return FTW_STOP;
    }
    if (type == FTW_D) {
        return hidden || reason_untrusted_user_has_access(st, S_IXOTH) == NULL ? FTW_SKIP_SUBTREE
                                                                               : FTW_CONTINUE;
    }
    if (type == FTW_F && !hidden && S_ISREG(st->st_mode) && st->st_size >= IMAGE_MIN &&
        (suffix == NULL || strcasecmp(suffix, ".iso") != 0) &&
        (why = reason_untrusted_user_has_access(st, S_IROTH)) != NULL) {
        count_file_readable_by_untrusted_user(why, path, st->st_uid);
    }
    return FTW_CONTINUE;
}

struct json_object *inspect_volume_image_permissions(const char *volume)
{
    static const char *const keys[] = {"user", "group", "swtpm_user", "swtpm_group", NULL};
    AUTO_JSON struct json_object *settings = json_object_new_object();

    read_settings_from_file("/etc/libvirt/qemu.conf", keys, settings);
    walk.facts = json_object_new_object();
    walk.settings = settings;
    walk.until_us = g_get_monotonic_time() + WALK_US;
    (void)nftw(volume, count_if_image_readable_by_untrusted, OPEN_MAX_DIRS,
               FTW_PHYS | FTW_MOUNT | FTW_ACTIONRETVAL);
    return walk.facts;
}
