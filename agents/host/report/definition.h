/* definition.h - removes secrets and free text from a VM's domain XML. */
#ifndef CLUSTERD_AGENTS_HOST_REPORT_DEFINITION_H
#define CLUSTERD_AGENTS_HOST_REPORT_DEFINITION_H

#include "host/report/mask.h"

/* Returns what a report may show of the XML, or NULL if it is malformed. Release it with g_free(). Adds the
 * secrets that it removes to the mask, because logs may quote them. */
char *definition_remove_secrets(const char *xml, struct mask *mask);

#endif
