/* lab-guest: what runs in a test guest. Its evidence goes by UDP to the collector outside the hosts, because
 * a guest's own clock does not see that it was stopped:
 *   - a tick every 10 ms, from a counter in memory (it goes on after a move, begins anew after a boot);
 *   - ten times a second a counter is written to the disks, one after the other, and fsynced; only then is it
 * sent: from then on it must never be missing again. The last SLOTS writes are all on each disk. Each of them
 * is checked at boot, and again and again while the guest runs, past its own memory.
 * At PORT it sends back what comes by TCP: the collector keeps a connection there (lablib/connection.py).
 * The power button ends the guest. Where it has a channel for a guest agent, a process answers there. After
 * its reply to "lab-hang" that process is stopped with the channel open, and the guest does nothing any more.
 * After "lab-slow-freeze" a freeze takes SLOW_S seconds. After "lab-fail-freeze" the next one fails. After
 * "lab-windows" the agent names Windows as the OS. After "lab-update" the guest ignores its power button, and
 * "lab-power-off" ends it.
 *
 * lab-guest NAME COLLECTOR PORT DIRTY-MIB-PER-SECOND DISKS PACE FULL-MIB
 * PACE: ticks and writes come so many times more seldom, where many guests share few processors.
 * With 0 the guest computes all the time, and ticks after each piece of work: that shows its throughput.
 * FULL-MIB: so much memory is in use from the beginning. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/input.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/reboot.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define DISKS_MAX  4 /* vda, vdb ... */
#define BLOCK      4096
#define LOOK       16   /* slots that are looked at with each write; they divide SLOTS */
#define SLOTS      1024 /* after the head block; the writes of the last 100 s */
#define TICK_NS    10000000L
#define WRITE_NS   100000000L
#define INPUTS_MAX 8
#define SLOW_S     12
#define WORK       2000000
#define MAGIC      0x4742414cu /* "LABG" */

/* As the collector reads it: little-endian, no padding. */
struct report {
    uint32_t magic;
    uint32_t kind; /* 'T': a tick, 'W': a write that is on the disk */
    uint64_t life; /* one boot of one QEMU */
    uint32_t boots;
    uint32_t missing; /* acknowledged writes that were not on a disk, at boot or since */
    uint64_t found;   /* the highest that was */
    uint64_t counter;
    char name[32];
};

/* A block of the disk; CHECK covers what stands before it. */
struct block {
    uint32_t magic;
    uint32_t boots;
    uint64_t life;
    uint64_t counter; /* of the write; in the head block 0 */
    uint32_t check;
};

static struct report base; /* what all reports have in common */
static int sock, n_disks;
static long pace;
static volatile bool *hangs;                    /* shared with the agent's process */
static int disks[DISKS_MAX], direct[DISKS_MAX]; /* direct: past the page cache */

static uint32_t crc32(const void *data, size_t size)
{
    const uint8_t *p = data;
    uint32_t crc = 0xffffffffu;

    while (size-- > 0) {
        crc ^= *p++;
        for (int bit = 0; bit < 8; bit++)
            crc = (crc >> 1) ^ ((crc & 1) ? 0xedb88320u : 0);
    }
    return ~crc;
}

static void die(const char *what)
{
    fprintf(stderr, "lab-guest: cannot %s: %s\n", what, strerror(errno));
    sync();
    reboot(RB_POWER_OFF);
    _exit(1);
}

static void report(uint32_t kind, uint64_t counter)
{
    struct report r = base;

    r.kind = kind;
    r.counter = counter;
    (void)!send(sock, &r, sizeof(r), MSG_DONTWAIT); /* lost reports are the collector's to judge */
}

static void write_block(size_t number, uint64_t counter)
{
    static thread_local uint8_t bytes[BLOCK];
    struct block b = {.magic = MAGIC, .boots = base.boots, .life = base.life, .counter = counter};

    b.check = crc32(&b, offsetof(struct block, check));
    memcpy(bytes, &b, sizeof(b));
    for (int i = 0; i < n_disks; i++)
        if (pwrite(disks[i], bytes, BLOCK, (off_t)number * BLOCK) != BLOCK || fsync(disks[i]) < 0)
            die("write");
}

static bool understand(const uint8_t *bytes, struct block *b)
{
    memcpy(b, bytes, sizeof(*b));
    return b->magic == MAGIC && b->check == crc32(b, offsetof(struct block, check));
}

