# The program that reads other hypervisors' VMs for `clusterctl vm import`.
noinst_LIBRARIES += libimport.a
libimport_a_SOURCES = \
	agents/import/archives.c agents/import/archives.h \
	agents/import/describe.c agents/import/describe.h \
	agents/import/download.c agents/import/download.h \
	agents/import/esxi.c agents/import/esxi.h \
	agents/import/esxi_answers.c agents/import/esxi_answers.h \
	agents/import/foreign_vm.c agents/import/foreign_vm.h \
	agents/import/guest.c agents/import/guest.h \
	agents/import/layer.c agents/import/layer.h \
	agents/import/manifest.c agents/import/manifest.h \
	agents/import/ovf.c agents/import/ovf.h \
	agents/import/ovf_choices.c \
	agents/import/ovf_impl.h \
	agents/import/ovf_properties.c \
	agents/import/ovf_vendors.c \
	agents/import/ovf_xml.c \
	agents/import/package.c agents/import/package.h \
	agents/import/partitions.c agents/import/partitions.h \
	agents/import/report.c agents/import/report.h \
	agents/import/scratch.c agents/import/scratch.h \
	agents/import/source.c agents/import/source.h \
	agents/import/unpack.c agents/import/unpack.h \
	agents/import/v2v.c agents/import/v2v.h \
	agents/import/vmx.c agents/import/vmx.h \
	agents/import/warm.c agents/import/warm.h
libimport_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(GNUTLS_CFLAGS) $(ZLIB_CFLAGS) $(NBD_CFLAGS) $(ARCHIVE_CFLAGS) $(CURL_CFLAGS)
import_libraries = libimport.a libagents.a libdomain.a libcommon.a $(JSON_LIBS) $(XML_LIBS) $(GNUTLS_LIBS) $(ZLIB_LIBS) $(ZSTD_LIBS) $(ARCHIVE_LIBS) $(CURL_LIBS)

pkglibexec_PROGRAMS += agents/import/import
agents_import_import_SOURCES = agents/import/import.c
agents_import_import_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
agents_import_import_LDADD = $(import_libraries) $(NBD_LIBS) $(XXHASH_LIBS)
