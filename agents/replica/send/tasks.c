#include "replica/send/tasks.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/rc.h"

int tasks_init_table(struct tasks *t, struct err *e)
{
    t->task =
        mmap(NULL, TASKS_MAX * sizeof *t->task, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (t->task == MAP_FAILED) {
        t->task = NULL;
        return err_set(e, RC_NO_MEMORY, "cannot allocate memory for the list of replication tasks: %s",
                       strerror(errno));
    }
    return RC_OK;
}

struct task *tasks_allocate_slot(struct tasks *t, enum task_kind kind)
{
    unsigned connections = 0;
    struct task *unused = NULL;

    for (unsigned i = 0; i < TASKS_MAX; i++) {
        connections += t->task[i].kind == TASK_CONNECTION;
        unused = t->task[i].kind == TASK_NONE ? &t->task[i] : unused;
    }
    if (unused == NULL || (kind == TASK_CONNECTION && connections >= TASKS_CONNECTIONS)) {
        return NULL;
    }
    memset(unused, 0, sizeof *unused);
    unused->kind = kind;
    return unused;
}

void task_reset_hang_timer(void)
{
    (void)alarm(TASK_SILENT_S);
}

/* Makes the child die with its parent, and unblocks all signals. The parent, the replication daemon,
 * blocks some in order to read them from a signalfd. */
static void init_task_child_process(pid_t parent)
{
    sigset_t none;

    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) {
        _exit(1); /* the parent died before prctl() */
    }
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    task_reset_hang_timer();
}

int tasks_run_in_child(struct task *t, int (*work)(struct task *t, void *ctx), void *ctx, struct err *e)
{
    pid_t parent = getpid(), pid;

    t->rc = RC_FAILED; /* in case the child dies without a result */
    pid = fork();
    if (pid == 0) {
        init_task_child_process(parent);
        t->rc = work(t, ctx);
        _exit(0);
    }
    if (pid < 0) {
        t->kind = TASK_NONE;
        return err_set(e, RC_FAILED, "cannot start a process: %s", strerror(errno));
    }
    t->pid = pid; /* only the parent sets this, because the memory is shared */
    return RC_OK;
}

struct task *tasks_next_finished(struct tasks *t)
{
    int status;
    pid_t pid = waitpid(-1, &status, WNOHANG);

    for (unsigned i = 0; pid > 0 && i < TASKS_MAX; i++) {
        struct task *one = &t->task[i];

        if (one->kind == TASK_NONE || one->pid != pid) {
            continue;
        }
        if (WIFSIGNALED(status)) {
            one->rc =
                WTERMSIG(status) == SIGALRM
                    ? err_set(&one->news.err, RC_TIMED_OUT,
                              "the replication task made no progress for %d minutes", TASK_SILENT_S / 60)
                    : err_set(&one->news.err, RC_FAILED, "the replication task was killed by signal %d",
                              WTERMSIG(status));
        }
        return one;
    }
    return NULL;
}
