/* api.c - `api ca`: prints the certificate that clients of the HTTPS API trust. */
#include <glib.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

#include "cli.h"
#include "common/api.h"
#include "common/clock.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"

#define WAIT_MS 15000
#define POLL_MS 50

static bool server_is_listening(void)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(API_PORT), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    AUTO_CLOSE int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){.tv_sec = 1}, sizeof(struct timeval));
    return connect(fd, (const struct sockaddr *)&address, sizeof address) == 0;
}

static int require_api_option(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "option list", NULL, &result, "read the options");

    if (rc == 0 &&
        strcmp(out_text(out_find(out_get(result, "options"), "key", "api"), "value"), "yes") != 0) {
        return cli_refuse(c, RC_REFUSED, "clusterctl option set api=yes", "the API is turned off");
    }
    return rc;
}

static int run_ca(struct cli *c)
{
    const int64_t deadline_ms = monotonic_ms() + (c->timeout_ms >= 0 ? c->timeout_ms : WAIT_MS);
    AUTO_JSON struct json_object *document = json_object_new_object();
    g_autofree char *pem = NULL;
    int rc = require_api_option(c);

    if (rc != 0) {
        return rc;
    }
    while (!server_is_listening() || !g_file_get_contents(API_CA_FILE, &pem, NULL, NULL)) {
        if (monotonic_ms() >= deadline_ms) {
            return cli_refuse(c, RC_FAILED, "find the reason: journalctl -u clusterd --grep api:",
                              "the API has not started on this node");
        }
        client_pause(c, POLL_MS);
    }
    put_text(document, "certificate", pem);
    if (!output_document(c, document, NULL)) {
        (void)fputs(pem, stdout);
    }
    return 0;
}

const struct cli_handler cmd_api[] = {
    {"api ca", run_ca},
    {NULL, NULL},
};
