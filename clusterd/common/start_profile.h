/*
 * start_profile.h - the parts of a VM's definition that a start test copies: its emulator, machine type,
 * firmware, display and TPM. VMs that agree in these parts have the same profile, and share one test.
 *
 * Nodes exchange the hashes of profiles, so a change of these parts needs a feature level.
 */
#ifndef CLUSTERD_COMMON_START_PROFILE_H
#define CLUSTERD_COMMON_START_PROFILE_H

#include <stdint.h>

/* The canary of the start test. No VM of the cluster can have a "+" in its name. */
#define START_TEST_NAME "clusterd+canary"
#define START_TEST_UUID "636c7573-7465-7264-2b63-616e61727900"

/* Whether a profile includes this element or attribute. `path` is written as in xml_scan.h. */
bool start_profile_includes(const char *path);
/* Returns a hash of the definition's profile, which is never 0. */
uint32_t start_profile_of(const char *xml);

#endif
