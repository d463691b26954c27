/* configure_pki.c - installs the host's certificates where clusterd, libvirt and QEMU expect them. */
#include <arpa/inet.h>
#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/virt.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/configure.h"
#include "host/read.h"
#include "pki/revoke.h"

#define QEMU_DIR      "/etc/pki/qemu"
#define PEM_MAX       (1 << 20) /* a revocation list can be long */
#define OTHER         PKI_OTHER_CA
#define RENEW_PERCENT 50 /* renew when less of the lifetime remains; leaves years to fix a failure */

/* ---- libvirt's TLS listener ---- */

/* Timeout for a test connection to libvirtd, or to virtproxyd where libvirt runs as modular daemons. */

#define TRY_MS 20000

static int run_systemctl(const char *const *arguments, struct err *err)
{
    const char *args[8] = {"systemctl"};

    for (unsigned i = 0; arguments[i] != NULL && i + 2 < sizeof args / sizeof *args; i++) {
        args[i + 1] = arguments[i];
    }
    return configure_run_program(args, err);
}

#define SYSTEMCTL(err, ...) run_systemctl((const char *const[]){__VA_ARGS__, NULL}, err)

/*
 * Enables and starts the TLS socket of a libvirt daemon. systemd cannot add a socket to a running service,
 * so the service is stopped briefly. Its local socket is stopped too, because any client would otherwise
 * restart the service immediately. VMs are not affected.
 */
static int start_tls_socket(const char *daemon, struct err *err)
{
    char service[40], local[40], ro[40], admin[40], tls[40];
    int rc, started;

    (void)snprintf(service, sizeof service, "%s.service", daemon);
    (void)snprintf(local, sizeof local, "%s.socket", daemon);
    (void)snprintf(ro, sizeof ro, "%s-ro.socket", daemon);
    (void)snprintf(admin, sizeof admin, "%s-admin.socket", daemon);
    (void)snprintf(tls, sizeof tls, "%s-tls.socket", daemon);
    rc = SYSTEMCTL(err, "enable", tls);
    if (rc != RC_OK || configure_quiet_command_succeeds("systemctl", "is-active", tls)) {
        return rc;
    }
    rc = SYSTEMCTL(err, "stop", local, service);
    (void)SYSTEMCTL(NULL, "reset-failed", local, ro, admin, tls, service); /* clears systemd's start limit */
    (void)SYSTEMCTL(rc == RC_OK ? err : NULL, "start", local, ro, admin, tls);
    started = SYSTEMCTL(rc == RC_OK ? err : NULL, "start", service);
    return rc == RC_OK ? started : rc;
}

static const char *libvirt_tls_daemon_name(void)
{
    return configure_quiet_command_succeeds("systemctl", "is-enabled", "virtproxyd.socket") ? "virtproxyd"
                                                                                            : "libvirtd";
}

/* Returns 1 if libvirt is starting, saving or migrating a VM. */
static int libvirt_has_jobs(void)
{
    virConnectPtr conn = NULL;
    virDomainPtr *all = NULL;
    virDomainJobInfo job;
    int n = virt_open("qemu:///system", true, &conn, NULL) == RC_OK
                ? virConnectListAllDomains(conn, &all, VIR_CONNECT_LIST_DOMAINS_ACTIVE)
                : 0;
    bool has = false;

    for (int i = 0; i < n; i++) {
        has = has || virDomainGetJobInfo(all[i], &job) < 0 || job.type != VIR_DOMAIN_JOB_NONE;
        (void)virDomainFree(all[i]);
    }
    free(all);
    if (conn != NULL) {
        (void)virConnectClose(conn);
    }
    return has;
}

