#include "import/download.h"

#include <curl/curl.h>
#include <string.h>

#include "common/buf.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/units.h"
#include "create/progress.h"
#include "import/report.h"
#include "import/scratch.h"

#define CONNECT_S     30L
#define STALL_S       120L
#define STALL_RATE    100L /* bytes per second */
#define REDIRECTS_MAX 10L
#define PIECE_SIZE    (512L * 1024)

enum { HTTP_OK = 200, HTTP_UNAUTHORIZED = 401, HTTP_FORBIDDEN = 403, HTTP_NOT_FOUND = 404 };

DEFINE_CLEANUP(cleanup_curl, CURL *, curl_easy_cleanup)
DEFINE_CLEANUP(cleanup_url, CURLU *, curl_url_cleanup)
DEFINE_CLEANUP(cleanup_curl_text, char *, curl_free)

struct transfer {
    CURL *curl;
    struct untrusted_file *file;
    int fd;
    int rc; /* of writing the file */
    struct err *e;
};

bool download_is_address(const char *location)
{
    size_t scheme = strcspn(location, ":/");

    return scheme > 0 && strncmp(location + scheme, "://", 3) == 0;
}

static size_t receive(char *data, size_t size, size_t count, void *context)
{
    struct transfer *t = context;
    curl_off_t length = -1;

    (void)curl_easy_getinfo(t->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    if (t->file->size == 0 && length > 0) {
        t->rc = scratch_check_space(t->fd, (uint64_t)length, t->e);
    }
    if (t->rc == RC_OK) {
        t->rc = scratch_append(t->fd, t->file, data, size * count, t->e);
    }
    if (length > 0) {
        (void)progress_report_to_operation((double)t->file->size / (double)length);
    }
    report_progress("downloading '%s': %s of %s", printable(t->file->name).text,
                    size_text(t->file->size).text,
                    length > 0 ? size_text((uint64_t)length).text : "an unknown size");
    return t->rc == RC_OK ? size * count : 0;
}

static CURLcode perform(struct transfer *t, CURLU *url, const char *protocols)
{
    static const struct {
        CURLoption option;
        long value;
    } numbers[] = {
        {CURLOPT_FOLLOWLOCATION, 1},
        {CURLOPT_MAXREDIRS, REDIRECTS_MAX},
        {CURLOPT_FAILONERROR, 1},
        {CURLOPT_CONNECTTIMEOUT, CONNECT_S},
        {CURLOPT_LOW_SPEED_LIMIT, STALL_RATE},
        {CURLOPT_LOW_SPEED_TIME, STALL_S},
        {CURLOPT_BUFFERSIZE, PIECE_SIZE},
        {CURLOPT_NETRC, CURL_NETRC_OPTIONAL},
    };
    const char *certificates = getenv("SSL_CERT_FILE"), *netrc = getenv("NETRC");
    CURLcode code = curl_easy_setopt(t->curl, CURLOPT_PROTOCOLS_STR, protocols);

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        (void)curl_easy_setopt(t->curl, numbers[i].option, numbers[i].value);
    }
    if (netrc != NULL && *netrc != '\0') {
        (void)curl_easy_setopt(t->curl, CURLOPT_NETRC_FILE, netrc);
    }
    if (certificates != NULL && *certificates != '\0') {
        (void)curl_easy_setopt(t->curl, CURLOPT_CAINFO, certificates);
    }
    (void)curl_easy_setopt(t->curl, CURLOPT_CURLU, url);
    (void)curl_easy_setopt(t->curl, CURLOPT_USERAGENT, "clusterd");
    (void)curl_easy_setopt(t->curl, CURLOPT_WRITEFUNCTION, receive);
    (void)curl_easy_setopt(t->curl, CURLOPT_WRITEDATA, t);
    return code != CURLE_OK ? code : curl_easy_perform(t->curl);
}

static int explain_status(long status, struct err *e)
{
    /* Object stores answer 403 for a missing file. */
    int rc = err_set(e, status == HTTP_NOT_FOUND || status == HTTP_FORBIDDEN ? RC_NOT_FOUND : RC_IO,
                     "the server has answered with HTTP status %ld", status);

    err_hint(e, status == HTTP_UNAUTHORIZED
                    ? "add the line 'machine HOST login USER password PASSWORD' to your ~/.netrc"
                    : "check the address");
    return rc;
}

