# One non-recursive makefile; each directory adds its own fragment.
AM_CPPFLAGS = -I$(top_srcdir)/clusterd -I$(top_srcdir)/agents -I$(top_srcdir) -D_GNU_SOURCE \
	$(GLIB_CFLAGS) $(MOUNT_CFLAGS)
AM_CFLAGS = -std=gnu23 $(WARN_CFLAGS)
ARFLAGS = cr

EXTRA_DIST = autogen.sh NEWS README.md CONTRIBUTING.md SECURITY.md docs .clang-format .clang-tidy
CLEANFILES =
noinst_LIBRARIES =
noinst_PROGRAMS =
sbin_PROGRAMS =
pkglibexec_PROGRAMS =
check_PROGRAMS =
check_LIBRARIES =
TESTS =
dist_man_MANS =
dist_noinst_SCRIPTS =

include clusterd/Makefile.inc
include agents/Makefile.inc
include cli/Makefile.inc
include cli/cockpit/Makefile.inc
include xml/Makefile.inc
include packaging/Makefile.inc
include tests/Makefile.inc

# The short unit tests run last, so that parallel test jobs finish at about the same time.
TESTS += $(check_PROGRAMS)
