/* validate.c - the command `validate`, which tests hosts before or after they form a cluster. */
#include "cli.h"
#include "output/output.h"
#include "validate/report.h"
#include "validate/timing.h"

#include <stdio.h>

static int print_report(struct cli *c, const struct validation *v)
{
    AUTO_JSON struct json_object *document = report_document(v);
    const char *path = cli_value(c, "html");
    int rc = path != NULL ? report_write_html(c, document, path) : 0;

    if (!output_document(c, document, "validation")) {
        report_print(document, cli_flag(c, "all"));
    }
    return rc != 0 ? rc : findings_verdict(&v->findings) == FAILED ? RC_FAILED : 0;
}

/* Implements --timing, which skips the network probes and checks only the topic "timing". */
static int run_timing(struct cli *c)
{
    struct validation v;
    struct times t = {0};
    int rc;

    validate_inspect(c, &v, c->arg, c->args);
    validate_cluster(c, &v);
    judge_topic(&v.in, &v.findings, "timing");
    if (!c->json && !c->xml) {
        timing_collect(&v.in, &t);
        timing_print(&t);
        printf("\n");
    }
    rc = print_report(c, &v);
    validate_fini(&v);
    return rc;
}

static int run_validate(struct cli *c)
{
    struct validation v;
    int rc;

    if (cli_flag(c, "timing")) {
        return run_timing(c);
    }
    validate_inspect(c, &v, c->arg, c->args);
    validate_probe(c, &v);
    validate_judge(&v);
    rc = print_report(c, &v);
    validate_fini(&v);
    return rc;
}

const struct cli_handler cmd_validate[] = {
    {"validate", run_validate},
    {NULL, NULL},
};