static int explain_failure(CURLcode code, struct err *e)
{
    (void)err_set(e, RC_IO, "%s", curl_easy_strerror(code));
    if (code == CURLE_UNSUPPORTED_PROTOCOL) {
        err_hint(e, "the server may have redirected from HTTPS to HTTP, which needs --checksum");
    } else if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
        err_hint(e, "set SSL_CERT_FILE to a file with the server's CA certificate; for a public CA, root can "
                    "install the package ca-certificates on each node");
    } else {
        err_hint(e, "check the address and the network, then repeat the command; for a proxy, set "
                    "https_proxy or http_proxy");
    }
    return RC_IO;
}

static int transfer_file(CURLU *url, const char *name, bool needs_tls, struct untrusted_file *out,
                         struct err *e)
{
    CLEANUP(cleanup_curl) CURL *curl = curl_easy_init();
    struct transfer t = {.curl = curl, .file = out, .fd = scratch_begin_file(name, out, e), .e = e};
    long status = 0;
    CURLcode code;

    if (t.fd < 0) {
        return t.fd;
    }
    code = perform(&t, url, needs_tls ? "https" : "http,https");
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    if (code == CURLE_OK && status == HTTP_OK) {
        return scratch_finish_file(t.fd, out, e);
    }
    (void)close(t.fd);
    if (t.rc == RC_OK) {
        t.rc = code == CURLE_OK || code == CURLE_HTTP_RETURNED_ERROR ? explain_status(status, e)
                                                                     : explain_failure(code, e);
    }
    err_wrap(e, "downloading '%s'", printable(name).text);
    return t.rc;
}

static bool is_https(const char *address)
{
    return untrusted_name_matches(address, "https://*");
}

/* Browsers show, and accept, a space for %20. */
static CURLUcode set_address(CURLU *url, const char *address)
{
    CLEANUP(buf_fini) struct buf encoded = BUF_INIT;

    for (; *address != '\0'; address++) {
        buf_raw(&encoded, *address == ' ' ? "%20" : address, *address == ' ' ? 3 : 1);
    }
    buf_u8(&encoded, 0);
    return encoded.failed ? CURLUE_OUT_OF_MEMORY
                          : curl_url_set(url, CURLUPART_URL, (const char *)encoded.data, 0);
}

/* The caller frees *path with curl_free(). */
static int parse_address(const char *address, CURLU *url, unsigned path_flags, char **path, struct err *e)
{
    if (!untrusted_name_matches(address, "http?(s)://*")) {
        (void)err_set(e, RC_BAD_INPUT, "only HTTP and HTTPS addresses are supported");
        err_hint(e, "copy the file to this host, and give its path");
        return RC_BAD_INPUT;
    }
    if (set_address(url, address) != CURLUE_OK ||
        curl_url_get(url, CURLUPART_PATH, path, path_flags) != CURLUE_OK) {
        (void)err_set(e, RC_BAD_INPUT, "the address is not valid");
        err_hint(e, "encode special characters, such as %%2F for a slash in a password");
        return RC_BAD_INPUT;
    }
    return RC_OK;
}

int download_file(const char *address, bool has_checksum, struct untrusted_file *out, struct err *e)
{
    CLEANUP(cleanup_url) CURLU *url = curl_url();
    CLEANUP(cleanup_curl_text) char *path = NULL;
    int rc = parse_address(address, url, CURLU_URLDECODE, &path, e);
    const char *name;

    if (rc != RC_OK) {
        return rc;
    }
    name = untrusted_base_name(path);
    return transfer_file(url, *name != '\0' ? name : "download", is_https(address) && !has_checksum, out, e);
}

int download_neighbour(const char *address, const char *name, struct untrusted_file *out, struct err *e)
{
    CLEANUP(cleanup_url) CURLU *url = curl_url();
    CLEANUP(cleanup_curl_text) char *path = NULL;
    CLEANUP(cleanup_curl_text) char *escaped = curl_easy_escape(NULL, name, 0);
    char other[PATH_MAX];
    int rc = parse_address(address, url, 0, &path, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (escaped == NULL ||
        snprintf(other, sizeof other, "%.*s%s", (int)(untrusted_base_name(path) - path), path, escaped) >=
            (int)sizeof other ||
        curl_url_set(url, CURLUPART_PATH, other, 0) != CURLUE_OK) {
        return err_set(e, RC_BAD_INPUT, "the address of '%s' is too long", printable(name).text);
    }
    return transfer_file(url, name, is_https(address), out, e);
}
