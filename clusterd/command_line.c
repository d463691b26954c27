#include "command_line.h"

#include <getopt.h>
#include <stdio.h>

#include "adapters/conf.h"
#include "config.h"
#include "dump.h"
#include "replay.h"

static void usage(FILE *out)
{
    (void)fprintf(
        out,
        "usage: clusterd [-f | --check | --replay DIR | --dump DIR] [-c FILE]\n"
        "\n"
        "  -f, --foreground   stay in the foreground; log to standard error\n"
        "  -c, --config FILE  local settings (default: %s)\n"
        "      --check        check the local settings, print them and exit\n"
        "      --replay DIR   print this version's decisions for the copy of a journal in DIR, and exit\n"
        "      --dump DIR     print the copy of a journal in DIR as JSON, with its passwords, and exit\n"
        "      --version\n"
        "      --help\n"
        "\n"
        "local settings (key = value):\n",
        CLUSTERD_CONF_FILE);
    conf_help(out);
}

static int parse_args(struct command_line *args, int argc, char **argv)
{
    static const struct option options[] = {
        {"foreground", no_argument, NULL, 'f'}, {"config", required_argument, NULL, 'c'},
        {"check", no_argument, NULL, 'k'},      {"version", no_argument, NULL, 'V'},
        {"help", no_argument, NULL, 'h'},       {"replay", required_argument, NULL, 'r'},
        {"dump", required_argument, NULL, 'd'}, {NULL, 0, NULL, 0}};
    int c;

    while ((c = getopt_long(argc, argv, "fc:h", options, NULL)) != -1) {
        switch (c) {
        case 'f':
            args->foreground = true;
            break;
        case 'c':
            args->conf_path = optarg;
            args->conf_given = true;
            break;
        case 'k':
            args->check = true;
            break;
        case 'r':
            args->replay_dir = optarg;
            break;
        case 'd':
            args->dump_dir = optarg;
            break;
        case 'V':
            (void)printf("clusterd %s\n", PACKAGE_VERSION);
            return 0;
        case 'h':
            usage(stdout);
            return 0;
        default:
            (void)fprintf(stderr, "hint: clusterd --help\n");
            return 2;
        }
    }
    if (optind < argc) {
        (void)fprintf(stderr, "clusterd: unexpected argument '%s'\nhint: clusterd --help\n", argv[optind]);
        return 2;
    }
    return RUN_DAEMON;
}

int command_line_fail(const struct err *err)
{
    (void)fprintf(stderr, "clusterd: %s\n", err->msg);
    if (err->hint[0]) {
        (void)fprintf(stderr, "hint: %s\n", err->hint);
    }
    return 1;
}

/* --check, --replay or --dump. Valid settings count despite errors in others, because a shutdown needs
 * run_dir even after a bad edit. */
static int run_offline_mode(const struct command_line *args, struct err *err)
{
    struct conf conf = {0};
    int rc = conf_load(&conf, args->conf_path, !args->conf_given, args->check ? err : NULL);

    if (args->check) {
        conf_print(&conf, stdout);
        for (unsigned i = 0; i < conf.warnings; i++) {
            (void)fprintf(stderr, "clusterd: warning: %s\n", conf.warning[i]);
        }
        return rc;
    }
    if (args->replay_dir != NULL) {
        return replay_journal_and_print_results(args->replay_dir, conf.state_dir, err);
    }
    return dump_journal_as_json(args->dump_dir, conf.state_dir, err);
}

int command_line_handle(struct command_line *args, int argc, char **argv)
{
    struct err err = ERR_INIT;
    int status;

    *args = (struct command_line){.conf_path = CLUSTERD_CONF_FILE};
    status = parse_args(args, argc, argv);
    if (status != RUN_DAEMON) {
        return status;
    }
    if (!args->check && args->replay_dir == NULL && args->dump_dir == NULL) {
        return RUN_DAEMON;
    }
    return run_offline_mode(args, &err) != 0 ? command_line_fail(&err) : 0;
}
