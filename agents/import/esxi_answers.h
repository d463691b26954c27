/* esxi_answers.h - parses the output of ESXi's vim-cmd. No I/O. */
#ifndef CLUSTERD_AGENTS_ESXI_ANSWERS_H
#define CLUSTERD_AGENTS_ESXI_ANSWERS_H

#define ESXI_ID_SIZE   12
#define ESXI_PATH_SIZE 1024

struct esxi_vm {
    char id[ESXI_ID_SIZE]; /* digits */
    char name[256];
    char vmx[ESXI_PATH_SIZE]; /* /vmfs/volumes/DATASTORE/… */
};

/* Parses the next VM in the output of vmsvc/getallvms, and moves *text past it. False at the end. */
bool esxi_next_vm(const char **text, struct esxi_vm *out);
/* Finds the next snapshot with this name in the output of vmsvc/snapshot.get, in the same way. */
bool esxi_next_snapshot(const char **text, const char *name, char id[ESXI_ID_SIZE]);

#endif
