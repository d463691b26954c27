/* metrics.c - the command `metrics`, which prints this node's metrics for Prometheus. */
#include "cli.h"
#include "request/client.h"
#include "view/metrics.h"
#include "output/output.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Builds the metric clusterd_up. clusterctl adds it, because a daemon that is down cannot report it. */
static struct json_object *build_daemon_up_metric(bool up)
{
    struct json_object *f =
        client_args("name", "clusterd_up", "type", "gauge", "help",
                    "Whether clusterd responds on this node. If 0, the node reports no other metrics.", NULL);
    struct json_object *sample = json_object_new_object(), *samples = json_object_new_array();

    put_json(sample, "labels", json_object_new_object());
    put_json(sample, "value", json_object_new_int(up));
    append_json(samples, sample);
    put_json(f, "samples", samples);
    return f;
}

/* Returns {"metrics": […]}: clusterd_up, then the daemon's metrics. `daemon_reply` is NULL if the daemon did
 * not reply. */
static struct json_object *build_metrics_document(struct json_object *daemon_reply)
{
    struct json_object *o = json_object_new_object(), *list = json_object_new_array();
    struct json_object *families = out_get(daemon_reply, "metrics");

    append_json(list, build_daemon_up_metric(daemon_reply != NULL));
    for (size_t i = 0; i < out_length(families); i++) {
        append_json(list, json_object_get(json_object_array_get_idx(families, i)));
    }
    put_json(o, "metrics", list);
    return o;
}

/* Replaces the file atomically, so that a reader never sees a partial file. The file is world-readable. */
static int write_metrics_file(struct cli *c, const char *path, struct json_object *families)
{
    char *fresh = NULL;
    FILE *out = NULL;
    int fd, rc = 0;

    if (asprintf(&fresh, "%s.XXXXXX", path) < 0) {
        abort();
    }
    fd = mkstemp(fresh);
    out = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (out != NULL) {
        metrics_write(out, families);
    }
    if (out == NULL || fchmod(fd, 0644) != 0 || ferror(out) || fflush(out) != 0 || rename(fresh, path) != 0) {
        rc = cli_refuse(c, RC_IO, NULL, "cannot write '%s': %s", path, strerror(errno));
        if (fd >= 0) {
            (void)unlink(fresh);
        }
    }
    if (out != NULL) {
        (void)fclose(out);
    }
    free(fresh);
    return rc;
}

static int run_print_metrics(struct cli *c)
{
    const char *path = cli_value(c, "output");
    AUTO_JSON struct json_object *answer = NULL, *o = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(c, "metrics", NULL, &answer, &err), written = 0;

    o = build_metrics_document(answer);
    if (path != NULL) {
        written = write_metrics_file(c, path, out_get(o, "metrics"));
    } else if (!output_document(c, o, NULL)) {
        metrics_write(stdout, out_get(o, "metrics"));
        written = fflush(stdout) == 0 ? 0 : RC_IO;
    }
    if (rc != 0) { /* the output above is valid (clusterd_up is 0), so the error goes to stderr */
        (void)fprintf(stderr, "clusterctl: %s\n", err.msg);
        return rc;
    }
    return written;
}

const struct cli_handler cmd_metrics[] = {
    {"metrics", run_print_metrics},
    {NULL, NULL},
};
