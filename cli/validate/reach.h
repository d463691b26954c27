/*
 * reach.h - builds the requests with which the hosts probe their connections to each other
 * (agents/host/probe.c).
 */
#ifndef CLI_REACH_H
#define CLI_REACH_H

#include "judge.h"

#include <stdint.h>

/*
 * Returns the `probe` request for one host, owned by the caller. It lists each other host's addresses in
 * the networks that both share, or all addresses if they share none. `validation_id` must be the same for all
 * hosts, and unique to this validation.
 */
struct json_object *reach_build_probe_request(const struct inspection *in,
                                              const struct inspected *probing_host, int64_t validation_id);

#endif
