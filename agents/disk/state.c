#include "disk/state.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "common/buf.h"
#include "common/cleanup.h"
#include "common/hash.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "domain/rename.h"
#include "base/files.h"
#include "base/program.h"
#include "volume/drbd.h"
#include "disk/image.h"
#include "volume/lvm.h"

#define MAGIC     "clusterd-saved-state 1"
#define CHUNK     (256u << 10)
#define NAMES_MAX (4 * DOMAIN_DISKS_MAX)

void state_init(struct state *s)
{
    memset(s, 0, sizeof *s);
}

void state_fini(struct state *s)
{
    for (size_t i = 0; i < s->n_names; i++) {
        free(s->names[i]);
    }
    free(s->names);
    free(s->disks);
    state_init(s);
}

bool state_tag_ok(const char *tag)
{
    size_t n = strlen(tag);

    for (size_t i = 0; i < n; i++) {
        if (tag[i] <= ' ' || tag[i] > '~') {
            return false;
        }
    }
    return n > 0 && n < STATE_TAG_MAX;
}

static void put(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void put(struct buf *b, const char *fmt, ...)
{
    char line[2048];
    va_list ap;
    int n;

    va_start(ap, fmt);
    n = vsnprintf(line, sizeof line, fmt, ap);
    va_end(ap);
    if (n < 0 || (size_t)n >= sizeof line) {
        b->failed = true;
        return;
    }
    buf_raw(b, line, (size_t)n);
}

void state_format(const struct state *s, struct buf *out)
{
    struct hash none = {0, 0};
    char hex[33];

    buf_reset(out);
    put(out, MAGIC "\nuuid %s\ntag %s\ntime %s\nwas %s\nbytes %" PRIu64 "\n", s->uuid, s->tag, s->time,
        s->was_running ? "running" : "paused", s->bytes);
    hash_hex(s->checksum, hex);
    put(out, "checksum %s\n", hex);
    if (s->moved_ms != 0) {
        put(out, "moved %" PRId64 "\n", s->moved_ms);
    }
    for (size_t i = 0; i < s->n_disks; i++) {
        const struct state_disk *d = &s->disks[i];

        put(out, "disk %" PRIu64 " %" PRId64 " %" PRIu64 " %s\n", d->size, d->mtime_ns, d->inode, d->path);
    }
    for (size_t i = 0; i < s->n_names; i++) {
        put(out, "%s %s\n", i % 2 == 0 ? "named" : "now", s->names[i]);
    }
    hash_hex(hash_bytes(none, out->data, out->len), hex); /* so that a torn or edited text is seen */
    put(out, "end %s\n", hex);
}

/* A decimal number and the space after it; moves *p behind both. */
static bool take_u64(const char **p, uint64_t *v)
{
    char *end;

    errno = 0;
    *v = strtoull(*p, &end, 10);
    if (errno || end == *p || **p < '0' || **p > '9' || *end != ' ') {
        return false;
    }
    *p = end + 1;
    return true;
}

static bool take_i64(const char **p, int64_t *v)
{
    bool minus = **p == '-';
    uint64_t u;

    *p += minus;
    if (!take_u64(p, &u) || u > INT64_MAX) {
        return false;
    }
    *v = minus ? -(int64_t)u : (int64_t)u;
    return true;
}

bool state_hash(const char *hex, struct hash *h)
{
    char half[17] = "", *end;

    if (strlen(hex) != 32 || strspn(hex, "0123456789abcdef") != 32) {
        return false;
    }
    memcpy(half, hex, 16);
    h->hi = strtoull(half, &end, 16);
    h->lo = strtoull(hex + 16, &end, 16);
    return true;
}

static bool add_disk(struct state *s, const struct state_disk *d)
{
    struct state_disk *more = s->disks;

    if (s->n_disks == DOMAIN_DISKS_MAX) {
        return false;
    }
    if (!more) {
        more = calloc(DOMAIN_DISKS_MAX, sizeof *more);
    }
    if (!more) {
        return false;
    }
    s->disks = more;
    more[s->n_disks++] = *d;
    return true;
}

static bool is_served(const char *path)
{
    struct net_disk d;

    return path[0] != '/' && net_disk_parse_name(path, &d);
}

static bool take_disk(struct state *s, const char *p)
{
    struct state_disk d;

    memset(&d, 0, sizeof d);
    if (!take_u64(&p, &d.size) || !take_i64(&p, &d.mtime_ns) || !take_u64(&p, &d.inode) ||
        (*p != '/' && !is_served(p)) || strlen(p) >= sizeof d.path) {
        return false;
    }
    (void)snprintf(d.path, sizeof d.path, "%s", p);
    return add_disk(s, &d);
}

static bool add_name(struct state *s, const char *path)
{
    char **more = s->n_names < NAMES_MAX ? realloc(s->names, (s->n_names + 1) * sizeof *more) : NULL;
    char *copy = more != NULL ? strdup(path) : NULL;

    s->names = more != NULL ? more : s->names;
    if (copy != NULL) {
        s->names[s->n_names++] = copy;
    }
    return copy != NULL;
}

/* One line "KEY VALUE". */
static bool take_line(struct state *s, char *line)
{
    char *value = strchr(line, ' ');
    struct hash h;

    if (!value) {
        return false;
    }
    *value++ = '\0';
    if (strcmp(line, "uuid") == 0) {
        return qemu_uuid(value, s->uuid);
    }
    if (strcmp(line, "tag") == 0 && state_tag_ok(value)) {
        return snprintf(s->tag, sizeof s->tag, "%s", value) > 0;
    }
    if (strcmp(line, "time") == 0) {
        return (size_t)snprintf(s->time, sizeof s->time, "%s", value) < sizeof s->time;
    }
    if (strcmp(line, "moved") == 0) {
        s->moved_ms = strtoll(value, NULL, 10);
        return s->moved_ms > 0;
    }
    if (strcmp(line, "was") == 0) {
        s->was_running = strcmp(value, "running") == 0;
        return s->was_running || strcmp(value, "paused") == 0;
    }
    if (strcmp(line, "bytes") == 0) {
        const char *p = value;
        size_t n = strlen(value);

        value[n] = ' '; /* take_u64 wants one behind the number; the line's end is ours to write */
        return take_u64(&p, &s->bytes);
    }
    if (strcmp(line, "checksum") == 0 && state_hash(value, &h)) {
        s->checksum = h;
        return true;
    }
    if (strcmp(line, s->n_names % 2 == 0 ? "named" : "now") == 0) {
        return *value == '/' && add_name(s, value);
    }
    return strcmp(line, "disk") == 0 && take_disk(s, value);
}

/* The text without its last line, whose hash it must have; 0 when it has not. */
static size_t body(const char *text, size_t len)
{
    static const size_t last = sizeof "end " - 1 + 32 + 1;
    struct hash none = {0, 0};
    char hex[33];

    if (len <= last || memcmp(text + len - last, "end ", 4) != 0 || text[len - 1] != '\n' ||
        text[len - last - 1] != '\n') {
        return 0;
    }
    hash_hex(hash_bytes(none, text, len - last), hex);
    return memcmp(text + len - 33, hex, 32) == 0 ? len - last : 0;
}

static int parse_lines(const char *text, size_t len, struct state *s, struct err *e)
{
    char line[2048];

    for (int number = 1; len; number++) {
        const char *nl = memchr(text, '\n', len);
        size_t n = nl ? (size_t)(nl - text) : len;

        if (!nl || n + 2 > sizeof line || memchr(text, '\0', n)) {
            return err_set(e, RC_CORRUPT, "line %d is not text", number);
        }
        memcpy(line, text, n);
        line[n] = line[n + 1] = '\0';
        if (number == 1 ? strcmp(line, MAGIC) != 0 : !take_line(s, line)) {
            return err_set(e, RC_CORRUPT, "line %d: cannot parse '%.40s'", number, line);
        }
        text += n + 1;
        len -= n + 1;
    }
    if (!*s->uuid || !*s->tag || !s->bytes || s->n_names % 2 != 0) {
        return err_set(e, RC_CORRUPT, "a required field is missing (VM UUID, save ID or memory size)");
    }
    return RC_OK;
}

int state_parse(const char *text, size_t len, struct state *s, struct err *e)
{
    size_t n = len <= STATE_META_MAX ? body(text, len) : 0;
    int rc;

    state_init(s);
    rc = n ? parse_lines(text, n, s, e)
           : err_set(e, RC_CORRUPT, "checksum mismatch: the file is incomplete or was modified");
    if (rc != RC_OK) {
        state_fini(s);
    }
    return rc;
}

int state_read(const char *path, struct state *s, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int rc = files_read(path, STATE_META_MAX, &b, e);

    if (rc == RC_OK && state_parse((const char *)b.data, b.len, s, e) != RC_OK) {
        err_wrap(e, "'%s' is damaged", path);
        return RC_CORRUPT;
    }
    return rc;
}

int state_write(const char *path, const struct state *s, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    state_format(s, &b);
    return b.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : files_replace(path, b.data, b.len, 0600, e);
}

static int look_at_served(const char *disk, struct state_disk *d, struct err *e)
{
    uint64_t mark = 0;
    int rc;

    memset(d, 0, sizeof *d);
    (void)snprintf(d->path, sizeof d->path, "%s", disk);
    rc = strchr(disk, '\n') == NULL ? disk_mark_served(disk, &d->size, &mark, e)
                                    : err_set(e, RC_REFUSED, "the disk name contains a newline");
    d->mtime_ns = (int64_t)(mark >> 1);
    return rc;
}

/* Opens the file, which makes NFS look at the server again (close to open), then asks for its times. */
static int look_at_path(const char *path, struct state_disk *d, struct err *e)
{
    bool raised;
    int fd = drbd_open_promoting_if_needed(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK, &raised), rc = RC_OK,
        why = 0;
    uint64_t mark = 0;
    struct stat st;

    memset(d, 0, sizeof *d);
    if (fd < 0 || fstat(fd, &st) < 0) {
        why = errno;
    } else if (S_ISBLK(st.st_mode)) {
        why = disk_mark(path, &d->size, &mark);
    }
    if (why != 0) {
        rc = err_set(e, RC_IO, "cannot access disk '%s': %s", path, strerror(why));
    } else if ((!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)) ||
               (size_t)snprintf(d->path, sizeof d->path, "%s", path) >= sizeof d->path ||
               strchr(path, '\n') || *path != '/') {
        rc = err_set(e, RC_REFUSED,
                     "disk '%.200s' is not a regular file or block device, so clusterd cannot detect whether "
                     "the disk changes while the VM is saved",
                     path);
    } else if (S_ISBLK(st.st_mode)) {
        d->mtime_ns = (int64_t)(mark >> 1); /* its number is another one on each host */
    } else {
        d->size = (uint64_t)st.st_size;
        d->inode = st.st_ino;
        d->mtime_ns = (int64_t)st.st_mtim.tv_sec * 1000000000 + st.st_mtim.tv_nsec;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    drbd_demote_if_promoted(path, raised);
    return rc;
}

/* D6: a logical volume is inactive while no QEMU on this host uses it, so activate it just for the read. */
static int look(const char *path, struct state_disk *d, struct err *e)
{
    bool inactive = lvm_is_volume_path(path) && access(path, F_OK) != 0;
    struct err ignored = ERR_INIT;
    int rc;

    if (inactive && lvm_volume_activate(path, true, e) != RC_OK) {
        err_wrap(e, "cannot access disk '%s'", path);
        return RC_IO;
    }
    rc = look_at_path(path, d, e);
    if (inactive) {
        (void)lvm_volume_activate(path, false, &ignored);
    }
    return rc;
}

int state_look_at_disks(const struct domain *dom, struct state *s, struct err *e)
{
    for (size_t i = 0; i < dom->n_disks; i++) {
        const struct domain_disk *k = &dom->disks[i];
        struct state_disk d;
        int rc;

        if ((!k->writable && k->below == 0) || (!*k->source && strcmp(k->type, "file") == 0)) {
            continue; /* read-only, or an empty drive */
        }
        rc = strcmp(k->type, "network") == 0 ? look_at_served(k->source, &d, e) : look(k->source, &d, e);
        if (rc != RC_OK) {
            return rc;
        }
        if (!add_disk(s, &d)) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
    }
    return RC_OK;
}

/*
 * ctime is not among the fingerprints: libvirt changes an image's owner at each start and stop, so a restore
 * that failed and wrote nothing would look like a write.
 */
int state_check_disks(const struct state *s, struct err *e)
{
    for (size_t i = 0; i < s->n_disks; i++) {
        const struct state_disk *was = &s->disks[i];
        struct state_disk is;
        int rc = is_served(was->path) ? look_at_served(was->path, &is, e) : look(was->path, &is, e);

        if (rc != RC_OK) {
            return rc;
        }
        if (is.size != was->size || is.mtime_ns != was->mtime_ns || is.inode != was->inode) {
            return err_set(e, RC_REFUSED, "disk '%s' has changed since the VM was saved (%s)", was->path,
                           is.inode != was->inode ? "the file was replaced"
                           : is.size != was->size ? "the size differs"
                                                  : "the contents were modified");
        }
    }
    return RC_OK;
}

/* What the domain in the state names has moved before: from there it goes on. */
static int rename_name(struct state *s, const char *from, const char *to)
{
    for (size_t i = 1; i < s->n_names; i += 2) {
        if (strcmp(s->names[i], from) == 0) {
            char *copy = strdup(to);

            free(copy != NULL ? s->names[i] : NULL);
            s->names[i] = copy != NULL ? copy : s->names[i];
            return copy != NULL ? RC_OK : RC_NO_MEMORY;
        }
    }
    return add_name(s, from) && add_name(s, to) ? RC_OK : RC_NO_MEMORY;
}

int state_rename(struct state *s, const char *const *names, size_t n, struct err *e)
{
    char to[sizeof s->disks->path];
    int rc = RC_OK;

    for (size_t i = 0; i + 1 < n && rc == RC_OK; i += 2) {
        rc = rename_name(s, names[i], names[i + 1]) == RC_OK ? RC_OK
                                                             : err_set(e, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < s->n_disks && rc == RC_OK; i++) {
        if (rename_map_path_to_new_name(s->disks[i].path, names, n, to, sizeof to) == to) {
            rc = look(to, &s->disks[i], e);
        }
    }
    return rc;
}

/* Reads fd to its end. 0 or an errno. */
static int sum_fd(int fd, uint64_t *bytes, struct hash *sum)
{
    XXH3_state_t *x = XXH3_createState();
    uint8_t *chunk = malloc(CHUNK);
    int error = x && chunk ? 0 : ENOMEM;
    XXH128_hash_t h;
    ssize_t n = 1;

    *bytes = 0;
    if (!error) {
        (void)XXH3_128bits_reset(x);
    }
    while (!error && n != 0) {
        n = read(fd, chunk, CHUNK);
        if (n < 0 && errno != EINTR) {
            error = errno;
        } else if (n > 0) {
            (void)XXH3_128bits_update(x, chunk, (size_t)n);
            *bytes += (uint64_t)n;
        }
    }
    if (!error) {
        h = XXH3_128bits_digest(x);
        *sum = (struct hash){h.low64, h.high64};
    }
    free(chunk);
    (void)XXH3_freeState(x);
    return error;
}

int state_checksum(const char *path, uint64_t *bytes, struct hash *sum, struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int error = 0;
    struct stat st;

    if (fd < 0 || fstat(fd, &st) < 0) {
        error = errno;
    } else if (!S_ISREG(st.st_mode)) {
        error = EINVAL;
    } else {
        (void)posix_fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL);
        error = sum_fd(fd, bytes, sum);
    }
    return error ? err_set(e, error == ENOMEM ? RC_NO_MEMORY : RC_IO, "cannot read '%s': %s", path,
                           strerror(error))
                 : RC_OK;
}

/* ---- fingerprints of block devices ---- */

#define BEGINNING (4u << 20)
#define BLOCK     4096u
#define BLOCKS    64u        /* besides */
#define SERVED    (1u << 20) /* of a server's disk, which is read as text */

/* As much as there is. */
static int hash_range(int fd, void *buffer, size_t size, uint64_t at, struct hash *sum)
{
    ssize_t n = pread(fd, buffer, size, (off_t)at);

    if (n > 0) {
        *sum = hash_bytes(*sum, buffer, (size_t)n);
    }
    return n < 0 ? errno : 0;
}

int disk_mark(const char *path, uint64_t *bytes, uint64_t *mark)
{
    /* O_DIRECT: another host has written there, not this one. */
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);
    struct hash sum = {0, 0};
    AUTO_FREE void *buffer = NULL;
    int why = 0;

    if (fd < 0 || ioctl(fd, BLKGETSIZE64, bytes) < 0) {
        why = errno;
    } else if (posix_memalign(&buffer, BLOCK, BEGINNING) != 0) {
        why = ENOMEM;
    } else {
        why = hash_range(fd, buffer, BEGINNING, 0, &sum);
    }
    for (uint64_t i = 1; i <= BLOCKS && why == 0; i++) {
        why = hash_range(fd, buffer, BLOCK, *bytes / BLOCK * i / (BLOCKS + 1) * BLOCK, &sum);
    }
    *mark = sum.lo;
    return why;
}

