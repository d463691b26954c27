#include "import_reader.h"

#include <fnmatch.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "common/process.h"
#include "common/units.h"
#include "output/output.h"
#include "request/client.h"

#define SILENCE_MS     (15 * 60 * 1000)
#define LINE_MAX_BYTES (16u << 20)

struct cli_text import_reader_display_name(const char *location)
{
    const char *separator = strstr(location, ":/"), *rest, *host, *end;
    const bool lacks_scheme = fnmatch("[!/.]@(*:*[@]*|*[?]*=*)", location, FNM_EXTMATCH) == 0;

    if (separator == NULL && !lacks_scheme) {
        return cli_format("%s", location);
    }
    rest = separator != NULL ? separator + strspn(separator, ":/") : location;
    host = strchr(rest, '@') != NULL ? strrchr(rest, '@') + 1 : rest;
    end = rest + strcspn(rest, "?#");
    if (end < host) { /* either a password has a '?', or the query has an '@' */
        return cli_format("%.*s...", (int)(rest - location), location);
    }
    return cli_format("%.*s%.*s", (int)(rest - location), location, (int)(end - host), host);
}

struct json_object *import_reader_build_open(const struct cli *c, const char *step, const char *location)
{
    struct json_object *request =
        client_args("step", step, "file", location, "checksum", cli_value(c, "checksum"), NULL);

    put_bool(request, "ignore_snapshots", cli_flag(c, "ignore-snapshots"));
    return request;
}

static int start(struct import_reader *r, struct err *err)
{
    const char *program = CLUSTERD_IMPORT_PROGRAM;
    const char *const argv[] = {program, NULL};
    int ends[2], rc;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return err_set(err, RC_FAILED, "cannot run '%s': %s", program, strerror(errno));
    }
    rc = process_start(&(struct process){.argv = argv, .stdio = {ends[1], ends[1], STDERR_FILENO}}, &r->pid);
    (void)close(ends[1]);
    if (rc != 0) {
        (void)close(ends[0]);
        return err_set(err, RC_FAILED, "cannot run '%s': %s", program, strerror(rc));
    }
    r->socket = ends[0];
    return 0;
}

static int fail_exited(struct err *err)
{
    return err_set(err, RC_FAILED, "'%s' has exited unexpectedly", CLUSTERD_IMPORT_PROGRAM);
}

int import_reader_send(struct import_reader *r, struct json_object *request, struct err *err)
{
    AUTO_JSON struct json_object *owned = request;
    const char *text = json_object_to_json_string_ext(owned, JSON_C_TO_STRING_PLAIN);
    int rc = r->pid == 0 ? start(r, err) : 0;

    if (rc == 0 && (send(r->socket, text, strlen(text), MSG_NOSIGNAL) != (ssize_t)strlen(text) ||
                    send(r->socket, "\n", 1, MSG_NOSIGNAL) != 1)) {
        return fail_exited(err);
    }
    return rc;
}

static uint8_t *find_line_end(const struct buf *received)
{
    return received->len > 0 ? memchr(received->data, '\n', received->len) : NULL;
}

static int read_line(struct import_reader *r, struct json_object **line, struct err *err)
{
    uint8_t *end;

    while ((end = find_line_end(&r->received)) == NULL) {
        struct pollfd input = {.fd = r->socket, .events = POLLIN};
        char piece[65536];
        ssize_t n;

        if (poll(&input, 1, SILENCE_MS) == 0) {
            return err_set(err, RC_TIMED_OUT, "the source has not responded for %s",
                           duration_text(SILENCE_MS).text);
        }
        n = read(r->socket, piece, sizeof piece);
        if (n <= 0 || r->received.failed || r->received.len > LINE_MAX_BYTES) {
            return fail_exited(err);
        }
        buf_raw(&r->received, piece, (size_t)n);
    }
    *end++ = '\0';
    *line = json_tokener_parse((const char *)r->received.data);
    r->received.len -= (size_t)(end - r->received.data);
    memmove(r->received.data, end, r->received.len);
    return 0;
}

int import_reader_receive(struct import_reader *r, const struct cli *c, struct json_object **result,
                          struct err *err)
{
    for (;;) {
        AUTO_JSON struct json_object *line = NULL;
        int rc = read_line(r, &line, err);
        struct json_object *error = get_json(line, "error");

        if (rc != 0) {
            return rc;
        }
        if (error != NULL) {
            rc = err_set(err, rc_from_key(out_text(error, "code")), "%s", out_text(error, "message"));
            err_hint(err, "%s", get_text(error, "hint"));
            return rc;
        }
        if (get_json(line, "result") != NULL) {
            *result = json_object_get(get_json(line, "result"));
            return 0;
        }
        if (r->received.len == 0) { /* otherwise this report is outdated */
            cli_note(c, "%s", out_text(line, "progress"));
        }
    }
}

int import_reader_call(struct import_reader *r, const struct cli *c, struct json_object *request,
                       struct json_object **result, struct err *err)
{
    int rc = import_reader_send(r, request, err);

    return rc != 0 ? rc : import_reader_receive(r, c, result, err);
}

void import_reader_fini(struct import_reader *r)
{
    if (r->pid > 0) {
        (void)close(r->socket);
        (void)kill(r->pid, SIGTERM);
        (void)waitpid(r->pid, NULL, WNOHANG); /* it may hang on storage */
    }
    buf_fini(&r->received);
    r->pid = 0;
}
