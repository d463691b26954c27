/*
 * processor.h - what the processors of nodes can do for guests, and what those of VMs use: a VM's memory goes
 * on only where nothing of that is missing (REQ-L9). Level 6.
 *
 * From level 7 on, the same holds for its machine type, which a node lists among its offers.
 *
 * A list of features is long, and most nodes and VMs have one of a few. So each list is kept once.
 */
#ifndef CLUSTERD_CORE_PROCESSOR_H
#define CLUSTERD_CORE_PROCESSOR_H

#include "core/apply/apply.h"

#define PROCESSORS_MAX 256 /* more kinds: what a VM uses is not known then, and its host's QEMU judges */

struct processor {
    uint64_t id;    /* checksum of both texts */
    char *features; /* owned; words, sorted */
    char *models;   /* owned; of a node: "MODEL=N …", which guests may have there, each with N features */
    /* Derived: the nodes where nothing of it is missing, or where that is not known. */
    node_set on;
};

/* The number of these two texts. */
uint64_t processor_id(const char *features, const char *models);
/* The list of that number; NULL: there is none. */
const struct processor *processor_find(const struct state *s, uint64_t id);
/* The same, made if need be; NULL: out of memory, or there are too many. */
const struct processor *processor_keep(struct state *s, const char *features, const char *models);
/* S5: adds a list without dropping unused ones, so that a snapshot is read back unchanged. */
const struct processor *processor_add(struct state *s, const char *features, const char *models);
void processors_free(struct state *s);
/* Derives what follows from the lists and the nodes. */
void processors_account(struct state *s);

int apply_node_processor(struct apply *a);
int apply_vm_processor(struct apply *a);
int apply_node_offers(struct apply *a);
int apply_vm_machine(struct apply *a);
/* A cold start of the VM is decided: it gets the processor that its settings and the nodes say now. */
void processor_starts(const struct state *s, struct vm *vm);

/* The node's host features, as the words of domain/features.h; "": it has not reported them. */
const char *node_offers(const struct state *s, uint32_t node);
/* The nodes that have the machine type of the running VM or its saved state, or that may have it. */
node_set vm_machine_nodes(const struct state *s, const struct vm *vm);
/* Whether the node is none of these; why says so, and may be NULL. */
bool vm_machine_lacks(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE]);

/* Where the VM's memory can go on; all bits are set where it has none, or nothing is known of it. */
node_set vm_processor_nodes(const struct state *s, const struct vm *vm);
/* Its memory can go to none of these nodes, though there are some: ended, it may start there. */
bool vm_processor_binds(const struct state *s, const struct vm *vm, node_set nodes);
/* Whether CPU features or the machine type are missing there; why names them then, and may be NULL. */
bool vm_processor_lacks(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE]);
/* What a restart of a running VM with cpu=cluster would change, for people; false: nothing. */
bool vm_processor_differs(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);

#endif