void pki_ensure_tls_socket(struct json_object *result, char *problem_text, size_t size)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;
    char service[40], tls[40];
    const char *daemon;

    if (access("/run/systemd/system", F_OK) != 0 || access(PKI_DIR "/host.pem", F_OK) != 0 ||
        configure_quiet_command_succeeds("systemctl", "is-active", "libvirtd-tls.socket")) {
        return;
    }
    daemon = libvirt_tls_daemon_name();
    (void)snprintf(service, sizeof service, "%s.service", daemon);
    (void)snprintf(tls, sizeof tls, "%s-tls.socket", daemon);
    if (configure_quiet_command_succeeds("systemctl", "is-active", tls)) {
        return;
    }
    /* Starting the socket restarts libvirt. Do not do that while libvirt starts, saves or migrates a VM,
     * or if the operator has disabled the socket or stopped libvirt. */
    if (configure_quiet_command_succeeds("systemctl", "is-enabled", tls) &&
        (configure_quiet_command_succeeds("systemctl", "is-failed", tls) ||
         configure_quiet_command_succeeds("systemctl", "is-active", service)) &&
        bounded_ask(libvirt_has_jobs, TRY_MS, &unused) == 0 && start_tls_socket(daemon, NULL) == RC_OK &&
        configure_quiet_command_succeeds("systemctl", "is-active", tls)) {
        configure_log_change(result, "%s was not active, and has been started", tls);
    } else if (problem_text[0] == '\0') {
        (void)snprintf(problem_text, size,
                       "%s is not active; run on that host (VMs keep running): systemctl stop %s.socket %s; "
                       "systemctl reset-failed; systemctl enable --now %s %s",
                       tls, daemon, daemon, tls, daemon);
    }
}

static char tls_uri[300];

static int connect_over_tls_and_print_error(void)
{
    struct err e = ERR_INIT;
    virConnectPtr conn = NULL;
    int rc = virt_open(tls_uri, true, &conn, &e);

    printf("%s", rc == RC_OK ? "" : virt_why());
    if (conn != NULL) {
        (void)virConnectClose(conn);
    }
    return rc == RC_OK ? 0 : 1;
}

/* Tests a TLS connection to the first IP address in the certificate, as the other hosts will connect. */
static int test_tls_connection(const char *cert, struct err *err)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    CLEANUP(buf_fini) struct buf said = BUF_INIT;
    char name[256];
    int code;

    for (unsigned i = 0; pki_subject_alt_name(cert, i, name); i++) {
        if (inet_pton(AF_INET, name, bytes) == 1 || inet_pton(AF_INET6, name, bytes) == 1) {
            break;
        }
    }
    if (name[0] == '\0') {
        return RC_OK;
    }
    (void)snprintf(tls_uri, sizeof tls_uri,
                   strchr(name, ':') ? "qemu+tls://[%s]/system" : "qemu+tls://%s/system", name);
    code = bounded_ask(connect_over_tls_and_print_error, TRY_MS, &said);
    buf_u8(&said, 0);
    if (code != 0) {
        (void)err_set(err, RC_FAILED, "cannot connect to libvirt at '%s': %s", tls_uri,
                      code < 0 || said.failed ? "timed out" : (const char *)said.data);
        err_hint(err, "check the log on that host: journalctl -b -u libvirtd");
    }
    return code == 0 ? RC_OK : RC_FAILED;
}

/*
 * Makes libvirt listen for TLS, now and after a reboot, and reload its certificates if they have changed.
 * VMs keep running. Then tests the connection. Without systemd, the operator must enable the listener.
 */
static int enable_libvirt_tls(const char *cert, bool certs_changed, struct json_object *result,
                              struct err *err)
{
    bool systemd = access("/run/systemd/system", F_OK) == 0;
    const char *daemon = systemd ? libvirt_tls_daemon_name() : "libvirtd";
    char admin[40], tls[40];
    int rc = RC_OK;

    (void)snprintf(admin, sizeof admin, "%s:///system", daemon);
    (void)snprintf(tls, sizeof tls, "%s-tls.socket", daemon);
    if (systemd && !configure_quiet_command_succeeds("systemctl", "is-active", tls)) {
        rc = start_tls_socket(daemon, err);
        if (rc == RC_OK) {
            configure_log_change(result, "%s now accepts TLS connections from the other hosts", daemon);
        }
    } else if (certs_changed) {
        rc = configure_run_program(
            (const char *const[]){"virt-admin", "-c", admin, "server-update-tls", daemon, NULL}, err);
    }
    rc = rc == RC_OK ? test_tls_connection(cert, err) : rc;
    if (rc != RC_OK && !systemd) {
        configure_add_note(result, "libvirtd does not accept TLS connections yet: set listen_tls = 1 in "
                                   "/etc/libvirt/libvirtd.conf, and restart libvirtd with --listen");
        rc = RC_OK;
    }
    return rc;
}

