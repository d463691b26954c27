/*
 * vlan.h - VLANs for which every node has a bridge. The core stores them and the nodes' results;
 * shell/host/vlans.c has the bridges created.
 */
#ifndef CLUSTERD_CORE_VLAN_H
#define CLUSTERD_CORE_VLAN_H

#include "core/objects/field.h"
#include "core/state.h"

#define VLANS_MAX      256
#define VLAN_ID_MAX    4094
#define VLAN_NAME_SIZE 16 /* of a network interface in Linux */

struct vlan {
    char name[NAME_SIZE]; /* also that of the bridge */
    uint32_t id;
    char parent[NAME_SIZE];
    uint64_t added; /* the index of that entry */
    node_set ready, failed;
    char error[TEXT_SIZE]; /* of the last node that failed */
};

extern const struct object_type vlan_type;

struct apply;

/* NULL if there is none. */
struct vlan *state_vlan(const struct state *s, const char *name);
/* Takes the VLAN, whose name must be new. RC_NO_MEMORY leaves it with the caller. */
int state_add_vlan(struct state *s, struct vlan *v);
int cmd_vlan_add(struct apply *a);
int cmd_vlan_remove(struct apply *a);
int apply_node_vlans(struct apply *a);
void vlans_remove_node(struct state *s, uint32_t node);

#endif
