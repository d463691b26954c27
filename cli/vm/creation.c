/* creation.c - decides where a command that makes a VM, disk or image runs, and collects what it needs there.
 */
#include "creation.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/creation.h"
#include "common/ipc.h"
#include "common/name.h"
#include "config/model.h"
#include "output/output.h"
#include "read_file.h"
#include "request/client.h"
#include "worker.h"
#include "vm/cloud_init.h"
#include "vm/import_reader.h"
#include "vm/new_vm.h"

#define DOWNLOAD_FILE_MAX (1u << 20)
#define NONE              (-1)

/* The numbers are positions among the command's arguments. */
static const struct creating_command {
    const char *name;
    int vm;                      /* the VM that gets the disks; NONE: --name */
    int near;                    /* the VM whose volume is the default */
    int source;                  /* the file or directory to read; NONE: --image or --iso */
    int (*check)(struct cli *c); /* may be NULL */
} commands[] = {
    {"vm create", 0, NONE, NONE, vm_create_check},
    {"vm clone", 1, 0, NONE, cloud_init_check_options},
    {"vm disk add", 0, 0, NONE, vm_disk_add_check},
    {"vm import", NONE, NONE, 0, vm_import_check},
    {"vm restore", NONE, NONE, 0, NULL},
    {"volume upload", NONE, NONE, 0, upload_check},
};