/* ---- certificate and key files ---- */

enum kind { CA, CERT, KEY };

/* The default certificate paths of libvirt and QEMU; a running libvirtd reloads only these. Each key must
 * directly follow its certificate in this table, because is_file_not_from_clusterd() relies on that order. */
static const struct cert_location {
    const char *folder, *file;
    enum pki_part part;
    enum kind kind;
} places[] = {
    {"/etc/pki/CA", "cacert.pem", PKI_LIBVIRT, CA},
    {"/etc/pki/libvirt", "servercert.pem", PKI_LIBVIRT, CERT},
    {"/etc/pki/libvirt/private", "serverkey.pem", PKI_LIBVIRT, KEY},
    {"/etc/pki/libvirt", "clientcert.pem", PKI_LIBVIRT, CERT},
    {"/etc/pki/libvirt/private", "clientkey.pem", PKI_LIBVIRT, KEY},
    {QEMU_DIR, "ca-cert.pem", PKI_QEMU, CA},
    {QEMU_DIR, "server-cert.pem", PKI_QEMU, CERT},
    {QEMU_DIR, "server-key.pem", PKI_QEMU, KEY},
    {QEMU_DIR, "client-cert.pem", PKI_QEMU, CERT},
    {QEMU_DIR, "client-key.pem", PKI_QEMU, KEY},
};
#define PLACES (sizeof places / sizeof *places)

/* Returns the contents of a file, owned by the caller, or NULL if it is missing or unreadable. */
static char *read_pem(const char *folder, const char *file)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[256];

    (void)snprintf(path, sizeof path, "%s/%s", folder, file);
    return files_read(path, PEM_MAX, &b, NULL) == RC_OK ? strdup((const char *)b.data) : NULL;
}

/* True if the private key `key_pem` equals this host's key in clusterd's own directory. This recognizes a key
 * file whose certificate file is missing. */
static bool is_key_from_clusterd(const char *key_pem, enum pki_part libvirt_or_qemu)
{
    char *all = read_pem(PKI_DIR, "host.key"),
         *own = all != NULL ? pki_extract_libvirt_or_qemu_pem(all, libvirt_or_qemu) : NULL;
    bool is = own != NULL && key_pem != NULL && strcmp(own, key_pem) == 0;

    free(own);
    free(all);
    return is;
}

/* True if the certificate or key file exists and is not from clusterd. Call this for the entries of places[]
 * in order: *previous_was_cert tells the next call whether this entry is an existing certificate. A key that
 * follows one is accepted, because that certificate has been checked. */
static bool is_file_not_from_clusterd(const struct cert_location *p, bool *previous_was_cert)
{
    char path[256], *text = read_pem(p->folder, p->file);
    bool there, ours;

    (void)snprintf(path, sizeof path, "%s/%s", p->folder, p->file);
    there = access(path, F_OK) == 0;
    ours = p->kind == KEY ? *previous_was_cert || is_key_from_clusterd(text, p->part)
                          : text != NULL && pki_issued_by_clusterd(text);
    *previous_was_cert = p->kind == CERT && there;
    free(text);
    return there && !ours;
}

void pki_qemu_cert_dir(char *out, size_t size)
{
    static const char *const keys[] = {"migrate_tls_x509_cert_dir", "default_tls_x509_cert_dir", NULL};
    AUTO_JSON struct json_object *set = json_object_new_object();
    struct json_object *own = NULL;

    read_settings_from_file("/etc/libvirt/qemu.conf", keys, set);
    for (unsigned i = 0; keys[i] != NULL && own == NULL; i++) {
        own = get_json(set, keys[i]);
    }
    (void)snprintf(out, size, "%s",
                   own != NULL                                     ? json_object_get_string(own)
                   : access("/etc/pki/libvirt-migrate", F_OK) == 0 ? "/etc/pki/libvirt-migrate"
                                                                   : QEMU_DIR);
}

