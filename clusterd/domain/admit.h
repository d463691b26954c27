/*
 * admit.h - which domains the cluster takes, and what it keeps of one.
 *
 * The text is an operator's. What has only one right answer is adapted (adapt.h). It is refused, with the
 * place and a way out for each cause, when it cannot be a VM of the cluster: its disks would not be there on
 * other nodes, or its writes would linger in a host's page cache when the host dies (C4). Used by the daemon,
 * and by the CLI to say the same sooner.
 */
#ifndef CLUSTERD_DOMAIN_ADMIT_H
#define CLUSTERD_DOMAIN_ADMIT_H

#include <stdint.h>

#include "common/name.h"
#include "domain/adapt.h"
#include "domain/domain.h"

#define ADMIT_XML_MAX      (48 * 1024) /* bytes */
#define ADMIT_PATH_SIZE    256         /* with the NUL */
#define ADMIT_DISKS_MAX    64
#define ADMIT_NETWORKS_MAX 32

struct domain_path {
    char path[ADMIT_PATH_SIZE]; /* absolute */
    bool writable;
    bool shared, reserved; /* it is <shareable/>; it also has SCSI reservations */
};

/* What a domain is taken into; all is borrowed. */
struct admission {
    const char *name;       /* to have instead of the XML's; may be NULL */
    const char *volume_dir; /* disks must lie below volume_dir/NAME/, or below a volume's source */
    const struct domain_volume *volume;
    unsigned volumes;
    const struct domain_arrival *arrival; /* it comes from a host outside of the cluster; NULL: it does not */
    const char *const *other;             /* the XMLs of the VMs that are there, for new MAC addresses */
    unsigned others;
    bool host_cache; /* the VM's owner accepts a cache mode that writes through the host's page cache */
    bool first;      /* of several documents the first, by which the VM is installed; else the last */
    bool installs;   /* that is taken, too: nothing need be said of it */
    bool draft;      /* what would be drawn by lot, a UUID and MAC addresses, stays missing */
    bool keeps_itco; /* the VM that is edited has this watchdog, so its removal would be a change */
    bool lacks_itco; /* some node's libvirt refuses that watchdog */
    /* LEGACY: adapt the XML as 0.1.0 did up to feature level 6, to recognise a definition that it stored. */
    bool as_level_6;
};

/* A VM as the cluster has it. */
struct domain_vm {
    struct domain domain; /* its xml is as given where nothing had to be changed */
    struct buf adapted;   /* what has been, a line for each change */
    bool host_cache;      /* as in the admission */
    bool runs;            /* the XML is that of a running VM */
    char name[NAME_SIZE]; /* also of one that is refused, if it has a right one */
    char uuid[40];        /* canonical: lower case, with dashes; "" of a draft without one */
    uint64_t memory_mib;  /* the most that the guest may use, rounded up */
    uint32_t cpus;
    char cpu_model[NAME_SIZE];                /* empty when the XML names none */
    struct domain_path disk[ADMIT_DISKS_MAX]; /* with the images below them, and UEFI's variables */
    unsigned disks;
    char network[ADMIT_NETWORKS_MAX][NAME_SIZE]; /* "network:NAME" or "bridge:NAME", each once */
    unsigned networks;
};

/* Fills vm (initialised by this call; domain_vm_fini in any case). Whether the volumes that it names exist is
 * domain_check_volumes'. `all` gets (anew) what is in the way, each with its place and a hint: RC_BAD_INPUT
 * for what is no domain XML, RC_REFUSED for what a cluster cannot run safely. 0, or the code of the first. */
int domain_admit(struct domain_vm *vm, const char *xml, size_t len, const struct admission *in,
                 struct errs *all);
void domain_vm_fini(struct domain_vm *vm);

/* Adds each device that would lose what it holds, or take something away from another host, when the VM
 * starts there; 0, or RC_REFUSED. Apart from domain_admit(), for VMs that are in a cluster from before this
 * was refused must not make its whole configuration a wrong one. */
int domain_check_devices(const struct domain *d, struct errs *all);

/* Adds each disk that lies on none of the volumes; 0, or RC_REFUSED. */
int domain_check_volumes(const struct domain_vm *vm, const struct admission *in, struct errs *all);

#endif
