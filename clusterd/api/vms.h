/*
 * vms.h - the resource /v1/vms/NAME.
 *
 * A body uses the names and types of `vm show`, so that a client can compare it with what it reads. What only
 * a creation needs is in the member "create".
 */
#ifndef CLUSTERD_API_VMS_H
#define CLUSTERD_API_VMS_H

#include "api/route.h"

#define VMS_WAIT_S 300 /* for each step of a change or a removal, unless the query has `wait` */

/* A member of a body, and the argument of `vm create` that it stands for. Each list ends with NULL. */
struct vm_member {
    const char *name, *argument;
};
extern const struct vm_member vm_members[], vm_creation_members[];

void vms_get(struct api_request *request, struct api_reply *reply);
void vms_create(struct api_request *request, struct api_reply *reply);
void vms_change(struct api_request *request, struct api_reply *reply);
void vms_remove(struct api_request *request, struct api_reply *reply);

#endif