/* Finds the first certificate file or directory that is not from clusterd. Returns false if there is none. */
static bool find_cert_not_from_clusterd(char *path, size_t size)
{
    bool certified = false;

    for (const struct cert_location *p = places; p < places + PLACES; p++) {
        if (is_file_not_from_clusterd(p, &certified)) {
            (void)snprintf(path, size, "%s/%s", p->folder, p->file);
            return true;
        }
    }
    pki_qemu_cert_dir(path, size);
    return access(path, F_OK) == 0 && strcmp(path, QEMU_DIR) != 0;
}

/* Writes the file and sets its mode and group, unless they are already correct. */
static int write_if_changed(const char *folder, const char *file, const char *text, mode_t mode, gid_t group,
                            bool *changed, struct err *err)
{
    char *old = read_pem(folder, file), path[256];
    struct stat st;
    int rc = RC_OK;

    (void)snprintf(path, sizeof path, "%s/%s", folder, file);
    if (old == NULL || strcmp(old, text) != 0) {
        rc = files_mkdirs(folder, 0755, err);
        rc = rc == RC_OK ? files_replace(path, text, strlen(text), mode & 0600, err) : rc;
        *changed = true;
    }
    free(old);
    if (rc == RC_OK && (stat(path, &st) != 0 || st.st_gid != group || (st.st_mode & 07777) != mode) &&
        (chown(path, 0, group) != 0 || chmod(path, mode) != 0)) {
        rc = err_set(err, RC_IO, "cannot set the owner and permissions of '%s'", path);
    }
    return rc;
}

/* Returns the group that libvirt runs QEMU as. That group must be able to read QEMU's key. */
static gid_t qemu_group(void)
{
    static const char *const key[] = {"group", NULL};
    const char *names[] = {NULL, "libvirt-qemu", "qemu"}; /* defaults on Debian and Fedora */
    AUTO_JSON struct json_object *set = json_object_new_object();
    struct json_object *own = NULL;
    gid_t id = 0;

    read_settings_from_file("/etc/libvirt/qemu.conf", key, set);
    if (json_object_object_get_ex(set, "group", &own)) {
        names[0] = json_object_get_string(own);
        id = (gid_t)strtoul(names[0] + (names[0][0] == '+'), NULL, 10);
    }
    for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
        const struct group *g = names[i] != NULL ? getgrnam(names[i]) : NULL;

        if (g != NULL) {
            id = g->gr_gid;
        }
        if (g != NULL || names[0] != NULL) {
            break;
        }
    }
    return id;
}

/* Returns the trusted CA certificates: the cluster's, plus the second one during a CA replacement. The
 * caller owns the result. */
static char *trusted_ca_bundle(const char *ca, enum pki_part libvirt_or_qemu)
{
    char *other = read_pem(PKI_DIR, OTHER), *own = pki_extract_libvirt_or_qemu_pem(ca, libvirt_or_qemu),
         *also = NULL, *both = NULL;

    if (other != NULL && own != NULL &&
        (also = pki_extract_libvirt_or_qemu_pem(other, libvirt_or_qemu)) != NULL && strcmp(own, also) != 0 &&
        asprintf(&both, "%s%s", own, also) >= 0) {
        free(own);
        own = both;
    }
    free(also);
    free(other);
    return own;
}

static int install_cert_file(const struct cert_location *p, const struct pki_pair *ca,
                             const struct pki_pair *host, bool *changed, struct err *err)
{
    bool qemu = p->part == PKI_QEMU, key = p->kind == KEY;
    char *text = p->kind == CA ? trusted_ca_bundle(ca->cert, p->part)
                               : pki_extract_libvirt_or_qemu_pem(key ? host->key : host->cert, p->part);
    int rc = text == NULL ? err_set(err, RC_BAD_INPUT,
                                    "the certificate or key for %s is missing from the setup request",
                                    qemu ? "QEMU" : "libvirt")
                          : write_if_changed(p->folder, p->file, text,
                                             !key   ? 0644
                                             : qemu ? 0640
                                                    : 0600,
                                             key && qemu ? qemu_group() : 0, changed, err);

    free(text);
    return rc;
}