static const struct creating_command *find_row(const struct cli *c)
{
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        if (strcmp(commands[i].name, c->command->name) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}

bool creation_is_command(const struct cli *c)
{
    return find_row(c) != NULL && !cli_flag(c, "verify") && !cli_flag(c, "hand-over");
}

static bool changes_nothing(const struct cli *c)
{
    return cli_flag(c, "dry-run") || cli_flag(c, "list");
}

static const char *argument(const struct cli *c, int position)
{
    return position != NONE && (unsigned)position < c->args ? c->arg[position] : NULL;
}

static const char *name_of_vm(const struct cli *c)
{
    if (strcmp(c->command->name, "volume upload") == 0) {
        return NULL;
    }
    return find_row(c)->vm != NONE ? argument(c, find_row(c)->vm) : cli_value(c, "name");
}

/* ---- the source ---- */

static bool has_token(void)
{
    return getenv(IPC_TOKEN_VARIABLE) != NULL;
}

bool creation_image_is_template(const char *image)
{
    struct stat st;

    return image != NULL && name_valid(image) && (has_token() || stat(image, &st) < 0 || S_ISDIR(st.st_mode));
}

const char *creation_find_template(const struct cli *c)
{
    return cli_value(c, creation_image_is_template(cli_value(c, "image")) ? "image" : "template");
}

bool creation_is_download(const char *location)
{
    return location != NULL && (strncasecmp(location, "http://", strlen("http://")) == 0 ||
                                strncasecmp(location, "https://", strlen("https://")) == 0);
}

/* Returns a path or an address, or NULL. */
static const char *find_source(const struct cli *c)
{
    const char *path = argument(c, find_row(c)->source);

    if (path != NULL || creation_image_is_template(cli_value(c, "image"))) {
        return path;
    }
    return cli_value(c, cli_flag(c, "image") ? "image" : "iso");
}

/* Returns the path of the source, unless every node can read the same data by that name. */
static const char *find_local_source(const struct cli *c)
{
    const char *path = find_source(c);

    if (path == NULL || creation_is_download(path) ||
        (g_str_has_prefix(path, VOLUME_DIR "/") && strstr(path, "/..") == NULL)) {
        return NULL;
    }
    return path;
}

/* A mistyped address is a path that does not exist. It must not reach an operation, whose error is stored. */
int creation_check_source(struct cli *c, const char *verb)
{
    const char *path = find_local_source(c);
    struct cli_text shown;

    if (path == NULL || strcmp(path, "-") == 0 || access(path, F_OK) == 0 || errno == EACCES) {
        return 0;
    }
    shown = import_reader_display_name(path);
    if (strstr(path, "://") != NULL) {
        return cli_refuse(c, RC_BAD_INPUT, "copy the file to this host, and give its path",
                          "cannot %s '%s': only HTTP and HTTPS addresses are supported", verb, shown.text);
    }
    return cli_refuse(c, errno == ENOENT ? RC_NOT_FOUND : RC_IO,
                      strcmp(shown.text, path) != 0 ? "an address must begin with https:// or http://" : NULL,
                      "cannot %s '%s': %s", verb, shown.text, strerror(errno));
}

/* The worker is root. A backup is the cluster's own data, like a file on a volume. */
static int check_user_can_read_source(struct cli *c)
{
    const char *path = find_local_source(c);

    if (geteuid() == 0 || path == NULL || strcmp(c->command->name, "vm restore") == 0 ||
        access(path, R_OK) == 0 || errno != EACCES) {
        return 0;
    }
    return cli_refuse(c, RC_DENIED,
                      "make the file readable for your user, or run the command again with sudo",
                      "cannot read '%s': %s", path, strerror(EACCES));
}

static void copy_input_and_exit(FILE *to, bool acknowledges)
{
    static char data[1 << 20];
    unsigned long long total = 0;

    for (size_t n; (n = fread(data, 1, sizeof data, stdin)) > 0;) {
        if (fwrite(data, 1, n, to) != n || fflush(to) != 0) {
            break;
        }
        if (acknowledges) {
            (void)dprintf(STDOUT_FILENO, "%llu\n", total += n);
        }
    }
    _exit(0);
}

/* A child process copies standard input into a pipe, for --acknowledge, or because the worker cannot open a
 * socket through /proc. */
static void relay_standard_input(const struct cli *c)
{
    const char *source = find_local_source(c);
    const bool acknowledges = cli_flag(c, "acknowledge");
    struct stat st;
    int ends[2];

    if (source == NULL || (strcmp(source, "-") != 0 && strcmp(source, "/dev/stdin") != 0) ||
        fstat(STDIN_FILENO, &st) < 0 || !(acknowledges || S_ISSOCK(st.st_mode)) ||
        pipe2(ends, O_CLOEXEC) < 0) {
        return;
    }
    if (fork() == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        (void)close(ends[0]);
        copy_input_and_exit(fdopen(ends[1], "w"), acknowledges);
    }
    (void)dup2(ends[0], STDIN_FILENO);
    (void)close(ends[0]);
    (void)close(ends[1]);
}

/* Returns the number of this process's descriptor that the path names, or NULL. */
static const char *find_own_descriptor(const char *path)
{
    if (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdin") == 0) {
        return "0";
    }
    return g_str_has_prefix(path, "/dev/fd/") || g_str_has_prefix(path, "/proc/self/fd/")
               ? strrchr(path, '/') + 1
               : NULL;
}

/* A path such as /dev/stdin would name one of the worker's own descriptors. */
static void name_own_descriptor(const char *path, struct json_object *words)
{
    const char *number = find_own_descriptor(path);
    const bool is_dash = strcmp(path, "-") == 0;

    for (size_t i = 0; number != NULL && i < list_length(words); i++) {
        const char *word = text_at(words, i), *at = strstr(word, path);

        if (at != NULL && strcmp(at, path) == 0 && (!is_dash || at == word)) {
            struct cli_text renamed =
                cli_format("%.*s/proc/%d/fd/%s", (int)(at - word), word, (int)getpid(), number);

            (void)json_object_array_put_idx(words, i, json_object_new_string(renamed.text));
        }
    }
}

/* ---- the order ---- */

/* curl's passwords and CA certificates are the user's, wherever the worker runs. */
static int put_download_files(struct cli *c, struct json_object *order)
{
    const char *home = getenv("HOME"), *netrc = getenv("NETRC");
    const struct cli_text usual = cli_format("%s/.netrc", home != NULL ? home : "");
    const char *const paths[][2] = {
        {"netrc", netrc == NULL && access(usual.text, R_OK) == 0 ? usual.text : netrc},
        {"certificates", getenv("SSL_CERT_FILE")}};

    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        const char *path = paths[i][1];
        AUTO_FREE char *data = NULL;

        if (path == NULL || *path == '\0') {
            continue;
        }
        data = read_file(c, path, DOWNLOAD_FILE_MAX, "this file", &(size_t){0});
        if (data == NULL) {
            return RC_BAD_INPUT;
        }
        put_text(order, paths[i][0], path);
    }
    return 0;
}

static struct json_object *list_environment(bool all)
{
    struct json_object *variables = json_object_new_array();

    for (char **variable = environ; *variable != NULL; variable++) {
        if (all || creation_passes_variable(*variable)) {
            append_text(variables, *variable);
        }
    }
    return variables;
}

/* Whether the worker needs this process: for its input, an SSH login or a confirmation, or because its
 * output is the only result. */
