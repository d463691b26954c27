/* A save learns the size of its growing file without sending the data to the NFS server, as stat() would. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "move/save_watch.h"

#define MIB 32

static double now_ms(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

/* usage: save_size FILE THE-SAME-FILE-ON-THE-SERVER */
int main(int argc, char **argv)
{
    static const char data[1 << 20];
    struct save_watch watch = {.path = argv[1]};
    struct stat on_server, on_client;
    int fd = argc == 3 ? open(argv[1], O_WRONLY | O_CREAT, 0600) : -1;
    uint64_t size;
    double began, asked;

    for (int i = 0; i < MIB; i++) {
        if (write(fd, data, sizeof data) != (ssize_t)sizeof data) {
            perror("save_size");
            return 2;
        }
    }
    began = now_ms();
    size = save_watch_written(&watch);
    asked = now_ms();
    if (stat(argv[2], &on_server) < 0 || stat(argv[1], &on_client) < 0) {
        perror("save_size");
        return 2;
    }
    printf("with %d MiB unwritten: %.2f ms; stat(): %.2f ms\n", MIB, asked - began, now_ms() - asked);
    return size == MIB * sizeof data && on_server.st_size < on_client.st_size ? 0 : 1;
}
