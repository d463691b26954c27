/* definition.h - adapts the definition of a VM from another site to this site. */
#ifndef CLUSTERD_REPLICA_DEFINITION_H
#define CLUSTERD_REPLICA_DEFINITION_H

#include <json-c/json.h>

#include "common/err.h"

/*
 * Renames networks and bridges according to `network_name_map` ({OLD: NEW}, or NULL). With `is_test_copy`,
 * makes a test copy (H3): it has its own identity (clone_detach_from_original()), and its interfaces are
 * disconnected, or attached to `test_network` if that is not "". Returns the new XML, owned by the caller, or
 * NULL with err set.
 */
char *adapt_definition_to_site(const char *xml, struct json_object *network_name_map, bool is_test_copy,
                               const char *test_network, struct err *err);

/*
 * Like adapt_definition_to_site(), for a boot test. The interfaces are disconnected and need none of this
 * site's networks. The first serial port writes to the file `console_log_path`.
 */
char *adapt_definition_for_boot_test(const char *xml, const char *console_log_path, struct err *err);

struct _xmlDoc;
/* Serializes a modified definition. The caller owns the result. */
char *serialize_domain_xml(struct _xmlDoc *doc, struct err *err);

#endif
