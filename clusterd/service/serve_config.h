/* serve_config.h - the request with which `clusterctl config` reads all VMs. */
#ifndef CLUSTERD_SERVICE_SERVE_CONFIG_H
#define CLUSTERD_SERVICE_SERVE_CONFIG_H

#include "service/handler.h"

/*
 * "vm definitions" returns {"vms": […], "more": NAME}: a page of VMs in the order of their names, beginning
 * at the argument "from". "more" is the "from" of the next page, or null. A VM has the members of `vm show`
 * that a configuration needs, but only those settings that differ from their defaults.
 */
extern const struct handler config_handlers[];

#endif
