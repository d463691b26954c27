#include "replica/protocol/failover_request.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/files.h"
#include "base/ocf.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define FOLDER      "/.wishes"
#define FOLDER_MODE 0700
#define FILE_MODE   0600
#define SEEK_MS     (2 * FAILOVER_REFRESH_MS)
#define UUID_LENGTH 36
#define TEXT        64 /* buffer size for a request's file, which holds "NUMBER METHOD TIMESTAMP" */

static void failover_requests_dir_path(const char *site_dir, char out[4096])
{
    (void)snprintf(out, 4096, "%.3900s" FOLDER, site_dir);
}

static void request_file_path(const char *site_dir, const char *uuid, const char *suffix, char out[4096])
{
    (void)snprintf(out, 4096, "%.3900s" FOLDER "/%.40s%s", site_dir, uuid, suffix);
}

/* ---- used by the operator's command, `clusterctl replica failover` ---- */

int failover_request_write_heartbeat(const char *site_dir, const struct failover_request *w, struct err *e)
{
    char path[4096], text[TEXT];
    struct timespec now;
    int n, rc;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    n = snprintf(text, sizeof text, "%" PRIu64 " %d %lld.%09ld", w->number, (int)w->memory,
                 (long long)now.tv_sec, now.tv_nsec);
    failover_requests_dir_path(site_dir, path);
    rc = files_mkdirs(path, FOLDER_MODE, e);
    request_file_path(site_dir, w->uuid, "", path);
    return rc == RC_OK ? files_replace(path, text, (size_t)n, FILE_MODE, e) : rc;
}

void failover_request_remove(const char *site_dir, const char *uuid)
{
    char path[4096];

    request_file_path(site_dir, uuid, "", path);
    (void)unlink(path);
    request_file_path(site_dir, uuid, ".said", path);
    (void)unlink(path);
    request_file_path(site_dir, uuid, ".no-quorum", path);
    (void)unlink(path);
}

/* ---- used by the node that is connected to the primary site ---- */

/* Reads the file of the VM's failover request into `text`, which is "" if the file does not exist. */
static void read_request_file(const char *site_dir, const char *uuid, char text[TEXT])
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[4096];

    request_file_path(site_dir, uuid, "", path);
    text[0] = '\0';
    if (files_read(path, TEXT - 1, &b, NULL) == RC_OK) {
        (void)snprintf(text, TEXT, "%s", (const char *)b.data);
    }
}

unsigned failover_request_list_active(const char *site_dir,
                                      struct failover_request out[FAILOVER_REQUESTS_MAX])
{
    char folder[4096], was[FAILOVER_REQUESTS_MAX][TEXT], now[TEXT];
    unsigned n = 0, living = 0;
    int memory = 0;
    const struct dirent *f;
    DIR *d;

    failover_requests_dir_path(site_dir, folder);
    d = opendir(folder);
    while (d != NULL && n < FAILOVER_REQUESTS_MAX && (f = readdir(d)) != NULL) {
        if (strlen(f->d_name) == UUID_LENGTH) {
            (void)snprintf(out[n].uuid, sizeof out[n].uuid, "%.39s", f->d_name);
            read_request_file(site_dir, out[n].uuid, was[n]);
            n++;
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    ocf_sleep_ms(SEEK_MS);
    for (unsigned i = 0; i < n; i++) {
        read_request_file(site_dir, out[i].uuid, now);
        if (now[0] != '\0' && strcmp(now, was[i]) != 0 &&
            sscanf(now, "%" SCNu64 " %d", &out[i].number, &memory) ==
                2) { /* only a rewritten file shows that the failover command is still alive */
            out[i].memory = failover_method_from_int(memory);
            out[living++] = out[i];
        }
    }
    return living;
}

bool failover_request_is_active(const char *site_dir, const char *uuid, long max_wait_ms)
{
    char was[TEXT], now[TEXT];

    read_request_file(site_dir, uuid, was);
    for (long waited = 0; waited < max_wait_ms; waited += FAILOVER_REFRESH_MS / 2) {
        ocf_sleep_ms(FAILOVER_REFRESH_MS / 2);
        read_request_file(site_dir, uuid, now);
        if (now[0] != '\0' && strcmp(now, was) != 0) {
            return true;
        }
    }
    return false;
}

/* ---- progress reports ---- */

void failover_request_set_status(const char *site_dir, const char *uuid, const char *text)
{
    char path[4096], request[4096];

    request_file_path(site_dir, uuid, ".said", path);
    if (text == NULL) {
        (void)utimensat(AT_FDCWD, path, NULL, AT_SYMLINK_NOFOLLOW);
    } else {
        (void)files_replace(path, text, strlen(text), FILE_MODE, NULL);
    }
    request_file_path(site_dir, uuid, "", request);
    if (access(request, F_OK) < 0 && errno == ENOENT) { /* the command has ended, and cleaned up before */
        (void)unlink(path);
    }
}

int64_t failover_request_read_status(const char *site_dir, const char *uuid, char text[FAILOVER_STATUS_SIZE])
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    int64_t when = 0;
    char path[4096];
    struct stat st;

    request_file_path(site_dir, uuid, ".said", path);
    text[0] = '\0';
    if (stat(path, &st) == 0 && files_read(path, FAILOVER_STATUS_SIZE - 1, &b, NULL) == RC_OK) {
        (void)snprintf(text, FAILOVER_STATUS_SIZE, "%s", (const char *)b.data);
        when = (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000;
    }
    return when;
}

void failover_request_mark_no_quorum(const char *site_dir, const char *uuid)
{
    char path[4096];

    request_file_path(site_dir, uuid, ".no-quorum", path);
    (void)files_replace(path, "", 0, FILE_MODE, NULL);
}

bool failover_request_is_marked_no_quorum(const char *site_dir, const char *uuid)
{
    char path[4096];

    request_file_path(site_dir, uuid, ".no-quorum", path);
    return access(path, F_OK) == 0;
}
