#include "import/esxi.h"

#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>

#include "common/process.h"
#include "common/rc.h"
#include "common/units.h"
#include "disk/untrusted_files.h"
#include "import/report.h"

#define SSH_WORDS_MAX 24
#define TEXT_MAX      (1024 * 1024)
#define SILENCE_S     600
#define MERGE_S       (6 * 3600) /* removing a snapshot copies its data */
#define SHUTDOWN_S    600

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* ---- running a command ---- */

struct command {
    const char *const *words;
    int silence_s;
    esxi_sink *sink;
    void *context;
};

/* ssh passes one text to the remote shell. */
static void quote_words(const char *const *words, struct buf *out)
{
    for (; *words != NULL; words++) {
        g_autofree char *quoted = g_shell_quote(*words);

        buf_raw(out, quoted, strlen(quoted));
        buf_u8(out, ' ');
    }
    buf_u8(out, 0);
}

static int spawn_ssh(const struct esxi *host, const char *const *words, int output, int errors, pid_t *pid)
{
    CLEANUP(buf_fini) struct buf line = BUF_INIT;
    const char *argv[SSH_WORDS_MAX + 2] = {NULL};
    size_t n = 0;

    quote_words(words, &line);
    for (; n < list_length(host->ssh) && n < SSH_WORDS_MAX; n++) {
        argv[n] = text_at(host->ssh, n);
    }
    if (line.failed || n == 0) {
        return EINVAL;
    }
    argv[n] = (const char *)line.data;
    return process_start(&(struct process){.argv = argv, .stdio = {PROCESS_NULL, output, errors}}, pid);
}

static int pass_output(int fd, const struct command *command, struct err *e)
{
    static uint8_t piece[ESXI_PIECE_SIZE];
    size_t len = 0;

    for (int silent_s = 0; silent_s < command->silence_s;) {
        struct pollfd input = {.fd = fd, .events = POLLIN};
        ssize_t n;
        int rc = RC_OK;

        if (poll(&input, 1, 1000) <= 0) {
            silent_s++;
            report_progress("waiting for the ESXi host");
            continue;
        }
        silent_s = 0;
        n = read(fd, piece + len, sizeof piece - len);
        if (n < 0) {
            return err_set(e, RC_IO, "cannot read from ssh: %s", strerror(errno));
        }
        len += (size_t)n;
        if (len == sizeof piece || (n == 0 && len > 0)) {
            rc = command->sink(command->context, piece, len, e);
            len = 0;
        }
        if (rc != RC_OK || n == 0) {
            return rc;
        }
    }
    return err_set(e, RC_TIMED_OUT, "the ESXi host has not responded for %s",
                   duration_text(command->silence_s * 1000L).text);
}

static int fail_command(const char *const *words, int errors, struct err *e)
{
    char text[256] = "";

    if (pread(errors, text, sizeof text - 1, 0) <= 0) {
        (void)snprintf(text, sizeof text, "no error message");
    }
    text[strcspn(text, "\r\n")] = '\0';
    return err_set(e, RC_FAILED, "'%s %s' failed on the ESXi host: %s", words[0], printable(words[1]).text,
                   printable(text).text);
}

static int run(const struct esxi *host, const struct command *command, struct err *e)
{
    AUTO_CLOSE int errors = memfd_create("ssh", MFD_CLOEXEC);
    int ends[2], status = 0, rc;
    pid_t pid = 0;

    if (errors < 0 || pipe2(ends, O_CLOEXEC) != 0) {
        return err_set(e, RC_FAILED, "cannot run ssh: %s", strerror(errno));
    }
    (void)fcntl(ends[0], F_SETPIPE_SZ, ESXI_PIECE_SIZE);
    rc = spawn_ssh(host, command->words, ends[1], errors, &pid);
    (void)close(ends[1]);
    rc = rc != 0 ? err_set(e, RC_FAILED, "cannot run ssh: %s", strerror(rc))
                 : pass_output(ends[0], command, e);
    (void)close(ends[0]);
    if (pid > 0 && rc != RC_OK) {
        (void)kill(pid, SIGKILL);
    }
    if (pid > 0) {
        status = process_wait(pid);
    }
    return rc == RC_OK && status != 0 ? fail_command(command->words, errors, e) : rc;
}

static int append_output(void *context, const uint8_t *data, size_t len, struct err *e)
{
    struct buf *text = context;

    buf_raw(text, data, len);
    return text->len <= TEXT_MAX ? RC_OK
                                 : err_set(e, RC_BAD_INPUT, "the ESXi host's answer is larger than 1 MiB");
}

