#include "host/report/knowledge.h"

#include <glib.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/files.h"
#include "base/program.h"
#include "common/rc.h"
#include "host/corosync_conf.h"
#include "host/read.h"
#include "host/report/definition.h"
#include "pki/pki.h"

/* In memory, because the copy has passwords, and because a full disk is a reason for a report. */
#define WORK_DIR     "/run/clusterd-report"
#define COPY_DIR     "/run/clusterd-report/copy"
#define COPY_TRIES   3 /* clusterd might write during the copy, which then fails its checksums */
#define LOCK_WAIT_MS 5000
#define KEY_FILE_MAX (1 << 20)

/* ---- the journal ---- */

static int copy_database(const char *state_dir, const char *name, struct err *err)
{
    g_autofree char *path = g_build_filename(state_dir, name, NULL);
    struct statvfs space;
    struct stat st;

    if (stat(path, &st) != 0 || statvfs(COPY_DIR, &space) != 0) {
        return err_set(err, RC_NOT_FOUND, "cannot read '%s': %s", path, strerror(errno));
    }
    if ((uint64_t)st.st_size > space.f_bavail * space.f_frsize / 2) {
        return err_set(err, RC_NO_MEMORY, "/run has too little free space for a copy of '%s'", path);
    }
    return program_run((const char *const[]){"sh", "-c", "cp -- \"$1\"* \"$2\"", "sh", path, COPY_DIR, NULL},
                       err);
}

static void remove_copy(void)
{
    (void)program_run((const char *const[]){"rm", "-rf", COPY_DIR, NULL}, NULL);
}

static void dump_copy(struct knowledge *k, const char *state_dir, bool with_events)
{
    static const char *const command[] = {"timeout", "15", CLUSTERD_DAEMON_PROGRAM, "--dump", COPY_DIR, NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    struct err why = ERR_INIT;

    remove_copy();
    if (files_mkdirs(COPY_DIR, 0700, &k->err) != 0) {
        return;
    }
    (void)copy_database(state_dir, "clusterd.db", &k->err); /* the audit trail can be read without it */
    if (with_events) {
        (void)copy_database(state_dir, "history.db", &k->events_err);
    }
    if (program_capture_output(command, &out, &why) == 0) {
        buf_u8(&out, '\0');
        k->dump = out.failed ? NULL : json_tokener_parse((const char *)out.data);
    }
    if (k->err.rc == 0 && get_json(k->dump, "configuration") == NULL) {
        (void)err_set(&k->err, RC_CORRUPT, "%s",
                      get_text(k->dump, "error") ? get_text(k->dump, "error") : why.msg);
    }
    remove_copy();
}

static void read_journal(struct knowledge *k, bool with_events)
{
    const char *state_dir = get_text(k->settings, "state_dir");
    AUTO_CLOSE int lock = lock_take(WORK_DIR, "copy", LOCK_WAIT_MS, &k->err);

    for (unsigned tries = 0; lock >= 0 && tries < COPY_TRIES && (tries == 0 || k->err.rc == RC_CORRUPT);
         tries++) {
        json_object_put(STEAL(k->dump));
        k->err = k->events_err = (struct err)ERR_INIT;
        dump_copy(k, state_dir != NULL ? state_dir : CLUSTERD_STATE_DIR, with_events);
    }
}

static void learn_secrets_of_journal(struct knowledge *k)
{
    struct json_object *secrets = get_json(k->dump, "secrets"), *vms = get_json(k->dump, "vms");

    for (size_t i = 0; i < list_length(secrets); i++) {
        mask_add_secret(k->mask, text_at(secrets, i), strlen(text_at(secrets, i)));
    }
    for (size_t i = 0; i < list_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);

        for (const char *const *key = (const char *const[]){"xml", "next_xml", NULL}; *key != NULL; key++) {
            g_autofree char *shown =
                get_text(vm, *key) != NULL ? definition_remove_secrets(get_text(vm, *key), k->mask) : NULL;

            json_object_object_del(vm, *key);
            put_text(vm, *key, shown);
        }
    }
}

/* ---- other programs' secrets; these files are never part of a report ---- */

static const struct key_file {
    const char *paths;
    const char *expression; /* group 1 is a secret */
    bool is_base64;
} key_files[] = {
    {"/etc/libvirt/secrets/*.base64", "^(\\S+)", true},
    {"/etc/libvirt/qemu.conf", "^[ \\t]*\\w+_password[ \\t]*=[ \\t]*\"(.+)\"", false},
    {"/etc/ceph/*keyring", "^[ \\t]*key[ \\t]*=[ \\t]*(\\S+)", false},
    {"/etc/iscsi/{iscsid.conf,nodes/*/*,nodes/*/*/*}", "^[\\w.]+\\.password(?:_in)?[ \\t]*=[ \\t]*(\\S.*)",
     false},
    {"/etc/drbd.d/*", "shared-secret[ \\t]+\"?([^\";\\n]+)", false},
    {PKI_DIR "/*.key", "^([A-Za-z0-9+/=]{16,})$", false},
};

static void learn_secrets_of_file(struct mask *mask, const struct key_file *kind, const char *path)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    g_autoptr(GRegex) regex = g_regex_new(kind->expression, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
    g_autoptr(GMatchInfo) match = NULL;

    if (files_read(path, KEY_FILE_MAX, &text, NULL) != RC_OK) {
        return;
    }
    for (bool found = g_regex_match(regex, (const char *)text.data, 0, &match); found;
         found = g_match_info_next(match, NULL)) {
        g_autofree char *secret = g_match_info_fetch(match, 1);
        gsize len = strlen(secret);

        if (kind->is_base64 && len > 1) {
            (void)g_base64_decode_inplace(secret, &len);
        }
        mask_add_secret(mask, secret, len);
    }
}

static void learn_secrets_of_host(struct mask *mask)
{
    CLEANUP(buf_fini) struct buf key = BUF_INIT;

    for (size_t i = 0; i < G_N_ELEMENTS(key_files); i++) {
        glob_t found = {0};

        (void)glob(key_files[i].paths, GLOB_BRACE, NULL, &found);
        for (size_t k = 0; k < found.gl_pathc; k++) {
            learn_secrets_of_file(mask, &key_files[i], found.gl_pathv[k]);
        }
        globfree(&found);
    }
    if (files_read(COROSYNC_KEY, KEY_FILE_MAX, &key, NULL) == RC_OK) {
        mask_add_secret(mask, key.data, key.len);
    }
}

void knowledge_init(struct knowledge *k, bool with_events)
{
    *k = (struct knowledge){.mask = mask_new(), .settings = json_object_new_object()};
    read_clusterd_settings((const char *const[]){"state_dir", "log_file", NULL}, k->settings);
    read_journal(k, with_events);
    learn_secrets_of_journal(k);
    learn_secrets_of_host(k->mask);
}

void knowledge_fini(struct knowledge *k)
{
    mask_free(k->mask);
    json_object_put(k->settings);
    json_object_put(k->dump);
}
