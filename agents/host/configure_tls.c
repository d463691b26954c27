/* configure_tls.c - libvirtd, or virtproxyd where its distribution has split it, takes TLS. */
#include "configure_pki.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/bounded.h"
#include "common/rc.h"
#include "base/virt.h"

#define TRY_MS 20000

static int systemctl(const char *const *words, struct err *err)
{
    const char *args[8] = {"systemctl"};

    for (unsigned i = 0; words[i] != NULL && i + 2 < sizeof args / sizeof *args; i++) {
        args[i + 1] = words[i];
    }
    return configure_run(args, err);
}

#define SYSTEMCTL(err, ...) systemctl((const char *const[]){__VA_ARGS__, NULL}, err)

/*
 * systemd gives a running service no further socket, and any client would start the service again at once: so
 * its sockets rest for that moment, too. VMs do not notice.
 */
static int listen_tls(const char *daemon, struct err *err)
{
    char service[40], local[40], ro[40], admin[40], tls[40];
    int rc;

    (void)snprintf(service, sizeof service, "%s.service", daemon);
    (void)snprintf(local, sizeof local, "%s.socket", daemon);
    (void)snprintf(ro, sizeof ro, "%s-ro.socket", daemon);
    (void)snprintf(admin, sizeof admin, "%s-admin.socket", daemon);
    (void)snprintf(tls, sizeof tls, "%s-tls.socket", daemon);
    rc = SYSTEMCTL(err, "enable", tls);
    if (rc != RC_OK || configure_is("systemctl", "is-active", tls)) {
        return rc;
    }
    rc = SYSTEMCTL(err, "stop", local, service);
    (void)SYSTEMCTL(rc == RC_OK ? err : NULL, "start", local, ro, admin, tls);
    return SYSTEMCTL(rc == RC_OK ? err : NULL, "start", service) != RC_OK && rc == RC_OK ? err->rc : rc;
}

static char uri[300];

static int try(void)
{
    struct err e = ERR_INIT;
    virConnectPtr conn = NULL;
    int rc = virt_open(uri, true, &conn, &e);

    printf("%s", rc == RC_OK ? "" : virt_why());
    if (conn != NULL) {
        (void)virConnectClose(conn);
    }
    return rc == RC_OK ? 0 : 1;
}

/* As the other hosts will: by TLS, at the first IP address that the certificate is for. */
static int try_address(const char *cert, struct err *err)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    struct buf said = BUF_INIT;
    char name[256];
    int code;

    for (unsigned i = 0; pki_name(cert, i, name); i++) {
        if (inet_pton(AF_INET, name, bytes) == 1 || inet_pton(AF_INET6, name, bytes) == 1) {
            break;
        }
    }
    if (name[0] == '\0') {
        return RC_OK;
    }
    (void)snprintf(uri, sizeof uri, strchr(name, ':') ? "qemu+tls://[%s]/system" : "qemu+tls://%s/system",
                   name);
    code = bounded_ask(try, TRY_MS, &said);
    buf_u8(&said, 0);
    if (code != 0) {
        (void)err_set(err, RC_FAILED, "libvirt does not answer at '%s': %s", uri,
                      code < 0 || said.failed ? "it takes too long" : (const char *)said.data);
        err_hint(err, "see there: journalctl -b -u libvirtd");
    }
    buf_fini(&said);
    return code == 0 ? RC_OK : RC_FAILED;
}

int tls_serve(const char *cert, bool changed, struct json_object *result, struct err *err)
{
    bool systemd = access("/run/systemd/system", F_OK) == 0;
    const char *daemon =
        systemd && configure_is("systemctl", "is-enabled", "virtproxyd.socket") ? "virtproxyd" : "libvirtd";
    char admin[40], tls[40];
    int rc = RC_OK;

    (void)snprintf(admin, sizeof admin, "%s:///system", daemon);
    (void)snprintf(tls, sizeof tls, "%s-tls.socket", daemon);
    if (systemd && !configure_is("systemctl", "is-active", tls)) {
        rc = listen_tls(daemon, err);
        if (rc == RC_OK) {
            configure_done(result, "%s lets the other hosts in by TLS", daemon);
        }
    } else if (changed) {
        rc = configure_run(
            (const char *const[]){"virt-admin", "-c", admin, "server-update-tls", daemon, NULL}, err);
    }
    rc = rc == RC_OK ? try_address(cert, err) : rc;
    if (rc != RC_OK && !systemd) {
        configure_note(result, "libvirtd takes no TLS yet: set listen_tls = 1 in /etc/libvirt/libvirtd.conf, "
                               "and start it again with --listen");
        rc = RC_OK;
    }
    return rc;
}
