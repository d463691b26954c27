/* drill_canary.h - the definition of a drill's canary VM, which clusterd and the program `host` share (N9).
 */
#ifndef CLUSTERD_COMMON_DRILL_CANARY_H
#define CLUSTERD_COMMON_DRILL_CANARY_H

#define DRILL_CANARY_NAME "clusterd-drill"
#define DRILL_CANARY_UUID "c1a57e4d-ca4a-4400-8000-000000000002"
/* The canary's serial port writes its acknowledgements to this file, on the host where it runs. */
#define DRILL_CANARY_LOG "/var/log/libvirt/qemu/" DRILL_CANARY_NAME "-serial.log"

/* Takes the type of domain, the memory in MiB and the disk's path. The guest, agents/host/drill_guest.c,
 * needs this IDE disk and serial port. */
#define DRILL_CANARY_XML                                                                                     \
    "<domain type='%s'><name>" DRILL_CANARY_NAME "</name><uuid>" DRILL_CANARY_UUID "</uuid>"                 \
    "<memory unit='MiB'>%d</memory><vcpu>1</vcpu><os><type arch='x86_64' machine='pc'>hvm</type></os>"       \
    "<devices><disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/>"                 \
    "<source file='%s'/><target dev='hda' bus='ide'/></disk>"                                                \
    "<serial type='file'><source path='" DRILL_CANARY_LOG "'/></serial>"                                     \
    "<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"

#endif
