/* lab-qemu: the process of a stand-in VM. It has QEMU's arguments, keeps the files that it inherits open (and
 * so their locks), and sleeps. Its parent has blocked SIGTERM. */
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

int main(void)
{
    char path[64], sender[256] = "<unknown process>";
    siginfo_t info;
    sigset_t term;
    FILE *f;

    (void)close(STDIN_FILENO); /* tells the parent that /proc shows the arguments */
    (void)sigemptyset(&term);
    (void)sigaddset(&term, SIGTERM);
    while (sigwaitinfo(&term, &info) < 0) {
    }
    (void)snprintf(path, sizeof path, "/proc/%d/cmdline", (int)info.si_pid);
    f = fopen(path, "re");
    if (f != NULL) {
        (void)!fgets(sender, sizeof sender, f);
        (void)fclose(f);
    }
    (void)fprintf(stderr, "qemu-system-x86_64: terminating on signal %d from pid %d (%s)\n", SIGTERM,
                  (int)info.si_pid, sender);
    return 0;
}
