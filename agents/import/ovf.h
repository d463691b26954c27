/* ovf.h - parses an OVF descriptor (DMTF DSP0243, versions 0.9 to 2) with vendors' extensions. No I/O. */
#ifndef CLUSTERD_AGENTS_OVF_H
#define CLUSTERD_AGENTS_OVF_H

#include <stddef.h>

#include "common/buf.h"
#include "import/foreign_vm.h"

#define OVF_SIZE_MAX (4 * 1024 * 1024)

/* What the operator has chosen. All members are borrowed, and may be NULL. */
struct ovf_choices {
    const char *vm;                 /* the ID or name of one VM of a vApp */
    const char *configuration;      /* the ID of one of an appliance's sizes */
    struct json_object *properties; /* an array of texts KEY=VALUE */
};

/*
 * A NUL follows the `len` bytes of text. If the VM has properties, appends the document ovf-env.xml and a NUL
 * to `environment`. Returns RC_OK, RC_BAD_INPUT, RC_USAGE or RC_NO_MEMORY.
 */
int ovf_parse(const char *text, size_t len, const struct ovf_choices *choices, struct foreign_vm *out,
              struct buf *environment, struct err *e);

#endif