/* ---- fingerprints of network disks ---- */

static int read_size(const char *url, uint64_t *bytes, struct err *e)
{
    bool known;
    int rc = image_virtual_size(url, "raw", bytes, &known, e);

    return rc == RC_OK && !known ? err_set(e, RC_FAILED, "qemu-img did not report the disk size") : rc;
}

/* Lines "OFFSET:  BYTES…"; those with the times that it took are other ones each time. */
static uint64_t sum_dump(const char *text)
{
    struct hash sum = {0, 0};

    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        size_t digits = strspn(text, "0123456789abcdef");

        len = strcspn(text, "\n");
        if (digits >= 8 && text[digits] == ':') {
            sum = hash_bytes(sum, text, len);
        }
    }
    return sum.lo;
}

int disk_mark_served(const char *disk, uint64_t *bytes, uint64_t *mark, struct err *e)
{
    const char *args[2 * (BLOCKS + 1) + 7] = {"qemu-io", "-r", "-U", "-f", "raw"};
    char url[NET_DISK_SIZE + 8] = "", read[BLOCKS + 1][64];
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    size_t n = 5;
    int rc = net_disk_format_url(disk, url) ? read_size(url, bytes, e)
                                            : err_set(e, RC_BAD_INPUT, "not a network disk");

    for (uint64_t i = 0; i <= BLOCKS && rc == RC_OK; i++) {
        uint64_t at = *bytes / BLOCK * i / (BLOCKS + 1) * BLOCK, left = *bytes - at,
                 most = i == 0 ? SERVED : BLOCK;

        (void)snprintf(read[i], sizeof read[i], "read -v %" PRIu64 " %" PRIu64, at,
                       left < most ? left : most);
        args[n++] = "-c";
        args[n++] = read[i];
    }
    args[n++] = url;
    rc = rc == RC_OK ? program_capture_output(args, &out, e) : rc;
    buf_u8(&out, 0);
    if (rc == RC_OK && !out.failed) {
        *mark = sum_dump((const char *)out.data);
    }
    if (rc != RC_OK) {
        err_wrap(e, "cannot read disk '%s'", disk);
        err_hint(e, "the host must be able to read the disk without a libvirt secret, so that it can detect "
                    "disk changes made after the VM was saved");
    }
    return rc == RC_OK ? RC_OK : RC_IO;
}
