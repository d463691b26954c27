/* Checks that a VM which the VMX or OVF parser accepts has bounded sizes, printable texts and a boot disk. */
#ifndef TESTS_FUZZ_FUZZ_FOREIGN_VM_H
#define TESTS_FUZZ_FUZZ_FOREIGN_VM_H

#include <assert.h>
#include <libxml/xmlstring.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "import/foreign_vm.h"

static inline void assert_printable(const char *text)
{
    assert(xmlCheckUTF8((const unsigned char *)text) != 0 && strpbrk(text, "\n\r\x1b") == NULL);
}

static inline void fuzz_foreign_vm(int (*parse)(const char *, size_t, struct foreign_vm *, struct err *),
                                   const uint8_t *data, size_t size)
{
    static struct foreign_vm vm;
    char *text = calloc(1, size + 1);
    struct err e = ERR_INIT;
    bool boots = false;
    int rc;

    assert(text != NULL);
    memcpy(text, data, size);
    rc = parse(text, size, &vm, &e);
    free(text);
    if (rc != RC_OK) {
        assert(e.msg[0] != '\0');
        return;
    }
    assert(vm.cpus <= FOREIGN_CPUS_MAX && vm.memory_mib <= FOREIGN_MEMORY_MIB_MAX);
    assert_printable(vm.name.text);
    assert(vm.uuid[0] == '\0' || strspn(vm.uuid, "0123456789abcdef-") == 36);
    for (unsigned i = 0; i < vm.disks; i++) {
        assert(vm.disk[i].capacity <= FOREIGN_DISK_BYTES_MAX);
        assert(vm.disk[i].file[0] != '\0' || vm.disk[i].capacity > 0);
        boots = boots || vm.disk[i].boots;
    }
    assert(boots);
    for (unsigned i = 0; i < vm.nics; i++) {
        assert(vm.nic[i].model != NULL && vm.nic[i].mac[strspn(vm.nic[i].mac, "0123456789abcdef:")] == '\0');
        assert_printable(vm.nic[i].network.text);
    }
    for (unsigned i = 0; i < vm.notes; i++) {
        assert_printable(vm.note[i]);
    }
}

#endif
