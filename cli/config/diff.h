/*
 * config/diff.h - from one configuration to another: the individual commands that make up the difference.
 */
#ifndef CLI_CONFIG_DIFF_H
#define CLI_CONFIG_DIFF_H

#include "config/model.h"

struct change {
    char sign;       /* '+' added, '-' removed, '~' changed, '>' started, stopped or saved */
    char object[16]; /* "VM", "volume", … */
    char name[64];
    bool replaced;               /* '-': a '+' of the same object follows */
    bool any_order;              /* it may overtake adjacent changes with this flag and the same command */
    bool lowers_protection;      /* or may do so, so it needs confirmation */
    bool replaces_image;         /* an edit gives a disk another image (D10) */
    char text[384];              /* what is new; may be empty */
    const char *command;         /* of the IPC; NULL: nothing can make this change (refusal says why) */
    struct json_object *args;    /* owned */
    struct json_object *adapted; /* owned; what a domain XML is changed in when it is added; NULL: nothing */
    char refusal[512];
    char hint[512]; /* for the refusal; may be empty */
    bool tolerated; /* a cluster may have such an object, so an export may, although no command can add it */
    char *key;      /* owned; of a rule: its name in the model */
    struct json_object *warnings; /* owned; risks of a VM's disks, such as stale data (D10); may be NULL */
};

struct changes {
    struct change *v;
    unsigned n, cap;
};

/* Appends what leads from `now` to `wanted` in an order that works. states: {VM: state}, of now. */
void diff_make(struct changes *d, struct json_object *now, struct json_object *wanted,
               struct json_object *states);
void diff_fini(struct changes *d);
/* For messages: "VM 'web1'", "rule 'apart web1 web2'". */
struct cli_text diff_subject(const struct change *x);
bool diff_edits_vm(const struct change *x);
/* Lets the changes put guests on the parent bridge of a VLAN (service/vlan_guests.h). */
void diff_allow_vlan_guests(struct changes *d);

/* ---- try.c ---- */

/* Gives each change that the cluster would refuse its refusal. 0, or the code of a printed error. */
int config_try(struct cli *c, struct json_object *now, struct changes *d);
/* Adds a fault for each object that an empty cluster with the file's nodes would refuse. */
void config_try_alone(struct config_file *f);

/* ---- shared by diff.c, diff_edit.c and diff_site.c ---- */

/* One more; args are taken over. Valid until the next one. */
struct change *diff_change(struct changes *d, char sign, const char *object, const char *name,
                           const char *command, struct json_object *args);
/* Adds the fields of the object `o` that are arguments of the command to args, and returns args. */
struct json_object *diff_with_fields(struct json_object *args, const struct object_type *type,
                                     const char *command, struct json_object *o);
/* True if two objects differ in a SETTING that is an argument of the command. */
bool diff_settings_differ(const struct object_type *type, const char *command, struct json_object *a,
                          struct json_object *b);
/* diff_edit.c: the edits of the VMs that stay and whose domain XML differs. Both are {NAME: VM}. */
void diff_edits(struct changes *d, struct json_object *now, struct json_object *wanted);
/* Whether the cluster's VM and the file's VM, either of which may be NULL, are one VM. */
bool diff_is_same_vm(struct json_object *now, struct json_object *wanted);
/* Whether the VM is removed, maybe to be added again. */
bool diff_vm_leaves(const char *name, struct json_object *now, struct json_object *wanted);
/* The individual commands, each at its place: before VMs and volumes go, after VMs have come. */
void diff_sites(struct changes *d, struct json_object *now, struct json_object *wanted);
void diff_zones(struct changes *d, struct json_object *now, struct json_object *wanted);
void diff_replicas_removed(struct changes *d, struct json_object *now, struct json_object *wanted);
void diff_replicas(struct changes *d, struct json_object *now, struct json_object *wanted);

#endif
