/* drill_canary.h - the definition of a drill's canary VM, which clusterd and the program `host` share (N9).
 */
#ifndef CLUSTERD_COMMON_DRILL_CANARY_H
#define CLUSTERD_COMMON_DRILL_CANARY_H

#include "common/canary_xml.h"

#define DRILL_CANARY_NAME "clusterd-drill"
#define DRILL_CANARY_UUID "c1a57e4d-ca4a-4400-8000-000000000002"
/* The canary's serial port writes its acknowledgements to this file, on the host where it runs. */
#define DRILL_CANARY_LOG "/var/log/libvirt/qemu/" DRILL_CANARY_NAME "-serial.log"

/* Takes the type of domain, the memory in MiB and the disk's path. The guest, agents/host/drill_guest.c,
 * needs this IDE disk and serial port. */
#define DRILL_CANARY_XML                                                                                     \
    CANARY_XML(DRILL_CANARY_NAME, DRILL_CANARY_UUID,                                                         \
               "<vcpu>1</vcpu><os><type arch='x86_64' machine='pc'>hvm</type></os>",                         \
               "<disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/>"               \
               "<source file='%s'/><target dev='hda' bus='ide'/></disk>"                                     \
               "<serial type='file'><source path='" DRILL_CANARY_LOG "'/></serial>")

#endif
