# The program that carries one session of a VM's screen or serial console.
pkglibexec_PROGRAMS += agents/console/console
agents_console_console_SOURCES = \
	agents/console/console.c \
	agents/console/device.c agents/console/device.h \
	agents/console/relay.c agents/console/relay.h
agents_console_console_CFLAGS = $(AM_CFLAGS) $(VIRT_CFLAGS) $(GNUTLS_CFLAGS) -pthread
agents_console_console_LDADD = libagents.a libpki.a libjson.a libcommon.a $(JSON_LIBS) $(VIRT_LIBS) $(GNUTLS_LIBS)