static bool read_block(int disk, size_t number, struct block *b)
{
    uint8_t bytes[BLOCK];

    if (pread(disk, bytes, BLOCK, (off_t)number * BLOCK) != BLOCK)
        die("read");
    return understand(bytes, b);
}

/* What the lives before this one have left on a disk; returns the highest write. */
static uint64_t look_at_disk(int disk)
{
    static uint64_t counters[SLOTS];
    uint64_t found = 0;
    struct block b;

    for (size_t i = 0; i < SLOTS; i++) {
        counters[i] = read_block(disk, 1 + i, &b) ? b.counter : 0;
        if (counters[i] > found)
            found = counters[i];
    }
    /* The slot after the highest may be torn: that write was never acknowledged. */
    for (uint64_t c = found; c > 0 && c + SLOTS - 1 > found; c--)
        if (counters[c % SLOTS] != c)
            base.missing++;
    return found;
}

/* What was acknowledged is on all of them. */
static void look_at_disks(void)
{
    struct block b;

    base.found = UINT64_MAX;
    for (int i = 0; i < n_disks; i++) {
        uint64_t found = look_at_disk(disks[i]);

        base.found = found < base.found ? found : base.found;
    }
    base.boots = read_block(disks[0], 0, &b) ? b.boots + 1 : 1;
    write_block(0, 0);
}

/* The writes up to COUNTER, a part of them each time, as the disks have them now. */
static void look_again(uint64_t counter)
{
    static alignas(BLOCK) uint8_t bytes[LOOK * BLOCK];
    static size_t first;
    struct block b;

    for (int disk = 0; disk < n_disks; disk++) {
        if (pread(direct[disk], bytes, sizeof(bytes), (off_t)(1 + first) * BLOCK) != sizeof(bytes))
            die("read again");
        for (size_t i = 0; i < LOOK; i++) {
            uint64_t ago = (counter % SLOTS + SLOTS - (first + i)) % SLOTS; /* writes since that slot's */

            if (counter > ago && !(understand(bytes + i * BLOCK, &b) && b.counter == counter - ago))
                base.missing++;
        }
    }
    first = (first + LOOK) % SLOTS;
}

/* The end of a period of that timer. */
static void wait_for(int timer_fd)
{
    uint64_t expired;

    (void)!read(timer_fd, &expired, sizeof(expired));
    while (*hangs)
        pause();
}

static int timer(long ns)
{
    struct timespec each = {.tv_sec = ns / 1000000000L, .tv_nsec = ns % 1000000000L};
    struct itimerspec period = {.it_interval = each, .it_value = each};
    int fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);

    if (fd < 0 || timerfd_settime(fd, 0, &period, NULL) < 0)
        die("make a timer");
    return fd;
}

static void *writer(void *unused)
{
    int fd = timer(WRITE_NS * (pace > 0 ? pace : 1));
    uint64_t counter = base.found;

    (void)unused;
    for (;; wait_for(fd)) {
        counter++;
        write_block(1 + counter % SLOTS, counter);
        look_again(counter);
        report('W', counter);
    }
    return NULL;
}

/* Like the real agent in a guest without hwclock, it needs the time in the request. */
static void set_clock(const char *request)
{
    const char *argument = strstr(request, "\"time\":");
    long long ns = argument != NULL ? strtoll(argument + 7, NULL, 10) : 0;
    struct timespec now = {.tv_sec = ns / 1000000000LL, .tv_nsec = ns % 1000000000LL};

    if (argument != NULL)
        clock_settime(CLOCK_REALTIME, &now);
}

static long long clock_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    return 1000000000LL * now.tv_sec + now.tv_nsec;
}

static void suspend_to_ram(void)
{
    int fd = open("/sys/power/state", O_WRONLY | O_CLOEXEC);

    (void)!write(fd, "mem", 3);
    close(fd);
}

