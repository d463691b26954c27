AC_PREREQ([2.69])
AC_INIT([clusterd], [1.3.0])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_SRCDIR([clusterd/common/rc.h])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects tar-ustar no-dist-gzip dist-xz -Wall -Werror])
AM_SILENT_RULES([yes])
AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
AC_MSG_CHECKING([whether $CC is GCC 16, clang 22 or later])
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if __GNUC__ < 16 && (!defined __clang__ || __clang_major__ < 22)
#error
#endif
int unused;]])],
  [AC_MSG_RESULT([yes])],
  [AC_MSG_RESULT([no])
   AC_MSG_ERROR([clusterd is written in C23, and needs GCC 16 or clang 22: put such a gcc first in PATH, or set CC])])
AM_PROG_AR
AC_PROG_RANLIB
AC_PROG_LN_S
PKG_PROG_PKG_CONFIG

dnl libvirt, AppArmor and the other nodes expect clusterd's files in /usr, /etc and /var.
AC_PREFIX_DEFAULT([/usr])
AS_CASE([$prefix], [NONE | /usr],
  [AS_IF([test "$sysconfdir" = '${prefix}/etc'], [sysconfdir=/etc])
   AS_IF([test "$localstatedir" = '${prefix}/var'],
     [localstatedir=/var
      AS_IF([test "$runstatedir" = '${localstatedir}/run'], [runstatedir=/run])])],
  [AC_MSG_WARN([libvirt and the other nodes expect clusterd in /usr; to install a cluster node, omit --prefix])])

dnl Checks for a library. The error for a missing one names the Debian package to install.
AC_DEFUN([CLUSTERD_NEED],
  [PKG_CHECK_MODULES([$1], [$2], [],
    [AC_MSG_ERROR([$2 was not found: install the Debian package $3])])])

CLUSTERD_NEED([GLIB], [glib-2.0 >= 2.66], [libglib2.0-dev])
CLUSTERD_NEED([MOUNT], [mount >= 2.38], [libmount-dev])
dnl Any program may use these two, and loads them only if it does.
LIBS="$LIBS -Wl,--as-needed $GLIB_LIBS $MOUNT_LIBS"
CLUSTERD_NEED([QB], [libqb >= 2.0], [libqb-dev])
CLUSTERD_NEED([CPG], [libcpg], [libcpg-dev])
CLUSTERD_NEED([QUORUM], [libquorum >= 3.1], [libquorum-dev])
CLUSTERD_NEED([CMAP], [libcmap], [libcmap-dev])
CLUSTERD_NEED([VOTEQUORUM], [libvotequorum], [libvotequorum-dev])
CLUSTERD_NEED([COROSYNC], [libcorosync_common], [libcorosync-common-dev])
CLUSTERD_NEED([SQLITE], [sqlite3 >= 3.34], [libsqlite3-dev])
CLUSTERD_NEED([JSON], [json-c], [libjson-c-dev])
CLUSTERD_NEED([XML], [libxml-2.0], [libxml2-dev])
CLUSTERD_NEED([VIRT], [libvirt >= 8.2], [libvirt-dev])
CLUSTERD_NEED([XXHASH], [libxxhash >= 0.8], [libxxhash-dev])
CLUSTERD_NEED([ZSTD], [libzstd >= 1.4], [libzstd-dev])
CLUSTERD_NEED([ZLIB], [zlib], [zlib1g-dev])
CLUSTERD_NEED([ARCHIVE], [libarchive >= 3.6], [libarchive-dev])
CLUSTERD_NEED([CURL], [libcurl >= 7.85], [libcurl4-gnutls-dev])
CLUSTERD_NEED([YAML], [yaml-0.1], [libyaml-dev])
CLUSTERD_NEED([NBD], [libnbd >= 1.6], [libnbd-dev])
CLUSTERD_NEED([XSLT], [libxslt], [libxslt1-dev])
CLUSTERD_NEED([GNUTLS], [gnutls], [libgnutls28-dev])
CLUSTERD_NEED([HOGWEED], [hogweed nettle gmp], [nettle-dev])
CLUSTERD_NEED([MHD], [libmicrohttpd >= 0.9.75], [libmicrohttpd-dev])
CLUSTERD_NEED([FENCING], [pacemaker-fencing pacemaker-lrmd], [pacemaker-dev])
dnl `config import pacemaker` evaluates the rules of a CIB with Pacemaker's library.
PKG_CHECK_MODULES([PE_STATUS], [pacemaker-pe_rules >= 2.1], [have_pe_status=yes], [have_pe_status=no])
AC_CHECK_HEADER([bzlib.h], [], [have_pe_status=no])
AS_IF([test "$have_pe_status" = no],
  [AC_MSG_NOTICE([Pacemaker or bzip2 development files were not found: clusterctl config import will not support Pacemaker configurations])])
