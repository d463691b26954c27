/*
 * webhook.c - the alert program for webhooks: posts one alert as JSON (docs/monitoring.md).
 *
 * The event arrives on standard input, and the URL in the environment. The URL is a secret. Errors therefore
 * quote neither libcurl's detailed message, which names the host, nor the reply, which may repeat the path.
 */
#include <curl/curl.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/json_access.h"
#include "common/secret.h"

#define TIMEOUT_MS 20000L /* clusterd kills an alert's program after 30 s, without learning the reason */
#define REPLY_MAX  65536  /* bytes of headers and body */

DEFINE_CLEANUP(cleanup_curl, CURL *, curl_easy_cleanup)
DEFINE_CLEANUP(cleanup_headers, struct curl_slist *, curl_slist_free_all)

static const char *text_of(struct json_object *event, const char *key)
{
    return get_text(event, key) != NULL ? get_text(event, key) : "";
}

/* Keeps the event's text as "message", and makes "text" a complete chat message. Slack and Markdown both
 * decode these entities; without them, a guest's words could become a link or a mention in Slack. */
static void add_chat_text(struct json_object *event)
{
    g_autoptr(GString) text = g_string_new(NULL);

    g_string_printf(text, "[%s] %s", text_of(event, "cluster"), text_of(event, "text"));
    if (get_text(event, "why") != NULL) {
        g_string_append_printf(text, "\nReason: %s", text_of(event, "why"));
    }
    if (g_ascii_strtoull(text_of(event, "missed"), NULL, 10) > 0) {
        g_string_append_printf(text, "\nEarlier events that could not be delivered: %s",
                               text_of(event, "missed"));
    }
    (void)g_string_replace(text, "&", "&amp;", 0);
    (void)g_string_replace(text, "<", "&lt;", 0);
    (void)g_string_replace(text, ">", "&gt;", 0);
    put_text(event, "message", text_of(event, "text"));
    put_text(event, "text", text->str);
}

static size_t discard_reply(const char *, size_t, size_t len, void *ctx)
{
    size_t *received = ctx;

    *received += len;
    return *received <= REPLY_MAX ? len : 0;
}

/* By default, libcurl verifies certificates and follows no redirects. */
static CURLcode post(CURL *curl, const char *url, const char *body)
{
    CLEANUP(cleanup_headers)
    struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/json");
    const char *certificates = getenv("SSL_CERT_FILE");
    size_t received = 0;
    CURLcode code = curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");

    if (code == CURLE_OK && certificates != NULL) {
        code = curl_easy_setopt(curl, CURLOPT_CAINFO, certificates);
    }
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "clusterd");
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, TIMEOUT_MS);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, discard_reply);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERDATA, &received);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard_reply);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, &received);
    return code != CURLE_OK ? code : curl_easy_perform(curl);
}

static const char *advice_for_status(long status)
{
    if (status / 100 == 3) {
        return "; redirects are not followed, so use the final URL";
    }
    return status == 401 || status == 403 || status == 404 || status == 410
               ? "; check that the URL is correct and has not been revoked"
               : "";
}

static void print_failure(CURLcode code, long status)
{
    if (status >= 300) {
        (void)fprintf(stderr, "the webhook answered with HTTP status %ld%s\n", status,
                      advice_for_status(status));
    } else if (code == CURLE_OPERATION_TIMEDOUT) {
        (void)fprintf(stderr, "the webhook did not answer within %ld s\n", TIMEOUT_MS / 1000);
    } else if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
        (void)fputs("cannot verify the webhook's certificate; install its CA certificate on every node, or "
                    "give the alert the parameter SSL_CERT_FILE=FILE\n",
                    stderr);
    } else if (code == CURLE_WRITE_ERROR) {
        (void)fputs("the webhook's reply is too long\n", stderr);
    } else {
        (void)fprintf(stderr, "cannot post to the webhook: %s\n", curl_easy_strerror(code));
    }
}

int main(void)
{
    const char *url = getenv(WEBHOOK_URL_PARAM);
    AUTO_JSON struct json_object *event = json_object_from_fd(STDIN_FILENO);
    CLEANUP(cleanup_curl) CURL *curl = curl_easy_init();
    long status = 0;
    CURLcode code;

    if (url == NULL || !json_object_is_type(event, json_type_object)) {
        (void)fputs("only clusterd runs this program; see: clusterctl alert add --help\n", stderr);
        return EXIT_FAILURE;
    }
    add_chat_text(event);
    code = post(curl, url, json_object_to_json_string_ext(event, JSON_C_TO_STRING_NOSLASHESCAPE));
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    /* The server has accepted the event even if the rest of its reply fails. A retry would duplicate it. */
    if (status / 100 == 2) {
        return EXIT_SUCCESS;
    }
    print_failure(code, status);
    return EXIT_FAILURE;
}
