# The HTTPS API. libapi.a turns requests into command lines, and is also linked by its fuzzer.
noinst_LIBRARIES += libapi.a
libapi_a_SOURCES = \
	clusterd/api/admission.c clusterd/api/admission.h \
	clusterd/api/arguments.c clusterd/api/arguments.h \
	clusterd/api/log.c clusterd/api/log.h \
	clusterd/api/offer.c clusterd/api/offer.h \
	clusterd/api/openapi.c clusterd/api/openapi.h \
	clusterd/api/request.c clusterd/api/request.h \
	clusterd/api/route.h \
	clusterd/api/run.c clusterd/api/run.h \
	clusterd/api/redfish.c \
	clusterd/api/v1.c \
	clusterd/api/vms.c clusterd/api/vms.h
libapi_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
api_libraries = libapi.a libcommands.a libcore.a libcommon.a $(JSON_LIBS)

pkglibexec_PROGRAMS += clusterd/api/clusterd-api
clusterd_api_clusterd_api_SOURCES = \
	clusterd/api/certificate.c clusterd/api/certificate.h \
	clusterd/api/clusterctl.c clusterd/api/clusterctl.h \
	clusterd/api/connections.c clusterd/api/connections.h \
	clusterd/api/http.c clusterd/api/http.h \
	clusterd/api/main.c
clusterd_api_clusterd_api_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(MHD_CFLAGS) $(GNUTLS_CFLAGS)
clusterd_api_clusterd_api_LDADD = libpki.a libjson.a $(api_libraries) $(MHD_LIBS) $(GNUTLS_LIBS) $(HOGWEED_LIBS)
