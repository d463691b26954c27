noinst_LIBRARIES += libpki.a
libpki_a_SOURCES = clusterd/pki/pki.c clusterd/pki/pki.h clusterd/pki/revoke.c clusterd/pki/revoke.h \
	clusterd/pki/tls.c clusterd/pki/tls.h clusterd/pki/api_ca.c clusterd/pki/api_ca.h clusterd/pki/certificate.h
libpki_a_CFLAGS = $(AM_CFLAGS) $(GNUTLS_CFLAGS) $(HOGWEED_CFLAGS)