static int capture(const struct esxi *host, const char *const *words, int silence_s, struct buf *out,
                   struct err *e)
{
    int rc;

    buf_reset(out);
    rc = run(host, &(struct command){words, silence_s, append_output, out}, e);
    buf_u8(out, 0);
    if (out->failed) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    out->len--;
    return rc;
}

static int run_quietly(const struct esxi *host, const char *const *words, int silence_s, struct err *e)
{
    CLEANUP(buf_fini) struct buf ignored = BUF_INIT;

    return capture(host, words, silence_s, &ignored, e);
}

/* ---- files ---- */

static int locate(const struct esxi *host, const char *name, char path[PATH_MAX], struct err *e)
{
    const char *slash = strrchr(host->vmx, '/');
    int rc = untrusted_name_check(name, e);

    if (rc != RC_OK) {
        err_hint(e, "move all disks of the VM to its own directory, or export it as an OVF");
        return rc;
    }
    (void)snprintf(path, PATH_MAX, "%.*s/%s", slash != NULL ? (int)(slash - host->vmx) : 0, host->vmx, name);
    return RC_OK;
}

int esxi_stream_file(const struct esxi *host, const char *name, esxi_sink *sink, void *context, struct err *e)
{
    char path[PATH_MAX];
    int rc = locate(host, name, path, e);

    return rc != RC_OK ? rc : run(host, &(struct command){WORDS("cat", path), SILENCE_S, sink, context}, e);
}

int esxi_read_file(const struct esxi *host, const char *name, struct buf *out, struct err *e)
{
    char path[PATH_MAX];
    int rc = locate(host, name, path, e);

    return rc != RC_OK ? rc : capture(host, WORDS("cat", path), SILENCE_S, out, e);
}

int esxi_test_read(const struct esxi *host, const char *name, struct err *e)
{
    char input[3 + PATH_MAX] = "if=";
    int rc = locate(host, name, input + strlen(input), e);

    if (rc != RC_OK) {
        return rc;
    }
    return run_quietly(host, WORDS("dd", "count=1", input), SILENCE_S, e);
}

int esxi_allocated_bytes(const struct esxi *host, const char *name, uint64_t *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char path[PATH_MAX];
    int rc = locate(host, name, path, e);

    rc = rc != RC_OK ? rc : capture(host, WORDS("du", "-k", path), SILENCE_S, &text, e);
    *out = rc == RC_OK ? strtoull((const char *)text.data, NULL, 10) * 1024 : 0;
    return rc;
}

/* ---- the inventory ---- */

/* For a message. */
static struct printable last_line(struct buf *answer)
{
    char *text = (char *)answer->data, *start;

    while (answer->len > 0 && strchr("\r\n", text[answer->len - 1]) != NULL) {
        text[--answer->len] = '\0';
    }
    start = strrchr(text, '\n');
    return printable(start != NULL ? start + 1 : text);
}

int esxi_find_vm(const struct esxi *host, const char *name, struct esxi_vm *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    int rc = capture(host, WORDS("vim-cmd", "vmsvc/getallvms"), SILENCE_S, &list, e);
    const char *text = (const char *)list.data;
    unsigned matches = 0;
    struct esxi_vm vm;

    if (rc != RC_OK) {
        return rc;
    }
    /* H1: an error message must not pass for a list without the VM. */
    if (strncmp(text, "Vmid ", strlen("Vmid ")) != 0 && strstr(text, "\nVmid ") == NULL) {
        return err_set(e, RC_FAILED, "the ESXi host has not listed its VMs: %s", last_line(&list).text);
    }
    while (esxi_next_vm(&text, &vm)) {
        if (name != NULL ? strcmp(vm.name, name) == 0 : strcmp(vm.vmx, host->vmx) == 0) {
            *out = vm;
            matches++;
        }
    }
    if (matches == 1) {
        return RC_OK;
    }
    rc = err_set(e, matches == 0 ? RC_NOT_FOUND : RC_REFUSED, "the ESXi host has %s '%s'",
                 matches == 0 ? "no VM" : "several VMs", printable(name != NULL ? name : host->vmx).text);
    err_hint(e, "list the VMs on that host: vim-cmd vmsvc/getallvms");
    return rc;
}

