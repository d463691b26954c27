/*
 * apply.c - applies the `alert` commands and the results of alert jobs, and maintains the queue of
 * notices.
 */
#include "core/alert/alert.h"

#include <stdlib.h>
#include <string.h>

#include "common/secret.h"

#define WEBHOOK_KEY "param." WEBHOOK_URL_PARAM

/* ---- notices ---- */

void notices_tidy(struct state *s)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < s->notices; i++) {
        struct notice *n = s->notice[i];
        bool needed = false;

        for (unsigned k = 0; k < s->alerts && !needed; k++) {
            needed = n->index > s->alert[k]->told && alert_subscribes_to(s->alert[k], n);
        }
        if (needed) {
            s->notice[kept++] = n;
        } else {
            free(n);
        }
    }
    s->notices = kept;
}

static void drop_oldest_notice(struct state *s)
{
    struct notice *n = s->notice[0];

    for (unsigned i = 0; i < s->alerts; i++) {
        s->alert[i]->missed += n->index > s->alert[i]->told && alert_subscribes_to(s->alert[i], n);
    }
    list_drop((void **)s->notice, s->notices--, n);
    free(n);
}

int notice_add(struct apply *a, const struct notice *n)
{
    struct state *s = a->s;
    struct notice *kept;
    bool wanted = false;

    for (unsigned i = 0; i < s->alerts && !wanted; i++) {
        wanted = alert_subscribes_to(s->alert[i], n);
    }
    if (!wanted) {
        return 0;
    }
    outage_note_notice(a, n);
    if (s->notices >= (LEGACY_BELOW(s, 10) ? NOTICES_MAX_OLD : NOTICES_MAX)) {
        drop_oldest_notice(s);
    }
    kept = malloc(sizeof *kept);
    if (kept != NULL) {
        *kept = *n;
    }
    if (kept == NULL || state_add_notice(s, kept) != 0) {
        free(kept);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    return 0;
}

/* ---- commands ---- */

static struct alert *find_named_alert_or_reject(struct apply *a)
{
    struct alert *al = state_alert(a->s, a->e->subject);

    if (al == NULL) {
        (void)reject(a, RC_NOT_FOUND, "alert '%s' does not exist", a->e->subject);
        advise(a, "list the alerts: clusterctl alert list");
    }
    return al;
}

/* Subscribes the alert to one value of --kind. */
static int subscribe_to_kind(struct apply *a, struct alert *al, const char *word)
{
    uint32_t class = 0, kind = alert_kind(word, &class);

    if (kind == 0 && class == 0) {
        (void)reject(a, RC_USAGE, "'%.63s' is not a known event kind", word);
        advise(a, "%s", ALERT_KINDS_HINT);
        return RC_USAGE;
    }
    if (event_level((enum event_kind)kind) > a->s->level) {
        a->out->rc = refuse_level(&a->out->err, word, event_level((enum event_kind)kind), a->s->level);
        return a->out->rc;
    }
    al->classes |= class;
    al->events[kind / 64] |= kind != 0 ? UINT64_C(1) << kind % 64 : 0;
    return 0;
}

/* Whether the key is a valid environment variable name that clusterd does not reserve for the notice. */
static bool is_allowed_env_name(const char *key)
{
    static const char first[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_";

    return key[0] != '\0' && strchr(first, key[0]) != NULL &&
           key[strspn(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789")] == '\0' &&
           strncmp(key, "CRM_alert_", 10) != 0 && strncmp(key, "CLUSTERD_", 9) != 0;
}

/* Whether a mail program would read the text as exactly one address, not as an option, a list or two
 * lines. */
static bool is_mail_address(const char *text)
{
    for (const char *c = text; *c != '\0'; c++) {
        if ((unsigned char)*c <= ' ' || *c == 127 || strchr("<>()[],;:\\\"|", *c) != NULL) {
            return false;
        }
    }
    return text[0] != '\0' && text[0] != '-' && text[0] != '@' && strlen(text) < PATH_SIZE;
}

/* libcurl checks the rest of the syntax when it posts. */
static bool is_http_url(const char *text)
{
    const size_t scheme = strncmp(text, "https://", 8) == 0 ? 8 : strncmp(text, "http://", 7) == 0 ? 7 : 0;

    for (const char *c = text; *c != '\0'; c++) {
        if ((unsigned char)*c <= ' ' || *c == 127) {
            return false;
        }
    }
    return scheme > 0 && strcspn(text + scheme, "/?#") > 0;
}

static int check_webhook(struct apply *a, const char *url)
{
    if (a->s->level < WEBHOOK_LEVEL) {
        a->out->rc = refuse_level(&a->out->err, "--webhook", WEBHOOK_LEVEL, a->s->level);
        return a->out->rc;
    }
    if (!is_http_url(url)) {
        return reject(
            a, RC_USAGE,
            "the webhook's URL must begin with https:// or http:// and a host, and contain no spaces");
    }
    return 0;
}

static int read_alert_target(struct apply *a, struct alert *al)
{
    const char *program = event_get(a->e, "program"), *mail = event_get(a->e, "mail");
    const char *recipient = event_get(a->e, "recipient"), *url = event_get(a->e, WEBHOOK_KEY);

    if ((program != NULL) + (mail != NULL) + (url != NULL) != 1 || (program == NULL && recipient != NULL)) {
        return reject(
            a, RC_USAGE,
            "alert '%s' needs exactly one of --mail, --webhook and --program; --recipient works only "
            "with --program",
            al->name);
    }
    if (url != NULL && check_webhook(a, url) != 0) {
        return a->out->rc;
    }
    if (program != NULL && (program[0] != '/' || strlen(program) >= PATH_SIZE)) {
        return reject(a, RC_USAGE, "the program path '%.200s' is not absolute or is too long", program);
    }
    if (mail != NULL && !is_mail_address(mail)) {
        return reject(a, RC_USAGE, "'%.200s' is not a valid email address", mail);
    }
    if (recipient != NULL && strlen(recipient) >= PATH_SIZE) {
        return reject(a, RC_USAGE, "the recipient of alert '%s' is too long", al->name);
    }
    fields_set_from_event(&alert_type, alert_type.command, a->e, a->s->level, al);
    text_copy(al->recipient, sizeof al->recipient, mail != NULL ? mail : recipient);
    return 0;
}

static int read_kinds_and_params(struct apply *a, struct alert *al)
{
    const struct event *e = a->e;
    const char *url = event_get(e, WEBHOOK_KEY); /* read_alert_target() has checked this pair */

    al->param = calloc(e->kvs ? e->kvs : 1, sizeof *al->param);
    if (al->param == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        const char *key = strncmp(e->kv[i].key, "param.", 6) == 0 ? e->kv[i].key + 6 : NULL;
        struct kv *to = &al->param[al->params];

        if (strcmp(e->kv[i].key, "kind") == 0 && subscribe_to_kind(a, al, e->kv[i].value) != 0) {
            return a->out->rc;
        }
        if (key == NULL) {
            continue;
        }
        if (e->kv[i].value != url && !is_allowed_env_name(key)) {
            return reject(a, RC_USAGE, "'%.63s' is invalid or reserved as an environment variable name", key);
        }
        *to = (struct kv){strdup(key), strdup(e->kv[i].value)};
        al->params++;
        if (to->key == NULL || to->value == NULL) {
            return reject(a, RC_NO_MEMORY, "out of memory");
        }
    }
    if (al->classes == 0 && (al->events[0] | al->events[1] | al->events[2]) == 0) {
        al->classes = ALERT_PROBLEM;
    }
    return 0;
}

int cmd_alert_add(struct apply *a)
{
    struct alert *al, *old = state_alert(a->s, a->e->subject);

    if (a->e->subject[0] == '\0') {
        return reject(a, RC_USAGE, "an alert needs a name");
    }
    if (old != NULL && (a->e->flags & EVF_FORCE) == 0) {
        (void)reject(a, RC_REFUSED, "alert '%s' already exists", old->name);
        advise(a, "to replace it, repeat the command with --replace");
        return RC_REFUSED;
    }
    if (old == NULL && a->s->alerts == ALERTS_MAX) {
        return reject(a, RC_REFUSED, "the limit of %d alerts is reached", ALERTS_MAX);
    }
    al = calloc(1, sizeof *al);
    if (al == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    text_copy(al->name, sizeof al->name, a->e->subject);
    al->told = old != NULL ? old->told : a->index;
    al->missed = old != NULL ? old->missed : 0;
    if (read_alert_target(a, al) == 0 && read_kinds_and_params(a, al) == 0 &&
        state_add_alert(a->s, al) != 0) {
        (void)reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (a->out->rc != 0) {
        alert_free(al);
        return a->out->rc;
    }
    if (old != NULL) {
        state_remove_alert(a->s, old);
        notices_tidy(a->s);
    }
    return 0;
}

int cmd_alert_remove(struct apply *a)
{
    struct alert *al = find_named_alert_or_reject(a);

    if (al == NULL) {
        return a->out->rc;
    }
    state_remove_alert(a->s, al);
    notices_tidy(a->s);
    return 0;
}

/* Queues a test notice after any waiting notices. Cancels the retry delay, because the operator wants to
 * know whether the alert works now. */
int cmd_alert_test(struct apply *a)
{
    struct notice n = {.index = a->index,
                       .time_ms = a->e->time_ms,
                       .event = a->e->kind,
                       .classes = ALERT_TEST,
                       .good = true};
    struct alert *al = find_named_alert_or_reject(a);

    if (al == NULL) {
        return a->out->rc;
    }
    text_copy(n.subject, sizeof n.subject, al->name);
    text_format(n.text, sizeof n.text, "test message for alert '%s'; no action is needed", al->name);
    text_format(n.why, sizeof n.why, "requested by %s", a->e->by[0] ? a->e->by : "an operator");
    al->wait = false;
    memset(al->error, 0, sizeof al->error);
    return notice_add(a, &n);
}

int apply_vm_down(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);

    if (vm == NULL || vm->claims != 0 || vm->wanted != WANT_RUNNING) {
        return reject(a, RC_REFUSED, "VM '%s' is no longer down", a->e->subject);
    }
    vm->told_down = true;
    return 0;
}

/* ---- jobs ---- */

int apply_alert_job_start(struct apply *a)
{
    const struct alert *al = state_alert(a->s, a->e->subject);
    const struct notice *n = al != NULL ? alert_next_notice(a->s, al) : NULL;
    bool is_due =
        n != NULL && (alert_combines_notices(a->s, al) ? a->e->index >= n->index && a->e->index < a->index
                                                       : a->e->index == n->index);

    if (!is_due || al->wait || alert_find_running_job(a->s, al) != NULL) {
        return reject(a, RC_REFUSED,
                      "alert '%s' cannot send this notification now: the alert is busy, or the notification "
                      "is not next in its queue",
                      a->e->subject);
    }
    return state_add_job(a->s, a->index, JOB_ALERT) ? 0 : reject(a, RC_NO_MEMORY, "out of memory");
}

/* Counts the notices that the job was to send, without test messages if `real_only` is set. */
static unsigned count_notices_of_job(const struct state *s, const struct alert *al, const struct job *j,
                                     bool real_only)
{
    unsigned count = 0;

    for (unsigned i = 0; i < s->notices; i++) {
        const struct notice *n = s->notice[i];

        count += n->index > al->told && n->index <= j->loss && alert_subscribes_to(al, n) &&
                 (!real_only || (n->classes & ALERT_TEST) == 0);
    }
    return count;
}

/* Whether a notice is queued that must not wait for the next interval: the first of an outage, or a test. */
static bool has_urgent_notice(const struct state *s, const struct alert *al)
{
    const struct notice *last = alert_last_notice_of_job(s, al);

    return last != NULL && (outage_newest_index(s) > al->told || (last->classes & ALERT_TEST) != 0);
}

void alert_apply_job_result(struct apply *a, const struct job *j, const char *error)
{
    struct alert *al = state_alert(a->s, j->subject);

    if (al == NULL || j->loss <= al->told) {
        return; /* the alert was removed or replaced while the job ran */
    }
    if (error == NULL) {
        bool pauses = alert_combines_notices(a->s, al) && count_notices_of_job(a->s, al, j, true) > 0;

        al->told = j->loss;
        al->wait = al->wait || (pauses && !has_urgent_notice(a->s, al));
        al->missed = al->tries = 0;
        memset(al->error, 0, sizeof al->error);
    } else {
        al->tries += al->tries < ALERT_TRIES;
        al->wait = true;
        text_format(al->error, sizeof al->error, "on node '%s': %s", a->s->node[j->node].name, error);
        if (al->tries == ALERT_TRIES) {
            al->missed += alert_combines_notices(a->s, al) ? count_notices_of_job(a->s, al, j, false) : 1;
            al->told = j->loss;
        }
    }
    notices_tidy(a->s);
}

int apply_alert_retry_timeout(struct apply *a)
{
    for (unsigned i = 0; i < a->s->alerts; i++) {
        struct alert *al = a->s->alert[i];

        if (al->wait && al->tries == a->e->index && name_hash(al->name) == a->e->id) {
            al->wait = false;
            return 0;
        }
    }
    return reject(
        a, RC_REFUSED,
        "the scheduled retry is not needed, because the alert is no longer waiting to resend a notification");
}
