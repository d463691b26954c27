/* validate.c - the command `validate`, which tests hosts before or after they form a cluster. */
#include "cli.h"
#include "output/output.h"
#include "validate/report.h"
#include "validate/timing.h"

#include <stdio.h>
#include <unistd.h>

static int print_validation_report(struct cli *c, const struct validation *v)
{
    AUTO_JSON struct json_object *document = report_build_json(v);
    const char *path = cli_value(c, "html");
    int rc = path != NULL ? report_write_html(c, document, path) : 0;

    if (!output_document(c, document, "validation")) {
        report_print(document, cli_flag(c, "all"));
    }
    return rc != 0 ? rc : findings_overall_verdict(&v->findings) == FAILED ? RC_FAILED : 0;
}

/* Implements --timing, which skips the network probes and checks only the topic "timing". */
static int run_timing_validation(struct cli *c)
{
    struct validation v;
    struct times t = {0};
    int rc;

    validate_inspect_hosts(c, &v, c->arg, c->args);
    validate_collect_cluster_data(c, &v);
    judge_topic(&v.in, &v.findings, "timing");
    if (!c->json && !c->xml) {
        timing_collect_timeouts(&v.in, &t);
        timing_print_timeout_table(&t);
        printf("\n");
    }
    rc = print_validation_report(c, &v);
    validate_fini(&v);
    return rc;
}

static int run_host_validation(struct cli *c)
{
    struct validation v;
    int rc;

    if (geteuid() != 0) {
        cli_warn(c, "warning: some tests of this host require root, and may fail without it");
    }
    if (cli_flag(c, "timing")) {
        return run_timing_validation(c);
    }
    validate_inspect_hosts(c, &v, c->arg, c->args);
    validate_probe_hosts_and_cluster(c, &v);
    validate_evaluate_collected_data(&v);
    rc = print_validation_report(c, &v);
    validate_fini(&v);
    return rc;
}

const struct cli_handler cmd_validate[] = {
    {"validate", run_host_validation},
    {NULL, NULL},
};