static bool needs_terminal(const struct cli *c)
{
    const char *source = find_local_source(c);

    return (source != NULL && find_own_descriptor(source) != NULL) || changes_nothing(c) ||
           cli_flag(c, "from") || cli_flag(c, "warm") || (cli_flag(c, "replace") && !c->yes) ||
           strcmp(c->command->name, "volume upload") == 0;
}

static int hand_over_to_worker(struct cli *c, struct json_object *plan, struct json_object *words)
{
    AUTO_JSON struct json_object *contents = json_object_new_object();
    AUTO_FREE char *directory = getcwd(NULL, 0);
    const char *vm = name_of_vm(c);
    const char *source = find_local_source(c);
    const struct creation_order order = {out_text(plan, "node"), vm, changes_nothing(c), contents};
    int rc = check_user_can_read_source(c);

    if (rc != 0) {
        return rc;
    }
    if (source != NULL) {
        name_own_descriptor(source, words);
        put_text(contents, "directory", directory);
    }
    if (!out_bool(plan, "local")) { /* that node may have another default */
        put_text(contents, "storage", get_text(plan, "volume"));
    }
    put_text(contents, "vm", order.vm);
    put_bool(contents, "detached", c->no_wait && !needs_terminal(c));
    put_json(contents, "words", json_object_get(words));
    put_json(contents, "environment", list_environment(geteuid() == 0 && out_bool(plan, "local")));
    put_json(contents, "files", json_object_get(c->files));
    rc = creation_is_download(find_source(c)) ? put_download_files(c, contents) : 0;
    return rc != 0 ? rc : creation_send_and_follow(c, &order);
}

/* ---- the node ---- */

static struct json_object *build_plan_request(const struct cli *c)
{
    const struct creating_command *row = find_row(c);
    const char *template = creation_find_template(c);
    const char *near = template != NULL ? template : argument(c, row->near);
    bool is_warm_import = row->source != NONE && c->args == 0; /* it uses this process's SSH connection */
    struct json_object *args =
        client_args("volume", cli_value(c, cli_flag(c, "volume") ? "volume" : "storage"), "near", near, NULL);

    put_bool(args, "copies", row->near != row->vm);
    put_bool(args, "here", find_local_source(c) != NULL || is_warm_import);
    return args;
}

/* Also reads the options' files, such as SSH keys, with the user's rights. */
static int check_usage(struct cli *c)
{
    const struct creating_command *row = find_row(c);

    if (name_of_vm(c) != NULL && new_vm_check_name(c, name_of_vm(c)) != 0) {
        return RC_USAGE;
    }
    return row->check != NULL ? row->check(c) : 0;
}

static int run_as_worker(struct cli *c, const struct cli_handler *handler)
{
    int rc;

    if (!creation_is_command(c) || (c->worker->op == 0 && !changes_nothing(c))) {
        return cli_refuse(c, RC_DENIED, NULL, "the cluster does not run '%s' for a user", c->command->name);
    }
    cli_set_default(c, "storage", get_text(c->worker->order, "storage"));
    c->files = json_object_get(get_json(c->worker->order, "files"));
    if (!worker_begin(c->worker)) {
        return RC_IO;
    }
    rc = check_usage(c); /* the user's clusterctl may be an older one */
    return rc != 0 ? rc : handler->run(c);
}

int creation_run(struct cli *c, const struct cli_handler *handler, struct json_object *words)
{
    const bool is_typed = has_token() || cli_flag(c, "idempotency-key");
    AUTO_JSON struct json_object *plan = NULL;
    struct err err = ERR_INIT;
    int rc;

    if (c->worker != NULL) {
        return run_as_worker(c, handler);
    }
    c->files = json_object_new_object();
    rc = is_typed ? creation_check_can_be_typed(c, has_token()) : 0; /* before any path is looked at */
    rc = rc != 0 ? rc : check_usage(c);
    if (rc != 0 || is_typed) {
        return rc != 0 ? rc : creation_send_typed(c, name_of_vm(c));
    }
    relay_standard_input(c);
    rc = client_call(c, "creation plan", build_plan_request(c), &plan, &err);
    if (rc == RC_DENIED && geteuid() != 0 && creation_can_be_typed(c)) {
        return creation_send_typed(c, name_of_vm(c));
    }
    if (rc != 0 && geteuid() != 0 && (rc == RC_DENIED || !cli_flag(c, "list"))) {
        return cli_fail(c, &err, "cannot run '%s'", c->command->name);
    }
    if (rc != 0 || (geteuid() == 0 && changes_nothing(c) && out_bool(plan, "local"))) {
        return handler->run(c);
    }
    return hand_over_to_worker(c, plan, words);
}