/* Creates Diffie-Hellman parameters for QEMU. An existing file is kept, whatever it contains. */
static int create_dh_params_if_missing(bool *changed, struct err *err)
{
    static const char folder[] = QEMU_DIR, file[] = "dh-params.pem";
    char *old = read_pem(folder, file), *text = old == NULL ? pki_dh_params() : NULL;
    int rc = text != NULL ? write_if_changed(folder, file, text, 0644, 0, changed, err) : RC_OK;

    free(text);
    free(old);
    return rc;
}

static void read_host_cert_and_key(struct pki_pair *host)
{
    *host = (struct pki_pair){read_pem(PKI_DIR, "host.pem"), read_pem(PKI_DIR, "host.key")};
}

/* Handles the switch to the new CA during a CA replacement. If `new_ca_pem` is so far only the additional
 * trusted CA, stores the old CA in its place, so that the old one stays trusted until all hosts have
 * switched. */
static int keep_trusting_old_ca_after_switch(const char *new_ca_pem, bool *changed, struct err *err)
{
    char *own = read_pem(PKI_DIR, "ca.pem"), *other = read_pem(PKI_DIR, OTHER);
    int rc = own != NULL && other != NULL && strcmp(own, new_ca_pem) != 0 && strcmp(other, new_ca_pem) == 0
                 ? write_if_changed(PKI_DIR, OTHER, own, 0644, 0, changed, err)
                 : RC_OK;

    free(other);
    free(own);
    return rc;
}

/* Installs the CA, the host's certificate and their keys for clusterd, libvirt and QEMU. clusterd's
 * host.pem is written last, because its presence makes this host use TLS, so libvirt must have loaded the
 * certificate by then. */
static int install_all_cert_and_key_files(const struct pki_pair *ca, const struct pki_pair *host,
                                          bool is_new_cert, const char *change_message,
                                          struct json_object *result, struct err *err)
{
    bool changed = is_new_cert;
    int rc = pki_verify_host_certificate(ca->cert, host, err);

    rc = rc == RC_OK ? files_mkdirs(PKI_DIR, 0700, err) : rc;
    rc = rc == RC_OK ? keep_trusting_old_ca_after_switch(ca->cert, &changed, err) : rc;
    rc = rc == RC_OK ? write_if_changed(PKI_DIR, "ca.pem", ca->cert, 0644, 0, &changed, err) : rc;
    rc = rc == RC_OK && ca->key != NULL ? write_if_changed(PKI_DIR, "ca.key", ca->key, 0600, 0, &changed, err)
                                        : rc;
    for (const struct cert_location *p = places; p < places + PLACES && rc == RC_OK; p++) {
        rc = install_cert_file(p, ca, host, &changed, err);
    }
    rc = rc == RC_OK ? create_dh_params_if_missing(&changed, err) : rc;
    rc = rc == RC_OK ? enable_libvirt_tls(host->cert, changed, result, err) : rc;
    rc = rc == RC_OK ? write_if_changed(PKI_DIR, "host.key", host->key, 0600, 0, &changed, err) : rc;
    rc = rc == RC_OK ? write_if_changed(PKI_DIR, "host.pem", host->cert, 0644, 0, &changed, err) : rc;
    if (rc == RC_OK && changed) {
        configure_log_change(result, "%s", change_message);
    }
    return rc;
}

/* ---- revoked certificates ---- */

int pki_store_revoked_serials(const char *serials, struct err *err)
{
    bool changed = false, is = access(PKI_DIR "/host.pem", F_OK) == 0;

    return is && (serials[0] != '\0' || access(PKI_DIR "/revoked", F_OK) == 0)
               ? write_if_changed(PKI_DIR, "revoked", serials, 0644, 0, &changed, err)
               : RC_OK;
}

static int install_crls(const struct pki_pair *ca, const char *revoked_serials, bool *changed,
                        struct err *err)
{
    static const char *const places_of[PKI_PARTS][2] = {{"/etc/pki/CA", "cacrl.pem"},
                                                        {QEMU_DIR, "ca-crl.pem"}};
    char *crl = NULL;
    int rc = pki_create_revocation_list(ca, revoked_serials, &crl, err);

    for (enum pki_part part = 0; part < PKI_PARTS && rc == RC_OK; part++) {
        char *text = pki_extract_libvirt_or_qemu_pem(crl, part);

        rc = text != NULL
                 ? write_if_changed(places_of[part][0], places_of[part][1], text, 0644, 0, changed, err)
                 : err_set(err, RC_NO_MEMORY, "out of memory");
        free(text);
    }
    free(crl);
    return rc;
}

int pki_install_revocation_lists(struct json_object *result, struct err *err)
{
    static const char done[] = "refused"; /* name of the file that records the last applied list and its CA */
    struct pki_pair ca = {read_pem(PKI_DIR, "ca.pem"), read_pem(PKI_DIR, "ca.key")};
    char *host = read_pem(PKI_DIR, "host.pem"), *list = read_pem(PKI_DIR, "revoked"), by[PKI_FINGERPRINT];
    char *was = read_pem(PKI_DIR, done), *now = NULL;
    bool has_files = host != NULL && list != NULL && ca.cert != NULL && ca.key != NULL;
    bool changed = false;
    int rc = RC_OK;

    if (has_files && pki_fingerprint(ca.cert, by) && asprintf(&now, "%s %s", by, list) >= 0 &&
        (was == NULL || strcmp(was, now) != 0)) {
        rc = install_crls(&ca, list, &changed, err);
        rc = rc == RC_OK ? enable_libvirt_tls(host, changed, result, err) : rc;
        rc = rc == RC_OK ? write_if_changed(PKI_DIR, done, now, 0644, 0, &changed, err) : rc;
        if (rc == RC_OK) {
            configure_log_change(result, "libvirt and QEMU now reject the certificates of removed hosts");
        }
    }
    free(now);
    free(was);
    free(list);
    free(host);
    pki_fini(&ca);
    return rc;
}

/* ---- this host's certificate ---- */

static bool is_cert_revoked(const char *cert)
{
    char *list = read_pem(PKI_DIR, "revoked");
    bool is = list != NULL && pki_is_revoked(cert, list);

    free(list);
    return is;
}

static bool can_keep_installed_cert(const char *ca, const struct pki_pair *installed,
                                    const struct pki_pair *replacement)
{
    bool is = installed->cert != NULL && installed->key != NULL &&
              pki_verify_host_certificate(ca, installed, NULL) == RC_OK &&
              pki_validity_left_percent(installed->cert) >= RENEW_PERCENT &&
              !is_cert_revoked(installed->cert);
    char name[256], other[256];

    for (unsigned i = 0; is && pki_subject_alt_name(replacement->cert, i, name); i++) {
        is = false;
        for (unsigned k = 0; !is && pki_subject_alt_name(installed->cert, k, other); k++) {
            is = strcmp(name, other) == 0;
        }
    }
    return is;
}

/*
 * Installs the host's certificate and makes libvirt use it. Keeps an existing certificate from the same CA
 * if it covers the same names and at least half of its lifetime remains. If libvirt or QEMU has
 * certificates that clusterd did not issue, changes nothing and adds a note. ca->key may be NULL.
 */
static int pki_install_host_cert(const struct pki_pair *ca, const struct pki_pair *new_host_cert,
                                 struct json_object *result, struct err *err)
{
    struct pki_pair own;
    char path[256];
    bool enough;
    int rc;

    if (find_cert_not_from_clusterd(path, sizeof path)) {
        configure_add_note(
            result,
            "the cluster's certificates were not installed for libvirt, because '%s' already "
            "exists and is not from clusterd; for migration, give root passwordless SSH access to "
            "the other hosts, or set migration_uri (see clusterd(8))",
            path);
        return RC_OK;
    }
    read_host_cert_and_key(&own);
    enough = can_keep_installed_cert(ca->cert, &own, new_host_cert);
    rc = install_all_cert_and_key_files(ca, enough ? &own : new_host_cert, !enough,
                                        "installed this host's cluster certificate for libvirt and QEMU",
                                        result, err);
    pki_fini(&own);
    return rc;
}

int pki_renew_host_cert(const char *name, const char *const *addresses, unsigned n,
                        struct json_object *result, struct err *err)
{
    struct pki_pair ca = {read_pem(PKI_DIR, "ca.pem"), read_pem(PKI_DIR, "ca.key")}, own,
                    fresh = {NULL, NULL};
    int rc = RC_OK;

    read_host_cert_and_key(&own);
    if (own.cert != NULL && (ca.cert == NULL || ca.key == NULL)) {
        rc = err_set(err, RC_NOT_FOUND, "'" PKI_DIR "/ca.%s' is missing", ca.cert == NULL ? "pem" : "key");
        err_hint(err, "copy the file from another node of the cluster, and make it readable only by root");
    }
    /* Skip the renewal if the time is outside the CA's validity period or in its last 1 %. The clock is
     * then probably off by years, as after a dead battery, so expiry cannot be judged. */
    if (rc == RC_OK && own.cert != NULL && pki_validity_left_percent(ca.cert) >= 1 &&
        pki_validity_left_percent(ca.cert) <= 100) {
        rc = pki_issue_host_certificate(&ca, name, addresses, n, &fresh, err);
        if (rc == RC_OK && !can_keep_installed_cert(ca.cert, &own, &fresh)) {
            rc = pki_install_host_cert(&ca, &fresh, result, err);
        }
    }
    pki_fini(&fresh);
    pki_fini(&own);
    pki_fini(&ca);
    return rc;
}

/* Trusts the CA `other_ca_pem` in addition to the cluster's. If `other_ca_pem` is "", trusts only the
 * cluster's CA again. In that case the file PKI_OTHER_CA is first overwritten with the cluster's CA and
 * deleted only at the end, so that an interrupted run still shows as an unfinished CA replacement. */
static int set_additional_trusted_ca(const char *other_ca_pem, struct json_object *result, struct err *err)
{
    struct pki_pair ca = {read_pem(PKI_DIR, "ca.pem"), NULL}, own;
    bool changed = false, one = other_ca_pem[0] == '\0';
    char path[256];
    int rc = RC_OK;

    read_host_cert_and_key(&own);
    if (ca.cert != NULL && own.cert != NULL && own.key != NULL &&
        !find_cert_not_from_clusterd(path, sizeof path)) {
        rc = write_if_changed(PKI_DIR, OTHER, one ? ca.cert : other_ca_pem, 0644, 0, &changed, err);
        rc = rc == RC_OK ? install_all_cert_and_key_files(
                               &ca, &own, false,
                               one ? "libvirt and QEMU now trust only the current certificate authority (CA)"
                                   : "libvirt and QEMU now also trust the new certificate authority (CA)",
                               result, err)
                         : rc;
        /* Signs the revocation list with the current CA. */
        rc = rc == RC_OK ? pki_install_revocation_lists(result, err) : rc;
        if (rc == RC_OK && one && unlink(PKI_DIR "/" OTHER) != 0) {
            rc = err_set(err, RC_IO, "cannot remove '" PKI_DIR "/" OTHER "': %s", strerror(errno));
        }
    }
    pki_fini(&own);
    pki_fini(&ca);
    return rc;
}

static char *dup_json_string(struct json_object *pki, const char *key)
{
    struct json_object *o = NULL;

    return json_object_object_get_ex(pki, key, &o) ? strdup(json_object_get_string(o)) : NULL;
}

int configure_pki(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *pki = NULL, *other = NULL;
    struct pki_pair ca, host;
    int rc;

    if (json_object_object_get_ex(request, "trust", &other)) {
        return json_object_is_type(other, json_type_string)
                   ? set_additional_trusted_ca(json_object_get_string(other), result, err)
                   : err_set(err, RC_BAD_INPUT,
                             "invalid setup request: the JSON field 'trust' must be a string");
    }
    if (!json_object_object_get_ex(request, "pki", &pki)) {
        return RC_OK;
    }
    ca = (struct pki_pair){dup_json_string(pki, "ca"), dup_json_string(pki, "ca_key")};
    host = (struct pki_pair){dup_json_string(pki, "cert"), dup_json_string(pki, "key")};
    rc = ca.cert == NULL || host.cert == NULL || host.key == NULL
             ? err_set(err, RC_BAD_INPUT,
                       "invalid setup request: the JSON field 'pki' must contain 'ca', 'cert' and 'key'")
             : pki_install_host_cert(&ca, &host, result, err);
    pki_fini(&ca);
    pki_fini(&host);
    return rc;
}
