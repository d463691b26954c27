/* view_disk_locks.c - determines whether locks on block devices and network disks work between nodes (C7). */
#include "service/view_impl.h"

/* Returns true if file locks were verified to work between the two nodes on at least one volume. Block
 * devices and network disks are locked through files on directory volumes, and some file systems (such as
 * OCFS2 with o2cb) lock only within one host. */
static bool locks_work_between_nodes(const struct state *s, uint32_t a, uint32_t b)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        const struct volume *vol = s->volume[i];

        if ((vol->proven[a] & NODE_BIT(b)) != 0 && (vol->proven[b] & NODE_BIT(a)) != 0) {
            return true;
        }
    }
    return false;
}

bool view_disk_locks_proven(const struct state *s, node_set nodes)
{
    for (uint32_t a = 1; a <= NODES_MAX; a++) {
        for (uint32_t b = a + 1; b <= NODES_MAX; b++) {
            if ((nodes & NODE_BIT(a)) != 0 && (nodes & NODE_BIT(b)) != 0 &&
                !locks_work_between_nodes(s, a, b)) {
                return false;
            }
        }
    }
    return nodes != 0;
}
