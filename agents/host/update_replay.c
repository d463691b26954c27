/*
 * update_replay.c - replays a copy of the journal with the installed and the new clusterd, and compares
 * their decisions.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/read.h"
#include "host/update.h"

#define WORK_DIR UPDATE_DIR "/replay"
/* clusterd might write while its files are copied; the copy then fails its checksums. */
#define COPY_TRIES 3
#define SHOWN_MAX  20
#define LINE_BYTES 300

static int run_shell_script(const char *script, const char *argument, struct err *err)
{
    return task_run_program((const char *const[]){"sh", "-ec", script, "sh", argument, NULL}, err);
}

static int replay_journal(const char *clusterd_path, struct buf *out, struct err *err)
{
    int rc;

    buf_reset(out);
    rc = program_capture_output((const char *const[]){clusterd_path, "--replay", WORK_DIR "/journal", NULL},
                                out, err);
    buf_u8(out, '\0');
    return rc == 0 && out->failed ? err_set(err, RC_NO_MEMORY, "out of memory") : rc;
}

static int replay_with_old_and_new_clusterd(const char *new_version, struct buf *old_output,
                                            struct buf *new_output, struct err *err)
{
    static const char *const keys[] = {"state_dir", NULL};
    AUTO_JSON struct json_object *settings = json_object_new_object();
    const char *state_dir;
    int rc = RC_FAILED;

    read_clusterd_settings(keys, settings);
    state_dir =
        get_text(settings, "state_dir") != NULL ? get_text(settings, "state_dir") : CLUSTERD_STATE_DIR;
    for (unsigned tries = 0; tries < COPY_TRIES && rc != 0; tries++) {
        rc = run_shell_script("rm -rf " WORK_DIR "; mkdir -p " WORK_DIR
                              "/journal; cp \"$1\"/clusterd.db* " WORK_DIR "/journal",
                              state_dir, err);
        rc = rc != 0 ? rc : replay_journal(CLUSTERD_DAEMON_PROGRAM, old_output, err);
    }
    rc = rc != 0 ? rc : apt_download_package("clusterd", new_version, WORK_DIR, err);
    rc = rc != 0 ? rc : run_shell_script("cd " WORK_DIR "; dpkg-deb --extract clusterd_*.deb new", "", err);
    return rc != 0 ? rc : replay_journal(WORK_DIR "/new" CLUSTERD_DAEMON_PROGRAM, new_output, err);
}

static void put_truncated_line(struct json_object *o, const char *key, const char *line, size_t len)
{
    put_json(o, key, json_object_new_string_len(line, (int)(len < LINE_BYTES ? len : LINE_BYTES)));
}

static void put_differing_lines(struct json_object *result, const char *old_output, const char *new_output)
{
    struct json_object *list = json_object_new_array();
    int64_t lines = 0, differing = 0;

    for (; *old_output != '\0' || *new_output != '\0'; lines++) {
        size_t a_len = strcspn(old_output, "\n"), b_len = strcspn(new_output, "\n");

        if ((a_len != b_len || memcmp(old_output, new_output, a_len) != 0) && differing++ < SHOWN_MAX) {
            struct json_object *o = json_object_new_object();

            put_truncated_line(o, "running", old_output, a_len);
            put_truncated_line(o, "new", new_output, b_len);
            append_json(list, o);
        }
        old_output += a_len + (old_output[a_len] == '\n');
        new_output += b_len + (new_output[b_len] == '\n');
    }
    put_int(result, "entries", lines - 1); /* the last line is a hash of the state, not an entry */
    put_int(result, "differing", differing);
    put_json(result, "differences", list);
}

struct json_object *replay_journal_and_compare_versions(const char *new_version)
{
    CLEANUP(buf_fini) struct buf running = BUF_INIT;
    CLEANUP(buf_fini) struct buf fresh = BUF_INIT;
    struct json_object *result = json_object_new_object();
    struct err err = ERR_INIT;

    put_text(result, "version", new_version);
    if (replay_with_old_and_new_clusterd(new_version, &running, &fresh, &err) == 0) {
        put_differing_lines(result, (const char *)running.data, (const char *)fresh.data);
    } else {
        put_text(result, "error", err.msg);
    }
    (void)run_shell_script("rm -rf " WORK_DIR, "", &err);
    return result;
}
