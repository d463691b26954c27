/*
 * import_steps.h - the steps that an import from files and one from an ESXi host have in common.
 *
 * The functions that return an int return 0, or the code of the printed error.
 */
#ifndef CLI_IMPORT_STEPS_H
#define CLI_IMPORT_STEPS_H

#include "vm/import_devices.h"
#include "vm/import_reader.h"

struct vm_import {
    struct cli *c;
    const char *source; /* for messages */
    struct import_reader reader;
    struct json_object *foreign; /* owned; see agents/import/describe.h */
    struct new_disks disks;
    struct import_devices devices;
};

void import_fini(struct vm_import *im);
int import_fail(const struct vm_import *im, const struct err *err);
/* Runs a step of the reader, and takes over the request. Replaces *result, unless `result` is NULL. */
int import_run_step(struct vm_import *im, struct json_object *request, struct json_object **result);
/* Writes the option --name, or else a name that is derived from the foreign VM's. */
int import_choose_name(const struct vm_import *im, char name[NAME_SIZE]);
/* Gives the new VM the foreign VM's UUID, or prints why not. Call this before the disks are created. */
void import_keep_uuid(struct vm_import *im);
/* Adds a request for each disk and medium to im->disks. A disk without a source is created empty. */
void import_request_disks(struct vm_import *im);
int import_add_vm(struct vm_import *im);

#endif
