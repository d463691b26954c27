# The lab's parts that must be C. The lab runs from the source tree and takes these from the build tree.
noinst_PROGRAMS += tests/lab/lab-spawn tests/lab/lab-init tests/lab/lab-power tests/lab/lab-guest tests/lab/lab-pki
tests_lab_lab_spawn_SOURCES = tests/lab/host/spawn.c
tests_lab_lab_init_SOURCES = tests/lab/host/init.c
tests_lab_lab_power_SOURCES = tests/lab/host/power.c
tests_lab_lab_pki_SOURCES = tests/lab/host/pki.c
tests_lab_lab_pki_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
tests_lab_lab_pki_LDADD = libpki.a libcommon.a $(JSON_LIBS) $(GNUTLS_LIBS)
noinst_PROGRAMS += tests/lab/lab-totem
tests_lab_lab_totem_SOURCES = tests/lab/host/totem.c
tests_lab_lab_totem_LDADD = libcli.a libcommon.a
tests_lab_lab_guest_SOURCES = tests/lab/guest/guest.c
# Preloaded into a host's bindfs.
noinst_PROGRAMS += tests/lab/lab-lost
tests_lab_lab_lost_SOURCES = tests/lab/host/lost.c
tests_lab_lab_lost_CFLAGS = $(AM_CFLAGS) -fPIC -fno-sanitize=all
tests_lab_lab_lost_LINK = $(CC) $(tests_lab_lab_lost_CFLAGS) $(CFLAGS) -shared -o $@
# Alone in its guest: nothing to link with there, no sanitizers either.
tests_lab_lab_guest_CFLAGS = $(AM_CFLAGS) -fno-sanitize=all
tests_lab_lab_guest_LINK = $(CC) $(tests_lab_lab_guest_CFLAGS) $(CFLAGS) -static -pthread -o $@
# The stand-ins for libvirt's library, libvirtd and QEMU. A lab runs thousands of them, so they have no sanitizers.
noinst_PROGRAMS += tests/lab/lab-libvirt tests/lab/lab-libvirtd tests/lab/lab-qemu
standin_cflags = $(AM_CFLAGS) -fno-sanitize=all
tests_lab_lab_libvirt_SOURCES = tests/lab/standin/library.c tests/lab/standin/wire.c tests/lab/standin/wire.h
tests_lab_lab_libvirt_CFLAGS = $(standin_cflags) $(VIRT_CFLAGS) -fPIC
tests_lab_lab_libvirt_LINK = $(CC) $(standin_cflags) $(CFLAGS) -shared -Wl,--version-script=tests/lab/libvirt.map -o $@
EXTRA_tests_lab_lab_libvirt_DEPENDENCIES = tests/lab/libvirt.map
CLEANFILES += tests/lab/libvirt.map
# The dynamic linker wants every symbol version of the real libraries, but not the symbols in them.
tests/lab/libvirt.map:
	$(AM_V_GEN)objdump -p $$($(CC) -print-file-name=libvirt.so) $$($(CC) -print-file-name=libvirt-qemu.so) | \
		grep -o 'LIBVIRT_[A-Z_]*[0-9.]*$$' | sort -u | sed 's/$$/ {};/' >$@
tests_lab_lab_libvirtd_SOURCES = tests/lab/standin/daemon.c tests/lab/standin/daemon.h \
	tests/lab/standin/definition.c tests/lab/standin/domain.c tests/lab/standin/migration.c tests/lab/standin/wire.c
tests_lab_lab_libvirtd_CFLAGS = $(standin_cflags) $(GLIB_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS)
tests_lab_lab_libvirtd_LINK = $(CC) $(standin_cflags) $(CFLAGS) -pthread -o $@
tests_lab_lab_libvirtd_LDADD = $(GLIB_LIBS) $(XML_LIBS)
tests_lab_lab_qemu_SOURCES = tests/lab/standin/qemu.c
tests_lab_lab_qemu_CFLAGS = $(standin_cflags)
tests_lab_lab_qemu_LINK = $(CC) $(standin_cflags) $(CFLAGS) -static -o $@
EXTRA_DIST += tests/lab/standin/record tests/lab/standin/recorded
EXTRA_DIST += tests/lab/README.md tests/lab/lab tests/lab/run tests/lab/tour \
	tests/lab/host/boot tests/lab/host/lvm tests/lab/guest/firmware tests/lab/guest/init tests/lab/lablib tests/lab/t \
	tests/lab/helpers

# Debian has no static libmount.
static_programs = tests/lab/lab-guest tests/lab/lab-qemu
$(static_programs): LIBS =