dnl Include Pacemaker's headers as system headers, because they cause warnings.
PE_STATUS_CFLAGS=$(echo "$PE_STATUS_CFLAGS" | sed 's|-I\([[^ ]]*pacemaker\)|-isystem \1|g')
AM_CONDITIONAL([PE_STATUS], [test "$have_pe_status" = yes])
CLUSTERD_NEED([CMOCKA], [cmocka], [libcmocka-dev])
CLUSTERD_NEED([SYSTEMD], [libsystemd], [libsystemd-dev])

AC_ARG_WITH([ocfdir], [AS_HELP_STRING([--with-ocfdir=DIR], [OCF root directory (default /usr/lib/ocf)])],
  [ocfrootdir=$withval], [ocfrootdir='${prefix}/lib/ocf'])
AC_SUBST([ocfrootdir])
AC_ARG_WITH([systemdsystemunitdir], [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [directory for systemd unit files])],
  [systemdsystemunitdir=$withval], [systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir])

dnl The Cockpit page gets a copy of noVNC's library, because the package novnc depends on Node.js and much more.
AC_ARG_WITH([novnc], [AS_HELP_STRING([--with-novnc=DIR],
  [copy noVNC from DIR, for VM screens in Cockpit (default /usr/share/novnc, if it exists)])])
AS_CASE([$with_novnc], ['' | yes], [NOVNC_DIR=/usr/share/novnc], [no], [NOVNC_DIR=], [NOVNC_DIR=$with_novnc])
NOVNC_LICENSE=
for file in "$NOVNC_DIR/LICENSE.txt" "$NOVNC_DIR/../doc/novnc/copyright"; do
  AS_IF([test -f "$NOVNC_DIR/core/rfb.js" && test -f "$file"], [NOVNC_LICENSE=$file])
done
AS_IF([test -n "$NOVNC_LICENSE"],
  [AS_CASE([$NOVNC_DIR], [/*], [], [NOVNC_DIR=$PWD/$NOVNC_DIR NOVNC_LICENSE=$PWD/$NOVNC_LICENSE])],
  [AS_CASE([$with_novnc],
     [no], [],
     [''], [AC_MSG_NOTICE([noVNC was not found (Debian package novnc): the Cockpit page will not show VM screens])],
     [AC_MSG_ERROR([noVNC and its licence were not found in $NOVNC_DIR: install the Debian package novnc])])
   NOVNC_DIR=])
AC_SUBST([NOVNC_DIR])
AC_SUBST([NOVNC_LICENSE])
AM_CONDITIONAL([NOVNC], [test -n "$NOVNC_DIR"])

AC_ARG_ENABLE([sanitizers], [AS_HELP_STRING([--enable-sanitizers], [build with ASAN and UBSAN])])
AC_ARG_ENABLE([fuzzers], [AS_HELP_STRING([--enable-fuzzers], [build the fuzzers (requires clang)])])
AC_ARG_ENABLE([coverage], [AS_HELP_STRING([--enable-coverage], [build with gcov coverage instrumentation])])
AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [treat compiler warnings as errors])])
AM_CONDITIONAL([FUZZERS], [test "x$enable_fuzzers" = xyes])

WARN_CFLAGS="-Wall -Wextra -Wpedantic -Wshadow -Wmissing-prototypes -Wpointer-arith -Wcast-qual -Wwrite-strings"
WARN_CFLAGS="$WARN_CFLAGS -Wformat=2 -Wundef -Wvla -Wswitch-enum -Wimplicit-fallthrough"
dnl The macros of Debian 13's GLib use __COUNTER__, which clang reports as a C2y extension.
AC_CHECK_DECL([__clang__], [WARN_CFLAGS="$WARN_CFLAGS -Wno-c2y-extensions"],
  [WARN_CFLAGS="$WARN_CFLAGS -Wlogical-op -Wduplicated-cond"])
AS_IF([test "x$enable_werror" = xyes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])
AS_IF([test "x$enable_sanitizers" = xyes],
  [WARN_CFLAGS="$WARN_CFLAGS -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer"
   LDFLAGS="$LDFLAGS -fsanitize=address,undefined"])
AS_IF([test "x$enable_fuzzers" = xyes], [WARN_CFLAGS="$WARN_CFLAGS -fsanitize=fuzzer-no-link"])
AS_IF([test "x$enable_coverage" = xyes], [WARN_CFLAGS="$WARN_CFLAGS --coverage"; LDFLAGS="$LDFLAGS --coverage"])
AC_SUBST([WARN_CFLAGS])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT
