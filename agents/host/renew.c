/* renew.c - this host's certificates stay good, also where its address has changed: looked at when clusterd
 * starts, and then once a day (clusterd/shell/certificates.h). */
#include "configure_pki.h"
#include "corosync_conf.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "pki/revoke.h"

#define PEM_MAX           65536
#define REVOKED_MAX       65536
#define DAY               86400
#define HOUR              3600 /* the change of an authority takes seconds */
#define SOON_DAYS         30
#define AUTHORITY_PERCENT 10

/* This host's addresses by corosync's configuration. */
static unsigned own_addresses(const char *name, const struct corosync_conf *conf, const char **out)
{
    unsigned n = 0;

    for (unsigned i = 0; i < conf->nodes; i++) {
        for (unsigned k = 0; k < COROSYNC_LINKS && strcmp(conf->node[i].name, name) == 0; k++) {
            if (conf->node[i].address[k][0] != '\0') {
                out[n++] = conf->node[i].address[k];
            }
        }
        if (n > 0) {
            break;
        }
    }
    return n;
}

static int renew_own(struct json_object *result, struct err *err)
{
    static struct corosync_conf conf;
    const char *addresses[COROSYNC_LINKS];
    struct buf text = BUF_INIT;
    struct utsname u;
    int rc = files_read(COROSYNC_CONF, COROSYNC_MAX, &text, err);

    (void)json_object_object_add(result, "done", json_object_new_array());
    (void)json_object_object_add(result, "notes", json_object_new_array());
    if (rc == RC_OK && uname(&u) == 0) {
        corosync_conf_read((const char *)text.data, &conf);
        rc = pki_renew(u.nodename, addresses, own_addresses(u.nodename, &conf, addresses), result, err);
    }
    buf_fini(&text);
    return rc;
}

/* ---- beside clusterd's start ---- */

static void say(struct json_object *result, const char *list)
{
    struct json_object *texts = json_object_object_get(result, list);

    for (size_t i = 0; i < json_object_array_length(texts); i++) {
        (void)fprintf(stderr, "%s\n", json_object_get_string(json_object_array_get_idx(texts, i)));
    }
}

int renew(void)
{
    struct json_object *result = json_object_new_object();
    struct err err = ERR_INIT;
    int rc = renew_own(result, &err);

    say(result, "done");
    say(result, "notes");
    if (rc != RC_OK) {
        (void)fprintf(stderr, "the host's certificate cannot be renewed: %s\n", err.msg);
    }
    json_object_put(result);
    return rc_exit_status(rc);
}

/* ---- while it runs ---- */

/* "2031-12-22" */
static void put_day(time_t at, char out[16])
{
    struct tm tm;

    if (gmtime_r(&at, &tm) == NULL || strftime(out, 16, "%Y-%m-%d", &tm) == 0) {
        out[0] = '\0';
    }
}

/* The first of all certificates here, whoever has made them, that is no good or soon will be. Its text is the
 * same every day, for each new one is told to the whole cluster. */
static void find_trouble(char *out, size_t size)
{
    struct json_object *facts = json_object_new_object(), *all;

    inspect_certificates(NULL, facts);
    all = json_object_object_get(facts, "certificates");
    for (size_t i = 0; i < json_object_array_length(all) && out[0] == '\0'; i++) {
        struct json_object *c = json_object_array_get_idx(all, i),
                           *fault = json_object_object_get(c, "fault");
        int64_t days = json_object_get_int64(json_object_object_get(c, "days"));
        const char *file = json_object_get_string(json_object_object_get(c, "file"));
        char day[16];

        put_day(time(NULL) + (time_t)days * DAY, day);
        if (fault != NULL) {
            (void)snprintf(out, size, "'%s': %s", file, json_object_get_string(fault));
        } else if (days < SOON_DAYS) {
            (void)snprintf(out, size, "'%s' expires on %s", file, day);
        }
    }
    json_object_put(facts);
}

/* The serial numbers that clusterd gives, in one line. */
static void read_revoked(char *out, size_t size)
{
    size_t len = 0;
    ssize_t n;

    while (len + 1 < size && (n = read(STDIN_FILENO, out + len, size - 1 - len)) > 0) {
        len += (size_t)n;
    }
    out[len] = '\0';
    out[strcspn(out, "\n")] = '\0';
}

/* Its end would be that of all certificates, and a new one has to come to all hosts by hand. */
static void judge_authority(char *out, size_t size)
{
    struct buf ca = BUF_INIT;
    struct stat st;

    if (out[0] == '\0' && files_read(PKI_DIR "/ca.pem", PEM_MAX, &ca, NULL) == RC_OK &&
        pki_left((const char *)ca.data) < AUTHORITY_PERCENT) {
        (void)snprintf(
            out, size,
            "the cluster's authority ends within three years: clusterctl cluster setup --new-authority "
            "makes another one");
    }
    if (out[0] == '\0' && stat(PKI_DIR "/" PKI_OTHER_CA, &st) == 0 && time(NULL) - st.st_mtime > HOUR) {
        (void)snprintf(out, size,
                       "two authorities are trusted, for a change of them has not ended: repeat clusterctl "
                       "cluster setup");
    }
    buf_fini(&ca);
}

int keep_certificates(void)
{
    static char revoked[REVOKED_MAX];
    struct json_object *result = json_object_new_object();
    char serials[PKI_SERIALS_SIZE] = "", trouble[1100] = "";
    struct err e = ERR_INIT;
    struct buf own = BUF_INIT;
    int rc;

    read_revoked(revoked, sizeof revoked);
    rc = pki_note_revoked(revoked, &e); /* its own may be among them: it was removed, and has come again */
    rc = rc == RC_OK ? renew_own(result, &e) : rc;
    rc = rc == RC_OK ? pki_refuse_revoked(result, &e) : rc;
    if (rc != RC_OK) {
        (void)snprintf(trouble, sizeof trouble, "they cannot be renewed: %s%s%s", e.msg,
                       e.hint[0] != '\0' ? ": " : "", e.hint);
    }
    find_trouble(trouble, sizeof trouble);
    judge_authority(trouble, sizeof trouble);
    if (files_read(PKI_DIR "/host.pem", PEM_MAX, &own, NULL) == RC_OK) {
        (void)pki_serials((const char *)own.data, serials);
    }
    buf_fini(&own);
    say(result, "done");
    json_object_put(result);
    printf("serials: %s\ntrouble: %s\n", serials, trouble);
    return fflush(stdout) == 0 ? 0 : 1;
}