/* As qemu-guest-agent replies: "guest-sync" wants its number back. No file system is really frozen. */
static void reply(int fd, const char *line)
{
    static bool slow, frozen, keeps_clock, fails, is_windows;
    const char *id = strstr(line, "\"id\":");

    slow = slow || strstr(line, "lab-slow-freeze") != NULL;
    fails = fails || strstr(line, "lab-fail-freeze") != NULL;
    is_windows = is_windows || strstr(line, "lab-windows") != NULL;
    keeps_clock = keeps_clock || strstr(line, "lab-keep-clock") != NULL;
    if (strstr(line, "guest-set-time") != NULL && !keeps_clock)
        set_clock(line);
    if (strstr(line, "guest-fsfreeze-status") != NULL) {
        dprintf(fd, "{\"return\": \"%s\"}\n", frozen ? "frozen" : "thawed");
    } else if (strstr(line, "guest-get-osinfo") != NULL && is_windows) {
        dprintf(fd, "{\"return\": {\"id\": \"mswindows\"}}\n");
    } else if (strstr(line, "guest-fsfreeze-freeze") != NULL && fails) {
        fails = false;
        dprintf(fd, "{\"error\": {\"class\": \"GenericError\", \"desc\": \"fsfreeze hook has failed\"}}\n");
    } else if (strstr(line, "guest-fsfreeze-") != NULL) {
        frozen = strstr(line, "guest-fsfreeze-freeze") != NULL;
        sleep(frozen && slow ? SLOW_S : 0);
        dprintf(fd, "{\"return\": 1}\n");
    } else {
        dprintf(fd, "{\"return\": %lld}\n", id != NULL ? strtoll(id + 5, NULL, 10) : clock_ns());
    }
}

#define UPDATING "/updating"

/* Each request is a line. */
static void agent(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    FILE *port = fd >= 0 ? fdopen(fd, "r") : NULL;
    char line[1024];

    while (port != NULL) {
        if (fgets(line, sizeof(line), port) == NULL) { /* nobody is at the other end yet */
            clearerr(port);
            usleep(100000);
            continue;
        }
        reply(fd, line);
        if (strstr(line, "lab-sleep") != NULL)
            suspend_to_ram();
        if (strstr(line, "lab-update") != NULL)
            (void)mkdir(UPDATING, 0700);
        if (strstr(line, "lab-power-off") != NULL)
            reboot(RB_POWER_OFF);
        if (strstr(line, "lab-hang") != NULL) { /* libvirt has its reply, and so suspects nothing */
            *hangs = true;
            raise(SIGSTOP);
        }
    }
    _exit(1);
}

static size_t n_pages;
static uint8_t *memory;

/* The memory of a PCI device, if the VM has one for that (BALLAST in lablib/guest.py). */
static bool map_ballast(void)
{
    int fd = open("/sys/bus/pci/devices/0000:00:10.0/resource2", O_RDWR | O_CLOEXEC);
    struct stat bar;

    if (fd < 0 || fstat(fd, &bar) < 0)
        return false;
    n_pages = (size_t)bar.st_size / BLOCK;
    memory = mmap(NULL, n_pages * BLOCK, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED)
        die("map the ballast");
    memset(memory, 0x5a, n_pages * BLOCK);
    return true;
}

/* FULL_MIB, written once; 0: half of what is free, untouched. */
static void get_memory(size_t full_mib)
{
    struct sysinfo info;

    if (map_ballast())
        return;
    sysinfo(&info);
    n_pages = full_mib > 0 ? full_mib * 256 : info.freeram * info.mem_unit / 2 / BLOCK;
    memory = mmap(NULL, n_pages * BLOCK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        die("get memory");
    if (full_mib > 0)
        memset(memory, 0x5a, n_pages * BLOCK);
}

/* Touches RATE MiB of pages a second, round and round. */
static void *dirtier(void *rate)
{
    size_t pages_per_tick = (size_t)(uintptr_t)rate * 256 / 100, next = 0;
    uint64_t expired;
    int fd = timer(TICK_NS);

    while (read(fd, &expired, sizeof(expired)) > 0)
        for (size_t i = 0; i < pages_per_tick; i++, next = (next + 1) % n_pages)
            memory[next * BLOCK]++;
    return NULL;
}

static int listen_at(uint16_t port)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0 || bind(fd, (struct sockaddr *)&any, sizeof(any)) < 0 || listen(fd, 4) < 0)
        die("listen");
    return fd;
}

static void start_thread(void *(*function)(void *), void *argument)
{
    pthread_t thread;

    if (pthread_create(&thread, NULL, function, argument) != 0)
        die("start a thread");
}

