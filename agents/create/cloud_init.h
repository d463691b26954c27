/* cloud_init.h - writes the ISO image from which cloud-init configures a guest (its data source NoCloud). */
#ifndef CLUSTERD_CREATE_CLOUD_INIT_H
#define CLUSTERD_CREATE_CLOUD_INIT_H

#include <json-c/json.h>

#include "common/err.h"

/* The request has the text "meta_data", optionally "network_config", and either the text "user_data" or
 * "source" and "format" of another such image to take it from. The file at `path` must exist. With the text
 * "ovf_environment" instead of all these, writes the image from which an appliance reads its OVF properties.
 */
int cloud_init_write_image(struct json_object *request, const char *path, struct err *e);

#endif
