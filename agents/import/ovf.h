/* ovf.h - parses an OVF descriptor (DMTF DSP0243, versions 0.9 to 2) with VMware's extensions. No I/O. */
#ifndef CLUSTERD_AGENTS_OVF_H
#define CLUSTERD_AGENTS_OVF_H

#include <stddef.h>

#include "import/foreign_vm.h"

#define OVF_SIZE_MAX (4 * 1024 * 1024)

/* A NUL follows the `len` bytes of text. Returns RC_OK, RC_BAD_INPUT or RC_NO_MEMORY. */
int ovf_parse(const char *text, size_t len, struct foreign_vm *out, struct err *e);

#endif
