/* esxi.h - runs commands on an ESXi host, over the SSH connection that clusterctl has opened. */
#ifndef CLUSTERD_AGENTS_ESXI_H
#define CLUSTERD_AGENTS_ESXI_H

#include <stdint.h>

#include "common/buf.h"
#include "common/json_access.h"
#include "import/esxi_answers.h"

struct esxi {
    struct json_object *ssh; /* the ssh command line, up to the remote command */
    char vmx[ESXI_PATH_SIZE];
};

/* Gets the output in pieces of ESXI_PIECE_SIZE bytes, of which only the last is shorter. */
#define ESXI_PIECE_SIZE (1024 * 1024)
typedef int esxi_sink(void *context, const uint8_t *data, size_t len, struct err *e);

/* A file's `name` is untrusted, and must be in the directory of the VMX. */
int esxi_stream_file(const struct esxi *host, const char *name, esxi_sink *sink, void *context,
                     struct err *e);
/* For a file of at most 1 MiB. A NUL follows the text, and is not counted in its length. */
int esxi_read_file(const struct esxi *host, const char *name, struct buf *out, struct err *e);
/* Reads the first sector, to find out whether the host has locked the file. */
int esxi_test_read(const struct esxi *host, const char *name, struct err *e);
int esxi_allocated_bytes(const struct esxi *host, const char *name, uint64_t *out, struct err *e);

/* Finds a registered VM by its name, or for NULL by host->vmx. RC_NOT_FOUND if there is none. */
int esxi_find_vm(const struct esxi *host, const char *name, struct esxi_vm *out, struct err *e);
/* A suspended VM is an error, because its disks alone are incomplete. */
int esxi_is_running(const struct esxi *host, const struct esxi_vm *vm, bool *out, struct err *e);
/* Asks the guest to shut down, and waits until the VM is off. */
int esxi_shut_down(const struct esxi *host, const struct esxi_vm *vm, struct err *e);
/* vim-cmd can fail with exit status 0, so these verify their effect. */
int esxi_create_snapshot(const struct esxi *host, const struct esxi_vm *vm, const char *name, struct err *e);
/* Removes at most `limit` snapshots of that name, the newest first. */
int esxi_remove_snapshots(const struct esxi *host, const struct esxi_vm *vm, const char *name, unsigned limit,
                          struct err *e);
int esxi_unregister(const struct esxi *host, const struct esxi_vm *vm, struct err *e);
int esxi_register(const struct esxi *host, struct esxi_vm *out, struct err *e);

#endif
