# The OCF agents and their shared library, which their unit tests also link.
ocfdir = $(ocfrootdir)/resource.d/clusterd
ocf_PROGRAMS = agents/VirtualMachine agents/SharedVolume

# libvirt looks for hooks when it starts.
hooksdir = $(sysconfdir)/libvirt/hooks/qemu.d
dist_hooks_SCRIPTS = agents/qemu.d/clusterd
dist_pkglibexec_SCRIPTS = agents/drbd-fence-peer

noinst_LIBRARIES += libagents.a
# These are also in libjson.a, which not every agent links.
libagents_a_SOURCES = clusterd/common/process.c clusterd/common/progress_line.c
libagents_a_SOURCES += clusterd/common/mount_table.c clusterd/common/mount_table.h
libagents_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_TPM_SYNC_LIBRARY='"$(pkglibexecdir)/tpm-sync.so"'
libagents_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(XXHASH_CFLAGS) -pthread

agents_VirtualMachine_SOURCES = agents/VirtualMachine.c agents/details.c
agents_VirtualMachine_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(NBD_CFLAGS) -pthread
agents_VirtualMachine_LDADD = libagents.a libjson.a libdomain.a libcommon.a $(JSON_LIBS) $(XML_LIBS) $(VIRT_LIBS) -lvirt-qemu $(XXHASH_LIBS) $(NBD_LIBS)

agents_SharedVolume_SOURCES = agents/SharedVolume.c
agents_SharedVolume_LDADD = libagents.a libcommon.a

# The alert program that sends email.
pkglibexec_PROGRAMS += agents/mail
agents_mail_SOURCES = agents/mail.c
agents_mail_LDADD = libagents.a

# The alert program that posts to a webhook.
pkglibexec_PROGRAMS += agents/webhook
agents_webhook_SOURCES = agents/webhook.c
agents_webhook_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(CURL_CFLAGS)
agents_webhook_LDADD = libjson.a libcommon.a $(JSON_LIBS) $(CURL_LIBS)

# Listens for the watchdogs and panics of guests.
pkglibexec_PROGRAMS += agents/guest-events
agents_guest_events_SOURCES = agents/guest_events.c
agents_guest_events_CFLAGS = $(AM_CFLAGS) $(VIRT_CFLAGS) -pthread
agents_guest_events_LDADD = libagents.a libcommon.a $(VIRT_LIBS)

# Keeps prestarted fence agents waiting until the decision to fence is committed.
pkglibexec_PROGRAMS += agents/fence-keeper
agents_fence_keeper_SOURCES = agents/fence_keeper.c

# Loaded by the fence agents, to keep passwords out of the process list.
fencepythondir = $(pkgdatadir)/fence
dist_fencepython_DATA = agents/fence/fencing.py
EXTRA_DIST += clusterd/common/fence_env.h
fence_env = -DCLUSTERD_FENCE_PYTHON_DIR='"$(fencepythondir)"'

include agents/base/Makefile.inc
include agents/volume/Makefile.inc
include agents/disk/Makefile.inc
include agents/vm/Makefile.inc
include agents/move/Makefile.inc
include agents/console/Makefile.inc
include agents/create/Makefile.inc
include agents/change/Makefile.inc
include agents/external/Makefile.inc
include agents/host/Makefile.inc
include agents/import/Makefile.inc
include agents/replica/Makefile.inc
include agents/backup/Makefile.inc
