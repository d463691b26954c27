#include "move/share.h"

#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "base/ocf.h"

#define ANY_MIB (INT64_MAX >> 20) /* libvirt's own word for it */

/* False: it has just ended, say. */
static bool tell(virDomainPtr dom, unsigned long mib)
{
    unsigned long most = mib != 0 ? mib : (unsigned long)ANY_MIB;

    if (virDomainMigrateSetMaxSpeed(dom, most, 0) < 0) {
        return false;
    }
    (void)virDomainMigrateSetMaxSpeed(dom, most, VIR_DOMAIN_MIGRATE_MAX_SPEED_POSTCOPY);
    return true;
}

/* What clusterd has said last of the network that is taken now; before it has said anything: what it said at
 * the beginning. */
static unsigned long told(const struct lanes *l)
{
    const struct lane *lane = lanes_now(l);
    int fd = lane->name[0] != '\0' ? open(ocf_get("told"), O_RDONLY | O_CLOEXEC) : -1;
    struct lanes now;
    char text[8192];
    ssize_t n;

    if (fd < 0) {
        return lane->mib;
    }
    n = read(fd, text, sizeof text - 1);
    (void)close(fd);
    text[n > 0 ? n : 0] = '\0';
    lanes_read(&now, text);
    for (unsigned i = 0; i + 1 < now.n; i++) {
        if (strcmp(now.lane[i].name, lane->name) == 0) {
            return now.lane[i].mib;
        }
    }
    return lane->mib;
}

void share_begin(struct share *s, const struct lanes *l, virDomainPtr dom)
{
    *s = (struct share){.lanes = l, .mib = told(l)};
    (void)tell(dom, s->mib);
}

void share_follow(struct share *s, virDomainPtr dom)
{
    unsigned long mib = told(s->lanes);

    if (mib != s->mib && tell(dom, mib)) { /* else the next look tries again */
        s->mib = mib;
    }
}
