/* vmx.h - parses the .vmx file of an ESXi, Workstation or Fusion VM. No I/O. */
#ifndef CLUSTERD_AGENTS_VMX_H
#define CLUSTERD_AGENTS_VMX_H

#include <stddef.h>

#include "import/foreign_vm.h"

#define VMX_SIZE_MAX (1024 * 1024)

/* A NUL follows the `len` bytes of text. Returns RC_OK or RC_BAD_INPUT. */
int vmx_parse(const char *text, size_t len, struct foreign_vm *out, struct err *e);

#endif
