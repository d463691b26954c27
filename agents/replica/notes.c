#include "replica/notes.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "base/files.h"
#include "replica/message.h"

#define FILE_MAX 65536
#define PROOF    "proof.json"
#define WORD     "source.json"

void notes_replace(const char *folder, const char *name, struct json_object *o)
{
    const char *text = json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN);
    char path[4200], new[4210];
    int fd;

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    (void)snprintf(new, sizeof new, "%s.new", path);
    fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0) {
        bool whole = write(fd, text, strlen(text)) == (ssize_t)strlen(text);

        whole = close(fd) == 0 && whole;
        (void)(whole ? rename(new, path) : unlink(new));
    }
    (void)json_object_put(o);
}

static struct json_object *read_note(const char *folder, const char *name)
{
    struct buf b = BUF_INIT;
    struct json_object *o;
    char path[4200];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    o = files_read(path, FILE_MAX, &b, NULL) == RC_OK ? json_tokener_parse((const char *)b.data) : NULL;
    buf_fini(&b);
    return o;
}

static void put_number(struct json_object *o, const char *key, int64_t n)
{
    (void)json_object_object_add(o, key, json_object_new_int64(n));
}

/* ---- whether it comes up ---- */

struct json_object *proof_json(const struct proof *p)
{
    struct json_object *o = json_object_new_object();

    put_number(o, "proven_ms", p->proven_ms);
    put_number(o, "tried_ms", p->tried_ms);
    put_number(o, "took_ms", p->took_ms);
    message_put_text(o, "by", p->by);
    message_put_text(o, "error", p->error);
    message_put_text(o, "waits", p->waits);
    return o;
}

void proof_read(struct proof *p, const char *folder)
{
    struct json_object *o = read_note(folder, PROOF);

    *p = (struct proof){.proven_ms = (int64_t)message_number(o, "proven_ms"),
                        .tried_ms = (int64_t)message_number(o, "tried_ms"),
                        .took_ms = (int64_t)message_number(o, "took_ms")};
    (void)snprintf(p->by, sizeof p->by, "%s", message_text(o, "by"));
    (void)snprintf(p->error, sizeof p->error, "%s", message_text(o, "error"));
    (void)snprintf(p->waits, sizeof p->waits, "%s", message_text(o, "waits"));
    (void)json_object_put(o);
}

void proof_write(const struct proof *p, const char *folder)
{
    notes_replace(folder, PROOF, proof_json(p));
}

void proof_forget(const char *folder)
{
    char path[4200];

    (void)snprintf(path, sizeof path, "%s/" PROOF, folder);
    (void)unlink(path);
}

/* ---- what the VM's own site has said ---- */

struct json_object *last_word_json(const struct last_word *w)
{
    struct json_object *o = json_object_new_object();

    put_number(o, "heard_ms", w->heard_ms);
    put_number(o, "since_ms", w->since_ms);
    if (w->pending_bytes >= 0) {
        put_number(o, "pending_bytes", w->pending_bytes);
    }
    message_put_text(o, "address", w->address);
    return o;
}

void last_word_read(struct last_word *w, const char *folder)
{
    struct json_object *o = read_note(folder, WORD);
    bool counted =
        json_object_is_type(o, json_type_object) && json_object_object_get_ex(o, "pending_bytes", NULL);

    *w = (struct last_word){.heard_ms = (int64_t)message_number(o, "heard_ms"),
                            .since_ms = (int64_t)message_number(o, "since_ms"),
                            .pending_bytes = counted ? (int64_t)message_number(o, "pending_bytes") : -1};
    (void)snprintf(w->address, sizeof w->address, "%s", message_text(o, "address"));
    (void)json_object_put(o);
}

void last_word_write(const struct last_word *w, const char *folder)
{
    notes_replace(folder, WORD, last_word_json(w));
}