int esxi_unregister(const struct esxi *host, const struct esxi_vm *vm, struct err *e)
{
    struct esxi_vm remaining;
    int rc = run_quietly(host, WORDS("vim-cmd", "vmsvc/unregister", vm->id), SILENCE_S, e);

    rc = rc != RC_OK ? rc : esxi_find_vm(host, NULL, &remaining, e);
    if (rc == RC_OK) {
        return err_set(e, RC_FAILED, "the VM is still registered on the ESXi host");
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

int esxi_register(const struct esxi *host, struct esxi_vm *out, struct err *e)
{
    int rc = run_quietly(host, WORDS("vim-cmd", "solo/registervm", host->vmx), SILENCE_S, e);

    return rc != RC_OK ? rc : esxi_find_vm(host, NULL, out, e);
}

/* ---- power ---- */

int esxi_is_running(const struct esxi *host, const struct esxi_vm *vm, bool *out, struct err *e)
{
    CLEANUP(buf_fini) struct buf state = BUF_INIT;
    int rc = capture(host, WORDS("vim-cmd", "vmsvc/power.getstate", vm->id), SILENCE_S, &state, e);

    if (rc != RC_OK) {
        return rc;
    }
    *out = strstr((const char *)state.data, "Powered on") != NULL;
    if (*out || strstr((const char *)state.data, "Powered off") != NULL) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED, "the VM is neither powered on nor off: %s", last_line(&state).text);
    err_hint(e, "if it is suspended, resume it");
    return RC_REFUSED;
}

int esxi_shut_down(const struct esxi *host, const struct esxi_vm *vm, struct err *e)
{
    int rc = run_quietly(host, WORDS("vim-cmd", "vmsvc/power.shutdown", vm->id), SILENCE_S, e);
    bool runs = true;

    for (int waited_s = 0; rc == RC_OK && waited_s < SHUTDOWN_S; waited_s++) {
        rc = esxi_is_running(host, vm, &runs, e);
        if (rc == RC_OK && !runs) {
            return RC_OK;
        }
        report_progress("waiting for the guest to shut down");
        (void)sleep(1);
    }
    if (rc == RC_OK) {
        rc = err_set(e, RC_TIMED_OUT, "the guest has not shut down within %s",
                     duration_text(SHUTDOWN_S * 1000L).text);
    }
    err_hint(e, "shut the guest down yourself, then repeat the command");
    return rc;
}

/* ---- snapshots ---- */

/* `id` gets the ID of the last one. */
static int count_snapshots(const struct esxi *host, const struct esxi_vm *vm, const char *name,
                           unsigned *count, char id[ESXI_ID_SIZE], struct err *e)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    int rc = capture(host, WORDS("vim-cmd", "vmsvc/snapshot.get", vm->id), SILENCE_S, &list, e);
    const char *text = (const char *)list.data;

    for (*count = 0; rc == RC_OK && esxi_next_snapshot(&text, name, id);) {
        ++*count;
    }
    return rc;
}

int esxi_create_snapshot(const struct esxi *host, const struct esxi_vm *vm, const char *name, struct err *e)
{
    const char *const *create = WORDS("vim-cmd", "vmsvc/snapshot.create", vm->id, name,
                                      "Keep this snapshot during the import into clusterd", "0", "0");
    unsigned before, after = 0;
    char id[ESXI_ID_SIZE];
    int rc = count_snapshots(host, vm, name, &before, id, e);

    rc = rc != RC_OK ? rc : run_quietly(host, create, SILENCE_S, e);
    rc = rc != RC_OK ? rc : count_snapshots(host, vm, name, &after, id, e);
    if (rc == RC_OK && after <= before) {
        rc = err_set(e, RC_FAILED, "the ESXi host has not created the snapshot");
        err_hint(e, "see the VM's tasks in vSphere for the cause");
    }
    return rc;
}

int esxi_remove_snapshots(const struct esxi *host, const struct esxi_vm *vm, const char *name, unsigned limit,
                          struct err *e)
{
    for (unsigned before = UINT_MAX, count;; before = count) {
        char id[ESXI_ID_SIZE];
        int rc = count_snapshots(host, vm, name, &count, id, e);

        if (rc != RC_OK || count == 0) {
            return rc;
        }
        if (count >= before) {
            return err_set(e, RC_FAILED, "the ESXi host has not removed the snapshot '%s'", name);
        }
        if (limit-- == 0) {
            return RC_OK;
        }
        rc = run_quietly(host, WORDS("vim-cmd", "vmsvc/snapshot.remove", vm->id, id), MERGE_S, e);
        if (rc != RC_OK) {
            return rc;
        }
    }
}