/* The connection is the collector's; it may have more than one when the guest has gone back to a snapshot. */
static void *echo(void *connection)
{
    int fd = (int)(intptr_t)connection;
    char bytes[4096];
    ssize_t n;

    while ((n = read(fd, bytes, sizeof(bytes))) > 0) {
        while (*hangs)
            pause();
        if (send(fd, bytes, (size_t)n, MSG_NOSIGNAL) != n)
            break;
    }
    close(fd);
    return NULL;
}

static void *answer_callers(void *listener)
{
    for (;;) {
        int fd = accept4((int)(intptr_t)listener, NULL, NULL, SOCK_CLOEXEC);

        if (fd >= 0)
            start_thread(echo, (void *)(intptr_t)fd);
    }
    return NULL;
}

static void power_button(int fd)
{
    struct input_event event;

    if (read(fd, &event, sizeof(event)) == sizeof(event) && event.type == EV_KEY && event.code == KEY_POWER &&
        access(UPDATING, F_OK) != 0) {
        fprintf(stderr, "lab-guest: power button\n");
        sync();
        reboot(RB_POWER_OFF);
    }
}

static void tick_for_ever(void)
{
    struct pollfd fds[1 + INPUTS_MAX] = {{.fd = timer(TICK_NS * pace), .events = POLLIN}};
    uint64_t expired, ticks = 0;
    glob_t inputs = {0};
    nfds_t n = 1;

    glob("/dev/input/event*", 0, NULL, &inputs);
    for (size_t i = 0; i < inputs.gl_pathc && n <= INPUTS_MAX; i++)
        fds[n++] = (struct pollfd){.fd = open(inputs.gl_pathv[i], O_RDONLY | O_CLOEXEC), .events = POLLIN};
    for (;;) {
        if (poll(fds, n, pace > 0 ? -1 : 0) < 0)
            continue;
        for (nfds_t i = 1; i < n; i++)
            if (fds[i].revents)
                power_button(fds[i].fd);
        while (*hangs)
            pause();
        for (volatile unsigned work = pace > 0 ? 0 : WORK; work > 0; work--)
            continue;
        if (pace == 0 || (fds[0].revents && read(fds[0].fd, &expired, sizeof(expired)) > 0))
            report('T', ++ticks);
    }
}

/* No two lives may share it, not even two QEMUs that start from one disk at one time. */
static uint64_t new_life(void)
{
    struct timespec t;

    clock_gettime(CLOCK_REALTIME, &t);
    return ((uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec) ^ (__builtin_ia32_rdtsc() << 16);
}

static void open_disks(int n)
{
    char path[] = "/dev/vda";

    for (n_disks = 0; n_disks < n && n_disks < DISKS_MAX; n_disks++) {
        path[sizeof(path) - 2] = (char)('a' + n_disks);
        disks[n_disks] = open(path, O_RDWR | O_CLOEXEC);
        direct[n_disks] = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
        if (disks[n_disks] < 0 || direct[n_disks] < 0)
            die("open a disk");
    }
}

int main(int argc, char **argv)
{
    struct sockaddr_in collector = {.sin_family = AF_INET};
    glob_t ports = {0};
    unsigned long rate;

    if (argc != 8 || inet_pton(AF_INET, argv[2], &collector.sin_addr) != 1)
        die("understand the arguments");
    collector.sin_port = htons((uint16_t)strtoul(argv[3], NULL, 10));
    rate = strtoul(argv[4], NULL, 10);
    sock = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (sock < 0 || connect(sock, (struct sockaddr *)&collector, sizeof(collector)) < 0)
        die("reach the collector");
    hangs = mmap(NULL, sizeof(*hangs), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (hangs == MAP_FAILED)
        die("get memory");
    /* Without lab_agent on the kernel's command line, the port is for the test's own guest agent. */
    if (getenv("lab_agent") != NULL && glob("/dev/vport*", 0, NULL, &ports) == 0 && fork() == 0)
        agent(ports.gl_pathv[0]);
    open_disks((int)strtol(argv[5], NULL, 10));
    pace = strtol(argv[6], NULL, 10);
    get_memory(strtoul(argv[7], NULL, 10));
    base.magic = MAGIC;
    base.life = new_life();
    snprintf(base.name, sizeof(base.name), "%s", argv[1]);
    look_at_disks();
    start_thread(answer_callers, (void *)(intptr_t)listen_at((uint16_t)strtoul(argv[3], NULL, 10)));
    start_thread(writer, NULL);
    if (rate > 0)
        start_thread(dirtier, (void *)(uintptr_t)rate);
    tick_for_ever();
}
